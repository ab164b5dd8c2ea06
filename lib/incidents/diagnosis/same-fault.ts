/** Whether two outages have one cause. A new cause starts a new incident, and forgets earlier attempts. Pure. */
import { meaningOf } from './reasons.ts'
import { type Diagnosis, isStrong, listDiagnoses, listSuspects, type WithOutage } from './record.ts'

export type OutageFault = Pick<Diagnosis, 'reason' | 'cause' | 'service'>

export const findFault = (problem: WithOutage): OutageFault | undefined => {
  const [first] = listDiagnoses(problem)
  return first && { reason: first.reason, cause: first.cause, service: first.service }
}

/** Any fault may look like this for a while. */
const isUndecided = ({ reason, cause }: OutageFault): boolean =>
  cause === 'starting' || meaningOf(reason).isPassing === true

/** The service has been started, and only has to show that it works. */
export const isOnItsWay = (problem: WithOutage): boolean => {
  const { cause, reason } = findFault(problem) ?? {}
  return cause === 'starting' || reason === 'recovering'
}

export const isOfOtherService = (
  before: OutageFault | undefined,
  now: OutageFault | undefined,
): boolean =>
  before?.service !== undefined &&
  now?.service !== undefined &&
  before.service.name !== now.service.name

/** In doubt it is the same fault, so that a service which flaps keeps one incident and its limit of tries. */
export const isNewFault = (
  before: OutageFault | undefined,
  now: OutageFault | undefined,
): boolean => {
  if (!before || !now) return false
  if (isOfOtherService(before, now)) return true
  return before.cause !== now.cause && !isUndecided(before) && !isUndecided(now)
}

/** A change that came after an incident had begun, and that it never suspected, has caused this failure. */
export const followsNewChange = (
  before: WithOutage & { seenSince: number },
  now: WithOutage,
): boolean =>
  listSuspects(now).some(
    (one) =>
      isStrong(one) &&
      one.at > before.seenSince &&
      !listSuspects(before).some(({ subject }) => subject === one.subject),
  )
