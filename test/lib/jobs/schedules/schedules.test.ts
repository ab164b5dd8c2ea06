/** What the schedules of updates and of restore tests share. The clock starts on a Wednesday at noon. */
import * as assert from 'uvu/assert'
import { hours, minutes } from '../../../../lib/base/clock.ts'
import { timeOfDay } from '../../../../lib/base/format.ts'
import { createWhyPaused, scheduleRequester } from '../../../../lib/jobs/schedules/approval.ts'
import {
  describeMissed,
  windowsAround,
  windowWithoutRun,
} from '../../../../lib/jobs/schedules/window.ts'
import { covers } from '../../../../lib/jobs/updates/schedule/bounds.ts'
import { createRights } from '../../../../lib/safety/accounts/rights.ts'
import { roleToApprove } from '../../../../lib/tools/approvers.ts'
import { reportSkippedTests, runDueTests } from '../../../../lib/tools/backups/scheduled.ts'
import { jobSuite } from '../../../support/job-scene.ts'

const { test, open } = jobSuite('approved schedules')
const BERLIN = 'Europe/Berlin'

test('a window ends at the hour on its card when the clocks change', () => {
  const [spring, autumn] = [Date.UTC(2026, 2, 28), Date.UTC(2026, 9, 24)]
  for (const [day, hour, length, expected] of [
    [spring, 1, 3, '01:00 04:00'],
    [spring, 2, 2, '03:00 04:00'],
    [spring, 3, 1, '03:00 04:00'],
    [spring, 23, 3, '23:00 02:00'],
    [autumn, 1, 3, '01:00 04:00'],
    [autumn, 1, 1, '01:00 02:00'],
    [autumn, 2, 1, '02:00 03:00'],
  ]) {
    const { from, until } = windowsAround({ day: 'sunday', hour, hours: length }, BERLIN, day).next
    assert.is(`${timeOfDay(from, BERLIN)} ${timeOfDay(until, BERLIN)}`, expected)
    assert.ok(until - from <= hours(length + 1))
    assert.is.not(timeOfDay(until - hours(1), BERLIN), timeOfDay(until, BERLIN))
  }
})

test('a window that summer time skips is reported, and not moved', () => {
  const schedule = { day: 'sunday', hour: 2, hours: 1, approvedAt: 0 }
  const now = Date.UTC(2026, 2, 29, 1, 1)
  assert.is(windowsAround(schedule, BERLIN, now - hours(5)).next.from, Date.UTC(2026, 3, 5))
  const window = windowWithoutRun(schedule, undefined, BERLIN, now)
  assert.ok(window.isMissed)
  assert.match(describeMissed(schedule, window, BERLIN, now), /summer time.*5 April at 02:00/)
  assert.not.ok(windowWithoutRun(schedule, window, BERLIN, now))
})

test('an approver who is now an operator pauses updates, but not restore tests', () => {
  const rights = createRights({ accounts: { find: () => ({ role: 'operate' }) } })
  const safety = { limits: { breaker() {} }, level: () => 3, policyContext: () => ({}) }
  const whyPaused = createWhyPaused(rights, safety)
  assert.match(String(whyPaused({ approvedBy: 'alice' })), 'An admin must approve')
  assert.is(whyPaused({ approvedBy: 'alice' }, 'operate'), undefined)
})

test('only the whole tag puts a guest on the schedule', () => {
  const tags = ['auto', 'Auto', 'no-auto', 'automatic', 'aut']
  const covered = tags.filter((one) => covers({ tag: 'auto' }, { tags: ['web', one] }))
  assert.equal(covered, ['auto', 'Auto'])
})

test('adding the tag needs an admin, and removing it counts before the next poll', async () => {
  const t = await open()
  const { node } = t.world.guest(302)
  const setTags = (tags) => t.asRoot('PUT', `/nodes/${node}/lxc/302/config`, { tags })
  await setTags('auto')
  await t.scene.pass(minutes(1))
  const { tools, jobs } = t.scene.jarvis
  const { call } = tools
  let answer: string | undefined
  tools.call = async (request) => {
    if (request.tool !== 'guest_update_due') return call(request)
    t.world.guest(302).tags = []
    const result = await call(request)
    answer = result.text
    return result
  }
  await t.call('guest_update_schedule', { day: 'daily', hour: 12, waitDays: 0, tag: 'auto' })
  assert.ok(await t.scene.pass(minutes(10), () => answer !== undefined))
  assert.match(answer, 'no longer has the tag auto')
  assert.equal(jobs.list(), [])

  const edit = (tag) => t.plan('guest_configure', { vmid: 303, tags: [tag] })
  const { plan, verdict } = await edit('Auto')
  assert.equal(
    [verdict.verdict, roleToApprove({ tool: 'guest_configure', plan })],
    ['ask', 'admin'],
  )
  assert.match(plan.warnings[0], 'The schedule of updates then updates the guest')
  assert.is((await edit('no-auto')).verdict.verdict, 'run')
})

test('restore tests report a missed window and a pause once, and a stored plan goes on', async () => {
  const t = await open()
  const { clusterJobs, tools, jobs, rights, safety } = t.scene.jarvis
  const stored = { everyDays: 7, vmids: [302], skip: [], approvedBy: 'ada', approvedAt: 0 }
  const messagesOf = (plan) => {
    const told = []
    const tell = (text) => told.push(text)
    clusterJobs.tests.setPlan(undefined, { ...stored, ...plan })
    reportSkippedTests(clusterJobs, undefined, tell)
    reportSkippedTests(clusterJobs, undefined, tell)
    return told
  }
  const run = () => t.scene.during(runDueTests(clusterJobs, tools, undefined))
  assert.equal(messagesOf({ hour: 5 }), [])
  assert.equal(messagesOf({ hour: 5, lastRun: { from: 0 } }), [
    'Jarvis was not running during the window of Wednesday 10 June at 05:00, so all guests are left for the next run, on Thursday 11 June at 05:00.',
  ])
  await run()
  const { whyEnded } = rights
  rights.whyEnded = ({ name }) => (name === 'ada' ? 'The account ada was removed.' : undefined)
  assert.equal(messagesOf({ hour: 12 }), [
    'The account ada was removed. An operator or admin must approve the schedule again.',
  ])
  await run()
  assert.equal(jobs.list(), [])
  rights.whyEnded = whyEnded
  await run()
  assert.equal(
    jobs.list().map(({ kind }) => kind),
    ['restore-test'],
  )

  const verdictOf = (tool, more) => {
    const context = { ...safety.policyContext(), quorate: true, ...more }
    return safety.judge({ tool, args: {}, targets: [], caller: scheduleRequester('x'), context })
      .verdict
  }
  assert.is(verdictOf('backup_test_due'), 'run')
  assert.is(verdictOf('backup_find_working'), 'ask')
  assert.is(verdictOf('backup_test_due', { limit: { rule: 'rate', reason: '' } }), 'ask')
  const overrides = [{ tool: 'backup_test_due', tier: 'RED', why: 'noise' }]
  assert.is(verdictOf('backup_test_due', { overrides }), 'ask')
})

test('a run that a wrong clock has dated far ahead stops no schedule', () => {
  const now = Date.UTC(2026, 5, 10, 3, 30)
  const dueAfter = (from) =>
    windowWithoutRun({ day: 'daily', hour: 3, hours: 2, approvedAt: 0 }, { from }, 'UTC', now)
  assert.not.ok(dueAfter(now))
  assert.is(dueAfter(Date.UTC(2036, 0)).isMissed, false)
})

test.run()
