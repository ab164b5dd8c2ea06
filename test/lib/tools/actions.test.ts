/**
 * Rules for every action tool: without quorum nothing reaches the cluster, STOP ends a whole queue,
 * and interrupted actions are followed up after a restart.
 */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { checkShape } from '../../../lib/base/config/checks.ts'
import { toolNamed, tools } from '../../../lib/tools/registry.ts'
import { ARGS, addEnvironments } from '../../support/action-arguments.ts'
import { butler, call, person } from '../../support/actions.ts'
import { scenario } from '../../support/scenario.ts'
import {
  actionRow,
  type Given,
  openTestJarvis,
  type TestJarvis,
} from '../../support/test-jarvis.ts'
import { until } from '../../support/until.ts'

const LISTED_CURES =
  /^(guest_(update_(accept|revert)|version_release|unlock|resume|unit_restart|docker_\w+)|(offload|bridge)_persist|publish_context|change_revert|application_(restart|stop))$/

const acts = suite<{ jarvis: TestJarvis }>('action tools')
acts.after.each(async (t) => {
  await t.jarvis?.close()
  t.jarvis = undefined as never
})
const open = async (t: { jarvis: TestJarvis }, given: Given = {}) => {
  t.jarvis = await openTestJarvis({ probes: 'all', ...given })
  return t.jarvis
}

const acting = tools.filter((t) => t.kind === 'action' && !t.withoutQuorum).map((t) => t.name)

acts('without quorum every action is refused, and nothing reaches the cluster', async (t) => {
  const jarvis = await open(t, { ssh: true, destroy: true, operate: (lab) => lab.tokens.root })
  await addEnvironments(jarvis)
  const { guests } = jarvis.proxmox
  jarvis.lab.world.guest(303)!.ignoresShutdown = true
  const { upid } = await guests.shutdown(
    { node: 'agent1', kind: 'lxc', vmid: 303 },
    { seconds: 900 },
  )
  const web = { name: 'web', tcp: `${jarvis.lab.world.guest(302)!.net.ip}:80`, guest: '302' }
  jarvis.services.checks.add([{ definition: checkShape.parse(web) }], 'test')
  await jarvis.services.checks.runNow('web')
  await until(() => jarvis.inventory.isComplete())
  jarvis.services.sites.home.changes.versions.save('guest/302', [
    {
      kind: 'package',
      subject: 'app',
      id: 'app_1',
      label: '1',
      services: [],
      args: [],
      state: 'kept',
      bytes: 1,
      seenAt: 0,
    },
  ])
  const args = { ...ARGS, cancel_task: { upid } }
  assert.equal(
    Object.keys(args).sort(),
    [...acting].sort(),
    'each action needs a call in test/support/action-arguments.ts',
  )
  jarvis.lab.scenarios.on('no-quorum', 'Home,agent', { settled: true })
  await jarvis.cluster.refresh()
  const before = jarvis.writes.length
  for (const [tool, request] of Object.entries(args))
    for (const as of [person, { ...butler, scope: 'admin' }]) {
      const { state, error } = await call(jarvis, tool, request, { as })
      assert.is(state, 'refused', tool)
      // This one first says that no model is connected.
      if (tool === 'incident_model_fix') continue
      // A cure first says that there is nothing to mend.
      const isCure = toolNamed(tool)?.hidden || LISTED_CURES.test(tool)
      const rules = isCure ? ['quorum', 'state'] : ['quorum']
      assert.ok(rules.includes(error?.details?.rule ?? ''), `${tool}: ${error?.message}`)
    }
  assert.equal(jarvis.writes.slice(before), [])
  assert.equal(jarvis.safety.approvals.waiting(), [])
  assert.is(jarvis.db.first<{ n: number }>('select count(*) n from actions')?.n, 0)
})

acts('STOP in a queue of twenty: waiting actions never start', async (t) => {
  const jarvis = await open(t)
  const vmids = [303, 302, 300, 103]
  for (const vmid of vmids) jarvis.lab.world.guest(vmid)!.disk.used = 10 * 1024 ** 3
  const queue = (async () => {
    const results = []
    for (let n = 0; n < 20; n++)
      results.push(
        await call(
          jarvis,
          'guest_backup',
          { vmid: vmids[n % 4] },
          { as: person, patienceMs: 60_000 },
        ),
      )
    return results
  })()
  await until(() => actionRow(jarvis.db, 1)?.upid != null)
  jarvis.stop.press({ by: 'alice', from: '' })
  const results = await queue
  assert.equal(
    results.map((r) => r.error?.kind),
    Array.from({ length: 20 }, () => 'halted'),
  )
  assert.is(actionRow(jarvis.db, 1)?.state, 'stopped')
  assert.equal(
    jarvis.writes.map((w) => w.split(' ')[0]),
    ['POST', 'DELETE'],
    'one backup, and its cancelling',
  )
})

acts('a task whose name was lost is found again under our own token', async (t) => {
  const jarvis = await open(t)
  jarvis.db.exec(`create trigger no_upid before update of upid on actions
    begin select raise(abort, 'the power went'); end`)
  const asked = call(jarvis, 'service_restart', { node: 'agent1', service: 'cron' })
  await until(() => jarvis.writes.length > 0)
  await jarvis.proxmox.cluster.tasks()
  const { lab, folder } = jarvis
  await jarvis.drop()
  await asked.catch(() => undefined)
  t.jarvis = await openTestJarvis({ probes: 'all', lab, folder })
  t.jarvis.db.exec('drop trigger no_upid')
  await t.jarvis.tools.recover()
  const row = actionRow(t.jarvis.db, 1)
  assert.match(row?.upid ?? '', /^UPID:agent1:.*:srvrestart:cron:/)
  assert.is(row?.state, 'done', row?.text ?? '')
})

acts('a task that went on while nobody watched is followed to its end', async (t) => {
  const jarvis = await open(t)
  const asked = call(jarvis, 'guest_snapshot', { vmid: 303, name: 'good' })
  await until(() => actionRow(jarvis.db, 1)?.upid != null)
  const { lab, folder } = jarvis
  await jarvis.drop()
  await asked.catch(() => undefined)
  t.jarvis = await openTestJarvis({ probes: 'all', lab, folder })
  await t.jarvis.tools.recover()
  assert.is(actionRow(t.jarvis.db, 1)?.state, 'done')
  assert.match(actionRow(t.jarvis.db, 1)?.text ?? '', /has the snapshot good/)
})

/** A disk on nvme1 whose guest does not exist. */
const addStrayDisk = ({ lab }: TestJarvis) => {
  const stray = {
    volid: 'nvme1:vm-999-disk-0',
    content: 'images',
    format: 'raw',
    size: 4 * 1024 ** 3,
    at: scenario.clock.now(),
    vmid: 999,
  }
  lab.world.storage('nvme1')!.volumes.push(stray as never)
}

acts('a scan that may not list disks says so, and how to allow it', async (t) => {
  const jarvis = await open(t)
  addStrayDisk(jarvis)
  const { state, text, data } = await call(jarvis, 'storage_scan', { storage: 'nvme1' })
  assert.is(state, 'done', text)
  assert.equal([data?.orphans, data?.seesDisks], [[], false])
  assert.match(text, /no API token .* may see them \(VM\.Config\.Disk on \/vms\).* role destroy: /)
  assert.not.match(text, /No disks without a guest/)
  const backups = await call(jarvis, 'storage_scan', { storage: 'cluster-backup' })
  assert.match(backups.text, /No disks without a guest/, 'it holds no disks')
})

acts('a scan tells what is new and what belongs to nobody', async (t) => {
  const jarvis = await open(t, { destroy: true })
  addStrayDisk(jarvis)
  const done = await call(jarvis, 'storage_scan', { storage: 'nvme1' })
  assert.is(done.state, 'done', done.text)
  assert.equal([done.data?.orphans, done.data?.loose], [['nvme1:vm-999-disk-0'], []])
  assert.match(done.text, /nvme1 on agent1: \d disks?, 1 container disk; .* used\./)
  assert.match(done.text, /New in the last 24 hours: nvme1:vm-999-disk-0/)
  const local = await call(jarvis, 'storage_scan', { storage: 'local', node: 'Home' })
  assert.match(local.text, /local on Home: 1 ISO image, 1 template/)
  const far = await call(jarvis, 'storage_scan', { storage: 'nvme1', node: 'pve' }, { as: person })
  assert.match(far.error?.next ?? '', /agent1/)
  assert.equal(jarvis.writes, [])
})

acts.run()
