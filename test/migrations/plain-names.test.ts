/** A database of the first version, in use when it was stopped: everything is there after the migration. */

import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { hours } from '../../lib/base/clock.ts'
import { openDb } from '../../lib/base/db/db.ts'
import { migrate, readMigrations } from '../../lib/base/db/migrate.ts'
import { alice } from '../support/cast.ts'
import { scenario } from '../support/scenario.ts'
import { openTestJarvis } from '../support/test-jarvis.ts'
import { until } from '../support/until.ts'

const FIRST_VERSION = 14
const migration = suite('migration to plain names')

/** Writes rows as the first version did: an open approval, a running action, a terminal and a conversation. */
const writeOldRows = async (folder: string): Promise<void> => {
  const db = await openDb(join(folder, 'jarvis.db'))
  const all = readMigrations(join(import.meta.dirname ?? '.', '../../migrations'))
  migrate(db, all.slice(0, FIRST_VERSION))
  const now = scenario.clock.now()
  const plan = JSON.stringify({ before: 'running', calls: [], expected: 'stopped', undo: 'start' })
  db.run(
    `insert into approvals (card, tool, args, target, label, plan, hash, state_hash, tier, rule, asked_by,
       asked_kind, asked_from, state, asked_at, expires_at, deed)
     values ('c', 'guest_stop', '{"vmid":103}', 'guest/103', '103 management', ?, 'h', 's', 'RED', 'tier',
       'a script', 'machine', 'local', 'open', ?, ?, null)`,
    [plan, now, now + hours(24)],
  )
  db.run(
    `insert into deeds (tool, args, target, label, who, who_kind, who_from, state, started_at, audit_id, tier)
     values ('guest_start', '{"vmid":303}', 'guest/303', '303 homeassistant', 'alice', 'person', 'local',
       'running', ?, 0, 'YELLOW')`,
    [now],
  )
  db.run(
    `insert into terminals (id, target, label, host, name, opened_at, opened_by)
     values ('c0ffee', 'node/pve', 'pve', 'pve', 'build', ?, 'alice')`,
    [now],
  )
  db.exec(`insert into conversations (title, origin, owner, owner_kind, made_at, changed_at)
    values ('The heating', 'web', 'person/${alice.name}', 'person', ${now}, ${now})`)
  db.run(
    `insert into turns (conversation, question, caller, state, mind, mind_why, started_at, ended_at)
     values (1, 'is it warm?', '{"kind":"person"}', 'done', 'local qwen', 'it is at home', ?, ?)`,
    [now, now],
  )
  db.run("insert into talk_words (text, conversation) values ('is it warm?', 1)")
  db.run("insert into safety_settings values ('raises', ?, ?, 'alice')", [
    JSON.stringify([{ tier: 'RED', why: 'never at night', tool: 'guest_reboot' }]),
    now,
  ])
  db.run(
    "insert into events (at, kind, severity, subject, payload) values (?, 'deed.finished', 0, 'guest/303', '{}')",
    [now],
  )
  db.close()
}

migration('approvals, actions, terminals, conversations and settings are kept', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'jarvis-migration-'))
  await writeOldRows(folder)
  const jarvis = await openTestJarvis({ folder, models: { budget: {}, private: 'any' } })
  try {
    assert.is(jarvis.safety.approvals.waiting()[0]?.label, '103 management')
    assert.match(
      await (await jarvis.get('/approvals/1', 'alice', 'text/html')).text(),
      '103 management',
    )
    assert.is(jarvis.tools.running()[0]?.label, '303 homeassistant')
    await jarvis.tools.recover()
    await until(() => jarvis.tools.running().length === 0)
    assert.is.not(jarvis.tools.action(1)?.endedAt, undefined)
    assert.is(jarvis.terminals.list()[0]?.name, 'build')
    const owner = { name: alice.name, kind: 'person', scope: 'admin', from: '' } as const
    assert.is(jarvis.chat?.read(1, owner).turns[0]?.model, 'local qwen')
    assert.is(jarvis.chat?.list(owner, 'warm').length, 1)
    assert.is(jarvis.safety.settings.get().overrides[0]?.why, 'never at night')
    const kinds = jarvis.db.all<{ kind: string }>(
      "select kind from events where subject = 'guest/303'",
    )
    assert.ok(kinds.some(({ kind }) => kind === 'action.finished'))
  } finally {
    await jarvis.close()
  }
})

migration.run()
