/** Reads passwords and secrets from a file, a pipe or a hidden prompt. */

import { resolve } from 'node:path'
import { AppError } from '../lib/base/errors.ts'
import { readTextFile, whyUnreadable } from '../lib/base/input/text.ts'
import { type Args, textOf } from './command.ts'
import type { Io } from './io.ts'

export const passwordOption = {
  'password-file': {
    type: 'string',
    value: 'FILE',
    help: 'file with the password (default: a prompt, or a pipe)',
  },
} as const

/**
 * Reads a password. Never from an option, because options are visible in the process list. `twice`
 * asks for it again, for new passwords.
 */
export const readPassword = async (
  args: Args,
  io: Io,
  question: string,
  twice = false,
): Promise<string> => {
  const file = textOf(args, 'password-file')
  if (file) return firstLine(readSecretFile(resolve(io.cwd, file)))
  if (!io.isTTY) {
    const piped = firstLine(await io.input())
    if (piped) return piped
    throw new AppError('invalid', 'There is no password.', {
      next: 'Pipe it in, or use --password-file FILE.',
    })
  }
  const typed = await io.askHidden(question)
  if (twice && (await io.askHidden('Repeat password:')) !== typed)
    throw new AppError('invalid', 'The passwords do not match. Nothing was changed.')
  return typed
}

const firstLine = (text: string) => text.split(/\r?\n/)[0] ?? ''

export const readSecretFile = (file: string): string => {
  try {
    return readTextFile(file)
  } catch (cause) {
    throw new AppError('invalid', `${file} ${whyUnreadable(cause)}.`, { cause })
  }
}
