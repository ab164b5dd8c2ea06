/** What can be freed in a file system. Only what nobody can miss is offered without a caution. */
import { seconds } from '../../base/clock.ts'
import { duration } from '../../base/format.ts'
import { harmless } from '../../base/sanitize.ts'
import type { JobSite } from '../steps/types.ts'
import { runAt, sshOf } from './disk.ts'
import { kernels, objectionOfApt, oldKernels } from './kernels.ts'
import {
  type DockerUse,
  findUnused,
  type ImageUse,
  imageItems,
  isPinned,
  isReplaced,
  parseDockerUse,
} from './offer-images.ts'
import { sizeOf } from './parts.ts'
import { OFFER, PINS, SEARCHES_S } from './scripts.ts'
import type { Disk, SpaceItem, SpaceOffer } from './types.ts'

const BLOCK = 512

const MANAGED =
  'Home Assistant manages the Docker images and containers here, so Jarvis offers none of them.'

const TITLES = {
  packages: 'Downloaded packages',
  journals: 'Old entries of the journal',
  'build-cache': 'The build cache of Docker',
}

const plainItem = (kind: keyof typeof TITLES, size: number, caution?: string): SpaceItem => ({
  kind,
  id: kind,
  title: TITLES[kind],
  size,
  names: [],
  caution,
})

const fileItems = (output: string): SpaceItem[] => {
  const sizeAfter = (word: string): number =>
    Number(new RegExp(`^${word} (\\d{1,13})$`, 'm').exec(output)?.[1] ?? 0) * BLOCK
  const newestS = /^newest-journal (\d{1,11})$/m.exec(output)?.[1]
  const remains = newestS ? ` Only its last ${duration(Number(newestS))} are sure to remain.` : ''
  const items = [
    plainItem(
      'journals',
      sizeAfter('journals'),
      `The journal may be the only record of what went wrong.${remains}`,
    ),
    plainItem('packages', sizeAfter('packages')),
  ]
  for (const [, open, blocks, id = '', name] of output.matchAll(
    /^(open-)?logs (\d{1,13}) ([0-9a-f]{64}) (.*)$/gm,
  )) {
    const kind = open ? 'open-logs' : 'logs'
    const container = harmless(name, 80) || id.slice(0, 12)
    items.push({
      kind,
      id: `${kind}:${id.slice(0, 12)}`,
      title: `The whole log of the Docker container ${container}`,
      caution: open
        ? `This restarts ${container}, and resumes it if it is paused.`
        : `The log may be the only record of why ${container} has stopped.`,
      size: Number(blocks) * BLOCK,
      ids: [id],
      names: [],
    })
  }
  return items
}

/**
 * Docker lists an image that was pulled by its digest exactly like one that has lost its tag, so only
 * the files tell them apart. Returns undefined if their search has not come to its end.
 */
const dropPinned = async (
  site: JobSite,
  disk: Disk,
  images: ImageUse[],
): Promise<ImageUse[] | undefined> => {
  if (images.length === 0) return []
  try {
    const output = await runAt(site, disk, PINS, [], { timeoutMs: seconds(SEARCHES_S + 2) })
    const pins = new Set(output.split('\n'))
    return images.filter((image) => !isPinned(image, pins))
  } catch {
    return undefined
  }
}

/**
 * The items are in the order of their deletion: Docker needs a little room to remove anything.
 * `kept` has the digests of the images to which an update on probation can go back.
 */
export const offerFiles = async (
  site: JobSite,
  disk: Disk,
  kept: readonly string[] = [],
): Promise<SpaceOffer> => {
  const output = await runAt(site, disk, OFFER, [disk.mount ?? '/'])
  const items = fileItems(output)
  // The Supervisor removes the container of a stopped add-on, whose image then seems unused.
  if (/^home assistant$/m.test(output)) return { items, notes: [MANAGED] }
  const answer = /^docker (.*)$/m.exec(output)?.[1]
  if (answer === undefined) return { items, notes: [] }
  let docker: DockerUse
  try {
    docker = parseDockerUse(answer)
  } catch {
    return { items, notes: ['Docker did not list its images, so none is offered.'] }
  }
  const all = docker.Images ?? []
  const unused = findUnused(all)
  // The containerd store gives a digest also to an image that has never been in a registry.
  const isClassic = /^classic store$/m.test(output)
  const isDispensable = (image: ImageUse): boolean =>
    isReplaced(image, all) && !isPinned(image, new Set(kept))
  const replaced = isClassic ? unused.filter(isDispensable) : []
  items.push(...imageItems(unused, await dropPinned(site, disk, replaced)))
  const cache = (docker.BuildCache ?? []).filter(({ InUse, Shared }) => !InUse && !Shared)
  items.push(plainItem('build-cache', sizeOf(cache.map(({ Size }) => ({ size: Size })))))
  return { items, notes: [] }
}

export const offerKernels = async (site: JobSite, { node }: Disk): Promise<SpaceOffer> => {
  const read = (words: string | string[]) =>
    sshOf(site).exec(node, words, { timeoutMs: seconds(10) })
  const old = oldKernels(kernels.parse((await read(kernels.script)).stdout))
  if (old.length === 0) return { items: [], notes: [] }
  const ids = old.map(({ name }) => name)
  const objection = await objectionOfApt(read, ids)
  if (objection) return { items: [], notes: [`Old kernels are not offered: ${objection}`] }
  const names = old.map(({ version }) => version)
  const item: SpaceItem = {
    kind: 'kernels',
    id: 'kernels',
    title: 'Old kernels',
    size: sizeOf(old),
    ids,
    names,
  }
  return { items: [item], notes: [] }
}
