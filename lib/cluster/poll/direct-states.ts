/** States that were read from the node of a guest, and are preferred to the lagging list for a while. */
import { isWithin, minutes, seconds } from '../../base/clock.ts'
import type { GuestResource, Vmid } from '../proxmox/types.ts'

export type DirectState = {
  word: string
  /** When it was read (ms). */
  at: number
  /** The node on which the guest has ended by itself, or by others than Jarvis. */
  endedOn?: string | undefined
  /** It follows a state that the list has yet to show, so a list that agrees may be older than both. */
  isSecond?: boolean
}

export type DirectStates = Map<Vmid, DirectState>

/** The list lags up to 10 s. */
const LAG_MS = seconds(15)
/** pvestatd can hang on a storage, and its last report is listed this long (pve-cluster, status.c). */
const REPORT_KEPT_MS = minutes(5)

const isNewer = ({ at, endedOn }: DirectState, row: GuestResource, now: number): boolean => {
  if (endedOn === undefined) return isWithin(at, LAG_MS, now)
  // A row with more uptime than has passed since the end is about the run that ended.
  const uptimeMs = Math.min(seconds(row.uptime ?? 0), REPORT_KEPT_MS)
  return row.node === endedOn && isWithin(at, Math.max(LAG_MS, uptimeMs), now)
}

export const addDirectState = (states: DirectStates, vmid: Vmid, state: DirectState): void => {
  const before = states.get(vmid)
  const isSecond = before !== undefined && (before.isSecond || before.word !== state.word)
  states.set(vmid, { ...state, isSecond })
}

/** The state of the row, unless a newer one is known. */
export const statusOf = (row: GuestResource, states: DirectStates, now: number): string => {
  const state = states.get(row.vmid)
  return state && isNewer(state, row, now) ? state.word : row.status
}

/** Forgets the states that the list has caught up with. */
export const dropOldStates = (states: DirectStates, rows: GuestResource[], now: number): void => {
  for (const [vmid, state] of states) {
    const row = rows.find((guest) => guest.vmid === vmid)
    const isListed = row?.status === state.word && !state.isSecond
    if (!row || isListed || !isNewer(state, row, now)) states.delete(vmid)
  }
}
