/** `jarvis token`: bearer tokens for scripts. Standard output holds only the new token. */

import type { Clock } from '../../lib/base/clock.ts'
import { AppError } from '../../lib/base/errors.ts'
import { clean } from '../../lib/base/log.ts'
import type { Scope } from '../../lib/safety/accounts/auth.ts'
import { parseLifetime } from '../../lib/safety/accounts/parse-expiry.ts'
import type { Key } from '../../lib/safety/accounts/tokens.ts'
import { withAdmin } from '../admin.ts'
import { accountNames, accountOption, askProof } from '../ask-proof.ts'
import { type Args, type Command, requiredText, textOf } from '../command.ts'
import { exit, type Io } from '../io.ts'

const scopes: Scope[] = ['view', 'operate', 'admin']

export const command: Command = {
  usage: [
    'create --name NAME --scope view|operate|admin [--expires 30d]',
    'list',
    'revoke NAME|ID',
  ],
  options: {
    name: { type: 'string', value: 'NAME', help: 'what the token is for' },
    scope: {
      type: 'string',
      value: 'SCOPE',
      help: 'view = read, operate = run actions, admin = change settings',
    },
    expires: {
      type: 'string',
      value: 'TIME',
      help: 'time until it expires: 12h, 30d (default: never)',
    },
    ...accountOption,
  },
  words: 2,
  notes: [
    'The scope admin asks for the password of an admin and needs a terminal. With --account, the token is yours;',
    'otherwise it belongs to the command line and shares its hourly limits.',
  ].join('\n'),
  async run(args, io) {
    const [verb, which] = args.words
    if (verb === 'create') return create(args, io)
    if (verb === 'list' || verb === undefined) return list(args, io)
    if (verb === 'revoke') return revoke(which, args, io)
    throw new AppError('invalid', `"${verb}" is not a token command.`, {
      next: 'Use create, list or revoke.',
    })
  },
}

const create = async (args: Args, io: Io) => {
  const name = requiredText(args, 'name', 'grafana')
  const scope = requiredText(args, 'scope', 'view').toLowerCase() as Scope
  if (!scopes.includes(scope))
    throw new AppError('invalid', `"${scope}" is not a scope.`, {
      next: 'Use view, operate or admin.',
    })
  const expiresAt = expiry(textOf(args, 'expires'), io.clock)
  const asksProof = scope === 'admin' || textOf(args, 'account') !== undefined
  const proof = asksProof ? await askProof(args, io, await accountNames(io)) : undefined
  const made = await withAdmin(io, 'token create', (admin) =>
    admin.createToken({
      name,
      scope,
      ...(expiresAt !== undefined && { expiresAt }),
      ...(proof && { proof }),
    }),
  )
  io.out(args.values.json ? JSON.stringify({ ...view(made.key), token: made.secret }) : made.secret)
  return exit.ok
}

/** Parses `12h` or `30d` into a time stamp in ms. */
const expiry = (text: string | undefined, clock: Clock): number | undefined => {
  const lifetime = parseLifetime(text)
  return lifetime && clock.now() + lifetime
}

const list = async (args: Args, io: Io) => {
  const keys = await withAdmin(io, 'token list', (admin) => admin.listTokens())
  if (args.values.json) io.out(JSON.stringify(keys.map(view), null, 2))
  else if (keys.length === 0) io.out('There are no tokens.')
  else for (const key of keys) io.out(line(key, io.clock.now()))
  return exit.ok
}

const revoke = async (which: string | undefined, args: Args, io: Io) => {
  if (!which) throw new AppError('invalid', 'Add the name of the token: jarvis token revoke NAME.')
  const key = await withAdmin(io, 'token revoke', (admin) => admin.revokeToken(which))
  io.out(args.values.json ? JSON.stringify(view(key)) : `${clean(key.name)} is revoked.`)
  return exit.ok
}

const iso = (at: number | null) => (at === null ? null : new Date(at).toISOString())

const view = (key: Key) => ({
  id: key.id,
  name: key.name,
  scope: key.scope,
  made: iso(key.madeAt),
  madeBy: key.madeBy,
  makerKind: key.makerKind,
  expires: iso(key.expiresAt),
  used: iso(key.usedAt),
  revoked: iso(key.revokedAt),
})

const line = (key: Key, now: number) => {
  const day = (at: number) => new Date(at).toISOString().slice(0, 10)
  const state = key.revokedAt
    ? `revoked ${day(key.revokedAt)}`
    : key.expiresAt === null
      ? 'does not expire'
      : `${key.expiresAt <= now ? 'expired' : 'until'} ${day(key.expiresAt)}`
  const used = key.usedAt === null ? 'never used' : `last used ${day(key.usedAt)}`
  const maker = `created by ${key.makerKind === 'token' ? 'the token ' : ''}${clean(key.madeBy)}`
  return `${key.id}  ${key.scope.padEnd(7)}  ${clean(key.name)}  (${state}, ${used}, ${maker})`
}
