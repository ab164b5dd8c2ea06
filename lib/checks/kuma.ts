/**
 * Reads the monitors of Uptime Kuma from its database, from the JSON backup of version 1, or from the rows
 * of its table `monitor` as JSON. Names of columns: db/knex_init_db.js of Uptime Kuma 2.5.
 */
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { isIPv6 } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { AppError } from '../base/errors.ts'
import { harmless } from '../base/sanitize.ts'
import { checkShape, MOST_CHECKS } from '../config/checks.ts'
import { openDb } from '../db/db.ts'
import type { NewCheck } from './checks.ts'
import { idOf } from './define.ts'

type Monitor = Record<string, unknown>
export type Skipped = { name: string; why: string }

const unreadable = (): AppError =>
  new AppError('invalid', 'This file holds no monitors of Uptime Kuma.', {
    next: 'Choose kuma.db from its data folder, or a JSON backup.',
  })

/** Throws `invalid`. */
export const readMonitors = async (file: Buffer): Promise<Monitor[]> => {
  const isDatabase = file.subarray(0, 15).toString() === 'SQLite format 3'
  const rows = await (isDatabase ? fromDatabase(file) : fromJson(file)).catch(() => undefined)
  const isMonitor = (row: unknown) => typeof (row as Monitor | null)?.type === 'string'
  if (!Array.isArray(rows) || rows.length === 0 || !rows.every(isMonitor)) throw unreadable()
  return rows.slice(0, MOST_CHECKS + 1)
}

const fromJson = async (file: Buffer): Promise<unknown> => {
  // PowerShell writes UTF-16.
  const parsed = JSON.parse(new TextDecoder(file[0] === 0xff ? 'utf-16le' : 'utf-8').decode(file))
  return parsed.monitorList ?? parsed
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
      return isTable && db.all('select * from monitor order by id limit ?', [MOST_CHECKS + 1])
    } finally {
      db.close()
    }
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}

/** A monitor is skipped, with the reason, if its check would ask something else. */
export const checksOf = (monitors: readonly Monitor[], existing: readonly string[]) => {
  const names = new Set(existing.map(idOf))
  const checks: NewCheck[] = []
  const skipped: Skipped[] = []
  for (const monitor of monitors.map(withColumnNames).filter(({ type }) => type !== 'group')) {
    const name = nameIn(monitor)
    const found = names.has(idOf(name)) ? 'a check of this name exists' : convert(monitor, name)
    if (typeof found === 'string') skipped.push({ name, why: found })
    else {
      checks.push(found)
      names.add(idOf(name))
    }
  }
  return { checks, skipped }
}

/** The backup spells some columns in camel case. */
const withColumnNames = (monitor: Monitor): Monitor =>
  Object.fromEntries(
    Object.entries(monitor).map(([key, value]) => [
      key.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`),
      value,
    ]),
  )

const nameIn = ({ name, id }: Monitor): string =>
  String(name ?? '')
    .replace(/[\p{C}/\s]+/gu, ' ')
    .replace(/^[^\p{L}\p{N}]+/u, '')
    .slice(0, 60)
    .trim() || `Monitor ${Number(id)}`

const whyNot = (m: Monitor): string | undefined => {
  const isHttp = m.type === 'http' || m.type === 'keyword'
  if (m.active !== undefined && !m.active) return 'it is paused'
  if (m.upside_down || (m.type === 'keyword' && m.invert_keyword)) return 'it is inverted'
  if (isHttp && (m.auth_method || m.headers)) return 'it sends a login or headers'
  if (isHttp && !/^(?:GET|HEAD)$/i.test(String(m.method ?? 'GET'))) return 'its method is not GET'
  if (isHttp && m.proxy_id) return 'it uses a proxy'
  return listIn(m.conditions).length > 0 ? 'it has conditions' : undefined
}

const convert = (m: Monitor, name: string): NewCheck | string => {
  const asked = questionOf(m)
  const why = asked ? whyNot(m) : `Jarvis has no check of type ${harmless(String(m.type), 30)}`
  if (why) return why
  const everySeconds = Math.max(5, Math.round(Number(m.interval ?? 60)))
  const timeoutSeconds = Math.min(60, Math.ceil(Number(m.timeout)) || 10)
  const { data, error } = checkShape.safeParse({ name, ...asked, everySeconds, timeoutSeconds })
  if (error) return `${error.issues[0]?.path.join('.')}: ${error.issues[0]?.message}`
  const token = m.type === 'push' && /^[\w-]{10,64}$/.exec(String(m.push_token))?.[0]
  return { definition: data, token: token || undefined }
}

const withPort = (host: unknown, port: unknown): string =>
  `${isIPv6(String(host)) ? `[${host}]` : host}:${port}`

const questionOf = (m: Monitor): object | undefined => {
  switch (m.type) {
    case 'http':
    case 'keyword':
      return {
        http: m.url,
        ...(m.type === 'keyword' && { keyword: m.keyword }),
        ...(m.ignore_tls ? { insecure: true } : {}),
        ...statusOf(listIn(m.accepted_statuscodes ?? m.accepted_statuscodes_json)),
      }
    case 'port':
      return { tcp: withPort(m.hostname, m.port) }
    case 'ping':
      return { ping: m.hostname }
    case 'dns': {
      const [server = '1.1.1.1'] = String(m.dns_resolve_server).split(/[\s,]+/)
      return {
        dns: m.hostname,
        server: withPort(server, m.port ?? 53),
        record: m.dns_resolve_type ?? 'A',
      }
    }
    case 'push':
      return { push: true }
    default:
      return undefined
  }
}

const listIn = (value: unknown): unknown[] => {
  try {
    return [(typeof value === 'string' ? JSON.parse(value) : value) ?? []].flat()
  } catch {
    return []
  }
}

/** `["200-299", "401"]`; nothing for Kuma's default. */
const statusOf = (ranges: readonly unknown[]): { status?: number[] } => {
  if (ranges.every((range) => range === '200-299')) return {}
  const bounds = ranges.map((range) => String(range).split('-').map(Number))
  const codes = Array.from({ length: 500 }, (_, i) => 100 + i)
  return {
    status: codes.filter((code) =>
      bounds.some(([from = 0, to = from]) => code >= from && code <= to),
    ),
  }
}
