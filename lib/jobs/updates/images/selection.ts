/** Which containers get a new image, and why Jarvis leaves the others alone. Pure. */
import { harmless } from '../../../base/sanitize.ts'
import { isNeeded, whyNeeded } from './own-guest.ts'
import { type ComposeConfig, hasUsableLabels, type UnreadProject } from './projects.ts'
import { folderOf } from './proof.ts'
import { type AffectedServices, isInUse, reachOf } from './reach.ts'
import { isDigest, isPinned, isSameTag, refusalOf } from './registry.ts'
import type { DockerContainer, DockerInventory, LeftImage } from './types.ts'

/** The text follows the name of the container. */
type Why = [LeftImage['reason'], string]

const BUILT: Why = [
  'built',
  'runs an image that was built or loaded in the guest. Build or load it again to update it.',
]

/** No registry is asked about such a container. */
export const whyNotAsked = (one: DockerContainer): Why | undefined => {
  if (isPinned(one.image))
    return ['pinned', 'is pinned to a digest. Name only a tag to get updates.']
  if (one.skipLabel)
    return ['labelled', `has the label ${one.skipLabel}. Remove it to get updates.`]
  const isBuilt = one.image === `${one.project}-${one.service}` || one.digests.length === 0
  return isBuilt ? BUILT : undefined
}

/** The containerd store gives every image a digest, so only its registry can tell that it was pulled. `answer` is from `ASK`. */
const whyNotPulled = (one: DockerContainer, answer: string | undefined): Why | undefined => {
  if (answer === undefined || isDigest(answer)) return undefined
  const { reason } = refusalOf(one.image, answer.replace(/^error /, ''))
  return reason === 'not-found'
    ? [
        'built',
        'runs an image that its registry does not know, so it may have been built in the guest. Pull its tag once to get updates.',
      ]
    : [
        reason,
        'is left alone for now, because its registry has not confirmed that it has served the present image.',
      ]
}

const STOPPED: Why = [
  'stopped',
  'does not run, and Jarvis does not start it. Start it to get updates.',
]

export const UNREAD: Record<UnreadProject['fault'], (folder: string) => string> = {
  missing: (folder) =>
    `was started in ${folder} with a file that the guest does not have. Put it back, or update the project in the tool that manages it, such as Portainer.`,
  'no-plugin': () =>
    'needs the plugin docker compose, which does not run in the guest. Install it.',
  invalid: (folder) =>
    `has files that Compose refuses. Run docker compose config as root in ${folder} to see why.`,
  slow: () =>
    'has files that Compose did not read within 40 s. Try again when the guest is less busy.',
  format: (folder) =>
    `is left alone, because Jarvis does not understand Compose's answer. Update it with docker compose in ${folder}.`,
}

/** What the labels and the state of the containers tell, without the files. */
const whyUnfit = (all: readonly DockerContainer[], one: DockerContainer): Why | undefined => {
  if (!one.project)
    return [
      'no-compose',
      'was not started by Compose, so Jarvis cannot recreate it. Move it into a Compose file.',
    ]
  if (!hasUsableLabels(one))
    return [
      'project',
      'has labels that name no Compose file, or a path with unusual characters. Start it from a file with a plain path.',
    ]
  const others = all.filter(({ project }) => project === one.project)
  if (!others.some(({ runs }) => runs)) return STOPPED
  if (one.runs && others.some(({ service, runs }) => service === one.service && !runs))
    return ['stopped', 'has a stopped replica, which an update would start. Start or remove that.']
  return undefined
}

const whyNotChosen = (
  { containers, hasContainerdStore }: DockerInventory,
  project: ComposeConfig | UnreadProject | undefined,
  one: DockerContainer,
): Why | undefined => {
  if (!project) return STOPPED
  if ('fault' in project)
    return [project.fault === 'slow' ? 'slow' : 'project', UNREAD[project.fault](folderOf(project))]
  if (!isInUse(project, one.service)) return STOPPED
  const service = project.services[one.service]
  if (!service)
    return [
      'project',
      `is no valid service of the files in ${folderOf(project)} any more. Put it back, or remove the container.`,
    ]
  if (service.pull_policy === 'never' || service.pull_policy === 'build')
    return ['built', `has pull_policy: ${service.pull_policy}. Remove that to get updates.`]
  // That store also gives a digest to an image that was built here.
  if (service.build && hasContainerdStore)
    return ['built', 'may have been built in the guest. Remove build: from it to get updates.']
  const twin = containers.find((other) => other.skipLabel && isSameTag(one.image, other.image))
  return (
    twin && [
      'shared',
      `shares its image with ${twin.name}, which has the label ${twin.skipLabel}. Remove the label, or give one of them another tag.`,
    ]
  )
}

/** One `docker compose up`. */
export type Up = AffectedServices & { project: ComposeConfig; chosen: DockerContainer[] }

/** `fit`: the containers that are not left alone. */
export type ImageSelection = { ups: Up[]; fit: DockerContainer[]; left: LeftImage[] }

/** `projects`: those with a container of `outdated`. `origins`: what the registries say about their present images. */
export const selectContainers = (
  inventory: DockerInventory,
  outdated: readonly DockerContainer[],
  projects: readonly (ComposeConfig | UnreadProject)[],
  origins: ReadonlyMap<DockerContainer, string> = new Map(),
): ImageSelection => {
  const all = inventory.containers
  const reasons = new Map<DockerContainer, Why>()
  for (const one of all) {
    const project = projects.find(({ members }) => members.includes(one))
    let why = whyNotAsked(one) ?? whyUnfit(all, one)
    const needed = inventory.hasJarvis && whyNeeded(all, one)
    if (needed) why ??= ['needed', needed]
    if (outdated.includes(one))
      why ??= whyNotChosen(inventory, project, one) ?? whyNotPulled(one, origins.get(one))
    else if (!one.runs && !one.hasFinished) why ??= STOPPED
    if (why) reasons.set(one, why)
  }
  const needed = inventory.hasJarvis ? all.filter((one) => isNeeded(all, one)) : []
  const ups: Up[] = []
  for (const project of projects) {
    const chosen = project.members.filter((one) => outdated.includes(one) && !reasons.has(one))
    if ('fault' in project || chosen.length === 0) continue
    const reach = reachOf({ project, chosen, all, outdated, needed })
    if (typeof reach !== 'string') ups.push({ ...reach, project, chosen })
    else for (const one of chosen) reasons.set(one, ['project', `is left alone. ${reach}`])
  }
  const left = [...reasons].map(([one, [reason, text]]) => {
    const image: LeftImage = { name: harmless(one.image), reason, text: `${one.name} ${text}` }
    if (outdated.includes(one) && one.digests.length > 0) image.isOutdated = true
    return image
  })
  return { ups, fit: all.filter((one) => !reasons.has(one)), left }
}
