/** The work that a release has left open when it was killed goes on after an interrupted update. */

import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { approve } from '../../cli/drills/owner.ts'
import { insideOf, restartUnit } from '../../lab/world/insides.ts'
import { hours, minutes } from '../../lib/base/clock.ts'
import { restore } from '../../lib/base/db/backup.ts'
import { listHolds } from '../../lib/jobs/versions/packages/holds.ts'
import { updateSuite } from '../support/update-scene.ts'
import { readPacked, writeCopies, writeRelease } from './dump.ts'
import { killMigration, readAll } from './killed-migration.ts'
import { recorded } from './upgraded.ts'

const { test, open } = updateSuite('the open work of a release')

const interruptUpdate = async (file: string, schema: number, rows: string[]): Promise<string> => {
  await writeRelease(file, schema, rows)
  return killMigration(file)
}

const goBack = async (file: string, schema: number): Promise<string> => {
  await restore(`${file}.before-${schema + 1}`, file, schema)
  return readAll(file)
}

/**
 * The code of f76933e6 wrote these rows in this scene. It left two outages, one of them acknowledged, an update of 302
 * on probation, a second update in its last check, and a request to stop that guest.
 */
test('the work of f76933e6 ends properly, and the copy leads back', async () => {
  const { at, wiki, rows } = JSON.parse(recorded('f76933e6', 'open-work.json'))
  const t = await open()
  const { scene, world } = t
  const file = join(scene.machine.data, 'jarvis.db')
  let before = ''
  await t.away(at - scene.clock.now() + minutes(1), async () => {
    before = await interruptUpdate(file, 55, rows)
    Object.assign(world.guest(302), wiki)
    for (const vmid of [101, 303]) t.unit(vmid).conduct = { answers: 500 }
  })
  const { incidents, jobs, probations, safety } = scene.jarvis
  const outages = [101, 303].map(
    (vmid) => incidents.active().find(({ problem }) => problem === `check.down guest/${vmid}`).id,
  )
  const listStates = () => outages.map((id) => incidents.find(id).state)
  const [job] = jobs.open()
  assert.ok(probations.all().length > 0)
  await scene.pass(minutes(2))
  assert.equal(listStates(), ['open', 'dismissed'])

  const { state, text } = await t.ended(job.id)
  assert.equal([state, t.version()], ['done', '3'], text)
  await t.until(() => listStates().every((one) => one === 'resolved'), minutes(20))
  for (const id of outages) assert.is(incidents.find(id).end.cause.who, 'Jarvis')

  const approved = await scene.during(approve(scene.jarvis, safety.approvals.waiting()[0].id))
  assert.ok(await scene.pass(minutes(1), () => t.statusOf() === 'stopped'), approved.text)
  await t.asRoot('POST', '/nodes/pve/lxc/302/status/start')

  assert.ok(t.snapshots().length > 0)
  await t.away(hours(25))
  await t.until(() => scene.jarvis.probations.all().length === 0, minutes(20))
  assert.equal(t.snapshots(), [])

  await t.kill()
  assert.is(await goBack(file, 55), before)
})

/** `record-work.ts` says what that release has left. */
test('the work of 824afcc0 ends properly, and the copy leads back', async () => {
  const { at, guests, copies, rows } = readPacked('824afcc0', 'open-work.json.br')
  const t = await open({ probes: 'all' })
  const { scene, world } = t
  const file = join(scene.machine.data, 'jarvis.db')
  let before = ''
  await t.away(at - scene.clock.now() + minutes(1), async () => {
    before = await interruptUpdate(file, 62, rows)
    writeCopies(scene.machine.data, copies)
    for (const { guest, units } of guests) {
      Object.assign(world.guest(guest.vmid), guest)
      insideOf(world.guest(guest.vmid)).units = units
    }
  })
  const { incidents, jobs, safety, clusterJobs } = scene.jarvis
  const listOpen = (vmid) =>
    incidents.active().filter(({ object, outage }) => outage && object === `guest/${vmid}`)
  const stored = [...listOpen(303), ...incidents.ended()]
    .filter(({ object, outage }) => outage && object === 'guest/303')
    .map(({ id }) => id)
  assert.is(stored.length, 2)

  const revert = await t.ended(jobs.open().find(({ kind }) => kind === 'change-revert').id)
  assert.is(revert.state, 'done', revert.text)
  await t.until(() => listOpen(302).length === 0 && listOpen(303).length === 1, minutes(10))
  const [{ id: joined }] = listOpen(303)
  const merged = incidents.find(stored.find((id) => id !== joined))
  assert.equal([stored.includes(joined), merged.end.cause], [true, { is: 'merged', into: joined }])

  const [edit] = safety.approvals.waiting()
  const approved = await scene.during(approve(scene.jarvis, edit.id))
  await t.until(() => t.unit(303).state === 'active' && jobs.open().length === 0, minutes(20))
  assert.match(world.guest(303).data.files[edit.args.path].text, 'quincejelly', approved.text)
  await scene.pass(minutes(6))
  assert.is(incidents.find(joined).endedAt, undefined, 'The worker of the application still fails.')
  const worker = insideOf(world.guest(303)).units.at(-1)
  worker.isBroken = false
  restartUnit(worker, scene.clock.now())
  await t.until(() => incidents.find(joined).state === 'resolved', minutes(20))

  assert.equal(
    incidents.mutes
      .list()
      .map(({ object, kind }) => [object, kind])
      .sort(),
    [
      ['guest/101', undefined],
      ['guest/302', 'guest.disk'],
    ],
  )
  assert.equal(
    scene.alerts.filter(({ object }) => object === 'guest/101'),
    [],
  )
  assert.is(t.unit(101).runs, 1, 'A muted guest is not repaired.')
  const held = listHolds(clusterJobs.looks, { vmid: 302 })
  assert.equal(
    held.map(({ name, version }) => `${name} ${version}`),
    ['nginx 1.1'],
  )

  await t.kill()
  assert.is(await goBack(file, 62), before)
})

/**
 * `record-repair.ts` has used the real clock, so its times are moved into this scene. The guest runs again, but
 * this cluster does not know the task that has started it.
 */
test('the repair of 83a7847 ends with its incident, and starts nothing twice', async () => {
  const { at, rows } = readPacked('83a7847', 'open-repair.json.br')
  const t = await open()
  const { scene } = t
  const move = (time: string): string => `${Number(time) - at + scene.clock.now()}`
  const moved = rows.map((row) => row.replace(/\b\d{13}\b/g, move))
  await t.away(minutes(1), () => interruptUpdate(join(scene.machine.data, 'jarvis.db'), 35, moved))
  const { incidents, jobs } = scene.jarvis
  const { text, input } = await t.ended(1)
  assert.match(text, 'outcome unknown')
  await t.until(() => incidents.find(input.incident).state === 'resolved', minutes(20))
  assert.equal([jobs.open(), t.tasksOn(303)], [[], []])
})

test.run()
