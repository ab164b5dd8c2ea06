/** Runs the scan script on hosts and stores what it finds. */

import { type Clock, minutes } from '../../../base/clock.ts'
import { errorText, toAppError } from '../../../base/errors.ts'
import { count } from '../../../base/format.ts'
import { harmless } from '../../../base/sanitize.ts'
import { enterContainer } from '../../../cluster/proxmox/enter-guest.ts'
import type { ExecResult } from '../../../cluster/ssh/exec.ts'
import type { Ssh } from '../../../cluster/ssh/ssh.ts'
import type { ProjectStore } from '../store.ts'
import type { HostScan } from '../types.ts'
import { parseScan, type ScanOutput } from './parse.ts'
import { type ScanSettings, scanCommand } from './script.ts'
import { type ScanInventory, type ScanTarget, targetsOf } from './targets.ts'

export type ScanOptions = {
  store: ProjectStore
  ssh: Pick<Ssh, 'exec'>
  clock: Clock
  settings: ScanSettings
  signal: AbortSignal
  /** Gets one line for each host. */
  log(line: string): void
}

type Ending = Pick<HostScan, 'outcome' | 'reason'>

const MAX_OUTPUT_BYTES = 8 * 2 ** 20
const NODES_AT_ONCE = 4
const COMMAND_NOT_FOUND = 127
/** `lxc-attach` passes on the locale of the node, which many containers lack. */
const LOCALE_WARNING = /^perl: warning: Setting locale failed.{0,2000}?Falling back[^\n]*/s

/**
 * Scans all hosts; those of one node in turn, so that they share its CPU limit. A host that fails
 * is recorded as such. Throws if `signal` is aborted.
 */
export const scanCluster = async (
  inventory: ScanInventory,
  options: ScanOptions,
): Promise<void> => {
  const targets = targetsOf(inventory, options.settings)
  const nodeOf = ({ host, via }: ScanTarget) => host.node ?? via
  const waiting = [...new Set(targets.map(nodeOf))]
  const scanWaiting = async () => {
    for (let node = waiting.shift(); node; node = waiting.shift())
      for (const target of targets) if (nodeOf(target) === node) await scanHost(target, options)
  }
  removeFormerHosts(inventory, targets, options.store)
  await Promise.all(Array.from({ length: NODES_AT_ONCE }, scanWaiting))
}

/** Only a list of guests that could be read proves that a host no longer exists. */
const removeFormerHosts = (
  { snapshot }: ScanInventory,
  targets: ScanTarget[],
  store: ProjectStore,
) => {
  const { at, failure } = snapshot.parts.guests
  if (at === undefined || failure) return
  const present = new Set(targets.map(({ host }) => host.id))
  for (const { host } of store.scans()) if (!present.has(host.id)) store.removeHost(host.id)
}

/** Scans one host and records the result in one transaction. */
export const scanHost = async (target: ScanTarget, options: ScanOptions): Promise<HostScan> => {
  const { store, clock, signal, log } = options
  const at = clock.now()
  const { output, ...ending } = await runScript(target, options)
  signal.throwIfAborted()
  const { found = [], files = 0 } = output ?? {}
  const scan = { host: target.host, at, ...ending, files, tookMs: clock.now() - at }
  store.record(scan, found, output)
  log(
    `${target.host.name}: ${ending.reason ?? `${count(found.length, 'project')}, ${count(files, 'file')}`}`,
  )
  return scan
}

const runScript = async (
  target: ScanTarget,
  { ssh, settings, signal }: ScanOptions,
): Promise<Ending & { output?: ScanOutput }> => {
  if (target.obstacle) return { outcome: 'skipped', reason: target.obstacle }
  const command = [...enter(target), ...scanCommand(target.roots, settings)]
  const limits = { timeoutMs: minutes(settings.maxMinutes + 1), maxBytes: MAX_OUTPUT_BYTES }
  try {
    const result = await ssh.exec(target.via, command, { ...limits, signal })
    const output = parseScan(result.stdout, target)
    return { ...endingOf(result, output), output }
  } catch (error) {
    return { outcome: 'failed', reason: errorText(toAppError(error)) }
  }
}

const enter = ({ host: { kind, vmid } }: ScanTarget): string[] =>
  kind === 'container' || kind === 'environment' ? enterContainer(vmid!) : []

const endingOf = (result: ExecResult, { hasEnded, cut }: ScanOutput): Ending => {
  if (hasEnded && result.code === 0) return { outcome: cut ? 'partial' : 'complete', reason: cut }
  if (result.code === COMMAND_NOT_FOUND)
    return { outcome: 'skipped', reason: 'The scan needs perl. Install it there.' }
  return { outcome: 'failed', reason: failureOf(result) }
}

const failureOf = ({ timedOut, truncated, lost, stderr }: ExecResult): string => {
  if (timedOut) return 'The scan did not end in time. Check the storages of its roots.'
  if (truncated) return 'The answer is too long. Exclude folders.'
  if (lost) return 'The connection was lost during the scan.'
  return `The scan ended early. ${harmless(stderr.replace(LOCALE_WARNING, ''))}`.trim()
}
