/** Gives each node a check-up over SSH: rarely while all is well, and often while its API is in doubt. */
import { type Clock, minutes, seconds } from '../../../base/clock.ts'
import { AppError, toAppError } from '../../../base/errors.ts'
import { nodeMachine, runOn } from '../../machine.ts'
import type { PollReadings } from '../../poll/readings.ts'
import { endPlannedDown } from '../../state/last-known.ts'
import type { ClusterSnapshot } from '../../state/types.ts'
import type { SshAccess } from '../command.ts'
import type { createProbeResults } from '../results.ts'
import type { Probe } from '../scheduler.ts'
import { type Checkup, type ProxmoxFault, parseCheckup } from './parse.ts'
import { CHECKUP } from './script.ts'
import { createWebFileJudge } from './web-files.ts'

type Options = ReturnType<typeof createProbeResults> & {
  ssh: SshAccess
  clock: Pick<Clock, 'now' | 'monotonic'>
  readings: PollReadings
  snapshot(): ClusterSnapshot
  /** Polls the API, whose pauses have grown while it failed. */
  refresh(): Promise<void>
  onRead(): void
}

const ROUTINE_MS = minutes(10)
const IN_DOUBT_MS = seconds(20)
/** Each failed login pauses SSH to its node, which would delay the work after its return. */
const OFF_MS = minutes(5)
const PLANNED_MS = minutes(1)
const WITH_FAULT_MS = seconds(40)
/** The loops of these daemons sleep for at most a minute (their files in PVE/Service). */
const LOOPING = ['pvescheduler', 'pve-firewall']
const STILL_MS = minutes(5)

/** The API answers again, but with another certificate, or without accepting the token. */
const REFUSALS = ['untrusted', 'unauthorized', 'forbidden']

/** With such a fault, the API cannot tell that a node has booted. */
const hidesNode = ({ cause, subject }: ProxmoxFault): boolean =>
  ['key', 'config', 'removed'].includes(cause) ||
  ['pve-cluster', 'corosync', 'pveproxy'].includes(subject)

/** The scheduler asks ever more rarely after time-outs, but a login that has timed out leaves no command behind. */
const rethrowAsOff = (error: unknown): never => {
  const { kind, message } = toAppError(error)
  throw kind === 'timeout' ? new AppError('unreachable', message) : error
}

export const checkupProbe = (options: Options): Probe => {
  const { ssh, clock, readings, snapshot, results } = options
  const judgeWebFiles = createWebFileJudge(ssh)
  const beats = new Map<string, { beat: string; since: number }>()
  const lastDepths = new Map<string, string>()

  const chooseDepth = (node: string): 'routine' | 'silent' | 'failing' => {
    const { nodes, cluster } = snapshot()
    const { failure, at = clock.now(), limit } = readings.resources
    if (failure) return failure.kind === 'failed' ? 'failing' : 'silent'
    const { reach, isSilent } = nodes.find(({ name }) => name === node) ?? {}
    const isLate = clock.now() - at > limit
    const isApiSilent = results.node('thinPools', node).failure?.kind === 'unreachable'
    const isInDoubt = isLate || isApiSilent || isSilent || reach !== 'online'
    return isInDoubt || cluster.quorate === false ? 'silent' : 'routine'
  }
  const isPlannedOff = (node: string): boolean =>
    snapshot().nodes.some(({ name, planned }) => name === node && planned)
  const countFaults = (node: string): number => {
    const last = results.node('checkup', node)
    return last.isKnown ? last.value.faults.length : 0
  }
  const isChanging = (node: string): boolean => {
    const last = results.node('checkup', node)
    return last.isKnown && last.value.isChanging
  }
  const standsStill = (node: string, unit: string, beat: string): boolean => {
    if (!LOOPING.includes(unit) || beat.endsWith('-')) return false
    const key = `${node} ${unit}`
    if (beats.get(key)?.beat !== beat) beats.set(key, { beat, since: clock.monotonic() })
    return clock.monotonic() - beats.get(key)!.since > STILL_MS
  }

  const examine = async (node: string): Promise<Checkup> => {
    const depth = chooseDepth(node)
    const wasPlannedOff = isPlannedOff(node)
    lastDepths.set(node, depth)
    const ran = await runOn(ssh, nodeMachine(node), { script: CHECKUP, args: [depth] }).catch(
      rethrowAsOff,
    )
    if (ran.lost || ran.timedOut)
      throw new AppError(ran.lost ? 'unreachable' : 'timeout', `${node} did not answer over SSH.`)
    const checkup = parseCheckup(ran.stdout, (unit, beat) => standsStill(node, unit, beat))
    checkup.faults.push(...(await judgeWebFiles(node, ran.stdout)))
    // A node that still shuts down or boots gives no check-up, so this one is back.
    const isRefused = REFUSALS.includes(readings.resources.failure?.kind ?? '')
    if (wasPlannedOff && (isRefused || checkup.faults.some(hidesNode)))
      endPlannedDown(readings.memory, node)
    if (depth === 'routine') readings.checkups.delete(node)
    else readings.checkups.set(node, { ...checkup, at: clock.now() })
    if (readings.resources.failure && checkup.faults.length < countFaults(node))
      await options.refresh()
    return checkup
  }

  return {
    name: 'checkup',
    every: ROUTINE_MS,
    needsApi: false,
    nodes: () => snapshot().nodes.map(({ name }) => name),
    sooner(node) {
      const wasRoutine = lastDepths.get(node) === 'routine'
      const isListedOff = snapshot().nodes.some(
        (one) => one.name === node && one.reach === 'offline',
      )
      if (isListedOff && results.node('checkup', node).failure?.kind === 'unreachable')
        return OFF_MS
      if (isPlannedOff(node)) return PLANNED_MS
      if (chooseDepth(node) !== 'routine') return wasRoutine ? 1 : IN_DOUBT_MS
      if (!wasRoutine) return IN_DOUBT_MS
      return countFaults(node) > 0 || isChanging(node) ? WITH_FAULT_MS : undefined
    },
    read: (node) =>
      options.store('checkup', node, ROUTINE_MS, examine(node)).catch((error: unknown) => {
        readings.checkups.delete(node)
        throw error
      }),
    onRead: options.onRead,
  }
}
