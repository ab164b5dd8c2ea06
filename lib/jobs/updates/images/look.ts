/** Finds the newer images for the Compose projects of a guest, and what their update would touch. */

import { seconds, sleep } from '../../../base/clock.ts'
import { AppError } from '../../../base/errors.ts'
import { startOf } from '../../../cluster/inside/compose.ts'
import { hasSupervisor, UPDATES_ITSELF } from '../../../cluster/inside/home-assistant.ts'
import { type Machine, machineKey, runOn } from '../../../cluster/machine.ts'
import type { GuestRef } from '../../../cluster/proxmox/guests.ts'
import { causeIn } from '../../steps/detached.ts'
import type { JobSite, Step } from '../../steps/types.ts'
import type { Package } from '../packages.ts'
import { FILED, PROJECT } from './compose-script.ts'
import { dataOf } from './data.ts'
import { parseInventory } from './inventory.ts'
import {
  type ComposeConfig,
  groupProjects,
  hasUsableLabels,
  linesAfter,
  type Members,
  otherHomes,
  parseProject,
  projectArgs,
  type UnreadProject,
  wordsOf,
} from './projects.ts'
import { whyNotAsFiled } from './proof.ts'
import { ASK, isDigest, isPinned, isSameTag, partsOf, questionOf, refusalOf } from './registry.ts'
import { LIST, NO_DOCKER, SOURCE_LABEL } from './scripts.ts'
import { type ImageSelection, selectContainers, type Up, whyNotAsked } from './selection.ts'
import { isVersionTag } from './tags.ts'
import type {
  DockerContainer,
  DockerInventory,
  ImageLook,
  LeftImage,
  PendingImage,
} from './types.ts'

const PROJECTS_AT_ONCE = 3

/** A guest, with its name for messages. */
export type DockerGuest = { site: JobSite; ref: Machine; label: string }

const unreadable = (label: string, why: string): AppError =>
  new AppError('conflict', `The Docker images of ${label} cannot be read: ${why}`)

/** Undefined: no Docker runs. */
export const list = async ({
  site,
  ref,
  label,
}: DockerGuest): Promise<DockerInventory | undefined> => {
  const { code, stdout, stderr } = await runOn(site.ssh, ref, { script: LIST, args: [] })
  if (code === NO_DOCKER) return undefined
  if (code !== 0)
    throw unreadable(label, stderr.trim() ? causeIn(stderr) : 'Docker has not answered in time.')
  const inventory = stdout.endsWith('end\n') && parseInventory(stdout)
  if (inventory) return inventory
  throw unreadable(
    label,
    'Jarvis does not understand the answer of Docker. Please report that, with the version of Docker.',
  )
}

const hasVersionTag = (one: DockerContainer): boolean =>
  !whyNotAsked(one) && isVersionTag(partsOf(one.image).tag)

/** Like `list`. A container whose version tag its owner has changed in the files counts as having the new one. */
export const listAsFiled = async (target: DockerGuest): Promise<DockerInventory | undefined> => {
  const { site, ref } = target
  const inventory = await list(target)
  if (!inventory) return undefined
  const groups = groupProjects(inventory.containers).filter((members) =>
    members.some(hasVersionTag),
  )
  const args = groups.flatMap((members) => [
    wordsOf(members, ''),
    members
      .filter(hasVersionTag)
      .map(({ service }) => service)
      .join(' '),
  ])
  const output = args.length > 0 ? (await runOn(site.ssh, ref, { script: FILED, args })).stdout : ''
  for (const [i, members] of groups.entries())
    for (const one of members.filter(hasVersionTag)) {
      const [filed = ''] = linesAfter(output, `filed ${i + 1} ${one.service}`)
      const [now, next] = [partsOf(one.image), partsOf(filed)]
      if (
        isPinned(filed) ||
        next.repository !== now.repository ||
        next.tag === now.tag ||
        !isVersionTag(next.tag)
      )
        continue
      one.formerImage = one.image
      one.image = filed
      one.hasTagMoved = true
    }
  return { ...inventory, hasJarvis: site.runsIn(machineKey(ref)) }
}

/** Applications that have just started can keep a guest too busy to answer. */
export const listPatiently = async (
  target: DockerGuest,
  { signal }: Step,
): Promise<DockerInventory | undefined> => {
  for (let tries = 0; tries < 10; tries++) {
    try {
      return await list(target)
    } catch {
      await sleep(target.site.clock, seconds(10), signal)
    }
  }
  return list(target)
}

const countProven = (project: ComposeConfig | UnreadProject): number =>
  'fault' in project ? -1 : project.members.filter((one) => !whyNotAsFiled(project, one)).length

/** No label tells who has started a project, so `~` is taken for the home that gives its containers. */
export const readProject = async (
  { site, ref, label }: DockerGuest,
  members: Members,
): Promise<ComposeConfig | UnreadProject> => {
  const ask = async (home: string): Promise<string> => {
    const { code, stdout, stderr, timedOut } = await runOn(site.ssh, ref, {
      script: PROJECT,
      args: projectArgs(members, home),
    })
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

export const outdatedBy = (
  containers: readonly DockerContainer[],
  { name, to = '' }: Package,
): DockerContainer[] =>
  containers.filter(({ image, digests }) => isSameTag(image, name) && !digests.includes(to))

/** Asks the registry of each container for the digest that it runs. */
const askOrigins = async (
  { site, ref }: DockerGuest,
  containers: readonly DockerContainer[],
): Promise<Map<DockerContainer, string>> => {
  const asked = containers.filter((one) => !whyNotAsked(one))
  const listSources = ({ image, digests }: DockerContainer): string[] =>
    digests.map((digest) => `${image.replace(/:[^:/]*$/, '')}@${digest}`)
  const args = [...new Set(asked.flatMap(listSources))].map(questionOf)
  const output = args.length > 0 ? (await runOn(site.ssh, ref, { script: ASK, args })).stdout : ''
  return new Map(
    asked.map((one) => {
      const answers = listSources(one).flatMap((source) => linesAfter(output, source))
      return [one, answers.find(isDigest) ?? answers[0] ?? '']
    }),
  )
}

/** Reads the files of only those projects that `images` would change, because Compose is slow. */
export const select = async (
  target: DockerGuest,
  inventory: DockerInventory,
  images: readonly PendingImage[],
): Promise<ImageSelection> => {
  const outdated = images.flatMap((one) => outdatedBy(inventory.containers, one))
  const groups = groupProjects(inventory.containers).filter((members) =>
    members.some((one) => outdated.includes(one)),
  )
  const projects: (ComposeConfig | UnreadProject)[] = []
  for (let first = 0; first < groups.length; first += PROJECTS_AT_ONCE) {
    const batch = groups.slice(first, first + PROJECTS_AT_ONCE)
    projects.push(...(await Promise.all(batch.map((members) => readProject(target, members)))))
  }
  return selectContainers(
    inventory,
    outdated,
    projects,
    inventory.hasContainerdStore ? await askOrigins(target, outdated) : undefined,
  )
}

export const SIDE_EFFECTS = ['oneShots', 'followers'] as const

export const servicesIn = (ups: readonly Up[], kind: (typeof SIDE_EFFECTS)[number]): string[] =>
  ups.flatMap((up) => up[kind].map((service) => `${up.project.members[0].project}/${service}`))

export const withSideEffects = (update: Package, ups: readonly Up[]): PendingImage => {
  const image: PendingImage = { ...update }
  const own = ups.filter(({ chosen }) => outdatedBy(chosen, update).length > 0)
  for (const { formerImage, version } of own.flatMap(({ chosen }) => outdatedBy(chosen, update))) {
    if (formerImage) image.replaces = formerImage
    if (version) image.version = version
  }
  for (const kind of SIDE_EFFECTS) {
    const services = servicesIn(own, kind)
    if (services.length > 0) image[kind] = services
  }
  return image
}

export const filesOf = ({ labels }: DockerContainer): string[] => {
  const { files, envFiles, directory } = startOf(labels)
  return [...files, ...envFiles, `${directory}/.env`]
}

/** A stranger writes the label, so only a repository on a known forge becomes a link. */
export const findReleaseNotes = ({ image, labels }: Pick<DockerContainer, 'image' | 'labels'>) => {
  const [, repository] =
    /^(https:\/\/(?:github\.com|codeberg\.org)\/[\w-]+\/\w[\w.-]*?)(?:\.git)?\/?$/.exec(
      labels[SOURCE_LABEL] ?? '',
    ) ?? []
  return repository ? [{ image, url: `${repository}/releases` }] : []
}

export const askRegistries = async (
  target: DockerGuest,
  inventory: DockerInventory,
): Promise<ImageLook> => {
  if (hasSupervisor(inventory.containers)) {
    const left: LeftImage[] = [{ name: 'Home Assistant', reason: 'managed', text: UPDATES_ITSELF }]
    return { hasDocker: true, waiting: [], current: 0, left, data: [] }
  }
  const namesIn = (containers: readonly DockerContainer[]): string[] =>
    [...new Set(containers.map(({ image }) => image))].sort()
  const inUse = [
    ...groupProjects(inventory.containers).flat(),
    ...inventory.containers.filter(({ runs }) => runs),
  ]
  const names = namesIn(inUse.filter((one) => !whyNotAsked(one)))
  const asked =
    names.length > 0
      ? await runOn(target.site.ssh, target.ref, { script: ASK, args: names.map(questionOf) })
      : undefined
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
  const current: string[] = []
  for (const { name, to } of answers) {
    const users = fit.filter(({ image }) => image === name)
    if (users.length === 0) continue
    const [outdated] = outdatedBy(users, { name, to })
    if (!isDigest(to)) left.push(refusalOf(name, to.replace(/^error /, '')))
    else if (outdated)
      look.waiting.push(withSideEffects({ name, from: outdated.digests[0], to }, ups))
    else if (!left.some((one) => one.name === name && one.isOutdated)) current.push(name)
  }
  look.current = current.length
  const releaseNotes = inUse.flatMap(findReleaseNotes)
  if (releaseNotes.length > 0) look.releaseNotes = releaseNotes
  const versioned = inUse.filter((one) => hasVersionTag(one) && !one.formerImage)
  look.versioned = namesIn(versioned).map((image) => ({
    image,
    files: [
      ...new Set(
        versioned.filter((one) => one.image === image && hasUsableLabels(one)).flatMap(filesOf),
      ),
    ],
    isCurrent: current.includes(image),
  }))
  return look
}

/** Pulls and changes nothing. Throws `conflict` if Docker cannot be read. */
export const readImages = async (
  site: JobSite,
  ref: GuestRef,
  label: string,
): Promise<ImageLook> => {
  const target = { site, ref, label }
  const inventory = await listAsFiled(target)
  return inventory
    ? askRegistries(target, inventory)
    : { hasDocker: false, waiting: [], current: 0, left: [], data: [] }
}
