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

/** Undefined: no Docker runs. */
const survey = async (site: JobSite, ref: GuestRef, label: string): Promise<Survey | undefined> => {
  const unreadable = (why: string) =>
    new AppError('conflict', `The Docker images of ${label} cannot be read: ${why}`)
  const { code, stdout, stderr } = await runOn(site, ref, LIST, [])
  if (code === NO_DOCKER) return undefined
  if (code !== 0 || !stdout.endsWith('end\n')) throw unreadable(causeIn(stderr))
  const inventory = parseInventory(stdout)
  if (!inventory) throw unreadable('Docker has answered in an unknown format.')
  const args = projectArgs(inventory.containers)
  const proven = args.length > 0 ? await runOn(site, ref, PROJECTS, args) : undefined
  if (proven && proven.code !== 0) throw unreadable(causeIn(proven.stderr))
  const proof = proven?.stdout.split('\n') ?? []
  return { ...inventory, ...selectContainers(inventory.containers, proof), proof }
}

const outdatedBy = (chosen: readonly Container[], { name, to = '' }: Package): Container[] =>
  chosen.filter(({ image, digests }) => image === name && !digests.includes(to))

const sourceOf = (name: string, digest = ''): string => `${partsOf(name).repository}@${digest}`

const askRegistries = async (site: JobSite, ref: GuestRef, found: Survey): Promise<ImageLook> => {
  const names = [...new Set(found.chosen.map(({ image }) => image))].sort()
  const asked = names.length > 0 ? await runOn(site, ref, ASK, names.map(questionOf)) : undefined
  const lines = asked?.stdout.split('\n') ?? []
  const look: ImageLook = {
    hasDocker: true,
    waiting: [],
    current: 0,
    left: [...found.left],
    data: dataOf(found),
  }
  for (const name of names) {
    const to = lines.find((line) => line.startsWith(`${name} `))?.slice(name.length + 1) ?? ''
    const [outdated] = outdatedBy(found.chosen, { name, to })
    if (!isDigest(to)) look.left.push(refusalOf(name, to.replace(/^error /, '')))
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
  const found = await survey(site, ref, label)
  return found
    ? askRegistries(site, ref, found)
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
  const refuse = (why: string) =>
    new AppError(
      'conflict',
      `${label} is unchanged: ${why.replace(/^(?:The|No) /, (word) => word.toLowerCase())}`,
    )
  const read = async (): Promise<Survey> => {
    const found = await survey(site, ref, label)
    if (found) return found
    throw refuse('Docker does not run in it.')
  }
  const planned = memoryOf<{ name: string; images: Package[]; args: string[] } | undefined>(
    step,
    'pull',
  )
  if (!planned.get()) {
    const found = await read()
    const { waiting, left } = wanted
      ? { waiting: wanted, left: [] }
      : await askRegistries(site, ref, found)
    const unasked = left.find(({ reason }) => UNASKED.includes(reason))
    if (unasked && waiting.length === 0) throw refuse(unasked.text)
    for (const { text } of left) step.log(`${text}\n`)
    const gone = waiting.map((one) => whyGone(found, one)).find(Boolean)
    if (gone) throw refuse(gone)
    const images = waiting.filter(
      (one) => isDigest(one.to) && outdatedBy(found.chosen, one).length > 0,
    )
    const moved = images.find(
      ({ name, from = '' }) =>
        !found.chosen.some((one) => one.image === name && one.digests.includes(from)),
    )
    if (moved) throw refuse(`${moved.name} has been changed since the approval.`)
    const args = images.map(
      (one) =>
        `${one.name} ${sourceOf(one.name, one.to)} ${outdatedBy(found.chosen, one)[0]!.architecture}`,
    )
    planned.set({ name: newRunName(), images, args: ['pull', ...args] })
  }
  const { name, images, args } = planned.get()!
  if (images.length === 0) {
    memoryOf<Package[]>(step, 'packages').set([])
    return []
  }
  const { code, cause } = await follow(site, step, ref, { script: RUN, name, args })
  if (code !== 0) {
    planned.set(undefined)
    throw refuse(whyNotPulled(cause))
  }
  // An index that changed only for another platform has given the running image one more digest.
  const { chosen } = await read()
  const packages = images.filter((one) => outdatedBy(chosen, one).length > 0)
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

/** Moves the tags and recreates the running services that use them. See `installOnce`. */
export const recreate = async (
  site: JobSite,
  step: Step,
  ref: GuestRef,
  { run, packages }: { run: string; packages: readonly Package[] },
  prove: () => Promise<void>,
): Promise<Failure | undefined> => {
  const plan = await once(step, 'recreate', async (): Promise<string[] | string> => {
    const found = await survey(site, ref, `${ref.vmid}`)
    if (!found) return 'Docker does not run'
    return packages.map((one) => whyGone(found, one)).find(Boolean) ?? recreateArgs(found, packages)
  })
  if (typeof plan === 'string') return { text: plan.replace(/\.$/, ''), isUnchanged: true }
  return installOnce(site, step, ref, { script: RUN, name: run, args: plan }, prove)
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
