/** The part of a Telegram channel in which people pair their accounts with its bot. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { QrCode } from '../../lib/safety/accounts/factors/qr-code.ts'
import { qrDrawing } from '../account/qr-drawing.ts'
import { button } from '../components/button.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

export type ShownPairing = {
  accounts: readonly string[]
  isShared: boolean
  invitation: { link: string; qr: QrCode } | undefined
}

const endButton = (channel: number, account: string): Html =>
  html`<button class="btn" formaction="${paths.alertUnpairing(channel)}" name="account" value="${account}">End the pairing of ${shown(account)}</button>`

const invitationPart = ({ link, qr }: NonNullable<ShownPairing['invitation']>): Html =>
  html`${qrDrawing(qr, 'QR code of the link below')}<p class="note">Scan this code with your phone, or <a href="${link}" rel="noreferrer">open Telegram</a>, and press Start. The link works once within 10 minutes, and anybody who uses it acts as you.</p>`

const describePairing = ({ accounts, isShared }: ShownPairing): Html => {
  if (isShared)
    return html`<p class="mistake">Another program reads the messages of this bot, so buttons and chat are off. Give Jarvis a bot of its own, and pair again.</p>`
  return accounts.length > 0
    ? html`<p>${accounts.map((account) => `${shown(account)} is paired, and can press buttons and chat. `)}</p>`
    : html`<p class="note">Pair your account to repair with one tap and to chat with Jarvis. Jarvis then reads the messages of this bot, so no other program may use it.</p>`
}

export const pairingPart = (channel: number, m: ShownPairing, password: Html): Html =>
  m.invitation && m.accounts.length === 0
    ? invitationPart(m.invitation)
    : html`${m.invitation ? invitationPart(m.invitation) : ''}<form class="fields" method="post" action="${paths.alertPairing(channel)}">${describePairing(m)}
${password}<div class="steps">${button({ text: 'Pair my account' })}${m.accounts.map((account) => endButton(channel, account))}</div></form>`
