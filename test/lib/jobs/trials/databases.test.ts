import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { whyNotFormerImages } from '../../../../lib/jobs/trials/files/databases.ts'

const FORMER = 'services:\n  app:\n    image: miniflux:2\n  db:\n    image: "postgres:17"\n'

test('a Compose file does not go back past a major version of its database', () => {
  assert.ok(whyNotFormerImages(['miniflux:2', 'postgres:18'], FORMER))
  assert.not.ok(whyNotFormerImages(['miniflux:3', 'postgres:17'], FORMER))
})

test.run()
