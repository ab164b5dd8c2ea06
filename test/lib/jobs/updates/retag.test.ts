/** The change of a tag as a whole job. images-real.retag.test.ts runs its scripts with real Docker. */
import * as assert from 'uvu/assert'
import { publishImage } from '../../../../lab/world/images.ts'
import { days, minutes } from '../../../../lib/base/clock.ts'
import { updateSuite } from '../../../support/update-scene.ts'

const { test, open } = updateSuite('the change of a tag')

const begin = async (name: string, from: string, tag: string, habits = {}) => {
  const t = await open()
  const image = `${name}:${from}`
  const guest = t.world.guest(302)
  guest.data = { ...guest.data, compose: { filed: image, running: image } }
  publishImage(t.world, 302, `${name}:${tag}`, habits)
  return { t, args: { vmids: [302], images: true, newTag: { image, tag } } }
}
const getCompose = (t) => t.world.guest(302).data.compose

test('the file changes only after the snapshot, and the job survives the death of Jarvis', async () => {
  const { t, args } = await begin('example/wiki', '1.0.0', '1.1.0')
  const id = await t.killAt('Install', 'guest_update', args)
  assert.equal([getCompose(t).filed, t.snapshots().length], ['example/wiki:1.0.0', 1])
  await t.away(minutes(1))
  const { state, text } = await t.ended(id)
  assert.is(state, 'done', text)
  assert.equal(getCompose(t), { filed: 'example/wiki:1.1.0', running: 'example/wiki:1.1.0' })
})

test('a job that ends between the change and the installation puts the tag back', async () => {
  const { t, args } = await begin('example/wiki', '1.0.0', '1.1.0')
  const id = await t.killAt('Install', 'guest_update', args)
  await t.away(days(2), async () => {
    getCompose(t).filed = 'example/wiki:1.1.0'
  })
  assert.is((await t.ended(id)).state, 'failed')
  assert.equal(getCompose(t), { filed: 'example/wiki:1.0.0', running: 'example/wiki:1.0.0' })
})

test('a bad tag is rolled back together with its file', async () => {
  const { t, args } = await begin('example/wiki', '1.0.0', '1.1.0', { isBad: true })
  const { state, text } = await t.ended(await t.runUntil('Download', 'guest_update', args))
  assert.equal([state, t.tasksOn().includes('vzrollback')], ['failed', true], text)
  assert.equal(getCompose(t), { filed: 'example/wiki:1.0.0', running: 'example/wiki:1.0.0' })
})

test('a database gets a card for a minor step, and none for a major one', async () => {
  const { t, args } = await begin('postgres', '16.4', '16.6')
  assert.ok((await t.plan('guest_update', args)).plan)
  const newTag = { image: 'postgres:16.4', tag: '17.2' }
  const refused = await t.plan('guest_update', { ...args, newTag }).catch((error) => error)
  assert.is(refused.plan, undefined)
  assert.match(refused.text ?? refused.message, 'major step of a database')
})

test.run()
