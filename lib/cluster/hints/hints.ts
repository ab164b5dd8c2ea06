/**
 * Turns lines of a journal into early reads. A line changes no state: only the answer of the API does,
 * and whatever is dropped here is found by the poll.
 */
import { setMaxListeners } from 'node:events'
import { type Clock, minutes, seconds, sleep } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import type { Log } from '../../base/log.ts'
import type { GuestStatus, Vmid } from '../proxmox/types.ts'
import type { GuestState } from '../state/types.ts'
import { hintIn } from './journal-lines.ts'

export type HintsOptions = {
  clock: Clock
  log: Log
  guest(vmid: Vmid): GuestState | undefined
  /** Asks the node of the guest. May fail. */
  readStatus(guest: GuestState): Promise<Pick<GuestStatus, 'status' | 'lock'>>
  onStopped(guest: GuestState): void
  /** A guest that is known to be off can be started again. */
  onCleanedUp(): void
  readFailedUnits(node: string): void
}

export type Hints = {
  take(node: string, line: string): void
  /** Its node still unmounts its disks or removes its network: a start would fail or collide with that. */
  isCleaningUp(vmid: Vmid): boolean
  close(): void
}

type NodeHints = {
  /** Requests that are left for each guest, in the order of their turns. */
  tries: Map<Vmid, number>
  isAsking: boolean
  /** The requests of the last minute, in monotonic ms. */
  askedAt: number[]
  /** `due`: another unit has failed during the pause. */
  units: 'idle' | 'paused' | 'due'
}

/** A killed container counts as running for up to 4 s (measured on PVE 9.2.11). */
const TRIES = 12
const ASK_EVERY_MS = 500
const ASKS_PER_MINUTE = 60
/** Lines about guests that end together arrive within this time. */
const GATHER_MS = 100
/** More guests of a node are left to the poll, after which they share their reads. */
const MOST_GUESTS = 4
/** In case the last line never comes. The slowest clean-up took 13 s (test/recordings/guest-ends/). */
const CLEAN_UP_MS = seconds(20)
/** A unit that systemd restarts can fail every second. */
const UNITS_EVERY_MS = seconds(30)

export const createHints = (options: HintsOptions): Hints => {
  const { clock, log } = options
  const nodes = new Map<string, NodeHints>()
  /** When the clean-up of each guest began, in monotonic ms. */
  const endingSince = new Map<Vmid, number>()
  const closing = new AbortController()
  // Up to two pauses for each node.
  setMaxListeners(0, closing.signal)
  /** Resolves with false once closed. */
  const pause = (ms: number): Promise<boolean> =>
    sleep(clock, ms, closing.signal).then(
      () => true,
      () => false,
    )

  const runningOn = (node: string, vmid: Vmid): GuestState | undefined => {
    const guest = options.guest(vmid)
    const isUp = guest?.condition !== 'stopped' && guest?.condition !== 'unknown'
    return isUp && guest?.node === node ? guest : undefined
  }

  /** Resolves with whether to ask again. */
  const confirm = async (guest: GuestState): Promise<boolean> => {
    const { status, lock } = await options.readStatus(guest)
    // A backup, migration or rollback is at work, which the snapshot may not show yet.
    if (lock) return false
    if (status !== 'stopped') return true
    if (runningOn(guest.node, guest.vmid)) options.onStopped(guest)
    return false
  }

  const askInTurn = async (node: string, hints: NodeHints): Promise<void> => {
    hints.isAsking = true
    if (!(await pause(GATHER_MS))) return
    // A Map also visits what is added meanwhile.
    for (const [vmid, left] of hints.tries) {
      if (hints.tries.size > MOST_GUESTS) break
      hints.tries.delete(vmid)
      hints.askedAt = hints.askedAt.filter((at) => clock.monotonic() - at < minutes(1))
      const guest = runningOn(node, vmid)
      if (!guest || hints.askedAt.length >= ASKS_PER_MINUTE) continue
      hints.askedAt.push(clock.monotonic())
      const isOpen = await confirm(guest).catch((error: unknown) => {
        log.debug('cluster: the end of a guest was not confirmed', { vmid, why: messageOf(error) })
        return false
      })
      if (isOpen && left > 1 && !hints.tries.has(vmid)) hints.tries.set(vmid, left - 1)
      if (!(await pause(ASK_EVERY_MS))) return
    }
    hints.tries.clear()
    hints.isAsking = false
  }

  const readUnits = async (node: string, hints: NodeHints): Promise<void> => {
    hints.units = 'paused'
    options.readFailedUnits(node)
    if (await pause(UNITS_EVERY_MS)) endPause(node, hints)
  }
  const endPause = (node: string, hints: NodeHints): void => {
    if (hints.units === 'due') void readUnits(node, hints)
    else hints.units = 'idle'
  }

  const isCleaningUp = (vmid: Vmid): boolean =>
    clock.monotonic() - (endingSince.get(vmid) ?? Number.NEGATIVE_INFINITY) < CLEAN_UP_MS

  return {
    take(node, line) {
      const hint = hintIn(line)
      if (!hint || closing.signal.aborted) return
      const hints = nodes.get(node) ?? {
        tries: new Map(),
        isAsking: false,
        askedAt: [],
        units: 'idle',
      }
      nodes.set(node, hints)
      if (hint.is === 'failed-unit') {
        if (hints.units === 'idle') void readUnits(node, hints)
        else hints.units = 'due'
        return
      }
      const { vmid } = hint
      if (!runningOn(node, vmid)) {
        if (hint.is === 'ended' && endingSince.delete(vmid)) options.onCleanedUp()
        return
      }
      if (hint.is === 'ending') endingSince.set(vmid, clock.monotonic())
      else endingSince.delete(vmid)
      hints.tries.set(vmid, TRIES)
      if (!hints.isAsking) void askInTurn(node, hints)
    },
    isCleaningUp,
    close: () => closing.abort(),
  }
}
