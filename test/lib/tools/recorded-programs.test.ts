/** What tools make of recordings of their real programs. */
import { execFileSync } from 'node:child_process'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { minutes, systemClock } from '../../../lib/base/clock.ts'
import { messageOf } from '../../../lib/base/errors.ts'
import { snapshots } from '../../../lib/cluster/proxmox/guest-decode.ts'
import { replicationStates } from '../../../lib/cluster/proxmox/health.ts'
import { followHaRequest } from '../../../lib/cluster/proxmox/tasks/ha-requests.ts'
import { taskRows } from '../../../lib/cluster/proxmox/tasks/tasks.ts'
import type { TaskRow } from '../../../lib/cluster/proxmox/types.ts'
import type { ExecResult } from '../../../lib/cluster/ssh/exec.ts'
import { containersOn, describeState } from '../../../lib/tools/containers/engine.ts'
import { dockerRestart } from '../../../lib/tools/containers/power.ts'
import { readCounters } from '../../../lib/tools/cures/network.ts'
import { replicationRun } from '../../../lib/tools/cures/replication-run.ts'
import { readClock } from '../../../lib/tools/cures/time-sync.ts'
import type { ToolContext } from '../../../lib/tools/define-tool.ts'
import { LOG } from '../../../lib/tools/inside/log.ts'
import { fakeClock } from '../../support/clock.ts'
import { recorded } from '../../support/recordings.ts'
import { calmEvening } from '../../support/snapshots.ts'

const programs = suite('tools and real programs')

/** Answers each command with the output for the first of these words that it contains. */
const answering = (outputs: Record<string, string>) => async (command: string | string[]) =>
  ({
    code: 0,
    stdout: Object.entries(outputs).find(([word]) => command.includes(word))![1],
  }) as ExecResult

const hostWith = (outputs: Record<string, string>) =>
  ({
    clock: systemClock,
    containerHosts: ['nas'],
    ssh: { exec: (_: string, words: string[]) => answering(outputs)(words) },
  }) as unknown as ToolContext

const statesIn = async (ps: string) =>
  (await containersOn(hostWith({ ps }), 'nas')).map((c) => `${c.name}: ${describeState(c)}`)

programs('Docker: every state, also without the field that 19.03 lacks', async () => {
  const ps = recorded('docker/ps')
  for (const output of [ps, ps.replace(/"State":"\w+",/g, '')])
    assert.equal(await statesIn(output), [
      'held: paused 51 seconds',
      'loop: restarting (1)',
      'new: created',
      'once: exited (1) 57 seconds',
      'sick: running About a minute, unhealthy',
      'web: running About a minute, healthy',
    ])
})

programs('a list of containers that cannot be read is not an empty one', async () => {
  for (const output of [recorded('docker/ps').slice(0, -40), 'CONTAINER ID   IMAGE\n', '{}\n'])
    assert.match(await statesIn(output).then(String, messageOf), 'does not understand')
})

programs('a restart is proved by a new start time, also on the same day', async () => {
  for (const engine of ['docker', 'podman']) {
    const outputs = { ps: recorded(`${engine}/ps`), inspect: recorded(`${engine}/inspect`) }
    const restart = await dockerRestart.prepare(hostWith(outputs), {
      host: 'nas',
      container: 'web',
    })
    assert.is((await restart.readBack(0, false)).asExpected, false, engine)
    outputs.inspect = outputs.inspect.replace(/\d\d:\d\d:\d\d/, '23:59:59')
    assert.is((await restart.readBack(0, false)).asExpected, true, engine)
  }
})

programs('a container that is unhealthy again after its restart is not repaired', async () => {
  const outputs = { ps: recorded('docker/ps'), inspect: recorded('docker/inspect') }
  const restart = await dockerRestart.prepare(hostWith(outputs), { host: 'nas', container: 'sick' })
  outputs.inspect = outputs.inspect.replace('2026', '2027')
  const { asExpected, text } = await restart.readBack(0, false)
  assert.equal([asExpected, text], [false, 'sick on nas is running, unhealthy.'])
})

programs('chrony: an offset of zero is right only with a time server', async () => {
  const read = (tracking: string, sources: string) =>
    readClock(
      answering({
        tracking: recorded(`chronyc/${tracking}`),
        sources: recorded(`chronyc/${sources}`),
      }),
      'pve',
    )
  assert.is((await read('synchronised', 'sources-reached')).isWell, true)
  for (const tracking of ['no-server', 'local-clock'])
    assert.match(
      (await read(tracking, 'sources-unreached')).whyNot ?? '',
      'pve reaches no time server',
    )
  assert.equal(await read('just-jumped', 'sources-just-jumped'), {
    isWell: false,
    says: 'The clock of pve is not synchronised with its time servers.',
  })
  assert.equal(await read('fast', 'sources-reached'), {
    isWell: false,
    says: 'The clock of pve is 41.5 s fast, by its time servers.',
  })
  assert.match(
    await read('sources-reached', 'sources-reached').then(String, messageOf),
    'does not understand',
  )
})

programs('ethtool: a card without counters is not a card without hangs', async () => {
  const read = (output: string) => readCounters(answering({ '-S': output }), 'eth0')
  assert.is((await read(recorded('ethtool/counters'))).hangs, 0)
  assert.match(await read('NIC statistics:\n').then(String, messageOf), 'does not understand')
})

const dataOf = (name: string): unknown => JSON.parse(recorded(`proxmox/${name}`)).data

programs('a failed snapshot is listed as incomplete', () => {
  assert.is(snapshots(dataOf('snapshot-incomplete'))[0]?.isIncomplete, true)
})

programs('a scheduled replication is watched until it has run, or for three minutes', async () => {
  const outcomeOf = async (...later: string[]) => {
    const clock = fakeClock()
    const answers = ['replication-failed', ...later].map((name) => replicationStates(dataOf(name)))
    const context = {
      clock,
      snapshot: calmEvening,
      ssh: {
        host: (name: string) => ({ name }),
        exec: async () => ({ code: 0, stdout: '', stderr: '' }),
      },
      proxmox: {
        nodes: { replication: async () => (answers.length > 1 ? answers.shift() : answers[0]) },
      },
    } as unknown as ToolContext
    const run = await replicationRun.prepare(context, { node: 'pve', job: '101-0' })
    assert.is(run.whyNot, 'pve3, the target of job 101-0, is offline.')
    const { signal } = new AbortController()
    const { outcome } = await run.run({ stopped: signal, closing: signal })
    await clock.advance(minutes(3))
    return JSON.stringify(await outcome)
  }
  assert.match(await outcomeOf('replication-scheduled', 'replication-failed'), 'It failed again')
  assert.match(await outcomeOf('replication-scheduled'), 'not seen running')
})

programs(
  'a request to HA leads to the task of HA; without one its outcome is unknown',
  async () => {
    const tasks = taskRows(dataOf('ha-tasks'))
    const outcomeOf = async (request: string, listed: TaskRow[]) => {
      const clock = fakeClock()
      const outcome = followHaRequest(tasks.find(({ type }) => type === request)!.upid, {
        clock,
        signal: new AbortController().signal,
        list: async () => listed,
        follow: async (upid) => ({ result: 'ok', upid }),
      })
      await clock.advance(minutes(3))
      return JSON.stringify(await outcome)
    }
    assert.match(await outcomeOf('hastop', tasks), ':vzshutdown:101:root@pam:')
    assert.match(await outcomeOf('hastart', tasks), ':vzstart:101:root@pam:')
    assert.match(await outcomeOf('hastart', tasks.slice(1)), '"unknown":true')
  },
)

programs('the log of a VM leaves out its agent, with the scripts that the agent quotes', () => {
  const script = `journalctl() { cat; }\n${LOG}`
  const input = recorded('journalctl/guest-agent')
  const lines = String(execFileSync('sh', ['-c', script, 'sh', '50'], { input })).split('\n')
  assert.equal(
    lines.filter(Boolean).map((line) => line.split(' ')[3]),
    ['docker-registry[684]:', 'dockerd[388]:'],
  )
})

programs.run()
