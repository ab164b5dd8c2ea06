/**
 * The seconds after the cluster has lost its majority: Proxmox still reports quorum, and a deletion
 * destroys the disk before it fails. Nothing that frees a disk may run then, whatever was approved.
 */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { NOTICED_AFTER } from '../../../lab/world/membership.ts'
import { sleep } from '../../../lib/base/clock.ts'
import { call, person } from '../../support/actions.ts'
import { alice } from '../../support/cast.ts'
import { scenario } from '../../support/scenario.ts'
import { type Given, openTestJarvis, type TestJarvis } from '../../support/test-jarvis.ts'
import { until } from '../../support/until.ts'

const lost = suite<{ jarvis: TestJarvis }>('deletion after a power cut')
lost.after.each((t) => t.jarvis?.close())

/** Three of four nodes are up, so that one more power cut costs the majority. */
const open = async (t: { jarvis: TestJarvis }, given: Given = {}) => {
  const jarvis = await openTestJarvis({ probes: 'all', destroy: true, ...given })
  t.jarvis = jarvis
  jarvis.lab.world.become(disk(jarvis).guest, 'stopped')
  jarvis.lab.scenarios.on('node-down', 'agent', { settled: true })
  await jarvis.cluster.refresh()
  return jarvis
}
const disk = ({ lab }: TestJarvis) => {
  const guest = lab.world.guest(302)!
  return { guest, isThere: () => !guest.disk.destroyed }
}
const reportsQuorum = async ({ proxmox }: TestJarvis) =>
  (await proxmox.cluster.status()).cluster?.quorate

/** The other nodes do not detect it, however long the test takes. */
const cutPower = ({ lab: { world } }: TestJarvis) => {
  const node = world.node('agent1')!
  world.lose(node)
  Object.defineProperty(node.runs.at(-1)!, 'to', { get: () => world.now() - 1000 })
}

/** Opens the card of a request; the returned function confirms it. */
const arm = async ({ tools }: TestJarvis, id: number, typed?: string) => {
  const { approval, nonce } = await tools.open(id, { account: alice.name, session: 'desk' })
  return () =>
    tools.confirm(id, { caller: person, session: 'desk' }, { nonce, hash: approval.hash, typed })
}

lost('what Proxmox reports does not protect the disk', async (t) => {
  const jarvis = await open(t)
  jarvis.lab.world.lose(jarvis.lab.world.node('agent1')!)
  assert.is(await reportsQuorum(jarvis), true)
  await jarvis.proxmox.delete('/nodes/pve/lxc/302', { purge: true }, { role: 'destroy' })
  await until(() => !disk(jarvis).isThere())
  assert.is(disk(jarvis).isThere(), false)
})

lost('an approved deletion is refused, also if its card was open before', async (t) => {
  const jarvis = await open(t)
  const { approval } = await call(jarvis, 'guest_delete', { vmid: 302 })
  const confirm = await arm(jarvis, approval!.id, '302')
  cutPower(jarvis)
  const { state, text, error } = await confirm()
  assert.ok(disk(jarvis).isThere(), 'the disk is destroyed')
  assert.is(await reportsQuorum(jarvis), true, 'the cluster has not noticed yet')
  assert.is(state, 'failed', text)
  assert.match(text, /agent1 does not answer/)
  assert.match(text, /Nothing was changed\. .*302 adguard still exists and is stopped/)
  assert.match(error?.next ?? '', /Wait/)
  assert.is(jarvis.writes.filter((w) => w.startsWith('DELETE')).length, 0)
})

lost('so are a rollback and a command that destroys a guest', async (t) => {
  const jarvis = await open(t, { ssh: true })
  await call(jarvis, 'guest_snapshot', { vmid: 302, name: 'good' }, { as: person })
  const rollback = await call(jarvis, 'guest_rollback', {
    vmid: 302,
    snapshot: 'good',
    backUp: false,
  })
  const command = await call(jarvis, 'run_command', {
    node: 'pve',
    command: 'uptime && pct destroy 302',
  })
  const cards = [
    await arm(jarvis, rollback.approval!.id),
    await arm(jarvis, command.approval!.id, '302'),
  ]
  cutPower(jarvis)
  for (const confirm of cards) {
    const { state, text } = await confirm()
    assert.is(state, 'failed', text)
    assert.match(text, /agent1 does not answer/)
  }
  assert.ok(disk(jarvis).isThere())
  assert.is(jarvis.writes.filter((w) => w.includes('/rollback')).length, 0)
})

lost(
  'a deletion that failed halfway says which disks are gone, and so does the next card',
  async (t) => {
    const jarvis = await open(t)
    const { approval } = await call(jarvis, 'guest_delete', { vmid: 302 })
    const confirm = await arm(jarvis, approval!.id, '302')
    // The majority is lost after the check, while the disks are being deleted.
    const { guest } = disk(jarvis)
    Object.defineProperty(guest.disk, 'destroyed', {
      get: () => false,
      set() {
        Object.defineProperty(guest.disk, 'destroyed', { value: true, writable: true })
        const { world } = jarvis.lab
        world.lose(world.node('agent1')!, { at: world.now() - NOTICED_AFTER - 1 })
      },
    })
    const { state, text } = await confirm()
    assert.is(state, 'failed', text)
    assert.match(text, /Permission denied\. 302 adguard still exists and is stopped\./)
    assert.match(text, /these disks are gone: local-lvm:vm-302-disk-0/)
    const status = await call(jarvis, 'guest_status', { vmid: 302 })
    assert.match(status.text, 'These disks no longer exist: local-lvm:vm-302-disk-0')
    jarvis.lab.scenarios.off('node-down')
    for (const node of jarvis.lab.world.nodes) jarvis.lab.world.boot(node)
    await sleep(scenario.clock, 500)
    const { plan } = await jarvis.tools.dryRun({
      tool: 'guest_delete',
      args: { vmid: 302 },
      caller: person,
    })
    assert.match(plan?.goes ?? '', 'local-lvm:vm-302-disk-0 (already gone)')
  },
)

lost('with a majority, a deletion runs although a node is off', async (t) => {
  const jarvis = await open(t)
  const { approval } = await call(jarvis, 'guest_delete', { vmid: 302 })
  const { state, text } = await (await arm(jarvis, approval!.id, '302'))()
  assert.is(state, 'done', text)
  assert.is(jarvis.lab.world.guest(302), undefined)
})

lost.run()
