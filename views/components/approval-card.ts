/**
 * The card of an approval: what is lost, what stays, what was checked, what will run, and last the
 * requester's own words. Only the session that opened the card gets a form with a one-time code.
 */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { Listing } from '../../lib/tools/define-tool.ts'
import type { Html } from '../layout.ts'
import { listingFigure, listingLines } from '../safety/listings.ts'
import { type TierName, tierBadge, tierLabels } from './badge.ts'
import { button } from './button.ts'
import { glyph } from './icons.ts'
import { shown } from './safe-text.ts'

/** The contents of a card in every state, safe to show. */
export type CardFacts = {
  id: number
  /** The earlier request, whose plan has changed. */
  replaces?: number | undefined
  tier: TierName
  /** `Delete 100 Ubuntu-Desktop` */
  action: string
  /** `Delete permanently` */
  verb: string
  label: string
  /** Why it needs an approval, as a sentence. */
  why: string
  /** Empty if the plan does not say. */
  goes: string
  /** Empty if the plan does not say. */
  stays: string
  checked: string[]
  /** The tool with its arguments, exactly. */
  exact: string
  /** The API calls or commands that will run. */
  calls: string[]
  /** Differences and scripts. */
  listings: Listing[]
  expected: string | undefined
  undo: string | undefined
  by: string
  /** A person, or a machine. */
  kind: string
  /** The requester's own words. */
  reason: string | undefined
  /** What has to be typed. */
  typed: string | undefined
}

/** Only in the answer to the POST that opened it. */
export type Arming = {
  nonce: string
  hash: string
  now: number
  /** When the two minutes are over. */
  until: number
  /** What was typed already. */
  given?: string | undefined
  /** What is wrong with it. */
  mistake?: string | undefined
}

export const armedCard = (f: CardFacts, a: Arming): Html => {
  const seconds = Math.max(0, Math.ceil((a.until - a.now) / 1000))
  return html`<section class="approval" id="approval" data-tier="${f.tier}" aria-labelledby="approval-action"
  x-data="approval" x-bind:class="left === 0 ? 'over' : ''" data-typed="${f.typed ?? ''}" data-until="${a.until}" data-from="${a.now}">
${headOf(
  f,
  html`<span class="left-time" role="timer"><span class="fig" x-text="clock">${clock(seconds)}</span> left</span><svg class="time"
  aria-hidden="true"><rect class="track" width="100%" height="2"/><rect class="value" width="100%" height="2"
  x-bind:width="left / 1.2 + '%'"/></svg><span class="unseen" role="alert" x-text="left > 30 || left === 0 ? '' : '30 seconds are left to decide.'"></span>`,
)}
${whyOf(f)}${rowsOf(f)}
<form method="post" action="${paths.approvalConfirm(f.id)}" autocomplete="off" x-ref="form" x-on:submit="send"><input type="hidden"
  name="nonce" value="${a.nonce}"><input type="hidden" name="hash" value="${a.hash}">${f.typed === undefined ? '' : typing(f.typed, a)}<button
  class="btn armed" id="approval-verb" x-bind:disabled="!isArmed()" x-bind:aria-busy="isSent">Approve: ${f.verb}</button><button
  class="btn refuse" formaction="${paths.approvalDeny(f.id)}" formnovalidate>Deny</button></form>
<p class="note" x-bind:hidden="left === 0">You have two minutes to confirm. It works once, in this session only.</p>
${againForm(f)}
${asksOf(f)}
</section>`
}

const typing = (typed: string, { given, mistake }: Arming): Html =>
  html`<label for="approval-typed">Type <b class="fig">${typed}</b></label><input class="input mono" id="approval-typed"
  name="typed" x-ref="typed" x-model="typed" inputmode="numeric" autocomplete="off" value="${given ?? ''}"${mistake ? html` aria-invalid="true"` : ''}
  aria-describedby="approval-why"><p class="reason" id="approval-why"
  x-bind:hidden="isArmed()"${mistake ? ' role="alert"' : ''}>${mistake ? html`${glyph('attention')}${mistake}` : `Type ${typed} to confirm.`}</p>`

/** Shown when the two minutes are over; it keeps what was typed. */
const againForm = (f: CardFacts): Html =>
  html`<form class="again" method="post" action="${paths.approvalOpen(f.id)}" hidden x-ref="again"
  x-bind:hidden="left > 0"><input type="hidden" name="typed" x-bind:value="typed"><p
  role="status">The time to confirm has run out. ${stillThere(f)}</p>${button({ text: 'Review again', kind: 'primary' })}</form>`

/** Says that nothing was changed. */
export const stillThere = ({ label, typed }: Pick<CardFacts, 'label' | 'typed'>) =>
  typed === undefined ? `${label} was not changed.` : `${label} is still there.`

export type Closed = {
  /** `until 2026-11-27 14:31:05` */
  until: string
  /** The viewer may open it. */
  may: boolean
  /** Why the last attempt failed, and what was typed in it. */
  fault?: { message: string; typed?: string | undefined } | undefined
}

export const closedCard = (f: CardFacts, c: Closed): Html =>
  html`<section class="approval" id="approval" data-tier="${f.tier}" aria-labelledby="approval-action">
${headOf(f, html`<span class="left-time">Expires ${c.until}</span>`)}
${faultOf(c.fault)}
${whyOf(f)}${rowsOf(f)}
${
  c.may
    ? deciding(f, c.fault?.typed)
    : html`<p
  class="note">Only a person can approve it: logged in with the browser, or on the host with <code>./jarvis approvals approve ${f.id}</code>.</p>`
}
${asksOf(f)}
</section>`

const deciding = (f: CardFacts, typed: string | undefined): Html =>
  html`<form method="post" action="${paths.approvalApprove(f.id)}" autocomplete="off">${
    f.typed === undefined
      ? ''
      : html`<label for="approval-typed">Type <b class="fig">${f.typed}</b></label><input class="input mono"
  id="approval-typed" name="typed" inputmode="numeric" required value="${typed ?? ''}">`
  }<button class="btn armed" id="approval-verb">Approve: ${f.verb}</button><button class="btn refuse"
  formaction="${paths.approvalDeny(f.id)}" formnovalidate>Deny</button></form>
<p class="note">Jarvis repeats the pre-checks first. If the plan has changed, nothing runs.</p>`

export const whyOf = ({ why }: Pick<CardFacts, 'why'>): Html =>
  html`<p class="why-asked">${why}</p>`

const faultOf = (fault: Closed['fault']): Html | '' =>
  fault ? html`<p class="fault" role="alert">${glyph('attention')}${fault.message}</p>` : ''

/** A decided request: grey, with its outcome. */
export const overCard = (f: CardFacts, outcome: Html, fault?: Closed['fault']): Html =>
  html`<section class="approval over" id="approval" data-tier="${f.tier}" aria-labelledby="approval-action">
${headOf(f, '')}
${faultOf(fault)}${outcome}
${rowsOf(f)}
${asksOf(f)}
</section>`

const headOf = (f: CardFacts, right: Html | ''): Html =>
  html`<header>${tierBadge(f.tier)}<strong class="name" id="approval-action">${f.action}</strong>${right}</header>`

const leading = (f: CardFacts): Listing[] => f.listings.filter(({ why }) => why)
const trailing = (f: CardFacts): Listing[] => f.listings.filter(({ why }) => !why)

export type Effects = Pick<CardFacts, 'goes' | 'stays' | 'checked' | 'expected'>

/** Without a known impact, the expected result stands in its place. */
export const effectRows = (f: Effects): [label: string, text: string][] =>
  Object.entries({
    ...(f.goes ? { Impact: f.goes } : { Expected: f.expected ?? 'Unknown' }),
    Preserved: f.stays,
    'Pre-checks': f.checked.join('; '),
  }).filter(([, text]) => text)

const newPlanOf = ({ replaces }: CardFacts): string =>
  `The plan has changed since request ${replaces}. This is the new plan.`

const rowsOf = (f: CardFacts): Html =>
  html`${f.replaces === undefined ? '' : faultOf({ message: newPlanOf(f) })}${f.typed === undefined ? '' : html`<p class="grave">This cannot be undone. You have to confirm it yourself.</p>`}${leading(f).map(listingFigure)}<dl>${[
    ...effectRows(f),
    ...(f.undo ? [['Undo', f.undo]] : []),
  ].map(
    ([what, is]) => html`<div><dt>${what}</dt><dd>${is}</dd></div>`,
  )}</dl>${trailing(f).map(listingFigure)}${detailsOf(f)}`

const API_CALL = /^(?:GET|POST|PUT|DELETE) \//

/** Only API calls are folded away: a command has to be read before it is approved. */
const detailsOf = ({ calls, exact }: CardFacts): Html => {
  const isFolded = calls.length > 0 && calls.every((call) => API_CALL.test(call))
  return html`<details class="technical"${isFolded ? '' : ' open'}><summary>Technical details</summary><dl>${
    calls.length > 0
      ? html`<div><dt>Runs</dt><dd>${calls.map((call) => html`<code>${call}</code> `)}</dd></div>`
      : ''
  }<div><dt>Request</dt><dd><code>${exact}</code></dd></div></dl></details>`
}

const requesterOf = ({ by, kind }: CardFacts): string =>
  `Requested by ${shown(by)}${kind === 'person' ? '' : ' (automation)'}`

/** With a person's click, Jarvis writes the reason. */
const captionOf = ({ kind }: CardFacts): string =>
  kind === 'person' ? 'Reason' : "The requester's own words, not verified"

/** Last and marked as a quotation: the words of a machine are not verified. */
const asksOf = (f: CardFacts): Html =>
  html`<footer><p class="note">${requesterOf(f)}</p>${
    f.reason
      ? html`<figure
  class="their-words"><figcaption>${captionOf(f)}:</figcaption><blockquote>${f.reason}</blockquote></figure>`
      : ''
  }</footer>`

/** Submits the form around it. `next`: the page to return to. */
export const denyButton = (id: number, next: string): Html =>
  html`<button class="btn refuse" formaction="${paths.approvalDeny(id)}" name="next" value="${next}">Deny</button>`

/** `1:33` */
const clock = (seconds: number) =>
  `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')}`

/** The same for a terminal. */
export const cardLines = (f: CardFacts): string[] => [
  `${tierLabels[f.tier]}  ${f.action}`,
  `  ${f.why}`,
  ...(f.replaces === undefined ? [] : [`  ${newPlanOf(f)}`]),
  ...(f.typed === undefined ? [] : ['  This cannot be undone. You have to confirm it yourself.']),
  ...leading(f).flatMap(listingLines),
  ...[
    ...effectRows(f),
    ...f.calls.map((call) => ['Runs', call] as const),
    ...(f.undo ? [['Undo', f.undo] as const] : []),
  ].map(([label, text]) => `  ${label.padEnd(10)}  ${text}`),
  ...trailing(f).flatMap(listingLines),
  `  ${requesterOf(f)}: ${f.exact}`,
  ...(f.reason ? [`  ${captionOf(f)}: "${f.reason}"`] : []),
]
