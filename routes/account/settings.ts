/** Account settings: sessions, password and appearance. */

import * as z from 'zod'
import { AppError } from '../../lib/base/errors.ts'
import { paths } from '../../lib/base/urls.ts'
import { addresses } from '../../lib/safety/accounts/accounts.ts'
import { joinParts, toPart } from '../../views/account/parts.ts'
import { neverCompress } from '../compress.ts'
import type { AppContext } from '../context.ts'
import { record } from '../http/audit-log.ts'
import { maybe, text } from '../http/fields.ts'
import { known } from '../http/form-errors.ts'
import { personIn } from '../http/request.ts'
import { formOf, sendPage, varies } from '../http/respond.ts'
import { route } from '../http/route.ts'
import { sorts } from './appearance.ts'
import { asOwnPassword, demandPassword, ownPassword } from './demand-password.ts'
import { loginPart } from './factors/settings.ts'
import * as schemas from './schemas.ts'
import { keepChoice } from './set-appearance.ts'
import {
  accountIn,
  isOwnSession,
  ownPart,
  pathOf,
  redirectBack,
  showSettings,
} from './settings-page.ts'

export const tabs = (['profile', 'tokens', 'wall-keys', 'appearance'] as const).map((tab) =>
  route(
    {
      method: 'get',
      path: pathOf(tab),
      scope: 'admin',
      anyRole: tab === 'profile' || tab === 'appearance',
      summary:
        tab === 'profile'
          ? 'The profile: sessions and the password; as JSON all sessions, tokens and wall keys.'
          : `The settings: ${tab}.`,
      query: () =>
        z.object({ done: z.string().optional().meta({ description: 'What was just changed.' }) }),
      types: ['text/html'],
      ...(tab !== 'profile' && { movedTo: toPart(tab) }),
    },
    ({ c, query }, app) => {
      if (formOf(c) !== 'html') return showSettings(c, app, { tab })
      const account = query.done === 'password' ? accountIn(c) : undefined
      const profile = ownPart(c, app, 'profile', account ? keysOf(app, account) : [])
      // Neither a token nor a login that is not confirmed yet may see the ways to log in.
      const login = c.get('caller')?.approvesAfter === undefined ? [] : [loginPart(c, app)]
      neverCompress(c)
      varies(c)
      return sendPage(c, app, joinParts([profile, ...login, ownPart(c, app, 'appearance')]))
    },
  ),
)

/** What still works after a password was changed. */
const keysOf = ({ auth }: AppContext, account: string) => [
  ...auth.tokens.madeBy(account),
  ...auth.wallKeys.madeBy(account),
]

const sessionForm = {
  method: ['post', 'delete'],
  scope: 'admin',
  anyRole: true,
  person: 'Only a person ends sessions, not a token.',
  body: () => z.strictObject(ownPassword()),
  response: schemas.done,
  outcomes: { 401: 'Another session than this one needs your password.' },
} as const

export const endSession = route(
  {
    ...sessionForm,
    path: paths.session(':id'),
    summary: 'Ends a session: your own, or as an admin any.',
    params: { id: 'The id of the session.' },
  },
  async ({ c, caller, params: { id }, body: { password }, done }, app) => {
    const isThis = isOwnSession(c, id)
    if (!isThis) await demandPassword(c, app, password)
    const account = caller.scope === 'admin' ? undefined : app.auth.accounts.find(caller.name)?.id
    if (!app.auth.sessions.end(id, account))
      throw new AppError('not-found', 'This session does not exist; it may have expired.')
    record(c, app, 'session.end', 'done', { session: id })
    return isThis ? c.redirect(paths.login(), 303) : done(...redirectBack('session'))
  },
)

export const endOtherSessions = route(
  {
    ...sessionForm,
    method: 'post',
    path: paths.otherSessions(),
    summary: 'Ends all other sessions of your account.',
  },
  async ({ c, body: { password }, done }, app) => {
    await demandPassword(c, app, password)
    const { name, session } = personIn(c)
    const ended = app.auth.sessions.endOthers(app.auth.accounts.find(name)!.id, session)
    record(c, app, 'session.end', 'done', { ended })
    return done(...redirectBack('sessions'))
  },
)

/** Longest accepted password field, characters. */
const LONGEST = 10_000

export const changePassword = route(
  {
    method: 'post',
    path: paths.password(),
    scope: 'admin',
    anyRole: true,
    person: 'Only a person has a password to change.',
    summary: 'Changes the password and ends all other sessions.',
    secrets: ['current', 'next', 'again'],
    body: () =>
      z.strictObject({
        current: text(LONGEST).default(''),
        next: text(LONGEST).default(''),
        again: maybe(LONGEST).meta({ description: 'The new password once more' }),
        username: maybe(LONGEST).meta({ description: 'For password managers; not read' }),
      }),
    response: schemas.done,
    outcomes: { 401: 'The current password is wrong.', 429: 'Too many tries.' },
  },
  async ({ c, body: { current, next, again = next }, done }, app) => {
    const { name, from, session } = personIn(c)
    const change = async () => {
      if (again !== next)
        throw new AppError('invalid', 'The new passwords do not match.', {
          details: { field: 'again' },
        })
      return app.auth.logins.changePassword({ name, current, next, from, keep: session })
    }
    const changed = await known(change())
    record(c, app, 'password.change', changed.error ? 'refused' : 'done')
    if (changed.error) throw asOwnPassword(changed.error, 'current')
    return done(...redirectBack('password'))
  },
)

export const changeAppearance = route(
  {
    method: 'post',
    path: paths.appearance(),
    scope: 'admin',
    anyRole: true,
    summary: 'Sets the appearance on this device and the form of address.',
    body: () =>
      z.strictObject({
        mode: z.enum(sorts.mode.allowed).optional(),
        density: z.enum(sorts.density.allowed).optional(),
        keys: z
          .enum(sorts.keys.allowed)
          .optional()
          .meta({ description: 'Single keys as shortcuts' }),
        address: z.enum(addresses).optional(),
      }),
    response: schemas.done,
  },
  ({ c, body: { address, ...looks }, done }, app) => {
    const person = accountIn(c)
    if (address !== undefined) {
      if (person === undefined) throw new AppError('invalid', 'Only a person is addressed.')
      app.auth.accounts.setAddress(person, address)
    }
    for (const [name, { cookie, allowed }] of Object.entries(sorts)) {
      const value = looks[name as keyof typeof looks]
      if (value !== undefined) keepChoice(c, cookie, value, allowed)
    }
    return done(...redirectBack('appearance'))
  },
)
