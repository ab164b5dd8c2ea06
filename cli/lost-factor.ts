/** `jarvis user lost-factor`: takes the second factor of an account away. */
import { AppError } from '../lib/base/errors.ts'
import { clean } from '../lib/base/log.ts'
import { withAdmin } from './admin.ts'
import { type Args, textOf } from './command.ts'
import { exit, type Io } from './io.ts'

/** `name`: the account that has lost it. Asks for its password, or for that of the admin in `--account`. */
export const removeLostFactor = async (name: string, args: Args, io: Io): Promise<number> => {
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
