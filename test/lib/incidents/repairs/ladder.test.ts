/** The main button leads from the failed part over its application and Docker to the reboot. */
import * as assert from 'uvu/assert'
import { minutes } from '../../../../lib/base/clock.ts'
import { person } from '../../../support/actions.ts'
import { openChecked } from '../../../support/checked-stage.ts'
import { approveIn } from '../../../support/people-on-stage.ts'
import { stageSuite } from '../../../support/stage.ts'

const { test, open } = stageSuite('the ladder of restarts', {
  hasFiles: true,
  hasApplications: true,
})

const RUNGS = [
  'Restart immich-immich-server-1',
  'Restart all parts of Immich',
  'Restart Docker',
  'Reboot 103 management',
]

const openImmich = async () => {
  const scene = await openChecked(open, [], { level: 3 })
  const { stage, step, alice, until } = scene
  await scene.add('Immich', 103, 2283)
  await stage.pass(minutes(1))
  const server = stage.world.docker.find('immich-immich-server-1')
  const fail = (conduct) => {
    server.onStart = () => Object.assign(server, { conduct })
    server.onStart()
  }
  /** Returns the plan that the owner has confirmed. */
  const press = async () => {
    await alice.post(step().button.path)
    await until(() => stage.safety.approvals.waiting().length > 0)
    const [{ id, plan }] = stage.safety.approvals.waiting()
    await approveIn(stage, alice, id)
    await until(() => !step()?.button)
    return plan
  }
  const climb = async (rungs, withinMs) => {
    for (const rung of rungs) {
      await until(() => step()?.button?.runbook, withinMs)
      assert.is(step().button.text, rung)
      if (rung !== rungs.at(-1)) await press()
    }
  }
  return { ...scene, server, fail, press, climb }
}

for (const [symptom, conduct, withinMs] of [
  ['answers with an error', { answers: 500 }, minutes(1.9)],
  ['is idle and silent', { answers: 'silent', isAccepting: true }, minutes(3)],
])
  test(`a rung gives way to the next as soon as the service ${symptom} again`, async () => {
    const { fail, climb, outages } = await openImmich()
    fail(conduct)
    await climb(RUNGS, withinMs)
    assert.is(outages()[0].outage.diagnoses[0].reason, 'error-persists', 'it is no crash loop')
  })

test('a service that works through its start keeps its time', async () => {
  const { stage, server, fail, climb, press, step } = await openImmich()
  fail({ answers: 'silent', isAccepting: true })
  await climb(RUNGS.slice(0, 1))
  server.onStart = () => Object.assign(server, { conduct: { answers: 'silent', isWorking: true } })
  await press()
  await stage.pass(minutes(6))
  assert.is(step().button, undefined)
})

test('the restart of Docker names what else it interrupts, and ends the outage', async () => {
  const { stage, server, fail, climb, press, until, alerts } = await openImmich()
  fail({ answers: 500 })
  await climb(RUNGS.slice(0, 3))
  server.onStart = undefined
  const { warnings } = await press()
  assert.match(warnings.join(), /This also interrupts .*Paperless/)
  await until(() => alerts().at(-1).subject === 'Resolved: Immich is back')
  assert.match(alerts().at(-1).text, 'alice restarted Docker')
  assert.equal(stage.jobs.open(), [])
})

test('Docker is not restarted while that would delete a container, and the reboot follows', async () => {
  const { stage, fail, climb, press, step, until } = await openImmich()
  stage.world.docker.find('uptime-kuma').isShortLived = true
  fail({ answers: 500 })
  await climb(RUNGS.slice(0, 2))
  await press()
  await until(() => step()?.button?.text === RUNGS[3])
  assert.match(step().text, 'Docker would delete uptime-kuma, because it runs with --rm.')
})

test('Docker is not restarted for an application that runs without it', async () => {
  const { stage } = await openChecked(open, ['home'])
  await stage.pass(minutes(1))
  const { id } = stage.applications.list().find(({ machine }) => machine === 'guest/303')
  const args = { vmid: 303, application: id, docker: true }
  const { state, text } = await stage.tools.call({
    tool: 'application_restart',
    args,
    caller: person,
  })
  assert.is(state, 'refused')
  assert.match(text, 'does not run in Docker')
})

test.run()
