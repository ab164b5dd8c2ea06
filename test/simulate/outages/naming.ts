/** Compares the causes that incidents name with the true ones. */
import { minutes } from '../../../lib/base/clock.ts'
import type { Cause } from './faults.ts'
import type { CheckPlan } from './services.ts'
import type { Fault, Reason, Truth } from './truth.ts'

/** Jarvis may go on naming a cause for this long after its end: the slowest check, and a look inside. */
export const LAG_MS = minutes(3)
/** The cause that stands then counts for the table. */
const VERDICT_MS = minutes(5)
/** A simulated service is ready at once, but for this long it is true to say that it is starting. */
const START_MS = minutes(2)
/** Two incidents may take this long to become one. */
const MERGE_MS = minutes(1)

/** What the kind of an incident says about the fault behind it. */
const CAUSES_OF_KIND: Record<string, Cause[]> = {
  'bridge.no-port': ['blocked'],
  'bridge.loose-ports': ['blocked'],
  'cluster.unreachable': ['blocked'],
  'guest.docker-down': ['crashed', 'hangs'],
  'guest.docker-loop': ['crashed'],
  'guest.unit-failed': ['crashed', 'hangs', 'stopped', 'dependency'],
  'guest.disk': ['dependency'],
  'guest.filesystem': ['dependency'],
  'guest.read-only': ['dependency'],
  'guest.mount-missing': ['dependency'],
  'mount.failed': ['dependency'],
}

export const createNamingJudge = (scene, truth: Truth, actions) => {
  const { clock } = scene
  /** By check: its reasons, each with the time at which it last held. */
  const past = new Map<CheckPlan, (Reason & { at: number })[]>()
  /** By fault: the check by which it is judged, and the causes that were named for that. */
  const verdicts = new Map<
    Fault,
    { check: CheckPlan; cause: Cause; named?: string; alerted?: string }
  >()
  let crowdedSince: number | undefined

  const reasonsOf = (check: CheckPlan) =>
    (past.get(check) ?? []).filter(({ at }) => clock.now() - at <= LAG_MS)

  const remember = () => {
    for (const check of truth.checks) {
      const reasons = truth.resultOf(check).code === 'ok' ? [] : truth.reasonsFor(check)
      const others = reasonsOf(check).filter(
        (old) => !reasons.some(({ fault, cause }) => fault === old.fault && cause === old.cause),
      )
      past.set(check, [...reasons.map((one) => ({ ...one, at: clock.now() })), ...others])
      for (const { fault, cause } of reasons) {
        const known = verdicts.get(fault)
        const isCloser =
          known && !known.named && known.cause !== fault.cause && cause === fault.cause
        if (!known || isCloser) verdicts.set(fault, { check, cause })
      }
    }
  }

  /** The checks that an incident or its alert is about, and those that it lists as affected. */
  const checksIn = (evidence) => {
    const affected =
      evidence.find(({ label }) => label === 'Affected services')?.value.split(/, | and /) ?? []
    return {
      own: truth.checks.filter(({ name }) => evidence.some(({ label }) => label === name)),
      affected: truth.checks.filter(({ name }) => affected.includes(name)),
    }
  }

  /** A reboot makes its services fail, and that is no fault of the history. */
  const isRebooted = ({ service, isProxied }: CheckPlan) =>
    actions.some(
      (action) =>
        action.isReboot &&
        clock.now() - action.at <= LAG_MS &&
        (isProxied ||
          action.service.vmid === service?.vmid ||
          action.service.name === service?.needs),
    )

  const isJustStarted = ({ service }: CheckPlan) =>
    service && clock.now() - truth.startedAt(service) <= START_MS

  /** Nothing tells these from what they look like, not even inside the guest. */
  const lookOf = ({ fault, cause }: Reason): Cause => {
    if (fault.kind === 'slow' && cause === 'dependency') return 'busy'
    if (truth.seemsToWait(fault)) return 'dependency'
    const isLikeStart = fault.kind.startsWith('deadlock') || cause === 'busy'
    const followsStart = fault.followsStart || truth.startedAt(fault.service) > fault.from
    return isLikeStart && followsStart ? 'starting' : cause
  }

  const judge = (named: string, checks: CheckPlan[], where: string) => {
    const causes = checks.flatMap(reasonsOf).map(({ cause }) => cause)
    if (
      checks.flatMap(reasonsOf).some((reason) => reason.cause === named || lookOf(reason) === named)
    )
      return
    if (named === 'starting' && checks.some(isJustStarted)) return
    if (named === 'unknown' || checks.length === 0 || checks.some(isRebooted)) return
    const names = checks.map(({ name }) => name).join(', ')
    scene.violate(
      'untruth',
      'wrong cause',
      `${where} says ${named} of ${names}; true: ${[...new Set(causes)].join(', ') || 'nothing'}.`,
    )
  }

  const isAbout = (diagnosis, { service }: CheckPlan) =>
    [`${service?.unit}.service`, service?.container].includes(diagnosis.service?.name ?? '')

  /** To list a check as affected says that the fault of the incident is behind it. */
  const causeByListing = ({ kind }, own: CheckPlan[], check: CheckPlan): string => {
    const isItsFault = (fault: Fault) =>
      kind === 'check.down'
        ? own.flatMap(reasonsOf).some((one) => one.fault === fault)
        : CAUSES_OF_KIND[kind]?.includes(fault.cause)
    const reason = reasonsOf(check).find(({ fault }) => isItsFault(fault))
    if (!reason) return `"${kind}"`
    return reason.cause
  }

  const namedIn = (problem): [CheckPlan, string][] => {
    const { own, affected } = checksIn(problem.evidence)
    const diagnoses = problem.kind === 'check.down' ? problem.outage.diagnoses : []
    const ownCause = (check: CheckPlan) => {
      const fitting = diagnoses.filter((one) => isAbout(one, check))
      const causes = (
        fitting.length > 0
          ? fitting
          : diagnoses.filter((one) => !one.service || !own.some((other) => isAbout(one, other)))
      ).map(({ cause }) => cause)
      // Two checks of one service have a diagnosis each, and these do not name their checks.
      return (
        causes.find((cause) => reasonsOf(check).some((one) => one.cause === cause)) ??
        causes[0] ??
        'unknown'
      )
    }
    return [
      ...own.map((check) => [check, ownCause(check)]),
      ...affected
        .filter((check) => !own.includes(check))
        .map((check) => [check, causeByListing(problem, own, check)]),
    ]
  }

  const judgeProblem = (problem) => {
    const { own, affected } = checksIn(problem.evidence)
    for (const diagnosis of problem.kind === 'check.down' ? problem.outage.diagnoses : []) {
      const about = own.filter((check) => isAbout(diagnosis, check))
      if (own.length > 0) scene.count('judged: causes in incidents')
      judge(diagnosis.cause, about.length > 0 ? about : own, `The incident (${diagnosis.reason})`)
    }
    for (const [check, named] of namedIn(problem)) {
      if (isRebooted(check)) continue
      if (affected.includes(check) && reasonsOf(check).length > 0)
        judge(named, [check], `The list of ${problem.id}`)
      for (const [fault, verdict] of verdicts) {
        const isDue = fault.endedAt === undefined && clock.now() - fault.from <= VERDICT_MS
        const reasons = reasonsOf(check)
        if (verdict.check !== check || !reasons.some((one) => one.fault === fault)) continue
        if (isDue || !verdict.named) verdict.named = named
        // Of two faults that fail one check, either is a true answer.
        if (verdict.named === named && reasons.some(({ cause }) => cause === named))
          verdict.cause = named
      }
    }
  }

  const judgeNumber = (problems) => {
    const open = problems.filter(
      ({ kind, severity }) =>
        severity !== 'info' && (kind === 'check.down' || kind in CAUSES_OF_KIND),
    )
    const recent = truth.faults.filter(
      ({ endedAt = clock.now() }) => clock.now() - endedAt <= LAG_MS,
    )
    if (open.length > 0) scene.count('judged: numbers of incidents')
    crowdedSince =
      recent.length > 0 && open.length > recent.length ? (crowdedSince ?? clock.now()) : undefined
    if (clock.now() - crowdedSince > MERGE_MS)
      scene.violate(
        'untruth',
        'several incidents',
        `${recent.map(({ kind }) => kind).join(' and ')}: ${open.map(({ id }) => id).join(', ')}.`,
      )
  }

  return {
    checksIn,
    remember,
    look(problems) {
      // Jarvis says of the others that it cannot see them now.
      const present = problems.filter(
        ({ incident }) => scene.jarvis.incidents.find(incident)?.phase === 'present',
      )
      present.forEach(judgeProblem)
      judgeNumber(present)
    },
    /** `cause`: undefined if the alert has no line for it. */
    judgeAlarm(kind: string, cause: string | undefined, evidence) {
      const { own, affected } = checksIn(evidence)
      if (cause && own.length > 0) scene.count('judged: causes in alerts')
      if (cause) judge(cause, own, 'An alert')
      for (const verdict of verdicts.values())
        if (own.includes(verdict.check)) verdict.alerted ??= cause ?? 'unknown'
        else if (affected.includes(verdict.check))
          verdict.alerted ??= causeByListing({ kind }, own, verdict.check)
    },
    count({ hasSsh, closed }) {
      const isUnseen = ({ service }: CheckPlan) => !hasSsh || service?.vmid === closed
      for (const { check, cause, named, alerted } of verdicts.values()) {
        if (named === 'unknown')
          scene.count(
            `unknown${isUnseen(check) ? ', where Jarvis cannot enter' : ' with a look inside'}`,
          )
        if (named) scene.count(`named: ${cause} as ${named.startsWith('"') ? 'other' : named}`)
        if (alerted) scene.count(`first alert: ${alerted === 'unknown' ? 'unknown' : 'known'}`)
      }
    },
  }
}
