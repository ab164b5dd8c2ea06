/**
 * The card of an approval: what happens and what is lost, the buttons, and the rest folded.
 * Only the session that opened the card gets a form with a one-time code.
 */

import { html } from 'hono/html'
import type { Risk } from '../../lib/base/display-names.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Listing, PlanOption } from '../../lib/tools/define-tool.ts'
import type { Html } from '../layout.ts'
import { listingFigure, listingLines } from '../safety/listings.ts'
import { tierBadge, tierLabels } from './badge.ts'
import { type ButtonKind, button } from './button.ts'
import { check } from './field.ts'
import { glyph } from './icons.ts'
import { shown } from './safe-text.ts'

/** The contents of a card in every state, safe to show. */
export type CardFacts = {
  id: number
  /** The earlier request, whose plan has changed. */
  replaces?: number | undefined
  risk: Risk
  /** `Delete 100 Ubuntu-Desktop` */
  action: string
  /** `Delete permanently` */
  verb: string
  label: string
  /** Why it needs an approval, as a sentence. */
  why: string
  /** False if `why` would only repeat what is lost. */
  showsWhy: boolean
  /** The tool would not ask by itself: its target or a setting is the reason. */
  isRaised: boolean
  summary: string
  warnings: string[]
  /** Empty if the plan does not say. */
  goes: string
  /** Empty if the plan does not say. */
  stays: string
  checked: string[]
  /** The tool with its arguments, exactly. */
  exact: string
  /** The API calls or commands that will run. */
  calls: string[]
  showsCalls: boolean
  /** Differences and scripts. */
  listings: Listing[]
  expected: string | undefined
  undo: string | undefined
  by: string
  /** A person, or a machine. */
  kind: string
  isOfRunbook: boolean
  /** The requester's own words. */
  reason: string | undefined
  /** What has to be typed. */
  typed: string | undefined
  option?: PlanOption | undefined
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
  return html`<section class="approval" id="approval" data-risk="${f.risk}" aria-labelledby="approval-action"
  x-data="approval" x-bind:class="left === 0 ? 'over' : ''" data-typed="${f.typed ?? ''}" data-until="${a.until}" data-from="${a.now}">
${headOf(
  f,
  html`<span class="left-time" role="timer"><span class="fig" x-text="clock">${clock(seconds)}</span> left</span><svg class="time"
  aria-hidden="true"><rect class="track" width="100%" height="2"/><rect class="value" width="100%" height="2"
  x-bind:width="left / 1.2 + '%'"/></svg><span class="unseen" role="alert" x-text="left > 30 || left === 0 ? '' : '30 seconds are left to decide.'"></span>`,
)}
${rowsOf(f)}
<form method="post" action="${paths.approvalConfirm(f.id)}" autocomplete="off" x-ref="form" x-on:submit="send"><input type="hidden"
  name="nonce" value="${a.nonce}"><input type="hidden" name="hash" value="${a.hash}">${optionField(f)}${f.typed === undefined ? '' : typing(f.typed, a)}<button
  class="btn armed" id="approval-verb" x-bind:disabled="!isArmed()" x-bind:aria-busy="isSent">Approve: ${f.verb}</button><button
  class="btn refuse" formaction="${paths.approvalDeny(f.id)}" formnovalidate>Deny</button></form>
${againForm(f)}
${footOf(f)}
</section>`
}

/** A browser sends nothing for a checkbox without its tick, so a hidden field tells what the card showed. */
const optionField = ({ option }: CardFacts): Html | '' =>
  option
    ? html`<input type="hidden" name="optionWas" value="${option.isOn ? 'on' : 'off'}">${check({
        id: 'approval-option',
        name: 'option',
        label: option.text,
        checked: option.isOn,
      })}`
    : ''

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
  mayDeny?: boolean | undefined
  /** Why the last attempt failed, and what was typed in it. */
  fault?: { message: string; typed?: string | undefined } | undefined
}

const leftToOthers = ({ id }: CardFacts, { mayDeny }: Closed): Html =>
  mayDeny
    ? html`<p class="note">This waits for an admin, because only that role can approve it.</p><form method="post" action="${paths.approvalDeny(id)}"><button class="btn refuse">Deny</button></form>`
    : html`<p
  class="note">Only a person who may act can approve it: logged in with the browser, or on the host with <code>jarvis approvals approve ${id}</code>.</p>`

export const closedCard = (f: CardFacts, c: Closed): Html =>
  html`<section class="approval" id="approval" data-risk="${f.risk}" aria-labelledby="approval-action">
${headOf(f, '')}
${faultOf(c.fault)}
${rowsOf(f)}
${c.may ? deciding(f, c.fault?.typed) : leftToOthers(f, c)}
${footOf(f, `. Expires ${c.until}.`)}
</section>`

/** The checkbox of the plan, and the field for what has to be typed. */
export const decisionFields = (f: CardFacts, typed: string | undefined): Html =>
  html`${optionField(f)}${
    f.typed === undefined
      ? ''
      : html`<label for="approval-typed">Type <b class="fig">${f.typed}</b></label><input class="input mono"
  id="approval-typed" name="typed" inputmode="numeric" required value="${typed ?? ''}">`
  }`

const deciding = (f: CardFacts, typed: string | undefined): Html =>
  html`<form method="post" action="${paths.approvalApprove(f.id)}" autocomplete="off">${decisionFields(f, typed)}<button class="btn armed" id="approval-verb">Approve: ${f.verb}</button><button class="btn refuse"
  formaction="${paths.approvalDeny(f.id)}" formnovalidate>Deny</button></form>`

export const faultOf = (fault: Closed['fault']): Html | '' =>
  fault ? html`<p class="fault" role="alert">${glyph('attention')}${fault.message}</p>` : ''

/** A decided request: grey, with its outcome. */
export const overCard = (f: CardFacts, outcome: Html, fault?: Closed['fault']): Html =>
  html`<section class="approval over" id="approval" data-risk="${f.risk}" aria-labelledby="approval-action">
${headOf(f, '')}
${faultOf(fault)}${outcome}
${rowsOf({ ...f, showsWhy: false })}
${footOf(f)}
</section>`

const headOf = (f: CardFacts, right: Html | ''): Html =>
  html`<header>${tierBadge(f.risk)}<strong class="name" id="approval-action">${f.action}</strong>${right}</header>`

type Row = [label: string, text: string]

const filled = (rows: Row[]): Row[] => rows.filter(([, text]) => text)

export type Effects = Pick<
  CardFacts,
  'summary' | 'goes' | 'warnings' | 'why' | 'showsWhy' | 'typed' | 'undo'
>

/** The way back matters most where the target has to be typed. */
const effectRows = (f: Effects): Row[] =>
  filled([
    ['Expected', f.summary],
    ['Impact', f.goes === 'Nothing' ? '' : f.goes],
    ['Undo', f.typed === undefined ? '' : (f.undo ?? '')],
  ])

const detailRows = (f: CardFacts): Row[] =>
  filled([
    ['Preserved', f.stays],
    ['Pre-checks', f.checked.join('; ')],
    ['Undo', f.typed === undefined ? (f.undo ?? '') : ''],
  ])

export const withStop = (text: string): string => (/[.!?…]$/.test(text) ? text : `${text}.`)

const pair = ([label, text]: [string, Html | string]): Html =>
  html`<div><dt>${label}</dt><dd>${text}</dd></div>`

export const effectsOf = (f: Effects): Html =>
  html`<dl>${effectRows(f).map(([label, text]) => pair([label, withStop(text)]))}</dl>${warningsOf(f)}${f.showsWhy ? whyOf(f) : ''}`

export const warningsOf = ({ warnings }: Effects): Html[] =>
  warnings.map((warning) => html`<p class="warning">${glyph('attention')}${withStop(warning)}</p>`)

const whyOf = ({ why }: Effects): Html => html`<p class="why-asked">${why}</p>`

export const callsOf = ({ calls }: CardFacts): Html | '' =>
  calls.length > 0 ? pair(['Runs', html`${calls.map((call) => html`<code>${call}</code> `)}`]) : ''

const leading = (f: CardFacts): Listing[] => f.listings.filter(({ why }) => why)
const trailing = (f: CardFacts): Listing[] => f.listings.filter(({ why }) => !why)

const describeNewPlan = ({ replaces }: CardFacts): string =>
  `The plan has changed since request ${replaces}. This is the new plan.`

export const newPlanOf = (f: CardFacts): Html | '' =>
  f.replaces === undefined ? '' : faultOf({ message: describeNewPlan(f) })

const rowsOf = (f: CardFacts): Html => {
  const calls = f.showsCalls ? html`<dl>${callsOf(f)}</dl>` : ''
  const listings = trailing(f).filter(({ isDetail }) => !isDetail)
  return html`${newPlanOf(f)}${leading(f).map(listingFigure)}${effectsOf(f)}${calls}${listings.map(listingFigure)}`
}

export const detailsOf = (f: CardFacts): Html => {
  const listings = trailing(f).filter(({ isDetail }) => isDetail)
  return html`<details class="technical"><summary>Details</summary>
${f.showsWhy ? '' : whyOf(f)}${listings.map(listingFigure)}
<dl>${detailRows(f).map(pair)}${f.showsCalls ? '' : callsOf(f)}${pair(['Request', html`<code>${f.exact}</code>`])}</dl>
<p class="note">Jarvis repeats the pre-checks first. If the plan has changed, nothing runs.</p></details>`
}

const requesterOf = ({ by, kind }: CardFacts): string =>
  `Requested by ${shown(by)}${kind === 'person' ? '' : ' (automation)'}`

/** With a person's click and in a repair, Jarvis writes the reason. */
const captionOf = ({ kind, isOfRunbook }: CardFacts): string =>
  kind === 'person' || isOfRunbook ? 'Reason' : "The requester's own words, not verified"

/** The reason comes last and as a quotation: the words of a machine are not verified. */
const footOf = (f: CardFacts, expiry = ''): Html =>
  html`${detailsOf(f)}<footer><p class="note">${requesterOf(f)}${expiry}</p>${
    f.reason
      ? html`<figure
  class="their-words"><figcaption>${captionOf(f)}:</figcaption><blockquote>${f.reason}</blockquote></figure>`
      : ''
  }</footer>`

export const nameApprovers = (isForAdmins: boolean): string =>
  `${isForAdmins ? 'Only an admin' : 'An operator or an admin'} can approve this.`

/** Other roles read this in place of a button that is for admins. `roles.css` reveals it. */
export const adminsOnlyNote = (isForAdmins: boolean): Html | '' =>
  isForAdmins ? html` <span data-not-admin hidden>${nameApprovers(true)}</span>` : ''

/** Both submit the form around them. `next`: the page to which Deny returns. */
export const decisionButtons = (
  { id, isForAdmins }: { id: number; isForAdmins: boolean },
  next: string,
  kind: ButtonKind = 'primary',
): Html =>
  html`${button({ text: 'Approve…', kind, isForAdmins })}<button class="btn refuse" formaction="${paths.approvalDeny(id)}" name="next" value="${next}">Deny</button>${adminsOnlyNote(isForAdmins)}`

/** `1:33` */
const clock = (seconds: number) =>
  `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')}`

/** The same for a terminal. */
export const cardLines = (f: CardFacts): string[] => [
  `${tierLabels[f.risk]}  ${f.action}`,
  `  ${f.why}`,
  ...(f.replaces === undefined ? [] : [`  ${describeNewPlan(f)}`]),
  ...leading(f).flatMap(listingLines),
  ...[
    ...effectRows(f),
    ...f.warnings.map((warning) => ['Warning', warning] as const),
    ...detailRows(f),
    ...f.calls.map((call) => ['Runs', call] as const),
  ].map(([label, text]) => `  ${label.padEnd(10)}  ${text}`),
  ...trailing(f).flatMap(listingLines),
  `  ${requesterOf(f)}: ${f.exact}`,
  ...(f.reason ? [`  ${captionOf(f)}: "${f.reason}"`] : []),
]
