/** Logins that were made on the command line without a password: every page shows them. */
import { html } from 'hono/html'
import { duration } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import { button } from '../components/button.ts'
import { glyph } from '../components/icons.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

export type UnconfirmedLine = {
  account: string
  accountId: number
  /** The account is new, or it has a new password besides the old one. */
  what: 'account' | 'password'
  /** Milliseconds since 1970. */
  madeAt: number
  /** Milliseconds until it may approve. */
  leftMs: number
}

/** One of them for a viewer: it is their own, or they may refuse and confirm it. */
export type UnconfirmedBanner = UnconfirmedLine & { isOwn: boolean; may: boolean }

export const unconfirmedWords = ({ account, what, leftMs }: UnconfirmedLine): string => {
  const left = duration(leftMs / 1000)
  return what === 'account'
    ? `The account ${shown(account)} was created on the command line without a password. It can approve requests in ${left}.`
    : `${shown(account)} got a new password on the command line, without the old one. It replaces the old one in ${left}.`
}

export const unconfirmedBanner = (b: UnconfirmedBanner): Html =>
  html`<div class="banner waits" role="status">${glyph('attention')}<p>${
    b.isOwn
      ? `This login is not confirmed yet. You can view and run actions now, and approve requests in ${duration(b.leftMs / 1000)}. A person who is logged in elsewhere can confirm it.`
      : unconfirmedWords(b)
  }</p>${
    b.may
      ? html`<form method="post" action="${paths.userAction(b.accountId, 'refuse')}">${button({ text: 'Deny', kind: 'danger' })}</form><a
  href="${paths.users()}">It was me</a>`
      : ''
  }</div>`
