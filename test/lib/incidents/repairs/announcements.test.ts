/** Announced work lasts as long as was chosen, whatever happens to the clock. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { days, hours, minutes } from '../../../../lib/base/clock.ts'
import { createAnnouncements } from '../../../../lib/incidents/diagnosis/presence/announcements.ts'
import { fakeClock } from '../../../support/clock.ts'
import { openTestDb } from '../../../support/database.ts'

for (const jump of [-1, 1])
  test(`an hour stays an hour if the clock jumps by ${jump} day`, async () => {
    const [db, clock] = [await openTestDb(), fakeClock()]
    const announcements = createAnnouncements(db, clock)
    announcements.set('guest/303', { until: clock.now() + hours(1), madeBy: 'alice' })
    clock.jump(days(jump))
    await clock.advance(minutes(59))
    assert.is(announcements.of('guest/303')?.until, clock.now() + minutes(1))
    await clock.advance(minutes(1))
    assert.is(announcements.of('guest/303'), undefined)
    assert.is(createAnnouncements(db, clock).of('guest/303'), undefined)
  })

test.run()
