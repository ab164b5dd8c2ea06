/** The page of a node, the incident of its load and the chat give one answer to "Why is it slow?". */
import * as assert from 'uvu/assert'
import { minutes } from '../../../lib/base/clock.ts'
import { paths } from '../../../lib/base/urls.ts'
import { describeLoad, explainLoad } from '../../../lib/cluster/state/load.ts'
import { converse, said } from '../../support/chat.ts'
import { openChecked } from '../../support/checked-stage.ts'
import { incidentOf, stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('why a node is slow')

test('a process of the node is named everywhere, and no guest is blamed', async () => {
  const { stage, alice, until } = await openChecked(open, [], {
    probes: ['busyProcesses', 'rates'],
  })
  assert.not(stage.cluster.probes.node('busyProcesses', 'pve').isKnown, 'a calm node is not asked')
  stage.world.node('pve').load.cpu = 1.5
  await until(() => incidentOf(stage, 'node.cpu'), minutes(30))
  const answers = [
    await alice.read(paths.node('pve')),
    await alice.read(paths.incident(incidentOf(stage, 'node.cpu').id)),
  ]
  for (const question of ['why is it slow?', 'why is pve so slow', 'why is 302 slow?'])
    answers.push(said(await converse(stage, question)))
  for (const answer of answers) {
    assert.match(answer, 'Most of the load comes from the node itself')
    assert.match(answer, /processes of the node are zstd \(\d+/)
    assert.not.match(answer, /Which guest|above all/)
  }
})

const node = { name: 'pve', reach: 'online', cpu: 1, cores: 4, ioWait: 0.5 }
const guest = (vmid: number, cpu?: number, diskRate = 0) => ({
  vmid,
  name: `g${vmid}`,
  node: 'pve',
  condition: 'running',
  cpu,
  cores: 4,
  diskRate,
})
const backup = { node: 'pve', type: 'vzdump', object: '100', outcome: 'running' }

test('a guest is the culprit only if guests cause most of the load', () => {
  const cpuOf = (...guests) => explainLoad(node, { guests, tasks: [] }).cpu
  assert.is(cpuOf(guest(100, 0.1), guest(101, 0.8)).culprit.vmid, 101)
  assert.is(cpuOf(guest(100, 0.3)).culprit, undefined)
  assert.is(cpuOf(...[1, 2, 3, 4, 5, 6].map((id) => guest(id, 0.15))).culprit, undefined)
  assert.is(cpuOf(guest(100)).causes[0], 'The CPU usage of some guests is not known.')
})

test('a running backup is named, and its guest is not blamed for the disks', () => {
  const guests = [guest(100, 0, 2e8)]
  const withTask = (task) => explainLoad(node, { guests, tasks: [task] })
  assert.is(withTask(backup).disks.culprit, undefined)
  assert.match(
    describeLoad(withTask(backup)).join(' '),
    /waits for its disks.*A backup of 100 g100 is/,
  )
  for (const other of [{ outcome: 'ok' }, { node: 'other' }])
    assert.is(withTask({ ...backup, ...other }).disks.culprit.vmid, 100)
})

test.run()
