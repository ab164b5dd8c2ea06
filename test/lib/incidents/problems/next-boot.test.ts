/** An edit that would keep a node from coming back. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { INTERFACES } from '../../../../lab/ssh/probe-commands.ts'
import { systemOf } from '../../../../lab/world/insides.ts'
import type { BootReading } from '../../../../lib/cluster/boot/types.ts'
import { END } from '../../../../lib/cluster/probes/command.ts'
import { factProbes } from '../../../../lib/cluster/probes/fact-probes.ts'
import { findEditOfLine } from '../../../../lib/incidents/diagnosis/suspects/node-files.ts'
import { buildCauseGraph } from '../../../../lib/incidents/problems/causes/graph.ts'
import { linkSickNodes } from '../../../../lib/incidents/problems/causes/sick-nodes.ts'
import { lookForProblems } from '../../../../lib/incidents/problems/problems.ts'
import { kindInfo } from '../../../../lib/incidents/problems/registry.ts'
import { BOOT_FAULT } from '../../../../lib/incidents/problems/subjects/next-boot.ts'
import { revertNodeChange } from '../../../../lib/incidents/repairs/node.ts'
import { describeBoot } from '../../../../lib/jobs/updates/node-boot.ts'
import { probed, sceneOf } from '../../../support/incidents.ts'
import { jobSuite } from '../../../support/job-scene.ts'
import { calmEvening } from '../../../support/snapshots.ts'

const { test, open } = jobSuite('the next boot of a node')

test('no tool reboots a node with a fatal edit, and a card tells what is checked', async () => {
  const s = await open()
  const { plan } = await s.plan('node_reboot', { node: 'pve' })
  assert.match(plan.checked.join(), /no fault in .*fstab.*cannot check the boot loader/)
  const system = systemOf(s.world.node('pve'))
  const file = { text: INTERFACES.replace('eno1', 'eno7'), at: s.world.now() }
  system.data = { ...system.data, files: { '/etc/network/interfaces': file } }
  const named = /pve will not come back from its next boot.*eno7.*line 4 of/
  assert.match((await s.call('node_reboot', { node: 'pve' })).text, named)
  assert.match((await s.call('node_rolling_reboot', { nodes: ['pve'] })).text, named)
})

test.run()

const rules = suite('readings of the next boot')

const UNREAD: BootReading = {
  remarks: [{ is: 'gap', part: 'mounts', clause: 'its fstab' }],
  unread: ['mounts'],
  late: [],
  isInstalling: false,
}

rules('the alert of an only node that stays off names the fault of its boot checks', () => {
  const snapshot = calmEvening()
  snapshot.nodes.length = 1
  const failure = { kind: 'unreachable', text: 'No answer.', since: 1 }
  snapshot.parts.resources = { at: 1, limit: 1, failure }
  const evidence = [{ key: BOOT_FAULT, label: 'Fault', value: 'vmbr0 needs nic1' }]
  const openOn = (kind: string) => (kind === 'node.next-boot' ? [{ evidence }] : [])
  const { problems } = lookForProblems(sceneOf(snapshot, { openOn }))
  const lost = problems.find(({ kind }) => kind === 'cluster.unreachable')
  assert.is(lost.evidence[0].sentence, 'The boot checks had found that vmbr0 needs nic1.')
})

rules('a warning about the host name joins the incident of the boot that has failed', () => {
  const object = 'node/pve'
  const warning = { id: 'warning', kind: 'node.next-boot', object, detail: 'name' }
  const sick = { id: 'sick', kind: 'node.sick', object, cause: 'name' }
  const scene = sceneOf(calmEvening(), { openOn: () => [warning], sinceOf: () => 1 })
  assert.equal(
    buildCauseGraph([sick], linkSickNodes([sick], scene), scene).problems.map(({ id, partOf }) => [
      id,
      partOf,
    ]),
    [
      ['sick', undefined],
      ['warning', 'sick'],
    ],
  )
})

rules('no revert is offered for a node that is out of reach', () => {
  const snapshot = calmEvening()
  const [node] = snapshot.nodes
  const onNode = { node: node.name, changes: [1], path: '/etc/fstab' }
  const suspect = { changes: [1], kind: 'files', evidence: 'named', canRevert: true, onNode }
  const problem = { object: `node/${node.name}`, outage: { diagnoses: [], suspects: [suspect] } }
  assert.is(revertNodeChange.steps(problem, { snapshot }).length, 1)
  node.reach = 'unknown'
  assert.is(revertNodeChange.steps(problem, { snapshot }), undefined)
})

rules('a part that was not read blocks nothing, and is not called sound', () => {
  const { whyNot, hazards, facts } = describeBoot('pve', UNREAD)
  assert.equal([whyNot, hazards], [undefined, []])
  assert.not.match(facts[0], 'fstab')
  assert.match(facts[1], 'cannot check its fstab')
  const scene = sceneOf(calmEvening(), { probes: probed({ boot: UNREAD }) })
  const isSeen = (part: string) =>
    kindInfo('node.next-boot').rule.seesPart!(scene, 'node/pve', part)
  assert.equal(['mounts', 'name'].map(isSeen), [false, true])
})

rules('a missing initrd is not called fixed because packages are unconfigured too', () => {
  const remarks = ['packages', 'initrd'].map((part) => ({ is: 'fault', part, clause: '' }))
  const boot = { remarks, unread: [], late: [], isInstalling: false }
  const scene = sceneOf(calmEvening(), { probes: probed({ boot }) })
  const { rule } = kindInfo('node.next-boot')
  assert.equal([...new Set(rule.find(scene).map(({ detail }) => detail))], ['packages'])
  assert.not.ok(rule.seesPart!(scene, 'node/pve', 'initrd'))
})

rules('a part that was late ends no fault', () => {
  const boot = { remarks: [], unread: [], late: ['mounts'], isInstalling: false }
  const scene = sceneOf(calmEvening(), { probes: probed({ boot }) })
  const isSeen = (part: string) =>
    kindInfo('node.next-boot').rule.seesPart!(scene, 'node/pve', part)
  assert.equal(['mounts', 'name'].map(isSeen), [false, true])
})

rules('unconfigured packages are a problem only once dpkg has ended', () => {
  const findCause = (isInstalling: boolean) => {
    const boot = {
      remarks: [{ is: 'fault', part: 'packages', clause: '' }],
      unread: [],
      isInstalling,
    }
    return kindInfo('node.next-boot').rule.find(
      sceneOf(calmEvening(), { probes: probed({ boot }) }),
    )[0]?.cause
  }
  assert.equal([true, false].map(findCause), [undefined, 'dpkg'])
})

rules('an edit that is not applied is no lost card', async () => {
  const links = [
    { ifname: 'vmbr0', linkinfo: { info_kind: 'bridge' } },
    { ifname: 'nic0', master: 'vmbr0' },
  ]
  const probes = factProbes({
    health: {
      node: {
        bridgePorts: async () => ({ withoutPort: [{ bridge: 'vmbr0' }, { bridge: 'vmbr1' }] }),
      },
    },
    ssh: { exec: async () => ({ code: 0, stdout: `links ${JSON.stringify(links)}\n${END}` }) },
    store: (_topic, _node, _every, reading) => reading,
  })
  const ports = await probes.find(({ name }) => name === 'bridgePorts').read('pve')
  assert.equal(ports.withoutPort, [{ bridge: 'vmbr1' }])
})

rules('the revert takes the save that has brought the line, and keeps a later edit', () => {
  const broken = INTERFACES.replace('eno1', 'eno7')
  const [path, texts] = ['/etc/network/interfaces', [INTERFACES, broken, `auto lo\n${broken}`]]
  const changes = [2, 1].map((id) => ({
    id,
    kind: 'files',
    items: [{ path, before: { id: texts[id - 1] }, after: { id: texts[id] } }],
  }))
  const copies = { read: (text: string) => Buffer.from(text) }
  const edit = findEditOfLine(
    changes,
    changes[0].items[0],
    { files: [path], faultyLine: 5 },
    copies,
  )
  assert.equal([edit.change.id, edit.lines], [1, [5]])
})

rules.run()
