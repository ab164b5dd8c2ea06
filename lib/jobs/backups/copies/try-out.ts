/** Runs the service checks of a guest inside its copy, which has no network. */

import { minutes, seconds, sleep } from '../../../base/clock.ts'
import { AppError } from '../../../base/errors.ts'
import { count } from '../../../base/format.ts'
import { harmless, nameOf } from '../../../base/sanitize.ts'
import { passesWithoutApplication } from '../../../cluster/checks/not-found.ts'
import type { CheckState } from '../../../cluster/checks/types.ts'
import { askAgent, hasReplied } from '../../../cluster/inside/agent.ts'
import { lookInto } from '../../../cluster/inside/look.ts'
import { isRefusal, OBSTACLES, type Obstacle } from '../../../cluster/inside/obstacles.ts'
import type { GuestRef } from '../../../cluster/proxmox/guests.ts'
import type { Vmid } from '../../../cluster/proxmox/types.ts'
import type { RestoreTest } from '../../../cluster/state/past.ts'
import { watchBoot } from '../../steps/boot.ts'
import { isRunning } from '../../steps/power.ts'
import { readSettings } from '../../steps/settings.ts'
import type { JobSite, Step } from '../../steps/types.ts'
import { createContainerStarter } from './containers.ts'
import { type Asking, type CopyFault, judgeCheck, namedOwner } from './judge-check.ts'
import type { Copy } from './store.ts'

/** Without a network, a guest can wait two minutes for DHCP. */
const BOOT_MS = minutes(5)
/** A service that says so may migrate its data for this long, and a slow boot may take as long. */
const STARTS_MS = minutes(30)
/** Of a guest that Jarvis cannot look into. */
const STAYS_UP_MS = seconds(20)

/** Those that have passed once, and name a port or a service of the guest itself. */
export const insideChecks = (
  site: JobSite,
  vmid: Vmid,
  skip: readonly string[] = [],
): CheckState[] =>
  site.checksOf(vmid).filter(({ check, owner, hasPassed }) => {
    const isSkipped = skip.some((name) => name.toLowerCase() === check.name.toLowerCase())
    const isOwn = owner !== undefined || (check.port && check.host === site.addressOf(vmid))
    return hasPassed && !isSkipped && isOwn && check.type !== 'push' && check.type !== 'ping'
  })

/** Why `insideChecks` leaves out all checks of a guest; undefined if it has none, or one can run. */
export const whyUnchecked = (
  site: JobSite,
  vmid: Vmid,
  skip: readonly string[],
): string | undefined => {
  const all = site.checksOf(vmid)
  if (all.length === 0 || insideChecks(site, vmid, skip).length > 0) return undefined
  if (insideChecks(site, vmid).length > 0) return 'its checks were left out'
  if (!all.some(({ hasPassed }) => hasPassed)) return 'none of its checks has passed yet'
  const address = site.addressOf(vmid)
  return address
    ? `no check that has passed names a port of its address ${address}`
    : 'Jarvis does not know the address of the guest'
}

/** `watchedMs`: for how long it has worked already. `isBlind`: the text says why nothing was checked. */
export type TriedCopy = {
  proof: RestoreTest['proof']
  text: string
  watchedMs: number
  isBlind?: true
}

const broken = (text: string): AppError => new AppError('failed', text, { code: 'bad-backup' })

/** The copy has booted, but the checks with these names do not pass in it. */
export class FailedChecks extends AppError {
  readonly checks: readonly string[]
  constructor(text: string, checks: readonly string[], blamesBackup = true) {
    super('failed', text, {
      code: blamesBackup ? 'bad-backup' : undefined,
      next: 'A service that needs the network cannot work in the copy: leave its check out with skip.',
    })
    this.checks = checks
  }
}

const describeBoot = (checks: number, unasked: readonly string[]): string => {
  if (checks === 0) return 'it boots; no service was checked'
  if (unasked.length === 0)
    return 'its web server answers, but its checks accept 404 and so pass without an application'
  const passed =
    checks > unasked.length ? `${count(checks - unasked.length, 'check')} passed` : 'it boots'
  return `${passed}; the service of ${unasked.join(', ')} starts, but Jarvis could not ask it`
}

const tooSlow = (text: string): AppError =>
  new AppError(
    'failed',
    `The copy is still starting after 30 minutes (${text}), which says nothing about the backup.`,
    {
      next: 'Test it again when its node has less to do, or on another node or storage.',
    },
  )

/** The option is often set for a VM in which no agent is installed. */
const lacksAgent = async (site: JobSite, ssh: Asking['ssh'], vm: GuestRef): Promise<boolean> => {
  // A paused VM has the status running, too.
  const state = await site.proxmox.guests.status(vm).catch(() => undefined)
  if (state?.qmp !== 'running') return false
  return (await askAgent(ssh, vm, 'info')).is === 'silent'
}

export type Original = {
  ref: GuestRef
  /** Its silence now proves nothing. */
  isBroken: boolean
  /** Its agent did in the last test that passed. */
  hasAnswered: boolean
  /** The Docker containers that run in it, if it works and tells them. */
  containers: readonly string[] | undefined
}

/** A check learns which service owns its port only from a look into the guest. */
const isKnownToAnswer = async (
  { ssh, signal }: Pick<Asking, 'ssh' | 'signal'>,
  { ref, hasAnswered }: Original,
  checks: readonly CheckState[],
): Promise<boolean> =>
  hasAnswered ||
  checks.some((one) => one.owner && !namedOwner(one)) ||
  hasReplied(await askAgent(ssh, ref, 'info', signal))

/**
 * Waits for the copy to boot and its checks to pass. Throws with the code `bad-backup` if they do not, and
 * without it if the copy of a restore test is merely slow.
 * No answer is demanded of a VM unless the agent of its `original` is known to give one.
 */
export const tryOut = async (
  site: JobSite,
  { signal, report, log }: Step,
  copy: Copy,
  checks: readonly CheckState[],
  original?: Original,
): Promise<TriedCopy> => {
  const { ssh, clock } = site
  const demandRunning = async (): Promise<void> => {
    if (!(await isRunning(site, copy))) throw broken('The copy has stopped by itself.')
  }
  const began = clock.monotonic()
  const { agent = '' } = await readSettings(site, copy)
  const whyBlind = async (): Promise<string | undefined> => {
    if (!ssh) return 'Jarvis has no SSH'
    if (copy.kind === 'lxc') return undefined
    if (!/^(?:enabled=)?1\b|,enabled=1/.test(agent)) return OBSTACLES['no-agent']
    const isMute = original && !original.isBroken && (await lacksAgent(site, ssh, original.ref))
    return isMute ? OBSTACLES['agent-silent'] : undefined
  }
  const why = await whyBlind()
  if (!ssh || why) {
    await sleep(clock, STAYS_UP_MS, signal)
    await demandRunning()
    return {
      proof: 'start',
      watchedMs: clock.monotonic() - began,
      text: `it starts; nothing inside was checked, because ${why}`,
    }
  }
  let upAt: number | undefined
  let hasLooked = false
  const unchecked = (obstacle: Obstacle): TriedCopy => {
    // Only the agent of a VM proves a boot; a container that refuses the script merely runs.
    const proof = copy.kind === 'qemu' && obstacle !== 'agent-silent' ? 'boot' : 'start'
    return {
      proof,
      isBlind: true,
      watchedMs:
        obstacle === 'agent-silent'
          ? clock.monotonic() - began
          : clock.monotonic() - (upAt ?? clock.monotonic()),
      text: `it ${proof}s; nothing inside was checked, because ${OBSTACLES[obstacle]}`,
    }
  }
  const measureStandstill = watchBoot(site, copy.vmid)
  const startContainers = original && createContainerStarter(ssh, copy, original.containers, signal)
  for (;;) {
    const found = await lookInto(ssh, copy, clock.now(), signal)
    signal.throwIfAborted()
    const inside = typeof found === 'string' ? undefined : found
    hasLooked ||= inside !== undefined
    const started = inside && startContainers ? await startContainers(inside) : []
    for (const name of started)
      log(`Jarvis starts the container ${nameOf(name)}, which has no restart policy.`)
    if (started.length > 0) continue
    // A copy that has shown its inside once must pass its checks.
    const refusal = typeof found === 'string' && isRefusal(found) && !hasLooked ? found : undefined
    const answers = inside ?? refusal
    const failures: CopyFault[] = answers ? [] : [{ text: 'it does not answer' }]
    const failing: string[] = []
    const unasked: string[] = []
    for (const state of inside ? checks : []) {
      const { name } = state.check
      const verdict = await judgeCheck({ site, ssh, copy, signal }, state, inside!)
      if (verdict === 'starts') unasked.push(harmless(name))
      if (typeof verdict === 'string') continue
      failing.push(name)
      failures.push({ ...verdict, text: `${harmless(name)}: ${verdict.text}` })
    }
    if (answers) upAt ??= clock.monotonic()
    const showsApplication = !checks.every(passesWithoutApplication)
    if (failures.length === 0 && inside && showsApplication && unasked.length === 0)
      return { proof: 'checks', watchedMs: 0, text: `${count(checks.length, 'check')} passed` }
    if (answers && failures.length === 0 && clock.monotonic() - began >= STAYS_UP_MS) {
      if (refusal) return unchecked(refusal)
      const watchedMs = clock.monotonic() - (upAt ?? began)
      return { proof: 'boot', watchedMs, text: describeBoot(checks.length, unasked) }
    }
    const text = failures.map((failure) => failure.text).join('; ')
    // Only the copy of a rehearsal has no original, and only an update calls for a migration.
    const mayMigrate = !original && failures.some(({ isStarting }) => isStarting)
    const waitedMs = clock.monotonic() - began
    const stillMs = original ? await measureStandstill(inside) : waitedMs
    const isLate = stillMs > (mayMigrate ? STARTS_MS : BOOT_MS)
    const mayBeSlow = waitedMs > BOOT_MS && !hasLooked && copy.kind === 'qemu'
    if (
      mayBeSlow &&
      found !== 'agent-silent' &&
      hasReplied(await askAgent(ssh, copy, 'info', signal))
    )
      return unchecked('no-answer')
    const mayLackAgent = mayBeSlow && found === 'agent-silent' && original
    if (mayLackAgent && !(await isKnownToAnswer({ ssh, signal }, original, checks))) {
      await demandRunning()
      return unchecked('agent-silent')
    }
    if (isLate || failures.some(({ isFinal }) => isFinal)) {
      const said = `In the copy, ${text}.`
      throw failing.length > 0 ? new FailedChecks(said, failing) : broken(said)
    }
    if (!answers) await demandRunning()
    if (waitedMs > STARTS_MS) throw tooSlow(text)
    report(text ? `waits: ${text}` : 'watches whether it stays up')
    const isEager = text && waitedMs < seconds(15)
    const pauseMs = seconds(waitedMs > BOOT_MS ? 15 : 3)
    await sleep(clock, isEager ? 300 : pauseMs, signal)
  }
}
