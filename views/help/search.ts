/** The page of the search, which is also the menu of phones. The dialog of Ctrl+K takes its status line and its list from here. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { PageBody } from '../cluster/page-header.ts'
import { button } from '../components/button.ts'
import type { Html } from '../layout.ts'
import { helpStyles, MAX_QUERY, SEARCH_LABEL } from './palette.ts'
import type { SearchEntry } from './search-entries.ts'

/** `total` also counts the matches that are left out of `results`. */
export type Search = { query: string; results: readonly SearchEntry[]; total: number }

export const searchPage = (search: Search, menu: Html, hasAsked: boolean): PageBody => ({
  title: 'Search',
  assets: ['more.css'],
  body: html`${helpStyles()}<h1 class="unseen">Search and menu</h1>
<div class="site-search"><form method="get" action="${paths.search()}" role="search">
<input class="input" name="q" type="search" value="${search.query}" maxlength="${MAX_QUERY}" aria-label="${SEARCH_LABEL}"
  placeholder="${SEARCH_LABEL}" autocomplete="off" autocapitalize="off" spellcheck="false">${button({ text: 'Search' })}</form>
${
  hasAsked
    ? html`<p role="status">${summaryOf(search)}</p>
<ul class="results">${search.results.map((entry) => html`<li>${result(entry)}</li>`)}</ul>`
    : ''
}</div>${menu}`,
})

export const searchText = (search: Search): string =>
  [summaryOf(search), ...search.results.map(lineOf)].join('\n')

const lineOf = ({ kind, title, href, action }: SearchEntry) =>
  `${kind.padEnd(8)} ${title}  ${action ? (action.whyNot ?? `POST ${action.url}`) : href}`

const summaryOf = ({ query, results, total }: Search): string => {
  if (!query)
    return 'Type a name, a number or a question. For an action, add a verb such as "restart".'
  if (total === 0) return 'Nothing matches. Try other words, or the number of a guest.'
  if (total > results.length) return `The first ${results.length} of ${total} results.`
  return total === 1 ? '1 result' : `${total} results`
}

const result = ({ kind, title, detail, href, action }: SearchEntry): Html => {
  const label = html`<span><b>${title}</b> <small>${action?.whyNot ?? detail}</small></span> <small>${kind}</small>`
  if (!action) return html`<a class="item" href="${href}">${label}</a>`
  return html`<form method="post" action="${action.url}"><input type="hidden" name="next" value="${href}"><button
  class="item"${action.whyNot ? ' disabled' : ''}>${label}</button></form>`
}
