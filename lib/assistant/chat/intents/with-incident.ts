/** Adds the incident that a message is about to its answer. */

import { isOutage } from '../../../base/sentences/problem.ts'
import { paths } from '../../../base/urls.ts'
import type { PresentProblem } from '../../../incidents/incidents.ts'
import { together } from '../lookups/lookup.ts'
import { type IncidentCard, type IntentContext, plainText } from '../lookups/saying.ts'
import type { IntentAnswer, ShownIncident } from './answer.ts'
import { headlineOf, listNewOutages, listSteps, MOST_INCIDENTS } from './incidents.ts'

type CardPartName = keyof IncidentCard['parts']

const QUESTIONS: [RegExp, CardPartName[]][] = [
  [/\b(since when|when did|how long)\b/i, ['since']],
  [/\b(why|how come|caused?|happen(ed)?|wrong|affected)\b/i, ['cause', 'opinion']],
  [/\bchange[ds]?\b/i, ['changes']],
  [/\b(tried|you (try|do|done)|still)\b/i, ['attempts', 'next']],
  [/\b(fix|repair|options|what (should|can|do) (i|we) do)\b/i, ['next']],
  [
    /\b(details|tell me more)\b|^more\b/i,
    ['since', 'cause', 'changes', 'attempts', 'next', 'opinion'],
  ],
]

/**
 * Chooses what a message wants to know of an incident. The page of the incident has the rest.
 * `isAnswered` is true if a look-up answers the message, so that the incident is only its background.
 */
const chooseParts = (card: IncidentCard, message: string, isAnswered: boolean): string[] => {
  if (isAnswered) return [card.parts.headline]
  const asked = QUESTIONS.flatMap(([pattern, parts]) => (pattern.test(message) ? parts : []))
  if (asked.length === 0) asked.push('cause', 'next')
  if (card.hasUntoldChange && asked.includes('cause'))
    asked.splice(asked.indexOf('cause') + 1, 0, 'changes')
  return [...new Set<CardPartName>(['headline', ...asked])].map((part) => card.parts[part])
}

const OPTIONS = /\b(options|alternatives?|what else can|(an?other|better|less \w+) way)\b/i

const SYNONYMS: Record<string, string[]> = {
  enlarge: ['grow', 'resize', 'bigger', 'larger'],
  mute: ['silence', 'quiet', 'snooze'],
  terminal: ['shell', 'console'],
  backups: ['backup', 'restore'],
  log: ['logs'],
}

/** A further button appears if the message has its first word, or asks for the options. */
const isAskedFor = (button: string, message: string): boolean => {
  const [first = ''] = button.toLowerCase().split(' ')
  const words = message.toLowerCase().split(/\W+/)
  return (
    OPTIONS.test(message) || [first, ...(SYNONYMS[first] ?? [])].some((one) => words.includes(one))
  )
}

const show = (
  problems: readonly PresentProblem[],
  world: IntentContext,
  message: string,
  isAnswered: boolean,
): ShownIncident => {
  const first = problems[0]!
  const id = first.incident
  const card = world.cardOf?.(first)
  const others = [...problems, ...listNewOutages(world)].filter((one) => one.incident !== id)
  const headlines = [...new Set(others.map(headlineOf))]
  const more = headlines.splice(MOST_INCIDENTS).length
  if (more > 0) headlines.push(`The page Incidents has ${more} more.`)
  const alsoOpen = headlines.length > 0 ? `\n\nAlso open: ${headlines.join(' ')}` : ''
  const [next, ...further] = listSteps(first, world)
  for (const { text } of card?.orders ?? []) further.push(`${text} (incident ${id})`)
  const offers = further.filter((text) => isAskedFor(text, message))
  const links = (card?.links ?? []).filter(({ text }) => isAskedFor(text, message))
  const join = (parts: string[] = [headlineOf(first)]): string =>
    parts.filter(Boolean).join('\n\n') + alsoOpen
  return {
    text: join(card && chooseParts(card, message, isAnswered)),
    offers: next ? [next, ...offers] : offers,
    links: [...links, { text: `Incident ${id}`, href: paths.incident(id) }],
    incident: {
      account: join(card && Object.values(card.parts)),
      steps: (world.stepsOf?.(id) ?? []).map(({ name }) => name),
      hasFailedRepair: isOutage(first) && card?.hasFailedRepair === true,
    },
  }
}

const surround = (answer: IntentAnswer, before: string, after: string): IntentAnswer => {
  const said = together([before, answer.read ?? answer.text, after], (texts) =>
    texts.filter(Boolean).join('\n\n'),
  )!
  return typeof said === 'string' ? { ...answer, text: said } : { ...answer, read: said }
}

const withButtons = (
  answer: IntentAnswer,
  { offers = [], links }: ShownIncident,
): IntentAnswer => ({
  ...answer,
  offers: [...new Set([...(answer.offers ?? []), ...offers])],
  links,
})

/** An outage leads the answer with what was asked of it and its next button. A mere warning is one line. */
export const leadWithIncident = (
  answer: IntentAnswer,
  problems: readonly PresentProblem[],
  world: IntentContext,
  message: string,
): IntentAnswer => {
  if (!problems.some(isOutage) && !answer.tellsState)
    return surround(answer, problems.slice(0, MOST_INCIDENTS).map(headlineOf).join(' '), '')
  const isAnswered = Boolean(answer.text || answer.read) && !answer.tellsState && !answer.isUnsure
  const shown = show(problems, world, message, isAnswered)
  return { ...withButtons(surround(answer, shown.text, ''), shown), shown, tainted: true }
}

/** The answer to another topic only ends with the outage and its next button. */
export const endWithOutage = (
  answer: IntentAnswer,
  outage: PresentProblem,
  world: IntentContext,
): IntentAnswer =>
  withButtons(surround(answer, '', headlineOf(outage)), show([outage], world, '', true))

/** A mute silences alerts, but an answer on how things stand must not pass over its outage. */
export const endWithLeftAlone = (answer: IntentAnswer, world: IntentContext): IntentAnswer => {
  const outages = (world.listLeftAlone?.() ?? []).map(
    ({ incident, name, says }) => `Incident ${incident}: ${plainText(name)} ${plainText(says)}.`,
  )
  if (outages.length === 0) return answer
  const text = `Jarvis was told to leave this alone: ${outages.slice(0, MOST_INCIDENTS).join(' ')}`
  return { ...surround(answer, '', text), tainted: true }
}

/** A guess about the whole cluster, such as the journals of all nodes, would bury the incident. So it becomes a button. */
export const offerTopic = (answer: IntentAnswer): IntentAnswer => ({
  ...answer,
  text: '',
  read: undefined,
  page: undefined,
  offers: answer.page && [answer.page.text],
})
