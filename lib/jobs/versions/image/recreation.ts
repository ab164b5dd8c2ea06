/** Plans the run that gives containers their former images: through Compose, or else from Docker's records of them. */
import type { ImageChange } from '../../../cluster/changes/types.ts'
import { sourceOf } from '../../updates/images/images.ts'
import { type DockerGuest, filesOf, readProject } from '../../updates/images/look.ts'
import { hasUsableLabels } from '../../updates/images/projects.ts'
import { parentsOf, whyNotAsFiled, whyReplaced } from '../../updates/images/proof.ts'
import { containersOf } from '../../updates/images/reach.ts'
import { isSameTag } from '../../updates/images/registry.ts'
import type { DockerContainer } from '../../updates/images/types.ts'
import { refuse } from '../packages/refusal.ts'

/** `lostVolumes` has the anonymous volumes that the update has left behind, by their paths in the container. */
export type Reverted = {
  one: DockerContainer
  change: ImageChange
  lostVolumes: Record<string, string>
}

export type VersionRecreation = { args: string[]; undoArgs: string[]; recreated: DockerContainer[] }

const toFormerWords = ({ from, formerTag, formerSource = '-' }: ImageChange): string =>
  `${from} ${formerTag} ${formerSource}`

const toPresentWords = ({ imageId, image, digests: [digest] }: DockerContainer): string =>
  `${imageId} ${image} ${digest ? sourceOf(image, digest) : '-'}`

const findParent = (
  one: DockerContainer,
  others: readonly DockerContainer[],
): DockerContainer | undefined =>
  others.find(({ id, name }) => one.networkOf === id || one.networkOf === name)

/** A worker with the same image goes back too. */
const isTwin = (one: DockerContainer, other: DockerContainer): boolean =>
  one.project !== '' &&
  one.project === other.project &&
  one.imageId === other.imageId &&
  isSameTag(one.image, other.image)

/** `paths` are the files that go back with the image. */
export const keepsNewTag = ({ one, change }: Reverted, paths: readonly string[]): boolean =>
  !isSameTag(one.image, change.formerTag) && !filesOf(one).some((path) => paths.includes(path))

/** Compose knows the order of the starts. Returns undefined if it would change more than the images. */
export const planWithCompose = async (
  target: DockerGuest,
  all: readonly DockerContainer[],
  reverted: readonly Reverted[],
  paths: readonly string[],
): Promise<VersionRecreation | undefined> => {
  const chosen = reverted.map(({ one }) => one)
  const first = chosen[0]!
  const members = all.filter((one) => one.project === first.project && hasUsableLabels(one))
  const fits = (item: Reverted): boolean =>
    members.includes(item.one) &&
    !keepsNewTag(item, paths) &&
    Object.keys(item.lostVolumes).length === 0
  if (!reverted.every(fits)) return undefined
  const project = await readProject(target, [first, ...members.filter((one) => one !== first)])
  if ('fault' in project) return undefined
  const isTied = (one: DockerContainer, other: DockerContainer): boolean => {
    const filed = project.services[one.service]
    if (!filed || !one.runs) return false
    return isTwin(one, other) || parentsOf(filed).includes(other.service)
  }
  const recreated = members.filter((one) =>
    chosen.some((other) => one === other || isTied(one, other)),
  )
  const isCutOff = (one: DockerContainer): boolean =>
    one.runs && !recreated.includes(one) && findParent(one, recreated) !== undefined
  const differs = recreated.some((one) => whyNotAsFiled(project, one)) || whyReplaced(project)
  if (differs || all.some(isCutOff)) return undefined
  const scaled = [...new Set(recreated.map(({ service }) => service))]
    .sort()
    .map((name) => `--scale ${name}=${containersOf(project, name).length} ${name}`)
    .join(' ')
  const lines = reverted.map(
    ({ one, change }) => `${one.id} ${one.service} ${toFormerWords(change)}`,
  )
  const undoLines = chosen.map((one) => `${one.name} ${one.service} ${toPresentWords(one)}`)
  return {
    args: ['former', lines.join('\n'), project.words, scaled],
    undoArgs: ['former', undoLines.join('\n'), project.words, scaled],
    recreated,
  }
}

const toMounts = (paths: readonly string[], volumes: Record<string, string>): string =>
  paths.flatMap((path) => (volumes[path] ? `${volumes[path]}:${path}` : [])).join(' ')

/** The containers are created in their former order, and those in the network of another come last. */
export const planFromRecords = (
  all: readonly DockerContainer[],
  reverted: readonly Reverted[],
): VersionRecreation => {
  const findOwn = (one: DockerContainer): Reverted | undefined =>
    reverted.find((item) => item.one === one)
  const findChange = (one: DockerContainer): ImageChange | undefined =>
    (findOwn(one) ?? reverted.find((item) => one.runs && isTwin(one, item.one)))?.change
  const changed = all.filter(findChange)
  const rank = (one: DockerContainer): number => (one.networkOf ? 1 : 0)
  const recreated = all
    .filter((one) => changed.includes(one) || (one.runs && findParent(one, changed)))
    .sort((a, b) => rank(a) - rank(b) || a.createdAt - b.createdAt)
  const [lines, undoLines]: [string[], string[]] = [[], []]
  for (const one of recreated) {
    const { id, name, networkOf, volumes } = one
    const parent = networkOf ? findParent(one, all)?.name : '-'
    if (!parent)
      throw refuse('dependencies', `The container whose network ${name} shares no longer exists.`)
    const [change, lost = {}] = [findChange(one), findOwn(one)?.lostVolumes]
    const [present, paths] = [toPresentWords(one), Object.keys(lost)]
    const former = change ? toFormerWords(change) : present
    lines.push(`${id} ${name} ${former} ${parent} ${toMounts(paths, lost)}`)
    undoLines.push(`${name} ${name} ${present} ${parent} ${toMounts(paths, volumes)}`)
  }
  return {
    args: ['from_records', lines.join('\n')],
    undoArgs: ['from_records', undoLines.join('\n')],
    recreated,
  }
}
