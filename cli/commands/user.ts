/** `jarvis user`: adds and removes accounts and sets new passwords, also after a forgotten one. */

import { AppError } from '../../lib/base/errors.ts'
import { clean } from '../../lib/base/log.ts'
import type { Scope } from '../../lib/safety/accounts/auth.ts'
import { withAdmin } from '../admin.ts'
import { accountNames, accountOption, askProof } from '../ask-proof.ts'
import { type Args, type Command, textOf } from '../command.ts'
import { exit, type Io } from '../io.ts'
import { passwordOption, readPassword } from '../secret-input.ts'

const roles: Scope[] = ['view', 'operate', 'admin']

/** `name`: the account that has lost its second factor. Asks for its password, or for that of the admin in `--account`. */
const removeLostFactor = async (name: string, args: Args, io: Io): Promise<number> => {
  if (!io.isTTY)
    throw new AppError('forbidden', 'Only a person at a terminal can remove a second factor.', {
      next: 'Run it on a terminal.',
    })
  const by = textOf(args, 'account') ?? name
  const password = await io.askHidden(`Password of ${clean(by)}:`)
  if (password === '')
    throw new AppError('unauthorized', 'Removing a second factor requires a password.', {
      next: `If it is forgotten too, set a new one first: jarvis user password ${clean(name)}`,
    })
  await withAdmin(io, 'user lost-factor', (admin) =>
    admin.removeLostFactor({ name, proof: { name: by, password } }),
  )
  if (args.values.json) io.out(JSON.stringify({ name }))
  else io.out(`${clean(name)} logs in with the password alone. The passkeys are still there.`)
  return exit.ok
}

export const command: Command = {
  usage: [
    'add NAME [--role view|operate|admin] [--password-file FILE]',
    'password [NAME] [--password-file FILE]',
    'remove NAME',
    'lost-factor NAME',
    'list',
  ],
  options: {
    role: {
      type: 'string',
      value: 'ROLE',
      help: 'view = read, operate = also act and approve, admin = everything (default)',
    },
    ...accountOption,
    ...passwordOption,
  },
  words: 2,
  notes: [
    'Asks for the password of an existing account. Without it, or without a terminal, a new login can view',
    'and act, but approves nothing for 24 hours, unless a person confirms it under Settings, Access, Users.',
  ].join('\n'),
  async run(args, io) {
    const [verb, name] = args.words
    if (verb === 'list') return list(args, io)
    if (verb === 'password') return setPassword(name, args, io)
    if (verb !== 'add' && verb !== 'remove' && verb !== 'lost-factor')
      throw new AppError('invalid', `"${verb ?? ''}" is not a user command.`, {
        next: 'Use add, password, remove, lost-factor or list.',
      })
    if (!name)
      throw new AppError('invalid', `Add the name of the account: jarvis user ${verb} NAME.`)
    if (verb === 'lost-factor') return removeLostFactor(name, args, io)
    return verb === 'add' ? add(name, args, io) : remove(name, args, io)
  },
}

const list = async ({ values }: Args, io: Io) => {
  const accounts = await withAdmin(io, 'user list', (admin) => admin.listAccounts())
  const lines = accounts.map((a) => `${a.role.padEnd(7)}  ${a.name}`)
  if (values.json) io.out(JSON.stringify(accounts, null, 2))
  else io.out(lines.join('\n') || 'There is no account yet.')
  return exit.ok
}

const add = async (name: string, args: Args, io: Io) => {
  const role = textOf(args, 'role')?.toLowerCase() as Scope | undefined
  if (role && !roles.includes(role))
    throw new AppError('invalid', `"${role}" is not a role.`, {
      next: 'Use view, operate or admin.',
    })
  const proof = await askProof(args, io, await accountNames(io))
  const password = await readPassword(args, io, `Password for ${name}:`, true)
  const { account, isConfirmed } = await withAdmin(io, 'user add', (admin) =>
    admin.addAccount({ name, password, ...(role && { role }), ...(proof && { proof }) }),
  )
  return report({ ...account, isConfirmed }, `Welcome, ${account.name}.`, args, io)
}

const setPassword = async (asked: string | undefined, args: Args, io: Io) => {
  const names = await accountNames(io)
  const name = asked ?? onlyOf(names)
  const proof = await askProof(args, io, names, name)
  const password = await readPassword(args, io, 'New password:', true)
  const { account, isConfirmed } = await withAdmin(io, 'user password', (admin) =>
    admin.setPassword({ name, password, ...(proof && { proof }) }),
  )
  return report({ ...account, isConfirmed }, `${account.name} has a new password.`, args, io)
}

const remove = async (name: string, args: Args, io: Io) => {
  const proof = await askProof(args, io, await accountNames(io))
  if (!proof)
    throw new AppError('forbidden', 'Removing an account needs the password of an admin.', {
      next: 'Run it on a terminal, or use the page Settings, Access, Users.',
    })
  const account = await withAdmin(io, 'user remove', (admin) =>
    admin.removeAccount({ name, proof }),
  )
  io.out(
    args.values.json
      ? JSON.stringify({ id: account.id, name: account.name })
      : `The account ${account.name} is removed. Its sessions and keys have ended.`,
  )
  return exit.ok
}

type Changed = { id: number; name: string; isConfirmed: boolean }

const report = ({ id, name, isConfirmed }: Changed, words: string, { values }: Args, io: Io) => {
  io.out(values.json ? JSON.stringify({ id, name, isConfirmed }) : words)
  if (!isConfirmed)
    io.err(
      'The login can view and run actions immediately. It approves nothing for 24 hours, unless a person who is logged in confirms it.',
    )
  return exit.ok
}

/** The name can be left out if there is only one account. */
const onlyOf = (names: string[]): string => {
  if (names.length === 1) return names[0]!
  throw names.length === 0
    ? new AppError('not-found', 'There is no account yet.', {
        next: 'Create one: jarvis user add NAME.',
      })
    : new AppError('invalid', `Which account? There are ${names.join(', ')}.`)
}
