/** Checks the maintenance that `jarvis.ts` starts by itself. */
import { join } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createScenarioClock } from '../cli/drills/clock.ts'
import { startJarvis } from '../jarvis.ts'
import { days, hours } from '../lib/base/clock.ts'
import { loadConfig } from '../lib/base/config/config.ts'
import { type Db, openDb } from '../lib/base/db/db.ts'
import { silentLog } from '../lib/base/log.ts'
import { root, withFolder } from './cli/driver.ts'
import { NOON } from './support/clock.ts'

const maintenance = suite('maintenance')

/** One row of each kind, older than any retention period. */
const leaveOldThings = (db: Db) => {
  const long = NOON - days(4000)
  db.run(
    "insert into events (at, kind, severity, subject, payload) values (?, 'x.y', 0, '', '{}')",
    [long],
  )
  db.run("insert into samples values ('node/gone', 900, ?, x'00')", [long])
  db.run("insert into login_tries values ('address 203.0.113.9', 5, ?, ?)", [long, long])
  db.run(
    `insert into actions (tool, args, target, label, who, who_kind, who_from, state, started_at, ended_at, audit_id)
     values ('guest_start', '{}', 'guest/1', 'x', 'alice', 'person', 'local', 'done', ?, ?, 1)`,
    [long, long],
  )
}

maintenance('rows past their retention period are deleted within a day', () =>
  withFolder(async (folder) => {
    const clock = createScenarioClock(NOON)
    const env = { JARVIS_SETUP: '1', JARVIS_CONFIG: join(folder, 'jarvis.yaml') }
    const base = loadConfig({ root, env: { ...env, JARVIS_DATA: folder } })
    const config = {
      ...base,
      timeZone: 'UTC',
      server: { ...base.server, host: '127.0.0.1', port: 0 },
    }
    const jarvis = await startJarvis({ config, log: silentLog, version: '0', clock })
    const db = await openDb(join(folder, 'jarvis.db'))
    // Each task that is due within an hour runs once at its end.
    const passHours = async (count: number) => {
      for (let hour = 0; hour < count; hour++) {
        clock.advance(hours(1))
        await nextTurn()
      }
    }
    try {
      leaveOldThings(db)
      const left = () =>
        [
          "select 'event' from events where kind = 'x.y'",
          "select 'sample' from samples where subject = 'node/gone'",
          "select 'try' from login_tries",
          "select 'action' from actions",
        ].flatMap((sql) => db.all<Record<string, string>>(sql).flatMap((r) => Object.values(r)))
      assert.is(left().length, 4)
      await passHours(1)
      assert.equal(left(), ['event', 'action'], 'each hour')
      await passHours(23)
      assert.equal(left(), [], 'each night')
    } finally {
      db.close()
      await jarvis.stop()
    }
  }),
)

maintenance.run()
