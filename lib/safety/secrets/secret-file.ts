/**
 * The file with the secrets, beside the database and readable only by its owner. It is read for each
 * use, so no copy can be out of date.
 */
import { readFileSync } from 'node:fs'
import * as z from 'zod'
import { AppError } from '../../base/errors.ts'
import { lazy } from '../../base/lazy.ts'
import { writePrivateFile } from '../../base/private-file.ts'

/** `setAt`: milliseconds since 1970; `setBy`: the account, or `command line`. */
export type StoredSecret = { value: string; setAt: number; setBy: string }
export type StoredSecrets = Record<string, StoredSecret>

const shape = lazy(() =>
  z.strictObject({
    version: z.literal(1),
    secrets: z.record(
      z.string(),
      z.strictObject({ value: z.string(), setAt: z.number(), setBy: z.string() }),
    ),
  }),
)

export type SecretFile = {
  /** Throws `conflict` if the file is damaged or cannot be read. */
  read(): StoredSecrets
  /** On disk when this returns. Throws `conflict` instead of replacing a damaged file. */
  change(edit: (secrets: StoredSecrets) => StoredSecrets): void
}

export const createSecretFile = (path: string): SecretFile => {
  const read = (): StoredSecrets => {
    const text = textOf(path)
    if (text === undefined) return {}
    const parsed = shape().safeParse(parse(text))
    if (parsed.success) return parsed.data.secrets
    // Neither the parser's message nor the issues are passed on: both can quote the content.
    throw new AppError('conflict', `${path} is damaged, so no secret can be read or stored.`, {
      next: 'Jarvis leaves it unchanged. Repair it, or move it away and enter the secrets again.',
    })
  }
  return {
    read,
    change(edit) {
      const secrets = edit(read())
      try {
        writePrivateFile(path, `${JSON.stringify({ version: 1, secrets }, null, 2)}\n`)
      } catch (cause) {
        throw fileError(path, 'written', cause)
      }
    },
  }
}

const textOf = (path: string): string | undefined => {
  try {
    return readFileSync(path, 'utf8')
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw fileError(path, 'read', cause)
  }
}

const parse = (text: string): unknown => {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}

const fileError = (path: string, verb: 'read' | 'written', cause: unknown) => {
  const code = (cause as NodeJS.ErrnoException).code ?? 'unknown error'
  return new AppError('conflict', `${path} cannot be ${verb} (${code}).`, {
    next: code === 'ENOSPC' ? 'Free some space.' : 'Check the permissions of the data folder.',
  })
}
