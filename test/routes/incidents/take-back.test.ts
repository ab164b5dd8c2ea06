/** Changes by hand inside a guest, from the first alert to the way back, through the whole server. */

import * as assert from 'uvu/assert'
import { FILE_PASSWORD, locateState, SOUND_STATE, writeFile } from '../../../lab/world/files.ts'
import { logUpgrade } from '../../../lab/world/packages.ts'
import { minutes, seconds } from '../../../lib/base/clock.ts'
import { incidentSentence } from '../../../lib/base/sentences/incidents.ts'
import { paths } from '../../../lib/base/urls.ts'
import { person } from '../../support/actions.ts'
import { openChecked } from '../../support/checked-stage.ts'
import { approveIn } from '../../support/people-on-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('taking back a change by hand', { hasFiles: true })

const CONFIG = '/etc/homeassistant/configuration.yaml'
const LOGGING = '/etc/homeassistant/logging.yaml'
const FILES = paths.guestFiles('303')

const openHome = async () => {
  const checked = await openChecked(open, ['home'])
  const { stage, alice, step, until } = checked
  const { site } = stage.website()
  const { secret } = stage.auth.tokens.create({
    name: 'wall',
    scope: 'view',
    by: 'alice',
    byKind: 'person',
  })
  return {
    ...checked,
    guest: stage.world.guest(303),
    view: (path, accept = 'text/html', method = 'GET') =>
      site.request(`http://localhost${path}`, {
        method,
        headers: { accept, authorization: `Bearer ${secret}` },
      }),
    /** Presses the main button, and returns the id of its card. */
    async press() {
      await until(() => step()?.button && stage.jobs.open().length === 0)
      assert.is(step().button.runbook, 'take-back-change')
      await alice.post(step().button.path)
      await until(() => stage.safety.approvals.waiting().length > 0)
      return stage.safety.approvals.waiting()[0].id
    },
    async approve(card) {
      await approveIn(stage, alice, card)
      await until(() => stage.jobs.open().length === 0, minutes(10))
    },
  }
}

test('the first alert names the file of a typo, and only an admin sees its masked lines', async () => {
  const { stage, guest, alice, alerts, outages, until, view, press, approve } = await openHome()
  const good = guest.data.files[CONFIG].text
  stage.scenarios.on('config-typo', '303')
  await until(() => alerts().length > 0)
  const [{ incident, outage, words }] = outages()
  assert.equal(
    outage.suspects.map(({ subject, isCause }) => [subject, isCause]),
    [[CONFIG, true]],
  )
  assert.match(words.changed, CONFIG)
  assert.match(alerts()[0].text, words.changed)
  const [cause] = /<p class="cause">.*?<\/p>/.exec(await alice.read(paths.incident(incident)))
  assert.is(cause.split(CONFIG).length - 1, 2, cause)

  const card = await press()
  const texts = {}
  for (const path of [paths.incident(incident), paths.guest('303'), paths.approval(card)]) {
    const page = await alice.read(path)
    for (const line of ['timeuot: 30', 'timeout: 30', 'password: ***'])
      assert.ok(page.includes(line), `${path} lacks ${line}`)
    assert.not.ok(page.includes(FILE_PASSWORD), path)
    for (const type of ['text/html', 'text/plain', 'application/json']) {
      const answer = await view(path, type)
      if (path !== paths.approval(card)) assert.is(answer.status, 200)
      texts[`${path} as ${type}`] = await answer.text()
    }
  }
  await approve(card)
  await until(() => outages().length === 0)
  assert.is(guest.data.files[CONFIG].text, good)

  await stage.pass(minutes(3))
  const ended = await alice.read(paths.incident(incident))
  assert.match(ended, `It failed after ${CONFIG} was edited`)
  assert.not.match(ended, 'began to')
  assert.is((await alice.read(paths.guest('303'))).match(/reverted by Jarvis/g)?.length, 1)

  const { db, tools } = stage
  texts.tool = JSON.stringify(
    await tools.call({ tool: 'change_list', args: { vmid: 303 }, caller: person }),
  )
  assert.match(texts.tool, CONFIG)
  texts.alerts = JSON.stringify(alerts())
  texts.log = stage.logged.join('\n')
  // The audit log and the answers of all tools are among the tables.
  for (const { name } of db.all("select name from sqlite_master where type = 'table'"))
    texts[`table ${name}`] = JSON.stringify(db.all(`select * from "${name}"`))
  const contents = [FILE_PASSWORD, 'timeout: 30', Buffer.from(good).toString('base64')]
  assert.equal(
    Object.keys(texts).filter((where) => contents.some((one) => texts[where].includes(one))),
    [],
  )
})

/** Returns the address of the main button, as the page of the incident has it. */
const readButton = async ({ stage, alice, outages, step, until }): Promise<string> => {
  stage.scenarios.on('config-typo', '303')
  await until(
    () => step()?.button?.runbook === 'take-back-change' && stage.jobs.open().length === 0,
  )
  await stage.pass(seconds(5))
  const page = await alice.read(paths.incident(outages()[0].incident))
  return /action="([^"]+take-back-change[^"]*)"/.exec(page)[1].replace('&amp;', '&')
}

test('the button beside a diff confirms that diff, and a relapse does not show its result', async () => {
  const t = await openHome()
  const { stage, guest, alice, outages, until } = t
  const good = guest.data.files[CONFIG].text
  const button = await readButton(t)
  const page = paths.incident(outages()[0].incident)
  assert.is((await t.view(button, 'text/html', 'POST')).status, 403)
  assert.not.match(await (await t.view(page)).text(), 'shown=')

  const next = (await alice.post(button)).headers.get('location')
  assert.match(next, /^\/approvals\/\d+\/approve$/)
  await alice.post(next)
  await until(() => stage.jobs.open().length === 0, minutes(10))
  assert.is(guest.data.files[CONFIG].text, good)
  assert.match(await alice.read(page), /Last repair.*home is back/s)

  stage.scenarios.on('config-typo', '303')
  await until(() => outages().length > 0)
  assert.is(paths.incident(outages()[0].incident), page)
  assert.not.match(await alice.read(page), /is back\.|The application is up again/)
})

test('the button of an alert changes nothing, and leads to the step that is due now', async () => {
  const t = await openHome()
  const { stage, alice, outages, press, approve, view } = t
  await readButton(t)
  const page = paths.incident(outages()[0].incident)
  const follow = async (ask = alice.ask) => (await ask(`${page}/next`)).headers.get('location')
  assert.is(await follow(), page)
  assert.equal([stage.jobs.open(), stage.safety.approvals.waiting()], [[], []])
  const card = await press()
  assert.is(await follow(), paths.approval(card))
  assert.is(await follow(view), page)
  await approve(card)
  assert.is(await follow(), page)
  assert.is((await alice.ask(`${paths.incident(9999)}/next`)).status, 404)
})

test('a file that has changed since its diff was shown gets its confirmation', async () => {
  const t = await openHome()
  const { stage, guest, alice } = t
  const button = await readButton(t)
  const edited = guest.data.files[CONFIG].text.replace('timeuot: 30', 'timeuot: 90')
  writeFile(guest, CONFIG, edited, stage.world.now())
  assert.match((await alice.post(button)).headers.get('location'), /^\/approvals\/\d+\/open$/)
  assert.is(guest.data.files[CONFIG].text, edited)
})

test('a second typo soon after a correction goes back to the version that worked', async () => {
  const { stage, guest, outages, until, press, approve } = await openHome()
  const good = guest.data.files[CONFIG].text
  stage.scenarios.on('config-typo', '303')
  await approve(await press())
  await until(() => outages().length === 0)
  stage.scenarios.on('config-typo', '303')
  writeFile(guest, CONFIG, `${good}colour: red\n`, stage.world.now())
  await approve(await press())
  assert.is(guest.data.files[CONFIG].text, good)
})

test('a revert that does not help returns, and the next suspect comes before a snapshot', async () => {
  const { stage, guest, outages, actions, until, press, approve } = await openHome()
  await stage.proxmox.guests.snapshot(guest, { name: 'mine' })
  await stage.pass(minutes(2))
  stage.scenarios.on('updated-by-hand', '303')
  await stage.pass(seconds(2))
  writeFile(guest, LOGGING, 'level: debug\n', stage.world.now())

  const first = await press()
  assert.equal(
    outages()[0].outage.suspects.map(({ subject }) => subject),
    [LOGGING, 'homeassistant'],
  )
  const before = guest.data.files[LOGGING]
  await approve(first)
  assert.is(guest.data.files[LOGGING].text, before.text)
  assert.ok(guest.data.files[LOGGING].at > before.at)

  await approve(await press())
  assert.equal(
    [guest.data.installed.homeassistant, guest.data.files[LOGGING].text],
    ['1.0', before.text],
  )
  await until(() => outages().length === 0)
  assert.not.ok(actions().includes('guest_rollback'))
})

for (const pause of [minutes(0.5), minutes(10)])
  test(`a snapshot of a broken state is no way back, ${pause / 1000} s after its repair`, async () => {
    const { stage, guest, outages, until, press, approve } = await openHome()
    await stage.proxmox.guests.snapshot(guest, { name: 'good' })
    await stage.pass(minutes(2))
    stage.scenarios.on('updated-by-hand', '303')
    await until(() => outages().length > 0)
    await stage.pass(seconds(5))
    if (pause > minutes(1)) await stage.proxmox.guests.snapshot(guest, { name: 'broken' })
    await stage.pass(seconds(20))
    await approve(await press())
    await stage.pass(pause)
    stage.scenarios.on('service-corrupt', '303')
    // The snapshot of the revert is newer, so ZFS refuses the one that Jarvis has chosen.
    const chosen = () => /cannot roll back to the snapshot (\w+)/.exec(outages()[0]?.step?.text)
    await until(chosen, minutes(20))
    assert.is(chosen()[1], 'good')

    const plan = (tool, snapshot) =>
      stage.tools.dryRun({ tool, args: { vmid: 303, snapshot }, caller: person })
    const ofRevert = await plan('guest_rollback', guest.snapshots.at(-1).name)
    assert.match(ofRevert.plan.summary, 'brings back homeassistant 1.1, which did not work')
  })

test('an admin chooses the watched files, and bad input changes nothing', async () => {
  const { stage, alice, view } = await openHome()
  const read = async () =>
    (await alice.ask(FILES, { headers: { accept: 'application/json' } })).json()
  assert.match(await alice.read(FILES), LOGGING)
  await alice.post(FILES, { added: ' /opt/shop/ \r\n\r\n/opt/shop', excluded: LOGGING })
  await stage.pass(seconds(5))
  const saved = await read()
  assert.equal(
    [saved.added, saved.services.flatMap(({ files }) => files)],
    [['/opt/shop'], [CONFIG]],
  )

  const many = Array.from({ length: 21 }, (_, index) => `/opt/${index}`).join('\n')
  for (const added of ['etc/shop', '/', '/opt/*', '/opt/a*b', '/opt/../etc', '/etc/shadow', many])
    assert.is((await alice.post(FILES, { added, copies: 'delete' })).status, 422, added)
  assert.is((await alice.post(FILES, { copies: 'perhaps' })).status, 422)
  assert.is((await alice.ask(paths.guestFiles('999'))).status, 404)
  for (const method of ['GET', 'POST'])
    assert.is((await view(FILES, 'application/json', method)).status, 403)
  assert.equal(await read(), saved)

  await alice.post(FILES, { copies: 'delete' })
  assert.equal([saved.keepsCopies, (await read()).keepsCopies], [true, false])
})

test('an incident leaves out the other packages of an upgrade, and after a refusal the snapshot is only the second button', async () => {
  const { stage, guest, alice, outages, step, until } = await openHome()
  await stage.proxmox.guests.snapshot(guest, { name: 'mine' })
  await stage.pass(minutes(2))
  logUpgrade(guest, 'nano', '8.4', stage.world.now())
  stage.scenarios.on('updated-by-hand', '303')
  await until(() => step()?.button && stage.jobs.open().length === 0)
  const page = await alice.read(paths.incident(outages()[0].incident))
  assert.match(page, /homeassistant 1.0 → .*303#panel-changes/s)
  assert.not.match(page, /nano|tzdata/)
  assert.match(await alice.read(paths.guest('303')), 'nano 1.0 → 8.4')

  guest.data.lacksApt = true
  await alice.post(step().button.path)
  await until(() => /only with apt/.test(step()?.text), minutes(2))
  assert.is(step().otherButton.runbook, 'roll-back-snapshot')
  assert.is.not(step().button?.runbook, 'roll-back-snapshot')
})

test('a revert whose snapshot fails says why, and its button returns', async () => {
  const { stage, step, until, press, approve } = await openHome()
  stage.scenarios.on('updated-by-hand', '303')
  const card = await press()
  stage.scenarios.on('task-fails', 'vzsnapshot')
  await approve(card)
  stage.scenarios.off('task-fails')
  await until(() => /Jarvis could not .*has not changed/.test(step().text), minutes(1))
  await until(() => step()?.button?.runbook === 'take-back-change', minutes(12))
})

test('no alert offers a revert that would be refused, and its button comes once it can run', async () => {
  const { stage, guest, alerts, step, until } = await openHome()
  await stage.proxmox.guests.snapshot(guest, { name: 'mine' })
  await stage.pass(minutes(2))
  stage.scenarios.on('updated-by-hand', '303')
  guest.data.lacksApt = true
  await until(() => alerts().some(({ text }) => text.includes('press "')))
  for (const { text } of alerts()) assert.not.match(text, /"(Revert|Go back)/)
  assert.match(
    alerts().at(-1).text,
    /Jarvis cannot .*only with apt.*"Roll back to the snapshot mine/s,
  )

  assert.is.not(step().button?.runbook, 'roll-back-snapshot')

  guest.data.lacksApt = false
  await until(() => step()?.button?.runbook === 'take-back-change', minutes(4))
  assert.not.match(step().text, 'only with apt')
})

test('an incident tells each failed start, announced work and a cancelled card', async () => {
  const { stage, guest, alice, outages, press } = await openHome()
  stage.scenarios.on('service-corrupt', '303')
  await stage.pass(minutes(2))
  const read = () => alice.read(paths.incident(outages()[0].incident))
  await alice.post(paths.guestWork('303'), { hours: '1' })
  assert.match(
    await read(),
    'could not restart service homeassistant.service in 303 homeassistant. Exit code 1.',
  )
  assert.is((await read()).match(/<p>alice is working on this guest/g).length, 2)
  await alice.post(paths.guestWork('303'), { hours: '0' })
  assert.match(await read(), 'alice has finished working on this guest.</p>')

  writeFile(guest, locateState(guest), SOUND_STATE, stage.world.now())
  await stage.pass(minutes(10), () => outages().length === 0)
  assert.equal(outages(), [])
  stage.scenarios.on('config-typo', '303')
  const card = await press()
  await alice.post(paths.approvalDeny(card))
  await stage.pass(seconds(5))
  for (const page of [await read(), await alice.read(paths.approval(card))])
    assert.equal([page.includes('Cancelled'), page.includes('Denied')], [true, false])
})

test('the button of a revert works while a futile start is being judged', async () => {
  const { stage, guest, unit, alice, outages, until, approve } = await openHome()
  writeFile(guest, LOGGING, 'level: debug\n', stage.world.now())
  const isEdited = () => guest.data.files[LOGGING]?.text === 'level: debug\n'
  unit().onStart = () => Object.assign(unit(), { conduct: { answers: isEdited() ? 500 : 200 } })
  unit().state = 'failed'
  await until(
    () =>
      stage.jobs.open().some(stage.jobs.canGiveWay) &&
      stage.runbooks.planFor(outages()[0], 'take-back-change'),
  )
  await alice.post(paths.incidentRepair(outages()[0].incident, 'take-back-change'))
  await until(() => stage.safety.approvals.waiting().length > 0, seconds(10))
  await approve(stage.safety.approvals.waiting()[0].id)
  assert.not.ok(isEdited())
})

for (const how of ['STOP', 'Cancel'])
  test(`a revert that ${how} has interrupted keeps the main button`, async () => {
    const { stage, guest, alice, step, until, press, approve } = await openHome()
    await stage.proxmox.guests.snapshot(guest, { name: 'mine' })
    await stage.pass(minutes(2))
    stage.scenarios.on('updated-by-hand', '303')
    const approved = approve(await press())
    const findTrial = () => stage.jobs.list({ kind: 'change-revert' })[0]
    await until(findTrial)
    await alice.post(how === 'STOP' ? paths.stop() : paths.jobAction(findTrial().id, 'cancel'))
    await approved
    await until(() => stage.jobs.open().length === 0)
    await alice.post(paths.stopRelease())
    await stage.pass(minutes(1))
    assert.equal([findTrial().state, step().button.runbook], ['cancelled', 'take-back-change'])
  })

test('a revert that STOP ends after its change has still ended the outage', async () => {
  const { stage, alice, outages, until, press } = await openHome()
  await stage.pass(minutes(2))
  stage.scenarios.on('updated-by-hand', '303')
  const card = await press()
  const [{ incident }] = outages()
  await approveIn(stage, alice, card)
  await until(() => outages().length === 0)
  await alice.post(paths.stop())
  await until(() => stage.incidents.find(incident).endedAt)
  const cancelled = stage.incidents.problems().find(({ kind }) => kind === 'job.failed')
  assert.is(`${cancelled.name} ${cancelled.says}`, 'Revert a change (home) was cancelled')
  assert.match(
    incidentSentence(stage.incidents.find(incident)),
    /^home is back\. It failed after .* went from .*, and alice reverted a change/,
  )
})

test.run()
