/** `jarvis backup FILE`: copies the database and the files of the data folder, with or without a running server. */

import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { isDiskFull } from '../../lib/base/db/disk-full.ts'
import { AppError } from '../../lib/base/errors.ts'
import { count } from '../../lib/base/format.ts'
import { clean } from '../../lib/base/log.ts'
import { topsOf } from '../../lib/startup/setup/restore.ts'
import { backUp } from '../admin.ts'
import type { Command } from '../command.ts'
import { exit } from '../io.ts'

export const command: Command = {
  usage: ['FILE [--with-secrets]'],
  options: {
    'with-secrets': {
      type: 'boolean',
      help: 'include jarvis.yaml, tokens, keys and the secret store',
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
    const withSecrets = args.values['with-secrets'] === true
    const contents = await backUp(io, file, { withSecrets }).catch((error) => {
      // The copy gets its name only when it is complete; then only its audit row has failed.
      if (!isDiskFull(error) || !isNew || !existsSync(file)) throw error
      io.err('The disk with the data folder is full, so this backup is not in the audit log.')
      return undefined
    })
    const { files = [], hasConfig = false, leftOut = [] } = contents ?? {}
    const lines = [
      `Written: ${file}`,
      ...(files.length > 0 ? [`With ${count(files.length, 'file')}: ${topsOf(files)}.`] : []),
      ...(hasConfig
        ? ['With jarvis.yaml and the tokens, keys and certificates that it names.']
        : []),
      ...leftOut.map((what) => `Not included: ${what}.`),
    ]
    io.out(args.values.json ? JSON.stringify({ file, ...contents }) : lines.map(clean).join('\n'))
    return exit.ok
  },
}
