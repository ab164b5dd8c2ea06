/** Cures: each ends the fault that it is for, and refuses while there is nothing to mend. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Ailment } from '../../../lab/world/ailments.ts'
import { systemClock } from '../../../lib/base/clock.ts'
import { messageOf } from '../../../lib/base/errors.ts'
import { LIMITS } from '../../../lib/safety/limits.ts'
import { certificateRestore } from '../../../lib/tools/cures/certificates.ts'
import type { ActionTool, ToolContext } from '../../../lib/tools/define-tool.ts'
import { toolNamed } from '../../../lib/tools/registry.ts'
import { call, callAllowed, person } from '../../support/actions.ts'
import { openTestJarvis, type TestJarvis } from '../../support/test-jarvis.ts'
import { until } from '../../support/until.ts'

const cures = suite<{ jarvis: TestJarvis }>('cures')
cures.before(async (t) => {
  const limits = { ...LIMITS, yellowPerNode: 99, redPerNode: 99, perTarget: 99 }
  t.jarvis = await openTestJarvis({ probes: 'all', ssh: true, safety: { level: 4, limits } })
})
cures.after(({ jarvis }) => jarvis.close())

const onNode: [ailment: Ailment, tool: string, args: Record<string, unknown>][] = [
  ['log-large', 'journal_trim', {}],
  ['clock-wrong', 'time_sync', {}],
  ['service-failed', 'service_start', { service: 'smbd' }],
  ['certificate-old', 'certificate_restore', {}],
  ['key-unreadable', 'certificate_restore', { broken: 'uploaded' }],
  ['replication-fails', 'replication_run', { job: '303-0' }],
  ['card-hangs', 'offload_off', { card: 'eno1' }],
  ['docker-blocks', 'bridge_allow', {}],
  ['ports-loose', 'bridge_attach', {}],
  ['usb-hidden', 'usb_reset', { port: '2-1' }],
  ['share-silent', 'share_release', { path: '/mnt/share' }],
]

for (const [ailment, tool, more] of onNode)
  cures(`${tool} ends the fault ${ailment}, and does nothing without it`, async ({ jarvis }) => {
    const node = ailment === 'key-unreadable' ? 'agent' : 'agent1'
    const args = { node, ...more }
    jarvis.lab.scenarios.on('node-ails', `${node}/${ailment}`)
    const done = await callAllowed(jarvis, tool, args)
    assert.is(done.state, 'done', done.text)
    const holds = jarvis.lab.scenarios.list().find((s) => s.name === 'node-ails')
    assert.not.match(JSON.stringify(holds?.on ?? []), ailment)
    const again = await jarvis.tools.call({ tool, args, caller: person })
    assert.is(again.state, 'refused', again.text)
    assert.match(again.text, 'Nothing to repair')
  })

cures('a lock is removed only when no task works on the guest', async ({ jarvis }) => {
  const { world, scenarios } = jarvis.lab
  scenarios.on('stale-lock', '303')
  const openConsole = { node: 'agent1', type: 'vncproxy', id: '303', authid: 'root@pam' }
  jarvis.lab.tasks.start({ ...openConsole, run: ({ take }) => take(3_600_000) })
  await until(() => {
    void jarvis.cluster.refresh()
    return jarvis.cluster.snapshot().tasks.some((t) => t.type === 'vncproxy')
  })
  const upid = jarvis.proxmox.guests.backup(
    { node: 'agent1', kind: 'lxc', vmid: 302 },
    { storage: 'cluster-backup' },
  )
  const done = await callAllowed(jarvis, 'guest_unlock', { vmid: 303 })
  assert.is(done.state, 'done', done.text)
  assert.is(world.guest(303)?.lock, undefined)
  await (await upid).outcome
  const again = await jarvis.tools.call({
    tool: 'guest_unlock',
    args: { vmid: 303 },
    caller: person,
  })
  assert.match(again.text, 'is not locked')
})

cures('a frozen machine runs on once its storage has room', async ({ jarvis }) => {
  jarvis.lab.scenarios.on('guest-halted', '103/io-error')
  const done = await callAllowed(jarvis, 'guest_resume', { vmid: 103 })
  assert.is(done.state, 'done', done.text)
})

cures('a machine is reset without an approval after a kernel panic', async ({ jarvis }) => {
  assert.is((await call(jarvis, 'guest_reset', { vmid: 103 })).state, 'needs-approval')
  jarvis.lab.scenarios.on('guest-halted', '103/guest-panicked')
  const asked = await call(jarvis, 'guest_reset', { vmid: 103 }, { as: person })
  assert.is(asked.state, 'done', asked.text)
  assert.equal(
    jarvis.writes.slice(-2).map((write) => write.split('/').at(-1)),
    ['reset', 'resume'],
  )
})

cures('a machine that QEMU has halted is reset without an approval', async ({ jarvis }) => {
  jarvis.lab.scenarios.on('guest-halted', '103/internal-error')
  const asked = await call(jarvis, 'guest_reset', { vmid: 103 }, { as: person })
  assert.is(asked.state, 'done', asked.text)
})

cures('memory and disk grow with an approval', async ({ jarvis }) => {
  const guest = jarvis.lab.world.guest(303)!
  const { memory, disk } = guest
  const size = disk.size
  for (const tool of ['guest_memory_raise', 'guest_disk_grow']) {
    const done = await callAllowed(jarvis, tool, { vmid: 303 })
    assert.is(done.state, 'done', done.text)
  }
  assert.ok(guest.memory >= memory * 1.5, String(guest.memory))
  assert.ok(guest.disk.size > size)
})

cures('a check without an answer does not count as a broken key', async ({ jarvis }) => {
  const ssh = {
    host: (name: string) => ({ name }),
    exec: async () => ({ code: null, stdout: '', stderr: '', lost: true }),
  }
  const context = {
    ssh,
    clock: systemClock,
    snapshot: () => jarvis.cluster.snapshot(),
  } as unknown as ToolContext
  const outcome = await certificateRestore
    .prepare(context, { node: 'pve', broken: 'uploaded' })
    .catch((error) => error)
  assert.is(outcome.kind, 'unreachable')
})

cures(
  'without the key or token that it needs, a tool says so before it reads anything',
  async () => {
    const context = { hasRole: () => false, clock: systemClock } as unknown as ToolContext
    const needs = {
      SSH: ['guest_memory_raise', 'guest_disk_grow', 'replication_run'],
      'role operate': [
        'start',
        'shutdown',
        'reboot',
        'stop',
        'snapshot',
        'rollback',
        'backup',
        'migrate',
        'resume',
        'reset',
      ].map((verb) => `guest_${verb}`),
    }
    for (const [what, names] of Object.entries(needs))
      for (const name of names) {
        const tool = toolNamed(name) as ActionTool
        assert.match(await tool.prepare(context, { vmid: 303 }).then(String, messageOf), what, name)
      }
  },
)

cures('a masked service starts only after an approval', async ({ jarvis }) => {
  const cron = jarvis.lab.world.node('Home')!.services.find(({ name }) => name === 'cron')!
  const request = { tool: 'service_start', args: { node: 'Home', service: 'cron' }, caller: person }
  cron.running = false
  assert.is((await jarvis.tools.dryRun(request)).verdict.tier, 'YELLOW')
  cron.isMasked = true
  assert.is((await jarvis.tools.dryRun(request)).verdict.tier, 'RED')
  assert.is((await callAllowed(jarvis, request.tool, request.args)).state, 'done')
})

cures.run()
