/** `jarvis backup FILE`: copies the database consistently, with or without a running server. */
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { AppError } from '../../lib/base/errors.ts'
import { isDiskFull } from '../../lib/db/disk-full.ts'
import { withAdmin } from '../admin.ts'
import type { Command } from '../command.ts'
import { exit } from '../io.ts'

export const command: Command = {
  usage: ['FILE [--with-secrets]'],
  options: {
    'with-secrets': {
      type: 'boolean',
      help: 'include the secret store and the keys of certificates',
    },
  },
  words: 1,
  notes:
    'FILE must not exist yet. The copy holds password hashes, with --with-secrets also keys in plain text: protect it like the data folder.',
  async run(args, io) {
    const [word] = args.words
    if (!word) throw new AppError('invalid', 'Add the name of a new file: jarvis backup FILE.')
    const file = resolve(io.cwd, word)
    const isNew = !existsSync(file)
    await withAdmin(io, 'backup', (admin) =>
      admin.backup(file, { withSecrets: args.values['with-secrets'] === true }),
    ).catch((error) => {
      // The copy gets its name only when it is complete; then only its audit row has failed.
      if (!isDiskFull(error) || !isNew || !existsSync(file)) throw error
      io.err('The disk with the data folder is full, so this backup is not in the audit log.')
    })
    io.out(args.values.json ? JSON.stringify({ file }) : `Written: ${file}`)
    return exit.ok
  },
}
