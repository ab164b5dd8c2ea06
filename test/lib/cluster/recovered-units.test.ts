/** When a failed unit of a node counts as recovered. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { END } from '../../../lib/cluster/probes/command.ts'
import { factProbes } from '../../../lib/cluster/probes/fact-probes.ts'
import { confirmRecoveries } from '../../../lib/cluster/probes/recovered-units.ts'
import { failedServices as readServices } from '../../../lib/cluster/proxmox/health.ts'

const test = suite('recovered units')

const clock = { now: () => 0, after: (_, work) => clearImmediate.bind(null, setImmediate(work)) }

/** Each state is what one reading finds. Returns what the probe has stored for each of its turns. */
const follow = async (states: string[], hasSsh = true): Promise<string[]> => {
  const exec = async (...call) => {
    const [active, sub] = states.shift().split(' ')
    const asked = /--state=([\w,]+)/.exec(JSON.stringify(call))[1].split(',')
    const rows = asked.includes(active)
      ? [{ unit: 'ssh.service', load: 'loaded', active, sub }]
      : []
    return { stdout: `${JSON.stringify(rows)}\n${END}`, stderr: '', code: 0 }
  }
  const failedServices = async (_node, _options, known) => {
    const [active, state = active] = states.shift().split(' ')
    return readServices([{ service: 'ssh', state, 'active-state': active }], known)
  }
  const stored = []
  const probe = factProbes({
    clock,
    health: { node: { failedServices } },
    ssh: hasSsh ? { exec } : undefined,
    online: () => ['pve'],
    store: async (name, _node, _every, reading) => stored.push(name && (await reading).join()),
  }).find(({ name }) => name === (hasSsh ? 'failedUnits' : 'failedServices'))
  while (states.length > 0) await probe.read('pve')
  return stored
}

test('a failed unit that systemd is starting again has not recovered', async () => {
  assert.equal(await follow(['failed', 'activating']), ['ssh.service', 'ssh.service'])
  assert.equal(await follow(['failed', 'activating', 'activating'], false), ['ssh', 'ssh', 'ssh'])
})

test('the first reading after a start of Jarvis counts a unit that waits for its restart', async () => {
  assert.equal(await follow(['activating auto-restart']), ['ssh.service'])
  assert.equal(await follow(['activating auto-restart'], false), ['ssh'])
  assert.equal(await follow(['activating start', 'activating auto-restart']), ['', ''])
})

test('a unit that runs only for a moment has not recovered, with SSH or without', async () => {
  assert.equal(await follow(['failed', 'active', 'failed']), ['ssh.service', 'ssh.service'])
  assert.equal(await follow(['failed', 'active', 'failed'], false), ['ssh', 'ssh'])
})

test('a unit that keeps running has recovered, and an ordinary start is no failure', async () => {
  assert.equal(await follow(['failed', 'active', 'active', 'activating']), ['ssh.service', '', ''])
})

test('a unit that is up only in the second reading of another one has not recovered', async () => {
  const readings = [['cron', 'ssh'], ['ssh'], []]
  const read = confirmRecoveries(clock, async () => readings.shift())
  await read('pve')
  assert.equal(await read('pve'), ['ssh'])
})

test.run()
