/** The checks of an open terminal socket: pings, and whether the session is still valid. */
import { EventEmitter } from 'node:events'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Caller, createAuth } from '../../../lib/safety/accounts/auth.ts'
import { timeLeftOf } from '../../../lib/safety/accounts/expiry.ts'
import { watchOver } from '../../../routes/terminals/socket.ts'
import { alice } from '../../support/cast.ts'
import { fakeClock } from '../../support/clock.ts'
import { openTestDb } from '../../support/database.ts'

const watched = suite('checks of a terminal socket')

const setUp = (isGood = () => true) => {
  const clock = fakeClock()
  const news = new EventEmitter()
  const said: string[] = []
  const socket = Object.assign(news, {
    isPaused: false,
    ping: () => said.push('ping'),
    terminate: () => said.push('terminate'),
    close: (code: number) => said.push(`close ${code}`),
  })
  const stop = watchOver(socket as never, clock, isGood)
  return { clock, said, stop, answer: () => news.emit('pong') }
}

watched('it is pinged every 25 s, and closed when a ping was not answered', async () => {
  const t = setUp()
  await t.clock.advance(25_000)
  t.answer()
  await t.clock.advance(25_000)
  assert.equal(t.said, ['ping', 'ping'])
  await t.clock.advance(25_000)
  assert.equal(t.said, ['ping', 'ping', 'terminate'])
  t.stop()
  assert.is(t.clock.waiting(), 0)
})
watched('a session that has ended closes its sockets within a minute', async () => {
  let good = true
  const t = setUp(() => good)
  await t.clock.advance(24_000)
  t.answer()
  good = false
  await t.clock.advance(1_000)
  t.answer()
  await t.clock.advance(25_000)
  t.answer()
  await t.clock.advance(10_000)
  assert.is(t.said.at(-1), 'close 4401')
  t.stop()
})
watched('a session closes its sockets when it expires, and use puts that off', async () => {
  const clock = fakeClock()
  const sessions = { idleHours: 1, absoluteDays: 1 }
  const db = await openTestDb()
  const auth = createAuth({ db, clock, sessions, cost: { N: 16, r: 8, p: 1 } })
  await auth.accounts.create(alice)
  const accountId = auth.accounts.find(alice.name)!.id
  const { id, secret } = auth.sessions.open({ accountId, address: '', browser: '' })
  const caller: Caller = { kind: 'person', name: '', scope: 'view', from: '', session: { id } }
  const began = clock.now()
  const closedAfter: number[] = []
  const close = () => closedAfter.push(clock.now() - began)
  const socket = { on() {}, ping() {}, isPaused: true, close } as never
  const timeLeft = timeLeftOf(auth, clock, caller)
  const stop = watchOver(socket, clock, () => auth.holds(caller), undefined, timeLeft)
  await clock.advance(61_234)
  auth.sessions.find(secret, '')
  await clock.advance(3_700_000)
  stop()
  db.close()
  assert.equal(closedAfter, [3_661_234])
})
watched.run()
