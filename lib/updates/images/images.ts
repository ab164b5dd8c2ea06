/** Finds, pulls and installs newer images for the Compose projects of a guest. */
import { seconds, sleep } from '../../base/clock.ts'
import { AppError } from '../../base/errors.ts'
import { defineRecord } from '../../job-steps/record.ts'
import type { JobSite, Step } from '../../job-steps/types.ts'
import type { GuestRef } from '../../proxmox/guests.ts'
import { causeIn, type Failure, follow, installOnce, newRunName, runOn } from '../detached.ts'
import type { Package } from '../packages.ts'
import { PROJECT } from './compose-script.ts'
import { dataOf } from './data.ts'
import { parseInventory } from './inventory.ts'
import {
  groupProjects,
  linesAfter,
  type Members,
  otherHomes,
  type Project,
  parseProject,
  projectArgs,
  type Unread,
} from './projects.ts'
import { type Expected, whyNotAsBefore, whyNotAsFiled } from './proof.ts'
import { containersOf } from './reach.ts'
import {
  ASK,
  isDigest,
  isImageName,
  isSameTag,
  partsOf,
  questionOf,
  refusalOf,
} from './registry.ts'
import { LIST, NO_DOCKER, REMOVE, RUN } from './scripts.ts'
import { type Selection, selectContainers, type Up, whyNotAsked } from './selection.ts'
import type { Container, Image, ImageLook, Inventory, LeftImage } from './types.ts'

/** `name`: of the run. */
type Pull = { name: string; images: Image[]; args: string[] }

/** `recreate`: the arguments of that run. Jobs of earlier releases lack `expected`. */
const record = defineRecord<{
  pull: Pull
  packages: Image[]
  recreate: string[]
  expected: Expected[]
}>()

const PROJECTS_AT_ONCE = 3

/** A guest, with its name for messages. */
type Target = { site: JobSite; ref: GuestRef; label: string }

const unreadable = (label: string, why: string): AppError =>
  new AppError('conflict', `The Docker images of ${label} cannot be read: ${why}`)

/** Undefined: no Docker runs. */
const list = async ({ site, ref, label }: Target): Promise<Inventory | undefined> => {
  const { code, stdout, stderr } = await runOn(site, ref, LIST, [])
  if (code === NO_DOCKER) return undefined
  if (code !== 0)
    throw unreadable(label, stderr.trim() ? causeIn(stderr) : 'Docker has not answered in time.')
  const inventory = stdout.endsWith('end\n') && parseInventory(stdout)
  if (inventory) return inventory
  throw unreadable(label, 'Docker has answered in an unknown format.')
}

/** Applications that have just started can keep a guest too busy to answer. */
const listPatiently = async (target: Target, { signal }: Step): Promise<Inventory | undefined> => {
  for (let tries = 0; tries < 10; tries++) {
    try {
      return await list(target)
    } catch {
      await sleep(target.site.clock, seconds(10), signal)
    }
  }
  return list(target)
}

const countProven = (project: Project | Unread): number =>
  'fault' in project ? -1 : project.members.filter((one) => !whyNotAsFiled(project, one)).length

/** No label tells who has started a project, so `~` is taken for the home that gives its containers. */
const readProject = async (
  { site, ref, label }: Target,
  members: Members,
): Promise<Project | Unread> => {
  const ask = async (home: string): Promise<string> => {
    const { code, stdout, stderr, timedOut } = await runOn(
      site,
      ref,
      PROJECT,
      projectArgs(members, home),
    )
    if (timedOut) return 'end slow'
    if (code !== 0) throw unreadable(label, causeIn(stderr))
    return stdout
  }
  const output = await ask('')
  let best = parseProject(members, '', output)
  if ('fault' in best && best.fault !== 'invalid') return best
  for (const home of otherHomes(members, output)) {
    if (countProven(best) === members.length) break
    const other = parseProject(members, home, await ask(home))
    if ('fault' in other && other.fault === 'slow') return other
    if (countProven(other) > countProven(best)) best = other
  }
  return best
}

const outdatedBy = (containers: readonly Container[], { name, to = '' }: Package): Container[] =>
  containers.filter(({ image, digests }) => isSameTag(image, name) && !digests.includes(to))

/** Reads the files of only those projects that `images` would change, because Compose is slow. */
const select = async (
  target: Target,
  inventory: Inventory,
  images: readonly Image[],
): Promise<Selection> => {
  const outdated = images.flatMap((one) => outdatedBy(inventory.containers, one))
  const groups = groupProjects(inventory.containers).filter((members) =>
    members.some((one) => outdated.includes(one)),
  )
  const projects: (Project | Unread)[] = []
  for (let first = 0; first < groups.length; first += PROJECTS_AT_ONCE) {
    const batch = groups.slice(first, first + PROJECTS_AT_ONCE)
    projects.push(...(await Promise.all(batch.map((members) => readProject(target, members)))))
  }
  return selectContainers(inventory, outdated, projects)
}

const sourceOf = (name: string, digest = ''): string => `${partsOf(name).repository}@${digest}`

const SIDE_EFFECTS = ['oneShots', 'followers'] as const

const servicesIn = (ups: readonly Up[], kind: (typeof SIDE_EFFECTS)[number]): string[] =>
  ups.flatMap((up) => up[kind].map((service) => `${up.project.members[0].project}/${service}`))

const withSideEffects = (update: Package, ups: readonly Up[]): Image => {
  const image: Image = { ...update }
  const own = ups.filter(({ chosen }) => outdatedBy(chosen, update).length > 0)
  for (const kind of SIDE_EFFECTS) {
    const services = servicesIn(own, kind)
    if (services.length > 0) image[kind] = services
  }
  return image
}

const askRegistries = async (target: Target, inventory: Inventory): Promise<ImageLook> => {
  const namesIn = (containers: readonly Container[]): string[] =>
    [...new Set(containers.map(({ image }) => image))].sort()
  const inUse = [
    ...groupProjects(inventory.containers).flat(),
    ...inventory.containers.filter(({ runs }) => runs),
  ]
  const names = namesIn(inUse.filter((one) => !whyNotAsked(one)))
  const asked =
    names.length > 0 ? await runOn(target.site, target.ref, ASK, names.map(questionOf)) : undefined
  const answers = names.map((name) => ({
    name,
    to: linesAfter(asked?.stdout ?? '', name)[0] ?? '',
  }))
  const { ups, fit, left } = await select(
    target,
    inventory,
    answers.filter(({ to }) => isDigest(to)),
  )
  const look: ImageLook = {
    hasDocker: true,
    waiting: [],
    current: 0,
    left,
    data: dataOf(inventory),
  }
  for (const { name, to } of answers) {
    const users = fit.filter(({ image }) => image === name)
    if (users.length === 0) continue
    const [outdated] = outdatedBy(users, { name, to })
    if (!isDigest(to)) left.push(refusalOf(name, to.replace(/^error /, '')))
    else if (outdated)
      look.waiting.push(withSideEffects({ name, from: outdated.digests[0], to }, ups))
    else if (!left.some((one) => one.name === name && one.isOutdated)) look.current += 1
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

/** Why the update is no longer the one that was approved. */
const whyNotAsApproved = (
  { ups, fit, left }: Selection,
  images: readonly Image[],
): string | undefined => {
  for (const image of images) {
    const { name } = image
    if (outdatedBy(fit, image).length > 0) continue
    const obstacle = left.find((one) => one.name === name && one.isOutdated)
    if (obstacle) return obstacle.text
    if (!fit.some((one) => one.image === name)) return `No running container uses ${name} any more.`
  }
  for (const kind of SIDE_EFFECTS) {
    const named = images.flatMap((image) => image[kind] ?? [])
    const unnamed = servicesIn(ups, kind).find((service) => !named.includes(service))
    if (unnamed)
      return `The update would also start ${unnamed} anew, which its approval did not say. Ask for it again.`
  }
  return undefined
}

const UNASKED: readonly LeftImage['reason'][] = ['registry-down', 'rate-limit', 'login', 'slow']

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
  const found = await select(target, inventory, waiting)
  const why = whyNotAsApproved(found, waiting)
  if (why) throw refusal(label, why)
  const pull: Pull = { name: newRunName(), images: [], args: ['pull'] }
  for (const image of waiting) {
    const { name, from = '', to } = image
    const outdated = outdatedBy(found.fit, image)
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
  const { name, images, args } = await record.once(step, 'pull', () =>
    planPull(target, step, wanted),
  )
  let packages = images
  if (images.length > 0) {
    const { code, cause } = await follow(site, step, ref, { script: RUN, name, args })
    if (code !== 0) {
      // A retry needs a run of its own.
      record.set(step, 'pull', undefined)
      throw refusal(label, whyNotPulled(cause))
    }
    // An index that changed only for another platform has given the running image one more digest.
    const after = await list(target)
    if (after) packages = images.filter((one) => outdatedBy(after.containers, one).length > 0)
  }
  record.set(step, 'packages', packages)
  return packages
}

/** Without `--scale`, Compose would remove the replicas that the owner has added with it. */
const argsOf = ({ project, services, oneShots }: Up): string[] => {
  const scales = services.map(
    (name) => `--scale ${name}=${containersOf(project, name).length || 1}`,
  )
  return [project.sum, project.words, [...scales, ...services].join(' '), oneShots.join(' ')]
}

const expectedOf = (up: Up, images: readonly Image[]): Expected[] =>
  up.services
    .flatMap((name) => containersOf(up.project, name))
    .map(({ name, project, service, volumes, networks, image }) => {
      const digest = images.find((one) => isSameTag(one.name, image))?.to
      return { name, project, service, volumes, networks, digest }
    })

type Recreation = { args: string[]; expected: Expected[] }

/** Or why there is none. */
const planRecreation = async (
  target: Target,
  images: readonly Image[],
): Promise<Recreation | string> => {
  const inventory = await list(target)
  if (!inventory) return 'Docker does not run'
  const found = await select(target, inventory, images)
  const tags = images.map(({ name, to }) => `${sourceOf(name, to)} ${name}`).join('\n')
  return (
    whyNotAsApproved(found, images) ?? {
      args: ['recreate', tags, ...found.ups.flatMap(argsOf)],
      expected: found.ups.flatMap((up) => expectedOf(up, images)),
    }
  )
}

/** Moves the tags, runs `docker compose up`, and checks images, mounts and networks. See `installOnce`. */
export const recreate = async (
  site: JobSite,
  step: Step,
  ref: GuestRef,
  { run, packages }: { run: string; packages: readonly Image[] },
  prove: () => Promise<void>,
): Promise<Failure | undefined> => {
  const target = { site, ref, label: `${ref.vmid}` }
  const begun = record.get(step, 'recreate')
  const plan = begun
    ? { args: begun, expected: record.get(step, 'expected') ?? [] }
    : await planRecreation(target, packages)
  if (typeof plan === 'string') return { text: plan.replace(/\.$/, ''), isUnchanged: true }
  const { args, expected } = plan
  const failure = await installOnce(site, step, ref, { script: RUN, name: run, args }, async () => {
    await prove()
    record.set(step, 'expected', expected)
    record.set(step, 'recreate', args)
  })
  if (failure) return failure
  const after = await listPatiently(target, step)
  const text = after ? whyNotAsBefore(expected, after.containers) : 'Docker no longer runs'
  return text ? { text, isUnchanged: false } : undefined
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
