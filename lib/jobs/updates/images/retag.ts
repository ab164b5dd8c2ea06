/** Plans the update of an image to a newer tag, in all lines that name it. It changes nothing. */

import { AppError } from '../../../base/errors.ts'
import { harmless } from '../../../base/sanitize.ts'
import { runOn } from '../../../cluster/machine.ts'
import { FILED_WITH } from './compose-script.ts'
import { dataOf, mountHolding } from './data.ts'
import { type DockerGuest, filesOf, select, withSideEffects } from './look.ts'
import { groupProjects, linesAfter, type Members, wordsOf } from './projects.ts'
import { ASK, isDigest, isImageName, partsOf, questionOf, refusalOf } from './registry.ts'
import { findTagLines, planEdits, type TagLine } from './tag-file.ts'
import { isDatabaseStep, newerTag } from './tags.ts'
import type { DockerContainer, DockerInventory, PendingImage, ProjectData } from './types.ts'

/** `image` is as its containers name it. */
export type Retag = { image: string; tag: string }

/** `places`: where the files lie, which a rollback has to reach. */
export type RetagPlan = { waiting: PendingImage[]; data: ProjectData[]; places: ProjectData[] }

const refuse = (why: string): AppError => new AppError('conflict', harmless(why, 600))

const withTag = (image: string, tag: string): string =>
  `${image.slice(0, -partsOf(image).tag.length)}${tag}`

const VARIABLE = /^ *([A-Z_]+)=/

const refuseStrange = (image: string): AppError =>
  refuse(`Jarvis does not understand the answer about the files of ${image}.`)

/** The search also finds similar names. A variable counts as its default, and without one as any beginning. */
const isLineOf = (image: string, { lead }: TagLine): boolean => {
  const [start, ...afterVariables] = lead
    .replace(/^ *image: *["']?|\$\{\w+:?-/g, '')
    .split(/\$\{[^}]*\}|\$\w+/)
    .map((part) => part.replaceAll('}', ''))
  const [name, end] = [withTag(image, ''), afterVariables.at(-1)]
  return end === undefined ? name === start : end !== ':' && name.endsWith(end)
}

/** Returns the images that the variable gives their tag. It returns none if `image` is not among them. */
const listChanged = async (
  { site, ref }: DockerGuest,
  members: Members,
  variable: string,
  { image, tag }: Retag,
): Promise<string[]> => {
  const services = [...new Set(members.map(({ service }) => service))].join(' ')
  const args = [`${variable}=${tag}`, wordsOf(members, ''), services]
  const { stdout } = await runOn(site.ssh, ref, { script: FILED_WITH, args })
  const changed = members
    .map((one) => ({ ...one, filed: linesAfter(stdout, `filed 1 ${one.service}`)[0] ?? one.image }))
    .filter((one) => one.filed !== one.image)
  if (!changed.some((one) => one.image === image)) return []
  const odd = changed.find((one) => one.filed !== withTag(one.image, tag))
  if (odd)
    throw refuse(
      `${variable} would also give ${odd.name} the image ${odd.filed}. Change it yourself.`,
    )
  return changed.map((one) => one.image)
}

/** Returns the lines to change, and the images that get their tag from them. */
const findLines = async (
  target: DockerGuest,
  members: Members,
  wanted: Retag,
): Promise<{ lines: TagLine[]; olds: string[] }> => {
  const { image, tag: to } = wanted
  const { path, tag: from } = partsOf(image)
  const files = filesOf(members[0])
  const all = await findTagLines(target.site, target.ref, { path, from, to, files })
  if (!all) throw refuseStrange(image)
  const variables = new Map<string, TagLine>()
  const olds: string[] = []
  for (const line of all) {
    const variable = VARIABLE.exec(line.lead)?.[1]
    if (!variable) continue
    if (variables.has(variable))
      throw refuse(`${variable} is set twice. Change it yourself, and press Update.`)
    const changed = await listChanged(target, members, variable, wanted)
    if (changed.length > 0) variables.set(variable, line)
    olds.push(...changed)
  }
  const imageLines = all
    .filter((line) => !VARIABLE.test(line.lead) && (all.length === 1 || isLineOf(image, line)))
    // A variable in `.env` wins over its default in the Compose file.
    .filter(({ lead }) => !variables.has(/\$\{(\w+):?-$/.exec(lead)?.[1] ?? ''))
  const lines = [...variables.values(), ...imageLines]
  if (lines.length === 0)
    throw refuse(
      `Jarvis finds no line with the tag of ${image}. Change it yourself, and press Update.`,
    )
  const kept = lines.find(({ keeper }) => keeper)
  if (kept)
    throw refuse(
      `${kept.file} belongs to ${kept.keeper}, so Jarvis leaves it alone. Change the tag there.`,
    )
  return { lines, olds: [...new Set([...olds, image])] }
}

/** Throws `conflict` with the reason if Jarvis must not make this change. */
export const planRetag = async (
  target: DockerGuest,
  inventory: DockerInventory,
  wanted: Retag,
): Promise<RetagPlan> => {
  const { image, tag } = wanted
  const [members, other] = groupProjects(inventory.containers).filter((all) =>
    all.some((one) => one.image === image),
  )
  if (!members) throw refuse(`No Compose project in ${target.label} runs ${image}.`)
  if (other) throw refuse(`Several projects run ${image}. Change their files yourself.`)
  if (!isImageName(withTag(image, tag)) || !newerTag(partsOf(image).tag, [tag]))
    throw refuse(
      `Jarvis does not take ${tag} for a newer version of ${image}. The page Updates names the newest tag.`,
    )
  if (inventory.hasJarvis)
    throw refuse(`Jarvis runs in ${target.label}, so it could not roll a new tag back.`)
  const { lines, olds } = await findLines(target, members, wanted)
  const database = olds.find((old) => isDatabaseStep(old, tag))
  if (database)
    throw refuse(
      `From ${database} to ${tag} is a major step of a database, whose data you must convert.`,
    )

  const questions = olds.map((old) => questionOf(withTag(old, tag)))
  const { stdout } = await runOn(target.site.ssh, target.ref, { script: ASK, args: questions })
  // Until its file is changed, a container is chosen as if its old tag had the new image.
  const updates = olds.map((name) => {
    const [to = ''] = linesAfter(stdout, withTag(name, tag))
    if (!isDigest(to)) throw refuse(refusalOf(withTag(name, tag), to.replace(/^error /, '')).text)
    return { name, from: members.find((one) => one.image === name)?.digests[0], to }
  })
  const same = updates.find(({ from, to }) => from === to)
  if (same) throw refuse(`${same.name} already is the image of the tag ${tag}.`)
  const { ups, left } = await select(target, inventory, updates)
  const obstacle = left.find(({ name }) => olds.includes(name))
  if (obstacle) throw refuse(obstacle.text)

  const edits = await planEdits(target.site, target.ref, lines, [partsOf(image).tag, tag])
  if (!edits) throw refuseStrange(image)
  const waiting = updates.map((update) => ({
    ...withSideEffects(update, ups),
    name: withTag(update.name, tag),
    replaces: update.name,
    edit: edits[0]!,
    otherEdits: edits.slice(1),
  }))
  const places = edits.map(({ file }) => {
    const { point = '/', type = '' } = mountHolding(inventory.mounts, file) ?? {}
    return { project: members[0].project, images: olds, path: file, mount: point, type }
  })
  return { waiting, data: dataOf(inventory), places }
}

/** Finds a container that the edited files leave on the old tag. A server and its worker must not part. */
export const findLeftBehind = (
  { containers }: DockerInventory,
  images: readonly PendingImage[],
): DockerContainer | undefined => {
  const olds = images.flatMap(({ edit, replaces }) => (edit && replaces ? replaces : []))
  return groupProjects(containers)
    .filter((members) => members.some(({ formerImage = '' }) => olds.includes(formerImage)))
    .flat()
    .find(({ image }) => olds.includes(image))
}
