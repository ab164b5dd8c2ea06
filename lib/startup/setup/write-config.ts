/** Writes the configuration file atomically, readable only by its owner. */
import {
  accessSync,
  constants,
  copyFileSync,
  existsSync,
  linkSync,
  mkdirSync,
  realpathSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { basename, dirname } from 'node:path'
import { loadConfig, type ProcessVariables } from '../../base/config/config.ts'
import { AppError } from '../../base/errors.ts'
import { writePrivateFile } from '../../base/private-file.ts'

export type WriteConfigOptions = {
  root: string
  overwrite?: boolean
  /** For a file that leaves secrets to environment variables. */
  env?: ProcessVariables
  /** If the file is a symbolic link, its target is replaced. */
  keepsLink?: boolean
}

/**
 * Validates the text like a start would, then writes it. An existing file is only replaced with
 * `overwrite` and is kept as `FILE.before`. Throws `conflict`, or `invalid` with every mistake.
 */
export const writeConfig = (
  file: string,
  text: string,
  { root, overwrite, env, keepsLink }: WriteConfigOptions,
) => {
  if (existsSync(file) && !overwrite)
    throw new AppError('conflict', `${file} already exists.`, {
      next: 'Add --overwrite to replace it; the old one is kept beside it.',
    })
  const fresh = `${file}.new`
  rmSync(fresh, { force: true })
  try {
    writeFileSync(fresh, text, { mode: 0o600, flag: 'wx', flush: true })
    loadConfig({ root, env: { ...env, JARVIS_CONFIG: fresh } })
    if (overwrite && existsSync(file)) {
      copyFileSync(file, `${file}.before`)
      if (keepsLink) writePrivateFile(realpathSync(file), text)
      else renameSync(fresh, file)
    }
    // link() fails if the file was created in the meantime; rename() would replace it.
    else linkSync(fresh, file)
  } catch (error) {
    throw toWriteError(error, file)
  } finally {
    rmSync(fresh, { force: true })
  }
}

/** Throws `failed` if the folder of the file is not writable. Makes a missing `~/.config/jarvis`. */
export const demandWritable = (file: string): void => {
  try {
    if (basename(dirname(file)) === 'jarvis')
      mkdirSync(dirname(file), { recursive: true, mode: 0o700 })
    accessSync(dirname(file), constants.W_OK | constants.X_OK)
  } catch (error) {
    throw toWriteError(error, file)
  }
}

const toWriteError = (error: unknown, file: string) => {
  if (error instanceof AppError) return error
  const code = (error as NodeJS.ErrnoException).code ?? 'unknown error'
  return new AppError('failed', `${file} cannot be written (${code}).`, {
    cause: error,
    next: 'Choose another place with --file, or fix the permissions of the folder.',
  })
}
