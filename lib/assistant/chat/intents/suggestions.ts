/** What would work, and where it is shown, for a message that the rules do not answer. */
import { guestRef } from '../../../base/sites.ts'
import { paths } from '../../../base/urls.ts'
import { guestLabel } from '../lookups/guests.ts'
import type { Lookup } from '../lookups/lookup.ts'
import { plainText } from '../lookups/saying.ts'
import type { PageLink } from '../text.ts'
import type { Language, Verb } from './languages/language.ts'
import type { QuestionSubject } from './names.ts'
import { type IntentQuestion, subjectsOf } from './question.ts'
import { translate } from './translate.ts'

export const linkOf = (subject: QuestionSubject): PageLink => {
  if (subject.kind === 'guest')
    return { text: guestLabel(subject.guest), href: paths.guest(guestRef(subject.guest)) }
  if (subject.kind === 'node')
    return { text: plainText(subject.node.name), href: paths.node(subject.node.name) }
  if (subject.kind === 'service') {
    const { name, checks, guest } = subject.service
    const ofGuest = guest ? paths.guest(guestRef(guest)) : paths.services()
    return { text: plainText(name), href: checks.length === 1 ? paths.check(checks[0]!) : ofGuest }
  }
  const [first, second] = subject.stores
  const text = plainText(second ? first!.storage : first!.id)
  return { text, href: second ? paths.nodesAt('storage') : paths.storage(first!.id) }
}

/** `Memory of 303 homeassistant` and its page. The text is also the question for it. */
export const topicOf = (
  lookup: Pick<Lookup, 'title' | 'page' | 'isOnlyOnPage'>,
  question: IntentQuestion,
): PageLink => {
  const links = subjectsOf(question).map(linkOf)
  const of =
    links.length > 0 ? ` of ${[...new Set(links.map(({ text }) => text))].join(' and ')}` : ''
  const site = question.site && !of ? ` in ${plainText(question.site.name)}` : ''
  const href = links.length === 1 && !lookup.isOnlyOnPage ? links[0]!.href : lookup.page
  return { text: `${lookup.title}${of}${site}`, href }
}

const VALUES: Partial<Record<Verb, string>> = {
  migrate: 'pve',
  memory: '4gb',
  cores: '2',
  disk: '40gb',
  diskBy: '10gb',
  tag: 'media',
  untag: 'media',
  rollback: 'SNAPSHOT',
}

export const exampleOf = (verb: Verb, forms: string, name: string): string =>
  forms.split(' | ')[0]!.replace(/[XY]/g, (slot) => (slot === 'X' ? name : (VALUES[verb] ?? '')))

/** "what can you do?": the orders of the language. */
export const describeAbilities = (language: Language): string =>
  [
    translate('You can ask how things are, or give an order in one sentence:', language),
    ...Object.entries(language.orders.forms).map(
      ([verb, list]) => `- ${exampleOf(verb as Verb, list, '302')}`,
    ),
  ].join('\n')
