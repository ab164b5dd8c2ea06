/** Whether a step runs now, at a time, on a click or never, as a table. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { hours, minutes } from '../../../../lib/base/clock.ts'
import { meaningOf } from '../../../../lib/incidents/diagnosis/reasons.ts'
import { decideStep } from '../../../../lib/incidents/repairs/decide.ts'

const test = suite('the decision on a step')

const NOW = hours(1000)
const ago = (count) => NOW - minutes(count)

/** The check failed 4 minutes ago, and the service has been watched since. `more` goes to every level of the facts. */
const decide = (step, reason, more) => {
  const { since = ago(4) } = more
  const signs = {
    since,
    startedAt: 0,
    progressAt: 0,
    neighbourProgressAt: 0,
    firstSampleAt: since,
    isWatched: true,
    failsInside: true,
    ...more,
  }
  const service = { kind: 'unit', name: 'app.service' }
  const diagnosis = { reason, cause: reason && meaningOf(reason).cause, service, signs, ...more }
  const outage = reason && { checks: ['app'], diagnoses: [diagnosis], since, ...more }
  const { when, at, code, isDiscouraged } = decideStep(step, { now: NOW, outage, ...more })
  return `${at ? `in ${(at - NOW) / minutes(1)}` : when}: ${code}${isDiscouraged ? ', discouraged' : ''}`
}

const atWork = { sign: 'shell', until: NOW + minutes(3) }
const edit = { machine: 'guest/303', kind: 'files', evidence: 'nearby', at: ago(5) }
const setting = { ...edit, kind: 'configuration', settings: [] }
const update = { ...edit, kind: 'update', update: {} }
const kernel = { ...edit, machine: 'node/pve', kind: 'version' }

const TABLE = [
  ['revert', 'failed', { suspect: edit }, 'never: restart-first'],
  ['revert', 'failed', { suspect: { ...edit, evidence: 'named' } }, 'click: owners-choice'],
  ['revert', 'failed', { suspect: edit, hasRepairFailed: true }, 'click: owners-choice'],
  ['revert', 'failed', { suspect: edit, flaw: { kind: 'damaged-data' } }, 'never: other-cause'],
  ['revert', 'fails-inside', { suspect: edit, passedAt: ago(5) }, 'click: owners-choice'],
  ['revert', 'failed', { suspect: setting }, 'never: restart-first'],
  ['revert', 'failed', { suspect: update }, 'never: restart-first'],
  ['revert', 'crash-loop', { suspect: update }, 'click: owners-choice'],
  ['revert', 'works-inside', { suspect: kernel }, 'never: cannot-help'],
  ['rollback', 'failed', {}, 'never: restart-first'],
  ['rollback', 'failed', { hasRepairFailed: true }, 'click: owners-choice'],
  ['need', 'fails-inside', { doubtfulNeed: {} }, 'never: restart-first'],
  ['service', 'failed', {}, 'now: is-down'],
  ['service', 'failed', { checks: [], signs: undefined }, 'now: is-down'],
  ['service', 'failed', { restraint: 'policy-no' }, 'click: policy-no'],
  ['service', 'failed', { personActedAt: ago(1) }, 'in 4: persons-turn'],
  ['service', 'stopped', {}, 'click: stopped'],
  ['service', 'timed-out', {}, 'click: may-be-stopped'],
  ['service', 'timed-out', { mayReboot: true }, 'now: reboot-allowed'],
  ['service', 'missed-address', {}, 'now: proved-hang'],
  [
    'service',
    'missed-address',
    { suspects: [{ ...edit, evidence: 'first-start' }] },
    'click: not-proved',
  ],
  ['service', 'works-inside', {}, 'never: cannot-help'],
  ['service', 'no-process', { restartAfterMinutes: 30 }, 'now: is-down'],
  ['service', 'frozen', {}, 'now: proved-hang'],
  ['service', 'frozen', { restartAfterMinutes: 'never' }, 'click: restart-off'],
  ['service', 'deadlocked', { suspectedNeed: 'db' }, 'in 26: need-is-down, discouraged'],
  ['service', 'deadlocked', { needBackAt: ago(1) }, 'in 1: need-is-back'],
  ['service', 'fails-inside', {}, 'in 6: no-progress'],
  [
    'service',
    'fails-inside',
    { suspects: [{ ...edit, isCause: true }] },
    'in 6: no-progress, discouraged',
  ],
  ['service', 'fails-inside', { since: ago(10) }, 'now: no-progress'],
  ['service', 'fails-inside', { since: ago(60), isWatched: false }, 'in 2: no-progress'],
  ['service', 'fails-inside', { startedAt: ago(1) }, 'in 9: no-progress'],
  ['service', 'fails-inside', { servesOthers: true }, 'click: serves-others'],
  ['service', 'fails-inside', { failsInside: false }, 'click: not-proved'],
  ['service', 'fails-inside', { neighbourProgressAt: NOW }, 'in 10: need-makes-progress'],
  [
    'service',
    'fails-inside',
    { since: ago(30), neighbourProgressAt: NOW },
    'now: need-makes-progress',
  ],
  [
    'service',
    'migrating',
    { progressAt: NOW, isMakingProgress: true },
    'in 10: makes-progress, discouraged',
  ],
  ['service', 'migrating', { progressAt: NOW, restartAfterMinutes: 3 }, 'now: setting'],
  ['service', 'lost-network', { progressAt: ago(1) }, 'in 1: lost-network'],
  ['service', 'crash-loop', {}, 'click: not-proved, discouraged'],
  ['service', 'unhealthy', { checks: [], signs: undefined }, 'click: not-proved'],
  ['service', 'maintenance', { since: ago(60) }, 'click: not-proved, discouraged'],
  ['service', 'frozen', { keepsRelapsing: true }, 'in 6: does-not-last'],
  ['reboot', 'fails-inside', { suspectedNeed: 'db' }, 'never: cannot-help'],
  ['reboot', 'watching', {}, 'never: cannot-help'],
  ['reboot', 'watching', { keepsRelapsing: true, mayReboot: true }, 'click: owners-choice'],
  ['resume', 'asleep', { personActedAt: NOW }, 'now: is-down'],
  ['resume', 'vm-paused', {}, 'click: may-be-stopped'],
  ['resume', 'failed', {}, 'never: cannot-help'],
  ['more-memory', 'memory-full', {}, 'click: may-leak'],
  ['reboot', 'failed', {}, 'click: reboot-not-allowed'],
  ['reboot', 'failed', { mayReboot: true }, 'now: reboot-allowed'],
  ['reboot', 'failed', { mayReboot: true, isProtected: true }, 'click: protected'],
  ['reboot', 'failed', { mayReboot: true, stillWorking: ['dns'] }, 'click: others-work'],
  ['reboot', 'migrating', { mayReboot: true }, 'never: cannot-help'],
  ['reboot', 'unseen', { mayReboot: true }, 'click: unseen'],
  ['reboot', 'unseen', { mayReboot: true, since: ago(5) }, 'now: reboot-allowed'],
  ['force-stop', 'vm-frozen', {}, 'click: loses-unsaved'],
  ['force-stop', 'vm-frozen', { mayReboot: true, since: ago(5) }, 'now: reboot-allowed'],
  [
    'force-stop',
    'unseen',
    { mayReboot: true, since: ago(9), hasRebootFailed: true },
    'click: loses-unsaved',
  ],
  ['force-stop', 'failed', {}, 'never: cannot-help'],
  ['search', 'failed', { restraint: 'guest-busy' }, 'now: routine'],
  ['search', 'crash-loop', { checks: [] }, 'never: cannot-help'],
  ['search', 'crash-loop', { checks: [], takesCheckDown: true }, 'click: read-log-first'],
  ['restore', 'failed', { mayReboot: true }, 'click: owners-choice'],
  ['restore', 'failed', { hasDiskFault: true }, 'never: cannot-help'],
  ['service', 'failed', { atWork }, 'in 3: somebody-at-work'],
  ['service', 'failed', { atWork, checks: [], signs: undefined }, 'in 3: somebody-at-work'],
  ['service', 'failed', { atWork: { sign: 'shell', until: NOW } }, 'now: is-down'],
  ['service', 'failed', { atWork, personActedAt: NOW }, 'in 5: persons-turn'],
  ['service', 'fails-inside', { atWork }, 'in 6: no-progress'],
  ['service', 'stopped', { atWork }, 'click: stopped'],
  ['service', 'failed', { isInstalling: true }, 'now: is-down'],
  ['reboot', 'failed', { mayReboot: true, atWork }, 'in 3: somebody-at-work'],
  ['reboot', 'failed', { mayReboot: true, isInstalling: true }, 'click: installing'],
  ['resume', 'asleep', { atWork }, 'in 3: somebody-at-work'],
  ['search', 'failed', { atWork }, 'now: routine'],
  ['routine', undefined, { atWork }, 'in 3: somebody-at-work'],
  ['routine', undefined, {}, 'now: routine'],
  ['routine', undefined, { isLeftByRule: true }, 'click: left-by-rule'],
]

for (const [step, reason, more, expected] of TABLE)
  test(`${step} for ${reason} with ${JSON.stringify(more)}`, () => {
    assert.is(decide(step, reason, more), expected)
  })

test.run()
