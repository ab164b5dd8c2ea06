/**
 * Without JavaScript, a live page reloads. A browser cannot put that off while somebody types, so the
 * page shows its fields only after the reloading has been paused.
 */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { Html } from '../layout.ts'

export const USUAL_RELOAD_S = 20

export type Reloading = {
  seconds: number
  path: string
  /** The query of the page, which says whether the reloading is paused. */
  query: string
  /** When the page was drawn, as `23:19`. */
  clock: string
}

const isPaused = ({ query }: Reloading): boolean =>
  new URLSearchParams(query).get('reload') === 'off'

const addressOf = ({ path, query }: Reloading, pauses: boolean): string => {
  const params = new URLSearchParams(query)
  if (pauses) params.set('reload', 'off')
  else params.delete('reload')
  return params.size > 0 ? `${path}?${params}` : path
}

/** The refresh names the address, because a browser would only scroll to the fragment of its own. */
export const reloadingHead = (page: Reloading): Html | '' =>
  isPaused(page)
    ? ''
    : html`<noscript><meta http-equiv="refresh" content="${page.seconds}; url=${addressOf(page, false)}"><link rel="stylesheet" href="${paths.asset('reloading.css')}"></noscript>\n`

export const reloadingNote = (page: Reloading): Html =>
  html`<noscript><p class="page-note">This page is from ${page.clock}${
    isPaused(page)
      ? html`, and is paused. <a href="${addressOf(page, false)}">Resume reloading</a>`
      : html`, and reloads every ${page.seconds} seconds. <a href="${addressOf(page, true)}">Pause to read or type</a>`
  }</p></noscript>`
