/**
 * Records a release for `promises.ts`: starts it in demo mode on loopback, uses it, and writes its
 * data to a folder beside this file.
 *
 *     node --import tsx test/releases/record.ts NAME CHECKOUT
 */

import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { type Db, openDb } from '../../lib/base/db/db.ts'
import { alice } from '../support/cast.ts'
import { listRows } from './dump.ts'
import { type Access, type Product, request } from './request.ts'

const tool = (name: string, args: object = {}, verb = 'execute') =>
  `token POST /api/tools/${verb} ${JSON.stringify({ tool: name, args })}`
const automation = (rest: string) =>
  ['machines', 'automation'].map((page) => rest.replace('PAGE', `/settings/${page}`))

/** What makes the data. A release that lacks a route answers 404, and the line is skipped. */
const USES = [
  tool('guest_start', { vmid: 100 }),
  tool('guest_snapshot', { vmid: 303, name: 'before-update' }),
  tool('guest_stop', { vmid: 302 }),
  tool('guest_stop', { vmid: 300 }),
  'alice POST /approvals/2/deny',
  'alice POST /chat {"text":"how is the cluster?"}',
  'alice POST /chat/1/name {"title":"Grüße vom Dachboden"}',
  'alice POST /memory {"tier":"fact","text":"The NAS stands in the attic.","about":"guest/303"}',
  'alice POST /settings/protection/mark {"kind":"guest","id":"303","why":"heats the flat"}',
  ...automation(
    'alice POST PAGE/raises {"tool":"guest_reboot","tier":"RED","why":"never unasked"}',
  ),
  'alice POST /settings/machines/limits {"nodeDeeds":"7","sameDeeds":"9"}',
  'alice POST /settings/automation/limits {"nodeActions":"7","sameActions":"9"}',
  ...automation('alice POST PAGE/night {"from":"3","until":"4"}'),
  'alice POST /settings/secrets {"name":"duckdns-token","value":"made-up-for-the-record"}',
  'alice POST /environments {"name":"blog","extends":"base","description":"My blog"}',
  'alice POST /lab/scenarios/guest-crashed {"on":"1","target":"303"}',
]

/** Files of the data folder that people fill. */
const FILES = ['secrets.json', 'environments/base.yaml', 'environments/blog.yaml']

const [name, checkout] = process.argv.slice(2)
if (!name || !checkout) throw new Error('Usage: record.ts NAME CHECKOUT')
const root = resolve(checkout)
const out = join(import.meta.dirname, name)
const data = mkdtempSync(join(tmpdir(), 'jarvis-release-'))
const env = {
  PATH: process.env.PATH,
  ...{ JARVIS_LAB: '1', JARVIS_DATA: data, JARVIS_HOST: '127.0.0.1', JARVIS_PORT: '0', TZ: 'UTC' },
}

const command = (argv: string[]): Promise<string> =>
  new Promise((done) =>
    execFile(process.execPath, ['jarvis', ...argv], { cwd: root, env }, (_, text) =>
      done(text),
    ).stdin?.end(),
  )

/** Three polls, after which everything has been read and judged. */
const SETTLE_MS = 15_000

const whileServing = async <T>(work: (url: string, welcome: string) => Promise<T>): Promise<T> => {
  const server = spawn(process.execPath, ['jarvis', 'serve', '--json'], { cwd: root, env })
  try {
    const { url, welcome } = JSON.parse(String((await once(server.stdout, 'data'))[0]))
    await wait(SETTLE_MS)
    return await work(url, welcome)
  } finally {
    server.kill()
    await once(server, 'close')
  }
}

const use = async (url: string, welcome: string): Promise<Access> => {
  const met = await fetch(`${url}/welcome`, {
    method: 'POST',
    redirect: 'manual',
    headers: { origin: url, accept: 'text/html' },
    body: new URLSearchParams({ code: new URL(welcome).searchParams.get('code')!, ...alice }),
  })
  const cookie = met.headers
    .getSetCookie()
    .map((line) => line.split(';')[0])
    .join('; ')
  const token = await command(['token', 'create', '--name', 'scripts', '--scope', 'operate'])
  const product: Product = { url, cookie, token: token.trim() }
  const wall = await request(product, 'alice POST /settings/wall-keys {"name":"hall"}')
  for (const line of USES) console.log((await request(product, line)).status, line)
  await wait(SETTLE_MS)
  return { cookie, token: product.token, wallKey: /jw_[\w-]+/.exec(await wall.text())![0] }
}

/** Tables, then rows, then indexes and triggers. Samples are left out but for a few, for their size. */
const dumpOf = (db: Db): string => {
  type Part = { type: string; name: string; sql: string }
  const all = db.all<Part>(
    "select * from sqlite_master where sql not null and name != 'sqlite_sequence'",
  )
  const shadows = db.all<Part>("select name from pragma_table_list where type = 'shadow'")
  const tables = all.filter(({ type }) => type === 'table')
  const isShadow = (table: Part) => shadows.some((one) => one.name === table.name)
  const rowsOf = ({ name }: Part): string[] => listRows(db, name, name.includes('sample') ? 5 : -1)
  const { user_version } = db.first<{ user_version: number }>('pragma user_version')!
  return [
    `pragma user_version = ${user_version}`,
    ...tables.filter((table) => !isShadow(table)).map(({ sql }) => sql),
    ...tables.filter(({ sql }) => !/^create virtual/i.test(sql)).flatMap(rowsOf),
    ...all.filter(({ type }) => type !== 'table').map(({ sql }) => sql),
  ]
    .map(
      (sql) =>
        `${sql.replace(/^create[\s\S]*/i, (all) => all.replace(/\s*--.*/g, '').replace(/\s+/g, ' '))};\n`,
    )
    .join('')
}

const access = await whileServing(use)
rmSync(out, { recursive: true, force: true })
mkdirSync(out)
const db = await openDb(join(data, 'lab/jarvis.db'))
writeFileSync(join(out, 'jarvis.sql'), dumpOf(db))
db.close()
for (const file of FILES.filter((one) => existsSync(join(data, 'lab', one))))
  cpSync(join(data, 'lab', file), join(out, 'files', file))
const example = readFileSync(join(root, 'jarvis.example.yaml'), 'utf8')
writeFileSync(join(out, 'config.yaml'), example.replace(/(^| +)#.*/gm, '').replace(/^\s*\n/gm, ''))
writeFileSync(
  join(out, 'access.json'),
  `${JSON.stringify({ at: new Date(), ...access }, null, 2)}\n`,
)
rmSync(data, { recursive: true })
