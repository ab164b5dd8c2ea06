/** The next step of an incident under bad input: two people, old pages, failures, flapping and tokens. */
import * as assert from 'uvu/assert'
import { insideOf } from '../../../lab/world/insides.ts'
import { hours, minutes, seconds } from '../../../lib/base/clock.ts'
import { paths } from '../../../lib/base/urls.ts'
import { inputOf } from '../../../lib/incidents/repairs/plan.ts'
import { butler } from '../../support/actions.ts'
import { listenForAlerts } from '../../support/alerts-on-stage.ts'
import { addChecks, approveIn, type Browser, browserOf } from '../../support/people-on-stage.ts'
import { approveCall } from '../../support/run-job.ts'
import { incidentOf, type Stage, stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('next step')

const JSON_ANSWER = { accept: 'application/json' }

/** The demo, where 302 is protected and 303 is not, with a check for each of their main services. */
const openDemo = async (safety = {}, more = {}) => {
  const stage = await open({
    isDemo: true,
    pollsRarely: true,
    safety: { level: 3, ...safety },
    ...more,
  })
  const { site } = stage.website()
  await addChecks(stage, 302, { adguard: 80 })
  await addChecks(stage, 303, { home: 8123, broker: 1883 })
  return { stage, site, alice: await browserOf(stage, site) }
}

const called = ({ tools }: Stage, tool: string) => tools.since(0).filter((a) => a.tool === tool)
const unitsOf = ({ world }: Stage, vmid: number) => insideOf(world.guest(vmid)!).units
const stepOf = ({ incidents }: Stage) =>
  incidents.problems().find(({ kind }) => kind === 'check.down')?.step
const offers = (stage: Stage, runbook: string): boolean =>
  stepOf(stage)?.button?.path.endsWith(`=${runbook}`) === true
const until = async (stage: Stage, isReached: () => unknown, ms = minutes(10)) =>
  assert.ok(await stage.pass(ms, isReached), `${isReached}: ${JSON.stringify(stepOf(stage))}`)

const rebootInVain = async (stage: Stage, { post }: Browser) => {
  await until(stage, () => offers(stage, 'reboot-guest'))
  await post(stepOf(stage)!.button!.path)
  await until(stage, () => stage.safety.approvals.waiting().length > 0)
  await approveIn(stage, { post }, stage.safety.approvals.waiting()[0].id)
}

/** Neither a start nor a reboot has helped the corrupt service. Jarvis has found a backup, and waits for a person. */
const openAtRestore = async (safety = {}, more = {}) => {
  const demo = await openDemo(safety, more)
  const { stage } = demo
  stage.scenarios.on('service-corrupt', '302')
  await rebootInVain(stage, demo.alice)
  await until(stage, () => offers(stage, 'restore-backup'))
  return { ...demo, id: incidentOf(stage, 'check.down')!.id, button: stepOf(stage)!.button! }
}

test('two people who press and approve at once get one job, one approval and one restore', async () => {
  const { stage, site, alice, id, button } = await openAtRestore()
  const both = [alice, await browserOf(stage, site, 'bob')]
  const before = stage.jobs.list({ kind: 'runbook' }).length
  const answers = await Promise.all(both.map(({ post }) => post(button.path)))
  const [approval, ...others] = stage.safety.approvals.waiting()
  assert.equal([stage.jobs.list({ kind: 'runbook' }).length - before, others], [1, []])
  const card = paths.approvalOpen(approval.id)
  assert.equal(
    answers.map(({ headers }) => headers.get('location')),
    [card, card],
  )

  const approved = await Promise.all(both.map((one) => approveIn(stage, one, approval.id)))
  assert.equal(
    approved.map(({ status }) => status),
    [303, 303],
  )
  await until(stage, () => stage.incidents.find(id)!.endedAt)
  assert.is(called(stage, 'guest_restore_over').length, 1)
})

test('if the problem ends while the card is open, nothing is restored, and the card says why', async () => {
  const { stage, alice, id, button } = await openAtRestore({}, { probes: 'all' })
  await alice.post(button.path)
  const [approval] = stage.safety.approvals.waiting()
  assert.is((await alice.post(paths.approvalOpen(approval.id))).status, 200)
  stage.scenarios.off('service-corrupt')
  await until(stage, () => stage.checks.find('adguard').status === 'up')
  await stage.pass(seconds(2))

  const answer = await approveIn(stage, alice, approval.id)
  assert.is(answer.status, 409)
  assert.match(await answer.text(), 'the problem is resolved')
  await until(stage, () => stage.incidents.find(id)!.endedAt && stage.jobs.open().length === 0)
  assert.equal(called(stage, 'guest_restore_over'), [])
  assert.is((await alice.post(button.path)).status, 409)
  const timeline = stage.incidents.entries(id).map(({ text }) => text)
  assert.not.match([stage.incidents.find(id)!.endedBy, ...timeline].join('\n'), /Restored|Repaired/)
})

test('the button of an old page starts nothing, and leads back to the incident', async () => {
  const { stage, alice, id } = await openAtRestore({}, { probes: 'all' })
  const before = stage.jobs.list({ kind: 'runbook' }).length
  for (const runbook of ['reboot-guest', 'find-working-backup', 'no-such-runbook']) {
    const answer = await alice.post(paths.incidentRepair(id, runbook))
    assert.is(answer.status, 409, runbook)
    assert.match(await answer.text(), paths.incident(id))
  }
  assert.is(stage.jobs.list({ kind: 'runbook' }).length, before)
})

test('after a step that fails, the incident says what is next and does not offer it again', async () => {
  const { stage, alice, id, button } = await openAtRestore()
  await alice.post(button.path)
  stage.scenarios.on('task-fails', 'vzrestore')
  await approveIn(stage, alice, stage.safety.approvals.waiting()[0].id)
  await until(stage, () => stage.jobs.open().length === 0)
  assert.is(stage.runbooks.jobOf(id)!.state, 'failed')
  stage.scenarios.off('task-fails')
  await stage.pass(minutes(1))
  assert.not.ok(offers(stage, 'restore-backup'))
  assert.match(stepOf(stage)!.text, 'restoring the backup of 02:00 failed.')
  assert.is((await alice.post(button.path)).status, 409)
  assert.is(called(stage, 'guest_restore_over').length, 1)
})

test('a denied restore stays the next step, and Jarvis does not ask again by itself', async () => {
  const { stage, alice, button } = await openAtRestore({}, { probes: 'all' })
  await alice.post(button.path)
  await alice.post(paths.approvalDeny(stage.safety.approvals.waiting()[0].id))
  await stage.pass(minutes(2))
  assert.equal([stepOf(stage)!.button!.path, stage.safety.approvals.waiting()], [button.path, []])
})

test('a service that keeps failing is started nine times in an hour, and then waits for a person', async () => {
  const { stage, alice } = await openDemo({ level: 4 }, { probes: 'all' })
  const [unit] = unitsOf(stage, 302)
  const actions = () => stage.tools.since(0).map(({ tool }) => tool)
  for (let round = 0; round < 10; round++) {
    unit.state = 'failed'
    await stage.pass(minutes(round < 9 ? 16 : 3), () => unit.state === 'active')
    await stage.pass(seconds(30))
  }
  assert.equal(actions(), Array(9).fill('guest_unit_restart'))
  assert.equal(stage.safety.approvals.waiting(), [])
  assert.ok(offers(stage, 'restart-checked-service'), JSON.stringify(stepOf(stage)))
  await alice.post(stepOf(stage)!.button!.path)
  await until(stage, () => unit.state === 'active')
})

test('"Check again" reads a slow probe now, and answers for an incident that is over or unknown', async () => {
  const { stage, alice } = await openDemo({}, { isIdle: true })
  stage.scenarios.on('node-ails', 'pve/certificate-old')
  await stage.cluster.readNow('certificates', 'pve')
  await until(stage, () => incidentOf(stage, 'certificate.expiring'), minutes(1))
  const { id } = incidentOf(stage, 'certificate.expiring')!
  const check = async (incident: number) => {
    const init = { method: 'POST', headers: JSON_ANSWER }
    return (await alice.ask(paths.incidentAction(incident, 'check'), init)).status
  }
  const rows = stage.incidents.entries(id).length
  assert.is(await check(id), 200)
  assert.equal(
    [stage.incidents.find(id)!.endedAt, stage.incidents.entries(id).length],
    [undefined, rows + 1],
  )
  stage.scenarios.off('node-ails')
  assert.is(await check(id), 200)
  assert.ok(stage.incidents.find(id)!.endedAt)
  assert.equal([await check(id), await check(9999)], [409, 404])
})

test('a machine that names two guests is not told to try again later', async () => {
  const stage = await open({ isDemo: true, isIdle: true, safety: { level: 4 } })
  const args = { vmids: [302, 303] }
  const { error } = await stage.tools.call({ tool: 'guest_update', args, caller: butler })
  assert.equal([error.details.rule, error.kind], ['blast-radius', 'invalid'], error.message)
})

test('"Check again" offers a failed repair once more', async () => {
  const { stage, alice } = await openDemo({}, { isIdle: true })
  stage.scenarios.on('storage-unplugged')
  const offered = () =>
    stage.incidents.problems().find((p) => p.kind === 'storage.away')?.step?.button
  await until(stage, offered)
  const { path } = offered()!
  await alice.post(path)
  await until(stage, () => stage.jobs.open().length === 0)
  assert.is(offered(), undefined)
  await alice.post(paths.incidentAction(incidentOf(stage, 'storage.away')!.id, 'check'))
  assert.is(offered()?.path, path)
})

test('a scan that cannot read its storage is no repair, and the alert names the reason', async () => {
  for (const isPluggedIn of [true, false]) {
    const { stage } = await openDemo()
    const news = []
    stage.bus.on('incident.escalated', ({ failure }) => news.push(failure))
    stage.bus.on('incident.repaired', ({ after }) => news.push(after))
    stage.scenarios.on('storage-unplugged')
    await until(stage, () => called(stage, 'storage_scan')[0]?.state === 'warnings')
    if (isPluggedIn) stage.scenarios.off('storage-unplugged')
    await until(stage, () => !incidentOf(stage, 'storage.away') || news.length > 0)
    assert.match(String(news), isPluggedIn ? /^$/ : /^Cannot read usb-storage/)
  }
})

test('no level reboots a guest unasked while another of its checks passes', async () => {
  for (const level of [3, 5]) {
    const { stage, alice } = await openDemo({ level }, { probes: 'all' })
    Object.assign(unitsOf(stage, 303)[0], { state: 'failed', isBroken: true })
    await until(stage, () => offers(stage, 'reboot-guest'))
    await stage.pass(minutes(3))
    assert.equal(called(stage, 'guest_reboot'), [])
    assert.match(stepOf(stage)!.text, 'broker')
    await alice.post(stepOf(stage)!.button!.path)
    await until(stage, () => !incidentOf(stage, 'check.down'))
    assert.is(called(stage, 'guest_reboot').length, 1)
  }
})

/** Cancels an update of 302 after its installation. Returns its job. */
const cancelUpdate = async (stage: Stage): Promise<number> => {
  const { job } = (await approveCall(stage, 'guest_update', { vmids: [302] })).data
  const isChecking = () =>
    stage.jobs
      .find(job)
      .steps.some(({ name, state }) => name === 'Check after 302' && state === 'running')
  await until(stage, isChecking)
  stage.jobs.cancel(job, stage.jobs.find(job).by)
  return job
}

test('a cancelled update is on probation too, so its rollback is offered also hours later', async () => {
  for (const later of [minutes(1), hours(3)]) {
    const { stage, alice } = await openDemo()
    const job = await cancelUpdate(stage)
    // Moves the clock on; it skips no test.
    await stage.skip(later)
    assert.is(stage.jobs.find(job).left.followUp.tool, 'guest_rollback')
    stage.scenarios.on('service-corrupt', '302')
    await rebootInVain(stage, alice)
    await until(stage, () => offers(stage, 'roll-back-update'))
    await stage.pass(minutes(1))
    assert.equal(called(stage, 'guest_rollback'), [])
  }
})

test('if the owner has deleted the snapshot of that update, the search for a backup follows', async () => {
  const { stage, alice } = await openDemo()
  await cancelUpdate(stage)
  stage.scenarios.on('service-corrupt', '302')
  await rebootInVain(stage, alice)
  await until(stage, () => offers(stage, 'roll-back-update'))
  stage.world.guest(302)!.snapshots.length = 0
  await alice.post(stepOf(stage)!.button!.path)
  await until(stage, () => offers(stage, 'restore-backup'))
  assert.equal(stage.safety.approvals.waiting(), [])
})

test('the owner hears how the search for a backup has ended, although Jarvis still tries starts', async () => {
  for (const state of ['done', 'failed']) {
    const { stage, alice } = await openDemo()
    const news: string[] = []
    stage.bus.on('incident.escalated', ({ text }) => news.push(text))
    if (state === 'failed') stage.scenarios.on('task-fails', 'vzrestore')
    stage.scenarios.on('service-corrupt', '302')
    await rebootInVain(stage, alice)
    const search = () =>
      stage.jobs.list({ kind: 'runbook' }).find((job) => inputOf(job).isPreparation)
    await until(stage, () => search()?.state === state)
    assert.match(news.at(-1)!, search()!.text!)
  }
})

test('a second service that fails on one address is sent, and a reminder names what is down now', async () => {
  const { stage } = await openDemo({}, { isIdle: true })
  const sent = await listenForAlerts(stage)
  const [home, broker] = unitsOf(stage, 303)
  /** The subjects of the messages about the services in the next minutes. */
  const newsIn = async (ms: number): Promise<string[]> => {
    const about = () =>
      sent().filter(
        ({ state, incident, topic }) =>
          state === 'sent' &&
          topic !== 'over' &&
          stage.incidents.find(incident ?? 0)?.kind === 'check.down',
      )
    const before = about().map(({ id }) => id)
    await stage.pass(ms)
    return about().flatMap(({ id, subject }) => (before.includes(id) ? [] : subject))
  }
  home.state = 'failed'
  assert.is((await newsIn(minutes(3))).length, 1)
  broker.state = 'failed'
  const [second, ...more] = await newsIn(minutes(3))
  assert.equal([/broker/.test(second), more], [true, []], second)
  home.state = 'active'
  const reminders = await newsIn(minutes(11))
  assert.is(reminders.length, 1, reminders.join('\n'))
  assert.match(reminders[0], 'broker')
  assert.not.match(reminders[0], /\bhome\b/)
})

test('a token can neither press the buttons of an incident nor call their tools unasked', async () => {
  const { stage, site, alice, id, button } = await openAtRestore({ level: 5 }, { probes: 'all' })
  const { secret } = stage.auth.tokens.create({ name: 'script', scope: 'admin', by: 'the test' })
  const post = async (path: string) => {
    const headers = { ...JSON_ANSWER, authorization: `Bearer ${secret}` }
    return (await site.request(`http://localhost${path}`, { method: 'POST', headers })).status
  }
  for (const path of [
    button.path,
    paths.incidentAction(id, 'repair'),
    paths.incidentAction(id, 'check'),
  ])
    assert.is(await post(path), 403, path)

  await alice.post(button.path)
  const [approval] = stage.safety.approvals.waiting()
  assert.is(await post(`/approvals/${approval.id}/approve`), 403)
  await alice.post(paths.approvalDeny(approval.id))
  await until(stage, () => stage.jobs.open().length === 0)
  const before = stage.tools.since(0).length
  for (const [tool, args] of [
    [approval.tool, approval.args],
    ['guest_reboot', { vmid: 302 }],
  ]) {
    assert.ok((await stage.tools.call({ tool, args, caller: butler })).approval, tool)
    assert.is(stage.tools.since(0).length, before)
  }
})

test('at level 4, a dead service and a crashed guest come back at night without a question', async () => {
  const { stage } = await openDemo({ level: 4, night: [11, 14] })
  stage.scenarios.on('unit-failed', '302')
  stage.scenarios.on('guest-crashed', '300')
  const isDone = (tool: string) => called(stage, tool)[0]?.state === 'done'
  await until(stage, () => isDone('guest_unit_restart') && isDone('guest_start'), minutes(2))
  assert.equal(stage.safety.approvals.waiting(), [])
})

test('the dashboard, the wall, the chat, the tools and the JSON name the same step', async () => {
  const { stage, alice, id, button } = await openAtRestore()
  const places = ['/', '/?as=text', '/wall', '/incidents', '/incidents?as=json', '/guests/302']
  const missing: string[] = []
  for (const path of [...places, paths.incident(id), `${paths.incident(id)}?as=text`])
    if (!(await alice.read(path)).includes(button.text)) missing.push(path)
  for (const text of ['any incidents?', 'why is adguard down?']) {
    const conversation = (await alice.post(paths.chat(), { text })).headers.get('location')!
    await stage.pass(seconds(1))
    const answer = await alice.read(`${conversation.replace(/[?#].*/, '')}?as=text`)
    if (!answer.includes(button.text)) missing.push(`${text} ${answer}`)
  }
  const { text } = await stage.tools.call({ tool: 'incident_list', args: {}, caller: butler })
  if (!text.includes(button.text)) missing.push(text)
  assert.equal(missing, [])
  const json = JSON.parse(await alice.read(`${paths.incident(id)}?as=json`))
  assert.equal([json.button.text, json.button.url], [button.text, button.path])
})

test('without memory for a test copy, the untested backup is the main button', async () => {
  const { stage, alice } = await openDemo()
  const { list } = stage.proxmox.nodes
  stage.proxmox.nodes.list = async () => (await list()).map((row) => ({ ...row, mem: row.maxmem }))
  stage.scenarios.on('service-corrupt', '302')
  await rebootInVain(stage, alice)
  // The newest backup holds the damage too.
  for (const time of ['11:00', '02:00']) {
    await until(stage, () => stepOf(stage)?.button?.text.includes(time), minutes(20))
    assert.match(stepOf(stage)!.inAlert, 'could not test')
    await alice.post(stepOf(stage)!.button!.path)
    const [{ id }] = stage.safety.approvals.waiting()
    assert.match(await alice.read(paths.approval(id)), 'loses what it has written since')
    await approveIn(stage, alice, id)
  }
  await until(stage, () => !stepOf(stage) && stage.jobs.open().length === 0, minutes(20))
})

test('without room on the disk, the same backup stays the main button, beside one that frees space', async () => {
  const { stage, alice } = await openDemo()
  const { nodes } = stage.proxmox
  const { storages } = nodes
  nodes.storages = async (...args) => (await storages(...args)).map((row) => ({ ...row, avail: 0 }))
  stage.scenarios.on('service-corrupt', '302')
  await rebootInVain(stage, alice)
  await until(stage, () => offers(stage, 'restore-backup'), minutes(20))
  assert.match(stepOf(stage)!.inAlert, /backup of 11:00.*it needs about \d.*Free space on/)
  await alice.post(stepOf(stage)!.button!.path)
  await stage.pass(minutes(1))
  const { button, otherButton, text } = stepOf(stage)!
  assert.match(text, 'no room for the restore')
  assert.match(button!.text, '11:00')
  const space = await alice.ask(otherButton!.path, { headers: JSON_ANSWER })
  assert.match((await space.json()).label, stepOf(stage)!.fullStorage!.storage)
  nodes.storages = storages
  await alice.post(button!.path)
  assert.is(stage.safety.approvals.waiting()[0].tool, 'guest_restore_over')
})

test.run()
