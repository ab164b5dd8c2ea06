/** The state, the next step and the deadline of an outage, as a table. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { hours, minutes, seconds } from '../../../../lib/base/clock.ts'
import { deriveCourse } from '../../../../lib/incidents/repairs/course.ts'

const test = suite('the course of an outage')

const NOW = hours(1000)
const planOf = (name, more = {}) => ({
  runbook: { name, isTriedOnce: true },
  steps: [{ tool: name, args: {} }],
  decision: { when: 'now' },
  ...more,
})
const start = planOf('start', { losesNothing: true })
const restart = planOf('restart')
const later = planOf('restart', {
  decision: { when: 'at', at: NOW + minutes(4), isDiscouraged: true },
})
const reboot = planOf('reboot', { decision: { when: 'click' } })
const allowedReboot = planOf('reboot')

const tried = ({ runbook, steps }, result, { ago = 0, by = 'machine' } = {}) => ({
  result,
  isOfThisOutage: true,
  job: {
    by: { kind: by },
    startedAt: NOW - ago,
    endedAt: NOW - ago,
    input: { runbook: runbook.name, steps },
  },
})
const failures = (length, more) => Array.from({ length }, () => tried(start, 'failed', more))

/** `state next automatic deadline`, with the deadline in seconds from now. */
const courseOf = (plans, attempts = [], more = {}) => {
  const { state, next, automatic, deadline } = deriveCourse({
    now: NOW,
    since: NOW - hours(1),
    plans,
    attempts,
    approvalOf: () => undefined,
    isAllowed: () => true,
    heldUntil: () => 0,
    findObstacle: () => undefined,
    ...more,
  })
  const words = [
    state,
    next?.runbook.name,
    automatic?.runbook.name,
    deadline && (deadline - NOW) / 1000,
  ]
  return words.map((word) => word ?? '-').join(' ')
}

test('a start runs at once, and again with pauses that add up to an hour', () => {
  assert.is(courseOf([start, reboot]), 'due start start -')
  const pauses = [1, 2, 3, 4, 5, 6, 7, 8].map((n) => courseOf([start, reboot], failures(n)))
  assert.equal(
    pauses,
    [30, 60, 120, 240, 480, 900, 900, 900].map((s) => `waiting reboot start ${s}`),
  )
  assert.is(courseOf([start, reboot], failures(1, { ago: seconds(30) })), 'due reboot start -')
  assert.is(courseOf([start, reboot], failures(9, { ago: minutes(20) })), 'click reboot - -')
})

test('an announced revert has one turn, also if the outage then names another service', () => {
  const revertOf = (args) =>
    planOf('take-back-change', {
      steps: [{ tool: 'change_revert', args: { vmid: 303, ...args } }],
      mayBeAnnounced: true,
      isAnnounced: true,
    })
  const refused = tried(revertOf({ changes: [1], service: 'nginx.service' }), 'refused')
  refused.job.state = 'failed'
  refused.job.input.isAnnounced = true
  const stateOf = (args) => courseOf([revertOf(args)], [refused]).split(' ')[0]
  assert.is(stateOf({ changes: [1], service: 'php-fpm.service' }), 'click')
  assert.is(stateOf({ changes: [2], service: 'nginx.service' }), 'due')
})

test('a package that has not helped leaves the button for the next package', () => {
  for (const args of [{ changes: [1] }, { reinstall: true }]) {
    const [first, second] = ['lxc-pve', 'pve-container'].map((name) =>
      planOf('revert', {
        steps: [{ tool: 'change_revert', args: { node: 'pve', packages: [name], ...args } }],
        decision: { when: 'click' },
      }),
    )
    assert.is(courseOf([second], [tried(first, 'persists')]), 'click revert - -')
  }
})

test('the clicks of a person use up no tries, and tries before a need came back do not count', () => {
  assert.is(courseOf([start], failures(20, { by: 'person' })), 'due - start -')
  const renewed = { ...start, countsFrom: NOW - minutes(1) }
  assert.is(courseOf([renewed], failures(9, { ago: minutes(2) })), 'due start start -')
})

test('a restart waits for its time, and no harsher step overtakes it', () => {
  assert.is(courseOf([later]), 'waiting - restart 240')
  assert.is(courseOf([later, allowedReboot]), 'waiting reboot restart 240')
})

test('a restart is tried once, and then the reboot waits for a click unless it is allowed', () => {
  const inVain = [tried(restart, 'persists')]
  assert.is(courseOf([restart, reboot], inVain), 'click reboot - -')
  assert.is(courseOf([restart, allowedReboot], inVain), 'due reboot reboot -')
  assert.is(courseOf([restart], inVain), 'manual - - -')
})

test('a step that was refused is no reason for a harsher one, and returns', () => {
  assert.is(
    courseOf([restart, allowedReboot], [tried(restart, 'refused')]),
    'due restart restart -',
  )
  const clicked = (ago) => [tried(reboot, 'refused', { ago, by: 'person' })]
  assert.is(courseOf([reboot], clicked(minutes(11))), 'click reboot - -')
})

test('a no ends the tries of that step, but a no to a reboot is no no to a start', () => {
  assert.is(courseOf([start], [tried(start, 'declined')]), 'click start - -')
  assert.is(courseOf([start, reboot], [tried(reboot, 'declined')]), 'due start start -')
})

test('a running job, an approval, an obstacle and another job each have their state', () => {
  const running = [tried(start, 'running')]
  assert.is(courseOf([start], running), 'running start - -')
  assert.is(courseOf([start], running, { approvalOf: () => 7 }), 'approval start - -')
  assert.is(courseOf([start], [], { findObstacle: () => 'It is locked.' }), 'blocked start start -')
  assert.is(courseOf([start], [], { heldUntil: () => NOW + minutes(5) }), 'waiting start start 300')
  assert.is(courseOf([start], [], { isAllowed: () => false }), 'click start - -')
})

const flaw = { kind: 'missing-program', subject: 'express' }
const flawed = { ...start, staysNext: true, flaw }
const search = planOf('search', {
  decision: { when: 'click', code: 'last-way', isDiscouraged: true },
})
const failedWith = (facts) => {
  const attempt = tried(start, 'persists')
  Object.assign(attempt.job.input, facts)
  return attempt
}

test('after two starts with the same error, the backup has the main button and the tries go on', () => {
  const [same, other] = [failedWith({ flaw }), failedWith({ flaw: { ...flaw, subject: 'ws' } })]
  assert.is(courseOf([flawed, search], [same]), 'waiting start start 30')
  assert.is(courseOf([flawed, search], [other, other]), 'waiting start start 60')
  assert.is(courseOf([flawed, search], [same, same]), 'waiting search start 60')
})

test('a start is repeated only once its faulty file has changed', () => {
  const attempts = [failedWith({ flaw, faultyVersion: 'a' })]
  assert.is(courseOf([{ ...flawed, faultyVersion: 'a' }], attempts), 'manual - - -')
  assert.is(courseOf([{ ...flawed, faultyVersion: 'b' }], attempts), 'waiting start start 30')
})

test('the editor comes before the backup, and after a move of data also before a reboot', () => {
  const withFile = (plan, leads) => courseOf([plan], [], { fileToEdit: { path: '/etc/a', leads } })
  assert.is(withFile(search, false), 'manual - - -')
  assert.is(withFile(reboot, false), 'click reboot - -')
  assert.is(withFile(reboot, true), 'manual - - -')
})

test.run()
