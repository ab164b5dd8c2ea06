/** The dialog that Ctrl+K opens. As a template, it loads its script and styles on first use. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import { icon } from '../components/icons.ts'
import type { Html } from '../layout.ts'

/** Characters. */
export const MAX_QUERY = 200
export const SEARCH_LABEL = 'Find a page, setting, guest or action'

/** The styles of search, legend and tour, which most pages do not need. */
export const helpStyles = (): Html =>
  html`<link rel="stylesheet" href="${paths.asset('help.css')}">`

export const palette =
  (): Html => html`<a class="tool" href="${paths.search()}" aria-label="Search" title="Search (Ctrl+K)"
  x-on:click="search">${icon('search')}</a><template x-ref="palette"><dialog class="palette" aria-label="Search" closedby="any"
  data-script="${paths.asset('palette.js')}" data-url="${paths.search()}">${helpStyles()}
<input class="input" maxlength="${MAX_QUERY}" aria-label="${SEARCH_LABEL}" placeholder="${SEARCH_LABEL}" autocomplete="off" spellcheck="false">
<p role="status">Searching…</p><ul class="results"></ul>
<small>Arrow keys choose, Enter opens, Esc closes.</small></dialog></template>`
