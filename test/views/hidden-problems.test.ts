/** A screen that has no room for all problems counts the others. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { incidents } from '../../views/panels/incidents.ts'
import { headOf } from '../../views/wall/wall.ts'
import { NOON } from '../support/clock.ts'
import { incidentOf } from '../support/incidents.ts'
import { calmEvening } from '../support/snapshots.ts'

const test = suite('hidden problems')

const extra = { now: NOON, timeZone: 'UTC', events: [] }
const openIncidents = (length: number) =>
  Array.from({ length }, (_, i) => incidentOf(`30${i} homeassistant-${i}`, i + 1))

test('the dashboard counts what a short and a tall window leave out', () => {
  const countsOf = (length: number): string[] => {
    const open = openIncidents(length)
    const model = incidents.model(calmEvening(), { ...extra, incidents: { open, ended: [] } })
    return String(incidents.html(model)).match(/\d+ more/g) ?? []
  }
  assert.equal([3, 4, 6].map(countsOf), [[], ['1 more'], ['3 more', '2 more']])
})

test('the wall counts all problems that it does not name', () => {
  const restOf = (length: number): string => {
    const problems = openIncidents(length).map((one) => ({ ...one, since: NOON }))
    return headOf(calmEvening(), { ...extra, problems }).rest
  }
  assert.match(restOf(2), '301 homeassistant-1 crashed.')
  assert.match(restOf(3), '2 more problems.')
  assert.match(restOf(6), '5 more problems.')
})

test.run()
