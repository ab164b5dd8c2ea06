/** The log-in page: a dial, a heading and a form. It reveals nothing about the cluster. */
import { html } from 'hono/html'
import { count } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import { button } from '../components/button.ts'
import { check } from '../components/field.ts'
import { glyph } from '../components/icons.ts'
import { loginScreen } from '../components/navigation.ts'
import { withManualLinks } from '../help/manual-links.ts'
import type { Html } from '../layout.ts'
import { passkeyForm } from './factors/passkey-form.ts'

/** The time that the log-in page shows. */
export type LoginClock = {
  /** `14:32`, and the minute of the day. */
  time: string
  minute: number
}

export type LoginPage = LoginClock & {
  /** `Good evening`. */
  /** With a single account only the password is needed. */
  needsName: boolean
  name?: string | undefined
  next?: string | undefined
  rememberedDays: number
  isRemembered?: boolean | undefined
  /** Why the last attempt failed. */
  fault?: string | undefined
  /** There is no account yet. */
  isNew: boolean
  /** The name of the OpenID Connect provider. */
  provider?: string | undefined
  /** There are passkeys that work at this address. */
  hasPasskeys: boolean
  /** Why they do not work here, and where they do. */
  noPasskeys?: string | undefined
  /** For passkeys. */
  scripts: readonly string[]
}

export type LoginBody = { title: string; body: Html; isLogin: true }

export const loginPage = (m: LoginPage): LoginBody => ({
  title: 'Log in',
  isLogin: true,
  body: loginCard(m, m.isNew ? nobodyYet() : asked(m)),
})

type Words = { greeting: string; form: Html; note: Html | string }

/** Shows the product's name: the cluster's name is private before the log-in. */
export const loginCard = ({ time, minute }: LoginClock, words: Words): Html =>
  loginScreen({ cluster: 'JARVIS', time, minute, ...words })

const nobodyYet = (): Words => ({
  greeting: 'Welcome to Jarvis',
  form: html``,
  note: 'There is no account yet. Jarvis prints a one-time link for creating one at each start. Take the newest link from its console, or from “docker compose logs”.',
})

const asked = (m: LoginPage): Words => ({
  greeting: 'Log in to Jarvis',
  form: html`<form class="credentials" method="post" action="${paths.login()}">
${faultLine(m.fault)}
${m.next ? html`<input type="hidden" name="next" value="${m.next}">` : ''}
${
  m.needsName
    ? html`<div class="field"><label for="name">Name</label><input id="name" name="name" value="${m.name ?? ''}"
  autocomplete="username" autocapitalize="none" spellcheck="false" required></div>`
    : ''
}
<div class="field mono"><label for="password">Password</label><input id="password" name="password" type="password"
  autocomplete="current-password" required autofocus${m.fault ? html` aria-invalid="true" aria-describedby="fault"` : ''}></div>
${check({ id: 'remember', name: 'remember', label: `Remember this device for ${count(m.rememberedDays, 'day')}`, checked: m.isRemembered === true })}
${button({ text: 'Log in', kind: 'primary' })}
</form>
${otherWays(m)}`,
  note: html`${m.noPasskeys ? html`${withManualLinks(m.noPasskeys)} ` : ''}After five failed attempts, each further one has to wait.`,
})

const otherWays = ({ hasPasskeys, provider, next, scripts }: LoginPage) => {
  const fields = next ? html`<input type="hidden" name="next" value="${next}">` : ''
  const passkey = { action: paths.passkeyLogin(), options: paths.passkeyLoginOptions(), scripts }
  return html`${hasPasskeys || provider ? html`<p class="or">or</p>` : ''}
${hasPasskeys ? passkeyForm({ ...passkey, does: 'use', text: 'Use a passkey', fields }) : ''}
${provider ? html`<form method="post" action="${paths.providerLogin()}">${fields}${button({ text: `Log in at ${provider}` })}</form>` : ''}`
}

/** The error of a form, announced by screen readers. */
export const faultLine = (fault: string | undefined): Html | '' =>
  fault
    ? html`<div class="mistake">${glyph('attention')}<p class="fault" id="fault" role="alert">${fault}</p></div>`
    : ''
