/** Which Docker images are offered, and which of them nobody can miss. Pure. */
import * as z from 'zod'
import { lazy } from '../../base/lazy.ts'
import { harmless } from '../../base/sanitize.ts'
import { sizeOf } from './parts.ts'
import type { SpaceItem } from './types.ts'

const MOST_IMAGES = 200

/** Docker 20.10 lists `<none>:<none>` where later versions list nothing. */
const references = () =>
  z
    .array(z.string())
    .nullable()
    .transform((names) => (names ?? []).filter((name) => !name.startsWith('<none>')))

const dockerUse = lazy(() => {
  const image = z.object({
    Id: z.string().regex(/^sha256:[0-9a-f]{64}$/),
    ParentId: z.string(),
    Created: z.number(),
    RepoTags: references(),
    RepoDigests: references(),
    Size: z.number(),
    SharedSize: z.number(),
    Containers: z.number(),
  })
  const cache = z.object({ Size: z.number(), InUse: z.boolean(), Shared: z.boolean() })
  return z.object({ Images: z.array(image).nullable(), BuildCache: z.array(cache).nullish() })
})

export type DockerUse = z.output<ReturnType<typeof dockerUse>>
export type ImageUse = NonNullable<DockerUse['Images']>[number]

/** Reads the engine's answer to `/system/df`, and throws if it has another shape. */
export const parseDockerUse = (answer: string): DockerUse => dockerUse().parse(JSON.parse(answer))

const repositoryOf = (name: string): string => name.replace(/@.*|:[^:/]*$/, '')

/** An image with a tag and no digest was built here, and one with two tags was given one on purpose. */
const mayGo = ({ RepoTags, RepoDigests }: ImageUse): boolean =>
  RepoTags.length === 0 || (RepoTags.length === 1 && RepoDigests.length > 0)

/** Docker gives -1 if it has not counted the containers of an image, which then counts as used. */
export const findUnused = (all: readonly ImageUse[]): ImageUse[] => {
  const parents = new Set(all.map(({ ParentId }) => ParentId))
  return all
    .filter((image) => image.Containers === 0 && !parents.has(image.Id) && mayGo(image))
    .sort((a, b) => a.Id.localeCompare(b.Id))
    .slice(0, MOST_IMAGES)
}

/** A replaced image came from a registry and has no tag, and a container uses one that has and is not older. */
export const isReplaced = (image: ImageUse, all: readonly ImageUse[]): boolean => {
  const hasSuccessorIn = (repository: string): boolean =>
    all.some(
      ({ Containers, Created, RepoTags }) =>
        Containers > 0 &&
        Created >= image.Created &&
        RepoTags.some((tag) => repositoryOf(tag) === repository),
    )
  const repositories = image.RepoDigests.map(repositoryOf)
  return (
    image.RepoTags.length === 0 && repositories.length > 0 && repositories.every(hasSuccessorIn)
  )
}

/** `pins` holds digests and ids in the form `sha256:…`. */
export const isPinned = ({ Id, RepoDigests }: ImageUse, pins: ReadonlySet<string>): boolean =>
  pins.has(Id) || RepoDigests.some((name) => pins.has(name.replace(/.*@/, '')))

const nameOf = ({ Id, RepoTags: [tag], RepoDigests: [digest] }: ImageUse): string =>
  harmless(tag ?? `${digest ? repositoryOf(digest) : 'unnamed'} ${Id.slice(7, 19)}`)

const itemOf = (id: string, title: string, images: ImageUse[], caution?: string): SpaceItem => {
  const byName = images.toSorted((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1))
  return {
    kind: 'images',
    id,
    title,
    caution,
    size: sizeOf(images.map(({ Size, SharedSize }) => ({ size: Size - Math.max(0, SharedSize) }))),
    ids: byName.map(({ Id }) => Id),
    names: byName.map(nameOf),
  }
}

/** `unneeded` are those of `unused` that are ticked. It is undefined if the search for pins has failed. */
export const imageItems = (unused: ImageUse[], unneeded: ImageUse[] | undefined): SpaceItem[] => {
  const others = unused.filter((image) => !unneeded?.includes(image))
  const doubt = unneeded
    ? 'A project may still need these images'
    : 'Jarvis could not finish its search for projects that need these images'
  return [
    itemOf('images', 'Docker images that a newer version has replaced', unneeded ?? []),
    itemOf(
      'untagged-images',
      'Docker images without a tag or a container',
      others.filter(({ RepoTags }) => RepoTags.length === 0),
      `${doubt}, and one that was built here cannot be pulled again.`,
    ),
    itemOf(
      'other-images',
      'Docker images with a tag but no container',
      others.filter(({ RepoTags }) => RepoTags.length > 0),
      'You may have kept these images on purpose. Pulling a tag again can give a newer version, or fail.',
    ),
  ]
}
