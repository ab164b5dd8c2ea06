/** The database does not list the kinds of alert channels. */
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { openDb } from '../../lib/base/db/db.ts'
import { migrate, readMigrations } from '../../lib/base/db/migrate.ts'
import { createChannelStore } from '../../lib/incidents/alerts/channel-store.ts'
import { fakeClock } from '../support/clock.ts'

const kinds = suite('kinds of channels in the database')

kinds('every channel keeps its id and its alerts, and any kind can be stored', async () => {
  const db = await openDb(':memory:')
  const all = readMigrations(join(import.meta.dirname, '../../migrations'))
  migrate(db, all.slice(0, 39))
  const channels = createChannelStore({ db, clock: fakeClock() })
  const add = (kind: string, name = kind) =>
    channels.add({ kind, name, settings: { to: name }, topics: ['critical'] }, 'alice').id
  for (const kind of ['push', 'mail', 'ntfy', 'telegram', 'webhook']) add(kind)
  channels.remove(add('mail', 'removed'))
  channels.fails(2, 'no answer')
  db.exec(`insert into alerts (channel, topic, subject, text, severity, state, made_at, due_at)
    select id, 'report', name, '', 'info', 'waiting', 0, 0 from alert_channels`)
  const rows = () => ['alert_channels', 'alerts'].map((table) => db.all(`select * from ${table}`))
  const before = rows()
  assert.throws(() => add('gotify'))

  migrate(db, all.slice(0, 40))
  assert.equal(rows(), before)
  assert.equal(db.all('pragma foreign_key_check'), [])
  assert.is(add('gotify'), 7, 'the id of a removed channel names its secrets, so it is not reused')
  channels.remove(1)
  assert.equal(
    db.all<{ channel: number }>('select channel from alerts order by id').map((row) => row.channel),
    [2, 3, 4, 5],
  )
  db.close()
})

kinds.run()
