/** API tokens and wall keys: created, shown once, and revoked. */
import * as z from 'zod'
import { AppError } from '../../lib/base/errors.ts'
import { requesterKind } from '../../lib/base/requester.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Caller } from '../../lib/safety/accounts/auth.ts'
import { qrCode } from '../../lib/safety/accounts/factors/qr-code.ts'
import { parseLifetime } from '../../lib/safety/accounts/parse-expiry.ts'
import type { Key, Keys } from '../../lib/safety/accounts/tokens.ts'
import type { Fresh } from '../../views/account/tokens.ts'
import { neverCompress } from '../compress.ts'
import type { AppContext } from '../context.ts'
import { type RouteAuditAction, record } from '../http/audit-log.ts'
import { maybe, noFields, text } from '../http/fields.ts'
import { baseForOtherDevices, baseOf, toPlainBase } from '../http/public-url.ts'
import { personIn } from '../http/request.ts'
import { type Ctx, formOf, sendJson } from '../http/respond.ts'
import { type Route, route } from '../http/route.ts'
import { demandPassword, ownPassword } from './demand-password.ts'
import * as schemas from './schemas.ts'
import { pathOf, redirectBack, showSettings } from './settings-page.ts'

/** The differences between tokens and wall keys. */
type Kind = {
  section: 'tokens' | 'wall-keys'
  keys(app: AppContext): Keys
  one: string
  word: string
  made: RouteAuditAction
  revoked: RouteAuditAction
  fresh(c: Ctx, app: AppContext, secret: string, key: Key): Promise<Omit<Fresh, 'name' | 'secret'>>
}

const tokens: Kind = {
  section: 'tokens',
  keys: ({ auth }) => auth.tokens,
  one: paths.token(':id'),
  word: 'token',
  made: 'token.create',
  revoked: 'token.revoke',
  async fresh(c, app, _, { grantedScope }) {
    const [base, path] = [baseOf(c, app), paths.panel('nodes')]
    const plain = toPlainBase(c, app, base)
    if (grantedScope === 'view' || plain === base) return { kind: 'token', url: plain + path }
    return { kind: 'token', url: base + path, authority: plain + paths.authorityFile('crt') }
  },
}

const wallKeys: Kind = {
  section: 'wall-keys',
  keys: ({ auth }) => auth.wallKeys,
  one: paths.wallKey(':id'),
  word: 'wall key',
  made: 'wall-key.create',
  revoked: 'wall-key.revoke',
  async fresh(c, app, secret, { statusOnly }) {
    const base = baseForOtherDevices(c, app)
    const url = `${toPlainBase(c, app, base ?? baseOf(c, app))}${statusOnly ? paths.statusPage() : paths.wall()}?key=${secret}`
    return { kind: 'wall', url, qr: base ? await qrCode(url) : undefined }
  },
}

const makeKey = (kind: Kind) =>
  route(
    {
      method: 'post',
      path: pathOf(kind.section),
      scope: 'admin',
      summary: `Creates a ${kind.word}. Its secret is shown only once.`,
      body: () =>
        z.strictObject({
          name: text(1000).default(''),
          scope: z.enum(['view', 'operate', 'admin']).default('view'),
          expires: maybe(100).meta({
            description: '12h, 30d, 8w, 1y or never; at most as long as the token that makes it',
          }),
          statusOnly: z
            .boolean()
            .default(false)
            .meta({ description: 'For wall keys: it opens only the status page' }),
          ...ownPassword(),
        }),
      response: schemas.freshKey,
      status: 201,
      types: ['text/html'],
      outcomes: {
        401: 'A token with the scope admin needs the password of the person who makes it.',
      },
    },
    async ({ c, caller, body: { name, expires, password, ...asked } }, app) => {
      neverCompress(c)
      const scope = kind === wallKeys ? 'view' : asked.scope
      const lives = parseLifetime(expires)
      if (scope === 'admin') {
        if (caller.kind !== 'person') throw onlyPeople()
        await demandPassword(c, app, password)
      }
      const { key, secret } = kind.keys(app).create({
        name,
        scope,
        statusOnly: kind === wallKeys && asked.statusOnly,
        expiresAt: lives === undefined ? undefined : app.clock.now() + lives,
        by: caller.name,
        byKind: requesterKind(caller),
        family: familyOf(caller),
        owner: caller,
      })
      record(c, app, kind.made, 'done', { name: key.name, scope: key.scope })
      const fresh = { name: key.name, secret, ...(await kind.fresh(c, app, secret, key)) }
      if (formOf(c) === 'html') return showSettings(c, app, { tab: kind.section, fresh }, 201)
      const { id, expiresAt } = key
      const made = { id, name: key.name, scope: key.scope, expiresAt, secret, url: fresh.url }
      return sendJson(c, made, 201)
    },
  )

const onlyPeople = () =>
  new AppError('forbidden', 'Only a person makes a token with the scope admin.', {
    next: 'Log in with a browser, or run on the host: jarvis token create --name NAME --scope admin',
  })

/** What a token makes shares its taint and its limits; see lib/safety/accounts/tokens.ts. */
const familyOf = ({ token }: Caller): string | undefined => token?.family ?? token?.id

const revokeKey = (kind: Kind) =>
  route(
    {
      method: ['post', 'delete'],
      path: kind.one,
      scope: 'admin',
      summary: `Revokes a ${kind.word}.`,
      params: { id: 'Its id or name.' },
      body: noFields,
      response: schemas.done,
    },
    ({ c, caller, params: { id }, done }, app) => {
      const key = kind.keys(app).revoke(id, caller.name, requesterKind(caller))
      for (const { name } of [key, ...key.children]) record(c, app, kind.revoked, 'done', { name })
      return done(...redirectBack(kind.section))
    },
  )

/** After a changed password: what an intruder may have made with the account. */
export const revokeOwnKeys = route(
  {
    method: 'post',
    path: paths.ownKeys(),
    scope: 'admin',
    anyRole: true,
    person: 'Only a person has keys of an account.',
    summary: 'Revokes all tokens and wall keys that your account made, and what these have made.',
    body: noFields,
    response: schemas.done,
  },
  ({ c, done }, app) => {
    const { name } = personIn(c)
    const revoked = app.auth.people.revokeKeysOf({ name }, { by: name, byKind: 'person' })
    for (const key of revoked) record(c, app, 'token.revoke', 'done', { name: key.name })
    return done(...redirectBack('own-keys'))
  },
)

/** Routes that create and revoke tokens and wall keys. */
export const keys: readonly Route[] = [
  revokeOwnKeys,
  ...[tokens, wallKeys].flatMap((kind) => [makeKey(kind), revokeKey(kind)]),
]
