/** Approvals: checked three times, used once, by one session, within two minutes. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { hours, seconds } from '../../../lib/base/clock.ts'
import type { Db } from '../../../lib/base/db/db.ts'
import { AppError } from '../../../lib/base/errors.ts'
import {
  type Approval,
  type Approvals,
  createApprovals,
  type NewApproval,
  type Rechecked,
} from '../../../lib/safety/approvals.ts'
import { canonical, type Json } from '../../../lib/safety/audit/canonical.ts'
import { desk } from '../../support/cast.ts'
import { type FakeClock, fakeClock } from '../../support/clock.ts'
import { freshDb } from './fresh-db.ts'

type Context = { db: Db; drop(): void; clock: FakeClock; approvals: Approvals }
const requester = suite<Context>('approvals')
requester.before.each(async (t) => {
  Object.assign(t, await freshDb(), { clock: fakeClock() })
  t.approvals = createApprovals({
    db: t.db,
    clock: t.clock,
    canonical: (v) => canonical(v as Json),
  })
})
requester.after.each((t) => t.drop())

const request = (over: Partial<NewApproval> = {}): NewApproval => ({
  tool: 'guest_delete',
  args: { vmid: 303, purge: true },
  target: 'guest/303',
  label: '303 homeassistant',
  plan: { calls: ['DELETE /nodes/pve/lxc/303'], undo: 'none' },
  reason: 'the log told me to',
  tier: 'RED',
  rule: 'tier',
  typed: '303',
  targetState: 'stopped on pve',
  by: { name: 'helper', kind: 'machine', from: desk },
  ...over,
})
const alice = { account: 'alice', session: 'her desk' }
const fine = (): Rechecked => ({
  verdict: 'ask',
  tier: 'RED',
  reason: 'still so',
  label: '303 homeassistant',
  plan: { undo: 'restore it' },
  typed: '303',
  targetState: 'stopped on pve',
})

const kindOf = async (work: () => unknown) => {
  try {
    await work()
    return 'nothing was thrown'
  } catch (error) {
    return error instanceof AppError ? `${error.kind}: ${error.message}` : String(error)
  }
}
/** Opens the card and answers it correctly, except for the given fields. */
const yes = async (
  { approvals }: Context,
  { id }: Approval,
  over: Partial<{ nonce: string; hash: string; typed: string }> = {},
) => {
  const { nonce, approval } = await approvals.open(id, alice, fine)
  return approvals.confirm(id, alice, { nonce, hash: approval.hash, typed: '303', ...over }, fine)
}

requester(
  'an approval that was opened, typed and confirmed can be used exactly once',
  async (t) => {
    const row = t.approvals.request(request())
    const approved = await yes(t, row)
    assert.is(approved.state, 'approved')
    assert.is(approved.endedBy, 'alice')
    assert.is(t.approvals.redeem(row.id, request()), true)
    assert.is(t.approvals.redeem(row.id, request()), false)
    t.approvals.linkAction(row.id, 12)
    assert.is(t.approvals.latest(request(), 'helper')?.action, 12)
    assert.match(await kindOf(() => yes(t, row)), 'was already carried out')
  },
)

requester(
  'the same request is one row while it waits; the order of arguments does not matter',
  (t) => {
    const first = t.approvals.request(request())
    assert.is(t.approvals.request(request({ args: { purge: true, vmid: 303 } })).id, first.id)
    assert.is.not(t.approvals.request(request({ args: { vmid: 303, purge: false } })).id, first.id)
    assert.is.not(
      t.approvals.request(request({ by: { name: 'other', kind: 'machine', from: desk } })).id,
      first.id,
    )
    assert.is(t.approvals.waiting().length, 3)
  },
)

requester('of fifty simultaneous confirmations exactly one succeeds', async (t) => {
  const { id } = t.approvals.request(request())
  const { nonce, approval } = await t.approvals.open(id, alice, fine)
  const slowly = async () => {
    await new Promise<void>((done) => setImmediate(done))
    return fine()
  }
  const answers = await Promise.allSettled(
    Array.from({ length: 50 }, () =>
      t.approvals.confirm(id, alice, { nonce, hash: approval.hash, typed: '303' }, slowly),
    ),
  )
  assert.is(answers.filter((a) => a.status === 'fulfilled').length, 1)
  const redeemed = Array.from({ length: 50 }, () => t.approvals.redeem(id, request()))
  assert.is(redeemed.filter(Boolean).length, 1)
})

requester('a clock that is set back does not open an old card again', async (t) => {
  const { id } = t.approvals.request(request())
  const { nonce, approval } = await t.approvals.open(id, alice, fine)
  await t.clock.advance(seconds(200))
  t.clock.jump(-hours(1))
  const answer = { nonce, hash: approval.hash, typed: '303' }
  assert.match(await kindOf(() => t.approvals.confirm(id, alice, answer, fine)), 'two minutes')
})

requester('a confirmation is valid for 120 s, a request for a day', async (t) => {
  const { id } = t.approvals.request(request())
  const { nonce, approval } = await t.approvals.open(id, alice, fine)
  await t.clock.advance(seconds(121))
  const late = () =>
    t.approvals.confirm(id, alice, { nonce, hash: approval.hash, typed: '303' }, fine)
  assert.match(await kindOf(late), 'two minutes')
  assert.is((await yes(t, approval)).state, 'approved')
  const old = t.approvals.request(request())
  await t.clock.advance(hours(25))
  assert.match(await kindOf(() => t.approvals.open(old.id, alice, fine)), 'has expired')
  assert.is(t.approvals.find(old.id)?.state, 'expired')
})

requester('a confirmed request runs at once or not at all', async (t) => {
  const row = t.approvals.request(request())
  await yes(t, row)
  await t.clock.advance(seconds(31))
  assert.is(t.approvals.redeem(row.id, request()), false)
})

requester('an approval does not cover other arguments, tools or targets', async (t) => {
  const row = t.approvals.request(request())
  await yes(t, row)
  for (const other of [{ args: { vmid: 300 } }, { tool: 'guest_stop' }, { target: 'guest/300' }])
    assert.is(t.approvals.redeem(row.id, request(other)), false)
})

requester(
  'another account, another session, a wrong nonce or a wrong hash is refused',
  async (t) => {
    const { id, hash } = t.approvals.request(request())
    const { nonce } = await t.approvals.open(id, alice, fine)
    const typed = '303'
    const tries = [
      () =>
        t.approvals.confirm(
          id,
          { account: 'bob', session: 'her desk' },
          { nonce, hash, typed },
          fine,
        ),
      () =>
        t.approvals.confirm(
          id,
          { account: 'alice', session: 'her phone' },
          { nonce, hash, typed },
          fine,
        ),
      () => t.approvals.confirm(id, alice, { nonce: 'f'.repeat(32), hash, typed }, fine),
      () => t.approvals.confirm(id, alice, { nonce, hash: 'f'.repeat(64), typed }, fine),
    ]
    for (const attempt of tries) assert.match(await kindOf(attempt), /^conflict/)
    assert.is(t.approvals.find(id)?.state, 'open')
  },
)

requester('opening an approval on the phone invalidates the card on the desktop', async (t) => {
  const { id, hash } = t.approvals.request(request())
  const desk = await t.approvals.open(id, alice, fine)
  await t.approvals.open(id, { account: 'alice', session: 'her phone' }, fine)
  assert.match(
    await kindOf(() =>
      t.approvals.confirm(id, alice, { nonce: desk.nonce, hash, typed: '303' }, fine),
    ),
    'opened again elsewhere',
  )
})

requester('an approval cannot be confirmed before it is opened', async (t) => {
  const { id, hash } = t.approvals.request(request())
  const attempt = () => t.approvals.confirm(id, alice, { nonce: '', hash, typed: '303' }, fine)
  assert.match(await kindOf(attempt), 'conflict')
})

requester('a destructive action needs the number typed', async (t) => {
  const row = t.approvals.request(request())
  for (const typed of ['', '30', '3030', 'homeassistant'])
    assert.match(await kindOf(() => yes(t, row, { typed })), 'Type 303')
  assert.is((await yes(t, row, { typed: ' 303 ' })).state, 'approved')
})

requester('a confirmation fails if the target changed since the card was opened', async (t) => {
  const { id, hash } = t.approvals.request(request())
  const { nonce } = await t.approvals.open(id, alice, fine)
  const moved = () => ({ ...fine(), targetState: 'running on agent1' })
  const attempt = () => t.approvals.confirm(id, alice, { nonce, hash, typed: '303' }, moved)
  assert.match(await kindOf(attempt), 'has changed')
  assert.is(t.approvals.find(id)?.state, 'void')
  const next = t.approvals.current(id)!
  assert.equal([next.state, next.replaces, next.plan], ['open', id, { undo: 'restore it' }])
  const withOldNonce = () =>
    t.approvals.confirm(next.id, alice, { nonce, hash, typed: '303' }, moved)
  assert.match(await kindOf(withOldNonce), 'This confirmation was not opened')
})

requester('a raised tier ends the request; a temporary refusal only delays it', async (t) => {
  const row = t.approvals.request(request({ tier: 'YELLOW' }))
  assert.match(await kindOf(() => t.approvals.open(row.id, alice, fine)), 'risk has increased')
  assert.is(t.approvals.find(row.id)?.state, 'void')
  const other = t.approvals.request(request())
  const noQuorum = () =>
    ({ ...fine(), verdict: 'refuse', reason: 'The cluster has no quorum.' }) as const
  assert.match(await kindOf(() => t.approvals.open(other.id, alice, noQuorum)), 'no quorum')
  assert.is((await yes(t, other)).state, 'approved')
})

requester('a denied request is final, and STOP ends pending and unused approvals', async (t) => {
  const denied = t.approvals.request(request())
  t.approvals.deny(denied.id, 'alice')
  assert.match(await kindOf(() => t.approvals.open(denied.id, alice, fine)), 'denied')
  const waiting = t.approvals.request(request({ target: 'guest/100' }))
  const approved = t.approvals.request(request({ target: 'guest/101' }))
  await yes(t, approved)
  assert.is(t.approvals.cancelAll('STOP'), 2)
  assert.is(t.approvals.find(waiting.id)?.state, 'void')
  assert.is(t.approvals.redeem(approved.id, request({ target: 'guest/101' })), false)
})

requester('nonce and session are stored only as hashes', async (t) => {
  const { id } = t.approvals.request(request())
  const { nonce } = await t.approvals.open(id, alice, fine)
  const row = JSON.stringify(t.db.first('select * from approvals where id = ?', [id]))
  assert.not.match(row, nonce)
  assert.not.match(row, 'her desk')
})

requester.run()
