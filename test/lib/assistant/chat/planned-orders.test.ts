/** Orders with a time: real tool executor, simulated cluster, and a clock that the test moves. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Chat, createChat } from '../../../../lib/assistant/chat/chat.ts'
import { dueAtOf } from '../../../../lib/assistant/chat/intents/timing.ts'
import { createIntents } from '../../../../lib/assistant/chat/intents.ts'
import { hours, minutes } from '../../../../lib/base/clock.ts'
import { silentLog } from '../../../../lib/base/log.ts'
import { calls, converse, desk, said, settled } from '../../../support/chat.ts'
import { type FakeClock, fakeClock } from '../../../support/clock.ts'
import { openTestJarvis, stateIn, type TestJarvis } from '../../../support/test-jarvis.ts'
import { household } from './scenes.ts'

type Context = {
  jarvis: TestJarvis
  clock: FakeClock
  missed: string[]
  chat: Chat
  scene: ReturnType<typeof household>
}
const planned = suite<Context>('planned orders')
const { order, suggest } = createIntents()

/** Starts the chat again, after it was away for this long. */
const restart = (t: Context, awayMs = 0) => {
  t.chat?.close()
  t.clock.jump(awayMs)
  t.chat = createChat({
    ...t.jarvis,
    clock: t.clock,
    log: silentLog,
    executor: t.jarvis.tools,
    timeZone: 'Europe/Berlin',
    snapshot: () => t.scene.snapshot,
    llm: { status: () => ({ providers: [], budget: [] }), async *stream() {} },
    rules: { answer: (text) => order(text, t.scene), suggest: (text) => suggest(text, t.scene) },
  })
  t.chat.recover()
}
const after = async (t: Context, ms: number, { id }: { id: number }) => {
  await t.clock.advance(ms)
  return settled(t, id)
}

planned.before(async (t) => {
  t.jarvis = await openTestJarvis({ probes: 'all', safety: { level: 3 } })
  t.jarvis.bus.on('order.missed', ({ order }) => void t.missed.push(order))
})
planned.before.each((t) => {
  t.clock = fakeClock()
  t.scene = household()
  t.missed = []
  t.jarvis.writes.length = 0
  restart(t)
})
planned.after((t) => t.jarvis.close())

planned('times are read in four languages, and an unclear one runs nothing', ({ scene }) => {
  for (const [message, timing] of [
    ['stoppe adguard für 2 Stunden', { kind: 'for', ms: hours(2) }],
    ['starte adguard um 3 Uhr neu', { kind: 'at', time: '03:00' }],
    ['reinicia adguard dentro de una hora', { kind: 'in', ms: hours(1) }],
    ['redémarre adguard à 23h30', { kind: 'at', time: '23:30' }],
    ['restart adguard at 12am', { kind: 'at', time: '00:00' }],
    ['restart adguard in half an hour', { kind: 'in', ms: minutes(30) }],
  ] as const)
    assert.equal(order(message, scene)?.call?.timing, timing, message)
  for (const time of [
    'at 3',
    'at 25:00',
    'later',
    'in 0 min',
    'in 99 days',
    'for 5 minutes',
    'tonight?',
  ])
    assert.is(order(`restart adguard ${time}`, scene)?.call, undefined, time)
})

planned('a time of day holds when daylight saving time ends', () => {
  const due = dueAtOf(
    { kind: 'at', time: '06:00' },
    Date.parse('2026-10-24T20:00Z'),
    'Europe/Berlin',
  )
  assert.is(due, Date.parse('2026-10-25T05:00Z'))
})

planned('"tonight" survives a restart and runs once, as the click of the person', async (t) => {
  const turn = await converse(t, 'start 100 tonight')
  assert.match(said(turn), 'planned for 2026-11-21 02:00 (Europe/Berlin)')
  restart(t, hours(12))
  assert.equal([(await after(t, minutes(59), turn)).state, t.jarvis.writes], ['waiting', []])
  const done = await after(t, minutes(1), turn)
  assert.is(t.jarvis.tools.action(calls(done)[0]!.action!)!.who, 'alice')
  restart(t)
  assert.equal([(await after(t, minutes(5), turn)).state, t.jarvis.writes.length], ['done', 1])
})

planned('a guest that is stopped for ten minutes is started again, even late', async (t) => {
  const turn = await converse(t, 'stop adguard for 10 minutes')
  await after(t, minutes(9), turn)
  assert.is(stateIn(t.jarvis.lab, 302), 'stopped')
  restart(t, hours(3))
  assert.is((await after(t, minutes(1), turn)).state, 'done')
  assert.is(stateIn(t.jarvis.lab, 302), 'running')
})

planned('what may lose data still waits for its approval, and machines plan nothing', async (t) => {
  const turn = await after(t, minutes(5), await converse(t, 'kill 303 in 5 minutes'))
  assert.ok(calls(turn)[0]!.approval)
  t.chat.cancel(turn.id, desk)
  const script = await converse(t, 'stop 302 for 5 minutes', {
    caller: { ...desk, kind: 'machine' },
  })
  assert.match(said(script), 'Only a person')
  assert.equal(t.jarvis.writes, [])
})

planned(
  'a guest that cannot be started again is reported, a refusal on the screen is not',
  async (t) => {
    const turn = await converse(t, 'stop homeassistant for 10 minutes')
    assert.is((await converse(t, 'stop homeassistant for 5 minutes')).state, 'failed')
    t.jarvis.lab.scenarios.on('task-fails', '303')
    assert.equal([(await after(t, minutes(10), turn)).state, t.missed.length], ['failed', 1])
  },
)

planned('an account that may only look plans nothing', async (t) => {
  const caller = { ...desk, scope: 'view' } as const
  assert.match(said(await converse(t, 'stop 302 tonight', { caller })), 'Nothing was changed')
})

const obstacles: [string, (t: Context, turn: number) => unknown][] = [
  ['has stopped me', (t, turn) => t.chat.cancel(turn, desk)],
  ['was not running', (t) => restart(t, hours(1))],
  [
    'cannot be found',
    ({ scene }) => Object.assign(scene, { snapshot: { ...scene.snapshot, guests: [] } }),
  ],
  ['account that gave it', (t) => t.jarvis.db.run('update accounts set password_at = 1')],
  ['STOP', (t) => t.jarvis.stop.press({ by: 'alice', from: '' })],
]
for (const [why, happen] of obstacles)
  planned(`nothing runs, and the answer says "${why}"`, async (t) => {
    const turn = await converse(t, 'restart adguard in 5 minutes')
    happen(t, turn.id)
    assert.match((await after(t, minutes(5), turn)).why ?? '', why)
    assert.is(t.missed.includes(turn.question), why !== 'has stopped me')
    assert.equal(t.jarvis.writes, [])
  })

planned.run()
