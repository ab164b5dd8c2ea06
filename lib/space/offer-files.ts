/** What can be freed in a file system. */
import * as z from 'zod'
import { seconds } from '../base/clock.ts'
import { lazy } from '../base/lazy.ts'
import { harmless } from '../base/sanitize.ts'
import type { JobSite } from '../job-steps/types.ts'
import { runAt, sshOf } from './disk.ts'
import { kernels, objectionOfApt, oldKernels } from './kernels.ts'
import { sizeOf } from './parts.ts'
import { OFFER } from './scripts.ts'
import type { Disk, Item, Offer } from './types.ts'

const BLOCK = 512
const MOST_IMAGES = 200

const dockerUse = lazy(() => {
  const names = z.array(z.string()).nullable()
  const image = z.object({
    Id: z.string().regex(/^sha256:[0-9a-f]{64}$/),
    ParentId: z.string(),
    RepoTags: names,
    RepoDigests: names,
    Size: z.number(),
    SharedSize: z.number(),
    Containers: z.number(),
  })
  const cache = z.object({ Size: z.number(), InUse: z.boolean(), Shared: z.boolean() })
  return z.object({ Images: z.array(image).nullable(), BuildCache: z.array(cache).nullish() })
})

const named = (names: string[] | null): string[] =>
  (names ?? []).filter((name) => !name.startsWith('<none>'))
const repositoryOf = (name: string): string => name.replace(/@.*|:[^:/]*$/, '')

/**
 * An image with a tag and no digest was built here, and one with two tags was given one on purpose.
 * The containerd store gives every image a digest.
 */
const dockerItems = (answer: string, isClassic: boolean): Item[] => {
  const { Images, BuildCache } = dockerUse().parse(JSON.parse(answer))
  const all = (Images ?? []).map((image) => {
    const [tags, digests] = [named(image.RepoTags), named(image.RepoDigests)]
    const repository = repositoryOf(tags[0] ?? digests[0] ?? '')
    return {
      id: image.Id,
      repository,
      mayBeBuilt: !isClassic && tags.length > 0,
      name: harmless(tags[0] ?? `${repository} ${image.Id.slice(7, 19)}`),
      size: image.Size - Math.max(0, image.SharedSize),
      isUsed: image.Containers !== 0 || Images?.some(({ ParentId }) => ParentId === image.Id),
      mayGo: tags.length === 0 || (tags.length === 1 && digests.length > 0),
    }
  })
  const inUse = new Set(all.filter(({ isUsed }) => isUsed).map(({ repository }) => repository))
  const unused = all
    .filter(({ isUsed, mayGo }) => !isUsed && mayGo)
    .sort((a, b) => a.id.localeCompare(b.id))
    .slice(0, MOST_IMAGES)
  const replaced = unused.filter(
    ({ repository, mayBeBuilt }) => !mayBeBuilt && (repository === '' || inUse.has(repository)),
  )
  const itemOf = (id: string, title: string, images: typeof all, caution?: string): Item => ({
    kind: 'images',
    id,
    title,
    caution,
    size: sizeOf(images),
    ids: images.map((one) => one.id),
    names: images.map(({ name }) => name),
  })
  const cache = (BuildCache ?? []).filter(({ InUse, Shared }) => !InUse && !Shared)
  return [
    itemOf('images', 'Unused versions of Docker images', replaced),
    itemOf(
      'other-images',
      'Other Docker images without a container',
      unused.filter((one) => !replaced.includes(one)),
      'They have to be pulled or built again for their next start, which may give a newer version.',
    ),
    plainItem(
      'build-cache',
      cache.reduce((sum, { Size }) => sum + Size, 0),
    ),
  ]
}

const TITLES = {
  packages: 'Downloaded packages',
  journals: 'Old entries of the journal',
  'build-cache': 'The build cache of Docker',
}

const plainItem = (kind: keyof typeof TITLES, size: number): Item => ({
  kind,
  id: kind,
  title: TITLES[kind],
  size,
  names: [],
})

/** In the order of their deletion: Docker needs a little room to remove anything. */
export const parseOffer = (output: string): Offer => {
  const items: Item[] = []
  for (const kind of ['journals', 'packages'] as const) {
    const blocks = new RegExp(`^${kind} (\\d{1,13})$`, 'm').exec(output)?.[1] ?? 0
    items.push(plainItem(kind, Number(blocks) * BLOCK))
  }
  for (const [, open, blocks, id = '', name] of output.matchAll(
    /^(open-)?logs (\d{1,13}) ([0-9a-f]{64}) (.*)$/gm,
  )) {
    const kind = open ? 'open-logs' : 'logs'
    const container = harmless(name, 80) || id.slice(0, 12)
    items.push({
      kind,
      id: `${kind}:${id.slice(0, 12)}`,
      title: `The whole log of the Docker container ${container}`,
      caution: open && `This restarts ${container}.`,
      size: Number(blocks) * BLOCK,
      ids: [id],
      names: [],
    })
  }
  const docker = /^docker (.*)$/m.exec(output)?.[1]
  try {
    return {
      items:
        docker === undefined
          ? items
          : [...items, ...dockerItems(docker, /^classic store$/m.test(output))],
      notes: [],
    }
  } catch {
    return { items, notes: ['Docker did not list its images, so none is offered.'] }
  }
}

export const offerFiles = async (site: JobSite, disk: Disk): Promise<Offer> =>
  parseOffer(await runAt(site, disk, OFFER, [disk.mount ?? '/']))

export const offerKernels = async (site: JobSite, { node }: Disk): Promise<Offer> => {
  const read = (words: string | string[]) =>
    sshOf(site).exec(node, words, { timeoutMs: seconds(10) })
  const old = oldKernels(kernels.parse((await read(kernels.script)).stdout))
  if (old.length === 0) return { items: [], notes: [] }
  const ids = old.map(({ name }) => name)
  const objection = await objectionOfApt(read, ids)
  if (objection) return { items: [], notes: [`Old kernels are not offered: ${objection}`] }
  const names = old.map(({ version }) => version)
  const item: Item = {
    kind: 'kernels',
    id: 'kernels',
    title: 'Old kernels',
    size: sizeOf(old),
    ids,
    names,
  }
  return { items: [item], notes: [] }
}
