/**
 * The program's log on standard error, one line per entry: `area: sentence key=value`. Control
 * characters are removed, because text from the cluster could otherwise forge lines or move the
 * cursor. Secrets are masked.
 */

import type { Clock } from './clock.ts'
import { withoutInvisible } from './invisible.ts'
import { withoutSecrets } from './mask/mask.ts'

export type LogLevel = 'debug' | 'info' | 'warn' | 'error'
export type LogFields = Record<string, string | number | boolean | null | undefined>
export type Log = Record<LogLevel, (message: string, fields?: LogFields) => void>

const rank: Record<LogLevel, number> = { debug: 0, info: 1, warn: 2, error: 3 }

/**
 * Puts a text into one line: C0 and C1 controls, line separators and direction overrides become
 * spaces, and other invisible characters are removed.
 */
export const clean = (text: string): string =>
  withoutInvisible(
    text.replace(/[\u0000-\u001f\u007f-\u009f\u2028\u2029\u202a-\u202e\u2066-\u2069]+/g, ' '),
  )

const value = (v: LogFields[string]) => {
  const text = clean(withoutSecrets(String(v)))
  return /^[\w.:/@!+-]+$/.test(text) ? text : JSON.stringify(text)
}

export const createLog = (
  clock: Pick<Clock, 'now'>,
  { least = 'info', write }: { least?: LogLevel; write?: (line: string) => void } = {},
): Log => {
  const out = write ?? ((line: string) => void process.stderr.write(`${line}\n`))
  const at =
    (level: LogLevel) =>
    (message: string, fields: LogFields = {}) => {
      if (rank[level] < rank[least]) return
      const extra = Object.entries(fields)
        .filter(([, v]) => v !== undefined)
        .map(([k, v]) => ` ${k}=${value(v)}`)
        .join('')
      out(
        `${new Date(clock.now()).toISOString()} ${level.padEnd(5)} ${clean(withoutSecrets(message))}${extra}`,
      )
    }
  return { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') }
}

export const silentLog: Log = { debug() {}, info() {}, warn() {}, error() {} }
