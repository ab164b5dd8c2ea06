/** Restart and Stop work for every application of the demo that offers them. */
import * as assert from 'uvu/assert'
import { minutes } from '../../../lib/base/clock.ts'
import { paths } from '../../../lib/base/urls.ts'
import { approveIn, browserOf } from '../../support/people-on-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('the buttons of applications', { hasFiles: true })

test('each application of the demo restarts and stops', async () => {
  const stage = await open({ isDemo: true, hasApplications: true })
  const { world, sites, tools, jobs, safety } = stage
  const alice = await browserOf(stage, stage.website().site)
  const machines = [
    ...world.guests.map(({ vmid }) => `guest/${vmid}`),
    ...world.nodes.map(({ name }) => `node/${name}`),
  ]
  await Promise.all(machines.map((key) => sites.home.insides.look(key)))
  const isIdle = () => jobs.open().length === 0 && tools.since(0).every(({ endedAt }) => endedAt)
  const ids = stage.applications.list().map(({ id }) => id)
  const pressed: string[] = []
  const faults: string[] = []
  for (const verb of ['restart', 'stop'] as const)
    for (const id of ids) {
      const path = paths.appAction(id, verb)
      if (!(await alice.read(paths.app(id))).includes(`action="${path}"`)) continue
      const before = tools.since(0).length
      const { status } = await alice.post(path)
      for (const card of safety.approvals.waiting()) await approveIn(stage, alice, card.id)
      await stage.pass(minutes(10), isIdle)
      const action = tools
        .since(0)
        .slice(before)
        .find(({ tool }) => tool === `application_${verb}`)
      const { state, text } = jobs.find(action?.job ?? 0) ?? action ?? {}
      pressed.push(path)
      if (state !== 'done') faults.push(`${path}: ${status} ${state} ${text}`)
    }
  assert.equal(faults, [])
  console.log(`COUNT ${pressed.length} buttons of ${ids.length} applications`)
  for (const verb of ['restart', 'stop'])
    assert.match(pressed.join(), new RegExp(`Home-[\\w-]+/${verb}`))
})

test.run()
