/** Remembers the snapshots and the starts of each guest, also those made in Proxmox. Times in ms. */
import { minutes, seconds } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import type { Log } from '../../base/log.ts'
import type { ConfigReading } from '../guest-inventory.ts'
import type { Guests } from '../proxmox/guests.ts'
import type { Snapshot } from '../proxmox/types.ts'
import type { ClusterSnapshot, GuestState } from '../state/types.ts'
import type { PastSnapshot } from './types.ts'

export type GuestPast = {
  /** The complete snapshots from which the present state descends, the newest first. */
  snapshotsOf(vmid: number): readonly PastSnapshot[]
  /** Proxmox lists only recent tasks, so older starts are known from the uptime. */
  startsOf(vmid: number): number[]
  follow(reading: ConfigReading): void
  forget(vmid: number): void
}

type Options = {
  log: Pick<Log, 'debug'>
  source: Pick<Guests, 'snapshots'>
  snapshot(): Pick<ClusterSnapshot, 'guests' | 'tasks'>
}

type Known = { starts: number[]; snapshots: PastSnapshot[]; version?: string | undefined }

const MOST_STARTS = 10

/** A snapshot on another branch holds a state that the owner has given up. */
const listAncestors = (all: readonly Snapshot[], name: string | undefined): PastSnapshot[] => {
  const found = all.find((one) => one.name === name)
  if (!found) return []
  const older = listAncestors(
    all.filter((one) => one !== found),
    found.parent,
  )
  return found.at && !found.isIncomplete
    ? [{ name: found.name, at: seconds(found.at) }, ...older]
    : older
}

export const createGuestPast = ({ log, source, snapshot }: Options): GuestPast => {
  const guests = new Map<number, Known>()

  const readSnapshots = async (
    { node, kind, vmid }: GuestState,
    known: Known,
    parent: string,
  ): Promise<void> => {
    try {
      known.snapshots = listAncestors(await source.snapshots({ node, kind, vmid }), parent)
    } catch (error) {
      known.version = undefined
      log.debug('changes: snapshots were not read', { vmid, reason: messageOf(error) })
    }
  }

  return {
    snapshotsOf: (vmid) => guests.get(vmid)?.snapshots ?? [],
    startsOf: (vmid) =>
      snapshot()
        .tasks.filter(({ type, object }) => object === `${vmid}` && /^(?:vz|qm)start$/.test(type))
        .filter(({ outcome }) => outcome === 'ok' || outcome === 'warnings')
        .map(({ start }) => start)
        .concat(guests.get(vmid)?.starts ?? []),
    follow({ vmid, config, askedAt }) {
      const guest = snapshot().guests.find((one) => one.vmid === vmid)
      if (!guest) return
      const known: Known = guests.get(vmid) ?? { starts: [], snapshots: [] }
      guests.set(vmid, known)
      const startedAt = guest.uptime ? askedAt - seconds(guest.uptime) : 0
      if (startedAt > (known.starts[0] ?? 0) + minutes(1))
        known.starts = [startedAt, ...known.starts].slice(0, MOST_STARTS)

      // The digest covers the whole file of a guest, which also holds its snapshots.
      const { parent } = config.all
      const version = `${parent} ${config.digest}`
      if (version === known.version) return
      known.version = version
      if (parent) void readSnapshots(guest, known, parent)
      else known.snapshots = []
    },
    forget: (vmid) => void guests.delete(vmid),
  }
}
