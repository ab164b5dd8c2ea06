/** Plans the update of an image to a newer tag, for which Jarvis changes one line. It changes nothing. */
import { AppError } from '../../base/errors.ts'
import { harmless } from '../../base/sanitize.ts'
import { runOn } from '../detached.ts'
import { FILED_WITH } from './compose-script.ts'
import { dataOf, mountHolding } from './data.ts'
import { filesOf, select, type Target, withSideEffects } from './look.ts'
import { groupProjects, linesAfter, type Members, wordsOf } from './projects.ts'
import { ASK, isDigest, isImageName, partsOf, questionOf, refusalOf } from './registry.ts'
import { findTagLines, type TagLine } from './tag-file.ts'
import { isDatabaseStep, newerTag } from './tags.ts'
import type { Image, Inventory, ProjectData } from './types.ts'

/** `image` is as its containers name it. */
export type Retag = { image: string; tag: string }

/** `place`: where the file lies, which a rollback has to reach. */
export type RetagPlan = { waiting: Image[]; data: ProjectData[]; place: ProjectData }

const refuse = (why: string): AppError => new AppError('conflict', harmless(why, 600))

const withTag = (image: string, tag: string): string =>
  `${image.slice(0, -partsOf(image).tag.length)}${tag}`

const VARIABLE = /^ *([A-Z_]+)=/

const findLine = async (
  { site, ref }: Target,
  members: Members,
  { image, tag }: Retag,
): Promise<TagLine> => {
  const { path, tag: from } = partsOf(image)
  const all = await findTagLines(site, ref, { path, from, to: tag, files: filesOf(members[0]) })
  if (!all) throw refuse(`Jarvis does not understand the answer about the files of ${image}.`)
  // A variable in `.env` wins over its default in the Compose file.
  const hasVariable = all.some(({ lead }) => VARIABLE.test(lead))
  const [line, other] = all.filter(({ lead }) => !(hasVariable && lead.endsWith(':-')))
  if (!line || other)
    throw refuse(`No single line names the tag of ${image}. Change it yourself, and press Update.`)
  if (line.keeper)
    throw refuse(
      `${line.file} belongs to ${line.keeper}, so Jarvis leaves it alone. Change the tag there.`,
    )
  return line
}

/** Returns the images that the line gives their tag. One variable often serves several. */
const listChanged = async (
  { site, ref }: Target,
  members: Members,
  { lead }: TagLine,
  { image, tag }: Retag,
): Promise<string[]> => {
  const variable = VARIABLE.exec(lead)?.[1]
  if (!variable) return [image]
  const services = [...new Set(members.map(({ service }) => service))].join(' ')
  const args = [`${variable}=${tag}`, wordsOf(members, ''), services]
  const { stdout } = await runOn(site, ref, FILED_WITH, args)
  const changed = new Set<string>()
  for (const one of members) {
    const [filed = one.image] = linesAfter(stdout, `filed 1 ${one.service}`)
    if (filed === one.image) continue
    if (filed !== withTag(one.image, tag))
      throw refuse(
        `${variable} would also give ${one.name} the image ${filed}. Change it yourself.`,
      )
    changed.add(one.image)
  }
  if (!changed.has(image)) throw refuse(`${variable} does not choose the tag of ${image}.`)
  return [...changed]
}

/** Throws `conflict` with the reason if Jarvis must not make this change. */
export const planRetag = async (
  target: Target,
  inventory: Inventory,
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
  const found = await findLine(target, members, wanted)
  const olds = await listChanged(target, members, found, wanted)
  const database = olds.find((old) => isDatabaseStep(old, tag))
  if (database)
    throw refuse(
      `From ${database} to ${tag} is a major step of a database, whose data you must convert.`,
    )

  const questions = olds.map((old) => questionOf(withTag(old, tag)))
  const { stdout } = await runOn(target.site, target.ref, ASK, questions)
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

  const { lead: _, keeper: __, ...edit } = found
  const waiting = updates.map((update) => ({
    ...withSideEffects(update, ups),
    name: withTag(update.name, tag),
    replaces: update.name,
    edit,
  }))
  const { point = '/', type = '' } = mountHolding(inventory.mounts, edit.file) ?? {}
  const place = { project: members[0].project, images: olds, path: edit.file, mount: point, type }
  return { waiting, data: dataOf(inventory), place }
}
