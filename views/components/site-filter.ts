import { html } from 'hono/html'
import type { Html } from '../layout.ts'
import { shown } from './safe-text.ts'

export type SiteFilter = {
  /** The id of the chosen site; undefined = all. */
  chosen: string | undefined
  sites: readonly { id: string; name: string }[]
}

/** Links that show the same page for one site. */
export const siteFilter = ({ chosen, sites }: SiteFilter, here: string): Html => {
  const link = (id: string | undefined, text: string): Html =>
    html`<a class="btn" href="${here}${id ? `?site=${id}` : ''}" aria-current="${String(id === chosen)}">${text}</a>`
  return html`<nav class="site-filter" aria-label="Sites">${link(undefined, 'All sites')}${sites.map(({ id, name }) => link(id, shown(name)))}</nav>\n`
}

/** Keeps the chosen site in a search form. */
export const siteInput = (site: string | undefined): Html | '' =>
  site ? html`<input type="hidden" name="site" value="${site}">` : ''
