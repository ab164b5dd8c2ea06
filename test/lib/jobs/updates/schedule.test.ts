/** The schedule of updates over the simulated cluster. Its clock starts on a Wednesday at noon. */
import * as assert from 'uvu/assert'
import { owner } from '../../../../cli/drills/owner.ts'
import { publishImage, runImage, setRegistryFault } from '../../../../lab/world/images.ts'
import { insideOf } from '../../../../lab/world/insides.ts'
import { installedVersion, publishPackage, publishService } from '../../../../lab/world/packages.ts'
import { days, hours, minutes, seconds } from '../../../../lib/base/clock.ts'
import { secretNameOf } from '../../../../lib/incidents/alerts/secret-fields.ts'
import { windowsAround } from '../../../../lib/jobs/schedules/window.ts'
import { listsDue } from '../../../../lib/jobs/updates/schedule/look.ts'
import { lackOf } from '../../../../lib/jobs/updates/schedule/standing.ts'
import { addHolds, listHolds } from '../../../../lib/jobs/versions/packages/holds.ts'
import { jobSuite } from '../../../support/job-scene.ts'

const { test, open: openScene } = jobSuite('schedule of updates')

const NOW = { day: 'wednesday', hour: 12, hours: 1, waitDays: 0 }
const IMAGE = 'ghcr.io/example/wiki:2'

const open = async (...traits) => {
  const t = await openScene(...traits)
  const { scene, world } = t
  const { alerts, secrets } = scene.jarvis
  const topics = ['critical', 'failure', 'over', 'approval', 'report']
  const channel = alerts.add({ kind: 'webhook', name: 'phone', settings: {}, topics }, 'test')
  secrets.set(secretNameOf(channel), 'https://alerts.invalid/hook', 'test')
  for (const node of world.nodes) node.waiting = []
  const reports = () => scene.alerts.filter(({ subject }) => /^Scheduled/.test(subject))
  let told = 0
  return Object.assign(t, {
    jobs: () => scene.jarvis.jobs.list().toReversed(),
    versionOf: (name, vmid = 302) => installedVersion(world.guest(vmid), name),
    async addCheck(vmid) {
      const { name, net } = world.guest(vmid)
      const definition = {
        name,
        http: `http://${net.ip}/`,
        guest: `${vmid}`,
        everySeconds: 60,
        timeoutSeconds: 10,
      }
      scene.jarvis.checks.add([{ definition }], 'test')
      await scene.during(scene.jarvis.checks.runNow(name))
    },
    async schedule(args = {}) {
      const { state, text } = await t.call('guest_update_schedule', { ...NOW, ...args })
      assert.is(state, 'done', text)
    },
    async report(withinMs = hours(2)) {
      assert.ok(
        await scene.pass(withinMs, () => reports().length > told),
        scene.trace.slice(-20).join('\n'),
      )
      return reports()[told++]
    },
    /** Jarvis is off until shortly before that many days after the first noon. */
    toDay: (day, meanwhile) =>
      t.away(Date.UTC(2026, 5, 10 + day, 11, 58) - scene.clock.now(), meanwhile),
  })
}

test('a window keeps its local hour when the clocks change', () => {
  const times = { day: 'sunday', hour: 3, hours: 2 } as const
  const { last, next } = windowsAround(times, 'Europe/Berlin', Date.UTC(2026, 9, 20))
  assert.equal(
    [last.from, next.from, next.until],
    [Date.UTC(2026, 9, 18, 1), Date.UTC(2026, 9, 25, 2), Date.UTC(2026, 9, 25, 4)],
  )
  const skipped = windowsAround({ ...times, hour: 2 }, 'Europe/Berlin', Date.UTC(2026, 2, 28)).next
  assert.is(skipped.from, Date.UTC(2026, 2, 29, 1))
})

test('a guest in which Jarvis may run is not updated, and the report asks where it runs', async () => {
  const t = await open()
  t.scene.machine.ownContainer = { id: 'a'.repeat(64), isListed: false }
  await t.away(0)
  await t.scene.pass(minutes(2))
  t.breakUpdate()
  await t.schedule()
  assert.match((await t.report()).text, 'safety.runsIn')
  assert.equal(t.jobs(), [])
})

test('a guest in which somebody works is updated only after that work', async () => {
  const t = await open()
  publishService(t.world.guest(302), {})
  insideOf(t.world.guest(302)).shell = { usedAt: t.scene.clock.now() }
  await t.schedule()
  await t.scene.pass(minutes(8))
  assert.equal(t.jobs(), [])
  await t.report()
  assert.ok(t.tasksOn(302).includes('vzsnapshot'))
})

test('Jarvis finds the guest of its container, and rules out the others', async () => {
  const t = await open()
  runImage(t.world, 303, IMAGE)
  const { insides } = t.scene.jarvis.sites.home
  await t.scene.during(insides.look('guest/303'))
  t.scene.machine.ownContainer = { id: insides.of('guest/303').containers[0].id, isListed: true }
  await t.away(0)
  await t.scene.pass(minutes(6))
  assert.equal(t.scene.jarvis.self.found(), { key: 'guest/303', by: 'container' })
  assert.equal(t.scene.jarvis.safety.protection().runsIn, ['guest/303'])
  await t.addCheck(303)
  for (const vmid of [302, 303]) publishService(t.world.guest(vmid), {})
  await t.schedule()
  await t.report()
  assert.ok(t.tasksOn(302).includes('vzsnapshot'))
  assert.equal(t.tasksOn(303), [])
})

test('the card states the bounds, the loss, and what each guest lacks', async () => {
  const t = await open('folder', 'bind')
  await t.addCheck(303)
  const { plan, verdict } = await t.plan('guest_update_schedule', { day: 'sunday', images: true })
  assert.is(verdict.verdict, 'ask')
  assert.match(
    plan.listings[0].lines.join(' '),
    'Every Sunday between 03:00 and 06:00, the guests that can take part get all package updates and newer Docker images. A version must have waited 3 days.',
  )
  assert.match(plan.goes, 'A rollback loses what any service of the guest wrote')
  assert.is(plan.title, 'Update 302 wiki every Sunday at 03:00')
  assert.match(plan.summary, '2 other guests cannot take part yet')
  assert.match(plan.checked[0], 'Sunday 14 June at 03:00')
  assert.equal(
    plan.listings.slice(1).map(({ lines }) => lines),
    [
      ['302 wiki'],
      [
        '101 forge: it has no service check',
        '303 photos: it can take no snapshot, and no backup holds mp0',
      ],
    ],
  )
  for (const [args, why] of [
    [{ day: 'sunday', tag: 'nightly' }, 'No guest has the tag nightly'],
    [{ day: 'sunday', packages: 'none' }, 'Choose packages, images or applications'],
  ])
    assert.match((await t.call('guest_update_schedule', args)).text, why)
})

test('a security fix that apt keeps back makes the message a warning', async () => {
  const t = await open()
  t.world.guest(302).published = [
    { name: 'ssl', version: '2', isSecurity: true, whyKept: 'removal old' },
  ]
  await t.schedule()
  const { text, topic } = await t.report()
  assert.match(text, 'ssl 2 (security) is kept back, because the update would remove old')
  assert.is(topic, 'warning')
})

test('a run rehearses, updates, prepares the nodes, and sends one message', async () => {
  const t = await open('retention', { probes: 'all' })
  await t.addCheck(101)
  delete t.world.node('pve').waiting
  const backups = t.backups().map(({ volid }) => volid)
  await t.schedule()
  const { subject, text, topic } = await t.report()
  await t.scene.pass(minutes(15))
  assert.equal([subject, topic], ['Scheduled updates: 2 guests updated', 'report'])
  assert.match(
    text,
    /302 wiki is updated: 2 packages.*303 photos: it has no service check.*Updates wait on nodes.*approvals\/\d/s,
  )
  assert.equal(
    t.jobs().map(({ kind, state }) => `${kind} ${state}`),
    ['guest-update done', 'update-rehearsal done', 'guest-update done'],
  )
  assert.equal(
    t.scene.alerts.map(({ subject }) => subject),
    [subject],
  )
  assert.equal(
    t.backups().map(({ volid }) => volid),
    backups,
  )
  assert.is(t.world.guest(302).snapshots.length, 1)
  assert.equal(
    t.scene.jarvis.safety.approvals.waiting().map(({ tool }) => tool),
    ['node_update'],
  )
  assert.is(t.world.node('pve').waiting, undefined)
})

test('the first failure ends the run, and that version is not tried again', async () => {
  const t = await open({ probes: 'all' })
  await t.addCheck(101)
  t.world.guest(101).published = []
  publishService(t.world.guest(101), { failsAtRestart: true })
  await t.schedule()
  const first = await t.report()
  await t.scene.pass(minutes(15))
  assert.equal(
    t.scene.alerts.map(({ topic }) => topic),
    ['critical', 'warning'],
  )
  assert.match(t.scene.alerts[0].subject, '101 forge goes off for a backup')
  assert.match(
    first.text,
    /101 forge is rolled back.*did not start again.*It works again.*first failure.*302 wiki: its turn had not come/s,
  )
  assert.is(t.versionOf('openssl'), '1.0')

  await t.toDay(7)
  const second = await t.report()
  assert.match(second.text, /302 wiki is updated.*101 forge: job 1 has already tried/s)
  assert.is(t.tasksOn(101).filter((type) => type === 'qmrollback').length, 1)

  await t.toDay(14, async () => publishService(t.world.guest(101)))
  assert.match((await t.report()).text, '101 forge is updated')
})

test('what fails in a guest while a job works on it is no problem until the job has ended', async () => {
  const t = await open({ probes: 'all' })
  const { incidents, sites, records } = t.scene.jarvis
  const isShown = () => incidents.problems().some(({ kind }) => kind === 'guest.unit-failed')
  records.work.begin(1, undefined, 303)
  insideOf(t.world.guest(303)).units[0].state = 'failed'
  await t.scene.during(sites.home.insides.look('guest/303'))
  assert.not.ok(await t.scene.pass(minutes(3), isShown))
  records.work.end(1)
  assert.ok(await t.scene.pass(minutes(1), isShown))
})

test('a version that breaks the copy never reaches the guest', async () => {
  const t = await open()
  publishService(t.world.guest(302), { isBad: true })
  await t.schedule()
  assert.match((await t.report()).text, 'The update would break 302 wiki')
  assert.equal(t.tasksOn(), ['vzdump', 'imgdel'])
})

test('only security updates that have waited are installed', async () => {
  const t = await open()
  await t.schedule({ day: 'saturday', waitDays: 3, packages: 'security' })
  await t.scene.pass(minutes(3))
  await t.toDay(2, async () =>
    publishPackage(t.world.guest(302), { name: 'sudo', version: '1.1', isSecurity: true }),
  )
  await t.scene.pass(minutes(5))
  await t.toDay(3)
  assert.match((await t.report()).text, /updated: 1 package.*sudo must first have waited 3 days/s)
  assert.equal(
    ['openssl', 'libssl3t64', 'sudo'].map((name) => t.versionOf(name)),
    ['1.1', '1.0', '1.0'],
  )
})

test('a guest is rebooted only if the schedule allows it, and otherwise says that it needs that', async () => {
  for (const reboot of [false, true]) {
    const t = await open({ probes: 'all' })
    await t.addCheck(101)
    publishService(t.world.guest(101), { needsReboot: true })
    await t.schedule({ reboot })
    const { text } = await t.report()
    await t.scene.pass(minutes(10))
    assert.equal(
      [t.tasksOn(101).includes('qmreboot'), /101 forge is updated.*needs a reboot/.test(text)],
      [reboot, !reboot],
    )
    assert.is(t.scene.alerts.length, 1)
  }
})

test('a guest whose reboot was cancelled too late still gets the time to boot after a retry', async () => {
  const t = await open()
  const { jobs } = t.scene.jarvis
  const guest = t.world.guest(302)
  publishService(guest, { needsReboot: true })
  await t.schedule({ reboot: true })
  await t.untilTask('vzreboot', 302)
  const { id } = jobs.open()[0]
  jobs.cancel(id, owner)
  await t.ended(id)
  // The simulator breaks a reboot off, while a real guest that has got the request goes through with it.
  await t.asRoot('POST', `/nodes/${guest.node}/lxc/302/status/reboot`)
  assert.ok(await t.scene.pass(minutes(1), () => !insideOf(guest).needsReboot))
  const [unit] = insideOf(guest).units
  jobs.retry(id, owner)
  for (let restarts = 1; restarts <= 42; restarts++) {
    Object.assign(unit, { restarts, runs: unit.runs + 1, startedAt: t.world.now() })
    await t.scene.pass(seconds(5))
  }
  assert.match((await t.ended(id)).text, '302 wiki is updated')
})

test('a bad image is rolled back, and a registry that is down is asked again', async () => {
  const t = await open()
  publishImage(t.world, 302, IMAGE)
  setRegistryFault(t.world, 302, 'down')
  await t.away(1000)
  await t.schedule({ packages: 'none', images: true })
  await t.scene.pass(minutes(10))
  assert.equal(t.jobs(), [])
  setRegistryFault(t.world, 302)
  assert.match((await t.report()).text, '302 wiki is updated: 1 image.')

  await t.toDay(7, async () => publishImage(t.world, 302, IMAGE, { damagesData: true }))
  assert.match((await t.report()).text, /302 wiki is rolled back.*It works again/)
  await t.toDay(14)
  assert.match((await t.report()).text, `has already tried ${IMAGE}`)
})

test('the message names a registry that limits, wants a login or finds no room', async () => {
  for (const [fault, said] of [
    ['rate-limit', /limit/],
    ['login', /login/],
    ['no-room', /no room/],
  ] as const) {
    const t = await open({ probes: 'all' })
    publishImage(t.world, 302, IMAGE)
    setRegistryFault(t.world, 302, fault)
    await t.away(minutes(45))
    await t.schedule({ packages: 'none', images: true })
    assert.match((await t.report()).text, said)
    assert.equal([t.tasksOn(), t.scene.alerts.length], [[], 1])
  }
})

test('registries are asked once a day without a schedule', async () => {
  const t = await open()
  runImage(t.world, 302, IMAGE)
  await t.away(1000)
  await t.scene.pass(minutes(3))
  const waiting = () => t.scene.jarvis.clusterJobs.looks.of({ vmid: 302 }, 'images').found.waiting
  publishImage(t.world, 302, IMAGE)
  await t.away(hours(23))
  await t.scene.pass(minutes(3))
  assert.equal(waiting(), [])
  await t.away(hours(1))
  await t.scene.pass(minutes(3))
  assert.equal(
    waiting().map(({ name }) => name),
    [IMAGE],
  )
})

test('an image that was taken back is not installed, and a newer one ends its hold', async () => {
  const t = await open()
  const where = { vmid: 302 }
  const looks = () => t.scene.jarvis.clusterJobs.looks
  runImage(t.world, 302, IMAGE)
  publishImage(t.world, 302, IMAGE)
  await t.away(1000)
  await t.plan('guest_update', { vmids: [302], images: true })
  const [{ to }] = looks().of(where, 'images').found.waiting
  addHolds(looks(), where, [{ name: IMAGE, version: '2.1', digests: [to] }], { job: 1, at: 0 })
  await t.schedule({ packages: 'none', images: true })
  assert.match((await t.report()).text, 'was reverted')
  assert.equal(t.jobs(), [])
  publishImage(t.world, 302, IMAGE)
  await t.plan('guest_update', { vmids: [302], images: true })
  assert.equal(listHolds(looks(), where), [])
})

test('nothing starts while a backup runs on the node, or after the window', async () => {
  const t = await open({ probes: 'all' })
  await t.away(minutes(45))
  const run = ({ take }) => take(minutes(25))
  t.scene.cluster.tasks.start({ node: 'pve', type: 'vzdump', id: '', authid: 'root@pam', run })
  await t.scene.pass(minutes(1))
  await t.schedule()
  assert.match(
    (await t.report()).text,
    /The window has ended. Left for the next run:\n- 302 wiki: a backup was running on its node/,
  )
  await t.scene.pass(minutes(20))
  assert.equal(t.jobs(), [])
})

test('an update that has not begun to install by the end of the window is given up', async () => {
  const t = await open('folder')
  await t.away(minutes(49))
  await t.scene.pass(minutes(1))
  await t.addCheck(101)
  await t.killAt('Snapshot 101', 'guest_update_schedule', NOW)
  await t.away(minutes(20))
  assert.match(
    (await t.report()).text,
    '101 forge is unchanged: the window of the schedule had ended',
  )
  assert.equal([t.versionOf('openssl', 101), t.world.guest(101).snapshots], ['1.0', []])
})

test('a run goes on after a kill, and a window that Jarvis has missed is reported', async () => {
  const t = await open()
  await t.killAt('Install 302', 'guest_update_schedule', NOW)
  await t.away(minutes(2))
  assert.match((await t.report()).text, '302 wiki is updated')

  publishService(t.world.guest(302))
  await t.away(days(8))
  assert.match(
    (await t.report()).text,
    /not running during the window of Wednesday 17 June.*Wednesday 24 June/,
  )
  assert.is(t.jobs().length, 2)
})

test('STOP ends a run, and one that it has kept from beginning says so', async () => {
  const t = await open()
  await t.addCheck(101)
  await t.runUntil('Download 101', 'guest_update_schedule', NOW, () =>
    t.scene.jarvis.stop.press({ by: 'alice', from: '' }),
  )
  assert.match((await t.report()).text, /STOP is pressed. Left for the next run:\n- 302 wiki/)
  await t.toDay(7)
  assert.match(
    (await t.report()).text,
    /STOP is pressed. Left for the next run:\n- 101 forge, 302 wiki/,
  )
  assert.is(t.jobs().length, 1)
})

test('nothing runs once the approver is no admin, at level 2, or against an exception', async () => {
  const changes = [
    [
      ({ db }) => db.run("update accounts set role = 'operate' where name = 'alice'"),
      'alice now has the role operate. An admin must approve',
    ],
    [({ safety }) => safety.settings.set({ level: 2 }, 'bob'), 'Automation is at level 2'],
    [
      ({ safety }) =>
        safety.settings.set({ exceptions: [{ vmid: 302, allows: 'ask', why: 'exams' }] }, 'bob'),
      'the exception for guest 302 (exams)',
    ],
  ] as const
  for (const [change, said] of changes) {
    const t = await open({ probes: 'all' })
    await t.away(minutes(57))
    await t.scene.pass(minutes(1))
    t.scene.jarvis.db.run(
      "insert into accounts (name, password, created_at, password_at) values ('alice', '', 0, 0)",
    )
    await t.schedule({ hour: 13 })
    change(t.scene.jarvis)
    assert.match((await t.report()).text, said)
    assert.equal(t.jobs(), [])
  }
})

test('a schedule whose approver has been removed is an open problem', async () => {
  const t = await open()
  const { auth, clusterJobs, incidents } = t.scene.jarvis
  await t.call('guest_update_schedule', { day: 'sunday', hour: 3 })
  for (const name of ['alice', 'bob'])
    await t.scene.during(auth.accounts.create({ name, password: 'seven purple kettles hum' }))
  clusterJobs.schedules.set(undefined, {
    ...clusterJobs.schedules.of(undefined),
    approvedBy: 'bob',
  })
  auth.people.remove(auth.accounts.find('bob'), { by: 'alice', from: '' })
  const saysSo = ({ says }) => says === 'has paused its schedule of updates'
  assert.ok(await t.scene.pass(minutes(3), () => incidents.problems().some(saysSo)))
})

test('the circuit breaker sends an alert, and the schedule names it', async () => {
  const t = await open()
  await t.schedule({ hour: 13 })
  for (const _ of [1, 2]) t.scene.jarvis.safety.limits.triedForbidden('script', 'run_command')
  assert.ok(await t.scene.pass(minutes(1), () => t.scene.alerts.length > 0))
  assert.match(t.scene.alerts[0].subject, 'stopped its repairs')
  const { plan } = await t.plan('guest_update_schedule', NOW)
  assert.match(plan.warnings[0], /^Nothing runs.*circuit breaker/)
})

test('STOP in a rehearsal names the backup that stays', async () => {
  const t = await open()
  const stop = () => t.scene.jarvis.stop.press({ by: 'alice', from: '' })
  await t.runUntil('Restore a copy', 'guest_update_schedule', NOW, stop)
  const { subject, text } = await t.report()
  assert.match(subject, '1 stopped')
  assert.match(text, /Its backup cluster-backup:backup\S+ stays/)
})

test('the backup of a rehearsal stays if the owner protects it meanwhile', async () => {
  const t = await open()
  const before = t.backups().map(({ volid }) => volid)
  const made = () => t.backups().filter(({ volid }) => !before.includes(volid))
  await t.runUntil('Restore a copy', 'guest_update_schedule', NOW, () => {
    made()[0].protected = true
  })
  await t.report()
  assert.equal(
    made().map((backup) => backup.protected),
    [true],
  )
})

test('a run whose start lies in the future asks no guest', async () => {
  const t = await open({ probes: 'all' })
  await t.runUntil('Restore a copy', 'guest_update_schedule', NOW)
  const { clusterJobs, sites } = t.scene.jarvis
  const site = clusterJobs.siteOf(sites.all[0].id)
  await t.addCheck(101)
  assert.equal(
    listsDue(clusterJobs, site).map(({ vmid }) => vmid),
    [101],
  )
  t.scene.machine.clockOffMs -= minutes(10)
  assert.equal(listsDue(clusterJobs, site), [])
})

test('a refresh of the lists that STOP has cut short is no success', async () => {
  const t = await open()
  await t.addCheck(101)
  const { bus, stop } = t.scene.jarvis
  let state: string | undefined
  bus.on('action.started', ({ tool }) => {
    if (tool === 'guest_update_lists') stop.press({ by: owner.name, from: owner.from })
  })
  bus.on('action.finished', (action) => {
    if (action.tool === 'guest_update_lists') state = action.state
  })
  await t.call('guest_update_schedule', NOW)
  assert.ok(await t.scene.pass(minutes(10), () => state !== undefined))
  assert.is(state, 'stopped')
})

test('nobody else gets an update through the tools of the schedule', async () => {
  const t = await open({ probes: 'all' })
  await t.schedule({ hour: 13 })
  const machine = { ...owner, kind: 'machine', runbook: true }
  const call = (tool, args) =>
    t.scene.during(t.scene.jarvis.tools.call({ tool, args, caller: machine }))
  assert.match(
    (await call('guest_update_due', { vmid: 302 })).text,
    'No scheduled update of 302 is due',
  )
  assert.is((await call('guest_update_schedule', { day: 'daily' })).state, 'needs-approval')
})

test('a check that passes on the 404 of a proxy lets no guest take part', async () => {
  const t = await open()
  const { checks, clusterJobs, cluster } = t.scene.jarvis
  const findLack = () => lackOf(clusterJobs, clusterJobs.siteOf(undefined), cluster.guest(302))
  assert.is(findLack(), undefined)
  const http = `http://${t.world.guest(302).net.ip}/`
  const times = { everySeconds: 60, timeoutSeconds: 10 }
  checks.change('wiki', { name: 'wiki', guest: '302', http, status: [200, 404], ...times })
  assert.match(findLack()?.text, 'its checks accept 404')
  const { plan } = await t.plan('guest_update', { vmids: [302] })
  assert.match(plan.warnings.join(), 'No service check watches 302 wiki')
})

test.run()
