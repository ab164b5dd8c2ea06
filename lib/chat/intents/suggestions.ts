/** What would work, and where it is shown, for a message that the rules do not answer. */
import { guestRef } from '../../base/sites.ts'
import { paths } from '../../base/urls.ts'
import { guestLabel } from '../lookups/guests.ts'
import type { Lookup } from '../lookups/lookup.ts'
import { plainText } from '../lookups/saying.ts'
import type { PageLink } from '../text.ts'
import type { Language } from './languages/language.ts'
import type { Subject } from './names.ts'
import { type Question, subjectsOf } from './question.ts'
import { translate } from './translate.ts'
import { foldCase } from './vocabulary.ts'

/** A page of the menu or the settings, with the words that find it in the search. */
export type Page = { title: string; href: string; keywords?: string | undefined }

const linkOf = (subject: Subject): PageLink => {
  if (subject.kind === 'guest')
    return { text: guestLabel(subject.guest), href: paths.guest(guestRef(subject.guest)) }
  if (subject.kind === 'node')
    return { text: plainText(subject.node.name), href: paths.node(subject.node.name) }
  const [first, second] = subject.stores
  const text = plainText(second ? first!.storage : first!.id)
  return { text, href: second ? paths.storages() : paths.storage(first!.id) }
}

/** `Memory of 303 homeassistant` and its page. The text is also the question for it. */
export const topicOf = (
  lookup: Pick<Lookup, 'title' | 'page' | 'isOnlyOnPage'>,
  question: Question,
): PageLink => {
  const links = subjectsOf(question).map(linkOf)
  const of = links.length > 0 ? ` of ${links.map(({ text }) => text).join(' and ')}` : ''
  const site = question.site && !of ? ` in ${plainText(question.site.name)}` : ''
  const href = links.length === 1 && !lookup.isOnlyOnPage ? links[0]!.href : lookup.page
  return { text: `${lookup.title}${of}${site}`, href }
}

export const pageNamedIn = (message: string, pages: readonly Page[]): PageLink | undefined => {
  const stems = (text: string) =>
    foldCase(text)
      .match(/[a-z0-9]{3,}/g)
      ?.map((word) => word.replace(/s$/, '')) ?? []
  const typed = stems(message).filter((word) => !/^(what|may|jarvi)$/.test(word))
  const page = pages.find(({ title, keywords }) =>
    stems(`${title} ${keywords ?? ''}`).some((word) => typed.includes(word)),
  )
  return page && { text: page.title, href: page.href }
}

/** "what can you do?": the orders of the language. */
export const describeAbilities = (language: Language): string =>
  [
    translate('You can ask how things are, or give an order in one sentence:', language),
    ...Object.values(language.orders.forms).map(
      (list) => `- ${list.split(' | ')[0]!.replace('X', '302').replace('Y', 'pve')}`,
    ),
  ].join('\n')
