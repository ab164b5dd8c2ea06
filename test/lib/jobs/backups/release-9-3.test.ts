/** Restores under Proxmox VE 9.3: identities of guests, rules for VMIDs, and what a backup is blamed for. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { callAsRoot } from '../../../../lab/proxmox/as-root.ts'
import { minutes } from '../../../../lib/base/clock.ts'
import { AppError } from '../../../../lib/base/errors.ts'
import { blameBackup } from '../../../../lib/jobs/backups/blame.ts'
import {
  createContainerStarter,
  listRunningContainers,
} from '../../../../lib/jobs/backups/copies/containers.ts'
import { tryOut } from '../../../../lib/jobs/backups/copies/try-out.ts'
import { deleteOwnGuest } from '../../../../lib/jobs/steps/destroy.ts'
import { changedKeys, fingerprintOf, seeGuest } from '../../../../lib/jobs/steps/guest-mark.ts'
import { approveCall, runJob } from '../../../support/run-job.ts'
import { openTestJarvis } from '../../../support/test-jarvis.ts'

const test = suite('restores under 9.3')
const OTHER = { uid: 'a'.repeat(20), rtime: 1 }

test.before.each(async (t) => {
  t.jarvis = await openTestJarvis({ ssh: true, inside: true })
  t.world = t.jarvis.lab.world
  t.site = t.jarvis.services.clusterJobs.siteOf(undefined)
  t.vm = t.world.guest(103)
  t.ref = { node: t.vm.node, kind: 'qemu', vmid: 103 }
  Object.assign(t.vm.disk, { size: 2 ** 31, used: 2 ** 30 })
  t.backUp = async () => {
    const { data } = await approveCall(t.jarvis, 'guest_backup', { vmid: 103 })
    const made = t.world.storages.flatMap((s) => s.volumes).find((v) => v.volid === data.volid)
    // The present state may be saved within the same second, and would get the same name.
    made.volid = made.volid.replace(/-\d{4}_/, '-2020_')
    return made
  }
  t.testBackup = async (vmid = 302) => {
    await runJob(t.jarvis, 'backup_test', { vmid })
    return t.jarvis.services.records.tests.of(undefined, vmid)[0]
  }
  t.started = []
  const { become } = t.world
  t.world.become = (guest, status, ...rest) => {
    if (status === 'running') t.started.push(guest.vmid)
    if (t.readsPerSecond) guest.load = { ...guest.load, in: t.readsPerSecond * 3 }
    return become(guest, status, ...rest)
  }
  t.readsPerSecond = 0
})
test.after.each((t) => t.jarvis.close())

test('a first uid is no change, but another is', async (t) => {
  const before = await seeGuest(t.site, t.ref)
  await t.backUp()
  const after = await seeGuest(t.site, t.ref)
  assert.equal([before.mark.uid, after.mark.uid], [undefined, t.vm.identity.uid])
  assert.is(fingerprintOf(after), fingerprintOf(before))
  assert.equal(changedKeys(before.mark, after.mark), [])
  t.vm.identity = OTHER
  assert.equal(changedKeys(after.mark, (await seeGuest(t.site, t.ref)).mark), ['meta'])
})

test('the uid decides whose a backup is, whatever the MAC addresses say', async (t) => {
  const { volid, saved } = await t.backUp()
  saved.net.hwaddr = 'BC:24:11:AA:AA:AA'
  assert.is((await t.testBackup(103)).outcome, 'passed')
  saved.net.hwaddr = t.vm.net.hwaddr
  t.vm.identity = OTHER
  const { text } = await approveCall(t.jarvis, 'guest_restore_over', { vmid: 103, backup: volid })
  assert.match(text, 'of another guest')
})

test('an empty VM takes the backup of its pending uid, and no other', async (t) => {
  const { volid: backup, saved } = await t.backUp()
  t.world.become(t.vm, 'stopped')
  Object.assign(t.vm, { isEmpty: true, identity: OTHER })
  const refused = await approveCall(t.jarvis, 'guest_restore_over', { vmid: 103, backup })
  assert.match(refused.text, 'of another guest')
  const forced = { vmid: '103', archive: backup, force: '1' }
  const said = await callAsRoot(t.world, 'POST', `/nodes/${t.vm.node}/qemu`, forced).catch(String)
  assert.match(said, 'backup belongs to another guest', 'Proxmox would refuse it too')
  t.vm.pendingUid = saved.identity.uid
  const job = await runJob(t.jarvis, 'guest_restore_over', { vmid: 103, backup })
  assert.is(job.state, 'done', job.text)
  assert.is(t.vm.identity.uid, saved.identity.uid)
})

test('what a killed restore leaves is deleted, although it has a uid', async (t) => {
  t.world.become(t.vm, 'stopped')
  const remnant = { lock: 'create', meta: `rtime=1,uid=${OTHER.uid}`, digest: '0' }
  const proxmox = { ...t.site.proxmox, get: async () => remnant }
  await deleteOwnGuest({ ...t.site, proxmox }, { ...t.ref, asRoot: true })
  assert.not.ok(t.world.guest(103))
})

test('copies share the top of an enforced range, and never reuse a unique VMID', async (t) => {
  const { options } = t.world.datacenter
  for (const rules of [
    { upper: 1000, enforce: 1 },
    { lower: 500, enforce: 1, unique: 1 },
  ]) {
    options['next-id'] = rules
    await t.testBackup()
    await t.testBackup()
  }
  assert.equal(t.started, [999, 999, 500, 501])
  options['next-id'] = { lower: 302, upper: 304, enforce: 1 }
  const { outcome, text } = await t.testBackup()
  assert.equal([outcome, text], ['not-run', 'No VMID from 302 to 303 is free for the copy.'])
})

test('a guest that gets the number of a former copy is not taken for one', async (t) => {
  const { clusterJobs, records } = t.jarvis.services
  const copy = { ...t.ref, job: 1, slot: '', marker: 'gone', asRoot: false }
  records.copies.add(copy)
  records.copies.setRemoved(copy, t.jarvis.clock.now() - minutes(6))
  await clusterJobs.removeLeftovers()
  assert.not.ok(records.copies.has(undefined, 103))
})

test('a deleted guest gets a new VMID if its old one may not be used again', async (t) => {
  await t.backUp()
  t.world.remove(t.vm)
  t.world.datacenter.options['next-id'] = { lower: 500, enforce: 1, unique: 1 }
  const job = await runJob(t.jarvis, 'guest_restore', { vmid: 103 })
  assert.is(job.state, 'done', job.text)
  assert.is(t.world.guest(500).identity.uid, t.vm.identity.uid)
})

test('only damage in the archive is blamed on a backup', () => {
  const isBlamed = (said) => {
    try {
      blameBackup(new AppError('failed', `Proxmox says: ${said}`))
    } catch ({ code }) {
      return code === 'bad-backup'
    }
  }
  // GNU tar, zstd and gzip have printed these for cut and changed files.
  const damage = [
    '/*stdin*\\ : Read error (39) : premature end',
    "/*stdin*\\ : Decoding error (36) : Restored data doesn't match checksum",
    'gzip: stdin: invalid compressed data--crc error',
    'tar: This does not look like a tar archive',
  ]
  const others = ['guest ID 500 was used before', 'a command failed: exit code 2', 'out of memory']
  assert.equal([...damage, ...others].filter(isBlamed), damage)
})

test('a copy that boots slowly is waited for, and one that is too slow gets no verdict', async (t) => {
  const { saved } = await t.backUp()
  t.readsPerSecond = 2 ** 20
  saved.data = { agentAfterMs: minutes(8) }
  assert.is((await t.testBackup(103)).outcome, 'passed')
  saved.data = { agentAfterMs: Infinity }
  const { outcome, text } = await t.testBackup(103)
  assert.is(outcome, 'not-run')
  assert.match(text, 'still starting after 30 minutes')
})

// The lab has Docker in one VM only, which therefore plays the copy too.
test('a container without a restart policy is started if it runs in the original', async (t) => {
  const { signal } = new AbortController()
  const step = { signal, report() {}, log() {} }
  const running = () => listRunningContainers(t.site, t.ref, signal)
  const tryWith = (containers) => tryOut(t.site, step, t.ref, [], { ref: t.ref, containers })
  const before = await running()
  await tryWith(before)
  assert.equal(await running(), before)
  await tryWith([...before, 'old-import', 'monitoring-grafana-1'])
  assert.equal((await running()).toSorted(), [...before, 'old-import'].toSorted())
})

test('without its original, a copy starts the containers that ran during the backup', async (t) => {
  const exited = (name, end) => ({ name, state: 'exited', end })
  const containers = [
    exited('uptime-kuma', { wasCutOff: true }),
    exited('old-import', { wasCutOff: false }),
    exited('monitoring-grafana-1', { wasCutOff: true, hasPolicy: true }),
  ]
  const start = createContainerStarter(t.site.ssh, t.ref, undefined, new AbortController().signal)
  assert.equal([await start({ containers }), await start({ containers })], [['uptime-kuma'], []])
})

test.run()
