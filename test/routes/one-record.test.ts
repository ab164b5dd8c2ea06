/** Activity, the audit log, an incident's timeline and an application's history tell the same. Through the whole server. */
import * as assert from 'uvu/assert'
import { minutes, seconds } from '../../lib/base/clock.ts'
import { paths } from '../../lib/base/urls.ts'
import { readPast } from '../../routes/applications/history.ts'
import { ownOrderOf } from '../../routes/chat/own-orders.ts'
import { listEntries } from '../../views/applications/history.ts'
import { actionWords } from '../../views/components/action-labels.ts'
import { person } from '../support/actions.ts'
import { CONFIG, openAway } from '../support/away-stage.ts'
import { approveIn, browserOf } from '../support/people-on-stage.ts'
import { stageSuite } from '../support/stage.ts'

const { test, open } = stageSuite('one record', { hasFiles: true, hasApplications: true })

const openHome = async () => {
  const scene = await openAway(open, 'off')
  const { stage, alice, until } = scene
  await stage.pass(minutes(1))
  const app = stage.applications.list().find(({ checks }) => checks.includes('home')).id
  // The timeline calls its own reader "you".
  const carol = await browserOf(stage, stage.website().site, 'carol')
  const json = async (path) =>
    (await alice.ask(path, { headers: { accept: 'application/json' } })).json()
  const textOf = async (path, panel) =>
    (await carol.read(path))
      .split(`id="${panel}"`)[1]
      .split('</section>')[0]
      .replace(/<[^>]+>/g, '')
  const isIdle = () => stage.jobs.open().length + stage.tools.running().length === 0
  /** Returns the action, once it has begun. alice approves what needs it. */
  const ask = async (tool, args, caller = person) => {
    const before = stage.tools.since(0).length
    void stage.tools.call({ tool, args: { vmid: 303, ...args }, caller, waitMs: 0 })
    const hasBegun = () => stage.tools.since(0).length > before
    await until(() => hasBegun() || stage.safety.approvals.waiting().length > 0)
    for (const { id } of stage.safety.approvals.waiting()) await approveIn(stage, alice, id)
    await until(() => stage.tools.since(0)[before]?.job)
    return stage.tools.since(0)[before]
  }
  const revert = (caller?) => {
    const [{ changes }] = scene.outages()[0].outage.suspects
    return ask('change_revert', { changes }, caller)
  }
  const assertAll = async (action, incident, { says, who = 'alice', outcome }) => {
    await until(isIdle, minutes(40))
    const { rows } = await json(paths.activity())
    assert.is(rows.find(({ url }) => url === paths.job(action.job))?.text, says)
    assert.match(await textOf(paths.incident(incident), 'timeline'), `${says} Job ${action.job}`)
    assert.match(await textOf(paths.app(app), 'app-history'), says)
    const { actions } = await json(paths.audit({ outcome }))
    const ofJob = actions.filter((entry) => entry.at(-1).job === action.job)
    assert.equal(
      ofJob.map((entry) => [entry[0].what, entry.at(-1).outcome]).sort(),
      [
        [action.tool, outcome],
        ['job.start', outcome],
      ].sort(),
    )
    const done = (await json(paths.audit({ outcome: 'done' }))).actions
    assert.is(
      done.some((entry) => entry.at(-1).job === action.job),
      outcome === 'done',
    )
    assert.match(
      await alice.read(paths.auditAs('txt', { outcome })),
      RegExp(`  ${who}  .*${action.tool}`),
    )
    assert.ok(stage.auditLog.verify().ok)
  }
  return { ...scene, app, json, textOf, ask, revert, isIdle, assertAll }
}

test('the four histories agree on each way in which a job ends', async () => {
  const { stage, app, ask, revert, makeTypo, outages, until, assertAll } = await openHome()
  const restart = 'restart home in 303 homeassistant'
  await makeTypo()
  const { incident } = outages()[0]

  await assertAll(await ask('application_restart', { application: app }), incident, {
    says: `alice tried to ${restart}. That did not work.`,
    outcome: 'failed',
  })

  const cancelled = await ask('application_restart', { application: app })
  stage.jobs.cancel(cancelled.job, person)
  await assertAll(cancelled, incident, {
    says: `alice began to ${restart}, but that was cancelled.`,
    outcome: 'cancelled',
  })

  const bob = { ...person, name: 'bob', scope: 'operate', session: undefined }
  await browserOf(stage, stage.website().site, 'bob', 'operate')
  const reverted = await revert(bob)
  await assertAll(reverted, incident, {
    says: 'bob reverted a change in 303 homeassistant. alice approved it.',
    who: 'bob, approved by alice',
    outcome: 'done',
  })
  await until(() => stage.incidents.find(incident).endedAt)
  assert.is(stage.incidents.find(incident).end.cause.who, 'bob')

  await assertAll(await ask('change_revert', { undo: reverted.job }), incident, {
    says: 'alice undid a change in 303 homeassistant, with warnings.',
    outcome: 'warnings',
  })

  await until(() => outages()[0]?.outage.suspects?.length)
  const edit = { path: CONFIG, passage: 'timeuot: 30', replacement: 'timeuot: 31' }
  await assertAll(await ask('guest_file_edit', edit), incident, {
    says: 'alice tried to edit a file in 303 homeassistant. That did not work, so Jarvis rolled it back.',
    outcome: 'rolled-back',
  })
})

test('Jarvis restarts nothing that an Undo has just started in vain', async () => {
  const { stage, ask, revert, makeTypo, until, isIdle, outages, actions } = await openHome()
  stage.safety.settings.set({ level: 4 }, 'alice')
  await makeTypo()
  const { job } = await revert()
  await until(() => isIdle() && outages().length === 0)
  const undo = await ask('change_revert', { undo: job })
  await stage.pass(minutes(25))
  assert.is(stage.jobs.find(undo.job).state, 'done')
  assert.is(actions().at(-1), 'change_revert')
  assert.is(outages().length, 1)
})

for (const pause of [0, minutes(5)])
  test(`an outage with another cause after ${pause} ms keeps the first one and its Undo`, async () => {
    const { stage, alice, app, unit, makeTypo, outages, until, isIdle, step } = await openHome()
    await makeTypo()
    const { incident } = outages()[0]
    await alice.post(step().button.path)
    await stage.pass(seconds(5))
    for (const { id } of stage.safety.approvals.waiting()) await approveIn(stage, alice, id)
    await until(() => isIdle() && outages().length === 0)
    const [{ id: job }] = stage.jobs.list({ kind: 'change-revert' })
    await stage.pass(pause)
    unit().conduct = { answers: 500 }
    await stage.checks.runNow('home')
    await stage.checks.runNow('home')
    await stage.checks.runNow('home')
    await until(() => outages().length > 0)
    await stage.pass(minutes(3))
    assert.is.not(outages()[0].incident, incident)
    assert.match(await alice.read(paths.incident(incident)), paths.jobAction(job, 'undo'))
    assert.match(await alice.read(paths.app(app)), `href="${paths.incident(incident)}"`)
  })

test('a relapse keeps the Undo of the first repair, and has its own time', async () => {
  const { stage, alice, app, revert, makeTypo, outages, until, isIdle } = await openHome()
  await makeTypo()
  const { incident } = outages()[0]
  const { job } = await revert()
  await until(() => isIdle() && stage.incidents.find(incident).endedAt)
  await makeTypo()
  assert.match(await alice.read(paths.incident(incident)), paths.jobAction(job, 'undo'))
  assert.is(outages()[0].incident, incident)

  await revert()
  await until(() => isIdle() && stage.incidents.find(incident).endedAt)
  const rows = listEntries(
    readPast(
      stage,
      stage.applications.list().find(({ id }) => id === app),
    ),
  )
  const { at } = rows.find(({ href }) => href === paths.incident(incident))
  assert.ok(at > stage.jobs.find(job).endedAt)
  const { end, endedAt } = stage.incidents.find(incident)
  assert.ok(end.goneAt > stage.jobs.find(job).endedAt && end.goneAt <= endedAt)
  assert.is(rows.filter(({ href }) => href === paths.check('home')).length, 1)
})

test('a stop names its application, and a mute and a test alert leave their rows', async () => {
  const { stage, alice, app, json, until, isIdle } = await openHome()
  await alice.post(paths.appAction(app, 'stop'))
  for (const { id } of stage.safety.approvals.waiting()) await approveIn(stage, alice, id)
  await until(() => stage.tools.last('guest/303') && isIdle())
  assert.is(actionWords(stage.tools.last('guest/303')), 'Stop home in 303 homeassistant')

  const chat = { ...person, session: { id: 'chat' } }
  for (const tool of ['mute', 'unmute'])
    ownOrderOf(stage, { tool, args: { objects: ['guest/303'] } })(chat)
  const texts = (await json(paths.activity())).rows.map(({ text }) => text).join('\n')
  assert.match(texts, /alice told Jarvis to leave guest 303 alone until \d\d:\d\d\./)
  assert.match(texts, 'alice told Jarvis to look after guest 303 again.')
  assert.is(
    (await json(paths.audit({ what: 'safety.change', target: 'guest/303' }))).actions.length,
    2,
  )

  await stage.alerts.test(stage.alerts.channels()[0].id)
  const [{ subject, state }] = stage.alerts.latest(1)
  assert.equal([subject, state], ['A test message from Jarvis', 'sent'])
})

test.run()
