/** Sets up an authenticator app: QR code, the same secret as text, and the first code. */
import { html } from 'hono/html'
import { paths } from '../../../lib/base/urls.ts'
import { head, type PageBody } from '../../cluster/page-header.ts'
import { button, linkButton } from '../../components/button.ts'
import { block } from '../block.ts'
import { qrDrawing } from '../qr-drawing.ts'

export type AppSetUpPage = {
  /** `otpauth://…` */
  link: string
  /** The secret in base32. */
  secret: string
  /** Modules without a margin, and their drawing as an SVG path. */
  qr: { size: number; path: string }
}

export const appSetUpPage = (m: AppSetUpPage): PageBody => ({
  // Its secret must not change while somebody scans it.
  isStill: true,
  title: 'Set up an authenticator app',
  body: html`${head(
    [
      { text: 'Settings', href: paths.settings() },
      { text: 'Login', href: paths.loginSettings() },
      { text: 'Authenticator app' },
    ],
    { title: 'Authenticator app' },
  )}
<div class="columns">
<div>${block(
    'scan',
    '1. Scan this code with the app',
    html`${qrDrawing(m.qr, 'QR code with the secret below')}
<p class="note">Any app for one-time codes works. On this phone, <a href="${m.link}">open the app</a>, or type the secret:</p>
<p class="secret">${m.secret.replace(/.{4}(?=.)/g, '$& ')}</p>`,
  )}</div>
<div>${block(
    'first-code',
    '2. Enter the code from the app',
    html`<form class="fields" method="post" action="${paths.loginSetting('app/confirm')}">
<div class="field mono"><label for="code">Code</label><input id="code" name="code" inputmode="numeric"
  autocomplete="one-time-code" maxlength="7" required></div>
<div class="steps">${button({ text: 'Confirm', kind: 'primary' })}${linkButton({ text: 'Cancel', href: paths.loginSettings() })}</div>
</form>
<p class="note">From then on, Jarvis asks for a code after your password. The secret is not shown again.</p>`,
  )}</div>
</div>`,
})
