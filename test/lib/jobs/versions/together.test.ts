import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { minutes } from '../../../../lib/base/clock.ts'
import type { Change } from '../../../../lib/cluster/changes/types.ts'
import { listUpdatedTogether } from '../../../../lib/jobs/versions/image/together.ts'

const updateOf = (name, minute) =>
  ({ kind: 'image', latest: minutes(minute), items: [{ name }] }) as Change
const applicationOf = (...names) => ({
  services: names.map((name) => ({ kind: 'container' as const, name })),
})

test('an earlier update and another application do not go back with a container', () => {
  const all = [
    updateOf('server', 60),
    updateOf('worker', 58),
    updateOf('db', 5),
    updateOf('wiki', 60),
  ]
  const applications = [applicationOf('server', 'worker', 'db'), applicationOf('wiki')]
  assert.equal(listUpdatedTogether([all[0]], all, applications), [{ name: 'worker' }])
})

test.run()
