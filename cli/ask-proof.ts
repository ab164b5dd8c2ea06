/** Asks for the password of an existing account, which vouches for what a command does. */
import type { PasswordProof } from '../lib/startup/setup/admin.ts'
import { withAdmin } from './admin.ts'
import { type Args, type Option, textOf } from './command.ts'
import type { Io } from './io.ts'

export const accountOption: Record<string, Option> = {
  account: { type: 'string', value: 'NAME', help: 'the account whose password you enter' },
}

export const accountNames = async (io: Io): Promise<string[]> =>
  (await withAdmin(io, 'user list', (admin) => admin.listAccounts())).map(({ name }) => name)

/**
 * Undefined without a terminal, without accounts, and if the answer is empty. `usual`: the account
 * whose password is asked for unless the option names another one.
 */
export const askProof = async (
  args: Args,
  io: Io,
  names: readonly string[],
  usual?: string,
): Promise<PasswordProof | undefined> => {
  if (names.length === 0 || !io.isTTY) return undefined
  const name =
    textOf(args, 'account') ??
    usual ??
    (names.length === 1 ? names[0]! : await io.ask('Your own account:'))
  const password = await io.askHidden(`Current password of ${name} (empty if it is forgotten):`)
  return password === '' ? undefined : { name, password }
}
