/** The open outages of f76933e6. Its own code wrote their rows in this scene, and was killed. */
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { minutes } from '../../lib/base/clock.ts'
import { openDb } from '../../lib/base/db/db.ts'
import { rewriteOldIncidents } from '../../lib/base/db/migration-steps/0074-old-incidents.ts'
import { updateSuite } from '../support/update-scene.ts'
import { recorded } from './upgraded.ts'

const { test, open } = updateSuite('stored outages')
const STORED = JSON.parse(recorded('f76933e6', 'open-outages.json'))

for (const [name, { at, rows, unit }] of Object.entries(STORED))
  test(`an outage of f76933e6 goes on in its incident, and ends: ${name}`, async () => {
    const t = await open()
    const { scene } = t
    scene.jarvis.safety.settings.set({ level: 3 }, 'alice')
    await t.away(at - scene.clock.now(), async () => {
      const db = await openDb(join(scene.machine.data, 'jarvis.db'))
      db.exec(`delete from incidents; ${rows.join(';')}`)
      rewriteOldIncidents(db)
      db.close()
      Object.assign(t.unit(), unit)
    })
    const { incidents, jobs } = scene.jarvis
    const listEnded = () => incidents.ended().filter(({ kind }) => kind === 'check.down')
    await t.until(() => listEnded().length > 0, minutes(20))
    assert.equal(
      listEnded().map(({ openedAt, times, outage, end }) => [
        openedAt <= at,
        times,
        outage.checks,
        end.isBack,
      ]),
      [[true, 1, ['wiki'], true]],
    )
    assert.equal([jobs.open(), t.problem('check.down')], [[], undefined])
  })

test.run()
