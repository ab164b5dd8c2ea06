/** The settings tab "Login": second factor, recovery codes, passkeys, provider. */
import { html } from 'hono/html'
import { dateTime } from '../../../lib/base/format.ts'
import { paths } from '../../../lib/base/urls.ts'
import { button } from '../../components/button.ts'
import { shown } from '../../components/safe-text.ts'
import { withManualLinks } from '../../help/manual-links.ts'
import type { Html } from '../../layout.ts'
import { block, ending, moment } from '../block.ts'
import { type SettingsPart, settingsPart } from '../parts.ts'
import { passkeyForm } from './passkey-form.ts'

export type PasskeyRow = {
  id: string
  name: string
  /** The host name under which it works. */
  host: string
  madeAt: number
  usedAt: number | null
}

/** `ownsAccount`: the account was made for this person, so it stays connected. */
export type ProviderRow = {
  name: string
  person?: string | undefined
  ownsAccount: boolean
  hasPassword: boolean
}

export type LoginSettingsPage = {
  now: number
  timeZone: string
  account: string
  /** The password was entered a moment ago, so the forms for changes are shown. */
  isUnlocked: boolean
  /** Since when each second factor is asked for, milliseconds since 1970. */
  second: { app?: number; passkey?: number }
  isAppLost?: boolean | undefined
  codesLeft: number
  passkeys: readonly PasskeyRow[]
  /** Why passkeys do not work at this address, and what would help. */
  noPasskeys?: string | undefined
  /** The OpenID Connect provider, and whom of it the account is connected with. */
  provider?: ProviderRow | undefined
  scripts: readonly string[]
}

export const loginSettingsPage = (m: LoginSettingsPage): SettingsPart =>
  settingsPart(
    'login',
    {},
    html`${
      m.provider && !m.provider.hasPassword
        ? providerOnly(m.provider.name)
        : html`${m.isUnlocked ? '' : passwordBlock(m)}
<div class="columns">
<div>${secondBlock(m)}${codesBlock(m)}</div>
<div>${passkeysBlock(m)}${m.provider ? providerBlock(m, m.provider) : ''}</div>
</div>`
    }`,
  )

const providerOnly = (name: string) =>
  block(
    'provider',
    name,
    html`<p>You log in at ${name}. It keeps your password and your second factor.</p>`,
  )

const passwordBlock = (m: LoginSettingsPage) =>
  block(
    'unlock',
    'Change login settings',
    html`<form class="credentials fields" method="post" action="${paths.loginSetting('password')}">
<input type="hidden" name="username" value="${m.account}" autocomplete="username">
<div class="field mono"><label for="password">Confirm with your Jarvis password</label><input id="password" name="password" type="password"
  autocomplete="current-password" required></div>
<div class="steps">${button({ text: 'Continue' })}<span class="reason">This unlocks the page for ten minutes.</span></div>
</form>`,
  )

const secondBlock = (m: LoginSettingsPage) => {
  const { app, passkey } = m.second
  const post = (what: 'app' | 'second-passkey', ask: 'on' | 'off', text: string) =>
    html`<form method="post" action="${paths.loginSetting(what)}"><input type="hidden" name="ask" value="${ask}">${button({ text })}</form>`
  const mayAsk = m.passkeys.length > 0 && passkey === undefined
  return block(
    'second',
    'Two-factor authentication',
    html`<p>${secondWords(m)}</p>${m.isAppLost ? html`<p class="mistake">Your authenticator app was not in the restored backup, so its codes no longer work. Set it up again.</p>` : ''}
${
  m.isUnlocked
    ? html`<div class="steps">
${app === undefined ? post('app', 'on', 'Set up an authenticator app') : html`${post('app', 'on', m.isAppLost ? 'Set up the app again' : 'Set up another phone')}${post('app', 'off', 'Remove the app')}`}
${mayAsk ? post('second-passkey', 'on', 'Require a passkey') : ''}${passkey === undefined ? '' : post('second-passkey', 'off', 'Do not require a passkey')}
</div>`
    : ''
}`,
  )
}

export const secondWords = ({ second: { app, passkey }, timeZone }: LoginSettingsPage): string => {
  const since = (at: number) => ` (since ${dateTime(at, timeZone).slice(0, 10)})`
  const ways = [
    app !== undefined && `the code of your authenticator app${since(app)}`,
    passkey !== undefined && `a passkey${since(passkey)}`,
  ].filter(Boolean)
  return ways.length === 0
    ? 'Your password alone is enough to log in.'
    : `After your password, Jarvis asks for ${ways.join(' or ')}.`
}

const codesBlock = ({ isUnlocked, second, codesLeft }: LoginSettingsPage) =>
  block(
    'codes',
    'Recovery codes',
    Object.keys(second).length === 0
      ? html`<p class="note">You get them with the second factor. Each replaces it once, if you lose your phone.</p>`
      : html`<p>${codesLeft} of 10 are left. Each replaces the second factor once.</p>
${
  isUnlocked
    ? html`<form method="post" action="${paths.loginSetting('codes')}"><div class="steps">${button({ text: 'Generate new codes' })}<span
  class="reason">The old codes stop working.</span></div></form>`
    : ''
}`,
  )

const passkeysBlock = (m: LoginSettingsPage) =>
  block(
    'passkeys',
    'Passkeys',
    html`<p class="note">A passkey logs you in with a fingerprint, your face or a PIN, without the password.</p>
${m.passkeys.length === 0 ? html`<p class="empty">No passkeys.</p>` : passkeyTable(m)}
${m.noPasskeys ? html`<p class="note">${withManualLinks(m.noPasskeys)}</p>` : m.isUnlocked ? newPasskey(m) : ''}`,
  )

const passkeyTable = (m: LoginSettingsPage) => html`<table class="plain long">
<thead><tr><th scope="col">Name</th><th scope="col">Domain</th><th scope="col">Created</th><th scope="col">Last used</th>
${m.isUnlocked ? html`<th scope="col" class="right">Remove</th>` : ''}</tr></thead>
<tbody>
${m.passkeys.map(
  (
    p,
  ) => html`<tr><th scope="row">${shown(p.name)}</th><td data-label="Domain">${p.host}</td><td data-label="Created">${moment(p.madeAt, m)}</td>
<td data-label="Last used">${p.usedAt === null ? 'never' : moment(p.usedAt, m)}</td>
${m.isUnlocked ? html`<td class="right">${ending(paths.passkey(p.id), 'Remove', `the passkey ${p.name}`)}</td>` : ''}</tr>
`,
)}</tbody>
</table>`

const newPasskey = ({ scripts }: LoginSettingsPage) =>
  html`${passkeyForm({
    action: paths.passkeys(),
    options: paths.passkeyOptions(),
    does: 'make',
    text: 'Add a passkey',
    fields: html`<div class="field"><label for="passkey-name">Name</label><input id="passkey-name" name="name" maxlength="64"
  placeholder="laptop" autocomplete="off" required></div>`,
    scripts,
  })}<noscript><p class="note">Passkeys need JavaScript.</p></noscript>`

const providerBlock = (m: LoginSettingsPage, { name, person, ownsAccount }: ProviderRow): Html =>
  block(
    'provider',
    name,
    html`<p>${person === undefined ? `Connect this account with ${name} to log in there as well.` : html`Connected with ${shown(person)}, who can log in at ${name}.`}</p>
${
  m.isUnlocked && !ownsAccount
    ? html`<form method="post" action="${paths.loginSetting('provider')}"><input type="hidden" name="connect"
  value="${person === undefined ? 'on' : 'off'}"><div class="steps">${button({ text: person === undefined ? `Connect with ${name}` : 'Disconnect' })}</div></form>`
    : ''
}`,
  )
