/** The page of the accounts: their roles, invitations, and logins that wait for a confirmation. */

import * as z from 'zod'
import { AppError } from '../../lib/base/errors.ts'
import type { By } from '../../lib/base/requester.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Account } from '../../lib/safety/accounts/accounts.ts'
import { joinParts } from '../../views/account/parts.ts'
import { type UsersPage, usersJson, usersPage, usersText } from '../../views/account/users.ts'
import { neverCompress } from '../compress.ts'
import type { AppContext } from '../context.ts'
import { record } from '../http/audit-log.ts'
import { noFields, onlyNext } from '../http/fields.ts'
import { baseOf } from '../http/public-url.ts'
import { backTo, callerIn, idFrom, personIn } from '../http/request.ts'
import { type Ctx, formOf, type JsonOf, sendJson, sendPage } from '../http/respond.ts'
import { type Done, pageTypes, route } from '../http/route.ts'
import { demandPassword, ownPassword } from './demand-password.ts'
import * as schemas from './schemas.ts'
import { ownPart } from './settings-page.ts'

const doneMessages: Record<string, string> = {
  role: 'The role is changed.',
  remove: 'The account is removed; its sessions and keys have ended.',
  confirm: 'The login is confirmed.',
  refuse: 'The login is denied.',
  invitation: 'The invitation is revoked.',
}

export const show = route(
  {
    method: 'get',
    path: paths.users(),
    scope: 'admin',
    summary: 'The accounts with their roles, and open invitations.',
    response: schemas.users,
    types: pageTypes,
  },
  ({ c, send }, app) => {
    const page = pageOf(c, app)
    neverCompress(c)
    return send({
      html: () =>
        joinParts([usersPage(page), ownPart(c, app, 'tokens'), ownPart(c, app, 'wall-keys')]),
      text: () => usersText(page),
      json: () => usersJson(page),
    })
  },
)

const pageOf = (c: Ctx, { auth, clock, config }: AppContext): UsersPage => {
  const sessions = auth.sessions.list()
  const caller = callerIn(c)
  return {
    now: clock.now(),
    timeZone: config.timeZone,
    viewer: caller.kind === 'person' ? caller.name : undefined,
    users: auth.accounts.list().map((account) => {
      const own = sessions.filter(({ accountId }) => accountId === account.id)
      return { ...account, sessions: own.length, usedAt: own[0]?.usedAt }
    }),
    unconfirmed: auth.unconfirmed.list(),
    invitations: auth.invitations.list(),
  }
}

const redirectBack = (what: string): [next: string, answer: Done<JsonOf<typeof schemas.done>>] => [
  paths.users(),
  { says: doneMessages[what], json: () => ({ done: true }) },
]

const person = 'Only a person changes accounts, not a token.'
const id = { id: 'The number of the account.' }

const demand = ({ auth }: AppContext, asked: string): Account => {
  const account = auth.accounts.list().find((one) => one.id === idFrom(asked))
  if (account) return account
  throw new AppError('not-found', 'This account does not exist; it may have been removed.')
}

const byOf = (c: Ctx): By => ({ by: personIn(c).name, byKind: 'person' })

export const changeRole = route(
  {
    method: 'post',
    path: paths.userAction(':id', 'role'),
    scope: 'admin',
    person,
    summary: 'Changes the role of an account, at once for all its sessions.',
    params: id,
    body: () => z.strictObject({ role: z.enum(['view', 'operate', 'admin']), ...ownPassword() }),
    response: schemas.done,
    outcomes: { 401: 'Your password is wrong.', 409: 'It is the only admin.' },
  },
  async ({ c, params, body: { role, password }, done }, app) => {
    const account = demand(app, params.id)
    await demandPassword(c, app, password)
    app.auth.people.setRole(account, role, byOf(c))
    record(c, app, 'account.role', 'done', { name: account.name, before: account.role, role })
    return done(...redirectBack('role'))
  },
)

export const remove = route(
  {
    method: 'post',
    path: paths.userAction(':id', 'remove'),
    scope: 'admin',
    person,
    summary: 'Removes an account: ends its sessions, streams and terminals, and revokes its keys.',
    params: id,
    // The button is in the form that changes the role, so its field is included.
    body: () => z.strictObject({ role: z.string().optional(), ...ownPassword() }),
    response: schemas.done,
    outcomes: { 401: 'Your password is wrong.', 409: 'It is the only admin.' },
  },
  async ({ c, params, body: { password }, done }, app) => {
    const account = demand(app, params.id)
    await demandPassword(c, app, password)
    const keys = app.auth.people.remove(account, byOf(c))
    record(c, app, 'account.remove', 'done', { name: account.name, keys: keys.length })
    return done(...redirectBack('remove'))
  },
)

export const confirm = route(
  {
    method: 'post',
    path: paths.userAction(':id', 'confirm'),
    scope: 'admin',
    person,
    summary: 'Confirms a login that was made on the command line without a password.',
    params: id,
    body: () => z.strictObject(ownPassword()),
    response: schemas.done,
    outcomes: { 401: 'Your password is wrong.' },
  },
  async ({ c, params, body: { password }, done }, app) => {
    const account = demand(app, params.id)
    await demandPassword(c, app, password)
    app.auth.people.confirm(account, byOf(c), personIn(c).session)
    record(c, app, 'account.confirm', 'done', { name: account.name })
    return done(...redirectBack('confirm'))
  },
)

/** One click without a password, so that nothing keeps a person from refusing. */
export const refuse = route(
  {
    method: 'post',
    path: paths.userAction(':id', 'refuse'),
    scope: 'admin',
    anyRole: true,
    person,
    summary: 'Refuses such a login: removes a new account, or forgets the new password.',
    params: id,
    body: onlyNext,
    response: schemas.done,
  },
  ({ c, caller, params, body, done }, app) => {
    const account = demand(app, params.id)
    if (caller.scope !== 'admin' && caller.name !== account.name)
      throw new AppError('forbidden', 'Only an admin refuses the login of somebody else.')
    app.auth.people.refuse(account, byOf(c))
    record(c, app, 'account.refuse', 'done', { name: account.name })
    return done(backTo(c, body.next), { json: () => ({ done: true }) })
  },
)

export const invite = route(
  {
    method: 'post',
    path: paths.invitations(),
    scope: 'admin',
    person,
    summary: 'Makes a one-time link for a new account; it works for three days.',
    body: () => z.strictObject({ role: z.enum(['view', 'operate', 'admin']), ...ownPassword() }),
    response: schemas.freshInvitation,
    status: 201,
    types: ['text/html'],
    outcomes: { 401: 'Your password is wrong.' },
  },
  async ({ c, body: { role, password } }, app) => {
    neverCompress(c)
    await demandPassword(c, app, password)
    const by = app.auth.accounts.find(personIn(c).name)!
    const { invitation, code } = app.auth.invitations.create(role, by)
    record(c, app, 'invitation.create', 'done', { role })
    const url = baseOf(c, app) + paths.invitation(code)
    if (formOf(c) !== 'html')
      return sendJson(c, { id: invitation.id, role, expiresAt: invitation.expiresAt, url }, 201)
    const fresh = { role, url, expiresAt: invitation.expiresAt }
    return sendPage(c, app, { ...usersPage({ ...pageOf(c, app), fresh }), status: 201 })
  },
)

export const withdraw = route(
  {
    method: ['post', 'delete'],
    path: paths.withdrawInvitation(':id'),
    scope: 'admin',
    person,
    summary: 'Withdraws an invitation.',
    params: { id: 'The id of the invitation.' },
    body: noFields,
    response: schemas.done,
  },
  ({ c, params, done }, app) => {
    app.auth.invitations.withdraw(params.id)
    record(c, app, 'invitation.withdraw', 'done')
    return done(...redirectBack('invitation'))
  },
)

export const usersPart = (c: Ctx, app: AppContext) => usersPage(pageOf(c, app))
