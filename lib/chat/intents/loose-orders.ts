/** Finds an order among other words. It never runs: it comes back as a button that names its target. */
import { guestRef } from '../../base/sites.ts'
import type { IntentContext } from '../lookups/saying.ts'
import { en, looseVerbs } from './languages/en.ts'
import type { Subject } from './names.ts'
import { readOrder } from './orders.ts'
import { type Question, subjectsOf } from './question.ts'
import { type Clause, hasTag, isQuestion, joined, type Reading, withoutLead } from './reading.ts'
import { uniqueName } from './site-names.ts'

type LooseVerb = keyof typeof looseVerbs

const MOST_OFFERS = 4
/** With these words the order is about something in a guest, or about more than its verb. */
const OTHER_OBJECT =
  /\b(at boot|on boot|autostart|service|roll|rollback|restore|job|snapshot .*(call|called|name|named)|(delete|remove) .*(snapshot|backup))\b/

/** Not in "shut adguard off, the site will not load", where the comma is often missing. */
const isNegated = (text: string, verb: LooseVerb): boolean =>
  new RegExp(
    `\\bnot\\b.*${looseVerbs[verb].source}|${looseVerbs[verb].source}( \\S+){0,2} not\\b`,
  ).test(text)

export const looseOrders = (
  reading: Reading,
  before: Question | undefined,
  { snapshot }: IntentContext,
): string[] => {
  const whole = joined(reading.clauses)
  if (hasTag(whole.words, 'doubt')) return []
  const nameOf = (s: Subject): string[] =>
    s.kind === 'store'
      ? []
      : s.kind === 'node'
        ? [uniqueName(snapshot, s.node.site, s.node.name)]
        : [uniqueName(snapshot, s.guest.site, guestRef(s.guest))]
  const offers = reading.clauses.flatMap((clause) => {
    const text = clause.words.join(' ')
    const verb = (Object.keys(looseVerbs) as LooseVerb[]).find((one) => looseVerbs[one].test(text))
    if (!verb || isQuestion(clause) || isNegated(text, verb) || OTHER_OBJECT.test(text)) return []
    const meant = [
      clause.subjects,
      whole.subjects,
      hasTag(clause.words, 'it') ? before?.subjects : [],
    ]
    const subjects = meant.find((some) => some?.length) ?? []
    const to =
      subjects
        .filter(({ kind }) => kind === 'node')
        .flatMap(nameOf)
        .at(-1) ?? ''
    const form = en.orders.forms[verb].split(' | ')[0]!
    return subjectsOf({ subjects, site: reading.site })
      .flatMap(nameOf)
      .flatMap(
        (name) =>
          readOrder(
            form.replace(/[XY]/g, (slot) => (slot === 'X' ? name : to)),
            snapshot,
          )?.offers ?? [],
      )
  })
  return [...new Set(offers)].slice(0, MOST_OFFERS)
}

/** Whether the message only negates an order or asks about one, so that no model may carry it out. */
export const asksForNoChange = ({ clauses }: Reading): boolean => {
  const changing = clauses.filter(
    ({ words }) => hasTag(words, 'change', 'nounChange', 'weakChange') || words.includes('back'),
  )
  const isNoOrder = (clause: Clause): boolean => {
    const words = withoutLead(clause.words)
    const verb = words.findIndex(
      (word) => hasTag([word], 'change', 'nounChange', 'weakChange') || word === 'back',
    )
    return (
      /^(what|which|who|how|when|why|is|was|did|does|should|would|could|explain)$/.test(
        words[0] ?? '',
      ) || words.slice(0, verb + 4).includes('not')
    )
  }
  // "what is wrong with it, and fix it" is one clause.
  const hasSecondVerb = ({ words }: Clause) =>
    words.some((word, at) => word === 'and' && hasTag(words.slice(at + 1, at + 3), 'change'))
  return (
    changing.length > 0 && changing.every((clause) => isNoOrder(clause) && !hasSecondVerb(clause))
  )
}
