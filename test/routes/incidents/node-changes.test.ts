/** The ways back on a node, through the whole server. */

import * as assert from 'uvu/assert'
import { setAilment } from '../../../lab/world/ailments.ts'
import { writeFile } from '../../../lab/world/files.ts'
import { insideOf, systemOf } from '../../../lab/world/insides.ts'
import { hours, minutes, seconds, sleep } from '../../../lib/base/clock.ts'
import { paths } from '../../../lib/base/urls.ts'
import { person } from '../../support/actions.ts'
import { openChecked } from '../../support/checked-stage.ts'
import { approveIn } from '../../support/people-on-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('changes of a node', { hasFiles: true })

const FIREWALL = '/etc/pve/firewall/cluster.fw'
const RULE = 'IN ACCEPT -dport 80\n'

const openNode = async (probes: string[] = []) => {
  const checked = await openChecked(open, ['adguard'], { probes: ['kernel', 'checkup', ...probes] })
  const { stage, alice, until } = checked
  const guest = stage.world.guest(302)
  const { node } = guest
  const system = systemOf(stage.world.nodes.find(({ name }) => name === node))
  const { changes, insides } = stage.sites.home
  const write = (path, text) => writeFile(system, path, text, stage.clock.now())
  const look = () => insides.look(`node/${node}`)
  write(FIREWALL, RULE)
  write('/etc/fstab', 'nas:/share /mnt/nas nfs nofail 0 0\n')
  write('/etc/resolv.conf', 'nameserver 10.0.0.1\n')
  await look()
  await stage.pass(minutes(5))
  const call = (tool, args) => stage.tools.call({ tool, args: { node, ...args }, caller: person })
  const approve = async () => {
    await until(() => stage.safety.approvals.waiting().length > 0)
    await approveIn(stage, alice, stage.safety.approvals.waiting()[0].id)
  }
  const awaitJob = async () => {
    await until(() => stage.jobs.open().length === 0)
    return stage.jobs.list({ kind: 'change-revert' })[0]
  }
  return {
    ...checked,
    guest,
    node,
    system,
    write,
    look,
    call,
    approve,
    awaitJob,
    read: (path) => system.data.files[path].text,
    listChanges: () => changes.of(`node/${node}`),
    async run(tool, args) {
      const { approval, text } = await call(tool, args)
      assert.ok(approval, text)
      await approve()
      return awaitJob()
    },
  }
}

test('the rule that has cut a guest off is named without innocent edits, and the main button reverts it', async () => {
  const { stage, guest, write, read, alerts, until, step, outages, approve, awaitJob } =
    await openNode()
  write('/etc/resolv.conf', 'nameserver 10.0.0.2\n')
  write('/etc/pve/firewall/303.fw', RULE)
  write(FIREWALL, 'IN ACCEPT -dprot 80\n')
  insideOf(guest).firewall = 'outside'
  await until(() => alerts().length > 0)
  assert.match(alerts()[0].text, 'cluster.fw')
  assert.not.match(alerts()[0].text, /resolv|303\.fw/)
  assert.is(step().button.runbook, 'revert-node-change')
  stage.runbooks.start(outages()[0].incident, person)
  await approve()
  await until(() => read(FIREWALL) === RULE)
  insideOf(guest).firewall = undefined
  assert.is((await awaitJob()).state, 'done')
  await until(() => outages().length === 0)
})

test('an edit of the firewall goes back if the check of a guest then fails, and no second one begins', async () => {
  const { guest, read, call, approve, until, awaitJob } = await openNode()
  await call('guest_file_edit', { path: FIREWALL, passage: '80', replacement: '81' })
  await approve()
  await until(() => read(FIREWALL) !== RULE)
  insideOf(guest).firewall = 'outside'
  const second = await call('guest_file_edit', { path: FIREWALL, passage: '81', replacement: '82' })
  assert.match(second.text, 'is still running')
  assert.match((await awaitJob()).text, /not helped.*adguard/)
  assert.is(read(FIREWALL), RULE)
})

test('only a new connection confirms a change of the firewall, which then has no Undo', async () => {
  const { stage, read, call, run } = await openNode()
  const { ssh } = stage
  const { exec } = ssh
  const edit = { path: FIREWALL, passage: '80', replacement: '81' }
  ssh.exec = (host, command, options) =>
    options?.isFresh ? Promise.reject(new Error('timed out')) : exec(host, command, options)
  assert.match((await run('guest_file_edit', edit)).text, 'accepts no new SSH connection')
  assert.is(read(FIREWALL), RULE)
  ssh.exec = exec
  const { id, state } = await run('guest_file_edit', edit)
  assert.is(state, 'done')
  assert.match((await call('change_revert', { undo: id })).text, 'could cut the node off')
})

test('the firewall is not edited together with another file, nor in a cluster', async () => {
  const { stage, call } = await openNode()
  const edit = { path: FIREWALL, passage: '80', replacement: '81' }
  const more = [{ path: '/etc/resolv.conf', passage: '0.1', replacement: '0.2' }]
  assert.match((await call('guest_file_edit', { ...edit, more })).text, 'made by itself')
  const { ssh } = stage
  const { exec } = ssh
  ssh.exec = async (host, command, options) =>
    `${command}${options?.input}`.includes('jarvis guard-inspect')
      ? { code: 0, stdout: 'clustered\nend\n', stderr: '' }
      : exec(host, command, options)
  assert.match((await call('guest_file_edit', edit)).text, 'only reverts this file')
})

test('no revert removes an essential file, writes a locked container or installs corosync', async () => {
  const { stage, node, system, write, look, listChanges, call } = await openNode()
  const revertLast = async (wanted: string): Promise<string> => {
    await look()
    const { id } = listChanges().find(({ kind }) => kind === wanted)
    return (await call('change_revert', { changes: [id] })).text
  }
  write('/etc/pve/storage.cfg', 'dir: local\n')
  assert.match(await revertLast('files'), 'does not remove it')
  const path = `/etc/pve/nodes/${node}/lxc/302.conf`
  write(path, 'memory: 8\n')
  await look()
  await stage.pass(minutes(5))
  write(path, 'lock: backup\nmemory: 8\nlxc.idmap: typo\n')
  assert.match(await revertLast('files'), 'The container is locked')
  system.data.upgrades = [{ name: 'corosync', from: '0.9', to: '1.0', at: stage.clock.now() }]
  assert.match(await revertLast('packages'), 'restarts a cluster service')
})

test('a job that Proxmox cannot read is told with its error, and the main button reverts that line', async () => {
  const { stage, alice, write, read, look, sent, until, approve, awaitJob } = await openNode([
    'jobErrors',
  ])
  const listBroken = () =>
    stage.incidents.problems().filter((one) => one.kind === 'backup.job-broken')
  const [path, job] = ['/etc/pve/jobs.cfg', 'vzdump: nightly\n\tschedule 02:00\n\tall 1\n']
  write(path, job)
  await look()
  await stage.pass(minutes(5))
  write(path, job.replace('02:00', '2am'))
  const findAlert = () => sent().find(({ subject }) => subject.includes('jobs.cfg'))
  await until(findAlert, minutes(7))
  assert.match(findAlert().subject, 'skips a backup job, because line 2')
  assert.match(findAlert().text, "unable to parse value of 'schedule'")
  assert.match(listBroken()[0].step.button.text, 'Revert the edit of jobs.cfg')
  const [{ vmid }] = stage.cluster.snapshot().backups.filter(({ uncovered }) => uncovered)
  const page = await alice.read(paths.guestBackups(`${vmid}`))
  assert.match(page, `href="${paths.incident(listBroken()[0].incident)}">Correct`)
  assert.not.match(page, /Create one|Add to this job/)
  const advice = stage.incidents.problems().filter(({ kind }) => kind === 'guest.no-backup')
  assert.ok(advice.length > 0)
  for (const { nextStep } of advice) assert.match(nextStep, /^Correct .*jobs\.cfg first/)
  stage.runbooks.start(listBroken()[0].incident, person)
  await approve()
  assert.is((await awaitJob()).state, 'done')
  assert.is(read(path), job)
  await until(() => listBroken().length === 0)
})

test('an edit of the node is recorded although its applications cannot be surveyed', async () => {
  const { stage, write, look, listChanges } = await openNode()
  const { ssh } = stage
  const { exec } = ssh
  ssh.exec = (host, command, options) =>
    `${command}${options?.input}`.includes('jarvis survey-services')
      ? Promise.reject(new Error('timed out'))
      : exec(host, command, options)
  write('/etc/fstab', 'nas:/share /mnt/nas nfs nofial 0 0\n')
  await look()
  assert.is(listChanges()[0]?.items[0].path, '/etc/fstab')
})

test('only the raw lines of a container are recorded and reverted, and Undo brings them back', async () => {
  const { node, write, read, look, listChanges, run } = await openNode()
  const path = `/etc/pve/nodes/${node}/lxc/302.conf`
  const snapshot = '\n[old]\nlxc.cap.drop: a\n'
  const broken = `dev0: /dev/ttyUSB0\nmemory: 256\nlxc.idmap: u 0 1\nlxc.idmap: typo\n${snapshot}`
  const known = listChanges().length
  for (const text of [
    'memory: 8\nlxc.idmap = u 0 1\n',
    'memory: 640\nlxc.idmap: u 0 1\n',
    broken,
  ]) {
    write(path, text)
    await look()
  }
  assert.is(listChanges().length, known + 1)
  const job = await run('change_revert', { changes: [listChanges()[0].id] })
  assert.is(job.title, `Revert of a change on ${node}`)
  assert.is(read(path), `memory: 256\nlxc.idmap: u 0 1\n${snapshot}`)
  await run('change_revert', { undo: job.id })
  assert.is(read(path), broken)
})

test('a package of a node goes back without a snapshot, but none that carries the cluster', async () => {
  const { stage, alice, system, look, listChanges, call, approve, awaitJob } = await openNode()
  system.data.upgrades = [{ name: 'lxc-pve', from: '0.9', to: '1.0', at: stage.clock.now() }]
  await look()
  const { id, items } = listChanges().find(({ kind }) => kind === 'packages')
  const { approval } = await call('change_revert', { changes: [id] })
  assert.match(await alice.read(paths.approval(approval.id)), 'cannot take a snapshot of a node')
  await approve()
  assert.is((await awaitJob()).state, 'done')
  assert.is(system.data.installed[items[0].name], items[0].before)
  assert.match(
    (await call('change_revert', { packages: ['corosync'], reinstall: true })).text,
    'restarts a cluster service',
  )
})

for (const takesS of [4, 300])
  test(`the alert of a failed start offers the revert within a minute if the survey takes ${takesS} s`, async () => {
    const { stage, alerts, until } = await openNode()
    const guest = stage.world.guest(303)
    const system = systemOf(stage.world.node(guest.node))
    const { surveyor } = stage.sites.home.changes
    const { followNode } = surveyor
    surveyor.followNode = (...args) =>
      sleep(stage.clock, seconds(takesS)).then(() => followNode(...args))
    const power = (tool) => stage.tools.call({ tool, args: { vmid: 303 }, caller: person })
    await power('guest_shutdown')
    await stage.pass(minutes(1))
    system.data.upgrades = [{ name: 'lxc-pve', from: '0.9', to: '1.0', at: stage.clock.now() }]
    guest.disk.damaged = true
    await power('guest_start')
    await until(() => alerts().length > 0, minutes(1))
    assert.match(alerts()[0].text, 'Go back to lxc-pve 0.9')
  })

for (const [name, ago, isNamed, isOffered] of [
  ['libpve-storage-perl', 0, true, true],
  ['vim', 0, true, false],
  ['libpve-storage-perl', hours(3), false, false],
])
  test(`an upgrade of ${name} ${ago / hours(1)} hours before a storage goes away is ${isOffered ? 'offered' : 'not offered'}`, async () => {
    const { stage, until } = await openNode()
    const storage = stage.world.storage('usb-storage')
    const [node] = stage.cluster
      .snapshot()
      .storages.find((one) => one.storage === storage.name).nodes
    const look = () => stage.sites.home.insides.look(`node/${node}`)
    await look()
    const system = systemOf(stage.world.node(node))
    system.data = {
      ...system.data,
      upgrades: [{ name, from: '0.9', to: '1.0', at: stage.clock.now() }],
    }
    await look()
    // The clock jumps, so that the upgrade is that old when the test goes on.
    await stage.skip(ago)
    await stage.pass(minutes(1))
    storage.unpluggedAt = stage.world.now()
    const findAway = () => stage.incidents.problems().find(({ kind }) => kind === 'storage.away')
    await until(() => findAway()?.step, minutes(15))
    // Two rescans come first.
    await stage.pass(minutes(4))
    const { words, step } = findAway()
    assert.is(words?.changed?.includes(name) ?? false, isNamed)
    assert.is(step.button?.text === `Go back to ${name} 0.9 on ${node}`, isOffered)
  })

test('the alert of a mount that fails again waits for the survey that finds the edit of fstab', async () => {
  const { stage, node, write, alerts, until } = await openNode(['failedUnits'])
  const { surveyor } = stage.sites.home.changes
  const { followNode } = surveyor
  surveyor.followNode = (...args) => sleep(stage.clock, seconds(20)).then(() => followNode(...args))
  await stage.pass(minutes(1))
  write('/etc/fstab', 'nas:/share /mnt/nas nfs nofial 0 0\n')
  stage.world.node(node).share = { isServerOff: true }
  await stage.cluster.readNow('failedUnits', node)
  await until(() => alerts().length > 0, minutes(2))
  assert.match(alerts()[0].text, 'Revert the edit of fstab')
})

test('a model reads a crontab of a node only after an approval', async () => {
  const { write, look, call } = await openNode()
  const path = '/var/spool/cron/crontabs/root'
  write(path, '@daily unlock quincejelly\n')
  await look()
  assert.ok((await call('guest_file_read', { path })).approval)
  assert.match((await call('guest_file_read', { path: FIREWALL })).text, '-dport 80')
})

test('the main button of a blank web interface reinstalls its package', async () => {
  const { stage, node, until, approve } = await openNode()
  setAilment(
    stage.world.nodes.find(({ name }) => name === node),
    'web-blank',
    true,
  )
  await stage.sites.home.cluster.readNow('checkup', node)
  const findSick = () => stage.incidents.problems().find(({ kind }) => kind === 'node.sick')
  await until(() => findSick()?.step?.button?.runbook === 'reinstall-package')
  const { incident } = findSick()
  stage.runbooks.start(incident, person)
  await approve()
  await until(() => !findSick(), minutes(2))
  const verbs = stage.incidents
    .entries(incident)
    .flatMap(({ action }) => action?.phrase[0][0] ?? [])
  assert.equal([...new Set(verbs)], ['install'])
})

test('the files of /etc/pve do not count as deleted while it is not mounted', async () => {
  const { system, look, listChanges } = await openNode()
  const known = listChanges()
  delete system.data.files[FIREWALL]
  await look()
  assert.equal(listChanges(), known)
})

test('the tools serve the applications of a node, and refuse the units and secrets of Proxmox', async () => {
  const { node, alice, system, call, write } = await openNode()
  const { units } = insideOf(system)
  units.push({ ...units[0], name: 'llama.service', tcp: [], state: 'failed' })
  assert.ok((await call('service_restart', { service: 'llama' })).approval)
  assert.match((await call('guest_unit_restart', { unit: 'llama' })).text, `on ${node}`)
  assert.is(units.at(-1).state, 'active')
  assert.match(await alice.read(paths.fileEditor(node, { path: FIREWALL })), '-dport 80')

  write('/etc/pve/corosync.conf', 'a\n')
  const edit = { passage: 'a', replacement: 'b' }
  for (const [tool, args, reason] of [
    ['guest_unit_restart', { unit: 'corosync' }, 'not an application'],
    ['guest_unit_restart', { unit: 'llama', vmid: 302 }, 'Invalid arguments'],
    ['guest_file_edit', { path: FIREWALL, service: 'pve-cluster', ...edit }, 'not an application'],
    ['guest_file_read', { path: '/etc/pve/priv/token.cfg' }, 'secrets of Proxmox'],
    ['guest_file_read', { path: '/etc/pve/lxc/../priv/token.cfg' }, 'Invalid arguments'],
    ['guest_file_read', { path: '/var/lib/pve-cluster/config.db' }, 'secrets of Proxmox'],
    ['guest_file_edit', { path: '/etc/pve/corosync.conf', ...edit }, 'never writes'],
    ['guest_file_edit', { path: '/etc/hosts.deny', ...edit, passage: '' }, 'never writes'],
    [
      'guest_file_edit',
      { path: '/etc/network/interfaces.new', ...edit, passage: '' },
      'only reverts',
    ],
  ])
    assert.match((await call(tool, args)).text, reason)
})

test.run()
