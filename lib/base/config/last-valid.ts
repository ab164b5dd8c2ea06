/** Keeps a service or container watching after a faulty edit, because nobody sees it exit. */
import { mkdirSync } from 'node:fs'
import { basename } from 'node:path'
import { AppError, messageOf } from '../errors.ts'
import type { Log } from '../log.ts'
import { writePrivateFile } from '../private-file.ts'
import {
  buildConfig,
  type Config,
  type LoadOptions,
  loadConfig,
  type ProcessVariables,
} from './config.ts'
import { exists, inContainer, lastValidFile, placesOf } from './locate.ts'
import { readConfigText } from './yaml-file.ts'

/** The systemd unit sets `JARVIS_SERVICE`. */
export const isUnattended = (env: ProcessVariables): boolean =>
  inContainer(env) || env.JARVIS_SERVICE === '1'

/** Copies the file that `config` was just read from. A failure does not keep Jarvis from starting. */
export const keepLastValid = ({ mode, file, data, fallback }: Config, log: Log): void => {
  if (mode !== 'real' || !file || fallback) return
  try {
    mkdirSync(data, { recursive: true, mode: 0o700 })
    writePrivateFile(lastValidFile(data), readConfigText(file))
  } catch (error) {
    log.warn('config: no copy of the configuration was kept', { reason: messageOf(error) })
  }
}

/** Throws the mistakes of the configuration if there is no copy, or if that does not work either. */
export const loadOrLastValid = (options: LoadOptions): Config => {
  try {
    return loadConfig(options)
  } catch (error) {
    if (!(error instanceof AppError)) throw error
    try {
      const { config: file, data } = placesOf(options)
      const fallback = { copy: lastValidFile(data), reason: describeFault(file, error) }
      return buildConfig(options, { mode: 'real', file, data, fallback })
    } catch {
      throw error
    }
  }
}

/** Only the name of the setting is quoted: its value, or a parser's words about it, may hold a secret. */
const describeFault = (file: string, { details }: AppError): string => {
  const name = `The file ${basename(file)}`
  if (!exists(file)) return `${name} is missing.`
  if (details?.why) return `${name} ${details.why}.`
  if (!details?.line) return `${name} is incomplete or cannot be read.`
  const line = readConfigText(file).split('\n')[Number(details.line) - 1] ?? ''
  const setting = /^[\s{-]*([a-zA-Z]{1,24}):(?:\s|$)/.exec(line)?.[1]
  return `${name} has a mistake in line ${details.line}${setting ? `, at "${setting}:"` : ''}.`
}
