/** Finds, pulls and installs newer images for the Compose projects of a guest. */
import { AppError } from '../../base/errors.ts'
import { memoryOf, once } from '../../job-steps/step.ts'
import type { JobSite, Step } from '../../job-steps/types.ts'
import type { GuestRef } from '../../proxmox/guests.ts'
import { causeIn, type Failure, follow, installOnce, newRunName, runOn } from '../detached.ts'
import type { Package } from '../packages.ts'
import { dataOf } from './data.ts'
import { parseInventory } from './inventory.ts'
import { ASK, isDigest, isImageName, partsOf, questionOf, refusalOf } from './registry.ts'
import { LIST, NO_DOCKER, PROJECTS, REMOVE, RUN } from './scripts.ts'
import {
  dependentsOf,
  groupsOf,
  projectArgs,
  selectContainers,
  sumIn,
  wordsOf,
} from './selection.ts'
import type { Container, ImageLook, Inventory, LeftImage } from './types.ts'

type Survey = Inventory & { chosen: Container[]; left: LeftImage[]; proof: string[] }

/** A guest, with its name for messages. */
type Target = { site: JobSite; ref: GuestRef; label: string }

const unreadable = (label: string, why: string): AppError =>
  new AppError('conflict', `The Docker images of ${label} cannot be read: ${why}`)

/** Undefined: no Docker runs. */
const list = async ({ site, ref, label }: Target): Promise<Inventory | undefined> => {
  const { code, stdout, stderr } = await runOn(site, ref, LIST, [])
  if (code === NO_DOCKER) return undefined
  if (code !== 0) throw unreadable(label, causeIn(stderr))
  const inventory = stdout.endsWith('end\n') && parseInventory(stdout)
  if (inventory) return inventory
  throw unreadable(label, 'Docker has answered in an unknown format.')
}

/** Reads the files of only those projects that have a container of `concerned`, because Compose is slow. */
const survey = async (
  { site, ref, label }: Target,
  inventory: Inventory,
  concerned: readonly Container[],
): Promise<Survey> => {
  const projects = new Set(concerned.map(({ project }) => project))
  const args = projectArgs(inventory.containers, projects)
  const proven = args.length > 0 ? await runOn(site, ref, PROJECTS, args) : undefined
  if (proven && proven.code !== 0) throw unreadable(label, causeIn(proven.stderr))
  const proof = proven?.stdout.split('\n') ?? []
  return { ...inventory, ...selectContainers(inventory.containers, projects, proof), proof }
}

const surveyFor = (
  target: Target,
  inventory: Inventory,
  packages: readonly Package[],
): Promise<Survey> =>
  survey(
    target,
    inventory,
    packages.flatMap((one) => outdatedBy(inventory.containers, one)),
  )

const outdatedBy = (chosen: readonly Container[], { name, to = '' }: Package): Container[] =>
  chosen.filter(({ image, digests }) => image === name && !digests.includes(to))

const sourceOf = (name: string, digest = ''): string => `${partsOf(name).repository}@${digest}`

const askRegistries = async (target: Target, inventory: Inventory): Promise<ImageLook> => {
  const namesIn = (containers: readonly Container[]): string[] =>
    [...new Set(containers.map(({ image }) => image))].sort()
  const names = namesIn(selectContainers(inventory.containers).chosen)
  const asked =
    names.length > 0 ? await runOn(target.site, target.ref, ASK, names.map(questionOf)) : undefined
  const lines = asked?.stdout.split('\n') ?? []
  const answerFor = (name: string): string =>
    lines.find((line) => line.startsWith(`${name} `))?.slice(name.length + 1) ?? ''
  const { chosen, left } = await surveyFor(
    target,
    inventory,
    names.map((name) => ({ name, to: answerFor(name) })),
  )
  for (const one of left) {
    const to = answerFor(one.name)
    if (isDigest(to) && outdatedBy(inventory.containers, { name: one.name, to }).length > 0)
      one.isOutdated = true
  }
  const look: ImageLook = {
    hasDocker: true,
    waiting: [],
    current: 0,
    left,
    data: dataOf(inventory),
  }
  for (const name of namesIn(chosen)) {
    const to = answerFor(name)
    const [outdated] = outdatedBy(chosen, { name, to })
    if (!isDigest(to)) left.push(refusalOf(name, to.replace(/^error /, '')))
    else if (outdated) look.waiting.push({ name, from: outdated.digests[0], to })
    else look.current += 1
  }
  return look
}

/** Pulls and changes nothing. Throws `conflict` if Docker cannot be read. */
export const readImages = async (
  site: JobSite,
  ref: GuestRef,
  label: string,
): Promise<ImageLook> => {
  const target = { site, ref, label }
  const inventory = await list(target)
  return inventory
    ? askRegistries(target, inventory)
    : { hasDocker: false, waiting: [], current: 0, left: [], data: [] }
}

const whyGone = ({ chosen, left }: Survey, { name }: Package): string | undefined =>
  chosen.some(({ image }) => image === name)
    ? undefined
    : (left.find((one) => one.name === name)?.text ?? `No container uses ${name} any more.`)

const UNASKED: readonly LeftImage['reason'][] = ['registry-down', 'rate-limit', 'login']

const whyNotPulled = (cause: string): string => {
  const [, name = '', error = ''] = /^E: (\S+): (.*)/.exec(cause) ?? []
  if (!name) return `the pull failed (${cause}).`
  return /no space left|quota exceeded/i.test(error)
    ? `it has no room for the image ${name}.`
    : refusalOf(name, error).text
}

const refusal = (label: string, why: string): AppError =>
  new AppError(
    'conflict',
    `${label} is unchanged: ${why.replace(/^(?:The|No) /, (word) => word.toLowerCase())}`,
  )

/** `name`: of the run. */
type Pull = { name: string; images: Package[]; args: string[] }

const planPull = async (target: Target, step: Step, wanted?: readonly Package[]): Promise<Pull> => {
  const { label } = target
  const inventory = await list(target)
  if (!inventory) throw refusal(label, 'Docker does not run in it.')
  const { waiting, left } = wanted
    ? { waiting: wanted, left: [] }
    : await askRegistries(target, inventory)
  const unasked = left.find(({ reason }) => UNASKED.includes(reason))
  if (unasked && waiting.length === 0) throw refusal(label, unasked.text)
  for (const { text } of left) step.log(`${text}\n`)
  const found = await surveyFor(target, inventory, waiting)
  const pull: Pull = { name: newRunName(), images: [], args: ['pull'] }
  for (const image of waiting) {
    const { name, from = '', to } = image
    const gone = whyGone(found, image)
    if (gone) throw refusal(label, gone)
    const outdated = outdatedBy(found.chosen, image)
    if (outdated.length === 0) continue
    if (!isDigest(to) || !outdated.some(({ digests }) => digests.includes(from)))
      throw refusal(label, `${name} has been changed since the approval.`)
    pull.images.push(image)
    pull.args.push(`${name} ${sourceOf(name, to)} ${outdated[0]!.architecture}`)
  }
  return pull
}

/**
 * Pulls exactly `wanted`, or else all that wait, and moves no tag. The step keeps for `downloadedBy`
 * those that differ from what runs. Throws before anything is changed.
 */
export const pullImages = async (
  site: JobSite,
  step: Step,
  ref: GuestRef,
  label: string,
  wanted?: readonly Package[],
): Promise<Package[]> => {
  const target = { site, ref, label }
  const { name, images, args } = await once(step, 'pull', () => planPull(target, step, wanted))
  let packages = images
  if (images.length > 0) {
    const { code, cause } = await follow(site, step, ref, { script: RUN, name, args })
    if (code !== 0) {
      // A retry needs a run of its own.
      memoryOf(step, 'pull').set(undefined)
      throw refusal(label, whyNotPulled(cause))
    }
    // An index that changed only for another platform has given the running image one more digest.
    const after = await list(target)
    if (after) packages = images.filter((one) => outdatedBy(after.containers, one).length > 0)
  }
  memoryOf<Package[]>(step, 'packages').set(packages)
  return packages
}

const recreateArgs = (
  { containers, chosen, proof }: Survey,
  packages: readonly Package[],
): string[] => {
  const going = new Set(packages.flatMap((one) => outdatedBy(chosen, one)))
  for (const one of going) for (const other of dependentsOf(containers, one)) going.add(other)
  const projects = groupsOf(containers).flatMap(([key, members]) => {
    const services = [...new Set(members.filter((one) => going.has(one)).map((one) => one.service))]
    const scales = services.map(
      (name) => `--scale ${name}=${members.filter((one) => one.service === name).length}`,
    )
    return services.length > 0
      ? [sumIn(proof, key)!, wordsOf(members[0]!)!, [...scales, ...services].join(' ')]
      : []
  })
  return [
    'recreate',
    packages.map(({ name, to }) => `${sourceOf(name, to)} ${name}`).join('\n'),
    ...projects,
  ]
}

/** The arguments of the run, or why there is none. */
const planRecreation = async (
  target: Target,
  packages: readonly Package[],
): Promise<string[] | string> => {
  const inventory = await list(target)
  if (!inventory) return 'Docker does not run'
  const found = await surveyFor(target, inventory, packages)
  return packages.map((one) => whyGone(found, one)).find(Boolean) ?? recreateArgs(found, packages)
}

/** Moves the tags and recreates the running services that use them. See `installOnce`. */
export const recreate = async (
  site: JobSite,
  step: Step,
  ref: GuestRef,
  { run, packages }: { run: string; packages: readonly Package[] },
  prove: () => Promise<void>,
): Promise<Failure | undefined> => {
  const begun = memoryOf<string[]>(step, 'recreate')
  const args = begun.get() ?? (await planRecreation({ site, ref, label: `${ref.vmid}` }, packages))
  if (typeof args === 'string') return { text: args.replace(/\.$/, ''), isUnchanged: true }
  return installOnce(site, step, ref, { script: RUN, name: run, args }, async () => {
    await prove()
    begun.set(args)
  })
}

/** The replaced images or the pulled ones, unless they have a tag or a container. Never throws. */
export const removeImages = async (
  site: JobSite,
  ref: GuestRef,
  packages: readonly Package[],
  which: 'old' | 'new',
): Promise<void> => {
  const sources = packages.flatMap(({ name, from, to }) => {
    const digest = which === 'old' ? from : to
    return isImageName(name) && isDigest(digest) ? [sourceOf(name, digest)] : []
  })
  try {
    if (sources.length > 0) await runOn(site, ref, REMOVE, sources)
  } catch {
    // An image that stays costs only room.
  }
}
