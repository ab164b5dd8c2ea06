/** API tokens and wall keys: created, shown once, listed and revoked. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { QrCode } from '../../lib/safety/accounts/factors/qr-code.ts'
import { button } from '../components/button.ts'
import { check } from '../components/field.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { block, COPY_BUTTON, ending, moment, ownPasswordField } from './block.ts'
import { qrDrawing } from './qr-drawing.ts'
import type { SettingsPage } from './settings.ts'

export type KeyRow = {
  id: string
  name: string
  scope: string
  grantedScope?: string
  statusOnly?: 0 | 1
  account?: string | null
  madeAt: number
  madeBy: string
  /** Which kind of requester made it: person, token, command line. */
  makerKind: string
  expiresAt: number | null
  usedAt: number | null
  usedFrom: string | null
  revokedAt: number | null
  revokedBy: string | null
}

/** A new secret, shown only once. */
export type Fresh = {
  kind: 'token' | 'wall'
  name: string
  secret: string
  url: string
  /** The URL of a wall key, if other devices can open it. */
  qr?: QrCode | undefined
  /** Where curl gets the authority that it has to trust for `url`. */
  authority?: string | undefined
}

export const freshKey = ({ kind, name, secret, url, qr, authority }: Fresh): Html =>
  block(
    'fresh',
    `${kind === 'token' ? 'The token' : 'The URL for the wall'} “${shown(name)}”`,
    html`<p>Copy it now: it is shown only once.</p>
<p class="secret"><code>${kind === 'token' ? secret : url}</code></p>
${COPY_BUTTON}
${
  kind === 'token'
    ? html`<p>Try it:</p>
${authority ? html`<p class="secret"><code>curl -o jarvis.crt ${authority}</code></p>` : ''}
<p class="secret"><code>curl ${authority ? '--cacert jarvis.crt ' : ''}-H 'Authorization: Bearer ${secret}' ${url}</code></p>`
    : wallSteps(qr)
}`,
  )

const wallSteps = (qr: QrCode | undefined): Html =>
  qr
    ? html`<p class="note">Open it on the tablet, or scan this code. The key is stored there as a cookie.</p>
${qrDrawing(qr, 'QR code with the URL above')}`
    : html`<p class="warn">This URL works only on this computer. On the tablet, replace its host with the address of Jarvis
in your network. With that address as <code>server.url</code> in the configuration, new keys come with a QR code.</p>`

export const keysTab = (m: SettingsPage, tab: 'tokens' | 'wall-keys'): Html => {
  const isToken = tab === 'tokens'
  const keys = isToken ? m.tokens : m.wallKeys
  const path = isToken ? paths.token : paths.wallKey
  const none = isToken ? 'No tokens.' : 'No wall keys.'
  return html`<div class="columns stacked">
<div>${block(
    tab,
    isToken ? 'Tokens' : 'Wall keys',
    html`<p class="note">${isToken ? html`For scripts and programs: <code>Authorization: Bearer jv_…</code>` : 'For tablets and screens, read-only.'}</p>
${keys.length === 0 ? html`<p class="empty">${none}</p>` : keyTable(m, keys, path)}`,
  )}</div>
<div>${block(
    `new-${tab}`,
    isToken ? 'New token' : 'New wall key',
    isToken ? tokenForm(m) : wallForm(),
  )}</div>
</div>`
}

const tokenForm = ({
  account,
}: SettingsPage) => html`<form class="new-token fields" method="post" action="${paths.tokens()}">
${nameField('token', 'grafana')}
<div class="field"><label for="token-scope">Access</label><select id="token-scope" name="scope"><option value="view" selected>read</option>
<option value="operate">read and run actions</option><option value="admin">read, run actions and change settings</option></select></div>
${expiryField('token', '30d')}
${account === undefined ? '' : ownPasswordField('token-password', account)}
<p class="hint">Only a token that changes settings needs your password.</p>
<div class="steps">${button({ text: 'Create token' })}</div>
</form>`

const wallForm =
  () => html`<form class="new-wall-key fields" method="post" action="${paths.wallKeys()}">
${nameField('wall', 'hall tablet')}
${expiryField('wall', 'never')}
${check({ id: 'wall-status-only', name: 'statusOnly', value: 'true', label: 'Only the status page, for the household' })}
<div class="steps">${button({ text: 'Create wall key' })}</div>
</form>`

const nameField = (kind: string, example: string) =>
  html`<div class="field"><label for="${kind}-name">Name</label><input id="${kind}-name" name="name" maxlength="64"
  placeholder="${example}" autocomplete="off" required></div>`

const expiries: [string, string][] = [
  ['30d', 'after 30 days'],
  ['90d', 'after 90 days'],
  ['1y', 'after a year'],
  ['never', 'never'],
]

const expiryField = (kind: string, chosen: string) =>
  html`<div class="field"><label for="${kind}-expires">Expires</label><select id="${kind}-expires"
  name="expires">${expiries.map(([value, text]) => html`<option value="${value}"${value === chosen ? ' selected' : ''}>${text}</option>`)}</select></div>`

const keyTable = (m: SettingsPage, keys: KeyRow[], path: (id: string) => string) =>
  html`<table class="plain long">
<thead><tr><th scope="col">Name</th><th scope="col">Access</th><th scope="col">Created</th><th scope="col">Last used</th>
<th scope="col">Expires</th><th scope="col" class="right">Revoke</th></tr></thead>
<tbody>
${keys.map((k) => keyRow(m, k, path))}</tbody>
</table>`

/** `alice`, `the token ci`. */
const makerOf = ({ madeBy, makerKind }: KeyRow) =>
  `${makerKind === 'token' ? 'the token ' : ''}${shown(madeBy)}`

const keyRow = (m: SettingsPage, k: KeyRow, path: (id: string) => string) => {
  const isOver = k.expiresAt !== null && k.expiresAt <= m.now
  const end =
    k.revokedAt !== null
      ? html`revoked ${moment(k.revokedAt, m)} by ${shown(k.revokedBy)}`
      : k.expiresAt === null
        ? 'never'
        : html`${moment(k.expiresAt, m)}${isOver ? ' (expired)' : ''}`
  const isGood = k.revokedAt === null && !isOver
  const isLimited = k.grantedScope !== undefined && k.grantedScope !== k.scope
  const limit = isLimited
    ? html` (made as ${k.grantedScope}; limited by the role of ${shown(k.account)})`
    : ''
  return html`<tr id="key-${k.id}" data-state="${isGood ? 'good' : 'over'}"><th scope="row">${shown(k.name)}</th>
<td data-label="Access">${k.statusOnly ? 'status page' : k.scope}${limit}</td><td data-label="Created">${moment(k.madeAt, m)} by ${makerOf(k)}</td>
<td data-label="Last used">${k.usedAt === null ? 'never' : html`${moment(k.usedAt, m)} from ${shown(k.usedFrom)}`}</td><td data-label="Expires">${end}</td>
<td class="right">${isGood ? ending(path(k.id), 'Revoke', k.name) : ''}</td></tr>
`
}
