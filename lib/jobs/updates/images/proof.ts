/** Whether a new container will be, and then is, the one that ran but for its image. Pure. */
import { posix } from 'node:path'
import { harmless, nameOf } from '../../../base/sanitize.ts'
import { PREFIX, startOf } from '../../../cluster/inside/compose.ts'
import type { ComposeConfig, ComposeService } from './projects.ts'
import { isSameTag } from './registry.ts'
import type { DockerContainer } from './types.ts'

export const folderOf = ({ members }: Pick<ComposeConfig, 'members'>): string =>
  startOf(members[0].labels).directory

/** The services whose namespaces or volumes it uses. Compose recreates it with them. */
export const parentsOf = ({ network_mode, ipc, pid, volumes_from }: ComposeService): string[] => [
  ...[network_mode, ipc, pid].flatMap((mode) => /^service:(.+)/.exec(mode)?.[1] ?? []),
  ...volumes_from.map((from) => from.split(':')[0]!),
]

/** Compose itself finds nothing to change in it. */
export const isKept = ({ plan }: ComposeConfig, { name, runs }: DockerContainer): boolean =>
  plan.includes('complete') &&
  !plan.includes(`Container ${name} Recreate`) &&
  plan.some((line) => line.endsWith(runs ? ` ${name} Running` : ' Running'))

/** Pairs of a path in the container and its volume or path in the guest. Anonymous volumes have no name to compare. */
const mountsOf = (project: ComposeConfig, service: ComposeService): [string, string][] => {
  const mounts: [string, string][] = []
  for (const { type, source, target } of service.volumes) {
    const path = posix.resolve('/', target)
    if (type === 'bind') mounts.push([path, posix.resolve(folderOf(project), source)])
    if (type === 'volume' && source) mounts.push([path, project.volumes[source]?.name ?? source])
  }
  for (const kind of ['secrets', 'configs'] as const)
    for (const { source, target } of service[kind]) {
      const file = project[kind][source]?.file
      const path = posix.resolve(kind === 'secrets' ? '/run/secrets' : '/', target || source)
      if (file) mounts.push([path, posix.resolve(folderOf(project), file)])
    }
  return mounts
}

const listed = (names: readonly string[]): string => harmless(names.toSorted().join(', '))

/** Compose's hash does not cover the names of volumes and networks. */
const whyAttachedOtherwise = (
  project: ComposeConfig,
  service: ComposeService,
  { name, volumes, networks }: DockerContainer,
): string | undefined => {
  for (const [path, source] of mountsOf(project, service))
    if (volumes[path] !== source)
      return `${name} has ${harmless(volumes[path] ?? 'nothing')} at ${harmless(path)}, but its files now give ${harmless(source)}. Make the files or .env in ${folderOf(project)} name what it uses, or apply the change yourself.`
  const mode = service.network_mode
  const wanted = Object.keys(service.networks).map((key) => project.networks[key]?.name ?? key)
  if (mode && !mode.includes(':')) wanted.push(mode === 'default' ? 'bridge' : mode)
  const isSame =
    wanted.every((one) => networks.includes(one)) && networks.every((one) => wanted.includes(one))
  return isSame
    ? undefined
    : `${name} is connected to ${listed(networks) || 'no network'}, but its files give ${listed(wanted) || 'none'}. Make the files in ${folderOf(project)} name the networks that it needs, and run docker compose up -d.`
}

/** Compose also recreates a container whose files are unchanged, for one of these reasons. */
const hasOtherCause = (
  project: ComposeConfig,
  service: ComposeService,
  one: DockerContainer,
): boolean => {
  const release = (version = ''): string | undefined => /(?<!\d)\d+\.\d+\.\d+/.exec(version)?.[0]
  const dependencies = one.labels[`${PREFIX}depends_on`]!.split(',').filter(Boolean)
  return (
    release(one.labels[`${PREFIX}version`]) !== release(project.version) ||
    one.hasTagMoved ||
    parentsOf(service).length > 0 ||
    dependencies.length < Object.keys(service.depends_on).length ||
    !project.plan.includes('complete')
  )
}

/** Sentences with the reason and the remedy, unless the files give this container. */
export const whyNotAsFiled = (project: ComposeConfig, one: DockerContainer): string | undefined => {
  const [service, folder] = [project.services[one.service], folderOf(project)]
  const { name } = one
  const apply = `run docker compose up -d in ${folder}`
  if (!service)
    return `Compose finds no valid service ${one.service} in ${folder}. Put it back, or remove the container ${name}.`
  if (service.image && !isSameTag(service.image, one.image))
    return `The files of ${name} now name the image ${harmless(service.image)}. To apply that, ${apply}.`
  const attached = whyAttachedOtherwise(project, service, one)
  if (attached) return attached

  const isEdited = !(project.editedAt <= one.createdAt)
  const hasInlineFile =
    service.configs.some(({ source }) => !project.configs[source]?.file) ||
    service.secrets.some(({ source }) => !project.secrets[source]?.file)
  if (hasInlineFile && isEdited)
    return `The files of ${name} were edited after its start, and Compose cannot tell whether its inline configs or secrets have changed. Run docker compose up -d --force-recreate ${one.service} in ${folder}.`
  const hash = `${one.service} ${one.labels[`${PREFIX}config-hash`]}`
  if (isKept(project, one) || project.hashes.includes(hash)) return undefined

  const compared = project.compared.get(one.id)
  if (compared === 'same' && hasOtherCause(project, service, one))
    return isEdited
      ? `The files of ${name} were edited after its start, and Jarvis cannot tell whether that concerns it. Check them, and ${apply}.`
      : undefined
  const setting = compared && compared !== 'same' ? ` (${nameOf(compared)})` : ''
  return `${name} has other settings than its files give${setting}. If you started it with shell variables, put them into .env; to apply an edit, ${apply}.`
}

/** Newer versions of Compose replace a network or volume whose definition has changed. */
export const whyReplaced = (project: ComposeConfig): string | undefined => {
  const line = project.plan.find((one) => /^(?:Network|Volume) \S+ (?:Remov|exists)/.test(one))
  if (!line) return undefined
  const [kind = '', name = ''] = line.split(' ')
  return `The ${kind.toLowerCase()} ${nameOf(name)} differs from its definition in ${folderOf(project)}. Undo that edit, or apply it yourself.`
}

/** A container before its update. `digest`: of the image that it is to get. */
export type ExpectedContainer = Pick<
  DockerContainer,
  'name' | 'project' | 'service' | 'volumes' | 'networks'
> & {
  digest: string | undefined
}

const differenceOf = (before: ExpectedContainer, now: DockerContainer): string | undefined => {
  for (const [path, source] of Object.entries(before.volumes))
    if (now.volumes[path] !== source)
      return `no longer has ${harmless(source)} at ${harmless(path)}`
  const paths = Object.keys(before.volumes)
  const hiding = Object.keys(now.volumes).find(
    (path) => !paths.includes(path) && paths.some((outer) => path.startsWith(`${outer}/`)),
  )
  if (hiding) return `has a new volume that hides its folder ${harmless(hiding)}`
  if (now.networks.join() !== before.networks.join())
    return `is connected to ${listed(now.networks)} instead of ${listed(before.networks)}`
  if (before.digest && !now.digests.includes(before.digest)) return 'did not get the new image'
  return undefined
}

/** A clause about the first container without an equal successor. Compose may rename and renumber them. */
export const whyNotAsBefore = (
  expected: readonly ExpectedContainer[],
  containers: readonly DockerContainer[],
): string | undefined => {
  const free = new Set(containers)
  for (const before of expected) {
    const replicas = [...free].filter(
      ({ project, service }) => project === before.project && service === before.service,
    )
    const successor = replicas.find((now) => !differenceOf(before, now))
    if (!successor)
      return `the container ${before.name} ${replicas[0] ? differenceOf(before, replicas[0]) : 'is gone'}`
    free.delete(successor)
  }
  return undefined
}
