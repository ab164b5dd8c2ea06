/** Pulls and installs newer images for the Compose projects of a guest. */

import { AppError } from '../../../base/errors.ts'
import { nameOf } from '../../../base/sanitize.ts'
import { runOn } from '../../../cluster/machine.ts'
import type { GuestRef } from '../../../cluster/proxmox/guests.ts'
import { type DetachedFailure, follow, installOnce, newRunName } from '../../steps/detached.ts'
import { defineRecord } from '../../steps/record.ts'
import type { JobSite, Step } from '../../steps/types.ts'
import type { Package } from '../packages.ts'
import {
  askRegistries,
  type DockerGuest,
  list,
  listAsFiled,
  listPatiently,
  outdatedBy,
  SIDE_EFFECTS,
  select,
  servicesIn,
} from './look.ts'
import { type ExpectedContainer, whyNotAsBefore } from './proof.ts'
import { containersOf } from './reach.ts'
import { isDigest, isImageName, isSameTag, partsOf, refusalOf } from './registry.ts'
import { findLeftBehind } from './retag.ts'
import { REMOVE, RUN } from './scripts.ts'
import type { ImageSelection, Up } from './selection.ts'
import { listEdits, writeTags } from './tag-file.ts'
import type { LeftImage, PendingImage } from './types.ts'

/** `name`: of the run. */
type Pull = { name: string; images: PendingImage[]; args: string[] }

/** `recreate`: the arguments of that run. Without `can go back`, only a rollback undoes it. */
type Fields = {
  pull: Pull
  packages: PendingImage[]
  recreate: string[]
  expected: ExpectedContainer[]
  members: string[]
  'can go back': boolean
  warnings: string[]
  versions: string[]
}
const record = defineRecord<Fields>()

export const sourceOf = (name: string, digest = ''): string =>
  `${partsOf(name).repository}@${digest}`

/** Why the update is no longer the one that was approved. */
const whyNotAsApproved = (
  { ups, fit, left }: ImageSelection,
  images: readonly PendingImage[],
): string | undefined => {
  for (const image of images) {
    const { name } = image
    if (!image.replaces && outdatedBy(fit, image).some(({ formerImage }) => formerImage))
      return `The files now give ${name} to another container, which the approval did not say.`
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

/** Until Jarvis has changed the tag, the files and the containers have the old name. */
const asFiled = (image: PendingImage): PendingImage => {
  const { edit, replaces, ...rest } = image
  return edit && replaces ? { ...rest, name: replaces } : image
}

const planPull = async (
  target: DockerGuest,
  step: Step,
  wanted?: readonly Package[],
): Promise<Pull> => {
  const { label } = target
  const inventory = await listAsFiled(target)
  if (!inventory) throw refusal(label, 'Docker does not run in it.')
  const { waiting, left } = wanted
    ? { waiting: wanted, left: [] }
    : await askRegistries(target, inventory)
  const unasked = left.find(({ reason }) => UNASKED.includes(reason))
  if (unasked && waiting.length === 0) throw refusal(label, unasked.text)
  for (const { text } of left) step.log(`${text}\n`)
  const found = await select(target, inventory, waiting.map(asFiled))
  const why = whyNotAsApproved(found, waiting.map(asFiled))
  if (why) throw refusal(label, why)
  const pull: Pull = { name: newRunName(), images: [], args: ['pull'] }
  for (const image of waiting) {
    const { name, from = '', to } = image
    const outdated = outdatedBy(found.fit, asFiled(image))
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
    if (after)
      packages = images.filter(
        (one) => one.replaces || outdatedBy(after.containers, one).length > 0,
      )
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

const expectedOf = (up: Up, images: readonly PendingImage[]): ExpectedContainer[] =>
  up.services
    .flatMap((name) => containersOf(up.project, name))
    .map(({ name, project, service, volumes, networks, image }) => {
      const digest = images.find((one) => isSameTag(one.name, image))?.to
      return { name, project, service, volumes, networks, digest }
    })

/** `members` names all containers of its projects. `canGoBack`: moving the tags back undoes it. */
export type Recreation = {
  args: string[]
  expected: ExpectedContainer[]
  members: string[]
  canGoBack: boolean
}

const recreationIn = (saved: Partial<Fields>): Recreation | undefined => {
  const { recreate: args, expected = [], members = [] } = saved
  return args && { args, expected, members, canGoBack: saved['can go back'] === true }
}

/** A tag can go back to only one image, and only a rollback puts a changed file back. */
const canGoBack = (up: Up, images: readonly PendingImage[]): boolean =>
  up.services
    .flatMap((name) => containersOf(up.project, name))
    .every(({ image, digests }) => {
      const update = images.find(({ name }) => isSameTag(name, image))
      return !update || (!update.replaces && digests.includes(update.from ?? ''))
    })

/** Or why there is none. */
const planRecreation = async (
  target: DockerGuest,
  images: readonly PendingImage[],
): Promise<Recreation | string> => {
  const inventory = await listAsFiled(target)
  if (!inventory) return 'Docker does not run'
  const behind = findLeftBehind(inventory, images)
  if (behind) return `Jarvis has not found the line that names the tag of ${behind.name}`
  const found = await select(target, inventory, images)
  const tags = images.map(({ name, to }) => `${sourceOf(name, to)} ${name}`).join('\n')
  return (
    whyNotAsApproved(found, images) ?? {
      args: ['recreate', tags, ...found.ups.flatMap(argsOf)],
      expected: found.ups.flatMap((up) => expectedOf(up, images)),
      members: found.ups.flatMap(({ project }) => project.members.map(({ name }) => name)),
      canGoBack: found.ups.every((up) => canGoBack(up, images)),
    }
  )
}

type Update = { run: string; packages: readonly PendingImage[] }

/** Like `recreateAsFiled`, after the change of a tag that the card has named. An update that has not begun takes that back. */
export const recreate = async (
  site: JobSite,
  step: Step,
  ref: GuestRef,
  update: Update,
  prove: (plan: Recreation) => Promise<void>,
): Promise<DetachedFailure | undefined> => {
  const edits = listEdits(update.packages[0])
  const hasBegun = (): boolean => record.get(step, 'recreate') !== undefined
  try {
    const refusals = await writeTags(site, ref, hasBegun() ? [] : edits, 'new')
    const [refused] = refusals.values()
    const failure = refused
      ? { text: refused, isUnchanged: true }
      : await recreateAsFiled(site, step, ref, update, prove)
    if (!failure?.isUnchanged) return failure
    const written = edits.filter(({ file }) => !refusals.has(file))
    const [stays] = (await writeTags(site, ref, written, 'old')).values()
    return stays
      ? { text: `${failure.text}. Its file still names the new tag: ${stays}`, isUnchanged: true }
      : failure
  } catch (thrown) {
    if (!hasBegun()) await writeTags(site, ref, edits, 'old').catch(() => undefined)
    throw thrown
  }
}

/** Moves the tags, runs `docker compose up`, and checks images, mounts and networks. See `installOnce`. */
const recreateAsFiled = async (
  site: JobSite,
  step: Step,
  ref: GuestRef,
  { run, packages }: Update,
  prove: (plan: Recreation) => Promise<void>,
): Promise<DetachedFailure | undefined> => {
  const target = { site, ref, label: `${ref.vmid}` }
  const plan = recreationIn(step.saved ?? {}) ?? (await planRecreation(target, packages))
  if (typeof plan === 'string') return { text: plan.replace(/\.$/, ''), isUnchanged: true }
  const { args, expected } = plan
  const failure = await installOnce(site, step, ref, { script: RUN, name: run, args }, async () => {
    await prove(plan)
    record.set(step, 'members', plan.members)
    record.set(step, 'can go back', plan.canGoBack)
    record.set(step, 'expected', expected)
    record.set(step, 'recreate', args)
  })
  if (failure) return failure
  const after = await listPatiently(target, step)
  const failed = (after?.containers ?? []).filter(
    (now) =>
      now.exitCode &&
      expected.some((one) => one.project === now.project && one.service === now.service),
  )
  record.set(
    step,
    'warnings',
    failed.map(
      (one) =>
        `The container ${nameOf(one.name)} has ended with code ${one.exitCode}; read its log.`,
    ),
  )
  const versions = packages.flatMap(({ name, to = '' }) => {
    const { version } = after?.containers.find(({ digests }) => digests.includes(to)) ?? {}
    return version ? `${name} now has version ${version}.` : []
  })
  record.set(step, 'versions', versions)
  const text = after ? whyNotAsBefore(expected, after.containers) : 'Docker no longer runs'
  return text ? { text, isUnchanged: false } : undefined
}

/** What the step `install` has begun. Undefined if it has not. */
export const recreationBy = (
  step: Pick<Step, 'savedBy'>,
  install: string,
): Recreation | undefined => recreationIn(record.of(step, install))

/** Sentences. A one-shot service that nothing waits for may fail only because its work is done already. */
export const warningsBy = (step: Pick<Step, 'savedBy'>, name: string): string[] => [
  ...(record.of(step, name).versions ?? []),
  ...(record.of(step, name).warnings ?? []),
]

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
    if (sources.length > 0) await runOn(site.ssh, ref, { script: REMOVE, args: sources })
  } catch {
    // An image that stays costs only room.
  }
}
