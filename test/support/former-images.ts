/** Jarvis' own survey, keeper and way back for images, on the guest of `real-docker.ts`. */
import { compareSurveys } from '../../lib/cluster/changes/services/compare.ts'
import { parseServiceStates } from '../../lib/cluster/changes/services/parse.ts'
import type { Survey } from '../../lib/cluster/changes/services/types.ts'
import type { ImageChange } from '../../lib/cluster/changes/types.ts'
import { runOn } from '../../lib/cluster/machine.ts'
import { follow, newRunName } from '../../lib/jobs/steps/detached.ts'
import { imageKeeper } from '../../lib/jobs/versions/image/keeper.ts'
import { RETURN_IMAGES } from '../../lib/jobs/versions/image/return-script.ts'
import { locateVersion } from '../../lib/jobs/versions/types.ts'
import { loneStep } from './job-step.ts'
import { FIND_FILES_PATIENTLY } from './patient-survey.ts'
import type { startDocker } from './real-docker.ts'

export type Docker = Awaited<ReturnType<typeof startDocker>>

export const surveyContainers = async ({ site, ref }: Docker, names: string[]): Promise<Survey> => {
  const args = names.map((name) => `container:${name}`)
  const { stdout } = await runOn(site.ssh, ref, { script: FIND_FILES_PATIENTLY, args })
  const asked = names.map((name) => ({ kind: 'container' as const, name }))
  const at = Date.now()
  const services = parseServiceStates(stdout, asked, at)
  return { at, digest: '', runs: '', own: { added: [], excluded: [] }, services, files: {} }
}

export const keepImages = async (docker: Docker, survey: Survey): Promise<void> => {
  for (const { id, args } of imageKeeper.list(survey))
    await docker.sh(`mkdir -p ${locateVersion(id)}; cd ${locateVersion(id)}
${imageKeeper.functions}
keep ${args.join(' ')}`)
}

export const findImageChanges = async (docker: Docker, before: Survey): Promise<ImageChange[]> => {
  const names = before.services.map(({ name }) => name)
  return compareSurveys({
    before,
    now: await surveyContainers(docker, names),
    listed: new Map(),
    since: before.at,
    packageRuns: [],
    wasFollowed: () => true,
    isFollowed: () => true,
  }).flatMap((change) => (change.kind === 'image' ? change.items : []))
}

/** Returns `done`, or the exit code with its cause. */
export const returnImages = async (
  { site, ref }: Docker,
  args: string[],
  name = newRunName(),
): Promise<string> => {
  const { code, cause } = await follow(site, loneStep(), ref, { script: RETURN_IMAGES, name, args })
  return code === 0 ? 'done' : `${code} ${cause}`
}

/**
 * The stand-in for Portainer has its volume, and `deploy NUMBER NAME WORDS` runs Compose with its view of the files.
 * As with its versions that have Compose built in, no label names `stack.env`.
 */
export const PORTAINER = `stacks=$HOME/data/volumes/portainer_data/_data/compose
install_portainer() {
  publish portainer-ce :
  docker run -d --name portainer --network none -v portainer_data:/data 127.0.0.1:5000/portainer-ce
  mkdir -p /data "$stacks"; mount -t tmpfs none /data; : >"$stacks/../portainer.db"
}
deploy() {
  unshare -m sh -c 'mount --bind "$0/.." /data; cd "/data/compose/$1"; shift; set -a; [ ! -f stack.env ] || . ./stack.env; docker compose -p "$@"' "$stacks" "$@"
}`
