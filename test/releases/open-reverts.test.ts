/** The open incidents and running reverts of 824afcc0, as `record-reverts.ts` has recorded them. */
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { locateConfig } from '../../lab/world/files.ts'
import { digestOf, publishImage } from '../../lab/world/images.ts'
import { installedVersion, nameMainPackage } from '../../lab/world/packages.ts'
import { minutes, seconds } from '../../lib/base/clock.ts'
import { kindInfo } from '../../lib/incidents/problems/registry.ts'
import { createPerson } from '../simulate/outages/person.ts'
import { updateSuite } from '../support/update-scene.ts'
import { readPacked, writeCopies, writeRelease } from './dump.ts'

const { test, open } = updateSuite('the reverts of 824afcc0')
const CASES = readPacked('824afcc0', 'open-reverts.json.br')
const SCHEMA = 62

const IS_REVERTED = {
  file: (guest) => guest.data.files[locateConfig(guest)].text.includes('timeout: 30'),
  version: (guest) => installedVersion(guest, nameMainPackage(guest)) === '1.0',
  setting: (guest) => !JSON.stringify(guest).includes('vmbr9'),
  update: (guest) => installedVersion(guest, 'app') === '1.0',
  image: (guest) =>
    (guest.data.images?.['wiki:1']?.digest ?? digestOf('wiki:1')) === digestOf('wiki:1'),
}

const upgrade = async ({ at, guest, unit, copies, rows }, playOn = async (_t) => []) => {
  const t = await open()
  const { data } = t.scene.machine
  await t.away(at - t.scene.clock.now() + seconds(20), async () => {
    writeCopies(data, copies)
    if (guest.data.images) publishImage(t.world, 302, 'wiki:1')
    Object.assign(t.world.guest(302), guest)
    Object.assign(t.unit(), unit)
    await writeRelease(join(data, 'jarvis.db'), SCHEMA, [...rows, ...(await playOn(t))])
  })
  return t
}

for (const [name, recorded] of Object.entries(CASES))
  test(name, async () => {
    const [, kind, inVain, moment] = /^(\w+)( in vain)?: (.*)/.exec(name)
    const t = await upgrade(recorded)
    const { incidents, jobs } = t.scene.jarvis
    const listOutages = () =>
      [...incidents.active(), ...incidents.clearing(), ...incidents.ended()].filter(
        ({ object, kind }) => object === 'guest/302' && !kindInfo(kind).isAdvice,
      )
    const stored = listOutages().map(({ id }) => id)
    const isReverted = () => IS_REVERTED[kind](t.world.guest(302))
    assert.is(stored.length, 1)

    if (moment === 'offered' || moment === 'asked') {
      const person = createPerson(t.scene)
      // He presses the button and confirms, or confirms twice if today's plan differs.
      for (let click = 0; click < 2 && !isReverted(); click++) {
        await t.scene.pass(seconds(40))
        person.pressAll('guest/302')
      }
      await t.until(isReverted, minutes(5))
    } else {
      const { state, text } = await t.ended(Math.max(...jobs.list().map(({ id }) => id)))
      assert.is(state, inVain ? 'failed' : 'done', text)
      assert.is(isReverted(), !inVain, text)
    }

    const hasEnded = () => incidents.find(stored[0]).endedAt !== undefined
    await t.scene.pass(minutes(6), hasEnded)
    assert.equal(
      [hasEnded(), listOutages().map(({ id }) => id), jobs.open().map(({ title }) => title)],
      [!inVain, stored, []],
    )
    assert.is(t.tasksOn().includes('vzrollback'), kind === 'update')
  })

test('a revert that was rolling its guest back ends that rollback, and says so', async () => {
  // The recordings have no tasks, so this one is played, and stored as `runTask` stores it.
  const t = await upgrade(CASES['version in vain: Return'], async (t) => {
    await t.asRoot(
      'POST',
      `/nodes/${t.world.guest(302).node}/lxc/302/snapshot/${t.snapshots().at(-1)}/rollback`,
    )
    const { upid } = t.scene.tracker.tasks.find(({ type }) => type === 'vzrollback')
    const saved = JSON.stringify({ 'is the same guest': true, rollback: { before: [], upid } })
    return [`update job_steps set saved = '${saved}' where name like 'Return%';`]
  })
  const { id } = t.scene.jarvis.jobs.list().find(({ kind }) => kind === 'change-revert')
  const { code, text, left } = await t.ended(id)
  assert.equal(
    [code, t.statusOf(), IS_REVERTED.version(t.world.guest(302))],
    ['persists', 'running', false],
    text,
  )
  assert.match(left.text, 'was rolled back for that')
  assert.not(t.tasksOn().includes('vzrollback'))
})

test.run()
