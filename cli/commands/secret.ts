/** `jarvis secret`: the secret store. A value comes from a hidden prompt, a pipe or a file, never from an argument. */
import { AppError } from '../../lib/base/errors.ts'
import { clean } from '../../lib/base/log.ts'
import { secretJson, secretsText } from '../../lib/safety/secrets/describe.ts'
import { withAdmin } from '../admin.ts'
import type { Args, Command } from '../command.ts'
import { exit, type Io } from '../io.ts'

export const command: Command = {
  usage: ['set NAME', 'list', 'remove NAME'],
  options: {},
  // More words than it takes: the general refusal would repeat a secret that was typed as an argument.
  words: 100,
  notes:
    'set asks for the value, or reads it from a pipe: jarvis secret set claude-key < FILE. Nothing ever shows a stored value.',
  async run(args, io) {
    const [verb = 'list', name, ...more] = args.words
    if (more.length > 0 || (verb === 'list' && name !== undefined))
      throw new AppError('invalid', 'There are too many arguments.', {
        next: 'A secret is never an argument, because others can see it in the process list. Change it if it was one.',
      })
    if (verb === 'list') return list(args, io)
    if (verb !== 'set' && verb !== 'remove')
      throw new AppError('invalid', 'That is not a secret command.', {
        next: 'Use set, list or remove.',
      })
    if (!name) throw new AppError('invalid', `Add the name: jarvis secret ${verb} claude-key.`)
    return verb === 'set' ? set(name, args, io) : remove(name, args, io)
  },
}

const set = async (name: string, args: Args, io: Io) => {
  const value = io.isTTY ? await io.askHidden(`The value of ${clean(name)}:`) : await io.input()
  await withAdmin(io, 'secret set', (admin) => admin.setSecret({ name, value }))
  io.out(args.values.json ? JSON.stringify({ name, stored: true }) : `${name} is stored.`)
  return exit.ok
}

const remove = async (name: string, args: Args, io: Io) => {
  await withAdmin(io, 'secret remove', (admin) => admin.removeSecret(name))
  io.out(args.values.json ? JSON.stringify({ name, stored: false }) : `${name} is removed.`)
  return exit.ok
}

const list = async (args: Args, io: Io) => {
  const secrets = await withAdmin(io, 'secret list', (admin) => admin.listSecrets())
  io.out(
    args.values.json
      ? JSON.stringify(secrets.map(secretJson), null, 2)
      : secretsText(secrets, io.clock.now()),
  )
  return exit.ok
}
