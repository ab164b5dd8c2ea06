/** What becomes of an installed update after a read that fails, or a late cancellation. */
import * as assert from 'uvu/assert'
import { AppError } from '../../../../lib/base/errors.ts'
import { updateSuite } from '../../../support/update-scene.ts'

const { test, open } = updateSuite('mishaps during an update')
const UPDATE = ['guest_update', { vmids: [302] }] as const

test('a bad update is rolled back, although Proxmox once fails to list the tasks', async () => {
  const t = await open()
  t.publish('2')
  t.breakUpdate()
  const { nodes } = t.scene.jarvis.clusterJobs.siteOf(undefined).proxmox
  const { tasks } = nodes
  const failOnce = () => {
    nodes.tasks = async (node, query, options) => {
      if (query?.vmid !== 302) return tasks(node, query, options)
      nodes.tasks = tasks
      throw new AppError('failed', 'Proxmox has answered with 500.')
    }
  }
  const { text } = await t.ended(await t.runUntil('Restart services', ...UPDATE, failOnce))
  assert.is(nodes.tasks, tasks)
  assert.match(text, /is rolled back .* It works again/)
})

test('a cancellation during the result says that the guest is updated, and offers no repeat', async () => {
  const t = await open()
  t.publish('2')
  const { jobs } = t.scene.jarvis
  const cancel = () => jobs.open().map(({ id, by }) => jobs.cancel(id, by))
  const { state, text, left } = await t.ended(await t.runUntil('Result', ...UPDATE, cancel))
  assert.match(text, '302 wiki is updated')
  assert.equal([state, left.followUp, t.version()], ['cancelled', undefined, '2'])
})

test('an installed update is not tried again from a step that would replace its snapshot', async () => {
  const t = await open()
  t.publish('2')
  const { jobs } = t.scene.jarvis
  const cancel = () => jobs.open().map(({ id, by }) => jobs.cancel(id, by))
  const job = await t.ended(await t.runUntil('Check after', ...UPDATE, cancel))
  const [id, by] = [job.id, { ...job.by, scope: 'admin' }]
  for (const from of ['Download', 'Snapshot'])
    assert.throws(() => jobs.retry(id, by, from), /only go on with the step Check after/)
  assert.is((await t.ended(jobs.retry(id, by, 'Check after').id)).state, 'done')
})

test('an update that was rolled back is not checked again, which would call it a success', async () => {
  const t = await open()
  t.publish('2')
  t.breakUpdate()
  const { jobs } = t.scene.jarvis
  const cancel = () => jobs.open().map(({ id, by }) => jobs.cancel(id, by))
  const { id, by } = await t.ended(await t.runUntil('Result', ...UPDATE, cancel))
  const admin = { ...by, scope: 'admin' }
  assert.throws(() => jobs.retry(id, admin, 'Check after'), /only go on with the step Result/)
  assert.match((await t.ended(jobs.retry(id, admin).id)).text, 'is rolled back')
})

test.run()
