/** The import, with the monitors of a real Uptime Kuma. No check runs. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { checksOf, readMonitors } from '../../../lib/checks/kuma.ts'
import { openDb } from '../../../lib/db/db.ts'

const recorded = readFileSync(
  join(import.meta.dirname, '../../recordings/uptime-kuma/monitors.txt'),
)

test('monitors become checks that ask the same, or are skipped with the reason', async () => {
  const { checks, skipped } = checksOf(await readMonitors(recorded), [])
  const usual = { everySeconds: 60, timeoutSeconds: 48 }
  const status = [...Array.from({ length: 100 }, (_, i) => 200 + i), 401]
  assert.equal(
    checks.map(({ definition }) => definition),
    [
      { name: 'Photos Immich', http: 'http://127.0.0.1:2283/', keyword: 'Immich', ...usual },
      { name: 'Proxmox', http: 'https://127.0.0.1:8006', status, insecure: true, ...usual },
      { name: 'Postgres', tcp: '127.0.0.1:5432', everySeconds: 20, timeoutSeconds: 16 },
      { name: 'Router', ping: '127.0.0.2', ...usual, timeoutSeconds: 10 },
      { name: 'AdGuard', dns: 'nas.home.test', server: '127.0.0.1:53', record: 'AAAA', ...usual },
      { name: 'Nightly backup', push: true, ...usual, everySeconds: 86_400 },
    ],
  )
  assert.is(checks.at(-1).token, 'PushTokenOfATrialRun000000000000')
  assert.equal(
    skipped.map(({ name, why }) => `${name}: ${why}`),
    [
      'Broker: Jarvis has no check of type mqtt',
      'Guest Wi-Fi is off: it is inverted',
      'API: its method is not GET',
      'Old wiki: it is paused',
    ],
  )
})

test('a second import adds nothing', async () => {
  const monitors = await readMonitors(recorded)
  const names = checksOf(monitors, []).checks.map(({ definition }) => definition.name.toUpperCase())
  assert.equal(checksOf(monitors, names).checks, [])
})

test('a database and the spellings of Windows give the same rows', async () => {
  const rows = await readMonitors(recorded)
  const folder = mkdtempSync(join(tmpdir(), 'jarvis-test-'))
  const db = await openDb(join(folder, 'live.db'))
  const columns = Object.keys(rows[0]).map((name) => `value ->> '${name}' as "${name}"`)
  db.run(`create table monitor as select ${columns} from json_each(?)`, [String(recorded)])
  db.run('vacuum into ?', [join(folder, 'kuma.db')])
  db.close()
  const database = readFileSync(join(folder, 'kuma.db'))
  rmSync(folder, { recursive: true })
  const marked = `\ufeff${String(recorded).replaceAll('\n', '\r\n')}`
  for (const file of [database, Buffer.from(marked), Buffer.from(marked, 'utf16le')])
    assert.equal(checksOf(await readMonitors(file), []), checksOf(rows, []))
  for (const file of [database.subarray(0, 200), '', 'null', '[]', '[1]', '{"monitorList":5}'])
    assert.match(
      await readMonitors(Buffer.from(file)).catch((error) => error.message),
      'no monitors',
    )
})

test.run()
