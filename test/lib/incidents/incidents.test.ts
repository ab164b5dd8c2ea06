/** Incidents over the simulated cluster, from the fault to its end. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { openTestJarvis, type TestJarvis } from '../../support/test-jarvis.ts'
import { until } from '../../support/until.ts'

const incidents = suite<{ jarvis: TestJarvis }>('incidents')
incidents.before(async (t) => {
  t.jarvis = await openTestJarvis({ probes: 'all' })
  await until(() => t.jarvis.inventory.isComplete())
})
incidents.after(({ jarvis }) => jarvis.close())

const about = ({ incidents }: TestJarvis, object: string) =>
  incidents.problems().find((p) => p.object === object)

/** Polls until it is so, at most 10 s. */
const poll = async ({ cluster }: TestJarvis, so: () => boolean) => {
  await until(() => {
    if (so()) return true
    void cluster.refresh()
    return false
  })
}

incidents('a guest that somebody stops through Proxmox is no problem', async ({ jarvis }) => {
  const answer = await jarvis.post('/api/tools/execute', {
    json: { tool: 'guest_shutdown', args: { vmid: 302 } },
  })
  assert.is(answer.status, 200)
  await poll(jarvis, () => jarvis.cluster.guest(302)?.condition === 'stopped')
  assert.is(about(jarvis, 'guest/302'), undefined)
})

const withNode = async (t: TestJarvis, target: string, work: () => Promise<void>) => {
  t.lab.scenarios.on('node-down', target, { settled: true })
  try {
    await poll(t, () => about(t, `node/${target}`) !== undefined)
    await work()
  } finally {
    t.lab.scenarios.off('node-down')
  }
}

incidents('a lost node is one incident, not one for each of its guests', async ({ jarvis }) => {
  await withNode(jarvis, 'agent', async () => {
    const problem = about(jarvis, 'node/agent')!
    assert.match(`${problem.name} ${problem.says}`, /^agent is offline/)
    assert.is(problem.severity, 'crit')
    const guests = jarvis.cluster.snapshot().guests.filter((g) => g.node === 'agent')
    const others = guests.flatMap((g) => about(jarvis, `guest/${g.vmid}`) ?? [])
    assert.equal(
      others.filter((p) => !p.isUncertain),
      [],
    )
    assert.ok(
      jarvis.news.some((n) => n.kind === 'incident.opened' && n.payload.target === 'node/agent'),
    )
    const [entry] = jarvis.incidents.entries(problem.incident)
    assert.equal([entry!.what, entry!.text], ['opened', `agent ${problem.says}`])
  })
  await poll(jarvis, () => about(jarvis, 'node/agent') === undefined)
  assert.is(about(jarvis, 'node/agent'), undefined, 'all say at once that it is back')
})

incidents('an acknowledged failure is still shown', async ({ jarvis }) => {
  await withNode(jarvis, 'agent1', async () => {
    const { incident } = about(jarvis, 'node/agent1')!
    assert.ok(jarvis.incidents.dismiss(incident, 'alice'))
    assert.ok(about(jarvis, 'node/agent1'))
    assert.is(jarvis.incidents.find(incident)!.state, 'dismissed')
    assert.is(jarvis.incidents.entries(incident).at(-1)!.who, 'alice')
  })
})

incidents('a node under maintenance and everything on it is quiet', async ({ jarvis }) => {
  const hold = jarvis.incidents.mutes.add({
    object: 'node/agent',
    reason: 'new disk',
    madeBy: 'alice',
  })
  jarvis.lab.scenarios.on('node-down', 'agent', { settled: true })
  await poll(jarvis, () => jarvis.incidents.active().some((i) => i.object === 'node/agent'))
  assert.ok(jarvis.incidents.active().some((i) => i.object === 'node/agent'))
  assert.is(about(jarvis, 'node/agent'), undefined)
  jarvis.incidents.mutes.remove(hold.id)
  assert.ok(about(jarvis, 'node/agent'))
  jarvis.lab.scenarios.off('node-down')
})

incidents('a repair is not noted at the advice for the same guest', async ({ jarvis }) => {
  const { object } = jarvis.incidents.active().find(({ kind }) => kind === 'guest.no-backup')!
  const of = (kind) => jarvis.incidents.active().find((i) => i.object === object && i.kind === kind)
  jarvis.lab.scenarios.on('guest-crashed', object.slice('guest/'.length), { settled: true })
  await poll(jarvis, () => of('guest.crashed') !== undefined)
  const action = { id: 0, tool: 'guest_start', target: object, label: 'it', by: 'anna' }
  jarvis.bus.emit('action.finished', { ...action, state: 'done', text: '', tookS: 1 })
  assert.equal([of('guest.crashed').state, of('guest.no-backup').state], ['verifying', 'open'])
  jarvis.bus.emit('action.finished', { ...action, state: 'failed', text: '', tookS: 1 })
  assert.is(of('guest.crashed').state, 'open', 'a failed action leaves nothing to verify')
})

incidents.run()

const restart = suite('incidents over a restart')
restart('an open incident is the same one after a crash of Jarvis', async () => {
  const first = await openTestJarvis({ probes: 'all' })
  first.lab.scenarios.on('node-down', 'agent', { settled: true })
  await poll(first, () => about(first, 'node/agent') !== undefined)
  const before = about(first, 'node/agent')!
  await first.drop()
  const second = await openTestJarvis({ probes: 'all', lab: first.lab, folder: first.folder })
  assert.is(about(second, 'node/agent')!.incident, before.incident)
  assert.is(about(second, 'node/agent')!.since, before.since)
  await second.close()
})
restart.run()
