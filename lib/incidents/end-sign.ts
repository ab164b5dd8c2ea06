/** Reads from the log of a node how a guest ended. */
import { findGuest } from '../cluster/state/find-guest.ts'
import type { ClusterSnapshot } from '../cluster/state/types.ts'
import type { Vmid } from '../proxmox/types.ts'
import type { EndSign } from './guest-ends.ts'

export type SignReaderOptions = {
  snapshot(): Pick<ClusterSnapshot, 'guests'>
  /** Lines of a node's journal; `since` in seconds since 1970. */
  journal(node: string, range: { since: number }): Promise<string[]>
}

/** Returns a function that reads the sign of a guest's end; `since` in ms since 1970. */
export const createSignReader = ({ snapshot, journal }: SignReaderOptions) => {
  const reads = new Map<string, Promise<string[]>>()
  /** Guests that one poll found stopped share a read of their node; later ones need newer lines. */
  const linesOf = (node: string, since: number) => {
    const key = `${node} ${since}`
    if (reads.size === 0) queueMicrotask(() => reads.clear())
    if (!reads.has(key)) reads.set(key, journal(node, { since }))
    return reads.get(key)!
  }
  return async (vmid: Vmid, since: number): Promise<EndSign | undefined> => {
    const guest = findGuest(snapshot(), vmid)
    return guest && signIn(await linesOf(guest.node, Math.floor(since / 1000)), vmid)
  }
}

/**
 * systemd runs a container as `pve-container@303.service` and a virtual machine in `303.scope`, and
 * logs how the unit ended. The newest line counts. Only whole lines of systemd do: anybody can get these
 * words into a log, for example as the name of a failed login.
 */
export const signIn = (lines: readonly string[], vmid: Vmid): EndSign | undefined => {
  const unit = new RegExp(
    `^\\S(?:(?!: ).)* systemd\\[1\\]: (?:pve-container@${vmid}\\.service|${vmid}\\.scope): (.+)$`,
  )
  for (const line of [...lines].reverse()) {
    const told = unit.exec(line)?.[1]
    const sign = told && signs.find(([pattern]) => pattern.test(told))?.[1]
    if (sign) return sign
  }
  return undefined
}

const signs: [RegExp, EndSign][] = [
  [/^Failed with result 'oom-kill'\.$/, 'oom-kill'],
  [/^A process of this unit has been killed by the OOM killer\.$/, 'oom-kill'],
  [/^Failed with result '(?:signal|core-dump|exit-code|timeout|watchdog)'\.$/, 'killed'],
  [/^Deactivated successfully\.$/, 'clean'],
]
