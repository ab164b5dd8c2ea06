/** Breaks the real SQLite file under the whole product. */
import { closeSync, openSync, writeSync } from 'node:fs'
import * as assert from 'uvu/assert'
import { insideOf } from '../../../../lab/world/insides.ts'
import { hours, minutes } from '../../../../lib/base/clock.ts'
import type { Db } from '../../../../lib/base/db/db.ts'
import { HEARTBEAT_URL } from '../../../../lib/incidents/alerts/heartbeat.ts'
import { secretNameOf } from '../../../../lib/incidents/alerts/secret-fields.ts'
import { jobSuite } from '../../../support/job-scene.ts'

const { test, open: openScene } = jobSuite('failures of Jarvis itself')

const open = async () => {
  const t = await openScene()
  const { alerts, secrets } = t.scene.jarvis
  const topics = ['critical', 'failure']
  const channel = alerts.add({ kind: 'webhook', name: 'phone', settings: {}, topics }, 'test')
  secrets.set(secretNameOf(channel), 'https://alerts.invalid/hook', 'test')
  secrets.set(HEARTBEAT_URL, 'https://monitor.invalid/ping', 'test')
  const outside = { beats: 0, isDown: false, subjects: [] as string[] }
  globalThis.fetch = async (_, { body }) => {
    if (body && outside.isDown) throw new Error('refused')
    if (body) outside.subjects.push(JSON.parse(body).subject)
    else outside.beats += 1
    return { ok: true, status: 200, text: async () => '' }
  }
  const isBeating = async (): Promise<boolean> => {
    const before = outside.beats
    await t.scene.pass(minutes(2))
    return outside.beats > before
  }
  assert.ok(await isBeating())
  return { ...t, outside, isBeating }
}

const damage = (table: string) => (db: Db) => {
  const { rootpage } = db.first('select rootpage from sqlite_schema where name = ?', [table])
  db.exec('pragma wal_checkpoint(truncate)')
  const file = openSync(db.file, 'r+')
  writeSync(file, Buffer.alloc(4096, 7), 0, 4096, (rootpage - 1) * 4096)
  closeSync(file)
  db.exec('pragma shrink_memory')
}

const faults = {
  'a read-only database': (db: Db) => db.exec('pragma query_only = on'),
  'damaged timelines': damage('incident_log'),
  'damaged incidents': damage('incidents'),
  'a damaged outbox': damage('alerts'),
  'damaged channels': damage('alert_channels'),
}

for (const [name, cause] of Object.entries(faults))
  test(`with ${name}, an outage is told and the heartbeat stops`, async () => {
    const { scene, outside, isBeating } = await open()
    outside.isDown = true
    cause(scene.jarvis.db)
    for (const unit of insideOf(scene.world.guest(302)).units) unit.conduct = { answers: 500 }
    await scene.pass(minutes(4))
    outside.isDown = false
    await scene.pass(minutes(10))
    assert.ok(outside.subjects.includes('Jarvis cannot save anything'), outside.subjects.join())
    assert.match(outside.subjects.join(), 'wiki')
    assert.ok(outside.subjects.length <= 4, outside.subjects.join())
    assert.ok(scene.jarvis.failure())
    assert.not.ok(await isBeating())
  })

test('the heartbeat rests while no alert leaves, and a channel that returns is served soon', async () => {
  const { scene, outside, isBeating } = await open()
  outside.isDown = true
  scene.jarvis.alerts.tell({ topic: 'critical', severity: 'crit', subject: 'Fire', text: '' })
  await scene.pass(hours(0.75))
  assert.not.ok(await isBeating())
  outside.isDown = false
  await scene.pass(minutes(5))
  assert.is(outside.subjects.length, 1)
  assert.ok(await isBeating())
})

test.run()
