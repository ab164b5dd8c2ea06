/** Owners enable a backup storage only for the nightly job, and Proxmox hides it in between. */
import * as assert from 'uvu/assert'
import { minutes } from '../../../lib/base/clock.ts'
import { person } from '../../support/actions.ts'
import { browserOf } from '../../support/people-on-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('a disabled backup storage')

const disable = (world, name = 'cluster-backup') => {
  world.storage(name).options.disable = 1
}
const openDemo = async (prepare?) => {
  const stage = await open({ isDemo: true, isIdle: true, pollsRarely: true, prepare })
  await stage.pass(minutes(2))
  const { read } = await browserOf(stage, stage.website().site)
  return {
    stage,
    read,
    stateOf: (vmid) => stage.cluster.snapshot().backups.find((one) => one.vmid === vmid),
    neverBackedUp: () =>
      stage.incidents
        .problems()
        .flatMap(({ kind, object }) => (kind === 'guest.no-backup' ? object : [])),
  }
}

test('its last listing stays until the storage is removed', async () => {
  const { stage, read, stateOf, neverBackedUp } = await openDemo()
  const before = [stateOf(103).last, neverBackedUp()]
  disable(stage.world)
  await stage.pass(minutes(3))
  assert.equal([stateOf(103).last, neverBackedUp()], before)
  assert.match(await read('/backups'), /Probably, from [^<]*The storage cluster-backup is disabled/)
  assert.match(await read('/backups/103'), 'Could not be read: cluster-backup')
  const deletion = { tool: 'guest_delete', args: { vmid: 103 }, caller: person }
  assert.match(
    JSON.stringify(await stage.tools.dryRun(deletion)),
    'cluster-backup could not be read',
  )

  const { storages } = stage.world
  storages.splice(storages.indexOf(stage.world.storage('cluster-backup')), 1)
  await stage.pass(minutes(12))
  assert.ok(neverBackedUp().includes('guest/103'))
})

test('one that Jarvis has never listed may hold backups', async () => {
  const { stage, read, stateOf, neverBackedUp } = await openDemo(disable)
  assert.equal(neverBackedUp(), [])
  assert.match(await read('/backups'), 'Not known; the storage cluster-backup is disabled.')
  delete stage.world.storage('cluster-backup').options.disable
  await stage.pass(minutes(2))
  assert.equal([stateOf(103).count > 0, stateOf(103).disabledStorages], [true, undefined])
})

test('a disabled `local` that no job uses hides no missing backup', async () => {
  const { neverBackedUp } = await openDemo((world) => {
    disable(world, 'local')
    world.storage('cluster-backup').volumes.length = 0
  })
  assert.ok(neverBackedUp().includes('guest/103'))
})

test.run()
