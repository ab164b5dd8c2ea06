/**
 * Reads the monitors of Uptime Kuma from its database, from the JSON backup of version 1, or from the rows
 * of its table `monitor` as JSON. Names of columns: db/knex_init_db.js of Uptime Kuma 2.5.
 */

import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { MOST_CHECKS } from '../../../base/config/checks.ts'
import { openDb } from '../../../base/db/db.ts'
import { AppError, messageOf } from '../../../base/errors.ts'
import { parseJson } from '../../../base/input/json.ts'
import { decodeText, whyNotText } from '../../../base/input/text.ts'

export type Monitor = Record<string, unknown>

/** Groups and monitors that are skipped become no checks. */
const MOST_ROWS = 5 * MOST_CHECKS

const unreadable = (why = 'This file holds no monitors of Uptime Kuma.'): AppError =>
  new AppError('invalid', why, { next: 'Choose kuma.db from its data folder, or a JSON backup.' })

/** Throws `invalid`. */
export const readMonitors = async (file: Buffer): Promise<Monitor[]> => {
  const isDatabase = file.subarray(0, 15).toString() === 'SQLite format 3'
  const rows = isDatabase ? await fromDatabase(file).catch(() => undefined) : fromJson(file)
  const isMonitor = (row: unknown) => typeof (row as Monitor | null)?.type === 'string'
  if (!Array.isArray(rows) || rows.length === 0 || !rows.every(isMonitor)) throw unreadable()
  if (rows.length > MOST_ROWS)
    throw new AppError('invalid', `This file has more than ${MOST_ROWS} monitors and groups.`)
  return rows.map(withColumnNames)
}

const fromJson = (file: Buffer): unknown => {
  const text = decodeText(file).trim()
  if (!/^[[{]/.test(text)) return undefined
  const why = whyNotText(text)
  if (why) throw new AppError('invalid', `This file ${why}.`)
  try {
    const parsed = parseJson(text) as { monitorList?: unknown }
    return parsed.monitorList ?? parsed
  } catch (error) {
    if (error instanceof AppError) throw error
    // The message of V8 may quote the file, which holds passwords.
    const at = /at position (\d+)/.exec(messageOf(error))?.[1]
    const line = at && ` in line ${text.slice(0, Number(at)).split('\n').length}`
    throw unreadable(`The JSON in this file has a syntax error${line ?? ', or is cut off'}.`)
  }
}

const fromDatabase = async (file: Buffer): Promise<unknown> => {
  const folder = await mkdtemp(join(tmpdir(), 'jarvis-kuma-'))
  try {
    await writeFile(join(folder, 'kuma.db'), file)
    const db = await openDb(join(folder, 'kuma.db'))
    try {
      // A view of this name could run for ever.
      const isTable = db.first(
        "select 1 from sqlite_master where type = 'table' and name = 'monitor'",
      )
      return isTable && db.all('select * from monitor order by id limit ?', [MOST_ROWS + 1])
    } finally {
      db.close()
    }
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}

/** Exports from MariaDB write numbers as text, and "0" would count as true. */
const NUMBERS =
  /^(?:id|parent|active|upside_down|invert_keyword|ignore_tls|maxredirects|expiry_notification|cache_bust|retry_\w+)$/

/** The backup spells some columns in camel case. */
const withColumnNames = (monitor: Monitor): Monitor =>
  Object.fromEntries(
    Object.entries(monitor).map(([key, value]) => {
      const column = key.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`)
      return [column, typeof value === 'string' && NUMBERS.test(column) ? Number(value) : value]
    }),
  )
