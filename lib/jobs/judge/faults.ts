/** What does not work after a change, and what each fault says about that change. Pure. */
import { count } from '../../base/format.ts'
import { harmless, nameOf } from '../../base/sanitize.ts'
import type { CheckState } from '../../cluster/checks/types.ts'
import type { Inside, ServiceOwner } from '../../cluster/inside/types.ts'
import { meaningOf } from '../../incidents/diagnosis/reasons.ts'
import type { Diagnosis } from '../../incidents/diagnosis/record.ts'
import { badMountsIn, type Health, portsIn } from './health.ts'

/** Of several faults, the kind that comes first here decides. */
const KINDS = [
  // Something that the guest needs has failed, which can explain all the rest.
  'elsewhere',
  // systemd has given up, or the fault is back after a restart.
  'final',
  // A service says that it is starting, or is at work. Others may fail until it is ready.
  'starting',
  'broken',
  // A service has ended cleanly, as it does when a person or a script stops it.
  'stopped',
  // The owner of a check allows it to fail for this long.
  'retrying',
  // It runs and does not answer yet, which excuses no other service.
  'unready',
  // It shows no sign of a start, and the repair has not brought it any further.
  'lasting',
  // The repair has got further, and has met another fault.
  'further',
  // It is not seen to fail inside this guest.
  'outside',
  // A check that had to pass was paused or deleted.
  'unchecked',
  // It says nothing about the guest.
  'unseen',
] as const

export type FaultKind = (typeof KINDS)[number]
export type Fault = {
  /** The text is a clause. */
  text: string
  kind: FaultKind
  /** The name of the check, unit or container that fails. */
  of?: string | undefined
  /** Only the fault of a check has a symptom. */
  symptom?: string
  /** The service runs, and reports an error. */
  hasAnswered?: boolean | undefined
  mayBeStarting?: boolean | undefined
  /** The service has started at this time (ms), and fails as it did before. */
  repeatsSince?: number | undefined
  /** A check of the guest itself fails. */
  isOwnCheck?: boolean
}

export const describeSymptom = ({ last }: CheckState): string => `${last?.code} ${last?.status}`

export const decidingKind = (faults: readonly Fault[]): FaultKind | undefined =>
  KINDS.find((kind) => faults.some((fault) => fault.kind === kind))

/** A proxy has a check for each of its sites. */
const MOST_TOLD = 4

export const describeFaults = (faults: readonly Fault[]): string => {
  const told = faults.slice(0, MOST_TOLD).map(({ text }) => text)
  const more = faults.length - told.length
  return told.join('; ') + (more > 0 ? `; and Jarvis sees ${count(more, 'more fault')}` : '')
}

/** RFC 9110, 15.6, and RFC 6585, 4. */
const TRY_LATER: readonly (number | undefined)[] = [429, 503]
const NO_ANSWER: readonly (number | undefined)[] = [undefined, 502, 504]

/** A check has no diagnosis before it counts as down, and none in its maintenance. */
const kindOf = ({ last, isRetrying }: CheckState, diagnosis: Diagnosis | undefined): FaultKind => {
  if (!last || last.code === 'cannot-run' || last.code === 'no-resolver') return 'unseen'
  if (isRetrying) return 'retrying'
  if (!diagnosis || diagnosis.reason === 'unseen') {
    if (TRY_LATER.includes(last.status)) return 'starting'
    return NO_ANSWER.includes(last.status) && last.code !== 'keyword' ? 'unready' : 'broken'
  }
  return meaningOf(diagnosis.reason).blame
}

const failingOf = (states: readonly CheckState[], names: readonly string[] = []): CheckState[] =>
  states.filter(({ check, last }) => names.includes(check.name) && last?.code !== 'ok')

export const faultsOfChecks = (
  states: readonly CheckState[],
  before: Health,
  diagnose: (check: string) => Diagnosis | undefined,
): Fault[] => {
  const faults: Fault[] = []
  const add = (state: CheckState, kind: FaultKind, which = '', repeatsSince?: number): void => {
    const { check, last } = state
    faults.push({
      kind,
      repeatsSince,
      of: check.name,
      symptom: describeSymptom(state),
      hasAnswered: !NO_ANSWER.includes(last?.status),
      isOwnCheck: before.checks.includes(check.name),
      text: `the check ${harmless(check.name)}${which} fails (${last?.text})`,
    })
  }
  // The update may have broken a neighbour or a dependant too, so only another failure excuses it.
  const affected = [...before.checks, ...(before.dependants ?? [])].map((name) => harmless(name))
  for (const state of failingOf(states, before.checks)) {
    const diagnosis = diagnose(state.check.name)
    const isRepeated = diagnosis?.reason === 'error-persists'
    add(state, kindOf(state, diagnosis), '', isRepeated ? diagnosis.signs?.startedAt : undefined)
    const need = diagnosis?.suspectedNeed
    if (need && !affected.includes(need) && !before.needs?.includes(need))
      faults.push({ kind: 'elsewhere', text: `${need}, which it may need, is down too` })
  }
  for (const state of failingOf(states, before.dependants))
    add(state, state.isRetrying ? 'retrying' : 'outside', ', which depends on it,')
  for (const state of failingOf(states, before.needs))
    add(state, 'elsewhere', ', on which it depends,')
  return faults
}

export const faultsOfLostChecks = (
  states: readonly CheckState[],
  awaited: ReadonlySet<string>,
): Fault[] =>
  [...awaited]
    .filter((name) => !states.some(({ check }) => check.name === name))
    .map((name) => ({
      kind: 'unchecked',
      text: `the check ${harmless(name)} was paused or deleted`,
    }))

const judgeClosedPort = (owner: ServiceOwner | undefined, inside: Inside): FaultKind => {
  const { units, containers, incomplete } = inside
  if (!containers && incomplete?.includes('containers')) return 'unready'
  if (owner?.kind === 'container') {
    const container = containers?.find(({ name }) => name === owner.name)
    if (container?.state === 'running') return 'unready'
    return container?.end?.isByHand ? 'stopped' : 'broken'
  }
  if (!owner || !units) return 'broken'
  // The list of units leaves out the inactive ones.
  const unit = units.find(({ name }) => name === owner.name)
  if (!unit || unit.end?.result === 'stopped') return 'stopped'
  return unit.state === 'failed' ? 'broken' : 'unready'
}

/** A unit that is merely inactive may wait for its socket. `restarted`: lately, by systemd. */
export const faultsInside = (
  inside: Inside,
  before: Health,
  restarted: readonly string[],
): Fault[] => {
  const { units = [], stoppedUnits = [], containers, incomplete } = inside
  const faults: Fault[] = []
  const add = (kind: FaultKind, text: string, of?: string): void =>
    void faults.push({ kind, text, of })
  for (const name of stoppedUnits)
    if (before.units.includes(name)) add('stopped', `${nameOf(name)} does not run`, name)
  for (const { name, state, end } of units.filter((unit) => before.units.includes(unit.name))) {
    if (end?.result === 'stopped') add('stopped', `${nameOf(name)} does not run`, name)
    else if (state === 'failed') add('final', `${nameOf(name)} has failed`, name)
    else if (restarted.includes(name) || (state === 'activating' && end))
      add('broken', `${nameOf(name)} keeps restarting`, name)
    else if (state === 'activating') add('starting', `${nameOf(name)} is still starting`, name)
  }
  const isDockerUnseen = !containers && incomplete?.includes('containers')
  if (!containers && before.containers.length > 0)
    add(isDockerUnseen ? 'unseen' : 'broken', 'Docker does not answer')
  for (const port of before.ports.filter((one) => !portsIn(inside).includes(one)))
    add(
      judgeClosedPort(before.owners?.[port], inside),
      `port ${port} is closed`,
      before.owners?.[port]?.name,
    )
  for (const path of badMountsIn(inside))
    if (before.badMounts?.includes(path) === false) add('elsewhere', `the mount ${path} has failed`)
  return faults
}
