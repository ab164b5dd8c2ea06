/** The job that frees a disk, on the simulated cluster. real.test.ts has the real programs. */
import * as assert from 'uvu/assert'
import { owner } from '../../../../cli/drills/owner.ts'
import { setAilment } from '../../../../lab/world/ailments.ts'
import { insideOf } from '../../../../lab/world/insides.ts'
import { days, hours, minutes } from '../../../../lib/base/clock.ts'
import { SAVED_STATE_NOTE } from '../../../../lib/cluster/proxmox/storage.ts'
import { addBackup, addForeignBackup, BACKUPS } from '../../../simulate/cluster.ts'
import { updateSuite } from '../../../support/update-scene.ts'

const { test, open } = updateSuite('freeing space')

const STORAGE = { node: 'pve', storage: BACKUPS, keepLast: 1 }
const DATA = { vmid: 302, mount: '/srv/data' }
const request = (t, tool, args) =>
  t.scene.during(t.scene.jarvis.tools.call({ tool, args, caller: owner }))
const look = async (t, args) => (await request(t, 'space_usage', args)).data
const kindsAt = async (t, args) => (await look(t, args)).items.map(({ kind }) => kind)
const free = async (t, args) => t.ended(await t.runUntil('Measure', 'space_free', args))
const fillData = (t) => insideOf(t.world.guest(302)).full.set(DATA.mount, 'bytes')

test('one job prunes all guests across a crash, and spares the backup of a stranger', async () => {
  const t = await open()
  addForeignBackup(t.world, t.world.guest(302), t.scene.clock.now() - days(9))
  const id = await t.killAt(`backups:${BACKUPS}:302 2`, 'space_free', STORAGE)
  await t.away(minutes(1))
  assert.match((await t.ended(id)).text, /^Jarvis has freed .* on the storage [^.]*\)\.$/)
  assert.equal(
    t.backups().map(({ notes }) => notes),
    ['wiki', 'stranger'],
  )
  assert.is(t.backups(303).length, 1)
})

test('a guest keeps its old backups if the one that was to stay is gone', async () => {
  const t = await open()
  const storage = t.world.storage(BACKUPS)
  const id = await t.runUntil('backups:', 'space_free', STORAGE, () => {
    storage.volumes.splice(storage.volumes.indexOf(t.backups()[0]), 1)
  })
  const { state, text } = await t.ended(id)
  assert.equal([state, t.backups().length, t.backups(303).length], ['failed', 2, 1])
  assert.match(text, /Not everything could be freed.*is gone or damaged.*Jarvis has freed/)
})

test('a backup that arrives after the card needs a new approval, and shows as growth', async () => {
  const t = await open()
  await look(t, STORAGE)
  const { approval } = await request(t, 'space_free', STORAGE)
  const { tools } = t.scene.jarvis
  const session = 'test'
  const card = await t.scene.during(tools.open(approval.id, { account: owner.name, session }))
  const { size } = addBackup(t.world, t.world.guest(302), t.scene.clock.now())
  await t.scene.during(
    tools
      .confirm(
        approval.id,
        { caller: owner, session },
        { nonce: card.nonce, hash: card.approval.hash },
      )
      .catch(() => {}),
  )
  await t.scene.pass(minutes(1))
  assert.is(t.backups().length, 4)
  const grown = (await look(t, STORAGE)).parts.filter(({ growth }) => growth > 0)
  assert.equal(
    grown.map(({ name, growth }) => [name, growth]),
    [['Backups of 302 wiki', size]],
  )
})

test('the data that a restore has overwritten is not ticked, and a lost node keeps its backups', async () => {
  const t = await open()
  const cautions = async () =>
    Object.fromEntries((await look(t, STORAGE)).items.map(({ id, caution }) => [id, !!caution]))
  const [wiki, photos, forge] = [302, 303, 101].map((vmid) => `backups:${BACKUPS}:${vmid}`)
  addBackup(t.world, t.world.guest(302), t.scene.clock.now() - days(9)).notes = SAVED_STATE_NOTE
  assert.equal(await cautions(), { [wiki]: true, [photos]: false, [forge]: false })
  await t.asRoot('POST', '/nodes/agent1/status', { command: 'shutdown' })
  await t.until(() => t.scene.jarvis.cluster.guest(303).condition === 'unknown')
  assert.equal(await cautions(), { [wiki]: true, [forge]: false })
})

test('only the chosen items go, and the incident of a full data disk ends', async () => {
  const t = await open()
  fillData(t)
  await t.until(() => t.problem('guest.filesystem'))
  const { plan } = await t.plan('space_free', DATA)
  assert.equal(plan.calls, ['free images', 'free build-cache'])
  const title = 'Docker images that a newer version has replaced'
  assert.equal(plan.listings, [{ title, lines: ['frigate 555555555555'], isDetail: false }])
  assert.not.ok(plan.needsAdmin)
  const { text } = await free(t, { ...DATA, items: ['images', 'build-cache'] })
  assert.match(text, /freed 15\sGiB on \/srv\/data in 302 wiki \(100\s% → 77\s%\)/)
  assert.equal(await kindsAt(t, DATA), ['logs'])
  await t.scene.pass(minutes(4))
  assert.match(t.scene.jarvis.incidents.ended({ object: 'guest/302' })[0].endedBy, /free space/i)
})

test('nothing goes after hours without Jarvis, or in another guest with that VMID', async () => {
  for (const isReplaced of [false, true]) {
    const t = await open()
    fillData(t)
    const id = await t.killAt('logs:', 'space_free', { ...DATA, items: ['logs:7c1f7c1f7c1f'] })
    await t.away(isReplaced ? 0 : hours(3), () => isReplaced && t.owner('recreate'))
    assert.is.not((await t.ended(id)).state, 'done')
    assert.is(insideOf(t.world.guest(302)).freed.size, 0)
  }
})

test('a snapshot is offered only after its probation, and not while its guest fails', async () => {
  const t = await open()
  const pool = { node: 'pve', storage: 'local-lvm' }
  await t.update('2', { keepSnapshot: true })
  assert.equal(await kindsAt(t, pool), [])
  await t.away(days(2))
  await t.scene.pass(minutes(12))
  for (const [firewall, kinds] of [
    ['outside', []],
    [undefined, ['snapshot']],
  ]) {
    insideOf(t.world.guest(302)).firewall = firewall
    await t.scene.pass(minutes(2))
    assert.equal(await kindsAt(t, pool), kinds)
  }
  const [{ id, caution }] = (await look(t, pool)).items
  assert.ok(caution)
  assert.ok((await t.plan('space_free', { ...pool, items: [id] })).plan.needsAdmin)
  await free(t, { ...pool, items: [id] })
  assert.equal(t.snapshots(), [])
})

test('a root disk gives up packages and kernels, and a thin pool is trimmed', async () => {
  const t = await open()
  for (const [ailment, place, kinds] of [
    ['root-full', { node: 'pve' }, ['packages', 'kernels']],
    ['pool-untrimmed', { node: 'pve', pool: 'pve/data' }, ['trim']],
  ]) {
    setAilment(t.world.node('pve'), ailment, true)
    assert.equal([...new Set(await kindsAt(t, place))], kinds)
    assert.match((await free(t, place)).text, /^Jarvis has freed/)
    assert.equal(await kindsAt(t, place), [])
  }
  for (const args of [{}, { vmid: 302, node: 'pve' }, { vmid: 302, mount: '-x' }])
    assert.is((await request(t, 'space_usage', args)).error.kind, 'invalid')
})

test.run()
