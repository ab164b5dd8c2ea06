/** A job that ends badly is an incident with one alert, the state that it left, and one button. */
import * as assert from 'uvu/assert'
import { approveEverything, owner } from '../../../cli/drills/owner.ts'
import { minutes, seconds } from '../../../lib/base/clock.ts'
import { AppError } from '../../../lib/base/errors.ts'
import { listenForAlerts } from '../../support/alerts-on-stage.ts'
import { incidentOf, stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('failed jobs', { probes: 'all' })

const START = { text: 'Start it', tool: 'guest_start', args: { vmid: 303 } }
const SHUT_DOWN = { text: '303 is shut down.', followUp: START }

/** `fail` runs a job whose step throws while `work.fails` is set. */
const begin = async (more = {}, options = {}) => {
  const stage = await open({ isIdle: true, ...options })
  const work = { fails: true }
  const run = async () => {
    if (work.fails) throw new AppError('failed', 'The disk is full.')
  }
  const kind = {
    kind: 'trial',
    target: () => 'guest/303',
    title: () => 'Update of 303',
    steps: () => [{ name: 'Install', run, isDone: () => false }],
    ...more,
  }
  stage.jobs.register(kind)
  const start = () => stage.jobs.ended(stage.jobs.start(kind, {}, owner).id)
  const problem = () => stage.incidents.problems().find(({ kind }) => kind === 'job.failed')
  return { stage, work, start, problem }
}
const subjectsOf = (alerts) => alerts().map(({ subject }) => subject)

test('it alerts once with the state that it left, and its button ends it', async () => {
  const { stage, start, problem } = await begin({ windUp: async () => SHUT_DOWN })
  await stage.tools.call({ tool: 'guest_shutdown', args: { vmid: 303 }, caller: owner })
  const alerts = await listenForAlerts(stage)
  const job = await start()
  const { incident, button, severity } = problem()
  assert.equal(
    [severity, button.text, button.path],
    ['crit', 'Start it', `/jobs/${job.id}/follow-up`],
  )
  assert.match(alerts()[0].text, /The disk is full\.\n303 is shut down\. Choose "Start it"/)
  await stage.tools.call({ ...START, caller: owner })
  assert.is(stage.incidents.find(incident).endedBy, 'owner: Start it')
  await stage.pass(minutes(1))
  assert.equal(subjectsOf(alerts), ['Update of 303 failed'])
})

test('a guest that somebody has started in Proxmox needs no button', async () => {
  const { stage, start, problem } = await begin({ windUp: async () => SHUT_DOWN })
  await start()
  const { incident } = problem()
  await stage.pass(minutes(1))
  assert.is(stage.incidents.find(incident).endedBy, 'its guest runs again')
})

test('a new try ends it without a word of recovery, and a new failure alerts again', async () => {
  const { stage, work, start, problem } = await begin()
  const alerts = await listenForAlerts(stage)
  const job = await start()
  const { incident, button } = problem()
  assert.is(button.text, 'Try again')
  await stage.pass(seconds(5))
  stage.jobs.retry(job.id, owner)
  assert.is(stage.incidents.find(incident).endedBy, 'owner: Try again')
  await stage.pass(seconds(15))
  assert.equal(subjectsOf(alerts), ['Update of 303 failed', 'Update of 303 failed'])
  work.fails = false
  await start()
  assert.is(stage.incidents.find(incident).endedBy, 'a later job has succeeded')
})

test('it ends with its site', async () => {
  const { stage, start, problem } = await begin({ target: () => 'guest/berlin:303' })
  await start()
  const { incident } = problem()
  await stage.pass(seconds(15))
  assert.is(stage.incidents.find(incident).endedBy, 'its site was removed')
})

test('dismissing its incident settles the job', async () => {
  const { stage, start, problem } = await begin()
  await start()
  const { incident } = problem()
  stage.incidents.dismiss(incident, 'alice')
  assert.equal(stage.jobs.needingAttention(), [])
  assert.is(stage.incidents.find(incident).endedBy, 'alice: Dismiss')
})

test('an alert that was never queued, as after a crash, is sent with the next poll', async () => {
  const { stage, start } = await begin()
  await start()
  const alerts = await listenForAlerts(stage)
  await stage.pass(minutes(1))
  assert.equal(subjectsOf(alerts), ['Update of 303 failed'])
})

test('a job that STOP cancels counts if it has left something', async () => {
  const run = ({ signal }) =>
    new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason)))
  const { stage, start, problem } = await begin({
    steps: () => [{ name: 'Install', run }],
    windUp: async () => ({ text: '303 is half updated.' }),
  })
  stage.clock.after(1000, () => stage.stop.press({ by: 'alice', from: 'desk', kind: 'person' }))
  await start()
  assert.is(problem().says, 'was cancelled')
})

test('a runbook that fails is told by its own incident alone', async () => {
  const stage = await open()
  const alerts = await listenForAlerts(stage)
  stage.scenarios.on('task-fails', '303')
  stage.scenarios.on('guest-crashed', '303')
  await stage.pass(minutes(5), () => incidentOf(stage, 'guest.crashed')?.state === 'escalated')
  await stage.pass(seconds(30))
  assert.is(stage.jobs.list({ kind: 'runbook' })[0].state, 'failed')
  assert.is(incidentOf(stage, 'job.failed'), undefined)
  assert.is(
    subjectsOf(alerts).filter((subject) => /^Not repaired: homeassistant/.test(subject)).length,
    1,
  )
})

test('a repair whose end nobody saw needs no new try once its problem is over', async () => {
  const stage = await open()
  const alerts = await listenForAlerts(stage)
  stage.scenarios.on('vm-disk-full', '103')
  await stage.sites.home.insides.look('guest/103')
  await stage.pass(minutes(2), () => incidentOf(stage, 'guest.filesystem'))
  const { exec } = stage.ssh
  stage.ssh.exec = async (host, words, options) => {
    const ran = await exec(host, words, options)
    return words.includes('jarvis-disk-grow') ? { ...ran, code: 0, stdout: '' } : ran
  }
  approveEverything(stage)
  const problem = stage.incidents.problems().find(({ kind }) => kind === 'guest.filesystem')
  stage.runbooks.start(problem.incident, owner, stage.runbooks.planFor(problem, 'grow-volume'))
  await stage.pass(minutes(15), () => !incidentOf(stage, 'guest.filesystem'))
  await stage.pass(minutes(10))
  assert.is(stage.jobs.list({ kind: 'runbook' })[0].state, 'failed')
  assert.equal(stage.jobs.needingAttention(), [])
  assert.not.match(JSON.stringify(alerts()), 'Jarvis made no repair')
})

test('a failed restore test is one alert', async () => {
  const stage = await open({ isIdle: true })
  const alerts = await listenForAlerts(stage)
  const volumes = stage.world.storages.flatMap((storage) => storage.volumes)
  for (const backup of volumes.filter(({ vmid }) => vmid === 302)) backup.isTruncated = true
  const call = { tool: 'backup_test', args: { vmid: 302 }, caller: owner }
  await stage.tools.call(call)
  const job = await stage.jobs.ended(stage.jobs.list()[0].id)
  assert.is(job.state, 'failed', job.text)
  await stage.pass(minutes(1))
  assert.equal(subjectsOf(alerts), ['The backup of 302 adguard failed its restore test'])
})

test.run()
