/** An approval does what its card says, or it ends and offers the new plan. */
import * as assert from 'uvu/assert'
import { owner } from '../../../cli/drills/owner.ts'
import { minutes, seconds } from '../../../lib/base/clock.ts'
import { taintContextOf } from '../../../lib/tools/policy-input.ts'
import { butler } from '../../support/actions.ts'
import { incidentOf, stageSuite } from '../../support/stage.ts'

const { test, open } = stageSuite('changed plans')

const desk = { account: owner.name, session: 'desk' }

/** At level 2, every change of a machine needs an approval. */
const begin = async (options = {}) => {
  const stage = await open({ safety: { level: 2 }, isIdle: true, ...options })
  const ask = (tool, args, caller = butler) => stage.tools.call({ tool, args, caller })
  const review = (id) => stage.tools.open(id, desk)
  const confirm = ({ approval: { id, hash, typed }, nonce }) =>
    stage.tools.confirm(id, { caller: owner, session: 'desk' }, { nonce, hash, typed })
  return { stage, ask, review, confirm, approvals: stage.safety.approvals }
}

test('opening shows the present plan, and the machine learns the outcome of that', async () => {
  const { stage, ask, review, confirm, approvals } = await begin()
  const call = ['guest_snapshot', { vmid: 303, name: 'mine' }] as const
  stage.safety.taint.taint(taintContextOf({ caller: butler }), 'a log')
  const first = approvals.find((await ask(...call)).approval.id)
  await ask('guest_snapshot', { vmid: 303, name: 'other' }, owner)
  const card = await review(first.id)
  assert.match(card.approval.plan.before, 'other')
  assert.is(approvals.find(first.id).state, 'void')
  const kept = (a) => [a.askedBy, a.askedFamily, a.askedToken, a.expiresAt, a.plan.tainted]
  assert.equal(kept(card.approval), kept(first))
  assert.is(first.plan.tainted, true)
  assert.is((await ask(...call)).approval.id, card.approval.id)
  const done = await confirm(card)
  assert.equal([done.state, (await ask(...call)).id], ['done', done.id])
})

test('asking again does not reuse a request with an outdated plan', async () => {
  const { ask, approvals } = await begin()
  const call = ['guest_snapshot', { vmid: 303, name: 'mine' }] as const
  const first = (await ask(...call)).approval.id
  await ask('guest_snapshot', { vmid: 303, name: 'other' }, owner)
  const second = (await ask(...call)).approval.id
  assert.equal(
    approvals.waiting().map(({ id, replaces }) => [id, replaces]),
    [[second, first]],
  )
})

test('the reboot of a node names a guest that was started after the request', async () => {
  const { stage, ask, review } = await begin()
  await ask('guest_shutdown', { vmid: 100 }, owner)
  const guest = stage.world.guest(100)
  stage.world.become(guest, 'stopped')
  await stage.pass(seconds(30))
  const { approval } = await ask('node_reboot', { node: guest.node }, owner)
  stage.world.become(guest, 'running')
  await stage.pass(seconds(30))
  assert.match((await review(approval.id)).approval.plan.goes, `100 ${guest.name}`)
})

test('uptime, free bytes and ages end no request', async () => {
  const { stage, ask, review } = await begin({ safety: { level: 3 } })
  await ask('guest_snapshot', { vmid: 303, name: 'good' }, owner)
  const calls = [
    ['guest_rollback', { vmid: 303, snapshot: 'good' }],
    ['guest_reboot', { vmid: 302 }],
    ['guest_backup', { vmid: 302 }],
    ['guest_restore_over', { vmid: 302 }],
    ['backup_test', { vmid: 302 }],
    ['node_reboot', { node: 'agent' }],
  ]
  const asked = []
  for (const [tool, args] of calls) {
    const { approval, text } = await ask(tool, args)
    assert.ok(approval, `${tool}: ${text}`)
    asked.push(approval.id)
  }
  await stage.skip(minutes(10))
  for (const id of asked) {
    const { approval } = await review(id)
    assert.is(approval.id, id, approval.tool)
  }
})

test('a runbook follows its request to the new plan', async () => {
  const { stage, review, confirm, approvals } = await begin({ isIdle: false })
  stage.scenarios.on('guest-crashed', '303')
  await stage.pass(minutes(3), () => approvals.waiting().length > 0)
  await stage.pass(seconds(2))
  stage.world.guest(303).name = 'renamed'
  const card = await review(approvals.waiting()[0].id)
  assert.ok(card.approval.replaces)
  await stage.pass(seconds(2))
  const { id } = incidentOf(stage, 'guest.crashed')
  assert.equal(stage.runbooks.statusOf(id), { is: 'approval', approval: card.approval.id })
  await confirm(card)
  await stage.pass(minutes(1))
  assert.is(stage.runbooks.jobOf(id).state, 'done')
})

test.run()
