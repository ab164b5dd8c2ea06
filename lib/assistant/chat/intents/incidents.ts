/** The open incidents of what a message names, with the buttons of their pages. */

import { days } from '../../../base/clock.ts'
import { keyOf } from '../../../base/keys.ts'
import { isOutage } from '../../../base/sentences/problem.ts'
import { guestRef, siteOfKey } from '../../../base/sites.ts'
import { paths } from '../../../base/urls.ts'
import type { GuestState } from '../../../cluster/state/types.ts'
import type { PresentProblem } from '../../../incidents/incidents.ts'
import { type IntentContext, type NamedService, plainText } from '../lookups/saying.ts'
import type { IntentAnswer } from './answer.ts'
import type { QuestionSubject } from './names.ts'

export const MOST_INCIDENTS = 3
/** An older outage is shown only to a message that is about it. */
const NEWS_MS = days(1)

const checksOf = ({ outage, affected = [] }: PresentProblem): string[] => [
  ...(outage?.checks ?? []),
  ...affected,
]

const isOfNode = ({ object, nodes }: PresentProblem, name: string): boolean =>
  object === keyOf('node', name) ||
  object.startsWith(keyOf('service', name, '')) ||
  nodes?.includes(name) === true

const isOfGuest = (problem: PresentProblem, guest: GuestState, world: IntentContext): boolean => {
  const { object, guests } = problem
  const ref = guestRef(guest)
  if (object === keyOf('guest', ref) || object === keyOf('backup', ref)) return true
  if (siteOfKey(object) === guest.site && guests?.includes(guest.vmid)) return true
  const isCutOff = guest.condition === 'unknown' && problem.severity === 'crit'
  if (isCutOff && (object === 'cluster' || isOfNode(problem, guest.node))) return true
  const named = checksOf(problem)
  return (world.services ?? []).some(
    (one) =>
      one.guest && guestRef(one.guest) === ref && one.checks.some((name) => named.includes(name)),
  )
}

const isOfService = (
  problem: PresentProblem,
  service: NamedService,
  world: IntentContext,
): boolean => {
  const { checks, guest, owner } = service
  const isOwn = (name: string): boolean =>
    problem.object === keyOf('check', name) || checksOf(problem).includes(name)
  if (checks.some(isOwn)) return true
  if (!guest || !isOfGuest(problem, guest, world)) return false
  // The other services of its guest have incidents of their own.
  return guest.condition === 'running'
    ? owner !== undefined && problem.detail === owner.name
    : problem.severity === 'crit'
}

export const isOf = (
  problem: PresentProblem,
  subject: QuestionSubject,
  world: IntentContext,
): boolean => {
  if (subject.kind === 'guest') return isOfGuest(problem, subject.guest, world)
  if (subject.kind === 'service') return isOfService(problem, subject.service, world)
  if (subject.kind === 'node') return isOfNode(problem, subject.node.name)
  return subject.stores.some(({ id }) => problem.object === keyOf('storage', id))
}

/** The most urgent first. Advice that is only worth knowing is left out. */
export const findIncidents = (
  subjects: readonly QuestionSubject[],
  world: IntentContext,
): PresentProblem[] =>
  (world.problems ?? []).filter(
    (problem) => problem.severity !== 'info' && subjects.some((one) => isOf(problem, one, world)),
  )

/** Those of the subjects, or all of them if there is no subject. */
export const listCritical = (
  subjects: readonly QuestionSubject[],
  world: IntentContext,
): PresentProblem[] =>
  (subjects.length > 0 ? findIncidents(subjects, world) : (world.problems ?? [])).filter(
    ({ severity }) => severity === 'crit',
  )

/** Lists the outages that a message may mean without naming them. */
export const listNewOutages = ({ problems = [], snapshot }: IntentContext): PresentProblem[] =>
  problems.filter((problem) => isOutage(problem) && snapshot.now - problem.since < NEWS_MS)

/** The whole message of a button. It names the step, so an incident that has moved on gets no other one. */
const STEP_ORDER = /^(.+) \(incident (\d{1,9})\)$/

export const listSteps = ({ incident }: PresentProblem, { stepsOf }: IntentContext): string[] =>
  (stepsOf?.(incident) ?? []).map(({ text }) => `${text} (incident ${incident})`)

/** Each incident has one button, which is that of its next step. */
export const listButtons = (problems: readonly PresentProblem[], world: IntentContext): string[] =>
  problems.slice(0, MOST_INCIDENTS).flatMap((problem) => listSteps(problem, world).slice(0, 1))

export const listUrgentButtons = (world: IntentContext): string[] =>
  listButtons(listCritical([], world), world)

export const headlineOf = ({ incident, name, says, words }: PresentProblem): string =>
  `Incident ${incident}: ${plainText(name)} ${plainText(says)}. ${words?.changed ? plainText(words.changed) : ''}`.trim()

const showIncident = (problem: PresentProblem, text = ''): IntentAnswer => ({
  intent: 'offer',
  text,
  tainted: false,
  incidents: [problem],
  tellsState: true,
})

/** Returns undefined unless the message is that of a button. */
export const readStepOrder = (message: string, world: IntentContext): IntentAnswer | undefined => {
  const [, text, number] = STEP_ORDER.exec(message.trim()) ?? []
  if (!text) return undefined
  const incident = Number(number)
  const step = world.stepsOf?.(incident).find((one) => one.text === text)
  if (step) {
    const call = { tool: 'incident_repair', args: { incident, step: step.name } }
    return { intent: 'order', text: '', tainted: false, call }
  }
  const problem = world.problems?.find((one) => one.incident === incident)
  const order = problem && world.cardOf?.(problem)?.orders.find((one) => one.text === text)
  if (order) return { intent: 'order', text: '', tainted: false, call: order.call }
  if (problem)
    return showIncident(
      problem,
      'Nothing was changed, because the incident does not offer this step now.',
    )
  const over = `Nothing was changed, because incident ${incident} is not open.`
  return { intent: 'offer', text: over, tainted: false }
}

/** Finds the open incident that a message names by its number. */
export const findNumbered = (text: string, { problems }: IntentContext): PresentProblem[] => {
  const [, number] = /(?:\bincident #?|#)(\d{1,9})\b/i.exec(text) ?? []
  return (problems ?? []).filter(({ incident }) => incident === Number(number))
}

/** Answers "fix it" with the button of the most urgent incident. Asks back if several are equally urgent and none is named. */
export const offerRepair = (
  problems: readonly PresentProblem[],
  world: IntentContext,
  isNamed: boolean,
): IntentAnswer | undefined => {
  const [first] = problems
  if (!first) return undefined
  const equal = problems.filter(({ severity }) => severity === first.severity)
  if (isNamed || equal.length === 1) return showIncident(first)
  const lines = equal.slice(0, 2 * MOST_INCIDENTS).map((one) => `- ${headlineOf(one)}`)
  return {
    intent: 'offer',
    text: ['Nothing was changed. Which incident do you mean?', ...lines].join('\n'),
    tainted: false,
    offers: listButtons(equal, world),
    page: { text: 'Incidents', href: paths.incidents() },
  }
}
