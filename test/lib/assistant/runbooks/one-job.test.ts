/** A repair whose tool has steps of its own is one job, from the click to its result. */
import * as assert from 'uvu/assert'
import { insideOf } from '../../../../lab/world/insides.ts'
import { PROOF } from '../../../../lib/assistant/runbooks/job.ts'
import { minutes, seconds, sleep } from '../../../../lib/base/clock.ts'
import { asWork } from '../../../../lib/base/job.ts'
import { paths } from '../../../../lib/base/urls.ts'
import { CHECK } from '../../../../lib/jobs/trials/types.ts'
import { openAway } from '../../../support/away-stage.ts'
import { openChecked } from '../../../support/checked-stage.ts'
import { approveIn } from '../../../support/people-on-stage.ts'
import { approveCall } from '../../../support/run-job.ts'
import { stageSuite } from '../../../support/stage.ts'

const { test, open } = stageSuite('one job for one click', { hasFiles: true })

const path = '/etc/homeassistant/configuration.yaml'
const person = { kind: 'person', name: 'alice', scope: 'admin', from: '' }

/** Breaks Home Assistant by a typo, starts `steps` or else the revert, and waits for its request. */
const startRepair = async (steps?: object[]) => {
  const { stage, alice, alerts, outages, until } = await openChecked(open, ['home'])
  stage.scenarios.on('config-typo', '303')
  await until(() => alerts().length > 0 && stage.jobs.open().length === 0)
  const before = stage.jobs.list()[0]?.id ?? 0
  const problem = outages()[0]
  const plan = stage.runbooks.planFor(problem, 'take-back-change')
  const own = steps && { steps, runbook: { ...plan.runbook, name: 'own' } }
  const { id } = stage.runbooks.start(problem.incident, person, { ...plan, ...own })
  const findRequest = () => stage.runbooks.approvalOf(problem.incident)
  const job = () => stage.jobs.find(id)
  await until(findRequest)
  return {
    stage,
    alice,
    until,
    job,
    approve: () => approveIn(stage, alice, findRequest()),
    incident: () => stage.incidents.find(problem.incident),
    text: () => stage.world.guest(303).data.files[path].text,
    listNew: () => stage.jobs.list().filter((one) => one.id > before),
    reach: (step: string) =>
      until(() => job().steps.some(({ name, state }) => name === step && state !== 'waiting')),
    end: () => until(() => job().state !== 'running', minutes(15)),
  }
}

test('a revert is one job with one end, which can be undone', async () => {
  const { stage, alice, job, approve, end, listNew, incident } = await startRepair()
  const ends = []
  stage.bus.on('job.ended', ({ id, state }) => ends.push([id, state]))
  await approve()
  await end()
  assert.equal(ends, [[job().id, 'done']])
  assert.is(listNew().length, 1)
  assert.is(stage.tools.since(0).at(-1).job, job().id)
  assert.is(incident().end.cause.who, 'alice')
  const page = await alice.read(paths.job(job().id))
  assert.match(page, 'The application works.')
  assert.match(page, paths.jobAction(job().id, 'undo'))
})

test('a change that does not help fails that one job, and its incident reports it', async () => {
  const args = { vmid: 303, path, passage: 'timeuot', replacement: 'patience' }
  const { job, approve, end, listNew, incident, text } = await startRepair([
    { tool: 'guest_file_edit', args },
  ])
  await approve()
  await end()
  assert.equal(
    listNew().map(({ state, code, needsAttention }) => [state, code, needsAttention]),
    [['failed', 'persists', false]],
  )
  assert.match(job().text, 'Jarvis has undone its change.')
  assert.match(text(), 'timeuot')
  assert.match(incident().nextStep, 'did not help')
})

test('a revert of settings that fails in the job of a repair counts for the circuit breaker', async () => {
  const { stage, until, promises } = await openAway(open)
  const { limits } = stage.safety
  const findRevert = () => stage.jobs.list({ kind: 'change-revert' })[0]
  stage.scenarios.on('wrong-bridge', '303')
  await until(() => promises().length > 0, minutes(10))
  stage.scenarios.on('task-fails', 'vzstart')
  await stage.pass(minutes(10))
  for (const id of ['302', '103']) {
    const targets = [{ kind: 'guest', id }]
    limits.failed(limits.started({ caller: 'script', tool: 'guest_stop', tier: 'YELLOW', targets }))
  }
  assert.not.ok(limits.breaker())
  await until(() => findRevert()?.state === 'failed', minutes(10))
  await stage.pass(seconds(1))
  assert.ok(findRevert().outer)
  assert.ok(limits.breaker(), findRevert().text)
})

test('it goes on after a restart of Jarvis before, during and after the change', async () => {
  const { stage, job, approve, reach, end, listNew, text } = await startRepair()
  await approve()
  await stage.restart()
  for (const step of [CHECK, PROOF]) {
    await reach(step)
    await stage.restart()
  }
  await end()
  assert.equal([job().state, listNew().length], ['done', 1], job().text)
  assert.not.match(text(), 'timeuot')
})

test('it holds its guest during the change, and says what a cancellation has left', async () => {
  const { stage, job, approve, reach, end } = await startRepair()
  await approve()
  await reach(CHECK)
  assert.ok(stage.jobs.whyHeld({ changes: ['guest/303'], needs: [] }))
  stage.jobs.cancel(job().id, person)
  await end()
  assert.is(job().state, 'cancelled')
  assert.match(job().text, 'is still in place')
  assert.is(stage.jobs.canRetry(job()), false)
})

test('the repairs of a guest wait while the repair of another guest works in it', async () => {
  const { stage, alice, outages, until } = await openChecked(open, ['home', 'adguard'], {
    level: 1,
  })
  const { runbooks, jobs, world } = stage
  // Otherwise the work would hide the outage of its guest, and its approval by a person would delay the repair.
  stage.clusterJobs.work.begin = () => {}
  stage.tools.last = () => undefined
  for (const vmid of [302, 303]) insideOf(world.guest(vmid)).units[0].state = 'failed'
  await until(() => outages().filter(({ incident }) => incident).length === 2)
  const [other, own] = ['guest/302', 'guest/303'].map((key) =>
    outages().find(({ object }) => object === key),
  )
  const [file, { text }] = Object.entries(world.guest(302).data.files)[0]
  const [passage] = text.split('\n')
  const args = { vmid: 302, path: file, passage, replacement: `${passage} # edited` }
  const steps = [{ tool: 'guest_file_edit', args }]
  const plan = runbooks.planFor(own)
  const runbook = { ...plan.runbook, name: 'own' }
  const { id } = runbooks.start(own.incident, person, { ...plan, runbook, steps })
  await until(() => runbooks.approvalOf(own.incident))
  const { exec } = stage.ssh
  stage.ssh.exec = async (...args) => {
    // The work hangs when it keeps the file, so the outage of its guest goes on.
    if (`${args[1]}`.includes(`-job-${id}`)) await sleep(stage.clock, minutes(10))
    return exec(...args)
  }
  await approveIn(stage, alice, runbooks.approvalOf(own.incident))
  await until(() => jobs.find(id).outer)
  stage.safety.settings.set({ level: 4 }, 'alice')
  await stage.pass(minutes(2))
  assert.is(asWork(jobs.find(id)).state, 'running')
  assert.equal(runbooks.statusOf(other.incident), { is: 'repairing' })
  assert.not.match(await alice.read(paths.incident(other.incident)), 'The repair waits')
})

const RESTART = { tool: 'application_restart', args: { vmid: 303, application: 'home' } }

test('the steps behind the change find the guest free, and Undo stays', async () => {
  const args = { vmid: 303, path, passage: 'timeuot', replacement: 'timeout' }
  const { alice, job, approve, end, listNew } = await startRepair([
    { tool: 'guest_file_edit', args },
    { tool: 'guest_snapshot', args: { vmid: 303, name: 'mended' } },
  ])
  await approve()
  await end()
  assert.equal([job().state, listNew().length], ['done', 1], job().text)
  assert.match(await alice.read(paths.job(job().id)), paths.jobAction(job().id, 'undo'))
})

test('a second change of a runbook gets a job of its own, whose Undo is on the page of the repair', async () => {
  const edit = (passage: string, replacement: string) => ({
    tool: 'guest_file_edit',
    args: { vmid: 303, path, passage, replacement },
  })
  const { stage, alice, job, approve, until, end, listNew, text } = await startRepair([
    edit('timeuot', 'timeout'),
    edit('timeout: 30', 'timeout: 60'),
  ])
  await approve()
  await until(() => asWork(job()).state === 'done')
  assert.is(stage.jobs.openOn('guest/303'), undefined)
  await until(() => job().steps.some(({ state, approval }) => state === 'running' && approval))
  await approve()
  await end()
  assert.equal(
    listNew().map(({ state }) => state),
    ['done', 'done'],
  )
  assert.match(text(), 'timeout: 60')
  const undo = paths.jobAction(listNew()[0].id, 'undo')
  assert.match(await alice.read(paths.job(job().id)), undo)
})

test('an edit keeps its Undo if the runbook restarts the application afterwards', async () => {
  const args = { vmid: 303, path, passage: 'timeuot', replacement: 'timeout' }
  const { alice, job, approve, end, listNew } = await startRepair([
    { tool: 'guest_file_edit', args },
    RESTART,
  ])
  await approve()
  await end()
  assert.equal([job().state, listNew().length], ['done', 2], job().text)
  const page = await alice.read(paths.job(job().id))
  assert.ok(page.includes(paths.jobAction(job().id, 'undo')), 'The page has no Undo.')
})

test('the page of a repair has the Undo of a change that was approved after a newer one', async () => {
  const { stage, alice, until, job, approve, end, listNew } = await startRepair()
  void approveCall(stage, RESTART.tool, RESTART.args)
  await until(() => listNew().length === 2 && listNew()[0].state !== 'running')
  await approve()
  await end()
  const [change] = listNew()
  assert.equal([change.kind, change.state, job().outer], ['change-revert', 'done', undefined])
  assert.match(await alice.read(paths.job(job().id)), paths.jobAction(change.id, 'undo'))
})

test('the restart of an application in a runbook starts no second job', async () => {
  const { stage, outages, until } = await openChecked(open, ['home'], { level: 1 })
  insideOf(stage.world.guest(303)).units[0].state = 'failed'
  await until(() => outages()[0]?.incident)
  const plan = stage.runbooks.planFor(outages()[0])
  const own = { ...plan, steps: [RESTART], runbook: { ...plan.runbook, name: 'own' } }
  const { id } = stage.runbooks.start(outages()[0].incident, person, own)
  await until(() => stage.jobs.find(id).state !== 'running')
  assert.equal(
    stage.jobs.list().map(({ kind, state }) => [kind, state]),
    [['application-restart', 'done']],
    stage.jobs.find(id).text,
  )
})

test.run()
