/** Push checks with a schedule, in Berlin. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { checkShape } from '../../../../lib/base/config/checks.ts'
import { silentLog } from '../../../../lib/base/log.ts'
import { createChecks } from '../../../../lib/cluster/checks/checks.ts'
import { fakeClock } from '../../../support/clock.ts'
import { openTestDb } from '../../../support/database.ts'

const deadline = suite('push checks with a schedule')
const ignore = () => {}

const start = async (schedule: string, at: string, before?) => {
  before?.checks.close()
  const db = before?.db ?? (await openTestDb())
  const time = fakeClock(Date.parse(at))
  const checks = createChecks({
    db,
    timeZone: 'Europe/Berlin',
    log: silentLog,
    // Without timers, days pass at no cost.
    clock: { ...time, after: () => ignore },
    configured: [checkShape.parse({ name: 'job', push: true, schedule })],
    guestOf: () => ({}),
    onChange: ignore,
    onDown: ignore,
    onBack: ignore,
  })
  checks.start()
  const call = () => checks.push(checks.tokenOf('job'), 'success')
  if (!before) call()
  const resultAt = async (later = at) => {
    await time.advance(Date.parse(later) - time.now())
    await checks.runNow('job')
    return checks.find('job').last.text
  }
  return { db, checks, call, resultAt }
}
const IN_TIME = 'called in time'
const FRIDAY = '2027-01-08T02:10+01:00'
const MISSED = 'no call for the run of Monday 11 January, 02:00'

deadline('the weekend is no outage, and a missed Monday is one until the next call', async () => {
  const first = await start('Mon-Fri 02:00', FRIDAY)
  assert.is(await first.resultAt('2027-01-11T02:59+01:00'), IN_TIME)
  assert.is(await first.resultAt('2027-01-11T03:01+01:00'), MISSED)
  const second = await start('mon..fri 02:00', '2027-01-11T09:00+01:00', first)
  assert.is(await second.resultAt(), MISSED)
  second.call()
  assert.is(await second.resultAt(), IN_TIME)
})

deadline('the awaited run follows summer time, UTC and a clock that is ahead', async () => {
  for (const [schedule, called, due] of [
    ['02:30', '2027-03-27T02:35+01:00', '2027-03-29T02:30+02:00'],
    ['02:30', '2027-10-31T02:35+02:00', '2027-11-01T02:30+01:00'],
    ['06:00', '2027-10-30T06:05+02:00', '2027-10-31T06:00+01:00'],
    ['06:00 utc', FRIDAY, '2027-01-08T06:00Z'],
    ['06:00', '2027-01-08T05:59:50+01:00', '2027-01-09T06:00+01:00'],
  ])
    assert.is((await start(schedule, called)).checks.find('job').dueAt, Date.parse(due), called)
})

deadline('after a restart, only what Jarvis has seen is claimed', async () => {
  for (const [before, after, text] of [
    ['mon 02:00', 'mon 02:00', `${MISSED}, unless it came while Jarvis was off`],
    ['tue 02:00', 'tue 02:00', IN_TIME],
    ['*/5', '*/5', IN_TIME],
    ['tue 02:00', 'sun 02:00', 'waiting for the next call'],
    ['2026-1-1', '2026-1-1', 'its schedule has ended'],
  ]) {
    const restarted = await start(after, '2027-01-11T09:00+01:00', await start(before, FRIDAY))
    assert.is(await restarted.resultAt(), text, after)
  }
})

deadline('a wrong schedule or name is refused with its own reason', () => {
  const parse = (more) => checkShape.safeParse({ name: 'job', push: true, ...more })
  for (const [more, reason] of [
    [{ schedule: '0 2 * * 1-5' }, 'such as mon..fri'],
    [{ schedule: '2-30' }, 'such as mon..fri'],
    [{ schedule: 'daily', everySeconds: 600 }, 'not both'],
    [{ name: 'a\u202eb' }, 'U+202E'],
    [{ name: 'a/b' }, 'slash'],
  ])
    assert.match(parse(more).error.issues[0].message, reason)
  assert.is(parse({ name: 'Garage 👩\u200d🔧' }).data.name, 'Garage 👩🔧')
})

deadline.run()
