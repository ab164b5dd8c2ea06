/** Secrets that a version without masking has stored. */
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { openDb } from '../../lib/base/db/db.ts'
import { migrate, readMigrations } from '../../lib/base/db/migrate.ts'
import { createChannelStore } from '../../lib/incidents/alerts/channel-store.ts'
import { putSecretFieldsAway } from '../../lib/incidents/alerts/secret-fields.ts'
import { createAuditLog } from '../../lib/safety/audit/audit-log.ts'
import { hashOf, NO_HASH } from '../../lib/safety/audit/chain.ts'
import { jsonLine } from '../../views/safety/audit-text.ts'
import { fakeClock } from '../support/clock.ts'
import { openTestDb } from '../support/database.ts'

const old = suite('secrets that are stored already')

old('errors of channels are forgotten, and topics move to the secret store', async () => {
  const db = await openDb(':memory:')
  const all = readMigrations(join(import.meta.dirname, '../../migrations'))
  migrate(db, all.slice(0, 36))
  const channels = createChannelStore({ db, clock: fakeClock() })
  const settings = { server: 'https://ntfy.example', topic: 'hunter2' }
  channels.fails(
    channels.add({ kind: 'ntfy', name: 'phone', settings, topics: [] }, 'alice').id,
    'hunter2',
  )
  db.exec(`insert into alerts (channel, topic, subject, text, severity, state, made_at, due_at, error)
    values (1, 'report', 'a', 'b', 'info', 'waiting', 0, 0, 'Cannot POST /hunter2')`)
  migrate(db, all)
  assert.is(channels.find(1)!.error, 'Send a test to see the reason.')
  assert.equal(db.all('select state, error from alerts'), [{ state: 'waiting', error: null }])
  const stored: string[][] = []
  putSecretFieldsAway(channels, (...secret) => void stored.push(secret))
  assert.equal(stored, [['alert-1-topic', 'hunter2', 'alice']])
  assert.equal(channels.find(1)!.settings, { server: settings.server })
  db.close()
})

old(
  'audit rows are masked on reading, cannot be found by their secret, and stay intact',
  async () => {
    const db = await openTestDb()
    const args = { name: 'phone', topic: 'hunter2' }
    const entry = JSON.stringify({
      args,
      from: '',
      verdict: 'run',
      what: 'alert-channel.add',
      who: 'a',
    })
    const row = { id: 1, at: 1, entry, previous: NO_HASH }
    db.run('insert into audit (id, at, entry, previous, hash) values (?, ?, ?, ?, ?)', [
      ...Object.values(row),
      hashOf(row),
    ])
    const auditLog = createAuditLog({ db, clock: fakeClock() })
    const found = (text: string) =>
      auditLog.find({ text }, { limit: 9 }).actions.map(({ head }) => [head.args, head.isIntact])
    assert.equal(found('phone'), [[{ name: 'phone', topic: '***' }, true]])
    assert.equal([found('hunt'), [...auditLog.parts({ text: 'hunt' })].flat()], [[], []])
    assert.match(
      [...auditLog.parts({})].flat().map(jsonLine).join(),
      /"masked":true.*"topic":"\*\*\*"/,
    )
    assert.ok(auditLog.verify().ok)
    db.close()
  },
)

old.run()
