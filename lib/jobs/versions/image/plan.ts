/** Plans how containers get the images that they had before. It changes nothing. */
import { posix } from 'node:path'
import { AppError } from '../../../base/errors.ts'
import { harmless } from '../../../base/sanitize.ts'
import { hasDataOfImage } from '../../../cluster/changes/data/inspect.ts'
import type { ImageChange } from '../../../cluster/changes/types.ts'
import { hasSupervisor } from '../../../cluster/inside/home-assistant.ts'
import { guestScript, machineKey, runOn } from '../../../cluster/machine.ts'
import { dataOf, mountOf } from '../../updates/images/data.ts'
import { type DockerGuest, list } from '../../updates/images/look.ts'
import { isJarvis } from '../../updates/images/own-guest.ts'
import { linesAfter } from '../../updates/images/projects.ts'
import { ASK, isDigest, partsOf, questionOf, refusalOf } from '../../updates/images/registry.ts'
import { PRELUDE } from '../../updates/images/scripts.ts'
import type { DockerContainer, DockerInventory, ProjectData } from '../../updates/images/types.ts'
import { whyNotOlder } from '../packages/databases.ts'
import type { HeldVersion } from '../packages/holds.ts'
import { refuse } from '../packages/refusal.ts'
import { ARCHIVE, LOCATE_IMAGE, PRINT_VERSION } from './keeper.ts'
import { keepsNewTag, planFromRecords, planWithCompose, type Reverted } from './recreation.ts'

/** `args` are for `RETURN_IMAGES`, which recreates `containers`. `updater` names a container that updates others. */
export type FormerImages = {
  changes: ImageChange[]
  args: string[]
  /** These arguments bring the present images back. */
  undoArgs: string[]
  undoWarnings: string[]
  containers: string[]
  data: ProjectData[]
  held: HeldVersion[]
  updater: string | undefined
  warnings: string[]
}

/** Takes the present image, the former one, and the former anonymous volumes. */
const COMPARE = guestScript(
  'former-image',
  `${[PRELUDE, LOCATE_IMAGE, PRINT_VERSION].join('\n')}
echo "present $(print_version "$1")"
kept=$(locate_image "$2")
if version=$(print_version "$2"); then echo "former $version"
elif [ -f "$kept/${ARCHIVE}" ]; then echo "former $(cat "$kept/version")"
elif within 20 docker ps -q >/dev/null; then echo 'docker answers'
fi
shift 2
for volume; do
  users=$(within 20 docker ps -q -f "volume=$volume") && [ -z "$users" ] && within 20 docker volume inspect --format 'unused {{.Name}}' "$volume"
done`,
)

/** Takes containers, and prints those with an obstacle. A container that others reach by `--link` has several names. */
const FIND_OBSTACLES = guestScript(
  'former-obstacles',
  `${PRELUDE}
for id; do
  within 20 docker container inspect --format '{{if .HostConfig.AutoRemove}}temporary {{.ID}}{{end}}
{{if index .Config.Labels "com.docker.swarm.task.id"}}swarm {{.ID}}{{end}}' "$id" || exit
  names=$(within 20 docker ps -a --no-trunc -f "id=$id" --format '{{.Names}}') || exit
  case $names in *,*) echo "linked $id"; esac
done`,
)

const OBSTACLES: Record<string, string> = {
  temporary: 'was started with --rm, so Docker would delete it and its anonymous volumes at a stop',
  swarm: 'belongs to a service of Docker Swarm, which would replace it',
  linked: 'is reached through --link, which a new container would lose',
}

const requireReplaceable = async (
  { site, ref }: DockerGuest,
  containers: readonly DockerContainer[],
): Promise<void> => {
  const args = containers.map(({ id }) => id)
  const { code, stdout } = await runOn(site.ssh, ref, { script: FIND_OBSTACLES, args })
  if (code !== 0) throw refuse('state', 'Docker has not described the containers in time.')
  for (const [word, reason] of Object.entries(OBSTACLES)) {
    const one = containers.find(({ id }) => linesAfter(stdout, word).includes(id))
    if (one) throw refuse('unsupported', `${one.name} ${reason}.`)
  }
}

const isAnonymous = (volume: string): boolean => /^[0-9a-f]{64}$/.test(volume)

/** Watchtower and a repeated `docker run` give the new container empty volumes in place of its anonymous ones. */
const findLostVolumes = (
  { volumes }: DockerContainer,
  { formerVolumes = {} }: ImageChange,
  unused: readonly string[],
): Record<string, string> =>
  Object.fromEntries(
    Object.entries(formerVolumes).filter(([path, former]) => {
      const present = volumes[path]
      return unused.includes(former) && present !== former && (!present || isAnonymous(present))
    }),
  )

/** Registries delete old images, and the containerd store also gives a digest to an image that was built in the guest. */
const requireInRegistry = async (
  { site, ref }: DockerGuest,
  subject: string,
  tag: string,
  source: string | undefined,
): Promise<void> => {
  const gone = `${subject} has been deleted from the guest, and Jarvis has no copy of it.`
  if (!source) throw refuse('gone', gone)
  const { stdout } = await runOn(site.ssh, ref, { script: ASK, args: [questionOf(source)] })
  const [answer = ''] = linesAfter(stdout, source)
  if (isDigest(answer)) return
  const { reason, text } = refusalOf(tag, answer.replace(/^error /, ''))
  if (reason === 'not-found') throw refuse('gone', `${gone} Its registry does not have it either.`)
  throw refuse('state', `${gone} ${text}`)
}

/** Takes the `undoArgs` of a plan, and throws if one of their images is neither in the guest nor in its registry. */
export const requireNewerImages = async (
  target: DockerGuest,
  [, , , lines = '']: readonly string[],
): Promise<void> => {
  for (const line of lines.split('\n')) {
    const [name, , id = '', tag = '', source] = line.split(' ')
    const { stdout } = await runOn(target.site.ssh, target.ref, { script: COMPARE, args: [id, id] })
    if (linesAfter(stdout, 'former').length > 0) continue
    if (linesAfter(stdout, 'docker').length === 0)
      throw refuse('state', `Docker does not answer in ${target.label}.`)
    const subject = `The newer image of ${name}`
    await requireInRegistry(target, subject, tag, source === '-' ? undefined : source)
  }
}

/** The returned change has the present image, because the container may have got yet another image. */
const confirm = async (
  target: DockerGuest,
  all: readonly DockerContainer[],
  change: ImageChange,
): Promise<Reverted> => {
  const { name, from, formerTag, formerVolumes = {} } = change
  const one = all.find((container) => container.name === name)
  if (!one) throw refuse('state', `The container ${name} no longer exists.`)
  const to = one.imageId
  if (to === from) throw refuse('state', `${name} already has its former image.`)
  const args = [to, from, ...Object.values(formerVolumes)]
  const { stdout } = await runOn(target.site.ssh, target.ref, { script: COMPARE, args })
  const [[version], [formerVersion]] = [linesAfter(stdout, 'present'), linesAfter(stdout, 'former')]
  const [now, former] = [partsOf(one.image.split('@')[0]!), partsOf(formerTag.split('@')[0]!)]
  const versions = version && formerVersion ? [version, formerVersion] : [now.tag, former.tag]
  const why = whyNotOlder(posix.basename(now.path), ...versions)
  // A major version that has refused its data has left it in the former format.
  if (why && !(await hasDataOfImage(target.site, target.ref, name, from)))
    throw refuse('database', why)
  if (formerVersion === undefined)
    await requireInRegistry(target, `The former image of ${name}`, formerTag, change.formerSource)
  const after = to === change.to ? change.after : (one.version ?? `image ${to.slice(7, 19)}`)
  return {
    one,
    change: { ...change, to, tag: one.image, after },
    lostVolumes: findLostVolumes(one, change, linesAfter(stdout, 'unused')),
  }
}

/** `docker stop` ends a container with one of these codes. */
const STOPPED = [0, 137, 143]

const isStillInUse = (all: readonly DockerContainer[], { name, to }: ImageChange): boolean =>
  all.some(
    (one) => one.name === name && one.imageId === to && !STOPPED.includes(one.exitCode ?? -1),
  )

const listFirsts = (items: readonly ImageChange[]): ImageChange[] =>
  items.filter((item) => item === items.find(({ name }) => name === item.name))

/** By the last part of the name of an image: the applications whose manuals rule out a downgrade. */
const NO_DOWNGRADE = new Map([
  ['immich-server', 'Immich'],
  ['immich', 'Immich'],
  ['nextcloud', 'Nextcloud'],
  ['jellyfin', 'Jellyfin'],
])

const listWarnings = (item: Reverted, paths: readonly string[]): string[] => {
  const { name, image, project } = item.one
  const warnings = Object.keys(item.lostVolumes).map(
    (path) =>
      `The update took the volume at ${path} away from ${name}, and Jarvis mounts it again. It lacks what was written since the update`,
  )
  const product = NO_DOWNGRADE.get(posix.basename(partsOf(image.split('@')[0]!).path))
  if (product)
    warnings.push(
      `The makers of ${product} support no downgrade, so the former version may refuse or damage its data`,
    )
  if (project && keepsNewTag(item, paths))
    warnings.push(
      `The Compose files of ${name} still name ${harmless(image)}, so their next deployment brings it back`,
    )
  return warnings
}

const listUndoWarnings = ({ one, lostVolumes }: Reverted): string[] =>
  Object.keys(lostVolumes)
    .filter((path) => one.volumes[path])
    .map(
      (path) =>
        `${one.name} loses its present volume at ${path}, and gets the one that the update gave it. The data stays in Docker until you prune volumes.`,
    )

/** Returns the lines for `undo`. A worker goes back with the container whose image it has. */
const describeFound = (
  recreated: readonly DockerContainer[],
  reverted: readonly Reverted[],
): string =>
  recreated
    .map(({ name, runs, imageId }) => {
      const formers = reverted.flatMap(({ change }) => (change.to === imageId ? change.from : []))
      return [name, runs, imageId, ...formers].join(' ')
    })
    .join('\n')

/** The kernel lists no mounts of a container that has crashed, so its bind mounts come from Docker. */
const listData = (
  inventory: DockerInventory,
  recreated: readonly DockerContainer[],
): ProjectData[] => {
  const containers = recreated.map((one) => {
    const binds = Object.entries(one.volumes).filter(([, source]) => source.startsWith('/'))
    const mounts = binds.flatMap(([point, source]) => mountOf(inventory.mounts, source, point))
    const project = one.project || one.name
    return { ...one, project, mounts: one.mounts.length > 0 ? one.mounts : mounts }
  })
  return dataOf({ ...inventory, containers })
}

/**
 * `items` come with the oldest first, and `paths` are the files that go back with them. The changes in `together` go
 * back too, as far as they can. Throws `conflict` with the reason.
 */
export const planFormerImages = async (
  target: DockerGuest,
  items: readonly ImageChange[],
  paths: readonly string[],
  together: readonly ImageChange[] = [],
): Promise<FormerImages> => {
  const inventory = await list(target)
  if (!inventory) throw refuse('state', `Docker does not run in ${target.label}.`)
  const all = inventory.containers
  if (hasSupervisor(all))
    throw refuse('unsupported', 'Only the Supervisor of Home Assistant may replace its containers.')
  const reverted = await Promise.all(listFirsts(items).map((item) => confirm(target, all, item)))
  const warnings: string[] = []
  for (const item of listFirsts(together.filter((change) => isStillInUse(all, change)))) {
    try {
      reverted.push(await confirm(target, all, item))
    } catch (thrown) {
      if (!(thrown instanceof AppError) || thrown.kind !== 'conflict') throw thrown
      const why =
        thrown.details?.rule === 'database'
          ? 'an older database could damage its data'
          : 'its former one is gone'
      warnings.push(`${item.name} keeps its new image, because ${why}`)
    }
  }
  const withCompose = await planWithCompose(target, all, reverted, paths)
  const { args, undoArgs, recreated } = withCompose ?? planFromRecords(all, reverted)
  const own = target.site.runsIn(machineKey(target.ref)) && recreated.find(isJarvis)
  if (own) throw refuse('unsupported', `Jarvis does not replace its own container ${own.name}.`)
  if (!withCompose) await requireReplaceable(target, recreated)
  return {
    changes: reverted.map(({ change }) => change),
    args,
    undoArgs: ['undo', describeFound(recreated, reverted), ...undoArgs],
    undoWarnings: reverted.flatMap(listUndoWarnings),
    containers: recreated.map(({ name }) => name).sort(),
    data: listData(inventory, recreated),
    held: reverted.map(({ one, change: { tag, to, after = to } }) => ({
      name: tag,
      version: after,
      digests: one.digests,
    })),
    updater: all.find(({ runs, image }) => runs && image.includes('watchtower'))?.name,
    warnings: [...reverted.flatMap((item) => listWarnings(item, paths)), ...warnings],
  }
}
