/** Gives each way back a dry run before it is offered, so that no button leads to a refusal. */
import { type Clock, minutes, seconds } from '../../base/clock.ts'
import { errorText, type OutcomeCode, toAppError } from '../../base/errors.ts'
import type { Requester } from '../../base/requester.ts'
import type { Course } from '../../incidents/repairs/course.ts'
import { type DecidedPlan, isAttemptOf } from '../../incidents/repairs/plan.ts'
import type { AnyStep } from '../../incidents/repairs/repair.ts'
import type { DryRun, ToolExecutor } from '../../tools/types.ts'
import { RUNBOOK_CALLER } from './tool-step.ts'
import { startsJudgedJob } from './wanted.ts'

type Obstacle = {
  why: string
  code?: OutcomeCode | undefined
  /** What the step would return to no longer exists. */
  isGone?: boolean
  /** The data that the step needs lay outside the guest, so no snapshot or backup of the guest has it either. */
  isOutside?: boolean
}
export type RunbookRefusal = Obstacle & { plan: DecidedPlan }

/** Times in monotonic ms. Until `awaitedUntil`, an alert waits for the result. */
type Offer = {
  plan: DecidedPlan
  obstacle?: Obstacle | undefined
  /** The policy would run it without an answer. Undefined until that has been asked. */
  mayRunUnanswered?: boolean | undefined
  /** The hourly limit that stands against that, as a sentence. */
  limit?: string | undefined
  dueAt: number
  awaitedUntil: number
}

export type Offers = {
  /** Starts the dry runs that are due, and tells whether a button still waits for its first one. */
  check(incident: number, course: Course): boolean
  listRefusals(incident: number | undefined): RunbookRefusal[]
  /** Undefined until the policy has been asked. */
  mayRunUnanswered(incident: number, steps: readonly AnyStep[]): boolean | undefined
  whyNotUnanswered(incident: number, steps: readonly AnyStep[]): string | undefined
  /** The results may be outdated. They count until the next dry run has ended. */
  hurry(incident: number): void
  forget(incident: number): void
}

type Options = {
  tools: Pick<ToolExecutor, 'dryRun'>
  clock: Pick<Clock, 'monotonic'>
  onChecked(incident: number): void
  mayFixUnanswered(): boolean
}

/** A person presses the button, so the limits of machines must not count. */
const PRESSER: Requester = { kind: 'person', name: 'Jarvis', scope: 'admin', from: '', via: 'job' }
const AWAITED_MS = seconds(15)
const REFUSED_MS = minutes(2)
const PASSED_MS = minutes(15)
const MOST_AT_ONCE = 4
const MOST_REFUSALS = 8
/** The data that a former version needs comes back only with a snapshot or backup. */
const OF_DATA: readonly (string | undefined)[] = ['moved-data', 'database']
/** These end by themselves, so they are no reason for a harsher step. */
const PASSING: readonly (OutcomeCode | undefined)[] = ['held', 'job-running', 'locked']

const isWayBack = (plan: DecidedPlan): boolean =>
  (plan.decision.when === 'click' || plan.isAnnounced === true) &&
  plan.steps.length === 1 &&
  (startsJudgedJob(plan) || plan.steps[0]?.tool === 'guest_rollback')

const identify = ({ steps }: { steps: readonly AnyStep[] }): string => JSON.stringify(steps)

export const createOffers = ({ tools, clock, onChecked, mayFixUnanswered }: Options): Offers => {
  const all = new Map<number, Map<string, Offer>>()
  const running = new Set<Offer>()
  const listOffers = (incident = 0): Offer[] => [...(all.get(incident)?.values() ?? [])]

  /** A way back that has merely not answered stays on offer, because the next one may lose data. */
  const findObstacle = async ({ plan }: Offer): Promise<Obstacle | 'unknown' | undefined> => {
    try {
      const { verdict, whyNot, code } = await tools.dryRun({ ...plan.steps[0]!, caller: PRESSER })
      if (verdict.tier === 'BLACK') return { why: verdict.reason }
      if (PASSING.includes(code)) return 'unknown'
      return whyNot === undefined ? undefined : { why: whyNot, code }
    } catch (thrown) {
      const error = toAppError(thrown)
      // The click on a restore that lacks room leads to the button that frees it.
      if (error.details?.fullStorage) return undefined
      const isGone = error.kind === 'not-found' || OF_DATA.includes(error.details?.rule)
      if (error.code === 'locked' || (!isGone && error.kind !== 'conflict')) return 'unknown'
      const isOutside = error.details?.rule === 'data-elsewhere'
      return { why: errorText(error), code: error.code, isGone, isOutside }
    }
  }

  const wantsToRun = ({ plan }: Offer): boolean =>
    plan.mayBeAnnounced === true && mayFixUnanswered()
  const askPolicy = (incident: number, { plan }: Offer): Promise<DryRun['verdict'] | undefined> => {
    const caller = { ...RUNBOOK_CALLER, isUnanswered: true }
    return tools.dryRun({ ...plan.steps[0]!, caller, context: `incident/${incident}` }).then(
      ({ verdict }) => verdict,
      () => undefined,
    )
  }

  const run = async (incident: number, offer: Offer): Promise<void> => {
    running.add(offer)
    const found = await findObstacle(offer)
    if (found !== 'unknown') offer.obstacle = found
    if (wantsToRun(offer)) {
      const answer = found ? undefined : await askPolicy(incident, offer)
      offer.mayRunUnanswered = answer ? answer.verdict === 'run' : (offer.mayRunUnanswered ?? false)
      offer.limit =
        answer?.rule === 'rate' ? `An hourly limit is reached. ${answer.reason}` : undefined
    }
    running.delete(offer)
    offer.awaitedUntil = 0
    offer.dueAt = clock.monotonic() + (found ? REFUSED_MS : PASSED_MS)
    onChecked(incident)
  }

  return {
    check(incident, { state, job, next, other, plans, attempts }) {
      if (job || state === 'due') return false
      const now = clock.monotonic()
      const offers = listOffers(incident).filter(({ obstacle }) => obstacle)
      // A refused step holds back those that lose more, until its dry run finds that it is gone for good.
      const refused = plans.filter((plan) =>
        attempts.some((one) => one.result === 'refused' && isAttemptOf(one, plan)),
      )
      for (const plan of new Set([next, other, ...refused])) {
        if (!plan || !isWayBack(plan) || offers.length >= MOST_REFUSALS) continue
        const known = all.get(incident) ?? new Map<string, Offer>()
        const offer = known.get(identify(plan)) ?? {
          plan,
          dueAt: 0,
          awaitedUntil: now + AWAITED_MS,
        }
        offer.plan = plan
        // What the policy has said before STOP or at another level no longer counts.
        if (!mayFixUnanswered()) offer.mayRunUnanswered = undefined
        // A change may become the proved cause later, and its alert must then wait for the policy too.
        if (wantsToRun(offer) && offer.mayRunUnanswered === undefined && offer.dueAt > 0) {
          offer.dueAt = 0
          offer.awaitedUntil = now + AWAITED_MS
        }
        all.set(incident, known.set(identify(plan), offer))
        offers.unshift(offer)
      }
      for (const offer of offers)
        if (offer.dueAt <= now && !running.has(offer) && running.size < MOST_AT_ONCE)
          void run(incident, offer)
      return offers.some(({ awaitedUntil }) => awaitedUntil > now)
    },
    listRefusals: (incident) =>
      listOffers(incident).flatMap(({ plan, obstacle }) => (obstacle ? { ...obstacle, plan } : [])),
    mayRunUnanswered: (incident, steps) =>
      all.get(incident)?.get(identify({ steps }))?.mayRunUnanswered,
    whyNotUnanswered: (incident, steps) => all.get(incident)?.get(identify({ steps }))?.limit,
    hurry(incident) {
      for (const offer of listOffers(incident)) {
        offer.dueAt = 0
        offer.awaitedUntil = clock.monotonic() + AWAITED_MS
      }
    },
    forget: (incident) => void all.delete(incident),
  }
}
