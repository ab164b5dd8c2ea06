/** Finds out in which Docker or Podman container this process runs. */
import { readFileSync } from 'node:fs'

export type OwnContainer = {
  /** 64 hex digits; undefined if the engine does not tell. */
  id: string | undefined
  /** A look into its guest would list it, which holds only for a Docker that root runs. */
  isListed: boolean
}

/** Both engines mount /etc/hostname from the folder of the container, Podman from `userdata` in it. */
const HOSTNAME_MOUNT = /\/([0-9a-f]{64})(\/userdata)?\/hostname \/etc\/hostname /

/** `mounts` is the text of /proc/self/mountinfo. */
export const parseOwnContainer = (mounts: string): OwnContainer | undefined => {
  const [, id, ofPodman] = HOSTNAME_MOUNT.exec(mounts) ?? []
  if (!id) return undefined
  const isRootless = mounts.includes(`/.local/share/docker/containers/${id}/`)
  return { id, isListed: !ofPodman && !isRootless }
}

/** Undefined outside of a container. `isOurImage` proves one, whichever engine runs it. */
export const readOwnContainer = (isOurImage = false): OwnContainer | undefined => {
  const unknown = isOurImage ? { id: undefined, isListed: false } : undefined
  try {
    return parseOwnContainer(readFileSync('/proc/self/mountinfo', 'utf8')) ?? unknown
  } catch {
    return unknown
  }
}
