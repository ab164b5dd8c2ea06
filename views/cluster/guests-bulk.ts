/** One action for several guests: the bar under the list, the card that asks, and the results. */

import { html } from 'hono/html'
import { count } from '../../lib/base/format.ts'
import { cut } from '../../lib/base/output/columns.ts'
import { paths } from '../../lib/base/urls.ts'
import type { ExecutorResult } from '../../lib/tools/types.ts'
import { button } from '../components/button.ts'
import { glyph, icon, type StateSign } from '../components/icons.ts'
import { panel } from '../components/panel.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { verbLabels } from '../panels/guest-menu.ts'
import { head, type PageBody, pairs } from './page-header.ts'

export const together = ['start', 'shutdown', 'reboot', 'backup', 'stop'] as const
export type Together = (typeof together)[number]

/** Most guests in one request. */
export const MOST_TOGETHER = 50

/** The form of the checkboxes in the rows. */
export const selectionBar = (): Html =>
  html`<form id="selection" method="post" action="${paths.guestsTogetherReview()}" data-most="${MOST_TOGETHER}" data-asks>
<p role="status">Selected guests</p>${together.map(verbButton)}
<button type="button" class="btn" id="select-page" hidden>Select page</button><button type="reset" class="btn">Clear</button></form>`

const verbButton = (verb: Together) =>
  html`<button class="btn${verb === 'stop' ? ' danger' : ''}" name="verb" value="${verb}">${icon(verbLabels[verb].icon)}${verbLabels[verb].text}</button>`

/** What the action would mean for one guest; `whyNot` leaves the guest out. */
export type PlannedBulkAction = {
  /** With its site: `berlin:303`. */
  vmid: string
  label: string
  whyNot?: string | undefined
  needsApproval?: boolean
}

const planWords = ({ whyNot, needsApproval }: PlannedBulkAction) => {
  if (whyNot) return `Left out: ${shown(whyNot)}`
  return needsApproval ? 'Needs its own approval' : 'Immediately'
}

const EFFECTS: Partial<Record<Together, string>> = {
  reboot: 'The services of each guest are down until it is back.',
  shutdown: 'Each guest stays off until you start it.',
  stop: 'Each guest loses its unsaved data, and stays off until you start it.',
}

/** Over the list of guests, the link only closes the dialog. */
const backButton = (text: string): Html =>
  html`<a class="btn" href="${paths.guests()}" data-close>${text}</a>`

/** One card for all selected guests. Nothing has run yet. */
export const reviewPage = (
  verb: Together,
  plan: readonly PlannedBulkAction[],
  now: number,
): PageBody => {
  const { text } = verbLabels[verb]
  const included = plan.filter(({ whyNot }) => !whyNot)
  const title = `${text}: ${count(included.length, 'guest')}`
  const body = html`<form class="stack" method="post" action="${paths.guestsTogether()}"><input type="hidden" name="verb" value="${verb}">
${included.map(({ vmid }) => html`<input type="hidden" name="vmid" value="${vmid}">`)}
${EFFECTS[verb] ? html`<p>${EFFECTS[verb]}</p>` : ''}${pairs(plan.map((one) => [cut(one.label, 24), planWords(one)]))}
<div class="steps">${included.length > 0 ? button({ text: title, kind: verb === 'stop' ? 'danger' : 'primary' }) : ''}
${backButton('Cancel')}</div></form>`
  return {
    title,
    body: html`${head([{ text: 'Guests', href: paths.guests() }, { text }], { title })}
<div class="columns"><div>${panel({ id: 'review', title: 'Confirm', state: 'fresh', now, limit: Infinity, body })}</div></div>`,
  }
}

export type TogetherResult = {
  site?: string | undefined
  /** With its site: `berlin:303`. */
  vmid: string
  label: string
  state: ExecutorResult['state']
  text: string
  next?: string | undefined
  approval?: number | undefined
  action?: number | undefined
}

const signs: Record<string, StateSign> = {
  done: 'proven',
  warnings: 'attention',
  running: 'working',
  'needs-approval': 'attention',
}

export const togetherPage = (
  verb: Together,
  results: readonly TogetherResult[],
  now: number,
): PageBody => ({
  title: verbLabels[verb].text,
  live: ['approvals'],
  assets: ['guest-list.css'],
  body: html`${head([{ text: 'Guests', href: paths.guests() }, { text: verbLabels[verb].text }], { title: `${verbLabels[verb].text}: ${count(results.length, 'guest')}` })}
${panel({
  id: 'results',
  title: 'Results',
  state: 'fresh',
  now,
  limit: Number.POSITIVE_INFINITY,
  body: html`<ul>${results.map(resultItem)}</ul>${backButton('Back to the guests')}`,
})}`,
})

const resultItem = (r: TogetherResult): Html =>
  html`<li>${glyph(signs[r.state] ?? 'failed')} <a href="${paths.guest(r.vmid)}">${r.label}</a>
<p>${r.text}${r.next && r.approval === undefined ? html` <span class="note">${r.next}</span>` : ''}</p>${
    r.approval === undefined
      ? ''
      : html`<form method="post" action="${paths.approvalOpen(r.approval)}" data-asks><button
  class="btn">Review<span class="unseen">: ${r.label}</span></button></form>`
  }</li>
`
