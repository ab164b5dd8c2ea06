/** The causes that follow from the look into a real guest, whose services were broken on purpose. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { hours, minutes, seconds } from '../../../../lib/base/clock.ts'
import { checkOf } from '../../../../lib/cluster/checks/define.ts'
import { parseLook } from '../../../../lib/cluster/inside/parse.ts'
import { diagnose } from '../../../../lib/incidents/diagnosis/diagnose.ts'
import {
  examinedIn,
  ownerOfPort,
  stalledIn,
} from '../../../../lib/incidents/diagnosis/evidence/target.ts'
import { recorded } from '../../../support/recordings.ts'

const test = suite('the diagnosis')

const AT = hours(1000)
const output = recorded('inside/debian-examined')
const inside = parseLook(output, AT)
const unit = (name) => ({ kind: 'unit', name: `${name}.service` })
const container = (name) => ({ kind: 'container', name })
const check = checkOf({ name: 'a', http: 'http://192.0.2.3/', timeoutSeconds: 10 }, 'added')

/** The service was asked every 15 s for `ms`, and its processes stayed as the look shows them. */
const reasonFor = (
  owner,
  { answer = 'closed', ms = seconds(15), passedAt = AT, port = 80, look = inside, guest } = {},
) => {
  const samples = Array.from({ length: ms / seconds(15) + 1 }, (_, i) => ({
    at: AT + i * seconds(15),
    port,
    answer: { is: answer },
    service: examinedIn(look, owner),
  }))
  const now = AT + ms
  const last = { code: 'timeout', at: now }
  return diagnose({
    now,
    state: { check, owner, status: 'down', since: AT, hasPassed: true, passedAt, last },
    guest,
    inside: look,
    examination: { samples: samples.slice(-20), restarts: 0 },
    diskFaults: [],
    failedServices: [],
    stalledServices: [],
  }).reason
}

test('one refused connection does not take the blame off a database that is down', () => {
  const [owner, service, now] = [unit('postgresql@17-main'), container('crashed'), AT + minutes(12)]
  const findNeed = (answers, since = AT) =>
    diagnose({
      now,
      state: { check, owner, status: 'down', since, hasPassed: true, passedAt: AT },
      inside,
      examination: {
        restarts: 0,
        samples: answers.map((answer, i) => ({
          at: now - (answers.length - 1 - i) * seconds(15),
          port: 80,
          isListening: true,
          service: examinedIn(inside, owner),
          answer,
        })),
      },
      diskFaults: [],
      failedServices: [],
      stalledServices: [],
      needs: [
        {
          need: { machine: 'guest/1', service, name: 'db' },
          inside: { ...inside, servers: [{ ...service, goneAt: since }] },
          checks: [],
          tie: 'declared',
        },
      ],
    }).failedNeed?.name
  const [error, closed] = [{ is: 'error', status: 500 }, { is: 'closed' }]
  assert.equal([findNeed([error, error, closed]), findNeed([closed])], ['db', 'db'])
  assert.is(findNeed([closed], now), undefined)
})

test('the same exit code is a stop, a crash or a lack of memory', () => {
  const names = ['by-hand', 'killed', 'starved', 'crashed', 'done', 'other']
  assert.equal(
    names.map((name) => reasonFor(container(name))),
    ['stopped', 'exited', 'out-of-memory', 'exited', 'stopped', 'removed'],
  )
})

test('where Docker does not tell who ended a container, SIGKILL is no proof of a crash', () => {
  const look = parseLook(output.replaceAll(' self ', ' unknown '), AT)
  assert.equal(
    [reasonFor(container('killed'), { look }), reasonFor(container('crashed'), { look })],
    ['stopped', 'exited'],
  )
})

test('a unit that exits with an error when it is stopped has not crashed', () => {
  // Result, and the monotonic times of its start, its stop and the end of its process, from systemd 257.
  for (const [result, began, stopped, ended, expected] of [
    ['exit-code', 1055393954, 1060675972, 1060732006, 'stopped'],
    ['timeout', 1056324408, 1060673728, 1061913922, 'stopped'],
    ['exit-code', 1056224395, 1059438557, 1059416193, 'failed'],
    ['signal', 1056261871, 1062313177, 1062311670, 'failed'],
    ['timeout', 1056282516, 0, 1057401806, 'timed-out'],
  ]) {
    const lines = [
      '== units\napp.service loaded failed\nId=app.service\nType=simple\nExecMainStatus=1',
      `Result=${result}\nInactiveExitTimestampMonotonic=${began}`,
      `ActiveExitTimestampMonotonic=${stopped}\nExecMainExitTimestampMonotonic=${ended}`,
    ]
    const look = parseLook(output.replace('== units', lines.join('\n')), AT)
    assert.is(reasonFor(unit('app'), { look }), expected, `${result} ${stopped}`)
  }
})

test('a container that has exited still owns the port that it would publish', () => {
  assert.equal(ownerOfPort({ ...check, port: 8083 }, inside), container('crashed'))
})

test('processes that a signal has stopped hang, once that is seen twice', () => {
  for (const owner of [unit('nginx'), container('frozen')]) {
    assert.is(reasonFor(owner, { answer: 'silent' }), 'frozen')
    assert.is.not(reasonFor(owner, { answer: 'silent', ms: 0 }), 'frozen')
  }
})

test('connections that wait for one unit do not count for another of the same guest', () => {
  assert.equal(stalledIn(inside), [unit('nginx'), container('frozen')])
})

test('an idle, silent service hangs only if it accepts nothing, and has worked since its start, half an hour ago', () => {
  const silent = (more) =>
    reasonFor(unit('postgresql@17-main'), { answer: 'silent', port: 5432, ...more })
  assert.is(silent({ ms: minutes(1), passedAt: AT - hours(1) }), 'just-started')
  assert.is(silent({ ms: minutes(10), passedAt: AT - hours(1) }), 'idle-since-start')
  assert.is(silent({ ms: minutes(40), passedAt: AT - hours(1) }), 'fails-inside')
  assert.is(silent({ ms: minutes(40) }), 'watching', 'it still accepts, so it may be waiting')
  const look = structuredClone(inside)
  examinedIn(look, unit('postgresql@17-main')).queuedPorts = [5432]
  assert.is(silent({ ms: minutes(10), look }), 'watching')
  assert.is(silent({ ms: minutes(40), look }), 'deadlocked')
})

test('a unit without its mount or device, and one that does not exist', () => {
  assert.equal(examinedIn(inside, unit('zigbee')).unmetNeeds, [
    'mnt-my-nas.mount',
    'dev-serial-by-id-stick.device',
  ])
  assert.equal(
    [reasonFor(unit('zigbee')), reasonFor(unit('nothing'))],
    ['needs-failed', 'no-such-unit'],
  )
})

test('a log cannot pass for output of the script', () => {
  assert.equal(
    examinedIn(inside, container('crashed')).log.map(({ text }) => text),
    ['fatal: no config', '== end'],
  )
  for (const end of ['\r', '\u2028']) {
    const forged = output.replace(
      'log fatal',
      `log ${end}== readOnly${end}/${end}ok${end}service unit:x${end}`,
    )
    const look = parseLook(forged, AT)
    assert.equal([look.readOnlyMounts, look.examined.services.length], [[], 6])
  }
})

test('full memory is named also if the container is too slow for a look', () => {
  // Proxmox reported these figures for a container that was thrashing.
  const guest = { kind: 'lxc', memory: { used: 133_615_616, total: 134_217_728 } }
  const slow = { ...inside, examined: undefined }
  assert.is(reasonFor(unit('nginx'), { guest, look: slow, ms: 0 }), 'memory-full')
})

test('a card that is not up yet in the first seconds of a boot is not called disconnected', () => {
  const look = { ...inside, hasLink: false }
  const reasonAfter = (uptime) => reasonFor(unit('nginx'), { look, guest: { uptime } })
  assert.equal([reasonAfter(30), reasonAfter(300)], ['just-started', 'no-link'])
})

test('an enabled unit that has never run was not stopped', () => {
  const services = [
    { ...unit('idle'), hasNeverRun: true, unmetNeeds: [], runningNeeds: [], log: [], crashes: [] },
  ]
  const look = { ...inside, examined: { services } }
  assert.is(reasonFor(unit('idle'), { look }), 'not-started')
})

test('a unit that a boot has left out, or whose condition cannot run, was not stopped', () => {
  const reasonWith = (...lines) => {
    const block = [
      'service unit:idle.service',
      'ActiveState=inactive',
      'InactiveExitTimestampMonotonic=0',
      'UnitFileState=disabled',
      ...lines,
      'service ',
    ]
    const look = parseLook(output.replace(/^service /m, block.join('\n')), AT)
    return reasonFor(unit('idle'), { look })
  }
  assert.is(reasonWith(), 'stopped')
  assert.is(reasonWith('RanBeforeBoot=yes'), 'not-enabled')
  assert.is(reasonWith('RanBeforeBoot=yes', 'Job=71'), 'not-started')
  assert.is(reasonWith('Skipped=yes'), 'failed')
})

test('a known flaw outlasts a look that could not read the log, but not a newer log', () => {
  const owner = container('crashed')
  const withLog = (...texts) => ({
    ...examinedIn(inside, owner),
    ...owner,
    crashes: [],
    unmetNeeds: [],
    log: texts.map((text) => ({ text, firstAt: AT, lastAt: AT })),
  })
  const known = withLog('starting', 'Permission denied - /var/lib/notes/notes.txt')
  const findKind = (services) =>
    diagnose({
      now: AT,
      state: { check, owner, status: 'down', since: AT, hasPassed: true, passedAt: AT },
      inside: { ...inside, examined: { ...inside.examined, services } },
      examination: { samples: [known, services[0]].map((service) => ({ at: AT, service })) },
      diskFaults: [],
      failedServices: [],
      stalledServices: [],
    }).flaw?.kind
  assert.equal([[withLog()], [], [withLog('ready')]].map(findKind), ['denied', 'denied', undefined])
})

test.run()
