/** The accounts: who may log in with which role, open invitations, logins that wait for a confirmation. */
import { html } from 'hono/html'
import { age, dateTime, duration } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import { button } from '../components/button.ts'
import { shown } from '../components/safe-text.ts'
import { columns } from '../components/text-table.ts'
import type { Html } from '../layout.ts'
import { block, COPY_BUTTON, ending, moment, ownPasswordField } from './block.ts'
import { type SettingsPart, settingsPart } from './parts.ts'
import { type UnconfirmedLine, unconfirmedWords } from './unconfirmed.ts'

export type AccountRole = 'view' | 'operate' | 'admin'

export type UserRow = {
  id: number
  name: string
  role: AccountRole
  /** Milliseconds since 1970, as all times here. */
  createdAt: number
  madeBy: string | null
  /** Open sessions, and the last use of one; undefined = none is open. */
  sessions: number
  usedAt: number | undefined
}

export type InvitationRow = {
  id: string
  role: AccountRole
  madeBy: string
  madeAt: number
  expiresAt: number
}

export type UsersPage = {
  now: number
  timeZone: string
  /** Undefined for a token, which may only read. */
  viewer: string | undefined
  users: UserRow[]
  unconfirmed: UnconfirmedLine[]
  invitations: InvitationRow[]
  /** A new link, shown only once. */
  fresh?: { role: AccountRole; url: string; expiresAt: number } | undefined
}

export const roleWords: Record<AccountRole, string> = {
  view: 'view: reads the cluster, without logins, tokens and commands',
  operate: 'operate: also acts and approves what can be undone',
  admin: 'admin: everything, also settings, terminals and users',
}

export const usersPage = (m: UsersPage): SettingsPart =>
  settingsPart(
    'users',
    { assets: m.fresh ? ['copy.js'] : [] },
    html`${m.fresh ? freshLink(m, m.fresh) : ''}
${m.unconfirmed.map((login) => waiting(m, login))}
<div class="columns stacked">
<div>${block('users', 'Users', userTable(m))}</div>
<div>${m.viewer === undefined ? '' : block('invite', 'Invite a user', inviteForm(m.viewer))}${
      m.invitations.length === 0
        ? ''
        : block('invitations', 'Pending invitations', invitationTable(m))
    }</div>
</div>`,
  )

const freshLink = (m: UsersPage, { role, url, expiresAt }: NonNullable<UsersPage['fresh']>) =>
  block(
    'fresh',
    `The link for an account with the role ${role}`,
    html`<p>Send it to one person now: it is shown only once. It creates one account and works until ${dateTime(expiresAt, m.timeZone)}.</p>
<p class="secret"><code>${url}</code></p>
${COPY_BUTTON}`,
  )

const waiting = (m: UsersPage, login: UnconfirmedLine): Html =>
  block(
    `confirm-${login.accountId}`,
    `Was this you? ${shown(login.account)}`,
    html`<p>${unconfirmedWords(login)} Made ${age(login.madeAt, m.now)} ago.</p>
${
  m.viewer === undefined
    ? ''
    : html`<form class="fields" method="post" action="${paths.userAction(login.accountId, 'confirm')}">
${ownPasswordField(`confirm-password-${login.accountId}`, m.viewer)}
<div class="steps">${button({ text: 'Confirm' })}</div></form>
<form method="post" action="${paths.userAction(login.accountId, 'refuse')}"><div class="steps">${button({ text: 'Deny', kind: 'danger' })}<span
  class="reason">${login.what === 'account' ? 'This removes the account.' : 'The old password stays.'}</span></div></form>`
}`,
  )

const userTable = (m: UsersPage): Html => html`<table class="plain long users">
<thead><tr><th scope="col">Name</th><th scope="col">Role</th><th scope="col">Created</th><th scope="col">Last seen</th>
<th scope="col">Change</th></tr></thead>
<tbody>
${m.users.map((u) => userRow(m, u))}</tbody>
</table>
${m.users.length === 1 ? html`<p class="note">Only one person has an account. An invitation lets somebody else create one.</p>` : ''}`

const userRow = (m: UsersPage, u: UserRow): Html => {
  const seen = u.usedAt === undefined ? 'not logged in' : moment(u.usedAt, m)
  return html`<tr id="user-${u.id}"><th scope="row">${shown(u.name)}${u.name === m.viewer ? ' (you)' : ''}</th>
<td data-label="Role">${u.role}</td><td data-label="Created">${moment(u.createdAt, m)}${u.madeBy ? html` by ${shown(u.madeBy)}` : ''}</td>
<td data-label="Last seen">${seen}${u.sessions > 1 ? `, ${u.sessions} sessions` : ''}</td>
<td class="what">${m.viewer === undefined ? '' : changeForm(u, m.viewer)}</td></tr>
`
}

const changeForm = (u: UserRow, viewer: string): Html =>
  html`<details><summary>Change<span class="unseen"> ${shown(u.name)}</span></summary>
<form class="fields" method="post" action="${paths.userAction(u.id, 'role')}">
${roleField(`role-${u.id}`, u.role)}
${ownPasswordField(`password-${u.id}`, viewer)}
<div class="steps">${button({ text: 'Change role' })}<button class="btn danger"
  formaction="${paths.userAction(u.id, 'remove')}">Remove account</button></div>
<p class="hint">Removing it ends its sessions, streams and terminals at once, and revokes the tokens and wall keys that it created.</p>
</form></details>`

const roleField = (id: string, chosen: AccountRole): Html =>
  html`<div class="field"><label for="${id}">Role</label><select id="${id}" name="role">${Object.entries(
    roleWords,
  ).map(
    ([role, words]) =>
      html`<option value="${role}"${role === chosen ? ' selected' : ''}>${words}</option>`,
  )}</select></div>`

const inviteForm = (
  viewer: string,
): Html => html`<form class="fields" method="post" action="${paths.invitations()}">
${roleField('invite-role', 'view')}
${ownPasswordField('invite-password', viewer)}
<div class="steps">${button({ text: 'Create invitation link' })}<span class="reason">It works once, for three days.</span></div>
</form>`

const invitationTable = (m: UsersPage): Html => html`<table class="plain long">
<thead><tr><th scope="col">Role</th><th scope="col">Created</th><th scope="col">Expires</th><th scope="col" class="right">Revoke</th></tr></thead>
<tbody>
${m.invitations.map(
  (
    i,
  ) => html`<tr><th scope="row">${i.role}</th><td data-label="Created">${moment(i.madeAt, m)} by ${shown(i.madeBy)}</td><td data-label="Expires">${moment(i.expiresAt, m)}</td>
<td class="right">${m.viewer === undefined ? '' : ending(paths.withdrawInvitation(i.id), 'Revoke', `the invitation for ${i.role}`)}</td></tr>
`,
)}</tbody>
</table>`

export const usersText = ({ users, unconfirmed, invitations, now }: UsersPage): string =>
  [
    ...columns<UserRow>(
      [
        { head: 'NAME', text: (u) => shown(u.name) },
        { head: 'ROLE', text: (u) => u.role },
        { head: 'MADE BY', text: (u) => shown(u.madeBy ?? '') },
        { head: 'SESSIONS', text: (u) => String(u.sessions), align: 'right' },
        { head: 'SEEN', text: (u) => (u.usedAt === undefined ? '' : age(u.usedAt, now)) },
      ],
      users,
    ),
    ...unconfirmed.map(unconfirmedWords),
    ...invitations.map(
      (i) =>
        `An invitation for the role ${i.role} is open for ${duration((i.expiresAt - now) / 1000)}.`,
    ),
  ].join('\n')

const iso = (at: number | undefined) => (at === undefined ? null : new Date(at).toISOString())

export const usersJson = ({ users, unconfirmed, invitations }: UsersPage) => ({
  users: users.map((u) => ({
    id: u.id,
    name: u.name,
    role: u.role,
    made: iso(u.createdAt),
    madeBy: u.madeBy,
    sessions: u.sessions,
    used: iso(u.usedAt),
  })),
  unconfirmed: unconfirmed.map((l) => ({
    account: l.account,
    what: l.what,
    made: iso(l.madeAt),
    leftS: Math.round(l.leftMs / 1000),
  })),
  invitations: invitations.map((i) => ({
    id: i.id,
    role: i.role,
    made: iso(i.madeAt),
    madeBy: i.madeBy,
    expires: iso(i.expiresAt),
  })),
})
