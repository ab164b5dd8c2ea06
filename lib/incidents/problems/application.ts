/**
 * Finds one problem for each failed application. What the looks and checks show of its units, containers and checks
 * are its `parts`. The problem has the kind, the words and the repair of the part that is dealt with next, and it is
 * over only when every part has proved its recovery. Pure.
 */

import { minutes } from '../../base/clock.ts'
import { someOf } from '../../base/format.ts'
import { groupBy } from '../../base/group-by.ts'
import { nameOf } from '../../base/sanitize.ts'
import { findByCheck, findByService } from '../../cluster/applications/find.ts'
import type { Application } from '../../cluster/applications/types.ts'
import { CORE, isCoreInDoubt } from '../../cluster/inside/home-assistant.ts'
import { isListedIn } from '../diagnosis/evidence/groups.ts'
import { isStore } from '../diagnosis/needs.ts'
import { isReported, isStrong, listDiagnoses, listSuspects } from '../diagnosis/record.ts'
import { isOnItsWay } from '../diagnosis/same-fault.ts'
import { isOpen } from '../diagnosis/scene.ts'
import { decideStep } from '../repairs/decide.ts'
import { failedServiceOf } from './failed-service.ts'
import type { FailedPart, Problem } from './problems.ts'
import { hasLasted } from './registry.ts'
import type { Scene } from './types.ts'
import { byUrgency } from './urgency.ts'
import { essentialLine } from './words.ts'

type PartIdentity = Pick<Problem, 'kind' | 'object' | 'detail' | 'outage'>

/** A part that Jarvis can start comes first for this long, so that one which stays broken blocks no other repair. */
const TURN_MS = minutes(5)

/** An application turns to its parts in this order. */
const STANDINGS = [
  'in repair',
  'to be started',
  'to be started again',
  'at fault',
  'on its way back',
  'reported',
  'excused',
  'unconfirmed',
] as const

/** An outage of several applications belongs to none of them, and neither does a check that may be mistyped. */
const findApplication = (part: PartIdentity, scene: Scene): Application | undefined => {
  const service = failedServiceOf(part)
  if (!service && part.kind !== 'check.down') return undefined
  const applications = scene.applicationsOf?.(part.object)
  if (service) return findByService(applications, service)
  const found = (scene.checks ?? [])
    .filter((state) => state.hasPassed && isListedIn(part, state))
    .flatMap(({ check }) => findByCheck(applications, check.name) ?? [])
  return found.every(({ id }) => id === found[0]?.id) ? found[0] : undefined
}

/** `before` are the problems that the application had at the last look. */
const findStanding = (
  { problem, since, isConfirmed }: FailedPart,
  before: readonly Problem[],
  scene: Scene,
): (typeof STANDINGS)[number] => {
  const { now } = scene
  const repairs = before.flatMap(({ id }) => scene.repairsOf?.(id) ?? [])
  if (repairs.some((one) => one.problem === problem.id && !one.endedAt)) return 'in repair'
  if (isReported(problem)) return 'reported'
  const isUntried = !repairs.some((one) => one.problem === problem.id && one.endedAt! >= since)
  // A part that has waited for the repair of another one gets its turn afterwards.
  const turnBegan = Math.max(since, ...repairs.map(({ endedAt = 0 }) => (isUntried ? endedAt : 0)))
  const hasTurn =
    now - turnBegan < TURN_MS &&
    decideStep('service', { now, outage: problem.outage }).when === 'now'
  // An application that is already reported needs no second confirmation before a start.
  if (!isConfirmed && !(hasTurn && before.some(({ id }) => isOpen(scene, id)))) return 'unconfirmed'
  if (problem.partOf || problem.severity === 'info' || scene.isMuted?.(problem)) return 'excused'
  if (isOnItsWay(problem)) return 'on its way back'
  if (!hasTurn) return 'at fault'
  return isUntried ? 'to be started' : 'to be started again'
}

/** Of parts that stand alike, the likeliest cause comes first: the others may recover with it. */
const weigh = ({ problem }: FailedPart, { services }: Application): boolean[] => {
  const diagnoses = listDiagnoses(problem)
  const isFailing = !isOnItsWay(problem)
  return [
    problem.severity === 'crit',
    listSuspects(problem).some(isStrong),
    diagnoses[0]?.cause === 'crashed',
    isFailing && diagnoses.some(({ service }) => service && isStore(service)),
    isFailing && failedServiceOf(problem)?.name === services[0]?.name,
  ]
}

const selectNext = (
  parts: readonly FailedPart[],
  application: Application,
  before: readonly Problem[],
  scene: Scene,
): FailedPart => {
  if (parts.length === 1) return parts[0]!
  const ranked = parts.map((part) => {
    const isTold = before.some(({ id }) => id === part.problem.id)
    const signs = [...weigh(part, application), isTold].map((holds) => (holds ? 0 : 1))
    return { part, rank: [STANDINGS.indexOf(findStanding(part, before, scene)), ...signs].join('') }
  })
  return ranked.reduce((a, b) => (b.rank < a.rank ? b : a)).part
}

/** The problem is as urgent as any part, and names the other parts. */
const addOtherParts = (next: Problem, failing: readonly Problem[]): Problem => {
  if (failing.length === 0) return next
  const { severity } = [next, ...failing].sort(byUrgency)[0]!
  const affected = failing.flatMap((one) => [
    ...(one.outage?.checks ?? []),
    ...(one.affected ?? []),
  ])
  const names = failing
    .filter((one) => !isOnItsWay(one))
    .flatMap((one) => failedServiceOf(one)?.name ?? [])
    .filter((name) => name !== failedServiceOf(next)?.name)
  const parts = someOf([...new Set(names)].map((name) => nameOf(name)))
  const lines =
    names.length > 0 ? [essentialLine('Also failing', parts, `The failure includes ${parts}.`)] : []
  return {
    ...next,
    severity,
    affected: affected.length > 0 ? [...(next.affected ?? []), ...affected] : next.affected,
    evidence: [...next.evidence, ...lines],
  }
}

/** Returns the parts of a problem of the last look. After a start of Jarvis, it has only itself. */
const listParts = (known: Problem, scene: Scene): readonly FailedPart[] =>
  known.parts ?? [
    { problem: known, since: scene.seenAtOf?.(known.id) ?? scene.now, isConfirmed: true },
  ]

const findProblem = (
  found: readonly Problem[],
  before: readonly Problem[],
  isOver: (part: Problem) => boolean,
  scene: Scene,
): Problem => {
  const failing = found.map((problem): FailedPart => {
    const since = Math.min(scene.seenAtOf?.(problem.id) ?? Infinity, scene.now)
    const isConfirmed = isOpen(scene, problem.id) || hasLasted(problem, scene.now - since)
    return { problem, since, isConfirmed }
  })
  const next = selectNext(failing, findApplication(found[0]!, scene)!, before, scene)
  const others = failing.filter((one) => one !== next && !one.problem.partOf)
  const unproven = before
    .flatMap((known) => listParts(known, scene))
    .filter(({ problem }) => !found.some(({ id }) => id === problem.id))
    .filter(({ problem }) => isOpen(scene, problem.id) && !isOver(problem))
    .map((part) => ({ ...part, isConfirmed: true }))
  const confirmed = others.filter(({ isConfirmed }) => isConfirmed).map(({ problem }) => problem)
  const problem: Problem = {
    ...addOtherParts(next.problem, confirmed),
    parts: [next, ...others, ...unproven],
    replaces: before.map(({ id }) => id).filter((id) => id !== next.problem.id),
  }
  // A part that only has to prove its recovery adds nothing to what the incident has told.
  const reported = before.find(({ id }) => isOpen(scene, id))
  return reported && problem.kind !== 'check.down' && isOnItsWay(problem)
    ? { ...problem, name: reported.name, keepsWords: true }
    : problem
}

/** Returns all problems, with one in the place of the parts of each application. */
export const findApplicationProblems = (
  found: readonly Problem[],
  isOver: (part: Problem) => boolean,
  scene: Scene,
): Problem[] => {
  // A runbook of the owner needs an incident of its own to run for.
  const idOf = (part: Problem): string | undefined => {
    const application = findApplication(part, scene)
    return application && !scene.hasOwnRunbook?.(part) ? application.id : undefined
  }
  const ids = new Map(found.map((part) => [part.id, idOf(part)]))
  const failed = groupBy(found, ({ id }) => ids.get(id))
  const known = groupBy(scene.listKnown?.() ?? [], (one) =>
    ids.has(one.id) ? ids.get(one.id) : idOf(one),
  )
  return found.flatMap((part) => {
    const id = ids.get(part.id)
    if (!id) return part
    const parts = failed.get(id)!
    return part === parts[0] ? findProblem(parts, known.get(id) ?? [], isOver, scene) : []
  })
}

/**
 * Lists the checks that keep the incident of an application open although none of its parts is found to fail.
 * A fault of its guest may explain them, or a task may excuse them.
 */
export const listAwaitedChecks = (
  part: PartIdentity,
  found: readonly Problem[],
  scene: Scene,
): string[] => {
  const application = findApplication(part, scene)
  if (!application || found.some((one) => findApplication(one, scene)?.id === application.id))
    return []
  const inside = scene.inside?.(part.object)
  const isCore = application.services[0]?.name === CORE
  return (scene.checks ?? [])
    .filter(({ check, hasPassed }) => hasPassed && application.checks.includes(check.name))
    .filter(
      ({ status, since }) =>
        status === 'down' || (status === 'up' && isCore && isCoreInDoubt(inside, since)),
    )
    .map(({ check }) => check.name)
}
