/**
 * Reads from the journal of a node how a guest ended. systemd logs "Deactivated successfully" for a
 * shutdown and for most crashes alike, so that line says nothing (test/recordings/guest-ends/).
 */

import type { Vmid } from '../cluster/proxmox/types.ts'
import { findGuest } from '../cluster/state/find-guest.ts'
import type { EndSign } from '../cluster/state/past.ts'
import type { ClusterSnapshot } from '../cluster/state/types.ts'

/** `starting`: the guest is rebooting from inside, or is being started. */
export type JournalSign = EndSign | 'starting'

export type SignReaderOptions = {
  snapshot(): Pick<ClusterSnapshot, 'guests'>
  /** Lines of a node's journal; times in seconds since 1970. */
  journal(node: string, range: { since: number; until?: number }): Promise<string[]>
}

/** Returns a function that reads the sign of a guest's end; times in ms since 1970. */
export const createSignReader = ({ snapshot, journal }: SignReaderOptions) => {
  const reads = new Map<string, Promise<string[]>>()
  /** Guests that one poll found stopped share a read of their node; later ones need newer lines. */
  const linesOf = (node: string, since: number) => {
    const key = `${node} ${since}`
    if (reads.size === 0) queueMicrotask(() => reads.clear())
    if (!reads.has(key)) reads.set(key, journal(node, { since }))
    return reads.get(key)!
  }
  return async (vmid: Vmid, since: number, until?: number): Promise<JournalSign | undefined> => {
    const guest = findGuest(snapshot(), vmid)
    if (!guest) return undefined
    const from = Math.floor(since / 1000)
    const lines = until
      ? journal(guest.node, { since: from, until: Math.floor(until / 1000) })
      : linesOf(guest.node, from)
    return signIn(await lines, vmid)
  }
}

/**
 * `Dec 25 12:45:04 pve1 systemd[1]: …` without its time and host. Only whole lines of a program count:
 * anybody can get words into a log, for example as the name of a failed login.
 */
const LINE = /^[A-Z][a-z]{2} [ \d]\d \d\d:\d\d:\d\d \S+ (.+)$/

/** Of several signs the first counts: a container whose init the kernel has killed is also `killed`. */
const signsOf = (vmid: Vmid): [JournalSign, RegExp][] => {
  const unit = `systemd\\[1\\]: (?:pve-container(?:-debug)?@${vmid}\\.service|${vmid}\\.scope): `
  // Other processes of a container can be killed without ending it.
  const victim = `task_memcg=(?:/lxc/${vmid}/ns(?:/init\\.scope)?,task=(?:systemd|init|[\\w.]+-init|runit)|/qemu\\.slice/${vmid}\\.scope,task=(?!swtpm|virtiofsd)[^,]+),`
  const init = `lxc(?:-start)?\\[\\d+\\]: ${vmid}: error - \\S+:lxc_error_set_and_log:\\d+ - Child <\\d+> ended on `
  const cleanup = `qmeventd\\[\\d+\\]: ${vmid}: executing cleanup `
  const signs: [JournalSign, string][] = [
    ['node-oom', `kernel: oom-kill:constraint=\\S*,global_oom,${victim}`],
    ['oom-kill', `kernel: oom-kill:constraint=CONSTRAINT_MEMCG,\\S*,${victim}`],
    ['oom-kill', `${unit}Failed with result 'oom-kill'\\.$`],
    // The kernel ends the init of a container with SIGINT for a poweroff, and SIGHUP for a reboot (man 2 reboot).
    ['inside', `${init}signal \\w*\\(2\\)$`],
    ['inside', `${cleanup}\\(graceful: \\d, guest: 1\\)$`],
    ['killed', `${init}(?:error |signal [\\w ]*\\((?!1\\)))`],
    ['killed', `${cleanup}\\(graceful: 0, guest: 0\\)$`],
    ['killed', `${unit}Failed with result '(?:signal|core-dump|exit-code|timeout|watchdog)'\\.$`],
    ['starting', `${init}signal \\w*\\(1\\)$`],
  ]
  return signs.map(([sign, pattern]) => [sign, new RegExp(`^${pattern}`)])
}

/** The sign of the last end; lines from before the last start of the guest are about another. */
export const signIn = (lines: readonly string[], vmid: Vmid): JournalSign | undefined => {
  const messages = lines.flatMap((line) =>
    line.includes(String(vmid)) ? (LINE.exec(line)?.[1] ?? []) : [],
  )
  const started = new RegExp(
    `^systemd\\[1\\]: Started (?:pve-container(?:-debug)?@${vmid}\\.service|${vmid}\\.scope|PVE LXC Container: ${vmid})\\b`,
  )
  const startedAt = messages.findLastIndex((text) => started.test(text))
  const lastRun = messages.slice(startedAt + 1)
  const sign = signsOf(vmid).find(([, pattern]) => lastRun.some((text) => pattern.test(text)))?.[0]
  const hasEnded = lastRun.some((text) => ENDED.test(text))
  return sign ?? (startedAt >= 0 && !hasEnded ? 'starting' : undefined)
}

const ENDED = /^systemd\[1\]: \S+: (?:Deactivated successfully|Succeeded)\.$/
