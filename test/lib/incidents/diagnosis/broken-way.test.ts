/** Which guests that Jarvis cannot look into are taken for one outage. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { findBrokenWay } from '../../../../lib/incidents/problems/causes/broken-way.ts'
import { buildCauseGraph } from '../../../../lib/incidents/problems/causes/graph.ts'

const test = suite('guests that fall silent together')

const idsWith = (isSluggish) => {
  const problems = ['guest/100', 'guest/101'].map((object) => ({
    id: `check.down ${object}`,
    object,
    severity: 'crit',
    since: 0,
    cause: 'timeout',
    outage: { checks: [], diagnoses: [{ cause: 'unknown', reason: 'unseen' }] },
  }))
  const scene = {
    now: 0,
    sinceOf: () => undefined,
    whyUnseen: () => 'why',
    obstacleOf: () => (isSluggish ? 'no-answer' : undefined),
  }
  const state = { check: { name: 'Shop' }, since: 0 }
  const outages = new Map(problems.map(({ id }) => [id, [state]]))
  const way = findBrokenWay(problems, outages, scene, () => undefined)
  return buildCauseGraph(way.problems, way.links, scene).problems.map(({ id }) => id)
}

test('they are one problem, unless they are too slow for their own node as well', () => {
  assert.equal(idsWith(false), ['check.down jarvis way'])
  assert.equal(idsWith(true), ['check.down guest/100', 'check.down guest/101'])
})

test.run()
