/** Finds the page for a message that no look-up answers. */
import type { PageLink } from '../text.ts'
import { foldCase } from './vocabulary.ts'

/** A page of the menu or the settings. `name` and `keywords` find it, as in the search. */
export type FindablePage = {
  title: string
  href: string
  name?: string
  keywords?: string | undefined
  /** `says` continues "The page X". */
  note?: { words: RegExp; says: string }
}

export type PageAnswer = { text: string; page: PageLink }

const answerWith = ({ title, href, note }: FindablePage): PageAnswer => ({
  text: note ? `The page "${title}" ${note.says}.` : `You find that on the page "${title}".`,
  page: { text: title, href },
})

/** `text`: in lower case. */
export const pageNotedIn = (
  text: string,
  pages: readonly FindablePage[],
): PageAnswer | undefined => {
  const page = pages.find(({ note }) => note?.words.test(text))
  return page && answerWith(page)
}

const stems = (text = ''): string[] =>
  foldCase(text)
    .match(/[a-z0-9]{3,}/g)
    ?.map((word) => word.replace(/s$/, '')) ?? []

/** Its whole name counts more than a keyword. */
export const pageNamedIn = (
  message: string,
  pages: readonly FindablePage[],
): PageAnswer | undefined => {
  const typed = stems(message).filter((word) => word !== 'jarvi')
  const scoreOf = ({ name, keywords }: FindablePage): number =>
    (stems(name).every((word) => typed.includes(word)) ? 2 * stems(name).length : 0) +
    Number(stems(keywords).some((word) => typed.includes(word)))
  const [page] = pages.filter(scoreOf).sort((a, b) => scoreOf(b) - scoreOf(a))
  return page && answerWith(page)
}
