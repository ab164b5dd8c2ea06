/** A person approves a schedule once. This says as whom it then acts, and when it pauses. */
import type { Rights } from '../../safety/accounts/rights.ts'
import { levels } from '../../safety/levels.ts'
import type { Safety } from '../../safety/safety.ts'

export type Approved = { approvedBy: string; approvedAt: number }

/** The role that approves a schedule, and that its approver must keep. */
export type ApproverRole = 'admin' | 'operate'

const HOLDERS: Record<ApproverRole, string> = { admin: 'admin', operate: 'operator or admin' }

/**
 * The policy lets this requester run the tools with the exemption `as scheduled` without a question.
 * Each of those tools refuses what its schedule does not allow at the moment.
 */
export const scheduleRequester = (name: string) =>
  ({ kind: 'machine', name, scope: 'operate', from: '', via: 'job', isSchedule: true }) as const

/** Why the approval does not count at present, as sentences. The policy itself enforces STOP. */
export type WhyPaused = (
  schedule: Pick<Approved, 'approvedBy'>,
  role?: ApproverRole,
) => string | undefined

/** Undefined while the person who approved a schedule still has the role for that. */
export const whyApprovalEnded = (
  rights: Pick<Rights, 'whyEnded'>,
  { approvedBy: name }: Pick<Approved, 'approvedBy'>,
  role: ApproverRole,
): string | undefined => rights.whyEnded({ kind: 'person', name, scope: role }, role)

export const createWhyPaused =
  (rights: Pick<Rights, 'whyEnded'>, safety: Safety): WhyPaused =>
  (schedule, role = 'admin') => {
    const ended = whyApprovalEnded(rights, schedule, role)
    if (ended) return `${ended} An ${HOLDERS[role]} must approve the schedule again.`
    if (safety.limits.breaker())
      return 'The circuit breaker has tripped. Reset it under Settings, Automation.'
    const level = safety.level()
    if (levels[level].RED === 'refuse')
      return `Automation is at level ${level}, and a schedule needs level 3.`
    return safety.policyContext().readOnly ? 'Read-only mode is on.' : undefined
  }

export const describePauses = (role: ApproverRole): string =>
  `The schedule pauses during STOP, below automation level 3, and once its approver is no longer an ${HOLDERS[role]}`

/** For the card of a new schedule. Its approver will have the role, so only the settings can pause it. */
export const pauseWarnings = (whyPaused: WhyPaused): string[] => {
  const paused = whyPaused({ approvedBy: '' })
  return paused ? [`Nothing runs at present. ${paused}`] : []
}
