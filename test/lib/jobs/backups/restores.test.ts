/** Restores and restore tests over the simulated cluster. `npm run test:real -- live` does them on a real node. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { insideOf } from '../../../../lab/world/insides.ts'
import { days } from '../../../../lib/base/clock.ts'
import { AppError } from '../../../../lib/base/errors.ts'
import { blameBackup } from '../../../../lib/jobs/backups/blame.ts'
import { runDueTests } from '../../../../lib/tools/backups/scheduled.ts'
import { person } from '../../../support/actions.ts'
import { approveCall, runJob } from '../../../support/run-job.ts'
import { openTestJarvis } from '../../../support/test-jarvis.ts'
import { until } from '../../../support/until.ts'

const VMID = 302
const restores = suite('restores')

restores.before.each(async (t) => {
  t.jarvis = await openTestJarvis({ ssh: true, inside: true })
  const { lab, services } = t.jarvis
  t.world = lab.world
  t.guest = lab.world.guest(`${VMID}`)
  t.backups = () =>
    lab.world.storages
      .flatMap((s) => s.volumes.filter((v) => v.vmid === VMID))
      .sort((a, b) => b.at - a.at)
  t.copies = () => lab.world.guests.filter(({ vmid }) => vmid >= 980_000)
  t.smallVm = () => {
    const vm = lab.world.guest('103')
    Object.assign(vm.disk, { size: 2 ** 31, used: 2 ** 30 })
    return vm
  }
  t.problems = () => {
    t.jarvis.incidents.check()
    return t.jarvis.incidents.problems().filter(({ kind }) => kind.startsWith('backup.test'))
  }
  t.addCheck = async (more = {}) => {
    const definition = { name: 'web', http: `http://${t.guest.net.ip}/`, guest: `${VMID}`, ...more }
    services.checks.add(
      [{ definition: { ...definition, everySeconds: 60, timeoutSeconds: 10 } }],
      'test',
    )
    await services.sites.home.insides.look(`guest/${VMID}`)
    await services.checks.runNow(definition.name)
  }
})
restores.after.each((t) => t.jarvis.close())

restores('a test starts only a disconnected copy, runs its checks and deletes it', async (t) => {
  await t.addCheck()
  const cards = []
  const become = t.world.become
  t.world.become = (guest, ...rest) => {
    if (rest[0] === 'running')
      cards.push([guest.vmid, guest.onboot, /link_down=1/.test(guest.own.net0)])
    return become(guest, ...rest)
  }
  const job = await runJob(t.jarvis, 'backup_test', { vmid: VMID })
  assert.match(job.text, /works: 1 check passed\. Time to recover: \d/)
  assert.equal(cards, [[980_000, false, true]])
  assert.equal(t.copies(), [])
  const [result] = t.jarvis.services.records.tests.of(undefined, VMID)
  assert.equal(
    [result.outcome, result.proof, result.backup],
    ['passed', 'checks', t.backups()[0].volid],
  )
})

restores('a DNS server that runs in the copy passes without an address to listen on', async (t) => {
  await t.addCheck({ http: undefined, dns: 'example.org', server: t.guest.net.ip })
  const become = t.world.become
  t.world.become = (guest, ...rest) => {
    become(guest, ...rest)
    if (guest.vmid === 980_000) for (const unit of insideOf(guest).units) unit.udp = []
  }
  const job = await runJob(t.jarvis, 'backup_test', { vmid: VMID })
  assert.match(job.text, 'works: 1 check passed')
})

restores('the confirmation of a restore says that its backup has failed its test', async (t) => {
  const [{ volid: backup }] = t.backups()
  const listWarnings = (tool) =>
    t.jarvis.tools
      .dryRun({ tool, args: { vmid: VMID, backup }, caller: person })
      .then(({ plan }) => plan.warnings ?? [])
  assert.equal(await listWarnings('guest_restore_over'), [])
  const result = { backup, at: 1, outcome: 'failed', text: 'web: HTTP 500.' }
  t.jarvis.services.records.tests.add(undefined, VMID, result)
  for (const tool of ['guest_restore_over', 'guest_restore'])
    assert.equal(await listWarnings(tool), [
      'This backup has failed its restore test, so the guest may not work afterwards',
    ])
})

restores('a restore advises no snapshot that holds a version which has failed', async (t) => {
  const { tools, clusterJobs } = t.jarvis.services
  for (const name of ['mine', 'reverted'])
    await (await t.jarvis.proxmox.guests.snapshot(t.guest, { name })).outcome
  clusterJobs.probations.of = () => [{ snapshot: 'reverted', isRevert: true }]
  const restore = { tool: 'guest_restore_over', args: { vmid: VMID }, caller: person }
  const { warnings } = (await tools.dryRun(restore)).plan
  assert.match(warnings.join(), 'A rollback to mine would lose less')
})

const UNIT = 'AdGuardHome.service'
const ERROR = { conduct: { answers: 500 } }

/** Changes the main service in each copy, and returns the job and its stored result. */
const testWith = async (t, change, tool = 'backup_test') => {
  const become = t.world.become
  t.world.become = (guest, ...rest) => {
    become(guest, ...rest)
    if (guest.vmid >= 980_000) Object.assign(insideOf(guest).units[0], change)
  }
  const job = await runJob(t.jarvis, tool, { vmid: VMID })
  const [{ outcome, proof }] = t.jarvis.services.records.tests.of(undefined, VMID)
  return { job, outcome, proof }
}
const addProxiedCheck = (t, unit) =>
  t.addCheck({ unit, http: `http://${t.world.guest('303').net.ip}:8123/` })

for (const isProxied of [false, true])
  restores(`a named unit is asked in the copy${isProxied ? ', behind a proxy' : ''}`, async (t) => {
    await (isProxied ? addProxiedCheck(t, UNIT) : t.addCheck({ unit: UNIT }))
    assert.is((await testWith(t, {})).proof, 'checks')
    assert.is((await testWith(t, ERROR)).outcome, 'failed')
    assert.match(t.problems()[0].nextStep, 'no network')
    assert.is((await testWith(t, { tcp: [] })).outcome, 'failed')
  })

restores('a named unit without a port proves only a boot', async (t) => {
  await addProxiedCheck(t, 'cron.service')
  const { outcome, proof } = await testWith(t, {})
  assert.equal([outcome, proof], ['passed', 'boot'])
})

restores('a copy that lacks the database of another guest is no bad backup', async (t) => {
  insideOf(t.world.guest('303')).units[1].tcp = [3306]
  insideOf(t.guest).servers = [{ vmid: 303, port: 3306 }]
  await t.addCheck()
  const { job, outcome } = await testWith(t, ERROR)
  assert.is(outcome, 'not-run')
  assert.equal(
    t.problems().map(({ kind }) => kind),
    ['backup.test-not-run'],
  )
  assert.equal(t.jarvis.jobs.needingAttention(), [])
  const { tool, args } = t.jarvis.jobs.followUp(job)
  assert.equal(args.skip, ['web'])
  assert.is((await runJob(t.jarvis, tool, args)).state, 'done')
  assert.equal(t.problems(), [])
  await testWith(t, ERROR, 'backup_find_working')
  assert.equal(t.jarvis.services.records.tests.failedBackups(), [])
})

restores('a restore does not wait for a check that has no verdict', async (t) => {
  await t.addCheck({ http: 'http://127.0.0.1/', lacksSecrets: true })
  const job = await runJob(t.jarvis, 'guest_restore_over', { vmid: VMID })
  assert.is(job.state, 'done', job.text)
})

restores('the event log has the test, and nothing about its copy', async (t) => {
  const { events, bus } = t.jarvis.services
  await runJob(t.jarvis, 'backup_test', { vmid: VMID })
  await t.jarvis.cluster.refresh()
  for (const vmid of [980_000, 980_001]) bus.emit('guest.vanished', { vmid, node: 'pve', name: '' })
  const count = (subject) => events.query({ subject, limit: 9 }).length
  assert.equal([count('guest/980000'), count('guest/980001')], [0, 1])
  assert.is(events.query({ kinds: ['job.ended'], limit: 9 }).length, 1)
})

restores('a backup on the local storage of another node is found and used there', async (t) => {
  const [newest] = t.backups()
  const node = 'Home'
  t.world.storage('local-lvm').nodes.push(node)
  for (const store of t.world.storages) store.volumes = store.volumes.filter((v) => v.vmid !== VMID)
  const volid = newest.volid.replace(/^[^:]+/, 'local')
  t.world.storage('local').volumes.push({ ...newest, volid, node })
  assert.match((await runJob(t.jarvis, 'backup_test', { vmid: VMID })).text, 'restores')
  assert.match((await runJob(t.jarvis, 'guest_restore', { vmid: VMID })).state, 'done')
  assert.is(t.world.guests.at(-1).node, node)
  const over = await approveCall(t.jarvis, 'guest_restore_over', { vmid: VMID })
  assert.match(over.text, `is on ${node}.`)
})

restores('a test that can run none of the checks says why', async (t) => {
  await t.addCheck()
  const job = await runJob(t.jarvis, 'backup_test', { vmid: VMID, skip: ['web'] })
  assert.match(job.text, 'no service was checked, because its checks were left out')
})

restores('a check that accepts the 404 of a proxy does not show that services work', async (t) => {
  await t.addCheck({ connectTo: t.guest.net.ip, status: [200, 404] })
  const job = await runJob(t.jarvis, 'backup_test', { vmid: VMID })
  assert.is(t.jarvis.services.records.tests.of(undefined, VMID)[0].proof, 'boot', job.text)
})

restores('a test that leaves out a check does not show that the services work', async (t) => {
  await t.addCheck()
  await t.addCheck({ name: 'api' })
  const job = await runJob(t.jarvis, 'backup_test', { vmid: VMID, skip: ['API'] })
  assert.match(job.text, '1 check passed; left out: api')
  assert.is(t.jarvis.services.records.tests.of(undefined, VMID)[0].proof, 'boot')
})

restores('a truncated archive is an incident, until a newer backup passes', async (t) => {
  await t.addCheck()
  t.jarvis.lab.scenarios.on('backup-truncated', `${VMID}`)
  const job = await runJob(t.jarvis, 'backup_test', { vmid: VMID })
  assert.match(job.text, /cannot be restored.*Unexpected EOF/)
  assert.equal(
    t.problems().map(({ kind, object }) => `${kind} ${object}`),
    [`backup.test-failed guest/${VMID}`],
  )
  await runJob(t.jarvis, 'backup_test', { vmid: VMID, backup: t.backups()[1].volid })
  assert.is(t.problems().length, 1, 'an older backup does not end it')
  await approveCall(t.jarvis, 'guest_backup', { vmid: VMID })
  await runJob(t.jarvis, 'backup_test', { vmid: VMID })
  assert.equal([t.problems(), t.copies()], [[], []])
  assert.equal(
    t.jarvis.incidents.problems().filter((p) => /9800\d\d/.test(p.id + p.name + p.says)),
    [],
  )
})

restores(
  'the search passes over a broken and a truncated backup, and the restore heals',
  async (t) => {
    await t.addCheck()
    t.jarvis.lab.scenarios.on('service-corrupt', `${VMID}`)
    const [, second, good] = t.backups()
    second.isTruncated = true
    const found = await runJob(t.jarvis, 'backup_find_working', { vmid: VMID })
    assert.equal(
      found.steps.slice(0, 3).map(({ text }) => text.split(':')[0]),
      ['failed', 'failed', 'passed'],
    )
    const page = await (await t.jarvis.get(`/jobs/${found.id}`, 'alice', 'text/html')).text()
    assert.is(page.match(/<li data-state="done"><svg[^>]*failed/g).length, 2)
    assert.match(found.steps[0].text, 'AdGuardHome.service has failed')
    assert.match(
      found.text,
      `loses up to ${Math.ceil((found.endedAt - good.at) / 3_600_000)} hours`,
    )
    assert.equal(t.copies(), [])

    const job = await runJob(t.jarvis, 'guest_restore_over', { vmid: VMID, backup: good.volid })
    assert.match(job.text, /is restored\. Its state from before is in .* 1 check passed/)
    assert.ok(t.backups()[0].saved.data.isServiceBroken, 'the present state was saved')
    assert.not.ok(t.world.guest(`${VMID}`).data?.isServiceBroken)
  },
)

restores('a bad archive or another guest never replaces the original', async (t) => {
  t.backups()[0].isTruncated = true
  const job = await runJob(t.jarvis, 'guest_restore_over', { vmid: VMID })
  assert.equal([job.state, job.steps[0].state, job.steps[2].state], ['failed', 'failed', 'waiting'])
  assert.equal([t.guest.disk.destroyed, t.guest.states.at(-1).status], [false, 'running'])

  t.backups()[0].saved.net.hwaddr = 'BC:24:11:AA:AA:AA'
  for (const tool of ['guest_restore_over', 'backup_test'])
    assert.match(
      (await approveCall(t.jarvis, tool, { vmid: VMID, backup: t.backups()[0].volid })).text,
      'of another guest with the number',
    )
})

restores('beside the original it is stopped, disconnected and has another address', async (t) => {
  const job = await runJob(t.jarvis, 'guest_restore', { vmid: VMID, newVmid: 777 })
  assert.is(job.state, 'done', job.text)
  const { own, onboot, states, pool } = t.world.guest('777')
  assert.equal([onboot, states.at(-1).status, pool], [false, 'stopped', 'jarvis-restore'])
  assert.match(own.net0, 'link_down=1')
  assert.not.match(own.net0, t.guest.net.hwaddr)
  const again = await approveCall(t.jarvis, 'guest_restore', { vmid: VMID, newVmid: 777 })
  assert.match(again.text, 'The VMID 777 is taken')
})

const DATA = 'local-lvm:vm-103-disk-1,backup=0,size=500G'
const PASSED = '/dev/disk/by-id/ata-WDC_1,backup=0,size=4T'

restores('over a VM, the disks that backups leave out are attached again', async (t) => {
  const vm = t.smallVm()
  vm.own = { scsi1: DATA.replace('disk-1', 'disk-9') }
  const { data } = await approveCall(t.jarvis, 'guest_backup', { vmid: 103 })
  // The present state may be saved within the same second, and would get the same name.
  const made = t.world.storages.flatMap((s) => s.volumes).find((v) => v.volid === data.volid)
  made.volid = made.volid.replace(/-\d{4}_/, '-2020_')
  vm.own = { scsi1: DATA, scsi2: PASSED }
  const job = await runJob(t.jarvis, 'guest_restore_over', { vmid: 103 })
  assert.is(job.state, 'done', job.text)
  assert.equal([vm.own.scsi1, vm.own.scsi2], [DATA, PASSED])
})

restores('a disk that backups no longer take is not replaced by its old state', async (t) => {
  const vm = t.smallVm()
  vm.own = { scsi1: DATA.replace(',backup=0', '') }
  await approveCall(t.jarvis, 'guest_backup', { vmid: 103 })
  vm.own = { scsi1: DATA }
  const { text } = await approveCall(t.jarvis, 'guest_restore_over', { vmid: 103 })
  assert.match(text, 'would replace scsi1')
})

restores('the empty VM that Proxmox leaves of a truncated archive is deleted', async (t) => {
  t.smallVm()
  await approveCall(t.jarvis, 'guest_backup', { vmid: 103 })
  t.jarvis.lab.scenarios.on('backup-truncated', '103')
  const beside = await runJob(t.jarvis, 'guest_restore', { vmid: 103, newVmid: 777 })
  assert.match(
    beside.text,
    /cannot be restored.*short vma extent \(515618 < 1049088\)\. Nothing was restored\.$/,
  )
  assert.not.ok(t.world.guest('777'))

  await runJob(t.jarvis, 'backup_test', { vmid: 103 })
  await until(() => t.copies().length === 0)
  assert.equal([t.problems().length, t.copies()], [1, []])
})

restores('a storage that fills up is no fault of the backup of a VM, but a bad block is', () => {
  const isBlamed = (why) => {
    try {
      blameBackup(new AppError('failed', `Proxmox says: vma: restore failed - ${why}`))
    } catch ({ code }) {
      return code === 'bad-backup'
    }
  }
  const said = ['blk_pwrite to  failed (-28)', 'vma extent error - missing blocks']
  assert.equal(said.map(isBlamed), [false, true])
})

restores('a VM whose agent is set but does not run is not blamed for its silence', async (t) => {
  t.smallVm().data = { agentAfterMs: Infinity }
  await approveCall(t.jarvis, 'guest_backup', { vmid: 103 })
  const job = await runJob(t.jarvis, 'backup_test', { vmid: 103 })
  assert.match(
    job.text,
    /it starts; nothing inside was checked, because its guest agent does not run/,
  )
})

restores('nor is it in a search, or while the original is off', async (t) => {
  const vm = t.smallVm()
  await t.addCheck({ guest: '103', unit: 'docker.service' })
  vm.data = { agentAfterMs: Infinity }
  await approveCall(t.jarvis, 'guest_backup', { vmid: 103 })
  const unchecked = 'it starts; nothing inside was checked, because its guest agent does not run'
  assert.match((await runJob(t.jarvis, 'backup_find_working', { vmid: 103 })).text, unchecked)
  t.world.become(vm, 'stopped')
  assert.match((await runJob(t.jarvis, 'backup_test', { vmid: 103 })).text, unchecked)
})

restores('a silent copy fails if the agent answers in the original, or in a test', async (t) => {
  const vm = t.smallVm()
  const test = async () => (await runJob(t.jarvis, 'backup_test', { vmid: 103 })).state
  vm.data = { agentAfterMs: Infinity }
  await approveCall(t.jarvis, 'guest_backup', { vmid: 103 })
  vm.data = {}
  assert.is(await test(), 'failed')
  const passed = { at: 0, outcome: 'passed', proof: 'boot', text: 'it boots' }
  t.jarvis.services.records.tests.add(undefined, 103, passed)
  t.world.become(vm, 'stopped')
  assert.is(await test(), 'failed')
})

restores('a search trusts no silent copy of a VM that Jarvis has looked into', async (t) => {
  const vm = t.smallVm()
  await t.jarvis.services.sites.home.insides.look('guest/103')
  await t.addCheck({ guest: '103', http: `http://${vm.net.ip}:3000/` })
  vm.data = { agentAfterMs: Infinity }
  await approveCall(t.jarvis, 'guest_backup', { vmid: 103 })
  const { steps } = await runJob(t.jarvis, 'backup_find_working', { vmid: 103 })
  assert.match(steps[0].text, 'failed: In the copy, it does not answer')
})

restores('a VM whose agent runs no commands boots, and the test says so', async (t) => {
  t.smallVm().data = { system: 'rocky' }
  await approveCall(t.jarvis, 'guest_backup', { vmid: 103 })
  assert.match(
    (await runJob(t.jarvis, 'backup_test', { vmid: 103 })).text,
    'restores: it boots; nothing inside was checked, because its guest agent does not allow commands.',
  )
})

restores('the silence of a paused VM does not weaken the test of its backup', async (t) => {
  const vm = t.smallVm()
  await approveCall(t.jarvis, 'guest_backup', { vmid: 103 })
  vm.states.at(-1).halt = 'paused'
  assert.match((await runJob(t.jarvis, 'backup_test', { vmid: 103 })).text, 'it boots')
})

restores('without room nothing is made', async (t) => {
  t.world.storages.find(({ name }) => name === t.guest.disk.storage).full = true
  const { state, text, error } = await approveCall(t.jarvis, 'backup_test', { vmid: VMID })
  assert.equal([state, t.copies()], ['refused', []])
  assert.match(`${text} ${error.next}`, /no room for the copy.*choose another storage/s)
})

restores('STOP ends a test, and its copy is deleted after the release', async (t) => {
  const { data } = await approveCall(t.jarvis, 'backup_test', { vmid: VMID })
  await until(() => t.copies()[0]?.states.at(-1).status === 'running')
  const by = { by: 'alice', from: '', kind: 'person' }
  t.jarvis.stop.press(by)
  assert.is((await t.jarvis.jobs.ended(data.job)).state, 'cancelled')
  await t.jarvis.services.clusterJobs.removeLeftovers()
  assert.is(t.copies().length, 1)
  t.jarvis.stop.release(by)
  await until(() => t.copies().length === 0)
  assert.equal(t.problems(), [])
})

restores('after a restart at any step the test goes on, with one copy', async (t) => {
  await t.addCheck()
  const { lab, folder } = t.jarvis
  const first = t.jarvis
  const { data } = await approveCall(first, 'backup_test', { vmid: VMID })
  const stored = first.db.first('select memory from check_memory')
  assert.match(
    stored?.memory ?? '',
    '"hasPassed":true',
    'kill -9 would leave the test without checks',
  )
  let jarvis = first
  for (let step = 0; step < 5; step++) {
    await until(() => jarvis.jobs.find(data.job).steps[step].state !== 'waiting')
    await jarvis.drop()
    jarvis = await openTestJarvis({ ssh: true, inside: true, lab, folder })
    jarvis.jobs.recover()
  }
  const job = await jarvis.jobs.ended(data.job)
  t.jarvis = jarvis
  assert.match(job.text, 'works: 1 check passed', job.text)
  assert.equal(t.copies(), [])
  assert.is(lab.tasks.on(t.guest.node).filter(({ type }) => type === 'vzrestore').length, 1)
})

restores('a schedule is approved once, and then tests each guest when it is due', async (t) => {
  const { services, tools, jobs, safety } = t.jarvis
  await t.addCheck()
  const hour = new Date(t.jarvis.clock.now()).getUTCHours()
  const run = () => runDueTests(services.clusterJobs, tools, undefined)
  const tests = () => jobs.list({ kind: 'restore-test' })
  await run()
  const saved = await approveCall(t.jarvis, 'backup_test_schedule', {
    everyDays: 7,
    hour,
    vmids: [VMID, 303],
  })
  assert.match(saved.text, 'is tested every 7 days')
  await run()
  assert.is((await jobs.ended(tests()[0].id)).state, 'done')
  await run()
  await run()
  assert.equal([tests().length, safety.approvals.waiting()], [1, []])
  assert.match(t.problems()[0].evidence[0].value, 'no good backup of 303')
  t.jarvis.db.run('update restore_tests set at = at - ? where guest = ?', [days(7), `${VMID}`])
  await run()
  assert.is((await jobs.ended(tests()[0].id)).state, 'done')
  assert.is(tests().length, 2)
})

restores.run()
