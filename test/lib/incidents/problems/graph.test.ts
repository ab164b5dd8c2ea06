/** What follows from a link between two problems, whichever they are. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { buildCauseGraph } from '../../../../lib/incidents/problems/causes/graph.ts'

const test = suite('graph of causes')

const problem = (id, severity = 'warn') => ({ id, says: id, severity, evidence: [] })
const [pool, storage, guest] = [problem('pool'), problem('storage'), problem('guest', 'crit')]
const chain = [
  { causes: [storage], effects: [guest] },
  { causes: [pool], effects: [storage] },
]
const fold = (links, scene = {}) =>
  buildCauseGraph([pool, storage, guest], links, scene).problems.map(({ id, severity, partOf }) =>
    [id, partOf ? `of ${partOf}` : severity].join(' '),
  )
const only = (name) => (one) => (one.id ?? one) === name || undefined

test('a chain ends in its deepest cause, which is as urgent as any effect', () => {
  assert.equal(fold(chain), ['pool crit'])
  assert.equal(fold(chain.toReversed()), ['pool crit'])
})

test('an effect with an incident stays until it is merged into that of the root', () => {
  assert.equal(fold(chain, { sinceOf: only('guest') }), ['pool crit', 'guest of pool'])
})

test('what is muted hides nothing, and alarms through nothing', () => {
  assert.equal(fold(chain, { isMuted: only('pool') }), ['pool warn', 'storage crit'])
  assert.equal(fold(chain, { isMuted: only('guest') }), ['pool warn', 'guest crit'])
})

test('a problem with a runbook of the owner keeps its incident, unless it is a symptom', () => {
  const scene = { hasOwnRunbook: only('guest') }
  assert.equal(fold(chain, scene), ['pool warn', 'guest crit'])
  assert.equal(fold([{ ...chain[0], areSymptoms: true }, chain[1]], scene), ['pool warn'])
})

test('problems that explain each other leave one', () => {
  assert.equal(fold([...chain, { causes: [guest], effects: [pool] }]), ['pool crit'])
})

test('an incident that only clears hides no chain of problems', () => {
  const toGone = { causes: [{ id: 'gone' }], effects: [storage] }
  assert.equal(fold([toGone]), ['pool warn', 'guest crit'])
  assert.equal(fold([toGone, chain[0]]), ['pool warn', 'guest crit'])
  assert.equal(fold([chain[0], toGone]), ['pool warn', 'storage crit'])
})

test('of several signs of one fault, the one with an incident leads', () => {
  const links = [{ causes: [pool, storage], effects: [guest] }]
  assert.equal(fold(links), ['pool crit'])
  assert.equal(fold(links, { sinceOf: only('storage') }), ['storage crit'])
})

test.run()
