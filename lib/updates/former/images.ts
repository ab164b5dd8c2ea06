/** Plans how Compose brings back the images that containers had before. It changes nothing. */
import { posix } from 'node:path'
import type { ImageChange } from '../../changes/types.ts'
import { startOf } from '../../cluster/inside/compose.ts'
import { guestScript, runOn } from '../../cluster/machine.ts'
import { dataOf, mountOf } from '../images/data.ts'
import { list, readProject, type Target } from '../images/look.ts'
import { hasUsableLabels, linesAfter, type Project } from '../images/projects.ts'
import { folderOf, parentsOf, whyNotAsFiled, whyReplaced } from '../images/proof.ts'
import { containersOf } from '../images/reach.ts'
import { isSameTag, partsOf } from '../images/registry.ts'
import { PRELUDE, VERSION_LABEL } from '../images/scripts.ts'
import { UNREAD } from '../images/selection.ts'
import type { Container, Inventory, ProjectData } from '../images/types.ts'
import { whyNotOlder } from './databases.ts'
import type { HeldVersion } from './holds.ts'
import { refuse } from './refusal.ts'

/** `args` are for the run of Compose, which recreates `containers`. `updater` names a container that updates others. */
export type FormerImages = {
  changes: ImageChange[]
  args: string[]
  /** These arguments bring the present images back. */
  undoArgs: string[]
  containers: string[]
  data: ProjectData[]
  held: HeldVersion[]
  updater: string | undefined
}

/** Takes a container and its former image. The official images of databases state their version only in a variable. */
const COMPARE = guestScript(
  'former-image',
  `${PRELUDE}
describe() {
  said=$(within 20 docker image inspect --format '{{json .Config}}' "$2") || return
  version=$(printf '%s\\n' "$said" |
    grep -oE '"((PG|MARIADB|MYSQL|MONGO|INFLUXDB|REDIS|VALKEY)_VERSION=|${VERSION_LABEL}":")[^" ]+' | sed 's/.*[="]//; q')
  echo "$1 $2\${version:+ $version}"
}
describe present "$(within 20 docker container inspect --format '{{.Image}}' "$1")" && describe former "$2"`,
)

/** Returns the change with the present image, because the container may have got yet another image. */
const confirm = async (
  { site, ref }: Target,
  change: ImageChange,
  one: Container,
): Promise<ImageChange> => {
  const { name, from, formerTag } = change
  const { stdout } = await runOn(site.ssh, ref, { script: COMPARE, args: [one.id, from] })
  const [to, version] = linesAfter(stdout, 'present')[0]?.split(' ') ?? []
  const [kept, formerVersion] = linesAfter(stdout, 'former')[0]?.split(' ') ?? []
  if (!to) throw refuse('state', `Docker has not named the image of ${name}.`)
  if (to === from) throw refuse('state', `${name} already has its former image.`)
  const [now, former] = [partsOf(one.image.split('@')[0]!), partsOf(formerTag.split('@')[0]!)]
  const versions = version && formerVersion ? [version, formerVersion] : [now.tag, former.tag]
  const why = whyNotOlder(posix.basename(now.path), ...versions)
  if (why) throw refuse('database', why)
  if (!kept)
    throw refuse(
      'gone',
      `The former image of ${name} has been deleted from the guest. If its registry still has that version, pull it and ask again.`,
    )
  const after = to === change.to ? change.after : (one.version ?? `image ${to.slice(7, 19)}`)
  return { ...change, to, tag: one.image, after }
}

const findContainer = (
  { containers }: Inventory,
  { name, formerTag }: ImageChange,
  paths: readonly string[],
): Container => {
  const one = containers.find((container) => container.name === name)
  if (!one) throw refuse('state', `The container ${name} no longer exists.`)
  if (!hasUsableLabels(one))
    throw refuse(
      'unsupported',
      `${name} was not started from a Compose file, so Jarvis cannot recreate it with its former image. A snapshot or backup from before the update has that image.`,
    )
  const { files, envFiles, directory } = startOf(one.labels)
  const hasFile = [...files, ...envFiles, `${directory}/.env`].some((path) => paths.includes(path))
  if (!isSameTag(one.image, formerTag) && !hasFile)
    throw refuse(
      'state',
      `The files in ${directory} name ${one.image} in place of ${formerTag}. Revert their change together with that of the image.`,
    )
  return one
}

/** A worker with the same image goes back too, and a container in the network of another must follow it. */
const listRecreated = (
  project: Project,
  chosen: readonly Container[],
  all: readonly Container[],
): Container[] => {
  const isTied = (one: Container, { image, service }: Container): boolean => {
    const filed = project.services[one.service]
    const isTwin = isSameTag(one.image, image) && !one.hasTagMoved
    return filed !== undefined && one.runs && (isTwin || parentsOf(filed).includes(service))
  }
  const recreated = project.members.filter((one) =>
    chosen.some((other) => one === other || isTied(one, other)),
  )
  const why =
    recreated.map((one) => whyNotAsFiled(project, one)).find(Boolean) ?? whyReplaced(project)
  if (why) throw refuse('state', why)
  const networks = recreated.flatMap(({ id, name }) => [id, name])
  const stuck = all.find(
    (one) => one.runs && networks.includes(one.networkOf ?? '') && !recreated.includes(one),
  )
  if (stuck)
    throw refuse(
      'dependencies',
      `${stuck.name} would lose the network that it shares with this project.`,
    )
  return recreated
}

/** The kernel lists no mounts of a container that has crashed, so its bind mounts come from Docker. */
const listData = (inventory: Inventory, recreated: readonly Container[]): ProjectData[] => {
  const containers = recreated.map((one) => {
    const binds = Object.entries(one.volumes).filter(([, source]) => source.startsWith('/'))
    const mounts = binds.flatMap(([point, source]) => mountOf(inventory.mounts, source, point))
    return one.mounts.length > 0 ? one : { ...one, mounts }
  })
  return dataOf({ ...inventory, containers })
}

/** `items` come with the oldest first, and `paths` are the files that go back with them. Throws `conflict` with the reason. */
export const planFormerImages = async (
  target: Target,
  items: readonly ImageChange[],
  paths: readonly string[],
): Promise<FormerImages> => {
  const inventory = await list(target)
  if (!inventory) throw refuse('state', `Docker does not run in ${target.label}.`)
  const all = inventory.containers
  const firsts = items.filter((item) => item === items.find(({ name }) => name === item.name))
  const chosen = firsts.map((item) => findContainer(inventory, item, paths))
  const first = chosen[0]!
  const others = all.filter(
    (one) => one !== first && one.project === first.project && hasUsableLabels(one),
  )
  if (chosen.some(({ project }) => project !== first.project))
    throw refuse('unsupported', 'Revert the images of one Compose project at a time.')
  const changes = await Promise.all(firsts.map((item, i) => confirm(target, item, chosen[i]!)))
  const project = await readProject(target, [first, ...others])
  if ('fault' in project)
    throw refuse('state', `${first.name} ${UNREAD[project.fault](folderOf(project))}`)
  const recreated = listRecreated(project, chosen, all)
  const services = [...new Set(recreated.map(({ service }) => service))].sort()
  const scaled = services.map(
    (name) => `--scale ${name}=${containersOf(project, name).length} ${name}`,
  )
  const lines = changes.map(
    ({ from, formerTag }, i) => `${chosen[i]!.id} ${chosen[i]!.service} ${from} ${formerTag}`,
  )
  const undoLines = changes.map(
    ({ name, to, tag }, i) => `${name} ${chosen[i]!.service} ${to} ${tag}`,
  )
  return {
    changes,
    args: ['former', lines.join('\n'), project.words, scaled.join(' ')],
    undoArgs: ['former', undoLines.join('\n'), project.words, scaled.join(' ')],
    containers: recreated.map(({ name }) => name).sort(),
    data: listData(inventory, recreated),
    held: changes.map(({ tag, to, after = to }, i) => ({
      name: tag,
      version: after,
      digests: chosen[i]!.digests,
    })),
    updater: all.find(({ runs, image }) => runs && image.includes('watchtower'))?.name,
  }
}
