/** Today's Jarvis in demo mode on the data that a release has written, at the time of the recording, after a killed migration. */
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startJarvis } from '../../jarvis.ts'
import { type Clock, systemClock } from '../../lib/base/clock.ts'
import { loadConfig } from '../../lib/base/config/config.ts'
import { type Db, openDb } from '../../lib/base/db/db.ts'
import { silentLog } from '../../lib/base/log.ts'
import { root, run } from '../cli/driver.ts'
import { alice } from '../support/cast.ts'
import { killMigration } from './killed-migration.ts'
import type { Access, Product } from './request.ts'

const RECORDINGS = join(root, 'test/releases')

/** Each release with runbooks of the owner has printed this one in its manual. */
const RUNBOOK = `title: Start the media server again
problem: service.failed
object: node/pve
contains: smbd
overWithin: 2
steps:
  - tool: service_start
    args: { node: pve, service: smbd }
`

export const recorded = (release: string, file: string): string =>
  readFileSync(join(RECORDINGS, release, file), 'utf8')

export const schemaOf = (release: string): number =>
  Number(/^pragma user_version = (\d+)/.exec(recorded(release, 'jarvis.sql'))![1])

/** The newest release comes first. */
export const listReleases = (): string[] =>
  readdirSync(RECORDINGS, { withFileTypes: true })
    .flatMap((one) => (one.isDirectory() ? one.name : []))
    .sort((a, b) => schemaOf(b) - schemaOf(a))

export const dbOf = async (release: string, file = ':memory:'): Promise<Db> => {
  const db = await openDb(file)
  db.exec(`pragma foreign_keys = off; begin; ${recorded(release, 'jarvis.sql')} commit`)
  return db
}

/** An update ends the recorded session. A kept connection would expire while the migrations are compared. */
const logIn = async (url: string): Promise<string> => {
  const { headers } = await fetch(`${url}/login`, {
    method: 'POST',
    redirect: 'manual',
    headers: { origin: url, connection: 'close' },
    body: new URLSearchParams(alice),
  })
  return headers
    .getSetCookie()
    .map((line) => line.split(';')[0])
    .join('; ')
}

export type Upgraded = Product &
  Access & { data: string; command(argv: string[]): Promise<string>; close(): Promise<void> }

export const upgrade = async (release: string): Promise<Upgraded> => {
  const { at, ...access }: Access & { at: string } = JSON.parse(recorded(release, 'access.json'))
  const behind = Date.now() - Date.parse(at)
  const clock: Clock = { ...systemClock, now: () => Date.now() - behind }
  const folder = mkdtempSync(join(tmpdir(), 'jarvis-release-'))
  const env = { JARVIS_LAB: '1', JARVIS_DATA: folder, JARVIS_HOST: '127.0.0.1', JARVIS_PORT: '0' }
  const config = loadConfig({ root, env })
  const { data } = config
  mkdirSync(data)
  const files = join(RECORDINGS, release, 'files')
  if (existsSync(files)) cpSync(files, data, { recursive: true })
  ;(await dbOf(release, join(data, 'jarvis.db'))).close()
  await killMigration(join(data, 'jarvis.db'))
  mkdirSync(join(data, 'runbooks'))
  writeFileSync(join(data, 'runbooks/media.yaml'), RUNBOOK)
  const jarvis = await startJarvis({ config, log: silentLog, version: '9.8.7', clock })
  return {
    ...access,
    cookie: await logIn(jarvis.url),
    data,
    url: jarvis.url,
    command: async (argv) => (await run(argv, { env, clock })).out,
    async close() {
      await jarvis.stop()
      rmSync(folder, { recursive: true, force: true })
    },
  }
}
