/** Actions on guests other than start and stop: what each does and reads back. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { addToHa } from '../../../lab/world/ha.ts'
import { call, callAllowed, person } from '../../support/actions.ts'
import { type Given, openTestJarvis, stateIn, type TestJarvis } from '../../support/test-jarvis.ts'
import { until } from '../../support/until.ts'

const actions = suite<{ jarvis: TestJarvis }>('actions on guests')
actions.after.each((t) => t.jarvis?.close())

const open = async (t: { jarvis: TestJarvis }, given: Given = {}) => {
  t.jarvis = await openTestJarvis({ probes: 'all', ...given })
  return t.jarvis
}
const guest = ({ lab }: TestJarvis, vmid: number) => lab.world.guest(vmid)!
const waiting = ({ safety }: TestJarvis) => safety.approvals.waiting()
const planOf = async (jarvis: TestJarvis, tool: string, args: unknown) =>
  (await jarvis.tools.dryRun({ tool, args, caller: person })).plan!

actions('a new snapshot is in the list afterwards; a name can be used only once', async (t) => {
  const jarvis = await open(t)
  const args = { vmid: 303, name: 'before-update', description: 'the\nnew release' }
  const done = await call(jarvis, 'guest_snapshot', args)
  assert.is(done.state, 'done', done.text)
  assert.match(done.text, /303 homeassistant has the snapshot before-update/)
  assert.is(done.data?.snapshot, 'before-update')
  assert.is(guest(jarvis, 303).snapshots[0]?.description, 'the new release\n')
  const again = await call(jarvis, 'guest_snapshot', args, { as: person })
  assert.match(again.text, /already has a snapshot before-update/)
})

actions('invalid snapshot names are refused', async (t) => {
  const jarvis = await open(t)
  for (const name of [
    'current',
    'x',
    '../../1',
    'a b',
    'a;reboot',
    '-rf',
    'a\nb',
    'ä1',
    'a'.repeat(41),
  ])
    for (const [tool, key] of [
      ['guest_snapshot', 'name'],
      ['guest_rollback', 'snapshot'],
    ] as const) {
      const { error } = await call(jarvis, tool, { vmid: 303, [key]: name })
      assert.is(error?.details?.rule, 'arguments', `${tool} ${name}`)
    }
  assert.equal(jarvis.writes, [])
})

actions('a rollback waits for approval, shows what is lost, and then runs', async (t) => {
  const jarvis = await open(t)
  await call(jarvis, 'guest_snapshot', { vmid: 303, name: 'good' })
  const plan = await planOf(jarvis, 'guest_rollback', {
    vmid: 303,
    snapshot: 'good',
    backUp: false,
  })
  assert.match(
    plan.goes!,
    /303 homeassistant loses all that it has written since 20.* UTC, \d+.s ago/,
  )
  assert.equal(plan.checked, [
    'ZFS snapshots that Proxmox does not list cannot be seen (Jarvis has no SSH), and a newer one prevents the rollback',
    'never backed up',
  ])
  const asked = await call(jarvis, 'guest_rollback', { vmid: 303, snapshot: 'good', backUp: false })
  assert.is(asked.state, 'needs-approval')
  const done = await callAllowed(jarvis, 'guest_rollback', {
    vmid: 303,
    snapshot: 'good',
    backUp: false,
  })
  assert.is(done.state, 'done', done.text)
  assert.match(done.text, /is back at the snapshot good and is running/)
  assert.is(stateIn(jarvis.lab, 303), 'running')
})

actions('a rollback with a backup says that the newer data stays there', async (t) => {
  const jarvis = await open(t)
  await call(jarvis, 'guest_snapshot', { vmid: 303, name: 'good' })
  const { summary, goes } = await planOf(jarvis, 'guest_rollback', { vmid: 303, snapshot: 'good' })
  assert.match(summary!, /^Jarvis first backs the guest up to \S+\. It then gets the disks/)
  assert.match(goes!, /^Only the new backup will hold what 303 homeassistant has written since/)
})

actions('an unknown snapshot is refused with the closest name', async (t) => {
  const jarvis = await open(t)
  const { error } = await call(jarvis, 'guest_rollback', { vmid: 100, snapshot: 'frish' })
  assert.equal([error?.kind, error?.next], ['not-found', 'Did you mean fresh?'])
  const plan = await planOf(jarvis, 'guest_rollback', { vmid: 100, snapshot: 'fresh' })
  assert.match(plan.checked![0]!, /Newer snapshots of 100 Ubuntu-Desktop: before-24-04/)
})

actions('a backup goes to the first storage with enough room', async (t) => {
  const jarvis = await open(t)
  const done = await call(jarvis, 'guest_backup', { vmid: 303 })
  assert.is(done.state, 'done', done.text)
  assert.match(String(done.data?.volid), /^cluster-backup:backup\/vzdump-lxc-303-/)
  const plan = await planOf(jarvis, 'guest_delete', { vmid: 303 }).catch((p) => p)
  assert.match(plan.message, /no API token that may delete/)
})

actions('the plan of a backup says that a running container may be frozen', async (t) => {
  const jarvis = await open(t)
  const stays = async (vmid: number) => (await planOf(jarvis, 'guest_backup', { vmid })).stays!
  assert.match(await stays(303), /cannot take snapshots, Proxmox freezes it/)
  assert.match(await stays(103), /^The guest keeps running; older/)
  assert.match(await stays(100), /^Older backups/)
})

actions('an impossible backup is refused before anything is sent', async (t) => {
  const jarvis = await open(t)
  const to = async (storage: string) => {
    const { error } = await call(jarvis, 'guest_backup', { vmid: 303, storage }, { as: person })
    return [error?.kind, error?.next]
  }
  assert.equal(await to('nvme1'), ['not-found', 'Backup storages: cluster-backup, local.'])
  jarvis.lab.scenarios.on('storage-full', 'cluster-backup')
  assert.is((await to('cluster-backup'))[0], 'conflict')
  assert.equal(jarvis.writes, [])
  const other = await call(jarvis, 'guest_backup', { vmid: 303 }, { as: person })
  assert.is(other.data?.storage, 'local', other.text)
})

const mayMoveDisks: Given = { operate: (lab) => lab.tokens.root }

actions(
  'the token of the set-up cannot migrate to another storage, and the plan says so',
  async (t) => {
    const jarvis = await open(t)
    const { state, text } = await call(jarvis, 'guest_migrate', { vmid: 303, target: 'pve' })
    assert.equal([state, jarvis.writes], ['refused', []])
    assert.match(text, 'the token ops@pve!operate needs VM.Config.Disk on /vms/303')
  },
)

actions('an action on a guest under HA ends with the task of HA', async (t) => {
  const jarvis = await open(t)
  addToHa(guest(jarvis, 303))
  for (const [tool, request, work] of [
    ['guest_shutdown', 'hastop', 'vzshutdown'],
    ['guest_start', 'hastart', 'vzstart'],
  ]) {
    const done = await callAllowed(jarvis, tool!, { vmid: 303 })
    assert.is(done.state, 'done', done.text)
    const [last, first] = jarvis.lab.tasks.on('agent1')
    assert.equal([first?.type, last?.type, last?.authid], [request, work, 'root@pam'])
  }
})

actions('a task of HA that fails is the failure of the action', async (t) => {
  const jarvis = await open(t)
  addToHa(guest(jarvis, 303))
  jarvis.lab.scenarios.on('task-fails', 'vzshutdown')
  const { state, text } = await callAllowed(jarvis, 'guest_shutdown', { vmid: 303 })
  assert.is(state, 'failed', text)
})

actions('HA migrates a container in three tasks, and never to another storage', async (t) => {
  const jarvis = await open(t, mayMoveDisks)
  addToHa(guest(jarvis, 303))
  const args = { vmid: 303, target: 'pve' }
  const { whyNot } = await jarvis.tools.dryRun({ tool: 'guest_migrate', args, caller: person })
  assert.match(whyNot ?? '', 'HA cannot move disks')
  Object.assign(guest(jarvis, 303).disk, {
    storage: 'local',
    volid: 'local:303/vm-303-disk-0.raw',
    used: 1,
  })
  const done = await callAllowed(jarvis, 'guest_migrate', args)
  assert.is(done.text, 'Migration done: 303 homeassistant is running on pve.')
})

actions('a snapshot whose task dies is called incomplete, and is no way back', async (t) => {
  const jarvis = await open(t)
  const taking = call(jarvis, 'guest_snapshot', { vmid: 303, name: 'before' })
  await until(() => guest(jarvis, 303).snapshots.length > 0)
  jarvis.lab.tasks.kill(jarvis.lab.tasks.on('agent1').find((task) => task.type === 'vzsnapshot')!)
  const { state, text } = await taking
  assert.is(state, 'failed')
  assert.match(text, 'is incomplete, and the guest is locked (snapshot)')
  assert.match(text, 'pct unlock 303; pct delsnapshot 303 before --force')
  const back = await call(
    jarvis,
    'guest_rollback',
    { vmid: 303, snapshot: 'before' },
    { as: person },
  )
  assert.match(back.text, 'The snapshot before of 303 homeassistant is incomplete.')
})

actions('a container migrates by a restart, and is found on its new node', async (t) => {
  const jarvis = await open(t, mayMoveDisks)
  const plan = await planOf(jarvis, 'guest_migrate', { vmid: 303, target: 'pve' })
  assert.match(plan.goes!, /shut down, moved and started again/)
  assert.match(plan.stays!, /to local-lvm/)
  const done = await call(jarvis, 'guest_migrate', { vmid: 303, target: 'pve' })
  assert.is(done.state, 'done', done.text)
  assert.equal([guest(jarvis, 303).node, stateIn(jarvis.lab, 303)], ['pve', 'running'])
  assert.match(done.text, /303 homeassistant is running on pve/)
})

actions('a virtual machine migrates live', async (t) => {
  const jarvis = await open(t, mayMoveDisks)
  const plan = await planOf(jarvis, 'guest_migrate', { vmid: 103, target: 'agent1' })
  assert.match(plan.goes!, /keeps running/)
  const done = await callAllowed(jarvis, 'guest_migrate', { vmid: 103, target: 'agent1' })
  assert.is(done.state, 'done', done.text)
  assert.is(guest(jarvis, 103).node, 'agent1')
})

actions('migration to the same, an unknown or an offline node is refused', async (t) => {
  const jarvis = await open(t)
  jarvis.lab.scenarios.on('node-down', 'agent', { settled: true })
  const to = async (target: string) =>
    (await call(jarvis, 'guest_migrate', { vmid: 303, target }, { as: person })).text
  assert.match(await to('agent1'), /is already on agent1/)
  assert.match(await to('pvee'), /no node pvee/)
  assert.match(await to('agent'), /agent is offline/)
  assert.equal(jarvis.writes, [])
})

actions('a hard stop needs approval', async (t) => {
  const jarvis = await open(t)
  assert.is((await call(jarvis, 'guest_stop', { vmid: 303 })).state, 'needs-approval')
  const done = await callAllowed(jarvis, 'guest_stop', { vmid: 303 })
  assert.is(done.state, 'done', done.text)
  assert.is(stateIn(jarvis.lab, 303), 'stopped')
})

actions('without a token for deleting, a delete is refused with the reason', async (t) => {
  const jarvis = await open(t)
  for (const as of [undefined, person]) {
    const { state, error } = await call(jarvis, 'guest_delete', { vmid: 100 }, { as: as! })
    assert.equal([state, error?.details?.rule], ['refused', 'role'])
    assert.match(error?.next ?? '', /role destroy: jarvis setup/)
  }
  assert.equal([jarvis.writes, waiting(jarvis)], [[], []])
})

actions(
  'a delete shows what is lost, needs the number typed, and then removes all of it',
  async (t) => {
    const jarvis = await open(t, { destroy: true })
    const plan = await planOf(jarvis, 'guest_delete', { vmid: 100 })
    assert.match(plan.goes!, /nvme1:vm-100-disk-0 \(64G\); 2 snapshots: fresh, before-24-04/)
    assert.match(plan.undo, /restore the backup cluster-backup:backup\/vzdump-qemu-100-/)
    assert.match(
      plan.checked![0]!,
      /^The only backup is \d.d old, on cluster-backup \(not verified\)$/,
    )
    assert.match(plan.stays!, /its backups \(1\)/)
    const { approval } = await call(jarvis, 'guest_delete', { vmid: 100 })
    for (const typed of [undefined, '', '10', '1000', 'Ubuntu-Desktop'])
      await callAllowed(jarvis, 'guest_delete', { vmid: 100 }, typed).then(
        (r) => assert.unreachable(r.text),
        (error) => assert.is(error.kind, 'invalid', error.message),
      )
    assert.equal(jarvis.writes, [])
    assert.is(waiting(jarvis)[0]?.id, approval?.id)
    const done = await callAllowed(jarvis, 'guest_delete', { vmid: 100 }, '100')
    assert.is(done.state, 'done', done.text)
    assert.match(done.text, /100 Ubuntu-Desktop is deleted, and its disks too/)
    assert.is(jarvis.lab.world.guest(100), undefined)
  },
)

actions(
  'a delete warns of missing backups, and is refused for running guests and what Jarvis depends on',
  async (t) => {
    const jarvis = await open(t, { destroy: true, marks: { self: 'guest/302' } })
    const plan = await planOf(jarvis, 'guest_delete', { vmid: 303 })
    assert.equal([plan.undo, plan.checked![0]], ['none: there is no backup', 'Never backed up'])
    const running = await call(jarvis, 'guest_delete', { vmid: 303 })
    assert.equal([running.error?.details?.rule], ['state'])
    const own = await call(jarvis, 'guest_delete', { vmid: 302 }, { as: person })
    assert.equal([own.error?.kind, own.error?.details?.rule], ['forbidden', 'protection'])
    assert.equal(jarvis.writes, [])
  },
)

actions('a guest that changed since the card was opened is not deleted', async (t) => {
  const jarvis = await open(t, { destroy: true })
  const { approval } = await call(jarvis, 'guest_delete', { vmid: 100 })
  const desk = { account: person.name, session: 'desk' }
  const card = await jarvis.tools.open(approval!.id, desk)
  await call(jarvis, 'guest_snapshot', { vmid: 100, name: 'precious' })
  const answer = { nonce: card.nonce, hash: card.approval.hash, typed: '100' }
  await jarvis.tools.confirm(approval!.id, { caller: person, session: 'desk' }, answer).then(
    () => assert.unreachable(),
    (error) => assert.is(error.kind, 'conflict'),
  )
  assert.ok(jarvis.lab.world.guest(100))
})

actions('a request to delete does not pass to a later guest with the same number', async (t) => {
  const jarvis = await open(t, { destroy: true })
  const { approval } = await call(jarvis, 'guest_delete', { vmid: 100 })
  jarvis.lab.world.guest(100)!.name = 'family-photos'
  const opened = await jarvis.tools.open(approval!.id, { account: 'alice', session: 'desk' })
  assert.is(jarvis.safety.approvals.find(approval!.id)?.state, 'void')
  assert.is(opened.approval.label, '100 family-photos')
})

actions.run()
