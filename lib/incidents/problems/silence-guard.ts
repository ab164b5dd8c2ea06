/** The last guard against silence: a check that stays down gets an incident, whatever has excused it. Pure. */
import { minutes, seconds } from '../../base/clock.ts'
import { harmless } from '../../base/sanitize.ts'
import type { CheckState } from '../../cluster/checks/types.ts'
import { isStartTask } from '../../cluster/proxmox/tasks/task-types.ts'
import { isShutDownOnPurpose, isWorkedOnByTask } from '../diagnosis/evidence/excuses.ts'
import {
  applicationsIn,
  guestOf,
  namesOf,
  resultsOf,
} from '../diagnosis/evidence/failing-checks.ts'
import { type CheckGroup, groupFailingChecks } from '../diagnosis/evidence/groups.ts'
import type { Problem } from './problems.ts'
import type { Scene } from './types.ts'

/** With the wait of the problem and a poll, the alert leaves within 15 minutes. */
const OVERDUE_MS = minutes(13)

/** A guest that was off on purpose gets the whole time after its start. */
const findDueSince = (state: CheckState, scene: Scene): number => {
  const { nodes, tasks } = scene.snapshot
  const guest = guestOf(state, scene)
  const { uptime = Number.POSITIVE_INFINITY } = nodes.find(({ name }) => name === guest?.node) ?? {}
  const starts = tasks
    .filter((task) => task.object === state.check.guest && isStartTask(task))
    .filter(({ outcome, start }) => outcome !== 'failed' && start <= scene.now)
    .map(({ start }) => start)
  return Math.max(state.since, scene.now - seconds(uptime), ...starts)
}

const isOverdue = (state: CheckState, scene: Scene): boolean => {
  if (state.status !== 'down' || state.check.origin === 'environment') return false
  const guest = state.check.type === 'push' ? undefined : guestOf(state, scene)
  if (guest && isShutDownOnPurpose(guest, scene)) return false
  return scene.now - findDueSince(state, scene) >= OVERDUE_MS
}

/** These kinds send no alert only if a person has switched their object off. */
const QUIET_ON_PURPOSE = ['check.down', 'node.down']

const tellsOf = (problem: Problem, { check }: CheckState, scene: Scene): boolean => {
  const { id, kind, severity, partOf, outage, affected = [] } = problem
  const isListed = outage?.checks.includes(harmless(check.name)) || affected.includes(check.name)
  const isOpen = scene.sinceOf?.(id) !== undefined && !partOf
  return isListed && isOpen && (severity !== 'info' || QUIET_ON_PURPOSE.includes(kind))
}

const WORKED_ON = 'A task or a job is still working on the guest'

const report = ({ id, object, detail, states }: CheckGroup, scene: Scene): Problem => {
  const guest = guestOf(states[0]!, scene)
  const isWorkedOn = guest !== undefined && isWorkedOnByTask(guest, scene)
  const is = applicationsIn(states).length > 1 ? 'are' : 'is'
  return {
    id,
    kind: 'check.down',
    object,
    detail,
    name: namesOf(states, 3),
    says: isWorkedOn ? `${is} down. ${WORKED_ON}` : `${is} down`,
    words: {
      headline: `{name} ${is} down`,
      why: isWorkedOn ? [`${WORKED_ON}.`] : [],
      isPlural: is === 'are',
    },
    severity: isWorkedOn ? 'warn' : 'crit',
    since: Math.min(...states.map(({ since }) => since)),
    evidence: resultsOf(states),
    outage: { checks: states.map(({ check }) => harmless(check.name)), diagnoses: [] },
    nextStep: 'Look at the guest and its tasks.',
    mayRepair: false,
  }
}

export const withOverdueChecks = (problems: Problem[], scene: Scene): Problem[] => {
  const isUntold = (state: CheckState): boolean =>
    isOverdue(state, scene) && !problems.some((problem) => tellsOf(problem, state, scene))
  const overdue = groupFailingChecks(scene)
    .filter(({ states }) => states.some(isUntold))
    .map((outage): Problem => {
      const waiting = problems.find(({ id, partOf }) => id === outage.id && !partOf)
      return waiting ? { ...waiting, isWaiting: false } : report(outage, scene)
    })
  return [...problems.filter(({ id }) => !overdue.some((one) => one.id === id)), ...overdue]
}
