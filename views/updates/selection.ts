/** Which rows of `/updates` are shown and selected: the pages of guests, and "Select all". */
import { html } from 'hono/html'
import { DEFAULT_SITE, type SiteId } from '../../lib/base/sites.ts'
import { MOST_UPDATED } from '../../lib/base/tools/limits.ts'
import { paths } from '../../lib/base/urls.ts'
import { linkButton } from '../components/button.ts'
import type { Html } from '../layout.ts'
import { pageOf } from '../panels/guests-search.ts'

export type UpdateFormName = 'guests' | 'nodes'

export type UpdateSelectionView = {
  /** The value of `?site=`. */
  chosenSite?: string | undefined
  page?: number | undefined
  /** The table in which every row is selected. */
  all?: { site: SiteId; form: UpdateFormName } | undefined
}

export const anchorOf = (site: SiteId, form: UpdateFormName): string =>
  `all-${form}-${site ?? DEFAULT_SITE}`

/** A page has as many guests as one update can take. */
export const guestsOnPage = <Guest>(guests: readonly Guest[], { page }: UpdateSelectionView) =>
  pageOf(guests, page, MOST_UPDATED)

export const pageWith = (guests: readonly { vmid: number }[], vmid: number): number => {
  const index = guests.findIndex((guest) => guest.vmid === vmid)
  return Math.floor(Math.max(0, index) / MOST_UPDATED) + 1
}

export const guestPager = (
  site: SiteId,
  guests: readonly unknown[],
  m: UpdateSelectionView,
): Html | '' => {
  if (guests.length <= MOST_UPDATED) return ''
  const { page, rows } = guestsOnPage(guests, m)
  const before = (page - 1) * MOST_UPDATED
  const last = before + rows.length
  const link = (text: string, to: number) =>
    linkButton({
      text,
      href: `${paths.updatesAt({ site: site ?? DEFAULT_SITE, page: to })}#${anchorOf(site, 'guests')}`,
    })
  const previous = page > 1 ? link('Previous', page - 1) : ''
  const next = last < guests.length ? link('Next', page + 1) : ''
  return html`<div class="steps"><span>${before + 1} to ${last} of ${guests.length}</span>${previous}${next}</div>`
}

export const selectAll = (site: SiteId, form: UpdateFormName, m: UpdateSelectionView): Html => {
  const { chosenSite, page, all } = m
  if (all?.site === site && all?.form === form)
    return linkButton({ text: 'Select none', href: paths.updatesAt({ site: chosenSite, page }) })
  return linkButton({
    text: 'Select all',
    label: `Select all ${form}`,
    href: `${paths.updatesAt({ all: form, cluster: site, site: chosenSite, page })}#${anchorOf(site, form)}`,
  })
}
