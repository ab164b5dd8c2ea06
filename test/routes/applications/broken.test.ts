/** "It is broken": the usual suspects and steps for an application whose checks pass. Through the whole server. */
import * as assert from 'uvu/assert'
import { writeFile } from '../../../lab/world/files.ts'
import { restartUnit } from '../../../lab/world/insides.ts'
import { hours, minutes, seconds } from '../../../lib/base/clock.ts'
import { paths } from '../../../lib/base/urls.ts'
import { createBrokenReports } from '../../../lib/incidents/broken-reports.ts'
import { CONFIG } from '../../support/away-stage.ts'
import { desk, said } from '../../support/chat.ts'
import { openChecked } from '../../support/checked-stage.ts'
import { approveIn, browserOf } from '../../support/people-on-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('an application that is reported as broken', {
  hasFiles: true,
  hasApplications: true,
})

const openApp = async (name, checks = ['home']) => {
  const scene = await openChecked(open, checks)
  const { stage, alice, until } = scene
  await stage.pass(minutes(1))
  const { id } = stage.applications.list().find((one) => name.test(one.name))
  const incident = () => stage.incidents.findReported(id)
  const step = () => stage.incidents.problems().find((one) => one.incident === incident()?.id)?.step
  const listButtons = async (browser = alice) =>
    [
      ...(await browser.read(paths.app(id))).matchAll(/<form[^>]* action="([^"]+)">(.*?)<\/form>/g),
    ].map(([, path, form]) => [form.replace(/<[^>]+>/g, '').trim(), path.replaceAll('&amp;', '&')])
  /** Sends the form of the page, as a browser without JavaScript does, and waits for its job. */
  const press = async (text) => {
    const buttons = await listButtons()
    const [, path] = buttons.find(([label]) => label === text) ?? []
    assert.ok(path, `${text} is not among ${buttons.map(([label]) => label)}`)
    const { status } = await alice.post(path)
    assert.ok(status < 400, `${text}: ${status}`)
    await stage.pass(seconds(10))
    for (const card of stage.safety.approvals.waiting()) await approveIn(stage, alice, card.id)
    await until(() => stage.jobs.open().length === 0)
    await stage.pass(seconds(20))
  }
  const subjects = () => scene.alerts().map(({ subject }) => subject)
  return { ...scene, id, incident, step, listButtons, press, subjects }
}

const openEdited = async () => {
  const scene = await openApp(/^home( ?assistant)?$/i)
  const { stage, unit } = scene
  const guest = stage.world.guest(303)
  const text = () => guest.data.files[CONFIG].text
  const [former, edited] = [text(), text().replace('30', '45')]
  writeFile(guest, CONFIG, edited, stage.clock.now())
  restartUnit(unit(), stage.clock.now())
  await stage.pass(minutes(12))
  // The clock jumps, because the owner sees the fault only hours after the edit.
  await stage.skip(hours(5))
  await stage.pass(minutes(1))
  return { ...scene, text, former, edited }
}

test('"Check again" claims no failure that only the owner has seen', async () => {
  const { alice, press, incident } = await openApp(/^home( ?assistant)?$/i)
  await press('It is broken')
  await alice.post(paths.incidentAction(incident().id, 'check'))
  assert.match(
    await alice.read(paths.incident(incident().id)),
    'Checked again: Jarvis still sees no failure.',
  )
})

test('a change that a start has proved is reverted, and only the owner resolves the incident', async () => {
  const { stage, press, incident, step, text, former, actions, alerts, subjects } =
    await openEdited()
  stage.safety.settings.set({ fixesWhenAway: true }, 'alice')
  await press('It is broken')
  const { id, words } = incident()
  assert.match(words.changed, `This change may be the cause: ${CONFIG} was edited at 12:`)
  await stage.pass(minutes(25))
  assert.equal(actions(), [])
  assert.match(alerts()[0].text, CONFIG)

  await press('Revert the edit of configuration.yaml')
  assert.is(text(), former)
  await stage.pass(minutes(12))
  assert.match(step().text, 'Does it work now?')
  assert.is(subjects().length, 1, subjects().join())
  await press('It works again')
  assert.is(stage.incidents.find(id).state, 'resolved')
  assert.match(subjects().at(-1), /^Resolved: .* works again$/)
  assert.match(alerts().at(-1).text, 'alice reverted the edit of configuration.yaml')
})

test('a revert that has not helped can be undone, and the whole course works twice', async () => {
  const { press, step, text, edited, listButtons, incident } = await openEdited()
  await press('It is broken')
  await press('Revert the edit of configuration.yaml')
  await press('It is still broken')
  assert.match(step().text, 'did not help')
  assert.is(incident().words.changed, undefined)
  await press('Undo the revert')
  assert.is(text(), edited)
  assert.not.match((await listButtons()).join(), 'Undo')
  await press('Restart homeassistant.service')
  await press('It works again')
  assert.is(incident(), undefined)

  await press('It is broken')
  await press('Revert the edit of configuration.yaml')
  await press('It is still broken')
  await press('Restart homeassistant.service')
  await press('It is still broken')
  assert.is(step().button.text, 'Reboot 303 homeassistant')
  await press('It works again')
  assert.is(incident(), undefined)
})

test('it quotes a new error of any part, and climbs the ladder without a step that loses data', async () => {
  const { stage, alice, press, step, incident, id, alerts } = await openApp(/^Immich$/, [])
  const [, part] = stage.applications.list().find((one) => one.id === id).services
  const log = (agoMs, text) => {
    const [firstAt, at] = [agoMs, minutes(20)].map((ms) => stage.clock.now() - ms)
    stage.world.docker.find(part.name).log.push({ firstAt, at, text })
  }
  log(hours(50), 'ERROR cannot reach the telemetry server')
  log(minutes(40), 'ERROR failed to load the model')
  await press('It is broken')
  const page = await alice.read(paths.incident(incident().id))
  assert.match(page, `The log of ${part.name} says: &quot;ERROR failed to load the model`)
  assert.not.match(page, 'telemetry')
  for (const rung of [
    'Restart immich-immich-server-1',
    'Restart all parts of Immich',
    'Restart Docker',
    'Reboot 103 management',
  ]) {
    await press(rung)
    await press('It is still broken')
  }
  assert.match(step().text, 'Jarvis has nothing else to try.')
  await press('It works again')
  assert.match(alerts().at(-1).text, 'alice confirmed that it works again')
})

test('it does not quote the error of an outage that is over, but does quote a later one', async () => {
  const { stage, alice, press, until, incident, id } = await openApp(/^Immich$/, [])
  const [{ name }] = stage.applications.list().find((one) => one.id === id).services
  const container = stage.world.docker.find(name)
  const log = (text: string) =>
    container.log.push({ firstAt: stage.clock.now(), at: stage.clock.now(), text })
  const findOutage = () => stage.incidents.active().find(({ outage }) => outage)
  const report = async (): Promise<string> => {
    await stage.pass(minutes(5))
    await press('It is broken')
    const page = await alice.read(paths.incident(incident().id))
    await press('It works again')
    return page
  }
  log('ERROR the database is locked')
  stage.scenarios.on('docker-loop', name)
  await until(findOutage, minutes(10))
  stage.scenarios.off('docker-loop', name)
  await until(() => !findOutage(), minutes(30))
  // The crashes have also left a line without a time in the log.
  assert.not.match(await report(), /log( of \S+)? says/)
  await stage.pass(minutes(1))
  log('ERROR failed to load the model')
  assert.match(await report(), 'failed to load the model')
})

test('its timeline has the address of the application, also while a failure has joined it and after its end', async () => {
  const { stage, alice, unit, until, press, incident } = await openApp(/^home( ?assistant)?$/i)
  const address = `http://${stage.world.guest(303).net.ip}:8123/`
  await press('It is broken')
  const path = paths.incident(incident().id)
  const expectAddress = async (): Promise<void> => {
    const [timeline] = /<section id="timeline".*?<\/section>/s.exec(await alice.read(path))
    assert.match(timeline, `href="${address}"`)
    assert.match(await alice.read(`${path}?as=text`), `Address: ${address}`)
  }
  await expectAddress()
  unit().state = 'failed'
  await until(() => incident().kind === 'check.down')
  await expectAddress()
  await until(() => incident().kind === 'application.broken' && stage.jobs.open().length === 0)
  await press('It works again')
  await expectAddress()
})

test('it survives a restart of Jarvis, and a real failure joins it without resolving it', async () => {
  const { stage, unit, until, press, incident, step, subjects } = await openEdited()
  await press('It is broken')
  const { id } = incident()
  unit().state = 'failed'
  await until(() => incident().kind === 'check.down')
  await until(() => incident().kind === 'application.broken' && stage.jobs.open().length === 0)
  await stage.pass(minutes(2))
  assert.is(unit().state, 'active')
  assert.match(step().text, 'Does it work now?')
  assert.not.match(subjects().join(), /Resolved|Not repaired/)

  await stage.restart()
  await stage.pass(minutes(6))
  const all = stage.incidents.active().filter(({ outage }) => outage)
  assert.equal(
    all.map((one) => [one.id, one.phase]),
    [[id, 'present']],
  )
  assert.match(step().text, 'Does it work now?')
})

test('a step that was declined for a report does not keep a frozen service from its restart', async () => {
  const { stage, alice, unit, until, press, step, actions } = await openEdited()
  await press('It is broken')
  await alice.post(step().button.path)
  await until(() => stage.safety.approvals.waiting().length > 0)
  await alice.post(paths.approvalDeny(stage.safety.approvals.waiting()[0].id))
  await until(() => stage.jobs.open().length === 0)
  unit().conduct = { answers: 'silent', isFrozen: true }
  await until(() => actions().includes('guest_unit_restart'), minutes(10))
})

test('a report that opens no incident is not kept for later', async () => {
  const { stage, id } = await openApp(/^Immich$/, [])
  const { site } = stage.applications.list().find((one) => one.id === id)
  const report = { application: id, machine: 'guest/302', by: 'alice' }
  assert.is(stage.incidents.reportBroken(site, report), undefined)
  assert.equal(createBrokenReports(stage.db, site).all(), [])
})

test('a new report takes back the acknowledgement of its incident', async () => {
  const { stage, alice, id, press, incident } = await openApp(/^Immich$/, [])
  await press('It is broken')
  stage.incidents.dismiss(incident().id, 'alice')
  await alice.post(paths.appAction(id, 'broken'))
  assert.is(incident().state, 'open')
})

test('the chat and curl report it too, but a viewer does not', async () => {
  const { stage, alice, id, incident, until, listButtons } = await openApp(/^Immich$/, [])
  const ask = async (text, caller = desk) => {
    const turn = stage.chat.ask({ text, caller, origin: 'web' })
    await until(() => !['queued', 'running'].includes(stage.chat.turn(turn.id).state))
    return said(stage.chat.turn(turn.id))
  }
  const viewer = await browserOf(stage, stage.website().site, 'victor', 'view')
  await ask('immich is broken', { ...desk, name: 'victor', scope: 'view' })
  assert.is((await viewer.post(paths.appAction(id, 'broken'))).status, 403)
  assert.not.match((await listButtons(viewer)).join(), 'It is broken')
  assert.is(incident(), undefined)

  assert.match(await ask('Immich is broken!'), /I have opened incident \d+/)
  assert.match(await ask(`Show incident ${incident().id}`), 'Immich is reported as broken')
  assert.not.match((await listButtons(viewer)).join(), 'It works again')
  assert.is((await viewer.post(paths.appAction(id, 'works'))).status, 403)
  assert.match(await ask('immich works again'), 'I have noted that Immich works again.')
  assert.is(incident(), undefined)

  const curl = (path) => alice.ask(path, { method: 'POST', headers: { accept: 'text/plain' } })
  assert.is((await curl(paths.appAction(id, 'works'))).status, 409)
  assert.is((await curl(paths.appAction('nothing', 'broken'))).status, 404)
  for (const _ of [1, 2])
    assert.match(await (await curl(paths.appAction(id, 'broken'))).text(), 'reported as broken')
  assert.is(stage.incidents.active().filter(({ outage }) => outage).length, 1)
})

test('the chat finds an application by each name that it knows', async () => {
  const { stage, until } = await openApp(/^Immich$/, [])
  const ask = async (text: string): Promise<string> => {
    const turn = stage.chat.ask({ text, caller: desk, origin: 'web' })
    await until(() => !['queued', 'running'].includes(stage.chat.turn(turn.id).state))
    return said(stage.chat.turn(turn.id))
  }
  assert.match(await ask('paperless is broken'), /no failure of Paperless.*opened incident/)
  assert.match(await ask('adguard is broken'), /no failure of AdGuard.*opened incident/)
  assert.match(await ask('immich is not working'), /no failure of Immich.*opened incident/)
  assert.match(await ask('paperless works again'), /noted that Paperless.* works again/)
  for (const text of ['management is broken', 'what is the time', 'paperless works again'])
    assert.not.match(await ask(text), /opened incident|no name/)
})

test('while Jarvis waits for the answer it repairs nothing, and then offers one Undo that claims no outage', async () => {
  const { stage, alice, id, press, incident, step, until } = await openEdited()
  await press('It is broken')
  await press('Revert the edit of configuration.yaml')
  assert.not.match(await alice.read('/'), 'I am repairing')
  assert.match(await alice.read(paths.incidents()), paths.appAction(id, 'works'))
  await press('It is still broken')
  const [{ path }] = step().answers
  const page = await alice.read(paths.incident(incident().id))
  assert.is(page.split(`action="${path}"`).length, 2)
  assert.not.match(page, 'Only you can tell')
  await alice.post(path)
  await until(() => stage.safety.approvals.waiting().length > 0)
  assert.not.match(JSON.stringify(stage.safety.approvals.waiting()), 'was down before')
})

test.run()
