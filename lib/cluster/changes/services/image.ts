/** Reads the image of a container from its survey, with all that is needed to go back to it. Pure. */

export type ImageState = {
  id: string
  tag: string
  version: string | undefined
  /** A registry has served the image as this `REPOSITORY@DIGEST`. */
  source?: string | undefined
  /** The names of the container's anonymous volumes, by their paths in it. */
  volumes?: Record<string, string> | undefined
}

const IMAGE = /^image (sha256:[0-9a-f]{64}) ([\w./:@-]{1,250}) "(?:([\w.+-]{1,40})"$)?/m
const SOURCE = /^source (\w[\w./:-]{0,250})@sha256:[0-9a-f]{64}$/gm
const ANONYMOUS = /^mount "[^"]{0,200}\/([0-9a-f]{64})\/_data" "(\/[\w./@+-]{1,200})"$/gm
const MOST_VOLUMES = 20

export const parseImage = (block: string): ImageState | undefined => {
  const [, id, tag = '', version] = IMAGE.exec(block) ?? []
  if (!id) return undefined
  const image: ImageState = { id, tag, version }
  const sources = [...block.matchAll(SOURCE)]
  const source = sources.find(([, repository]) => tag.includes(repository!)) ?? sources[0]
  if (source) image.source = source[0].slice('source '.length)
  const volumes = [...block.matchAll(ANONYMOUS)].slice(0, MOST_VOLUMES)
  if (volumes.length > 0)
    image.volumes = Object.fromEntries(volumes.map(([, name, path]) => [path, name]))
  return image
}

/** In the containerd store, an image loses its source when a pull moves its tag. */
export const joinImages = (found?: ImageState, known?: ImageState): ImageState | undefined =>
  found && found.id === known?.id && !found.source && known.source
    ? { ...found, source: known.source }
    : (found ?? known)
