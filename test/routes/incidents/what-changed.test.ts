/** Changes of guests and nodes in the first alert, and their ways back, through the whole server. */

import * as assert from 'uvu/assert'
import { applyConfig, configOf } from '../../../lab/proxmox/endpoints/guests.ts'
import { insideOf } from '../../../lab/world/insides.ts'
import { kernelOf } from '../../../lab/world/kernels.ts'
import { minutes, seconds } from '../../../lib/base/clock.ts'
import { person } from '../../support/actions.ts'
import { openChecked } from '../../support/checked-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('what has changed around a service')

const openWith = async (names, options = {}) => {
  const checked = await openChecked(open, names, { level: 1, ...options })
  const { stage } = checked
  const guest = stage.world.guest(302)
  return {
    ...checked,
    guest,
    down: () => stage.incidents.problems().find(({ failedStart }) => failedStart),
    set: (values) => applyConfig(guest, values, stage.random),
    async inProxmox(verb, ...args) {
      const { node, kind, vmid } = guest
      await stage.proxmox.guests[verb]({ node, kind, vmid }, ...args)
      await stage.pass(seconds(40))
    },
  }
}

test('any setting since the last good start is a suspect, and only a named one the cause', async () => {
  const { guest, set, inProxmox, down, alerts, until } = await openWith([])
  await inProxmox('stop')
  set({ cores: '3' })
  await inProxmox('start')
  await inProxmox('stop')
  set({ memory: '16', tags: 'new' })
  guest.disk.damaged = true
  await inProxmox('start')
  await until(() => alerts().length > 0)
  const suspects = () => down().outage.suspects.map(({ subject, isCause }) => [subject, isCause])
  assert.equal(suspects(), [['memory', false]])
  assert.match(alerts()[0].text, 'This change may be the cause: its setting memory')
  assert.is(down().step.button.runbook, 'revert-change')

  set({ net0: configOf(guest).net0.replace('vmbr0', 'vmbr9'), cores: '2' })
  await inProxmox('start')
  assert.equal(suspects(), [['net0', true]])
})

test('the first alert of a service names the setting that has cut it off', async () => {
  const { stage, guest, set, alerts, until } = await openWith(['adguard'])
  await stage.pass(minutes(1))
  set({ net0: `${configOf(guest).net0},tag=30` })
  insideOf(guest).firewall = 'outside'
  await until(() => alerts().length > 0)
  assert.match(alerts()[0].text, 'tag=30')
})

test('the snapshot from before a change comes before a reboot, and a restore warns of it', async () => {
  const { stage, guest, set, inProxmox, step, until } = await openWith(['adguard'], { level: 4 })
  set({ net0: configOf(guest).net0 })
  await inProxmox('snapshot', { name: 'before' })
  guest.own = { ...guest.own, features: 'fuse=1' }
  await inProxmox('snapshot', { name: 'after' })
  guest.data = { isServiceBroken: true }
  await inProxmox('reboot')
  // After a boot, a service may only be waiting for another one, so its start stays the main button.
  await until(() => step()?.otherButton?.runbook === 'roll-back-snapshot')
  await stage.skip(minutes(31))
  await until(() => step()?.button?.runbook === 'roll-back-snapshot', minutes(10))
  assert.match(step().button.text, /^Roll back to the snapshot before \(loses \d+.min/)
  const restore = { tool: 'guest_restore_over', args: { vmid: 302 }, caller: person }
  assert.match((await stage.tools.dryRun(restore)).plan.warnings[0], 'would lose less')
})

test('a start that fails on a new kernel names it, and the next one says why', async () => {
  const { stage, alice, down, alerts, until } = await openWith([], { probes: ['kernel'] })
  await stage.cluster.readNow('kernel')
  await stage.pass(minutes(1))
  const node = stage.world.node('agent1')
  node.badKernel = '6.17.9-1-pve'
  kernelOf(node).installed = node.badKernel
  await stage.proxmox.nodes.power('agent1', 'reboot')
  const alert = () => alerts().find(({ subject }) => subject.includes('did not start'))
  await until(alert, minutes(20))
  assert.match(alert().text, 'the kernel on agent1 went from 6.17.4-1-pve to 6.17.9-1-pve')
  assert.is(down().step.otherButton.runbook, 'boot-former-kernel')
  const line = 'kernel 6.17.4-1-pve → 6.17.9-1-pve'
  for (const path of ['/nodes/agent1', `/incidents/${down().incident}`])
    assert.ok((await alice.read(path)).includes(line), path)
  const list = (args) => stage.tools.call({ tool: 'change_list', args, caller: person })
  assert.match((await list({ node: 'agent1' })).text, line)
  for (const args of [{}, { node: 'agent1', vmid: 302 }, { node: 'none' }])
    assert.ok((await list(args)).error)
  await alice.post(down().step.button.path)
  await until(() => down()?.evidence.some(({ value }) => value.includes('unknown filesystem')))

  const args = { node: 'agent1', kernel: '5.0.1-pve' }
  assert.match(
    (await stage.tools.call({ tool: 'node_reboot', args, caller: person })).text,
    'is not installed',
  )
})

test.run()
