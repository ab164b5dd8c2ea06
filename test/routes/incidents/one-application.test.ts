/** An application has one incident, until all of it works again. Through the whole server. */
import * as assert from 'uvu/assert'
import { giveDockerFiles } from '../../../lab/ssh/docker-files.ts'
import { minutes, seconds } from '../../../lib/base/clock.ts'
import { rewriteOldIncidents } from '../../../lib/base/db/migration-steps/0074-old-incidents.ts'
import { paths } from '../../../lib/base/urls.ts'
import { createIncidentStore } from '../../../lib/incidents/store.ts'
import { person } from '../../support/actions.ts'
import { listenForAlerts } from '../../support/alerts-on-stage.ts'
import { openChecked } from '../../support/checked-stage.ts'
import { approveIn } from '../../support/people-on-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('one incident for an application', { hasFiles: true })

const PARTS = { web: 'shop:1', worker: 'shop:1', init: 'shop:1', db: 'postgres:17' }

const addShop = (world) => {
  const { docker } = world
  const model = docker.find('monitoring-prometheus-1')
  for (const [index, [service, image]] of Object.entries(PARTS).entries())
    docker.containers.push({
      ...structuredClone(model),
      id: `${index + 1}`.repeat(64),
      name: `shop-${service}-1`,
      project: 'shop',
      service,
      image,
      restart: service === 'init' ? 'no' : 'unless-stopped',
      dependsOn: service === 'web' ? ['db', 'init'] : [],
      ports: service === 'web' ? [{ host: 8400, inside: 8400 }] : [],
    })
  giveDockerFiles(world.guest(103), docker)
}

const openShop = async (level) => {
  const checked = await openChecked(open, [], { level, marks: true, prepare: addShop })
  const { stage } = checked
  await checked.add('Shop', 103, 8400)
  const part = (name) => stage.world.docker.find(`shop-${name}-1`)
  const exit = (name, code) => {
    part(name).state = { running: false, since: stage.world.now(), code, isByHand: false }
  }
  exit('init', 0)
  const isOfService = ({ outage }) => outage !== undefined
  return {
    ...checked,
    part,
    crash: (name) => exit(name, 1),
    incidents: () => stage.incidents.active().filter(isOfService),
    ended: () => stage.incidents.ended().filter(isOfService),
    recoveries: () =>
      checked
        .alerts()
        .filter(({ topic }) => topic === 'over')
        .map(({ subject }) => subject),
  }
}

test('the incident of a database goes on while its application is down', async () => {
  const t = await openShop(1)
  t.part('db').crashes = true
  t.part('web').conduct = { answers: 500 }
  await t.until(() => t.alerts().length > 0)
  const [{ id, kind }] = t.incidents()
  assert.is(kind, 'guest.docker-loop')

  t.part('db').crashes = false
  await t.stage.pass(minutes(8))
  assert.equal([t.incidents().map((one) => one.id), t.recoveries()], [[id], []])
  assert.match(t.alerts().at(-1).text, 'Restart shop-web-1')

  t.part('web').conduct = undefined
  await t.until(() => t.recoveries().length > 0)
  assert.equal([t.ended().length, t.alerts().length], [1, 3])
})

test('a check that passes again does not resolve a crash loop that Jarvis can no longer see', async () => {
  const t = await openShop(1)
  const { insides } = t.stage.sites.home
  t.part('db').crashes = true
  t.part('web').conduct = { answers: 500 }
  await t.until(() => t.alerts().length > 0)
  let unread = { containers: undefined, incomplete: ['containers'] }
  insides.onLook(() => Object.assign(insides.of('guest/103'), unread))
  await t.until(() => t.incidents()[0].kind === 'check.down')
  t.part('web').conduct = undefined
  await t.stage.pass(minutes(10))
  assert.equal([t.incidents().length, t.recoveries()], [1, []])

  unread = undefined
  t.part('db').crashes = false
  await t.until(() => t.recoveries().length > 0, minutes(20))
})

test('after a revert that cures only the database, the next alert is about the application', async () => {
  const t = await openShop(1)
  const { stage, alice } = t
  stage.scenarios.on('docker-loop', 'shop-db-1')
  t.part('web').conduct = { answers: 500 }
  await t.until(() => t.alerts().length > 0)
  const [{ id }] = t.incidents()
  await alice.post(paths.incidentRepair(id, 'take-back-change'))
  await t.until(() => stage.safety.approvals.waiting().length > 0)
  await approveIn(stage, alice, stage.safety.approvals.waiting()[0].id)
  await stage.pass(minutes(8))
  assert.equal(
    t
      .alerts()
      .slice(1)
      .map(({ incident, subject }) => [incident, subject]),
    [[id, 'Shop is down']],
  )
})

test('an incident does not end while the judge still watches a part', async () => {
  const { stage, alice, until, part, incidents } = await openShop(1)
  part('web').conduct = { answers: 500 }
  await until(() => incidents().length > 0)
  const [{ id }] = incidents()
  void stage.tools.call({
    tool: 'application_restart',
    args: { vmid: 103, application: 'Shop' },
    caller: person,
  })
  await stage.pass(seconds(5))
  for (const card of stage.safety.approvals.waiting()) await approveIn(stage, alice, card.id)
  await until(() => incidents().length === 0)
  await stage.pass(seconds(21))
  stage.incidents.check()
  assert.equal([stage.jobs.open().length, stage.incidents.find(id).endedAt], [1, undefined])
  await until(() => stage.incidents.find(id).endedAt)
})

test('parts that crash together are all started, with one incident and one recovery', async () => {
  const t = await openShop(3)
  const names = ['web', 'worker', 'db']
  names.forEach(t.crash)
  await t.until(() => t.recoveries().length > 0, minutes(10))
  assert.equal(
    names.filter((name) => !t.part(name).state.running),
    [],
  )
  await t.stage.pass(minutes(5))
  assert.equal([t.incidents(), t.ended().length, t.recoveries().length], [[], 1, 1])
})

test('a part that never starts does not keep the others from being started', async () => {
  const t = await openShop(3)
  t.crash('web')
  t.crash('worker')
  const { state } = t.part('web')
  Object.defineProperty(t.part('web'), 'state', { get: () => state, set() {} })
  await t.until(() => t.part('worker').state.running, minutes(5))
  await t.stage.pass(minutes(10))
  assert.equal(
    [t.incidents().map(({ kind }) => kind), t.ended(), t.recoveries()],
    [['check.down'], [], []],
  )
})

test('a worker that stays broken hides neither the alert nor the repair of a later failure', async () => {
  const t = await openShop(3)
  t.part('worker').crashes = true
  await t.until(() => t.alerts().length > 0, minutes(10))
  await t.stage.pass(minutes(11))
  t.part('web').conduct = { answers: 500 }
  await t.until(() => t.alerts().some(({ severity }) => severity === 'crit'))
  t.crash('web')
  await t.until(() => t.part('web').state.running)
  await t.stage.pass(minutes(5))
  assert.equal([t.incidents().length, t.ended(), t.recoveries()], [1, [], []])
})

test('the open incidents that an earlier release has left of one application become one', async () => {
  const t = await openShop(1)
  const store = createIncidentStore(t.stage.db)
  const now = t.stage.clock.now()
  for (const part of [t.part('worker'), t.part('db')]) {
    part.crashes = true
    const [kind, object] = ['guest.docker-loop', 'guest/103']
    const outage = { checks: [], diagnoses: [], suspects: [{ vmid: 103, changes: [] }] }
    const problem = {
      id: `${kind} ${object} ${part.name}`,
      kind,
      object,
      name: '103 management',
      says: 'loops',
      severity: 'warn',
      evidence: [],
      outage,
    }
    const { id } = store.open({ problem, since: now }, now, now)
    rewriteOldIncidents(t.stage.db)
    assert.is(store.find(id).outage.suspects[0].machine, object)
  }
  await t.stage.restart()
  await t.stage.pass(minutes(6))
  const [{ id, evidence }, ...others] = t.incidents()
  assert.equal([others, t.ended().map(({ end }) => end.cause)], [[], [{ is: 'merged', into: id }]])
  assert.is(evidence.find(({ label }) => label === 'Also failing').value, 'shop-worker-1')
})

test('a new outage is shown although its incident cannot be handed over', async () => {
  const t = await openShop(1)
  t.part('worker').crashes = true
  await t.until(() => t.alerts().length > 0, minutes(15))
  for (const write of ['UPDATE', 'INSERT'])
    t.stage.db.run(
      `CREATE TRIGGER no_${write} BEFORE ${write} ON incidents BEGIN SELECT RAISE(FAIL, 'disk is full'); END`,
    )
  t.part('worker').crashes = false
  t.part('web').conduct = { answers: 500 }
  await t.until(() => t.stage.incidents.problems().some(({ kind }) => kind === 'check.down'))
  for (const write of ['UPDATE', 'INSERT']) t.stage.db.run(`DROP TRIGGER no_${write}`)
  await t.stage.pass(minutes(2))
  assert.equal([t.incidents().map(({ kind }) => kind), t.ended()], [['check.down'], []])
})

test('another application of the guest has its own incident', async () => {
  const t = await openShop(1)
  t.crash('web')
  t.stage.scenarios.on('docker-crashed', 'uptime-kuma')
  await t.stage.pass(minutes(5))
  assert.is(t.incidents().length, 2)
})

test('a part is not resolved by the crash of its guest', async () => {
  const t = await openShop(1)
  t.part('web').crashes = true
  await t.until(() => t.alerts().length > 0)
  t.stage.world.become(t.stage.world.guest(103), 'stopped')
  await t.stage.pass(minutes(5))
  assert.equal([t.recoveries(), t.ended().map(({ end }) => end.cause.is)], [[], ['merged']])
})

for (const how of ['stopped', 'deleted'])
  test(`a crash loop is not resolved when the main container is ${how}`, async () => {
    const t = await openShop(1)
    const { world, checks, applications } = t.stage
    const web = t.part('web')
    checks.remove('Shop')
    await t.stage.pass(minutes(7))
    web.crashes = true
    await t.until(() => t.alerts().length > 0, minutes(15))
    web.crashes = false
    web.state = { running: false, since: world.now(), code: 0, isByHand: true }
    if (how === 'deleted') world.docker.containers.splice(world.docker.containers.indexOf(web), 1)
    await t.stage.pass(minutes(20))
    assert.is(applications.list().find(({ id }) => /shop/.test(id)).state, 'down')
    assert.match(t.recoveries()[0], /^Closed: /)
    assert.match(t.alerts().at(-1).text, `because shop-web-1 was ${how}.`)
  })

for (const how of ['paused', 'deleted'])
  for (const fault of ['check.down', 'guest.docker-loop'])
    test(`${fault} is not resolved when the failing check is ${how}`, async () => {
      const t = await openShop(1)
      t.part('db').crashes = fault === 'guest.docker-loop'
      t.part('web').conduct = { answers: 500 }
      await t.until(() => t.alerts().length > 0)
      assert.is(t.incidents()[0].kind, fault)
      t.part('db').crashes = false
      if (how === 'paused') t.stage.checks.setPaused('Shop', true)
      else t.stage.checks.remove('Shop')
      await t.until(() => t.recoveries().length > 0, minutes(15))
      assert.match(t.recoveries()[0], /^Closed: /)
      assert.match(t.alerts().at(-1).text, 'because the check Shop was paused or deleted.')
    })

test('a deleted check is not resolved by another check that recovers', async () => {
  const t = await openShop(1)
  await t.add('Shop (API)', 103, 8400)
  t.part('web').conduct = { answers: 500 }
  await t.until(() => t.alerts().length > 0 && t.incidents()[0].outage.checks.length === 2)
  t.stage.checks.remove('Shop (API)')
  await t.stage.pass(minutes(1))
  t.part('web').conduct = undefined
  await t.until(() => t.recoveries().length > 0, minutes(15))
  assert.match(t.recoveries()[0], /^Closed: /)
})

test('a deleted check is not forgotten when Jarvis restarts', async () => {
  const t = await openShop(1)
  t.part('db').crashes = true
  t.part('web').conduct = { answers: 500 }
  await t.until(() => t.alerts().length > 0)
  t.stage.checks.remove('Shop')
  await t.stage.restart()
  t.part('db').crashes = false
  assert.ok(await t.stage.pass(minutes(20), () => t.ended().length > 0))
  assert.is(t.ended()[0].end.cause.is, 'moot')
})

test('a container that is stopped for its repair is resolved once it runs', async () => {
  const t = await openShop(1)
  const worker = t.part('worker')
  const { state } = structuredClone(worker)
  worker.crashes = true
  await t.until(() => t.alerts().length > 0, minutes(15))
  worker.crashes = false
  worker.state = { running: false, since: t.stage.world.now(), code: 0, isByHand: true }
  await t.until(() => t.incidents().length === 0)
  worker.state = state
  await t.stage.sites.home.insides.look('guest/103')
  await t.until(() => t.recoveries().length > 0, minutes(15))
  assert.match(t.recoveries()[0], /^Resolved: /)
})

test('an init container that has finished is not blamed', async () => {
  const t = await openShop(1)
  t.part('web').conduct = { answers: 500 }
  await t.stage.pass(minutes(4))
  assert.equal(
    t.incidents().map(({ kind }) => kind),
    ['check.down'],
  )
  assert.not.match(JSON.stringify(t.alerts()), 'shop-init-1')
})

test('an incident that is only closed looks like no success, in its alert or on its page', async () => {
  const t = await openShop(1)
  const received = []
  t.stage.alerts.remove(t.stage.alerts.channels()[0].id)
  await listenForAlerts(t.stage, undefined, (body) => received.push(body))
  t.part('web').conduct = { answers: 500 }
  await t.until(() => t.alerts().length > 0)
  t.stage.checks.setPaused('Shop', true)
  const findClosing = () => received.find(({ title }) => title.startsWith('Closed: '))
  await t.until(findClosing, minutes(15))
  assert.equal(findClosing().tags, ['information_source'])
  const page = await t.alice.ask(paths.incident(t.ended()[0].id))
  assert.equal((await page.text()).match(/.{0,40}\bresolved\b.{0,40}/gi), null)
})

test.run()
