/** Observes a copy for the judge. It has no network, so its checks run inside it. */

import { seconds } from '../../../base/clock.ts'
import { AppError } from '../../../base/errors.ts'
import { count } from '../../../base/format.ts'
import { harmless, nameOf } from '../../../base/sanitize.ts'
import { passesWithoutApplication } from '../../../cluster/checks/not-found.ts'
import type { CheckState } from '../../../cluster/checks/types.ts'
import { askAgent, hasReplied } from '../../../cluster/inside/agent.ts'
import { lookInto } from '../../../cluster/inside/look.ts'
import { isRefusal, OBSTACLES, type Obstacle } from '../../../cluster/inside/obstacles.ts'
import type { GuestRef } from '../../../cluster/proxmox/guests.ts'
import type { RestoreTest } from '../../../cluster/state/past.ts'
import type { Fault } from '../../judge/faults.ts'
import { BOOTS_MS, HOLDS_MS, type Observation } from '../../judge/verdict.ts'
import { watchBoot } from '../../steps/boot.ts'
import { isRunning } from '../../steps/power.ts'
import { readSettings } from '../../steps/settings.ts'
import type { JobSite, Step } from '../../steps/types.ts'
import { askCheck, namedOwner } from './ask-check.ts'
import { createContainerStarter } from './containers.ts'
import type { Copy } from './store.ts'

/** A copy whose checks prove nothing must stay up this long. */
const STAYS_UP_MS = seconds(20)
/** The reads of a disk are counted every 30 seconds. */
const STILL_BOOTS_MS = seconds(40)

export type Original = {
  ref: GuestRef
  /** Its silence now proves nothing. */
  isBroken: boolean
  /** Its agent did in the last test that passed. */
  hasAnswered: boolean
  /** The Docker containers that run in it, if it works and tells them. */
  containers: readonly string[] | undefined
}

/** What a look without faults has proved. `isBlind`: the text says why nothing was checked. */
export type CopyProof = { proof: RestoreTest['proof']; text: string; isBlind?: true }

/** `wastedMs` went by in waiting for an agent that the VM does not have. */
type CopyObservation = Observation & { proved?: CopyProof; wastedMs?: number }

const proves = (proved: CopyProof, holdsMs: number = STAYS_UP_MS): CopyObservation => ({
  faults: [],
  holdsMs,
  proved,
})

const describeBlind = (proof: CopyProof['proof'], why: string): CopyProof => ({
  proof,
  text: `it ${proof}s; nothing inside was checked, because ${why}`,
})

/** Only the agent of a VM proves a boot; a container that refuses the script merely runs. */
const describeObstacle = ({ kind }: Copy, obstacle: Obstacle): CopyProof => {
  const proof = kind === 'qemu' && obstacle !== 'agent-silent' ? 'boot' : 'start'
  return { ...describeBlind(proof, OBSTACLES[obstacle]), isBlind: true }
}

const describeBoot = (checks: number, unasked: readonly string[]): string => {
  if (checks === 0) return 'it boots; no service was checked'
  if (unasked.length === 0)
    return 'its web server answers, but its checks accept 404 and so pass without an application'
  const passed =
    checks > unasked.length ? `${count(checks - unasked.length, 'check')} passed` : 'it boots'
  return `${passed}; the service of ${unasked.join(', ')} starts, but Jarvis could not ask it`
}

const whyBlind = async (
  site: JobSite,
  copy: Copy,
  original: Original | undefined,
): Promise<string | undefined> => {
  if (!site.ssh) return 'Jarvis has no SSH'
  if (copy.kind === 'lxc') return undefined
  const { agent = '' } = await readSettings(site, copy)
  if (!/^(?:enabled=)?1\b|,enabled=1/.test(agent)) return OBSTACLES['no-agent']
  if (!original || original.isBroken) return undefined
  // The option is often set for a VM in which no agent is installed. A paused VM has the status running, too.
  const state = await site.proxmox.guests.status(original.ref).catch(() => undefined)
  const isMute =
    state?.qmp === 'running' && (await askAgent(site.ssh, original.ref, 'info')).is === 'silent'
  return isMute ? OBSTACLES['agent-silent'] : undefined
}

/**
 * The function that it returns takes one look. Only the copy of a restore test has an `original`, and no answer is
 * demanded of a VM unless the agent of that original is known to give one.
 */
export const observeCopy = async (
  site: JobSite,
  { signal, log }: Step,
  copy: Copy,
  checks: readonly CheckState[],
  original?: Original,
): Promise<() => Promise<CopyObservation>> => {
  const { ssh, clock } = site
  const began = clock.monotonic()
  const demandRunning = async (): Promise<void> => {
    if (await isRunning(site, copy)) return
    throw new AppError('failed', 'The copy has stopped by itself.', { code: 'bad-backup' })
  }
  const why = await whyBlind(site, copy, original)
  if (!ssh || why) return () => demandRunning().then(() => proves(describeBlind('start', why!)))

  const measureStandstill = watchBoot(site, copy.vmid)
  const startContainers = original && createContainerStarter(ssh, copy, original.containers, signal)
  let hasLooked = false

  const hasAgent = async (vm: GuestRef): Promise<boolean> =>
    hasReplied(await askAgent(ssh, vm, 'info', signal))
  /** Tells whether the silence of a VM that has had its time to boot is a matter of its agent. */
  const excuseSilence = async (obstacle: Obstacle): Promise<Obstacle | undefined> => {
    if (copy.kind !== 'qemu' || hasLooked || clock.monotonic() - began < BOOTS_MS) return undefined
    if (obstacle !== 'agent-silent') return (await hasAgent(copy)) ? 'no-answer' : undefined
    // A check learns which service owns its port only from a look into the guest.
    const hasOwner = checks.some((one) => one.owner && !namedOwner(one))
    const mustAnswer = !original || original.hasAnswered || hasOwner
    return mustAnswer || (await hasAgent(original.ref)) ? undefined : obstacle
  }

  return async () => {
    const found = await lookInto(ssh, copy, clock.now(), signal)
    signal.throwIfAborted()
    const faults: Fault[] = []
    const inside = typeof found === 'string' ? undefined : found
    if (typeof found === 'string') {
      // A copy that has shown its inside once must pass its checks.
      if (isRefusal(found) && !hasLooked) return proves(describeObstacle(copy, found))
      await demandRunning()
      const excuse = await excuseSilence(found)
      const wastedMs = excuse === 'agent-silent' ? clock.monotonic() - began : 0
      if (excuse) return { ...proves(describeObstacle(copy, excuse), 0), wastedMs }
      faults.push({ kind: 'broken', text: 'it does not answer' })
    } else {
      hasLooked = true
      const started = ((await startContainers?.(found)) ?? []).map((name) => nameOf(name))
      for (const name of started)
        log(`Jarvis starts the container ${name}, which has no restart policy.`)
      if (started.length > 0)
        return { faults: [{ kind: 'starting', text: `Jarvis starts ${started.join(', ')}` }] }
      const unasked: string[] = []
      for (const state of checks) {
        const { name } = state.check
        const answer = await askCheck({ site, ssh, copy, signal }, state, found)
        if (answer === 'starts') unasked.push(harmless(name))
        if (typeof answer === 'string') continue
        // Only an update calls for a migration, and only the copy of a rehearsal gets one.
        const kind = answer.kind ?? (answer.status === 503 && !original ? 'starting' : 'broken')
        faults.push({ kind, of: name, text: `${harmless(name)}: ${answer.text}` })
      }
      if (faults.length === 0)
        return checks.every(passesWithoutApplication) || unasked.length > 0
          ? proves({ proof: 'boot', text: describeBoot(checks.length, unasked) })
          : proves({ proof: 'checks', text: `${count(checks.length, 'check')} passed` }, HOLDS_MS)
    }
    const isBooting = original && (await measureStandstill(inside)) < STILL_BOOTS_MS
    const asStarting = (one: Fault): Fault =>
      one.kind === 'final' ? one : { ...one, kind: 'starting' }
    return { faults: isBooting ? faults.map(asStarting) : faults }
  }
}
