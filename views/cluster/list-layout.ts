/** A long list with its filters and summaries at its side. Pages that use it need lists.css. */
import { html } from 'hono/html'
import { meter } from '../components/meter.ts'
import type { Html } from '../layout.ts'

type ListLayout = { filters: Html; isFiltered: boolean; list: Html; aside: Html | '' }

/** Narrow screens fold the filters while no filter is set, so that the first rows are in view. */
export const listLayout = ({ filters, isFiltered, list, aside }: ListLayout): Html =>
  html`<div class="list-layout">
<details class="filter-box"${isFiltered ? ' open' : ''}><summary>Filters</summary>${filters}</details>
<div class="list-rows">${list}</div>
<div>${aside}</div>
</div>`

const MAX_GROUPS = 6

/** The most frequent values among the listed rows; `link` leads to the rows with one value. */
export const tally = (
  title: string,
  values: readonly string[],
  link: (value: string) => { text: string; href: string },
): Html | '' => {
  const counts = new Map<string, number>()
  for (const value of values) counts.set(value, (counts.get(value) ?? 0) + 1)
  if (counts.size < 2) return ''
  const rows = [...counts]
    .sort(([, a], [, b]) => b - a)
    .slice(0, MAX_GROUPS)
    .map(([value, count]) => {
      const { text, href } = link(value)
      const share = meter({ value: count / values.length, size: 'small' })
      return html`<li><a href="${href}">${text}</a>${share}<span class="fig">${count}</span></li>`
    })
  return html`<section class="panel"><header><h2>${title}</h2><p class="count">on this page</p></header>
<ul class="body tally">${rows}</ul></section>`
}
