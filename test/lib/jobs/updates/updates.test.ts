/** Updates over the simulated cluster. `npm run test:real -- live` updates a real container with real apt. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { setAilment } from '../../../../lab/world/ailments.ts'
import { publishPackage, publishService } from '../../../../lab/world/packages.ts'
import { readOrder } from '../../../../lib/assistant/chat/intents/orders.ts'
import { minutes } from '../../../../lib/base/clock.ts'
import { buildAgentCall } from '../../../../lib/cluster/inside/agent.ts'
import { SILENT } from '../../../../lib/cluster/inside/agent-scripts.ts'
import { LOOK } from '../../../../lib/cluster/inside/script.ts'
import { readHealth } from '../../../../lib/jobs/judge/health.ts'
import { awaitVerdict } from '../../../../lib/jobs/judge/verdict.ts'
import { parsePlan, pinsOf, whyNoUpdate } from '../../../../lib/jobs/updates/packages.ts'
import { fakeClock } from '../../../support/clock.ts'
import { approveCall, runJob } from '../../../support/run-job.ts'
import { openTestJarvis } from '../../../support/test-jarvis.ts'
import { until } from '../../../support/until.ts'

const updates = suite('updates')
const alice = { kind: 'person', name: 'alice', scope: 'admin', from: '' }

const open = async (t, more = {}) => {
  t.jarvis = await openTestJarvis({ ssh: true, inside: true, ...more })
  const { world, scenarios } = t.jarvis.lab
  t.guest = (vmid) => world.guest(`${vmid}`)
  t.breaks = (vmid) => scenarios.on('update-breaks', `${vmid}`)
  t.plan = async (tool, args) => (await t.jarvis.tools.dryRun({ tool, args, caller: alice })).plan
  t.tasks = (node, type) => t.jarvis.lab.tasks.on(node).filter((task) => task.type === type)
  /** The test makes no looks, which would survey the container and note its data. */
  t.noteData = () => {
    const { changes } = t.jarvis.services.clusterJobs.siteOf(undefined)
    const name = 'monitoring-prometheus-1'
    const services = [{ kind: 'container', name, roots: [], files: [], packages: [] }]
    changes.surveyOf = () => ({ services })
    changes.versions.saveData('guest/103', {
      [name]: [{ at: 0, now: 0, loadedAt: 0, places: [], files: {} }],
    })
  }
  t.addCheck = async (vmid) => {
    const definition = { name: 'web', http: `http://${t.guest(vmid).net.ip}/`, guest: `${vmid}` }
    const timing = { everySeconds: 60, timeoutSeconds: 10 }
    t.jarvis.services.checks.add([{ definition: { ...definition, ...timing } }], 'test')
    await t.jarvis.services.sites.home.insides.look(`guest/${vmid}`)
    await t.jarvis.services.checks.runNow('web')
  }
  return t.jarvis
}
const snapshotsOf = (guest) =>
  guest.snapshots.filter(({ name }) => name.startsWith('jarvis-update'))
const stepOf = (jarvis, job, name) => jarvis.jobs.find(job).steps.find((s) => s.name === name)

updates.after.each(async (t) => {
  await t.jarvis?.close()
  t.jarvis = undefined
})

updates('plans are read as apt 3.0 prints them, and an unreadable line fails', () => {
  const plan = parsePlan(`Remv old [1.0-1]
Inst libc6:i386 [2.41-12] (2.41-12+deb13u1 Debian:13.2/stable [i386]) []
Inst new (1:2.0~rc1 localhost [all])
Conf new (1:2.0~rc1 localhost [all])`)
  assert.equal(pinsOf(plan), ['libc6:i386=2.41-12+deb13u1', 'new=1:2.0~rc1', 'old-'])
  assert.throws(() => parsePlan('Inst --purge (1 x [all])'), /cannot read/)
  assert.match(whyNoUpdate([{ name: 'base-files', from: '12.4+deb12u5', to: '13.8' }]), 'major')
  assert.not.ok(whyNoUpdate([{ name: 'proxmox-kernel-6.8.12-1-pve', from: '6.8.12-1' }]))
})

updates(
  'an update of Docker starts the containers that ran without a restart policy',
  async (t) => {
    const jarvis = await open(t)
    const { docker } = jarvis.lab.world
    const tunnel = docker.containers.find((one) => docker.stateOf(one).running && !one.crashes)
    tunnel.restart = 'no'
    publishPackage(t.guest(103), { name: 'docker-ce', version: '1.1' })
    const stopListening = jarvis.jobs.onChange(() => {
      if (!t.guest(103).data?.isUpdated) return
      stopListening()
      docker.stop(tunnel)
    })
    const job = await runJob(jarvis, 'guest_update', { vmids: [103] })
    assert.equal([job.state, docker.stateOf(tunnel).running], ['done', true], job.text)
  },
)

updates('with apk, nothing proves that a guest is up to date', async (t) => {
  const jarvis = await open(t)
  t.guest(300).data = { hasApk: true }
  const job = await runJob(jarvis, 'guest_update', { vmids: [300] })
  assert.match(job.text, 'has no update that Jarvis can install')
})

updates('a service that fails only at its restart is found, also with apk', async (t) => {
  const jarvis = await open(t)
  t.guest(302).data = { hasApk: true }
  publishService(t.guest(302), { failsAtRestart: true })
  const job = await runJob(jarvis, 'guest_update', { vmids: [302] })
  assert.match(job.text, /rolled back.*did not start again.*works again/)
})

updates('images are updated as on their card; a bad one is undone', async (t) => {
  const jarvis = await open(t)
  const args = { vmids: [103, 302], images: true }
  const plan = await t.plan('guest_update', args)
  assert.match(
    plan.listings[0].lines[0],
    /^prom\/prometheus:v3.6.0 sha256:\w{12} -> sha256:\w{12}$/,
  )
  assert.match(plan.checked[0], 'Left out: Docker does not run in 302')
  assert.match((await runJob(jarvis, 'guest_update', args)).text, 'is updated: 1 image.')
  assert.match((await approveCall(jarvis, 'guest_update', args)).text, 'found no newer image')
  t.noteData()
  jarvis.lab.scenarios.on('image-breaks', '103')
  assert.match((await runJob(jarvis, 'guest_update', args)).text, /old images.*works again/)
})

updates('guests go in turn; a broken one is rolled back and ends the job', async (t) => {
  const jarvis = await open(t)
  await t.addCheck(302)
  t.breaks(303)
  const args = { vmids: [302, 303, 103] }
  assert.match(
    (await t.plan('guest_update', args)).goes,
    'loses what any service of the guest has written',
  )
  const job = await runJob(jarvis, 'guest_update', args)
  assert.match(job.text, /303 .* rolled back .* homeassistant.service has failed.* works again/)
  assert.match(job.text, 'Not updated: 103')
  assert.equal(
    [302, 303, 103].map((vmid) => Boolean(t.guest(vmid).data?.isUpdated)),
    [true, false, false],
  )
  assert.equal([snapshotsOf(t.guest(302)).length, snapshotsOf(t.guest(303))], [1, []])
  assert.throws(() => jarvis.jobs.retry(job.id, alice), /has its result/)
})

updates('what failed before undoes nothing, and without a check the snapshot stays', async (t) => {
  const jarvis = await open(t)
  await t.addCheck(302)
  jarvis.lab.scenarios.on('unit-failed', '302')
  const job = await runJob(jarvis, 'guest_update', { vmids: [302] })
  assert.match(job.text, /is updated: 2 packages.*snapshot jarvis-update/)
  assert.is(snapshotsOf(t.guest(302)).length, 1)
})

updates('without snapshots it is backed up, and restored from that backup', async (t) => {
  const jarvis = await open(t)
  jarvis.lab.world.storage(t.guest(303).disk.storage).type = 'dir'
  t.breaks(303)
  const job = await runJob(jarvis, 'guest_update', { vmids: [303] })
  assert.match(job.text, /rolled back.*works again/)
  const restored = t.tasks(t.guest(303).node, 'vzrestore').map(({ id }) => id)
  assert.equal([restored.sort(), t.guest(303).data?.isUpdated], [['303', '980000'], undefined])

  t.guest(303).protection = true
  const refused = await approveCall(jarvis, 'guest_update', { vmids: [303] })
  assert.match(refused.text, /no snapshot, and a restore could not undo/)
})

updates('a VM is updated through its agent, which is silent after a rollback', async (t) => {
  const jarvis = await open(t)
  const vm = t.guest(103)
  vm.data = { agentAfterMs: Infinity }
  const { text } = await approveCall(jarvis, 'guest_update', { vmids: [103] })
  assert.match(text, 'cannot be read: The guest agent does not answer')

  vm.data = { agentAfterMs: 3000 }
  t.breaks(103)
  const bad = await runJob(jarvis, 'guest_update', { vmids: [103] })
  assert.match(bad.text, /rolled back.*docker.service has failed.*works again/)
  assert.equal([t.tasks(vm.node, 'qmrollback').length, snapshotsOf(vm)], [1, []])

  jarvis.lab.scenarios.off('update-breaks', '103')
  assert.match(
    (await runJob(jarvis, 'guest_update', { vmids: [103] })).text,
    'is updated: 3 packages',
  )
})

updates(
  'a VM that is rolled back from a backup keeps the disk that is passed through',
  async (t) => {
    const jarvis = await open(t)
    const [vm, scsi1] = [t.guest(103), '/dev/disk/by-id/ata-WDC_1,backup=0,size=4T']
    jarvis.lab.world.storage(vm.disk.storage).type = 'dir'
    vm.own = { scsi1 }
    Object.assign(vm.disk, { size: 2 ** 31, used: 2 ** 30 })
    t.breaks(103)
    assert.match((await runJob(jarvis, 'guest_update', { vmids: [103] })).text, 'works again')
    assert.is(vm.own.scsi1, scsi1)
  },
)

updates('a lock of dpkg is named, and nothing is changed', async (t) => {
  const jarvis = await open(t)
  t.guest(303).data = { isAptLocked: true }
  const job = await runJob(jarvis, 'guest_update', { vmids: [303] })
  assert.match(job.text, /is unchanged.*Could not get lock/)
  assert.equal(snapshotsOf(t.guest(303)), [])
})

updates('a rehearsal installs only in a copy, and the approval shows its result', async (t) => {
  const jarvis = await open(t)
  await t.addCheck(302)
  t.breaks(302)
  const args = { vmids: [302] }
  const bad = await runJob(jarvis, 'guest_update_rehearse', args)
  assert.match(bad.text, /would break 302.*AdGuardHome.service has failed/)
  assert.match((await t.plan('guest_update', args)).warnings[0], 'The rehearsal failed')

  jarvis.lab.scenarios.off('update-breaks', '302')
  assert.is((await runJob(jarvis, 'guest_update_rehearse', args)).state, 'done')
  assert.equal([t.guest(302).data?.isUpdated, t.guest(980_000)], [undefined, undefined])
  const { checked, listings } = await t.plan('guest_update', args)
  assert.match(checked[0], /^Rehearsed .* works with 2 packages/)
  assert.equal(listings[0].lines, ['libssl3t64 1.0 -> 1.1', 'openssl 1.0 -> 1.1'])

  publishPackage(t.guest(302), { name: 'openssl', version: '1.2' })
  const drifted = await runJob(jarvis, 'guest_update', args)
  assert.match(drifted.text, /unchanged: .*'1.1' for 'openssl' was not found/)
})

updates('after STOP and after each restart it goes on, with one rollback', async (t) => {
  let jarvis = await open(t)
  const { lab, folder } = jarvis
  t.breaks(303)
  const { job } = (await approveCall(jarvis, 'guest_update', { vmids: [303] })).data
  await until(() => t.guest(303).data?.isUpdated)
  const by = { by: 'alice', from: '', kind: 'person' }
  jarvis.stop.press(by)
  assert.is((await jarvis.jobs.ended(job)).state, 'cancelled')
  jarvis.stop.release(by)
  jarvis.jobs.retry(job, alice)
  for (const name of ['Install 303', 'Check after 303', 'Roll back 303', 'Result of 303']) {
    await until(() => stepOf(jarvis, job, name).state !== 'waiting')
    await jarvis.drop()
    jarvis = await open(t, { lab, folder })
    jarvis.jobs.recover()
  }
  assert.match((await jarvis.jobs.ended(job)).text, /rolled back.*works again/)
  assert.is(t.tasks(t.guest(303).node, 'vzrollback').length, 1)
})

updates('nodes go in turn, the own one last, and their guests come back', async (t) => {
  const jarvis = await open(t, { marks: { self: 'guest/103' } })
  const { world } = jarvis.lab
  const [own, other] = [t.guest(103).node, t.guest(303).node]
  setAilment(world.node(other), 'updates-waiting', true)
  const stays = world.guests.filter((g) => g.node === other && g.states.at(-1).status === 'running')
  for (const guest of stays) guest.onboot = false
  const job = await runJob(jarvis, 'node_update', { nodes: [own, other] })
  assert.is(job.state, 'done', job.text)
  assert.equal([...new Set(job.steps.map(({ phase }) => phase))], [other, own])
  assert.equal([world.node(other).runs.length - world.node(own).runs.length], [1])
  assert.ok(stays.every((guest) => guest.states.at(-1).status === 'running'))
  assert.equal([world.node(own).waiting, world.node(other).waiting], [[], []])
})

updates('the target of a migration does not change with the load of the nodes', async (t) => {
  const jarvis = await open(t)
  const { node, disk } = t.guest(303)
  jarvis.lab.world.storage(disk.storage).nodes = undefined
  setAilment(jarvis.lab.world.node(node), 'updates-waiting', true)
  const { nodes } = jarvis.services.clusterJobs.siteOf(undefined).proxmox
  const rows = await nodes.list()
  const movesIfIdle = async (idle) => {
    const free = (row) => (row.node === idle ? 9 : 8) * 2 ** 30
    nodes.list = async () =>
      rows.map((row) => ({ ...row, mem: Math.max(0, row.maxmem - free(row)) }))
    const { checked } = await t.plan('node_update', { nodes: [node], migrate: true })
    return checked.filter((line) => line.startsWith('303 migrates'))
  }
  const moves = await movesIfIdle('Home')
  assert.is(moves.length, 1)
  assert.equal(await movesIfIdle('pve'), moves)
})

updates('a node is refused if Proxmox, its release or quorum would go', async (t) => {
  const jarvis = await open(t)
  const { world, scenarios } = jarvis.lab
  const refusal = async () => (await approveCall(jarvis, 'node_update', { nodes: ['agent1'] })).text
  world.node('agent1').waiting = [{ name: 'proxmox-ve', from: '9.0.0' }]
  assert.match(await refusal(), 'would remove proxmox-ve')
  world.node('agent1').waiting = [{ name: 'pve-manager', from: '8.4.1', to: '9.0.3' }]
  assert.match(await refusal(), 'major release')
  setAilment(world.node('agent1'), 'updates-waiting', true)
  scenarios.on('node-down', 'agent')
  await until(() => jarvis.cluster.node('agent').reach === 'offline')
  assert.match(await refusal(), 'would lose quorum')
})

updates('a look that meets the lock of another one is repeated', async (t) => {
  const site = (await open(t)).services.clusterJobs.siteOf(undefined)
  let looks = 0
  const exec = (...args) => (looks++ === 0 ? Promise.resolve({ code: 75 }) : site.ssh.exec(...args))
  const step = { signal: new AbortController().signal }
  const { ports } = await readHealth({ ...site, ssh: { exec } }, step, t.guest(303))
  assert.ok(ports.includes(8123))
})

updates('a VM that has just been started gets longer to work again', async (t) => {
  const site = (await open(t)).services.clusterJobs.siteOf(undefined)
  const step = { signal: new AbortController().signal, report() {} }
  const ref = t.guest(103)
  const health = await readHealth(site, step, ref)
  const call = buildAgentCall(103, 'exec', { timeoutMs: minutes(1) })
  const answer = await site.ssh.exec(ref.node, [...call, LOOK, 'jarvis-look'])
  const clock = fakeClock()
  const upAt = clock.now() + minutes(4)
  const silent = { code: SILENT, stdout: '', stderr: '' }
  const booting = {
    clock,
    cluster: { guest() {} },
    checksOf: () => [],
    allChecks: () => [],
    ssh: { exec: async () => (clock.now() < upAt ? silent : answer) },
    proxmox: { guests: { status: async () => ({ status: 'running' }) } },
  }
  const found = awaitVerdict(booting, step, ref, health, { hasBooted: true }).catch(
    (error) => error,
  )
  await clock.advance(minutes(5))
  assert.equal(await found, { is: 'works' })
})

updates('the chat takes an update as an order', async (t) => {
  const snapshot = (await open(t)).cluster.snapshot()
  assert.equal(
    ['update homeassistant', 'aktualisiere agent1'].map((text) => readOrder(text, snapshot).call),
    [
      { tool: 'guest_update', args: { vmids: [303] } },
      { tool: 'node_update', args: { nodes: ['agent1'] } },
    ],
  )
})

updates(
  'the guest of Jarvis gets images, goes back to the old ones, and is never stopped',
  async (t) => {
    const jarvis = await open(t, { marks: { self: 'guest/103' } })
    const args = { vmids: [103], images: true }
    assert.match(
      (await t.plan('guest_update', args)).goes,
      /does not bring back data.*open 103 in Proxmox/,
    )
    assert.match((await approveCall(jarvis, 'guest_update', { vmids: [103] })).text, 'Forbidden')
    assert.is((await runJob(jarvis, 'guest_update', args)).state, 'done')
    const { images } = t.guest(103).data
    t.noteData()
    jarvis.lab.scenarios.on('image-breaks', '103')
    const { text } = await runJob(jarvis, 'guest_update', args)
    assert.match(text, /runs its old images again.*It works again/)
    assert.equal(t.guest(103).data.images, images)
    assert.match(text, snapshotsOf(t.guest(103)).at(-1).name)
    assert.equal(t.tasks(t.guest(103).node, 'qmrollback'), [])
  },
)

updates.run()
