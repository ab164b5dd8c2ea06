/** Buttons. A disabled button shows its reason; a running action shows since when. */
import { createHash } from 'node:crypto'
import { html } from 'hono/html'
import { age } from '../../lib/base/format.ts'
import type { Html } from '../layout.ts'
import { glyph, type Icon, icon } from './icons.ts'

export type ButtonKind = 'plain' | 'primary' | 'danger' | 'armed'

export type Button = {
  text: string
  kind?: ButtonKind | undefined
  icon?: Icon | undefined
  /** Shown after the text, a tier for instance. */
  after?: Html | undefined
  /** What the form sends. */
  name?: string | undefined
  value?: string | undefined
  id?: string | undefined
  /** The attribute that names its popover. */
  opens?: Html | '' | undefined
  /** Its form may lead to a question or start work, which a dialog then shows in place. Default: its text ends with an ellipsis. */
  asks?: boolean | undefined
  /** Hides it from other roles, also in a panel that is drawn once for all readers. */
  isForAdmins?: boolean | undefined
  /** What a button that deletes asks first, such as `Revoke the token ci?`. */
  confirm?: string | undefined
  /** The address to which it sends its form, if that is not the form's own. */
  action?: string | undefined
  /** For readers, where the words alone are not enough: `Restart 303 homeassistant`. */
  label?: string | undefined
}

const classes = (kind: ButtonKind = 'plain') => (kind === 'plain' ? 'btn' : `btn ${kind}`)

const attributes = (b: Button) =>
  html`${b.opens}${b.action ? html` formaction="${b.action}"` : ''}${b.id ? html` id="${b.id}"` : ''}${b.name ? html` name="${b.name}"` : ''}${
    b.value === undefined ? '' : html` value="${b.value}"`
  }${b.label ? html` aria-label="${b.label}"` : ''}${(b.asks ?? b.text.endsWith('…')) ? html` data-asks` : ''}${b.isForAdmins ? html` data-admin` : ''}`

const words = (b: Button) => html`${b.icon ? icon(b.icon) : ''}${b.text}${b.after ?? ''}`

/** A popover opens without JavaScript. Two objects may have one name, so the id also comes from `action`. */
const confirming = ({ confirm, ...b }: Button): Html => {
  const id = `confirm-${createHash('sha1').update(`${confirm} ${b.action} ${b.value}`).digest('hex').slice(0, 10)}`
  const opener = html`<button class="${classes(b.kind)}" type="button" popovertarget="${id}"${b.label ? html` aria-label="${b.label}"` : ''}>${words(b)}</button>`
  return html`${opener}<div id="${id}" class="confirm" popover><p><strong>${confirm}</strong></p>${button({ ...b, kind: 'danger', label: undefined })}<button
  class="btn" type="button" popovertarget="${id}" popovertargetaction="hide">Cancel</button></div>`
}

export const button = (b: Button): Html =>
  b.confirm
    ? confirming(b)
    : html`<button class="${classes(b.kind)}"${attributes(b)}>${words(b)}</button>`

/** A link that looks like a button. */
export const linkButton = (b: Button & { href: string }): Html =>
  html`<a class="${classes(b.kind)}" href="${b.href}">${words(b)}</a>`

/** A running action: `Restarting, 3 s`. */
export const busy = (text: string): Html =>
  html`<button class="btn busy" disabled aria-busy="true">${glyph('working')}${text}</button>`

/** Shown, disabled, and why; `id` ties the reason to the button. */
export const reasoned = (b: Button & { id: string; reason: string }): Html =>
  html`<button class="${classes(b.kind)}"${attributes(b)} disabled aria-describedby="${b.id}-why">${words(b)}</button> <span
  class="reason" id="${b.id}-why">${b.reason}</span>`

/** An icon alone, in a row; `label` is its name and its tooltip. With a reason it is disabled. */
export const iconButton = (
  name: Icon,
  label: string,
  more: { name?: string; value?: string; asks?: boolean; reason?: string | undefined } = {},
): Html => {
  const title = more.reason ? `${label}: ${more.reason}` : label
  return html`<button class="tool"${more.name ? html` name="${more.name}"` : ''}${more.value === undefined ? '' : html` value="${more.value}"`}
  title="${title}" aria-label="${title}"${more.asks ? html` data-asks` : ''}${more.reason ? html` disabled` : ''}>${icon(name)}</button>`
}

export type StopButton = {
  /** URL of the form: stop, or release STOP. */
  action: string
  /** The viewer may press it. */
  may?: boolean
  /** Lets a script press it without cookies. */
  proof?: string | undefined
  /** Where releasing it leads, if the page cannot be opened again. */
  next?: string | undefined
  /** By whom and since when all is stopped, milliseconds since 1970; undefined = not stopped. */
  pressed?: { by: string; at: number; now: number } | undefined
}

/** The kill switch: same place and same word on every page. Only its release asks. */
export const stopSwitch = ({ action, may = true, proof, next, pressed }: StopButton): Html => {
  const word = html`${glyph('failed')}STOP`
  if (!pressed && !may)
    return html`<p class="stop"><button class="btn danger" disabled title="You have read-only access.">${word}</button></p>`
  if (!pressed)
    return html`<form class="stop" method="post" action="${action}"${proof ? html` data-proof="${proof}"` : ''}><button class="btn danger">${word}</button></form>`
  const { by, at, now } = pressed
  const back = next ? html`<input type="hidden" name="next" value="${next}">` : ''
  // A popover opens without JavaScript, and the second half of a double click on STOP can only open it.
  const release = html`<button class="btn" type="button" popovertarget="release-stop">Release STOP</button><form
  id="release-stop" class="confirm" popover method="post" action="${action}">${back}<p><strong>Release STOP?</strong> Jarvis may then make changes again, including the repairs that are due.</p><button
  class="btn primary">Release</button><button class="btn" type="button" popovertarget="release-stop">Cancel</button></form>`
  return html`<div class="stop pressed"><p class="halted" role="status"
  title="by ${by}">${icon('pause')}STOPPED <span class="fig" data-since="${at}">${age(at, now)}</span></p>${may ? release : ''}</div>`
}
