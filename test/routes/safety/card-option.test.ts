/** The checkbox of a card, as a browser without JavaScript sends it. */
import * as assert from 'uvu/assert'
import { owner } from '../../../cli/drills/owner.ts'
import { minutes } from '../../../lib/base/clock.ts'
import { browserOf } from '../../support/people-on-stage.ts'
import { stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('the checkbox of a card')

const requestRollback = async () => {
  const stage = await open()
  const browser = await browserOf(stage, stage.website().site)
  const call = (tool, args) => stage.tools.call({ tool, args, caller: owner })
  await call('guest_snapshot', { vmid: 303, name: 'good' })
  const { approval } = await call('guest_rollback', { vmid: 303, snapshot: 'good', backUp: true })
  return { stage, browser, id: approval.id }
}

test('without its tick, nothing runs, and the card without the backup appears', async () => {
  const { stage, browser, id } = await requestRollback()
  assert.match(await browser.read(`/approvals/${id}`), /name="option"\s+type="checkbox" checked/)
  const page = await (await browser.post(`/approvals/${id}/approve`, { optionWas: 'on' })).text()
  assert.not.match(page, 'Jarvis first backs the guest up')
  assert.match(page, 'name="optionWas" value="off"')
  const { args, state } = stage.safety.approvals.current(id)
  assert.equal([args.backUp, state, stage.jobs.open()], [false, 'open', []])
})

test('with its tick, the approval starts the job that backs up first', async () => {
  const { stage, browser, id } = await requestRollback()
  await browser.post(`/approvals/${id}/approve`, { optionWas: 'on', option: 'on' })
  const stateOfJob = () => stage.jobs.list({ kind: 'rollback' })[0]?.state
  assert.ok(await stage.pass(minutes(10), () => stateOfJob() === 'done'))
})

test.run()
