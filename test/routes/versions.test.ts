/** Kept versions through the whole server: the consent, the page, its buttons and the ways back. */

import { once } from 'node:events'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { minutes, seconds } from '../../lib/base/clock.ts'
import { paths } from '../../lib/base/urls.ts'
import { makeRoomForUpdate } from '../../lib/jobs/versions/run.ts'
import { scheduleVersionQuestion } from '../../lib/startup/wiring/versions.ts'
import { person } from '../support/actions.ts'
import { openChecked } from '../support/checked-stage.ts'
import { approveIn } from '../support/people-on-stage.ts'
import { runJob } from '../support/run-job.ts'
import { stageSuite } from '../support/stage.ts'

const { test, open } = stageSuite('kept versions', { hasFiles: true })
const KEPT = 'homeassistant_1.0'

const openHome = async () => {
  const checked = await openChecked(open, ['home'], { level: 3 })
  const { stage, alice, until } = checked
  const guest = stage.world.guest(303)
  const hasCopy = () => KEPT in (guest.data.keptVersions ?? {})
  const ask = (accept) => alice.ask(paths.versions(), { headers: { accept } })
  await until(hasCopy)
  await stage.pass(seconds(10))
  return {
    ...checked,
    guest,
    hasCopy,
    ask,
    read: async () =>
      (await (await ask('application/json')).json()).guests.find((one) => one.guest === '303'),
    approve: () => approveIn(stage, alice, stage.safety.approvals.waiting()[0].id),
    async listWays() {
      const { data } = await stage.tools.call({
        tool: 'application_list',
        args: { vmid: 303 },
        caller: person,
      })
      const home = data.applications.find(({ parts }) =>
        parts.some(({ name }) => name === 'homeassistant.service'),
      )
      return home.waysBack.map(({ kind, version }) => `${kind} ${version}`)
    },
  }
}

test('a version is kept once and quietly, and a copy that a boot has lost is made again', async () => {
  const { stage, guest, actions, hasCopy, until } = await openHome()
  const countRuns = () =>
    stage.db.all("select 1 from actions where target = 'backup/versions/303'").length
  const runs = countRuns()
  await stage.pass(minutes(11))
  assert.equal([runs, countRuns(), actions(), stage.safety.approvals.waiting()], [1, 1, [], []])
  assert.not.match(JSON.stringify(stage.db.all('select * from events')), 'version_keep')
  guest.data.keptVersions = {}
  await stage.proxmox.guests.reboot(guest)
  await until(hasCopy, minutes(8))
})

test('freed copies are no way back, and stay away until the owner wants them', async () => {
  const { stage, alice, ask, read, approve, listWays, hasCopy, until } = await openHome()
  assert.match(
    await (await ask('text/plain')).text(),
    /homeassistant 1.0: Installed. Kept, 900\sKiB/,
  )
  assert.equal((await listWays()).slice(0, 2), ['file-copies null', 'kept-version 1.0'])
  await alice.post(paths.versionAction('free'), { guest: '303' })
  assert.match(JSON.stringify(stage.safety.approvals.waiting()), 'can no longer be undone')
  assert.not.match(JSON.stringify(stage.safety.approvals.waiting()), 'way back to')
  await approve()
  await stage.pass(minutes(6))
  assert.equal([hasCopy(), (await read()).bytes], [false, 0])
  assert.not.ok((await listWays()).includes('kept-version 1.0'))
  await alice.post(paths.versions(), { keep: 'yes' })
  await until(hasCopy, seconds(30))
})

test('an installation is asked once, and read-only mode keeps its yes waiting', async () => {
  const { stage, alice, read, hasCopy, until, alerts } = await openHome()
  rmSync(join(stage.config.data, 'keep-versions'))
  for (const _day of [1, 2]) {
    scheduleVersionQuestion({ ...stage, schedule: { at: (_name, _cron, work) => work() } })
    stage.versionWatch.wake('guest/303')
    await stage.pass(minutes(1))
  }
  assert.is(alerts().filter(({ subject }) => subject.startsWith('May Jarvis keep')).length, 1)
  assert.ok(hasCopy(), 'a lost answer deletes no copy')
  assert.match(await alice.read(paths.updates()), 'No, thanks')
  assert.is((await alice.post(paths.versions(), { keep: 'perhaps' })).status, 422)
  await alice.post(paths.versions(), { keep: 'no' })
  assert.not.match(await alice.read(paths.updates()), 'No, thanks')
  await until(() => !hasCopy(), seconds(30))
  await stage.pass(seconds(10))

  stage.safety.settings.set({ readOnly: true }, 'alice')
  await alice.post(paths.versions(), { keep: 'yes' })
  await stage.pass(seconds(10))
  assert.equal([hasCopy(), (await read()).whyWaiting], [false, 'Read-only mode is on.'])
  stage.safety.settings.set({ readOnly: false }, 'alice')
  await until(hasCopy)
})

test('the page goes back to a replaced version, and the broken one is never kept', async () => {
  const { stage, guest, alice, step, approve, until } = await openHome()
  const goBack = (ref = '303') =>
    alice.post(paths.versionAction('go-back'), { guest: ref, id: KEPT })
  assert.equal([(await goBack()).status, (await goBack('999')).status], [409, 404])
  stage.scenarios.on('updated-by-hand', '303')
  await until(() => step()?.button && stage.jobs.open().length === 0)
  assert.match(await alice.read(paths.versions()), 'Go back to 1.0…')
  await goBack()
  await approve()
  await until(() => guest.data.installed.homeassistant === '1.0')
  assert.not.ok('homeassistant_1.1' in guest.data.keptVersions)
})

const openBroken = async () => {
  const home = await openHome()
  const { stage, alice, step, approve, until } = home
  stage.scenarios.on('updated-by-hand', '303')
  await until(() => step()?.button && stage.jobs.open().length === 0)
  const findJob = () => stage.jobs.list({ kind: 'change-revert' })[0]
  const goBack = async (meanwhile = async () => {}) => {
    await alice.post(paths.versionAction('go-back'), { guest: '303', id: KEPT })
    await approve()
    await until(findJob)
    await meanwhile()
    await until(() => findJob().endedAt, minutes(15))
    await stage.pass(seconds(3))
    return findJob().id
  }
  return { ...home, goBack }
}

test('a run that has waited for a job starts when that job ends', async () => {
  const { stage, goBack, read, until } = await openBroken()
  const { versions } = stage.sites.home.changes
  await goBack(async () => {
    versions.requestInspection('guest/303')
    stage.versionWatch.followLook = () => {}
    stage.versionWatch.wake('guest/303')
    await until(() => stage.versionWatch.whyWaiting('guest/303'))
  })
  assert.is((await read()).whyWaiting, null)
  assert.ok(versions.inspectionOf('guest/303').at > 0)
})

test('Free warns that an outage loses its way back, and says what it has done', async () => {
  const { stage, alice, approve } = await openBroken()
  await alice.post(paths.versionAction('free'), { guest: '303' })
  assert.match(JSON.stringify(stage.safety.approvals.waiting()), 'way back to homeassistant 1.0')
  await approve()
  await stage.pass(seconds(10))
  assert.match(JSON.stringify(stage.tools.last('backup/versions/303')), 'has deleted the kept')
})

test('Undo names its version, and ends with the program that was set aside', async () => {
  const { stage, alice, goBack, approve } = await openBroken()
  const id = await goBack()
  const isOffered = async () =>
    (await alice.read(paths.job(id))).includes(paths.jobAction(id, 'undo'))
  const planUndo = () =>
    stage.tools
      .dryRun({ tool: 'change_revert', args: { vmid: 303, undo: id }, caller: person })
      .then(JSON.stringify, String)
  assert.match(await planUndo(), 'Jarvis puts back homeassistant 1.1')

  // The simulator has no programs, so the job gets one afterwards.
  const setProgram = (json) =>
    stage.db.run(
      "update jobs set input = json_set(input, '$.parts[0].part.program', json(?)) where id = ?",
      [json, id],
    )
  setProgram('{}')
  assert.ok(await isOffered())
  assert.match(await planUndo(), 'The newer program is no longer in /var/backups')
  await alice.post(paths.versionAction('free'), { guest: '303' })
  await approve()
  await stage.pass(seconds(10))
  await alice.post(paths.versions(), { keep: 'yes' })
  await stage.pass(seconds(10))
  assert.not.ok(await isOffered())
  assert.match(await planUndo(), 'deleted to free space')
  assert.is((await alice.post(paths.jobAction(id, 'undo'))).status, 409)
  setProgram('null')
  assert.ok(await isOffered(), 'a package can be downloaded again')
  const { text } = await runJob(stage, 'change_revert', { vmid: 303, undo: id })
  assert.match(text, 'The replaced version is back')
})

test('copies give way to an update that would lack room', async () => {
  const { stage, guest, hasCopy } = await openHome()
  const site = stage.clusterJobs.siteOf(undefined)
  const said: string[] = []
  const step = { signal: new AbortController().signal, log: (text) => said.push(text) }
  const prepare = async (used) => {
    const insideOf = () => ({ fileSystems: [{ mount: '/', bytes: { used, total: 1e9 } }] })
    await makeRoomForUpdate({ ...site, insideOf }, guest, step)
    return hasCopy()
  }
  assert.equal([await prepare(0), await prepare(1e9)], [true, false])
  assert.match(said.join(), /^The update lacks room, so Jarvis deletes .* homeassistant 1.0/)
  assert.match(said.join(), 'set aside', 'such files go even if no run has counted them')
})

test('copies go before the next look is due if a disk fills fast', async () => {
  const { stage, guest, hasCopy, until } = await openHome()
  await stage.pass(minutes(6))
  await stage.sites.home.insides.look('guest/303')
  guest.disk.used = guest.disk.size
  await until(() => !hasCopy(), seconds(40))
})

test('a run during which Jarvis has ended is completed after its start', async () => {
  const { stage, alice, approve, listWays, hasCopy, until } = await openHome()
  await alice.post(paths.versionAction('free'), { guest: '303' })
  await approve()
  await stage.pass(seconds(10))
  const { ssh } = stage
  const { exec } = ssh
  ssh.exec = (node, words, options) =>
    `${words}`.includes('versions-report')
      ? once(options.signal, 'abort')
      : exec(node, words, options)
  await alice.post(paths.versions(), { keep: 'yes' })
  await until(hasCopy)
  await stage.restart()
  assert.is(stage.tools.last('backup/versions/303').state, 'running')
  void stage.tools.recover()
  await stage.pass(minutes(6))
  assert.ok((await listWays()).includes('kept-version 1.0'))
})

test.run()
