/** The import, with the monitors of a real Uptime Kuma. No check runs. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { openDb } from '../../../../lib/base/db/db.ts'
import { checksOf } from '../../../../lib/cluster/checks/kuma/import.ts'
import { readMonitors } from '../../../../lib/cluster/checks/kuma/read.ts'

const recorded = readFileSync(
  join(import.meta.dirname, '../../../recordings/uptime-kuma/monitors.txt'),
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
      {
        name: 'Postgres',
        tcp: '127.0.0.1:5432',
        protocol: 'postgres',
        everySeconds: 20,
        timeoutSeconds: 16,
      },
      { name: 'Router', ping: '127.0.0.2', ...usual, timeoutSeconds: 10 },
      { name: 'AdGuard', dns: 'nas.home.test', server: '127.0.0.1:53', record: 'AAAA', ...usual },
      { name: 'Nightly backup', push: true, ...usual, everySeconds: 86_400 },
      { name: 'API', http: 'http://127.0.0.1:81/', method: 'POST', ...usual },
    ],
  )
  assert.is(checks.at(-2).token, 'PushTokenOfATrialRun000000000000')
  assert.equal(
    skipped.map(({ name, why }) => `${name}: ${why}`),
    [
      'Broker: Jarvis has no check of type mqtt',
      'Guest Wi-Fi is off: it is inverted',
      'Old wiki: it is paused',
    ],
  )
})

const imported = async (...changes: object[]) => {
  const page = (await readMonitors(recorded)).find(({ type }) => type === 'keyword')
  const monitors = changes.map((change, i) => ({ ...page, id: 100 + i, parent: null, ...change }))
  return checksOf(monitors, [])
}

test('retries, logins, queries and accepted redirects mean what they meant', async () => {
  const { checks } = await imported(
    { name: 'a', maxretries: 10, retry_interval: 30 },
    { name: 'b', type: 'push', maxretries: 3, retry_interval: 3600 },
    { name: 'c', auth_method: 'bearer', bearer_token: 't', headers: '{"X-Id": 7}' },
    {
      name: 'd',
      type: 'json-query',
      json_path: 'up',
      json_path_operator: '==',
      expected_value: '1',
    },
    { name: 'e', accepted_statuscodes_json: '["200", "301-302"]' },
    { name: 'f', accepted_statuscodes_json: '["200", "301-302"]', maxredirects: 0 },
  )
  const [a, b, c, d, e, f] = checks.map(({ definition }) => definition)
  assert.equal([a.retries, a.retrySeconds, b.graceSeconds], [10, 30, 10_800])
  assert.equal(c.headers, { Authorization: 'Bearer t', 'X-Id': '7' })
  assert.equal([d.json, e.status, f.status], ['$string((up)) = "1"', [200], [200, 301, 302]])
})

test('what differs is listed, and a paused group stays out', async () => {
  const { checks, skipped, differences } = await imported(
    { name: 'Plex', timeout: 120 },
    { name: 'Plex', type: 'port', hostname: 'plex', port: 32_400 },
    { name: 'Old', type: 'group', active: 0 },
    { name: 'Older', type: 'group', parent: 102 },
    { name: 'Wiki', parent: 103 },
    { name: 'Broken', headers: '{"X-Key": secret}' },
  )
  const said = ({ name, why }) => `${name}: ${why}`
  assert.equal(
    checks.map(({ definition }) => definition.name),
    ['Plex', 'Plex (port)'],
  )
  assert.equal(differences.map(said), [
    'Plex: it waits 60 s for an answer, not 120 s',
    'Plex (port): another monitor has its name, so it got this one',
  ])
  assert.equal(skipped.map(said), [
    'Wiki: its group is paused',
    'Broken: headers: expected names with their values',
  ])
})

test('groups do not count against the limit, and a syntax error names its line', async () => {
  const rows = Array.from({ length: 2050 }, (_, id) => ({ id, type: id < 60 ? 'group' : 'push' }))
  const { checks } = checksOf(await readMonitors(Buffer.from(JSON.stringify(rows))), [])
  assert.is(checks.length, 1990)
  const broken = readMonitors(Buffer.from('[\n{"type": "push",}]'))
  assert.match(await broken.catch((error) => error.message), 'syntax error in line 2')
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
  const quoted = Buffer.from(String(recorded).replace(/:(\d[\d.]*)(?=,")/g, ':"$1"'))
  for (const file of [database, quoted, Buffer.from(marked), Buffer.from(marked, 'utf16le')])
    assert.equal(checksOf(await readMonitors(file), []), checksOf(rows, []))
  for (const file of [database.subarray(0, 200), '', 'null', '[]', '[1]', '{"monitorList":5}'])
    assert.match(
      await readMonitors(Buffer.from(file)).catch((error) => error.message),
      'no monitors',
    )
})

test.run()
