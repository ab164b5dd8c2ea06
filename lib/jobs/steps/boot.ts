/** Tells a guest that boots slowly from one that gets no further. */
import { seconds } from '../../base/clock.ts'
import type { Inside } from '../../cluster/inside/types.ts'
import type { Vmid } from '../../cluster/proxmox/types.ts'
import type { JobSite } from './types.ts'

/** A system that has stopped booting still reads a few blocks. */
const LEAST_READ_BYTES = 2 ** 20
const READ_EVERY_MS = seconds(30)

/** A restart loop is no start. */
const isStarting = ({ units = [], containers = [] }: Inside): boolean =>
  units.some(({ state, end }) => state === 'activating' && !end) ||
  containers.some(({ health, isLooping }) => health === 'starting' && !isLooping)

/** The function that it returns takes each look, or undefined, and tells for how many ms the boot has not gone on. */
export const watchBoot = ({ proxmox, clock }: JobSite, vmid: Vmid) => {
  let movedAt = clock.monotonic()
  let askedAt = -Infinity
  let lastRead = 0
  let hasAnswered = false

  /** A counter that Proxmox does not report proves no standstill. */
  const readsDisks = async (): Promise<boolean> => {
    if (clock.monotonic() - askedAt < READ_EVERY_MS) return false
    askedAt = clock.monotonic()
    const { guests } = await proxmox.cluster.resources()
    const read = guests.find((guest) => guest.vmid === vmid)?.diskread
    if (read === undefined) return true
    if (Math.abs(read - lastRead) < LEAST_READ_BYTES) return false
    lastRead = read
    return true
  }

  return async (inside: Inside | undefined): Promise<number> => {
    const hasMoved = inside ? !hasAnswered || isStarting(inside) : await readsDisks()
    hasAnswered ||= inside !== undefined
    if (hasMoved) movedAt = clock.monotonic()
    return clock.monotonic() - movedAt
  }
}
