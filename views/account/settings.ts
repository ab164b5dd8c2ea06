/** Four parts of the settings: profile, API tokens, wall keys and appearance. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import { button } from '../components/button.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { type Appearance, appearanceTab } from './appearance.ts'
import { block, moment, ownPasswordField } from './block.ts'
import { type SettingsPart, settingsPart } from './parts.ts'
import { type Fresh, freshKey, type KeyRow, keysTab } from './tokens.ts'

export type SessionRow = {
  id: string
  /** The account, if it is not that of the reader. */
  owner?: string | undefined
  browser: string
  address: string
  openedAt: number
  usedAt: number
  rememberedUntil: number | null
  isThis: boolean
}

export type SettingsTab = 'profile' | 'tokens' | 'wall-keys' | 'appearance'

export type SettingsPage = {
  tab: SettingsTab
  now: number
  timeZone: string
  /** Undefined for an admin token, which has no password. */
  account?: string | undefined
  /** Other people see their own sessions only, and no keys. */
  isAdmin: boolean
  sessions: SessionRow[]
  tokens: KeyRow[]
  wallKeys: KeyRow[]
  appearance: Appearance
  fresh?: Fresh | undefined
  /** After a new password: keys that the account made and that still work. */
  leftKeys?: readonly KeyRow[] | undefined
  minLength: number
  version: string
}

export const settingsPage = (m: SettingsPage): SettingsPart =>
  settingsPart(
    m.tab,
    { isAdmin: m.isAdmin, assets: m.fresh ? ['copy.js'] : [] },
    html`${m.fresh ? freshKey(m.fresh) : ''}${m.leftKeys?.length ? leftKeys(m, m.leftKeys) : ''}
${tabOf(m)}`,
  )

const tabOf = (m: SettingsPage): Html => {
  if (m.tab === 'appearance') return appearanceTab(m.appearance)
  if (m.tab === 'tokens' || m.tab === 'wall-keys') return keysTab(m, m.tab)
  return html`<div class="columns stacked">
<div>${sessions(m)}</div>
<div>${m.account === undefined ? '' : password(m)}${leave(m)}${about(m)}</div>
</div>`
}

const sessions = (m: SettingsPage) =>
  block(
    'sessions',
    'Sessions',
    html`<form method="post" action="${paths.otherSessions()}">
<button hidden disabled></button>
<table class="plain long">
<thead><tr><th scope="col">Browser</th><th scope="col">Address</th><th scope="col">Started</th><th scope="col">Last used</th>
<th scope="col" class="right">End</th></tr></thead>
<tbody>
${m.sessions.map(
  (
    s,
  ) => html`<tr id="session-${s.id}"><th scope="row">${s.owner ? `${shown(s.owner)}: ` : ''}${shown(s.browser)}${s.isThis ? ' (this one)' : ''}${s.rememberedUntil === null ? '' : ', remembered'}</th>
<td>${shown(s.address)}</td><td data-label="Started">${moment(s.openedAt, m)}</td><td data-label="Last used">${moment(s.usedAt, m)}</td>
<td class="right">${m.account === undefined ? '' : endButton(s)}</td></tr>
`,
)}</tbody>
</table>
${
  m.account === undefined || m.sessions.length < 2
    ? ''
    : html`<div class="fields">${ownPasswordField('session-password', m.account)}</div><div class="steps">${button({ text: 'Log out all other sessions' })}<span
  class="reason">Enter your password here before you end another session.</span></div>`
}
</form>`,
  )

const endButton = ({ id, browser }: SessionRow): Html =>
  html`<button class="btn" formaction="${paths.session(id)}" aria-label="End the session of ${shown(browser)}">End</button>`

/** What an intruder may have made before the password was changed. */
const leftKeys = (m: SettingsPage, keys: readonly KeyRow[]) =>
  block(
    'left-keys',
    'Your active tokens and wall keys',
    html`<p>A new password does not revoke tokens and wall keys. Revoke them if somebody else may have used your account.</p>
<ul class="keys">${keys.map(
      (k) =>
        html`<li><strong>${shown(k.name)}</strong> (${k.scope}), made ${moment(k.madeAt, m)}, ${
          k.usedAt === null
            ? 'never used'
            : html`last used ${moment(k.usedAt, m)} from ${shown(k.usedFrom)}`
        }</li>`,
    )}</ul>
<form method="post" action="${paths.ownKeys()}"><div class="steps">${button({ text: keys.length === 1 ? 'Revoke' : `Revoke all ${keys.length}`, kind: 'danger', confirm: 'Revoke these tokens and wall keys?' })}</div></form>`,
  )

const password = (m: SettingsPage) =>
  block(
    'password',
    'Password',
    html`<form class="credentials fields" method="post" action="${paths.password()}">
<input type="hidden" name="username" value="${m.account ?? ''}" autocomplete="username">
<div class="field mono"><label for="current">Current password</label><input id="current" name="current" type="password"
  autocomplete="current-password" required></div>
<div class="field mono"><label for="new-password">New password</label><input id="new-password" name="next" type="password"
  autocomplete="new-password" minlength="${m.minLength}" required></div>
<div class="field mono"><label for="again">Repeat new password</label><input id="again" name="again" type="password"
  autocomplete="new-password" minlength="${m.minLength}" required></div>
<div class="steps">${button({ text: 'Change password' })}<span class="reason">This logs out all other sessions.</span></div>
</form>`,
  )

const about = ({ version }: SettingsPage): Html =>
  block(
    'about',
    'Version',
    html`<p>This is Jarvis ${version}. Read <a href="${paths.manual('changelog')}">what is new</a>.</p>`,
  )

const leave = ({ account }: SettingsPage) =>
  account === undefined
    ? ''
    : block(
        'leave',
        'Account',
        html`<form method="post" action="${paths.logout()}"><p>You are logged in as ${shown(account)}.</p>
<div class="steps">${button({ text: 'Log out' })}</div></form>`,
      )

/** Never contains secrets: only their hashes are stored. */
export const settingsJson = (m: SettingsPage) => {
  const at = (ms: number | null) => (ms === null ? null : new Date(ms).toISOString())
  const key = (k: KeyRow) => ({
    id: k.id,
    name: k.name,
    scope: k.scope,
    made: at(k.madeAt),
    madeBy: k.madeBy,
    makerKind: k.makerKind,
    expires: at(k.expiresAt),
    used: at(k.usedAt),
    usedFrom: k.usedFrom,
    revoked: at(k.revokedAt),
    revokedBy: k.revokedBy,
  })
  return {
    account: m.account ?? null,
    sessions: m.sessions.map((s) => ({
      id: s.id,
      browser: s.browser,
      address: s.address,
      opened: at(s.openedAt),
      used: at(s.usedAt),
      isRemembered: s.rememberedUntil !== null,
      isThis: s.isThis,
    })),
    tokens: m.tokens.map(key),
    wallKeys: m.wallKeys.map(key),
  }
}
