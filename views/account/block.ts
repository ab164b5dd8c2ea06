/** Parts of the settings tabs: a block, a button that ends something, a time. */
import { html } from 'hono/html'
import { age, dateTime } from '../../lib/base/format.ts'
import { button } from '../components/button.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

/** A block of the settings. Settings do not age, so it has no lit edge. */
export const block = (id: string, title: string, body: Html): Html =>
  html`<section class="panel ${id}" aria-labelledby="${id}-title"><header><h2 id="${id}-title">${title}</h2></header><div class="body">
${body}
</div></section>`

/** Copies the secret of its page, which needs the asset copy.js. */
export const COPY_BUTTON = html`<p hidden><button class="btn" type="button" data-copy=".secret code">Copy</button> <span role="status"></span></p>`

export const ending = (action: string, word: string, what: string): Html => {
  const label = `${word} ${shown(what)}`
  return html`<form method="post" action="${action}">${button({ text: word, label, action, confirm: `${label}?` })}</form>`
}

/** `3 min ago`, or the date where it is still to come. */
export const moment = (at: number, { now, timeZone }: { now: number; timeZone: string }): Html =>
  html`<time datetime="${new Date(at).toISOString()}" title="${dateTime(at, timeZone)}">${at > now ? dateTime(at, timeZone) : `${age(at, now)} ago`}</time>`

/** Changes that a stolen session must not make ask for the password of the person who is logged in. */
export const ownPasswordField = (id: string, account: string): Html =>
  html`<input type="hidden" name="username" value="${account}" autocomplete="username">
<div class="field mono"><label for="${id}">Confirm with your Jarvis password</label><input id="${id}" name="password" type="password"
  autocomplete="current-password"></div>`
