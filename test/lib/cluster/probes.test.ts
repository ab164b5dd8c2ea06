/** The scheduler of slow reads, and what is known after them. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { minutes, seconds } from '../../../lib/base/clock.ts'
import { AppError } from '../../../lib/base/errors.ts'
import { silentLog } from '../../../lib/base/log.ts'
import { factProbes } from '../../../lib/cluster/probes/fact-probes.ts'
import { createProbeResults } from '../../../lib/cluster/probes/results.ts'
import { createScheduler, type Probe } from '../../../lib/cluster/probes/scheduler.ts'
import type { HealthApi } from '../../../lib/cluster/proxmox/health.ts'
import { ownProbes } from '../../../lib/incidents/problems/registry.ts'
import { fakeClock, NOON } from '../../support/clock.ts'
import { nodeGoes, stage } from './fake-cluster.ts'

const probing = suite('probes')

const scene = (given: Partial<Probe>[], log = silentLog) => {
  const clock = fakeClock()
  const probes = given.map(
    (p, i): Probe => ({
      name: `p${i}`,
      every: minutes(1),
      needsApi: false,
      read: async () => {},
      ...p,
    }),
  )
  const scheduler = createScheduler({ probes, clock, log })
  /** Asks every 5 s what is due, as the poll does. */
  const run = async (ms: number, hasApi = true) => {
    for (let spent = 0; spent < ms; spent += 5000) {
      scheduler.readDue({ hasApi })
      await clock.advance(5000)
    }
  }
  return { clock, scheduler, run }
}

const hang = () => new Promise<void>(() => {})

probing(
  'a read that hangs blocks neither other nodes nor other reads, and is not repeated',
  async () => {
    const read: string[] = []
    const on = (name: string) => ({
      name,
      nodes: () => ['Home', 'pve'],
      lane: (node: string) => node,
      read: async (node: string) => {
        read.push(`${name} ${node}`)
        if (name === 'disks' && node === 'pve') await hang()
      },
    })
    const { run } = scene([on('disks'), on('units'), on('raid')])
    await run(minutes(2))
    const count = (line: string) => read.filter((r) => r === line).length
    assert.equal(
      ['disks Home', 'disks pve', 'units Home', 'units pve', 'raid pve'].map(count),
      [2, 1, 2, 2, 2],
    )
  },
)

probing('of the reads of one lane, two run at once', async () => {
  let running = 0
  let most = 0
  const { clock, run } = scene(
    Array.from({ length: 6 }, () => ({
      lane: () => 'api',
      read: async () => {
        running += 1
        most = Math.max(most, running)
        await new Promise<void>((done) => void clock.after(seconds(1), done))
        running -= 1
      },
    })),
  )
  await run(seconds(5))
  assert.equal([most, running], [2, 0])
})

probing('what times out is tried less and less often, until it works', async () => {
  const at: number[] = []
  let works = false
  const { clock, run } = scene([
    {
      read: async () => {
        at.push((clock.now() - NOON) / 60_000)
        if (!works) throw new AppError('timeout', 'too slow')
      },
    },
  ])
  await run(minutes(16))
  assert.equal(at, [0, 2, 6, 14])
  works = true
  await run(minutes(16))
  assert.equal(at.slice(4), [30, 31])
})

probing('after an action on a node, only that node is read again at once', async () => {
  const read: string[] = []
  const { scheduler, run } = scene([
    { nodes: () => ['Home', 'pve'], read: async (node) => void read.push(node) },
    {
      nodes: () => ['pve'],
      every: minutes(60),
      read: async () => void read.push('disks of pve'),
    },
  ])
  await run(seconds(10))
  read.length = 0
  scheduler.expire('pve')
  await run(seconds(10))
  assert.equal(read, ['pve'])
})

probing('without the API only commands are read', async () => {
  const read: string[] = []
  const { run } = scene([
    { needsApi: true, read: async () => void read.push('api') },
    { needsApi: false, read: async () => void read.push('ssh') },
  ])
  await run(seconds(5), false)
  assert.equal(read, ['ssh'])
})

probing('a failure is a warning once, until it has worked again', async () => {
  const warnings: string[] = []
  const { run } = scene([{ read: () => Promise.reject(new Error('no')) }], {
    ...silentLog,
    warn: (text) => void warnings.push(text),
  })
  await run(minutes(5))
  assert.equal(warnings, ['cluster: reading p0 failed'])
})

probing('a value is known until three reads were missed; a failure says why', async () => {
  const clock = fakeClock()
  const { results, store } = createProbeResults(clock)
  assert.equal(results.node('updates', 'pve'), {
    isKnown: false,
    failure: undefined,
    at: undefined,
  })
  await store('updates', 'pve', minutes(5), Promise.resolve(3))
  await clock.advance(minutes(5))
  const gone = Promise.reject(new AppError('unreachable', 'pve does not answer.'))
  await store('updates', 'pve', minutes(5), gone).catch(() => {})
  const failure = {
    kind: 'unreachable',
    text: 'pve does not answer.',
    next: undefined,
    since: NOON + minutes(5),
  }
  const first = { isKnown: true, value: 3, at: NOON, failure }
  assert.equal(results.node('updates', 'pve'), first)
  await clock.advance(minutes(10))
  assert.equal(results.node('updates', 'pve'), { isKnown: false, at: NOON, failure })
})

probing('four nodes cost few requests and commands a minute beside the poll', async () => {
  const clock = fakeClock()
  let requests = 0
  const count = new Proxy({}, { get: () => async () => void requests++ })
  const commands: string[] = []
  const ssh = {
    exec: async (_: string, command: string) => {
      commands.push(command)
      return { stdout: '', code: 0, lost: false, timedOut: false }
    },
  }
  const probes = factProbes({
    clock,
    ownProbes,
    health: { node: count, cluster: count } as HealthApi,
    ssh,
    store: createProbeResults(clock).store,
    online: () => ['Home', 'pve', 'agent1', 'agent'],
  })
  const scheduler = createScheduler({ probes, clock, log: silentLog })
  const hour = async () => {
    for (let i = 0; i < 720; i++) {
      scheduler.readDue({ hasApi: true })
      await clock.advance(seconds(5))
    }
  }
  await hour()
  const first = [requests, commands.length]
  await hour()
  const perMinute = [requests - first[0]!, commands.length - first[1]!].map((n) => n / 60)
  console.log(`\nCOUNT a minute for four nodes: ${perMinute[0]} requests, ${perMinute[1]} commands`)
  assert.ok(perMinute[0]! < 6, `${perMinute[0]} requests a minute`)
  assert.ok(perMinute[1]! < 8, `${perMinute[1]} commands a minute`)
})

probing('a request for a reading that is under way waits for its end', async () => {
  const order = []
  const read = () => new Promise((resolve) => clock.after(seconds(8), resolve))
  const { clock, scheduler, run } = scene([{ read: () => read().then(() => order.push('read')) }])
  await run(seconds(5))
  void scheduler.readNow('p0').then(() => order.push('answered'))
  await run(seconds(20))
  assert.equal(order, ['read', 'answered'])
})

probing('an API that answers again is noticed within a minute', async () => {
  const clock = fakeClock()
  const { store, results } = createProbeResults(clock)
  const silent = new Set(['pve'])
  const asked: string[] = []
  const thinPools = async (node: string) => {
    asked.push(node)
    if (silent.delete(node)) throw new AppError('unreachable', 'No answer.')
    return []
  }
  const health = { node: { thinPools } } as HealthApi
  const probes = factProbes({ health, clock, store, results, online: () => ['Home', 'pve'] })
  const scheduler = createScheduler({
    probes: probes.filter(({ name }) => name === 'thinPools'),
    clock,
    log: silentLog,
  })
  for (let i = 0; i < 14; i++) {
    scheduler.readDue({ hasApi: true })
    await clock.advance(seconds(5))
  }
  assert.equal(asked, ['Home', 'pve', 'pve'])
})

probing('nothing is asked through a node that is off', async () => {
  const s = await stage()
  await s.clock.advance(seconds(30))
  assert.ok(s.w.calls.includes('thinPools agent'))
  nodeGoes(s.w, 'agent', false)
  await s.clock.advance(seconds(10))
  s.w.calls.length = 0
  await s.clock.advance(minutes(60))
  assert.equal(
    s.w.calls.filter((call) => call.endsWith(' agent')),
    [],
  )
  assert.ok(s.w.calls.includes('clockAhead pve'))
  await s.end()
})

probing.run()
