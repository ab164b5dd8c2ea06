/** How actions on guests fail: in their task, by STOP, with their node; and what is reported. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { call, person } from '../../support/actions.ts'
import {
  actionRow,
  type Given,
  openTestJarvis,
  type TestJarvis,
} from '../../support/test-jarvis.ts'
import { until } from '../../support/until.ts'

const faults = suite<{ jarvis: TestJarvis }>('failures of actions on guests')
faults.after.each((t) => t.jarvis?.close())

const open = async (t: { jarvis: TestJarvis }, given: Given = {}) => {
  t.jarvis = await openTestJarvis(given)
  return t.jarvis
}
const mayMoveDisks: Given = { operate: (lab) => lab.tokens.root }
const guest = ({ lab }: TestJarvis, vmid: number) => lab.world.guest(vmid)!

faults('a failed task is reported with its error and the current state of the guest', async (t) => {
  const jarvis = await open(t, mayMoveDisks)
  jarvis.lab.scenarios.on('task-fails', '303')
  const tries = [
    ['guest_snapshot', { vmid: 303, name: 'good' }, /303 homeassistant has no snapshot good/],
    ['guest_backup', { vmid: 303 }, /There is no new backup of 303/],
    ['guest_migrate', { vmid: 303, target: 'pve' }, /303 homeassistant is running on agent1/],
  ] as const
  for (const [tool, args, words] of tries) {
    const failed = await call(jarvis, tool, args, { as: person })
    assert.is(failed.state, 'failed', `${tool}: ${failed.text}`)
    assert.match(failed.text, words)
  }
})

faults('STOP during a migration cancels the task and reports where the guest is', async (t) => {
  const jarvis = await open(t, mayMoveDisks)
  guest(jarvis, 303).disk.used = 10 * 1024 ** 3
  const moving = call(jarvis, 'guest_migrate', { vmid: 303, target: 'pve' })
  await until(() => actionRow(jarvis.db, 1)?.upid != null)
  jarvis.stop.press({ by: 'alice', from: '' })
  const { state, text, error } = await moving
  assert.equal([state, error?.kind], ['failed', 'halted'], text)
  assert.match(text, /cancelled by STOP\. 303 homeassistant is \w+ on agent1/)
  assert.is(actionRow(jarvis.db, 1)?.state, 'stopped')
  assert.is(guest(jarvis, 303).node, 'agent1')
})

faults('a long task is reported as still running; the audit row gets its outcome', async (t) => {
  const jarvis = await open(t)
  const asked = await call(jarvis, 'guest_backup', { vmid: 303 }, { patienceMs: 1 })
  assert.is(asked.state, 'running')
  assert.match(asked.text, /303 homeassistant is being backed up/)
  const busy = await call(jarvis, 'guest_snapshot', { vmid: 303, name: 'good' }, { as: person })
  assert.is(busy.error?.details?.rule, 'one-at-a-time')
  await until(() => actionRow(jarvis.db, 1)?.ended_at != null)
  assert.is(actionRow(jarvis.db, 1)?.state, 'done')
})

faults('when a node dies during a backup, only what was seen is reported', async (t) => {
  const jarvis = await open(t)
  guest(jarvis, 303).disk.used = 10 * 1024 ** 3
  const asked = await call(jarvis, 'guest_backup', { vmid: 303 }, { patienceMs: 300 })
  assert.is(asked.state, 'running')
  jarvis.lab.scenarios.on('node-down', 'agent1')
  jarvis.lab.scenarios.off('node-down')
  await until(() => actionRow(jarvis.db, 1)?.ended_at != null)
  const row = actionRow(jarvis.db, 1)
  assert.match(row?.state ?? '', /^(failed|unknown)$/, row?.text ?? '')
  assert.not.match(row?.text ?? '', /done/)
})

faults.run()
