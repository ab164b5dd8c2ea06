/** The pages of backups and their fixes, over the simulated cluster. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { days } from '../../../lib/base/clock.ts'
import { paths } from '../../../lib/base/urls.ts'
import { backupJobs } from '../../../lib/cluster/proxmox/cluster.ts'
import { contentRows, SAVED_STATE_NOTE } from '../../../lib/cluster/proxmox/storage.ts'
import { backupStates } from '../../../lib/cluster/state/backups.ts'
import { emptyLastKnown } from '../../../lib/cluster/state/last-known.ts'
import { proposeHour } from '../../../lib/jobs/backups/due-tests.ts'
import { person } from '../../support/actions.ts'
import { approveCall, runJob } from '../../support/run-job.ts'
import { openTestJarvis } from '../../support/test-jarvis.ts'
import { openLab } from '../../support/test-lab.ts'
import { until } from '../../support/until.ts'
import { listInvalid, readField, readOutcome } from '../../support/visitor.ts'

const readingsWith = (storage, files) => ({
  backups: { value: { files: new Map([[storage, files]]) } },
  memory: emptyLastKnown(),
})

const backups = suite('pages of backups')
backups.before.each(async (t) => {
  t.jarvis = await openTestJarvis({ ssh: true })
  t.volumes = () =>
    t.jarvis.lab.world
      .storage('cluster-backup')
      .volumes.filter((v) => v.vmid === 302)
      .sort((a, b) => b.at - a.at)
  t.rows = async () =>
    Object.fromEntries(
      (await (await t.jarvis.get('/backups')).json()).guests.map((row) => [row.vmid, row]),
    )
  await until(
    () => t.jarvis.inventory.isComplete() && t.jarvis.cluster.snapshot().backups.length > 0,
  )
})
backups.after.each((t) => t.jarvis.close())

backups('the bar marks each night in which the job failed before an overdue guest', async (t) => {
  const { incidents, clock } = t.jarvis.services
  const job = { missed: { at: clock.now() - days(4) } }
  const states = [
    { vmid: 303, node: 'pve', job },
    { vmid: 302, node: 'pve' },
    { vmid: 300, node: 'agent1', job },
  ]
  for (const ago of [5, 3, 2, 1, 1]) {
    const since = job.missed.at + days(4 - ago)
    const problem = { kind: 'backup.failed', object: 'node/pve', since }
    incidents.backupFailures.record(undefined, [problem], states)
  }
  const page = await (await t.jarvis.get('/backups', 'alice', 'text/html')).text()
  assert.match(page, '3 nights: failure reported')
  assert.is(incidents.backupFailures.since(0).length, 3)
})

backups('a path that the job or vzdump.conf excludes is named for a container', async (t) => {
  const { lab, cluster } = t.jarvis
  for (const node of lab.world.nodes) node.excludePaths = ['/srv/photos']
  await cluster.readNow('backupLists')
  await until(async () => (await t.rows())[302].leftOut.includes('/srv/photos'))
  const rows = await t.rows()
  assert.match(rows[302].restorable.text, /^Partly.* leaves out \/srv\/photos/)
  assert.not.match(rows[103].restorable.text, 'photos')

  const readings = readingsWith('nas', [])
  readings.backups.value.excludedPaths = new Map([['pve', []]])
  readings.backups.value.jobs = backupJobs([
    { id: 'a', vmid: '1', storage: 'nas', 'exclude-path': ['/data'] },
    { id: 'b', vmid: '2', storage: 'nas', 'exclude-path': ['/other'] },
  ])
  const [state] = backupStates({}, readings, [{ vmid: 1, kind: 'lxc', node: 'pve' }])
  assert.equal(state.exclusions, [{ storage: 'nas', path: '/data' }])
})

backups('Test of a backup opens its dialog on the same page', async (t) => {
  const page = await (await t.jarvis.get('/backups', 'alice', 'text/html')).text()
  assert.match(page, /aria-label="Test the backup: [^"]*" data-asks/)
})

backups('a state saved before a restore is labelled, and is never the default', async (t) => {
  const [saved, good] = t.volumes()
  saved.notes = `adguard, ${SAVED_STATE_NOTE}`
  const page = await (await t.jarvis.get('/backups/302', 'alice', 'text/html')).text()
  assert.match(page, `<option value="${good.volid}" selected>`)
  assert.match(page, /<option value="[^"]+">[^<]*saved before a restore or rollback</)
  const { backups: listed } = await (await t.jarvis.get('/backups/302')).json()
  assert.equal(
    listed.slice(0, 2).map(({ savedState }) => savedState),
    [true, false],
  )
  const files = await t.jarvis.proxmox.nodes.storageContent('pve', 'cluster-backup', 'backup', {
    role: 'operate',
  })
  const readings = readingsWith('cluster-backup', files)
  const [{ last }] = backupStates({}, readings, [{ vmid: 302 }])
  assert.is(last.at, Math.floor(good.at / 1000) * 1000)
  const { plan } = await t.jarvis.tools.dryRun({
    tool: 'guest_backup',
    args: { vmid: 302 },
    caller: person,
  })
  assert.match(plan.before, '1 state saved before a restore')
})

backups('an unfinished or corrupt backup is not the last one', () => {
  const row = (ctime, more) => ({
    volid: `pbs:backup/ct/100/${ctime}`,
    content: 'backup',
    format: 'pbs-ct',
    vmid: 100,
    size: 900,
    ctime,
    ...more,
  })
  const files = contentRows([
    row(1, { verification: { state: 'ok' } }),
    row(2, { verification: { state: 'failed' } }),
    row(3, { size: 1 }),
  ])
  const readings = readingsWith('pbs', files)
  const [{ last, count, points }] = backupStates({}, readings, [{ vmid: 100 }])
  assert.equal([last.at, last.isVerified, count, points[0].isCorrupt], [1000, true, 1, true])
})

backups('both pages say that a backup runs; an approval leads to its job', async (t) => {
  const page = async (path) => (await t.jarvis.get(path, 'alice', 'text/html')).text()
  const backup = approveCall(t.jarvis, 'guest_backup', { vmid: 303 })
  await until(() => t.jarvis.tools.running().length > 0)
  for (const path of ['/backups', '/backups/303']) assert.match(await page(path), 'Backing up…')
  await backup
  assert.not.match(await page('/backups'), 'Backing up…')

  const { text, data } = await approveCall(t.jarvis, 'guest_restore_over', { vmid: 302 })
  assert.match(text, /^Restore .* is (running|done)\./)
  const { id } = t.jarvis.db.first('select max(id) as id from approvals')
  assert.match(await page(`/approvals/${id}`), `<a href="/jobs/${data.job}">`)
  await t.jarvis.jobs.ended(data.job)
})

backups('the page answers for each guest, and a job takes a new one', async (t) => {
  const before = await t.rows()
  assert.equal(
    [before[303].answer, before[303].nextRun, before[302].answer],
    ['none', null, 'untested'],
  )
  assert.match(before[302].nextRun, 'T02:00:00')
  assert.match((await approveCall(t.jarvis, 'backup_job_add', { vmid: 303 })).text, 'includes 303')
  assert.is((await t.rows())[303].nextRun, before[302].nextRun)
  assert.ok(t.jarvis.lab.world.nightly.includes(302), 'the others stay in it')
  const request = { tool: 'backup_job_add', args: { vmid: 302, job: 'backup-nightly' } }
  const { plan } = await t.jarvis.tools.dryRun({ ...request, caller: person })
  assert.is(plan.isHarmless, false, 'the job may prune the backups that 302 has')

  t.volumes()[0].isTruncated = true
  await runJob(t.jarvis, 'backup_test', { vmid: 302 })
  assert.is((await t.rows())[302].answer, 'failed')
  const page = await (await t.jarvis.get('/backups/302', 'alice', 'text/html')).text()
  assert.match(page, `value="${t.volumes()[1].volid}" selected`)

  await runJob(t.jarvis, 'backup_test', { vmid: 302, backup: t.volumes()[1].volid })
  const { answer, restorable } = (await t.rows())[302]
  assert.is(answer, 'older')
  assert.match(
    restorable.text,
    /^Probably, from the backup of [\d-]+ \d\d:00 on cluster-backup\. Its copy started, but .*\. A newer backup failed its test\.$/,
  )
  assert.equal((await (await t.jarvis.get('/backups/302')).json()).restorable, restorable)
})

backups('all pages say that a job is switched off', async (t) => {
  t.jarvis.lab.world.nightlySettings.enabled = 0
  await t.jarvis.cluster.readNow('backupLists')
  for (const path of ['/backups', '/backups/302', paths.panel('backups', 'txt')]) {
    const text = await (await t.jarvis.get(path, 'alice', 'text/plain')).text()
    assert.match(text, 'its job is switched off', path)
  }
  assert.is((await t.rows())[302].job, 'off')
})

backups('a prune spares the last good backup, and deletes only what its card listed', async (t) => {
  const [newest, good, oldest] = t.volumes()
  newest.isTruncated = true
  await runJob(t.jarvis, 'backup_test', { vmid: 302 })
  const args = { vmid: 302, storage: 'cluster-backup', keep: { last: 1 } }
  const caller = { kind: 'person', name: 'alice', scope: 'admin', from: '', session: 's' }
  const { approval } = await t.jarvis.tools.call({ tool: 'backup_prune', args, caller })
  assert.equal(t.jarvis.safety.approvals.find(approval.id).plan.calls, [`DELETE ${oldest.volid}`])

  const older = {
    ...oldest,
    at: oldest.at - 1000,
    volid: oldest.volid.replace('02_00_00', '01_59_59'),
  }
  t.jarvis.lab.world.storage('cluster-backup').volumes.push(older)
  const opened = await t.jarvis.tools.open(approval.id, { account: 'alice', session: 's' })
  assert.equal([opened.approval.replaces, opened.approval.plan.calls.length], [approval.id, 2])
  assert.is(t.volumes().length, 4)
  assert.match(
    (await approveCall(t.jarvis, 'backup_prune', args)).text,
    '2 backups of 302 adguard deleted',
  )
  assert.equal(t.volumes(), [newest, good])
})

backups('a refused form keeps what was typed, and a deleted guest keeps its page', async (t) => {
  const form = { everyDays: '7', vmids: '302, adguard' }
  const refused = await t.jarvis.visit().post('/backups', '/backups/schedule', form)
  assert.match(readOutcome(refused), 'Guests are numbers')
  assert.equal(readField(refused, 'everyDays'), ['7'])

  await t.jarvis.tools.dryRun({
    tool: 'backup_test',
    args: { vmid: 302 },
    caller: { kind: 'person', name: 'alice', scope: 'admin', from: '' },
  })
  t.jarvis.lab.world.remove(t.jarvis.lab.world.guest('302'))
  await t.jarvis.cluster.refresh()
  const { name, backups: left } = await (await t.jarvis.get('/backups/302')).json()
  assert.equal([name, left.length], [null, 3])
  const started = await t.jarvis.post('/backups/302/restore', {
    as: 'alice',
    form: { backup: '', storage: '' },
  })
  assert.is(started.status, 303, /role="alert">.*?<\/p>/s.exec(await started.text())?.[0])
  const job = await t.jarvis.jobs.ended(Number(started.headers.get('location').split('/').at(-1)))
  assert.match(job.text, '302 is restored and stopped')
  assert.is((await t.jarvis.get('/backups/999')).status, 404)
})

const pageAt = async (t, path) => (await t.jarvis.get(path, 'alice', 'text/html')).text()

// static/live.js sends the form of a row with an id by itself, and replaces the row with the answer.
backups('the buttons of a row send plain forms', async (t) => {
  const rows = (await pageAt(t, '/backups')).match(/<tr[^>]*data-is=[^>]*>/g)
  assert.is(rows.length, 5)
  assert.not.match(rows.join(), ' id=')
})

backups('a mistake names its field as the page does, and keeps the value', async (t) => {
  for (const [path, form, fault] of [
    ['/backups/schedule', { everyDays: 'abc' }, 'everyDays: Expected 0 to 365.'],
    ['/backups/302/prune', { last: 'abc' }, 'last: Expected 1 to 1000.'],
    ['/backups/schedule', { everyDays: '7', skip: 'abc' }, 'There is no check abc.'],
    ['/backups/302/test', { skip: 'abc' }, 'There is no check abc.'],
  ]) {
    const page = await t.jarvis.visit().post(path.replace(/\/\w+$/, ''), path, form)
    assert.match(`${listInvalid(page)}: ${readOutcome(page)}`, fault)
    if (form.last) assert.equal(readField(page, 'last'), ['abc'])
  }
  const found = await t.jarvis.get('/backups?guest=302', 'alice', 'text/html')
  assert.is(found.headers.get('location'), '/backups/302')
})

backups('deleted guests are listed by the name in their notes, without test copies', async (t) => {
  assert.not.match(await pageAt(t, '/backups'), 'Deleted guests')
  const { world } = t.jarvis.lab
  world.remove(world.guest('302'))
  await t.jarvis.cluster.refresh()
  const { deleted } = await (await t.jarvis.get('/backups')).json()
  assert.equal(
    deleted.map(({ guest, name, kept }) => [guest, name, kept]),
    [['302', 'adguard', 3]],
  )
  assert.match(await pageAt(t, '/backups'), 'href="/backups/302#restore"')
  assert.match(await pageAt(t, '/backups?as=text'), /Deleted guests:.*302 adguard/s)

  const { deletedGuests } = t.jarvis.cluster.snapshot()
  deletedGuests.push({ ...deletedGuests[0], vmid: 980_000 })
  assert.is((await (await t.jarvis.get('/backups')).json()).deleted.length, 1)
})

backups('a guest is deleted only in its own site, although another has its number', async () => {
  const berlin = await openLab()
  const jarvis = await openTestJarvis({ sites: { berlin } })
  const deletedAt = async (path) =>
    (await (await jarvis.get(path)).json()).deleted.map(({ guest }) => guest)
  try {
    berlin.world.remove(berlin.world.guest('302'))
    await jarvis.services.sites.find('berlin').cluster.refresh()
    await until(async () => (await deletedAt('/backups')).length > 0)
    assert.equal(await deletedAt('/backups'), ['berlin:302'])
    assert.equal(await deletedAt('/backups?site=berlin'), ['berlin:302'])
    assert.equal(await deletedAt('/backups?site=default'), [])
    assert.is((await jarvis.get('/backups/berlin:302')).status, 200)
  } finally {
    await jarvis.close()
    await berlin.stop()
  }
})

backups('a site that has never answered is not passed off as one without guests', async (t) => {
  const UNREAD = 'Not every backup storage has been read'
  assert.not.match(await pageAt(t, '/backups'), UNREAD)
  const berlin = await openLab()
  berlin.scenarios.on('token-revoked', 'all')
  const jarvis = await openTestJarvis({ sites: { berlin } })
  try {
    for (const form of ['html', 'text'])
      assert.match(await pageAt({ jarvis }, `/backups?site=berlin&as=${form}`), UNREAD, form)
  } finally {
    await jarvis.close()
    await berlin.stop()
  }
})

backups(
  'ticks and typed lists ask for the same schedule, and a refusal keeps the ticks',
  async (t) => {
    const post = (json) => t.jarvis.post('/backups/schedule', { as: 'alice', json })
    await post({ everyDays: 7, vmid: ['300', '302'] })
    await post({ everyDays: 14, vmids: '300, 302' })
    const asked = t.jarvis.safety.approvals.waiting().map(({ args }) => args.vmids.join())
    assert.equal(asked, ['300,302', '300,302'])
    const form = { everyDays: '7', vmid: ['300', '302'], skipCheck: 'a, b' }
    const page = await t.jarvis.visit().post('/backups', '/backups/schedule', form)
    assert.match(readOutcome(page), 'There is no check a, b.')
    assert.equal(readField(page, 'vmid'), ['300', '302'])
  },
)

backups('a crashed guest is offered its incident and a restore', async (t) => {
  t.jarvis.lab.scenarios.on('guest-crashed', '302')
  await until(async () => {
    await t.jarvis.cluster.refresh()
    return /View incident.*href="\/backups\/302#restore"/.test(await pageAt(t, '/backups'))
  })
})

backups('the approval of a schedule shows that schedule', async (t) => {
  const caller = { kind: 'person', name: 'alice', scope: 'admin', from: '', session: 's' }
  const args = { everyDays: 7 }
  const { approval } = await t.jarvis.tools.call({ tool: 'backup_test_schedule', args, caller })
  assert.match(await pageAt(t, `/approvals/${approval.id}`), 'is tested every 7 days')
})

backups('a schedule begins after the last backup job of the night', async (t) => {
  const { jarvis } = t
  const hourAfter = (...times) => {
    const backups = times.map((time) => ({ job: { nextRun: Date.parse(`2027-01-05T${time}Z`) } }))
    return proposeHour({ backups }, 'UTC')
  }
  assert.equal(
    [hourAfter(), hourAfter('21:00', '02:00'), hourAfter('22:30'), hourAfter('01:00', '06:00')],
    [5, 5, 1, 9],
  )
  const hour = proposeHour(jarvis.cluster.snapshot(), jarvis.config.timeZone)
  assert.match(await pageAt(t, '/backups'), `<option value="${hour}" selected`)
  const call = { tool: 'backup_test_schedule', args: { everyDays: 7 }, caller: person }
  assert.match((await jarvis.tools.dryRun(call)).plan.expected, `from ${hour}:00`)
})

backups('the job of a test begins with its result, and leads to the backups', async (t) => {
  const { id } = await runJob(t.jarvis, 'backup_test', { vmid: 302 })
  const page = await pageAt(t, `/jobs/${id}`)
  assert.match(/class="job-end".*?<\/p>/s.exec(page)[0], 'restores: it boots')
  assert.match(page, 'href="/backups/302"')
  assert.not.match(page, 'Try again', 'its copy is gone, so it cannot continue')
})

backups('a restore passes over a backup that failed its test', async (t) => {
  const [newest, good] = t.volumes()
  newest.isTruncated = true
  await runJob(t.jarvis, 'backup_test', { vmid: 302 })
  const caller = { kind: 'person', name: 'alice', scope: 'admin', from: '' }
  const chosen = async (tool, more = {}) =>
    (await t.jarvis.tools.dryRun({ tool, args: { vmid: 302, ...more }, caller })).plan.before
  assert.match(await chosen('guest_restore'), good.volid)
  assert.match(await chosen('guest_restore_over'), good.volid)
  assert.match(await chosen('guest_restore', { backup: newest.volid }), newest.volid)
  assert.match(await chosen('backup_test'), newest.volid)
})

backups('a storage that was never listed leaves only the guests of its node unknown', () => {
  const storages = ['pve1', 'pve2'].map((node) => ({ node, storage: 'local', content: ['backup'] }))
  const readings = {
    memory: emptyLastKnown(),
    backups: { value: { files: new Map([['pve1/local', []]]) } },
    resources: { value: { storages } },
  }
  const states = backupStates({}, readings, [
    { vmid: 101, node: 'pve1' },
    { vmid: 204, node: 'pve2' },
  ])
  assert.equal(
    states.map((state) => state.isIncomplete),
    [undefined, true],
  )
})

backups.run()
