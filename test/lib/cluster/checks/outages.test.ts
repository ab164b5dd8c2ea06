/** From failing checks to incidents: real checks, rules and tracking, with a clock and answers that the test sets. */

import { createHash } from 'node:crypto'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { days, hours, minutes, seconds } from '../../../../lib/base/clock.ts'
import { checkShape } from '../../../../lib/base/config/checks.ts'
import { silentLog } from '../../../../lib/base/log.ts'
import { sentenceOf } from '../../../../lib/base/sentences/problem.ts'
import { createChecks } from '../../../../lib/cluster/checks/checks.ts'
import { createMutes } from '../../../../lib/incidents/mutes.ts'
import { lookForProblems } from '../../../../lib/incidents/problems/problems.ts'
import { kindInfo } from '../../../../lib/incidents/problems/registry.ts'
import { decideSteps } from '../../../../lib/incidents/repairs/decide-steps.ts'
import { track } from '../../../../lib/incidents/track.ts'
import { fakeClock } from '../../../support/clock.ts'
import { openTestDb } from '../../../support/database.ts'
import { probed, sceneOf } from '../../../support/incidents.ts'
import { calmEvening, guest, oneNodeOff } from '../../../support/snapshots.ts'

const OK = { code: 'ok', text: 'HTTP 200', ms: 12 }
const REFUSED = { code: 'refused', text: 'connection refused' }
const SILENT = { code: 'timeout', text: 'no answer within 10 s' }
const NGINX = { kind: 'unit', name: 'nginx.service' }
const photos = { name: 'photos', http: 'http://192.0.2.3', guest: 303, everySeconds: 5 }

const open = async (definitions, given = {}) => {
  const clock = given.clock ?? fakeClock()
  const db = given.db ?? (await openTestDb())
  const w = {
    clock,
    db,
    answers: { all: given.answer },
    snapshot: { ...calmEvening(), tasks: [] },
    more: {},
    opened: [],
    looks: [],
    tracked: new Map(),
    isCutOff: false,
  }
  w.checks = createChecks({
    ...{ db, clock, log: silentLog, onChange() {} },
    onDown: () => w.looks.push('down'),
    onNew() {},
    onBack: () => w.looks.push('back'),
    configured: definitions.map((one) => checkShape.parse(one)),
    run: async ({ name }) => w.answers[name] ?? w.answers.all ?? OK,
    guestOf: () => ({ owner: given.owner }),
  })
  w.holds = createMutes({ db, clock })
  w.checks.followMutes(w.holds)
  w.checks.start()
  const look = () => {
    const now = clock.now()
    const parts = Object.entries(w.snapshot.parts).map(([name, part]) => [
      name,
      w.isCutOff
        ? { ...part, failure: { kind: 'unreachable', text: 'No answer.', since: 0 } }
        : { ...part, at: now },
    ])
    const scene = sceneOf(
      { ...w.snapshot, now, parts: Object.fromEntries(parts) },
      {
        checks: w.checks.list(),
        sinceOf: (id) =>
          w.tracked.get(id)?.phase === 'pending' ? undefined : w.tracked.get(id)?.since,
        inside: (key) =>
          key === 'guest/303' && w.inside && { at: now, ports: [], hasLink: true, ...w.inside },
        ...w.more,
      },
    )
    const found = lookForProblems(scene)
    assert.equal(found.broken, [])
    const problems = found.problems.filter(
      ({ severity, kind }) =>
        (severity !== 'info' || kind === 'backup.test-failed') &&
        !/^(storage\.full|task|guest\.locked|quorum)/.test(kind),
    )
    const progress = track(w.tracked, { ...found, problems }, now)
    w.tracked = progress.tracked
    w.opened.push(...progress.opened.map(({ problem }) => problem))
  }
  w.pass = async (ms) => {
    for (let left = ms; left > 0; left -= seconds(5)) {
      await clock.advance(seconds(5))
      look()
    }
  }
  w.sentences = () => w.opened.map(({ name, says }) => `${name} ${says}`)
  w.change = (more) => {
    w.snapshot.guests = w.snapshot.guests.map((g) => (g.vmid === 303 ? { ...g, ...more } : g))
  }
  await w.pass(seconds(10))
  return w
}

const stepsFor = (problem) =>
  decideSteps(kindInfo('check.down').sequence, problem, { problems: [], snapshot: calmEvening() })
    .flatMap(({ steps }) => steps)
    .map(({ tool, args }) => `${tool} ${Object.values(args).join(' ')}`)
const affected = ({ evidence }) =>
  evidence.find(({ label }) => label === 'Affected services')?.value

const outages = suite('outages of services')

outages('one lost answer is no outage', async () => {
  const w = await open([photos])
  w.answers.photos = SILENT
  await w.checks.runNow('photos')
  w.answers.photos = OK
  await w.pass(minutes(1))
  assert.equal([w.checks.find('photos').status, w.checks.day('photos')[0].down], ['up', 0])
})

outages(
  'a failed unit is one incident at once; its repair is the unit, then the guest',
  async () => {
    const w = await open([photos], { owner: NGINX })
    w.answers.photos = REFUSED
    w.inside = { units: [{ name: 'nginx.service', state: 'failed' }] }
    await w.pass(seconds(10))
    assert.equal(w.sentences(), ['photos is down. Its service has failed'])
    assert.equal(w.opened[0].evidence.at(-1), {
      label: 'Runs as',
      value: 'nginx.service in 303 homeassistant',
    })
    await w.pass(minutes(5))
    const [problem, second] = w.opened
    assert.equal([problem.mayRepair, second], [true, undefined])
    assert.equal(stepsFor(problem), [
      'guest_unit_restart 303 nginx.service true',
      'guest_reboot 303',
    ])
  },
)

outages('the checks of one application are named together', async () => {
  for (const [others, sentence] of [
    [[], 'AdGuard Home is down (DNS, web). Its service has failed'],
    [['wiki'], 'AdGuard Home (DNS, web) and wiki are down. Their service has failed'],
  ]) {
    const names = ['AdGuard Home (DNS)', 'AdGuard Home (web)', ...others]
    const w = await open(
      names.map((name) => ({ ...photos, name })),
      { owner: NGINX },
    )
    w.answers.all = REFUSED
    w.inside = { units: [{ name: 'nginx.service', state: 'failed' }] }
    await w.pass(minutes(2))
    assert.equal(
      [...w.tracked.values()].map(({ problem }) => sentenceOf(problem)),
      [`${sentence}.`],
    )
  }
})

outages('checks of one host that fail differently each keep their reason', async () => {
  const w = await open(['shop', 'wiki'].map((name) => ({ name, http: `http://192.0.2.9/${name}` })))
  w.answers = { shop: REFUSED, wiki: { code: 'keyword', text: 'keyword not found' } }
  await w.pass(minutes(3))
  assert.equal(w.sentences(), ['shop and wiki are down: connection refused; keyword not found'])
})

outages('a unit that is silent or was stopped waits for a deeper cause first', async () => {
  for (const [units, is] of [
    [
      [{ name: 'nginx.service', state: 'active' }],
      '. Its service runs, but Jarvis could not see yet whether it is at work',
    ],
    [[], '. Its service has been stopped'],
  ]) {
    const w = await open([photos], { owner: NGINX })
    Object.assign(w, { answers: { photos: SILENT }, inside: { units } })
    await w.pass(seconds(40))
    assert.equal(w.opened, [])
    await w.pass(seconds(20))
    assert.equal(w.sentences(), [`photos is down${is}`])
  }
})

outages(
  'no restart for a disconnected card, a wrong status, or a check that never passed',
  async () => {
    const card = await open([photos], { owner: NGINX })
    Object.assign(card, { answers: { photos: SILENT }, inside: { hasLink: false } })
    await card.pass(seconds(10))
    assert.equal(card.sentences(), [
      'photos is down. The network card of the guest is disconnected',
    ])
    assert.is(stepsFor(card.opened[0]).length, 0)

    const w = await open([photos])
    w.answers.all = { code: 'status', text: 'HTTP 404' }
    w.answers.typo = REFUSED
    w.checks.add(
      [{ definition: checkShape.parse({ name: 'typo', tcp: '192.0.2.2:81', guest: 302 }) }],
      'alice',
    )
    await w.pass(minutes(1))
    assert.equal(w.opened.map(({ name, mayRepair }) => [name, mayRepair]).sort(), [
      ['photos', false],
      ['typo', false],
    ])
  },
)

outages('a dead NAS with eight services behind it is one incident that lists them', async () => {
  const guests = Array.from({ length: 8 }, (_, i) => guest(400 + i, `app${i}`))
  const apps = guests.map(({ vmid, name }) => ({
    name,
    tcp: `192.0.2.${vmid - 300}:80`,
    guest: vmid,
  }))
  const w = await open([...apps, { name: 'nas', ping: '192.0.2.9' }])
  w.snapshot.guests = guests
  w.more = {
    storagesOf: () => ['cluster-backup'],
    probes: {
      ...probed({}),
      cluster: (topic) =>
        probed({ storageConfigs: [{ storage: 'cluster-backup', server: '192.0.2.9' }] }).cluster(
          topic,
        ),
    },
  }
  w.answers.all = SILENT
  await w.pass(seconds(80))
  w.snapshot.storages = w.snapshot.storages.map((s) =>
    s.shared ? { ...s, condition: 'inactive', why: 'not active' } : s,
  )
  await w.pass(minutes(20))
  assert.equal(w.sentences(), ['Storage cluster-backup is not available'])
  assert.is(affected(w.opened[0]), 'app0, app1, app2, app3, app4, app5, app6, app7 and nas')

  w.snapshot.storages = calmEvening().storages
  await w.pass(seconds(20))
  w.answers.all = OK
  await w.pass(minutes(3))
  assert.equal([w.opened.length, w.tracked.size], [1, 0])
})

outages('an offline node lists the services of its guests', async () => {
  const w = await open([photos, { name: 'dns', tcp: '192.0.2.2:53', guest: 302 }])
  w.answers.photos = SILENT
  await w.pass(seconds(20))
  w.snapshot = { ...oneNodeOff(), tasks: [] }
  w.snapshot.nodes.find(({ name }) => name === 'agent1').since = w.clock.now()
  await w.pass(minutes(5))
  assert.equal(
    w.opened.map((problem) => [problem.kind, affected(problem)]),
    [['node.lost', 'photos']],
  )
})

outages('a full disk is the cause, unless it was reported long before', async () => {
  for (const [before, kinds] of [
    [0, ['guest.disk']],
    [minutes(15), ['guest.disk', 'check.down']],
  ]) {
    const w = await open([photos], { owner: NGINX })
    w.change({ disk: { used: 100, total: 100 } })
    await w.pass(before)
    Object.assign(w, {
      answers: { photos: REFUSED },
      inside: { units: [{ name: 'nginx.service', state: 'failed' }] },
    })
    await w.pass(minutes(3))
    assert.equal(
      w.opened.map(({ kind }) => kind),
      kinds,
    )
  }
})

outages('a problem counts the services that it takes down', async () => {
  for (const more of [{}, { word: 'io-error' }]) {
    const w = await open([photos, { ...photos, name: 'albums' }])
    w.change(more)
    w.answers.all = REFUSED
    await w.pass(minutes(3))
    assert.equal(
      [...w.tracked.values()].map(({ problem }) => problem.services),
      [2],
    )
  }
})

outages('checks that depend on another are listed with it; a circle hides nothing', async () => {
  const host = (name, n, dependsOn) => ({ name, ping: `192.0.2.${n}`, dependsOn })
  const w = await open([
    host('router', 1),
    host('switch', 2, 'Router'),
    host('camera', 3, 'switch'),
  ])
  w.answers.all = SILENT
  await w.pass(minutes(3))
  assert.equal(
    w.opened.map((problem) => [problem.name, affected(problem)]),
    [['router', 'camera and switch']],
  )
  const circle = await open([host('a', 1, 'b'), host('b', 2, 'a')])
  circle.answers.all = SILENT
  await circle.pass(minutes(3))
  assert.is(circle.opened.length, 2)
})

outages('its own DNS and its own network are named as such', async () => {
  const sites = ['a', 'b', 'c'].map((name) => ({ name, http: `https://${name}.test` }))
  const w = await open(sites)
  w.answers.all = { code: 'no-resolver', text: 'name lookup failed' }
  await w.pass(minutes(4))
  assert.equal(w.sentences(), ['Jarvis cannot resolve host names, so 3 checks fail'])

  const cut = await open([photos, { name: 'router', ping: '192.0.2.1', everySeconds: 5 }])
  Object.assign(cut, { answers: { all: SILENT }, isCutOff: true })
  await cut.pass(minutes(4))
  assert.equal(
    cut.opened.map(({ kind }) => kind),
    ['cluster.unreachable'],
  )
  assert.match([...cut.tracked.values()][0].problem.says, 'the network of Jarvis is probably down')
})

outages('a backup, a migration, a stop and a start raise no alarm', async () => {
  const w = await open([photos], { owner: NGINX })
  w.answers.photos = REFUSED
  for (const [more, type] of [
    [{ lock: 'backup' }, 'vzdump'],
    [{ lock: undefined }, 'vzmigrate'],
    [{ condition: 'stopped' }],
    [{ condition: 'running', uptime: 100 }],
  ]) {
    w.change(more)
    const object = type === 'vzdump' ? '' : '303'
    w.snapshot.tasks = type
      ? [{ upid: 'a', node: 'agent1', type, object, start: w.clock.now(), outcome: 'running' }]
      : []
    await w.pass(minutes(2))
  }
  assert.equal(w.opened, [])
  w.change({ uptime: 200 })
  await w.pass(minutes(1))
  assert.is(w.opened.length, 1)
})

outages('a flapping service is one incident, which ends when it is stable', async () => {
  const w = await open([photos])
  for (let i = 0; i < 30; i++) {
    w.answers.photos = i % 2 ? OK : REFUSED
    await w.pass(seconds(30))
  }
  assert.equal(w.sentences(), ['photos is flapping between up and down'])
  await w.pass(minutes(11))
  assert.is(w.tracked.size, 0)
})

outages(
  'a certificate is reported 14 days ahead, a short-lived one in its last fifth',
  async () => {
    const w = await open([
      { name: 'old', certificate: 'a.test' },
      { name: 'short', certificate: 'b.test' },
    ])
    const now = w.clock.now()
    w.answers.old = { ...OK, certificate: { from: now - days(80), until: now + days(10) } }
    w.answers.short = { ...OK, certificate: { from: now - hours(6), until: now + hours(6) } }
    await w.pass(minutes(1))
    assert.equal(w.sentences(), ['old has a certificate that expires within 10 days'])
  },
)

outages('a flapping service is restarted, and critical, only once it stays down', async () => {
  const w = await open([photos], { owner: NGINX })
  w.inside = { units: [] }
  for (const answer of [REFUSED, OK, REFUSED, OK, REFUSED, OK, REFUSED]) {
    w.answers.photos = answer
    await w.pass(seconds(15))
  }
  const now = () =>
    [...w.tracked.values()].map(({ problem }) => [problem.severity, problem.mayRepair])
  assert.equal(now(), [['warn', false]])
  await w.pass(seconds(45))
  assert.equal(now(), [['crit', true]])
})

outages('the end of an outage asks for a look, as its beginning does', async () => {
  const w = await open([photos])
  for (const answer of [REFUSED, OK]) {
    w.answers.photos = answer
    await w.pass(seconds(15))
  }
  assert.equal(w.looks, ['down', 'back'])
})

outages('a check that only sees a login portal is not up, and its owner is told', async () => {
  const w = await open([photos], { owner: NGINX })
  const text = 'only a redirect to a login portal'
  w.answers.photos = { code: 'cannot-run', text, advice: 'Check its guest.' }
  await w.pass(minutes(3))
  assert.is(w.checks.find('photos').status, 'pending')
  assert.equal(w.sentences(), [`The check photos cannot tell whether its service works: ${text}`])
})

outages('an expired certificate is one incident, at once', async () => {
  const w = await open([{ ...photos, http: 'https://192.0.2.3' }], { owner: NGINX })
  const certificate = { from: w.clock.now() - days(91), until: w.clock.now() - days(1) }
  w.answers.photos = { code: 'certificate', text: 'certificate has expired', certificate }
  await w.pass(seconds(15))
  const soon = w.sentences()
  await w.pass(minutes(2))
  assert.equal(w.sentences(), ['photos is down: certificate has expired'])
  assert.equal(soon, w.sentences())
})

outages(
  'a push check keeps its URL and its last call over a restart, and is late after its grace time',
  async () => {
    const job = { name: 'nightly', push: true, everySeconds: 600 }
    const first = await open([job])
    const token = first.checks.tokenOf('nightly')
    assert.equal(
      [first.checks.push('wrong', 'success'), first.checks.push(token, 'success')],
      [false, true],
    )
    await first.pass(minutes(6))
    first.checks.close()
    const w = await open([job], { db: first.db, clock: first.clock })
    await w.pass(minutes(4))
    assert.equal(w.opened, [])
    await w.pass(minutes(2))
    assert.equal(w.sentences(), ['nightly is down: no call within 10 min'])
    assert.ok(w.checks.push(token, 'success'))
    assert.is(w.checks.find('nightly').status, 'up')
  },
)

outages('setting the clock neither ends nor begins the silence of a push check', async () => {
  const job = { name: 'nightly', push: true, everySeconds: 600 }
  const first = await open([job])
  first.checks.push(first.checks.tokenOf('nightly'), 'success')
  first.clock.jump(hours(1))
  await first.pass(minutes(1))
  assert.is(first.checks.find('nightly').status, 'up')
  first.clock.jump(-hours(2))
  await first.pass(minutes(11))
  assert.is(first.checks.find('nightly').status, 'down')
  first.checks.close()
  const w = await open([job], { db: first.db, clock: first.clock })
  await w.pass(minutes(1))
  assert.is(w.checks.find('nightly').status, 'down')
})

outages('no new backup is advised of a guest whose checks fail', async () => {
  const w = await open([photos])
  w.more.restoreTests = new Map([[303, { outcome: 'failed', at: 1, text: 'it does not boot' }]])
  const advice = () => w.tracked.get('backup.test-failed guest/303').problem.nextStep
  await w.pass(seconds(10))
  assert.match(advice(), 'Back it up again')
  w.answers.photos = REFUSED
  await w.pass(seconds(20))
  assert.match(advice(), 'Bring its services back first.')
})

outages('uptime counts time, not runs, and survives a restart with what was learnt', async () => {
  const slow = { ...photos, everySeconds: 60 }
  const first = await open([slow], { owner: NGINX })
  await first.pass(minutes(9))
  first.answers.photos = REFUSED
  await first.pass(minutes(4))
  first.checks.close()
  const clock = first.clock
  const checks = createChecks({
    db: first.db,
    clock,
    log: silentLog,
    configured: [checkShape.parse(slow)],
  })
  const [{ up, down }] = checks.history('photos')
  assert.ok(up > 590 && up < 610 && down > 170 && down < 200, `${up} s up, ${down} s down`)
  const { owner, hasPassed } = checks.find('photos')
  assert.equal([owner, hasPassed], [NGINX, true])
})

outages('a check that cannot run does not keep the incident of its guest open', async () => {
  const w = await open([photos])
  w.answers = { ping: { code: 'cannot-run', text: 'ping is not installed' }, photos: REFUSED }
  const definition = checkShape.parse({ name: 'ping', ping: '192.0.2.3', guest: 303 })
  w.checks.add([{ definition }], 'alice')
  await w.pass(minutes(1))
  w.answers.photos = OK
  await w.pass(minutes(1))
  assert.equal([w.opened.length, w.tracked.size], [1, 0])
})

outages(
  'a frequent job is not late because Jarvis was off, and a sweep keeps its URL',
  async () => {
    const job = { name: 'heartbeat', push: true }
    const first = await open([job])
    const token = first.checks.tokenOf('heartbeat')
    first.checks.sweep()
    first.checks.close()
    await first.clock.advance(minutes(10))
    const w = await open([job], { db: first.db, clock: first.clock })
    assert.equal([w.opened, w.checks.tokenOf('heartbeat')], [[], token])
    await w.pass(minutes(3))
    assert.is(w.opened.length, 1)
  },
)

outages('a pause ends the incident, and survives a sweep and a restart', async () => {
  const first = await open([photos])
  first.answers.photos = REFUSED
  await first.pass(minutes(1))
  first.checks.setPaused('photos', true)
  await first.pass(minutes(1))
  assert.equal([first.opened.length, first.tracked.size], [1, 0])
  await first.clock.advance(minutes(91 * 24 * 60))
  first.checks.sweep()
  first.checks.close()
  const w = await open([photos], { db: first.db, clock: first.clock })
  w.answers.photos = REFUSED
  await w.pass(minutes(1))
  const down = () => w.opened.filter(({ kind }) => kind === 'check.down').length
  assert.equal([down(), w.checks.find('photos').isPaused], [0, true])
  w.checks.setPaused('photos', false)
  await w.pass(minutes(1))
  assert.is(down(), 1)
})

outages('a job gets a full interval after a pause', async () => {
  const w = await open([{ name: 'hourly', push: true, everySeconds: 3600 }])
  w.checks.setPaused('hourly', true)
  await w.clock.advance(minutes(600))
  w.checks.setPaused('hourly', false)
  await w.pass(minutes(1))
  assert.equal(w.opened, [])
  await w.clock.advance(minutes(61))
  await w.pass(minutes(1))
  assert.is(w.opened.length, 1)
})

const patient = { ...photos, everySeconds: 300, retries: 10, retrySeconds: 60 }

outages('a check is not down within its retries, however often it runs', async () => {
  const w = await open([patient], { owner: NGINX })
  const state = () => w.checks.find('photos')
  w.answers.photos = REFUSED
  w.inside = { units: [{ name: 'nginx.service', state: 'failed' }] }
  await w.checks.runNow('photos')
  const firstFailure = w.clock.now()
  await w.pass(seconds(25))
  for (let run = 0; run < 20; run++) await w.checks.runNow('photos')
  await w.pass(seconds(570))
  assert.equal([state().status, state().isRetrying, w.opened, w.looks], ['pending', true, [], []])
  assert.ok(w.clock.now() - state().last.at <= seconds(60))
  await w.pass(seconds(5))
  assert.equal([state().status, state().since, w.opened.length], ['down', firstFailure, 1])
  w.answers.photos = OK
  await w.pass(seconds(5))
  assert.is(state().status, 'up')
})

outages('a good answer renews the retries, and setting the clock uses up none', async () => {
  const w = await open([patient])
  for (const answer of [REFUSED, OK, REFUSED]) {
    w.answers.photos = answer
    await w.checks.runNow('photos')
    w.clock.jump(hours(1))
    await w.pass(minutes(6))
  }
  assert.equal([w.checks.find('photos').isRetrying, w.opened], [true, []])
})

outages('a check that was down gets no new retries from a restart', async () => {
  const first = await open([patient])
  first.answers.photos = REFUSED
  await first.pass(minutes(16))
  first.checks.close()
  const w = await open([patient], { db: first.db, clock: first.clock, answer: REFUSED })
  assert.is(w.checks.find('photos').status, 'down')
})

outages('a push URL survives two restores from backups without secrets', async () => {
  const job = { name: 'nightly', push: true }
  let w = await open([job])
  const tokens = [w.checks.tokenOf('nightly')]
  for (let restore = 0; restore < 2; restore++) {
    w.checks.close()
    w.db.run(
      `update check_memory set memory = json_set(json_remove(memory, '$.token'), '$.tokenDigest', ?)`,
      [createHash('sha256').update(tokens.at(-1)).digest('hex')],
    )
    w = await open([job], { db: w.db, clock: w.clock })
    tokens.push(w.checks.tokenOf('nightly'))
  }
  assert.is(new Set(tokens).size, 3)
  for (const token of tokens) assert.ok(w.checks.push(token, 'success'))
  assert.not.ok(w.checks.push('', 'success'))
})

/** Each day, from `from` to `until` minutes after the present minute. */
const addWindow = ({ holds, clock }, object, from, until) => {
  const minute = (after) => (Math.floor(clock.now() / minutes(1)) + after) % (24 * 60)
  const repeats = { from: minute(from), until: minute(until) }
  holds.add({ object, repeats, reason: 'maintenance window', madeBy: 'alice' })
}

outages('in its window a check raises nothing, and the time does not count', async () => {
  const w = await open([{ name: 'My NAS', ping: '192.0.2.9' }])
  addWindow(w, 'check/my nas', 2, 12)
  await w.pass(minutes(2))
  w.answers.all = SILENT
  await w.pass(minutes(9))
  const [{ up, down }] = w.checks.day('My NAS')
  assert.equal([w.opened, w.checks.find('My NAS').isInMaintenance, down], [[], true, 0])
  assert.ok(up > 60 && up < 180, `${up} s up`)
  await w.pass(minutes(2))
  assert.is(w.opened.length, 1)
})

outages('a job gets a full interval after a window, but not after each one', async () => {
  for (const report of ['success', 'failure']) {
    const w = await open([{ name: 'job', push: true, everySeconds: 300 }])
    const status = () => w.checks.find('job').status
    addWindow(w, 'check/job', 0, 2)
    addWindow(w, 'check/job', 6, 7)
    w.checks.push(w.checks.tokenOf('job'), report)
    await w.clock.advance(seconds(450))
    assert.is(status(), report === 'success' ? 'up' : 'pending')
    await w.clock.advance(minutes(1))
    assert.is(status(), 'down')
  }
})

outages('muting the incident of a job leaves its check down', async () => {
  const w = await open([{ name: 'job', push: true }])
  w.checks.push(w.checks.tokenOf('job'), 'failure')
  w.holds.add({ object: 'check/job', reason: '', incident: 7, madeBy: 'alice' })
  await w.pass(minutes(1))
  assert.is(w.checks.find('job').status, 'down')
})

outages('outages survive a crash and a new name, for 90 days', async () => {
  const definition = checkShape.parse(photos)
  const first = await open([])
  first.checks.add([{ definition }], 'alice')
  const expected = []
  for (const answer of [REFUSED, SILENT]) {
    first.answers.photos = OK
    await first.checks.runNow('photos')
    if (expected[0]) expected[0].until = first.clock.now()
    first.answers.photos = answer
    await first.checks.runNow('photos')
    expected.unshift({ from: first.clock.now(), until: undefined, reason: answer.text })
    await first.pass(seconds(20))
  }
  const clock = fakeClock(first.clock.now())
  const w = await open([], { db: first.db, clock, answer: SILENT })
  assert.equal(w.checks.outages('photos'), expected)
  w.checks.change('photos', { ...definition, name: 'gallery' })
  expected[0].until = clock.now()
  assert.equal(w.checks.outages('gallery'), expected)
  clock.jump(days(91))
  w.checks.sweep()
  assert.equal(w.checks.outages('gallery'), [])
})

outages('the last 50 results cost no write, and survive a restart', async () => {
  const first = await open([photos, { name: 'job', push: true, everySeconds: 600 }])
  const stored = () => first.db.all('select * from check_memory')
  first.checks.push(first.checks.tokenOf('job'), 'success')
  first.checks.save()
  const before = stored()
  await first.pass(minutes(5))
  first.answers.photos = SILENT
  await first.checks.runNow('photos')
  first.checks.save()
  assert.equal(stored(), before)
  first.checks.close()
  const { checks } = await open([photos, { name: 'job', push: true }], first)
  const statuses = checks.results('photos').map(({ status }) => status)
  assert.equal([statuses.length, statuses.filter((one) => one !== 'up')], [50, ['retrying']])
  assert.is(checks.results('job').length, 1)
})

outages.run()
