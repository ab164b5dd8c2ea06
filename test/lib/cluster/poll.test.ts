import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { isFresh } from '../../../lib/base/clock.ts'
import { createPollTimer } from '../../../lib/cluster/poll/poll-timer.ts'
import { storageConfigs } from '../../../lib/cluster/proxmox/storage.ts'
import { fakeClock } from '../../support/clock.ts'
import { problemsIn } from '../../support/incidents.ts'
import { appError, nodeGoes, stage, taskRow, type World, world } from './fake-cluster.ts'

const poll = suite('cluster poll')

const polls = (w: World) => w.calls.filter((c) => c === 'resources').length

poll('polls every five seconds, all three lists together', async () => {
  const s = await stage()
  assert.is(polls(s.w), 1)
  await s.clock.advance(20_000)
  for (const list of ['resources', 'status', 'tasks'])
    assert.is(s.w.calls.filter((c) => c === list).length, 5, list)
  await s.end()
})

poll('has the rules run once for each poll, and once for each reading of storages', async () => {
  const s = await stage()
  await s.clock.advance(120_000)
  const before = s.told('cluster.polled').length
  await s.clock.advance(60_000)
  assert.is(s.told('cluster.polled').length - before, 12 + 2)
  await s.end()
})

poll('has the rules run once for the readings of one moment', async () => {
  const s = await stage()
  await s.clock.advance(1000)
  const before = s.told('cluster.polled').length
  for (let reading = 0; reading < 3; reading++) s.cluster.lookSoon()
  await s.clock.advance(1)
  assert.is(s.told('cluster.polled').length - before, 1)
  await s.end()
})

poll('is faster while an action runs and steady again afterwards', async () => {
  const s = await stage()
  const calm = s.cluster.pollFast()
  const over = s.cluster.pollFast()
  await s.clock.advance(10_000)
  assert.is(polls(s.w), 6)
  over()
  over()
  await s.clock.advance(2000)
  assert.is(polls(s.w), 7, 'one action still runs')
  calm()
  await s.clock.advance(2000)
  await s.clock.advance(10_000)
  assert.is(polls(s.w), 10)
  await s.end()
})

poll('slows down to once a minute while nobody answers, and recovers at once', async () => {
  const s = await stage()
  s.w.faults.all = appError('unreachable')
  const at: number[] = []
  let last = polls(s.w)
  for (let second = 1; second <= 230; second++) {
    await s.clock.advance(1000)
    if (polls(s.w) > last) at.push(second)
    last = polls(s.w)
  }
  assert.equal(at, [5, 15, 35, 95, 155, 215])
  delete s.w.faults.all
  await s.clock.advance(46_000)
  const before = polls(s.w)
  await s.clock.advance(10_000)
  assert.is(polls(s.w) - before, 2)
  await s.end()
})

poll('several servers that lost the same cluster retry at different moments', async () => {
  const pauses = async (random: number) => {
    const clock = fakeClock()
    const polls: number[] = []
    const pollTimer = createPollTimer({
      clock,
      seconds: 5,
      fastSeconds: 2,
      random: () => random,
      poll: async () => {
        polls.push(clock.now())
        return 'failed'
      },
    })
    pollTimer.start()
    await clock.advance(200_000)
    pollTimer.stop()
    return polls.slice(1).map((at, i) => (at - polls[i]!) / 1000)
  }
  assert.equal((await pauses(0)).slice(0, 4), [10, 20, 60, 60])
  assert.equal((await pauses(0.5)).slice(0, 4), [9, 18, 54, 54])
  assert.equal((await pauses(1)).slice(0, 4), [8, 16, 48, 48], 'a fifth at most, and earlier')
})

poll('a rejected token is tried once a minute, and the reason is shown', async () => {
  const s = await stage()
  s.w.faults.all = appError('unauthorized', 'The token is not accepted.')
  await s.clock.advance(5000)
  const before = polls(s.w)
  await s.clock.advance(59_000)
  assert.is(polls(s.w), before)
  await s.clock.advance(1000)
  assert.is(polls(s.w), before + 1)
  const { failure } = s.cluster.snapshot().parts.resources
  assert.is(failure?.kind, 'unauthorized')
  assert.is(failure?.text, 'The token is not accepted.')
  await s.end()
})

poll('callers that refresh at the same time share one poll', async () => {
  const s = await stage()
  const before = polls(s.w)
  const all = Promise.all(Array.from({ length: 10 }, () => s.cluster.refresh('test')))
  await s.clock.advance(0)
  await all
  assert.is(polls(s.w), before + 1)
  await s.end()
})

poll('starts without a cluster, says so, and finds it later', async () => {
  const w = world()
  w.faults.all = appError('unreachable', 'Nobody answers at 10.0.0.1:8006.')
  const s = await stage(w)
  assert.equal(
    s.cluster.snapshot().nodes.map((n) => [n.name, n.reach]),
    [
      ['Home', 'unknown'],
      ['pve', 'unknown'],
    ],
  )
  assert.is(s.cluster.snapshot().parts.status.failure?.text, 'Nobody answers at 10.0.0.1:8006.')
  assert.is(s.told('cluster.stale').length, 1)
  delete w.faults.all
  await s.clock.advance(60_000)
  assert.is(s.cluster.snapshot().guests.length, 5)
  assert.is(s.told('cluster.back').length, 1)
  assert.is(s.told('guest.appeared').length, 0, 'what was there before is not news')
  await s.end()
})

poll('a failed part does not affect the others', async () => {
  const w = world()
  w.faults.status = appError('forbidden', 'Permission check failed (/, Sys.Audit)')
  w.faults.tasks = appError('timeout')
  const s = await stage(w)
  const { parts, guests, nodes, cluster } = s.cluster.snapshot()
  assert.is(guests.length, 5)
  assert.is(parts.status.failure?.kind, 'forbidden')
  assert.is(parts.tasks.failure?.kind, 'unreachable')
  assert.is(parts.resources.failure, undefined)
  assert.is(nodes[0]?.reach, 'online', 'the rows know it too')
  assert.is(cluster.quorate, undefined, 'but only the status knows the quorum')
  const before = polls(w)
  await s.clock.advance(10_000)
  assert.is(polls(w), before + 2, 'the interval stays')
  await s.end()
})

poll('a poll with nothing but new figures sends no event except its own', async () => {
  const s = await stage()
  const breathe = async () => {
    for (const row of s.w.resources.guests.filter((g) => g.status === 'running')) {
      row.cpu = (row.cpu ?? 0) + 0.001
      row.mem = (row.mem ?? 0) + 1000
      row.netin = (row.netin ?? 0) + 3000
      row.uptime = (row.uptime ?? 0) + 10
    }
    await s.clock.advance(5000)
  }
  await s.clock.advance(60_000)
  await breathe()
  s.news.length = 0
  s.w.resources.guests.reverse()
  s.w.resources.nodes.reverse()
  s.w.resources.storages.reverse()
  s.w.status.nodes.reverse()
  await breathe()
  assert.equal([...new Set(s.news.map((n) => n.kind))], ['cluster.polled'])
  await s.end()
})

poll('without answers all data becomes stale but keeps figures and ages', async () => {
  const s = await stage()
  await s.clock.advance(60_000)
  s.w.faults.all = appError('unreachable')
  await s.clock.advance(15_000)
  assert.is(s.cluster.guest(100)?.condition, 'running', 'three polls may be missed')
  await s.clock.advance(10_000)
  const guest = s.cluster.guest(100)
  assert.is(guest?.condition, 'unknown')
  assert.is(guest?.why, 'no answer')
  assert.is(guest?.memory?.used, 1024 ** 3)
  assert.is(s.cluster.node('Home')?.reach, 'unknown')
  assert.is(s.cluster.snapshot().cluster.quorate, undefined)
  const { now, parts } = s.cluster.snapshot()
  assert.is(now - (parts.resources.at ?? 0), 25_000)
  assert.is(s.told('cluster.stale').length, 1)
  assert.is(s.told('node.lost').length, 0)
  s.w.resources.guests.find((g) => g.vmid === 302)!.status = 'stopped'
  delete s.w.faults.all
  await s.clock.advance(60_000)
  assert.is(s.told('cluster.back').length, 1)
  assert.equal(
    s.told('guest.condition').map((e) => ('vmid' in e ? e.vmid : 0)),
    [302],
    'what happened in the dark is told afterwards, once',
  )
  await s.end()
})

poll('data also ages while a poll hangs', async () => {
  const w = world()
  const s = await stage(w)
  await s.clock.advance(20_000)
  let answer = () => {}
  w.hang = new Promise((resolve) => {
    answer = resolve
  })
  await s.clock.advance(30_000)
  assert.is(s.cluster.node('Home')?.reach, 'unknown')
  assert.is(s.cluster.guest(100)?.why, 'no answer')
  assert.is(s.told('cluster.stale').length, 1)
  answer()
  await s.clock.advance(0)
  assert.is(s.cluster.guest(100)?.condition, 'running')
  await s.end()
})

poll('stopping does not wait for an answer, and nothing happens afterwards', async () => {
  const s = await stage()
  let answer = () => {}
  s.w.hang = new Promise((resolve) => {
    answer = resolve
  })
  await s.clock.advance(5000)
  await s.cluster.stop()
  const heard = s.news.length
  answer()
  await s.clock.advance(120_000)
  assert.is(s.news.length, heard)
  assert.is(s.clock.waiting(), 0)
  await s.end()
})

poll('the guests of a node that fails are unknown after the next poll', async () => {
  const s = await stage()
  await s.clock.advance(30_000)
  nodeGoes(s.w, 'pve', false)
  await s.clock.advance(5000)
  assert.is(s.cluster.node('PVE')?.reach, 'offline')
  for (const vmid of [300, 302]) {
    assert.is(s.cluster.guest(vmid)?.condition, 'unknown')
    assert.is(s.cluster.guest(vmid)?.why, 'node lost')
    assert.is(s.cluster.guest(vmid)?.cpu, undefined)
    assert.is(s.cluster.guest(vmid)?.word, 'running', 'Proxmox goes on saying so')
  }
  assert.is(s.cluster.guest(100)?.condition, 'running')
  assert.equal(s.told('node.lost'), [{ node: 'pve' }])
  assert.is(s.told('guest.condition').length, 0, 'the loss of the node says it all')
  await s.end()
})

poll('an offline node is never queried', async () => {
  const w = world()
  nodeGoes(w, 'pve', false)
  const s = await stage(w)
  await s.clock.advance(20 * 60_000)
  assert.ok(w.calls.includes('storages Home'))
  assert.equal(
    w.calls.filter((c) => /\bpve\b/.test(c)),
    [],
  )
  await s.end()
})

poll('slow readings keep their own intervals', async () => {
  const s = await stage()
  const count = (name: string) => s.w.calls.filter((c) => c.startsWith(name)).length
  await s.clock.advance(20 * 60_000 + 1000)
  assert.is(count('storages Home'), 41)
  assert.is(count('content '), 1, 'the shared storage is asked once, through one node')
  assert.is(count('notBackedUp'), 3)
  assert.is(count('permissions'), 3)
  assert.is(count('rrd node/Home hour'), 21)
  assert.is(count('votes'), 5)
  await s.end()
})

poll(
  'backups are listed only after a sign of change, and daily, so that disks can sleep',
  async () => {
    const s = await stage()
    const listingsAfter = async (minutes: number) => {
      s.w.calls.length = 0
      await s.clock.advance(minutes * 60_000)
      return s.w.calls.filter((c) => c.startsWith('content ')).length
    }
    assert.is(await listingsAfter(35), 0)
    assert.ok(isFresh(s.cluster.snapshot().parts.backups, s.clock.now()))
    for (const storage of s.w.resources.storages) storage.disk! -= 4096
    assert.is(await listingsAfter(20), 1, 'a file was deleted by hand')
    s.w.tasks.push(taskRow(Math.floor(s.clock.now() / 1000), { type: 'vzdump' }))
    assert.is(await listingsAfter(20), 1, 'a backup has run')
    s.clock.jump(25 * 3_600_000)
    assert.is(await listingsAfter(10), 1, 'a day has passed')
    await s.end()
  },
)

poll('lvs, which reads every disk, is repeated only on a node with LVM', async () => {
  const w = world()
  w.resources.storages[0]!.plugin = 'lvmthin'
  const s = await stage(w)
  await s.clock.advance(11 * 60_000)
  const count = (call: string) => w.calls.filter((c) => c === call).length
  assert.equal([count('thinPools Home'), count('thinPools pve')], [3, 1])
  w.faults['replication pve'] = appError('unreachable')
  await s.clock.advance(5 * 60_000)
  assert.is(s.cluster.probes.node('thinPools', 'pve').failure?.kind, 'unreachable', 'pvedaemon')
  await s.end()
})

poll('an API that fails again right after its repair is noticed as quickly', async () => {
  const w = world()
  const s = await stage(w)
  const isDown = () => s.cluster.probes.node('thinPools', 'Home').failure !== undefined
  await s.clock.advance(60_000)
  w.faults['storages Home'] = appError('unreachable')
  for (const time of ['first', 'second']) {
    w.faults['replication Home'] = appError('unreachable')
    await s.clock.advance(70_000)
    assert.ok(isDown(), time)
    w.faults['replication Home'] = undefined
    while (isDown()) await s.clock.advance(1000)
  }
  w.calls.length = 0
  await s.clock.advance(4 * 60_000)
  const reads = w.calls.filter((call) => call === 'replication Home').length
  assert.ok(reads <= 2, `a storage that keeps failing does not repeat the probe: ${reads} reads`)
  await s.end()
})

for (const back of [2, 24 * 365])
  poll(
    `after the clock is set back ${back} h everything is read at its interval again`,
    async () => {
      const s = await stage()
      await s.clock.advance(60_000)
      s.cluster.reportStatus({ vmid: 303, status: 'running', qmp: 'running' })
      s.clock.jump(-back * 3_600_000)
      s.w.calls.length = 0
      const { now, parts } = s.cluster.snapshot()
      assert.ok((parts.storage.at ?? 0) > now, 'read in what is now the future')
      assert.not(isFresh(parts.storage, now))
      await s.clock.advance(20_000)
      assert.is(
        s.cluster.guest(303)?.condition,
        'stopped',
        'what was read then is not believed now',
      )
      await s.clock.advance(20 * 60_000)
      const count = (name: string) => s.w.calls.filter((c) => c.startsWith(name)).length
      assert.ok(count('storages Home') >= 40, 'storage')
      assert.ok(count('notBackedUp') >= 2, 'backups')
      assert.ok(count('permissions') >= 2, 'permissions')
      const after = s.cluster.snapshot()
      for (const part of ['resources', 'status', 'storage', 'backups'] as const)
        assert.ok(isFresh(after.parts[part], after.now), part)
      await s.end()
    },
  )

poll('if the clock is set back and nobody answers, no data counts as fresh', async () => {
  const s = await stage()
  await s.clock.advance(60_000)
  s.w.faults.all = appError('unreachable')
  s.clock.jump(-2 * 3_600_000)
  await s.clock.advance(10_000)
  assert.is(s.cluster.guest(100)?.condition, 'unknown')
  assert.is(s.cluster.node('Home')?.reach, 'unknown')
  assert.is(s.told('cluster.stale').length, 1)
  await s.end()
})

poll('backups are listed with the token that may see them', async () => {
  const w = world()
  const backup = {
    volid: 'x',
    content: 'backup',
    vmid: 100,
    ctime: 1000,
    size: 5,
    protected: false,
  }
  w.backups['cluster-backup'] = [backup]
  const perms = w.permissions
  w.permissions = { '/': { 'Sys.Audit': true, 'VM.Audit': true, 'Datastore.Audit': true } }
  w.permissionsOf = { operate: perms }
  const s = await stage(w)
  await s.clock.advance(5000)
  assert.ok(w.calls.includes('content Home cluster-backup operate'))
  assert.is(s.cluster.snapshot().backups[0]?.count, 1)
  assert.is(s.cluster.snapshot().parts.backups.failure, undefined)
  Object.defineProperty(w.permissionsOf, 'operate', {
    get() {
      throw appError('timeout', 'No answer within 10 s.')
    },
  })
  await s.clock.advance(11 * 60_000)
  assert.is(s.cluster.snapshot().parts.backups.failure, undefined, 'a time-out takes no permission')
  await s.end()
})

poll(
  'if the list of a storage fails, its backups are kept and the failure is reported',
  async () => {
    const w = world()
    const backup = {
      volid: 'x',
      content: 'backup',
      vmid: 100,
      ctime: 1000,
      size: 5,
      protected: false,
    }
    w.backups['cluster-backup'] = [backup]
    const s = await stage(w)
    await s.clock.advance(5000)
    w.faults['content Home cluster-backup'] = appError('timeout', 'The storage does not answer.')
    for (const storage of w.resources.storages) storage.disk! += 1
    await s.clock.advance(10 * 60_000)
    const { backups, parts } = s.cluster.snapshot()
    assert.is(backups.find((b) => b.vmid === 100)?.count, 1)
    assert.is(parts.backups.failure?.text, 'The storage does not answer.')
    await s.end()
  },
)

poll('the listing of a disabled storage outlasts a restart', async () => {
  const w = world()
  const backup = { volid: 'x', content: 'backup', vmid: 100, ctime: 1000, protected: false }
  w.backups['cluster-backup'] = [backup]
  let s = await stage(w)
  await s.clock.advance(5000)
  const stateOf = () => s.cluster.snapshot().backups.find(({ vmid }) => vmid === 100)!
  const { last } = stateOf()
  const storage = 'cluster-backup'
  w.storageConfigs = storageConfigs([{ storage, content: 'backup', shared: 1, disable: 1 }])
  w.resources.storages = w.resources.storages.filter((row) => row.storage !== storage)
  await s.clock.advance(60_000)
  s = await s.restart()
  await s.clock.advance(5000)
  assert.ok(last)
  assert.equal([stateOf().last, stateOf().disabledStorages], [last, [storage]])
  await s.end()
})

poll('a failed listing leaves only the guests of its node unknown', async () => {
  const w = world()
  w.resources.storages.find(({ node }) => node === 'pve')!.content = ['backup']
  const s = await stage(w)
  await s.clock.advance(5000)
  w.faults['content pve local'] = appError('failed', 'Input/output error')
  for (const storage of w.resources.storages) storage.disk! += 1
  await s.clock.advance(10 * 60_000)
  const snapshot = s.cluster.snapshot()
  const nodesOf = (guests) => [...new Set(guests.map(({ node }) => node))].sort()
  assert.equal(nodesOf(snapshot.backups.filter((b) => b.isIncomplete)), ['pve'])
  const missing = problemsIn(snapshot).filter(({ kind }) => kind === 'guest.no-backup')
  const guests = missing.map(({ object }) => s.cluster.guest(Number(object.slice(6))))
  assert.equal(nodesOf(guests), ['Home', 'agent1'])
  const before = w.calls.length
  await s.clock.advance(10 * 60_000)
  const tries = w.calls.slice(before).filter((call) => call === 'content pve local').length
  assert.ok(tries >= 2 && tries <= 8, `${tries} tries: sooner at first, then less often`)
  assert.is(
    s.cluster.snapshot().parts.backups.failure?.since,
    snapshot.parts.backups.failure?.since,
  )
  await s.end()
})

poll('a database that refuses to write does not delay the snapshot', async () => {
  const s = await stage()
  await s.clock.advance(55 * 60_000)
  s.db.exec('pragma query_only = on')
  await s.clock.advance(60_000)
  const before = polls(s.w)
  s.w.resources.guests[0]!.status = 'stopped'
  await s.clock.advance(10 * 60_000)
  assert.is(polls(s.w) - before, 120)
  assert.is(s.cluster.guest(100)?.condition, 'stopped')
  s.db.exec('pragma query_only = off')
  await s.clock.advance(60_000)
  assert.is(s.db.all("select * from events where kind = 'guest.condition'").length, 1)
  await s.end()
})

poll('for fifteen seconds the status read from a guest overrides the delayed list', async () => {
  const s = await stage()
  await s.clock.advance(10_000)
  s.cluster.reportStatus({ vmid: 303, status: 'running', qmp: 'running' })
  assert.is(s.cluster.guest(303)?.condition, 'running')
  await s.clock.advance(10_000)
  assert.is(s.cluster.guest(303)?.condition, 'running', 'the list still says stopped')
  await s.clock.advance(10_000)
  assert.is(s.cluster.guest(303)?.condition, 'stopped', 'and is believed in the end')
  await s.end()
})

poll('nodes are found by name and alias without regard to case', async () => {
  const s = await stage()
  assert.is(s.cluster.node('MASTER')?.name, 'Home')
  assert.is(s.cluster.node('home')?.name, 'Home')
  assert.is(s.cluster.node('nobody'), undefined)
  await s.end()
})

poll('a snapshot does not change when the cluster does', async () => {
  const s = await stage()
  const before = s.cluster.snapshot()
  const text = JSON.stringify(before)
  s.w.resources.guests[0]!.status = 'stopped'
  await s.clock.advance(5000)
  assert.is(JSON.stringify(before), text)
  assert.is(s.cluster.guest(100)?.condition, 'stopped')
  await s.end()
})

poll('a clock that is set is no outage', async () => {
  const s = await stage()
  for (const ms of [-3_600_000, 7_200_000]) {
    s.clock.jump(ms)
    s.cluster.lookAgain()
    assert.not.ok(problemsIn(s.cluster.snapshot()).some((p) => p.kind === 'cluster.unreachable'))
    await s.clock.advance(5000)
  }
  assert.equal(s.told('cluster.stale'), [])
})

poll.run()
