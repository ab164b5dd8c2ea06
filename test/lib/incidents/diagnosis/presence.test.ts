import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { minutes } from '../../../../lib/base/clock.ts'
import { createPresence } from '../../../../lib/incidents/diagnosis/presence/presence.ts'
import { NOON } from '../../../support/clock.ts'

test('a guest that no longer answers keeps its signs of work until they run out', async () => {
  let now = NOON
  const presence = createPresence({
    clock: { now: () => now },
    announcements: { of: () => undefined },
    isRunning: () => true,
    readActivity: async () => (now === NOON ? { terminals: [{ usedAt: NOON }] } : undefined),
  })
  const signs = []
  for (; now <= NOON + minutes(12); now += minutes(4)) {
    await presence.read('guest/303')
    signs.push(presence.of('guest/303')?.sign)
  }
  assert.equal(signs, ['shell', 'shell', 'shell', undefined])
})

test.run()
