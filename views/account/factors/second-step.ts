/** The second step of a login: a code of the app, a passkey, or a recovery code. */
import { html } from 'hono/html'
import { paths } from '../../../lib/base/urls.ts'
import { button } from '../../components/button.ts'
import { withManualLinks } from '../../help/manual-links.ts'
import type { Html } from '../../layout.ts'
import { faultLine, type LoginBody, type LoginClock, loginCard } from '../login.ts'
import { passkeyForm } from './passkey-form.ts'

export type SecondStepPage = LoginClock & {
  /** The account has an authenticator app. */
  hasApp: boolean
  /** It had one before a restore without secrets. */
  isAppLost?: boolean | undefined
  /** The account has passkeys that work at this address. */
  hasPasskeys: boolean
  /** Why no passkey can be used here, and where it can. */
  noPasskeys?: string | undefined
  scripts: readonly string[]
  fault?: string | undefined
}

const APP_LOST = html`<p>Your authenticator app was not in the backup that Jarvis was restored from. Log in with a recovery code, and set the app up again under Settings, Account, Login. If you have no code, run <code>jarvis user lost-factor NAME</code> on the server.</p>`

export const secondStepPage = (m: SecondStepPage): LoginBody => ({
  title: 'Two-factor authentication',
  isLogin: true,
  body: loginCard(m, {
    greeting: 'Two-factor authentication',
    form: html`${m.isAppLost ? APP_LOST : ''}${m.hasApp ? appForm(m) : faultLine(m.fault)}
${m.hasApp && m.hasPasskeys ? html`<p class="or">or</p>` : ''}
${m.hasPasskeys ? passkey(m) : ''}
${recoveryForm(m)}`,
    note: html`${m.noPasskeys ? html`${withManualLinks(m.noPasskeys)} ` : ''}<a href="${paths.login()}">Start over</a>`,
  }),
})

const appForm = (m: SecondStepPage) =>
  html`<form class="credentials" method="post" action="${paths.secondStep()}">
${faultLine(m.fault)}
<div class="field mono"><label for="code">Authentication code</label><input id="code" name="code"
  inputmode="numeric" autocomplete="one-time-code" maxlength="7" required autofocus${invalid(m)}></div>
${button({ text: 'Log in', kind: 'primary' })}
</form>`

const passkey = ({ scripts }: SecondStepPage) =>
  passkeyForm({
    action: paths.passkeyLogin(),
    options: paths.passkeyLoginOptions(),
    does: 'use',
    text: 'Use a passkey',
    scripts,
  })

/** Open where there is nothing else to use. */
const recoveryForm = ({ hasApp, hasPasskeys }: SecondStepPage): Html =>
  html`<details class="recovery"${hasApp || hasPasskeys ? '' : ' open'}><summary>Use a recovery code</summary>
<form method="post" action="${paths.secondStep()}"><div class="field mono"><label for="recovery">Recovery code</label><input
  id="recovery" name="code" autocomplete="off" autocapitalize="none" spellcheck="false" maxlength="40" required></div>
${button({ text: 'Log in' })}</form></details>`

const invalid = ({ fault }: SecondStepPage) =>
  fault ? html` aria-invalid="true" aria-describedby="fault"` : ''
