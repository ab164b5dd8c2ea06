/** The error page: what went wrong, the next step, and links to similar pages. */

import { html } from 'hono/html'
import type { AppError, AppErrorKind } from '../lib/base/errors.ts'
import { paths } from '../lib/base/urls.ts'
import { linkButton } from './components/button.ts'
import { glyph, type StateSign } from './components/icons.ts'
import { shown } from './components/safe-text.ts'
import { describeRefusal, isToldByDetails } from './forms/outcome.ts'
import type { Html } from './layout.ts'

export type NearLink = { title: string; href: string }

const titles: Partial<Record<AppErrorKind, string>> = {
  'not-found': 'Not found',
  forbidden: 'Not allowed',
  unauthorized: 'Not logged in',
  invalid: 'Invalid request',
  conflict: 'Not now',
  halted: 'Stopped',
  busy: 'Busy',
  timeout: 'Timed out',
  unreachable: 'No answer',
  broken: 'Internal error',
}

/** Only our own errors have the sign of a failure. */
const signs: Partial<Record<AppErrorKind, StateSign>> = {
  'not-found': 'unknown',
  forbidden: 'unknown',
  unauthorized: 'unknown',
  invalid: 'attention',
  conflict: 'attention',
  busy: 'attention',
}

/** `code` = the HTTP status, for people who report the error. `back`: the page that led here. */
export const failurePage = (
  p: AppError,
  near: NearLink[],
  code: number,
  back: string = paths.hud(),
): { title: string; body: Html } => {
  const title = titles[p.kind] ?? 'Something went wrong'
  const details = Object.entries((!isToldByDetails(p) && p.details) || {}).filter(
    ([name]) => !['near', 'rule', 'field'].includes(name),
  )
  return {
    title,
    body: html`<div class="failure narrow">
<p class="code">${glyph(signs[p.kind] ?? 'failed')}<span class="fig">${code}</span></p>
<h1>${title}</h1>
<p class="lead">${describeRefusal(p)}</p>
${details.length === 0 ? '' : html`<dl class="pairs">${details.map(([k, v]) => html`<div><dt>${shown(k)}</dt><dd>${shown(v)}</dd></div>`)}</dl>`}
${near.length === 0 ? '' : html`<p>Did you mean:</p>\n<ul class="near">${near.map((l) => html`<li><a href="${l.href}">${l.title}</a></li>`)}</ul>`}
<p>${linkButton({ text: back === paths.hud() ? 'Go to the dashboard' : 'Go back', kind: 'primary', href: back })}</p>
</div>`,
  }
}
