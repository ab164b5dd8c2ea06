import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createOffers } from '../../../../lib/assistant/runbooks/offers.ts'
import { refuseLocked } from '../../../../lib/tools/inside/reach.ts'

const test = suite('the dry runs of offered steps')

test('an alert waits for the policy when an offered change becomes the proved cause', async () => {
  let onChecked = () => {}
  const offers = createOffers({
    tools: { dryRun: async () => ({ verdict: { verdict: 'run' } }) },
    clock: { monotonic: () => 1000 },
    onChecked: () => onChecked(),
    mayFixUnanswered: () => true,
  })
  const steps = [{ tool: 'guest_rollback', args: {} }]
  const plan = { runbook: {}, decision: { when: 'click' }, steps }
  const expectOneWait = async (next) => {
    const checked = new Promise((done) => {
      onChecked = done
    })
    assert.ok(offers.check(1, { next, plans: [] }))
    await checked
    assert.not.ok(offers.check(1, { next, plans: [] }))
  }
  await expectOneWait(plan)
  await expectOneWait({ ...plan, mayBeAnnounced: true })
  assert.is(offers.mayRunUnanswered(1, steps), true)
})

test('a way back stays on offer while a task locks its guest', async () => {
  let onChecked = () => {}
  const checked = new Promise((done) => {
    onChecked = done
  })
  const offers = createOffers({
    tools: { dryRun: () => Promise.reject(refuseLocked('302 adguard')) },
    clock: { monotonic: () => 1000 },
    onChecked,
    mayFixUnanswered: () => false,
  })
  const steps = [{ tool: 'guest_rollback', args: {} }]
  offers.check(1, { next: { runbook: {}, decision: { when: 'click' }, steps }, plans: [] })
  await checked
  assert.equal(offers.listRefusals(1), [])
})

test.run()
