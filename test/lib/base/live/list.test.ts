/** Lists, logs and topics on a real hub: what a reader gets when rows change and text grows. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createHub, type Hub, type Want } from '../../../../lib/base/live/hub.ts'
import { liveList } from '../../../../lib/base/live/list.ts'
import { liveLog } from '../../../../lib/base/live/log.ts'
import { createTopics, type LiveTopic } from '../../../../lib/base/live/topics.ts'
import { silentLog } from '../../../../lib/base/log.ts'
import { type FakeClock, fakeClock } from '../../../support/clock.ts'

type Step = { id: number; state: string; raw?: number }
const live = suite<{ clock: FakeClock; hub: Hub }>('live lists and logs')

live.before.each((t) => {
  t.clock = fakeClock()
  t.hub = createHub({ clock: t.clock, log: silentLog })
})

/** A reader of the hub; `take` gives what came since the last call. */
const follow = (hub: Hub, panel: string, want: Partial<Want> = {}) => {
  let text = ''
  const close: (() => void)[] = []
  const state = { isEnded: false }
  const leave = () => {
    for (const hear of close.splice(0)) hear()
  }
  hub.join({ panels: [panel], form: 'text', gzip: false, ...want }, () => ({
    write: ({ body }) => {
      text += body.toString()
    },
    pending: () => 0,
    onDrain() {},
    onClose: (hear) => void close.push(hear),
    end() {
      state.isEnded = true
      leave()
    },
    destroy: leave,
  }))
  const take = () => {
    const all = text
    text = ''
    return all
  }
  return { take, leave, state }
}

const stepList = () =>
  liveList({
    target: 'steps',
    key: (step: Step) => `step-${step.id}`,
    ignored: ['raw'],
    text: {
      whole: ({ rows }) => rows.map(({ id, state }) => `${id} ${state}\n`).join(''),
      row: ({ id, state }) => `${id} ${state}`,
    },
    html: {
      whole: ({ rows }) => `<ol id="steps">${rows.length}</ol>`,
      row: ({ id, state }) => `<li id="step-${id}">${state}</li>`,
    },
  })

live('a list sends the rows whose fields changed, and new rows by their place', ({ hub }) => {
  const steps = stepList()
  hub.panel('steps', steps.panel)
  const show = (rows: Step[]) => {
    const change = steps.show({ rows })
    if (change) hub.changed('steps', change)
    hub.flush()
    return change
  }
  show([{ id: 1, state: 'runs', raw: 1 }])
  const [text, page] = [follow(hub, 'steps'), follow(hub, 'steps', { form: 'html' })]
  assert.is(text.take(), '1 runs\n')
  page.take()
  assert.is(show([{ id: 1, state: 'runs', raw: 2 }]), undefined)
  show([
    { id: 1, state: 'done' },
    { id: 2, state: 'runs' },
  ])
  assert.is(text.take(), 'steps  1 done\nsteps  2 runs\n')
  assert.match(page.take(), 'hx-target="#step-1" hx-swap="afterend"><li id="step-2">runs</li>')
  assert.equal(show([{ id: 2, state: 'runs' }]), { rows: [], added: [], removed: ['step-1'] })
  assert.equal(
    show([
      { id: 3, state: 'runs' },
      { id: 2, state: 'runs' },
    ]),
    { whole: true },
    'a new first row has no row to stand behind',
  )
})

live('a log sends what was added; who returns goes on where the connection broke', ({ hub }) => {
  let stored = 'one\ntw'
  const log = liveLog({
    target: 'log',
    read: (from, to) => stored.slice(from, to),
    html: (text) => text.toUpperCase(),
  })
  hub.panel('log', log.panel)
  const add = (text: string) => {
    stored += text
    const change = log.grow(stored.length)
    if (change) hub.changed('log', change)
    hub.flush()
  }
  add('')
  const [text, page] = [follow(hub, 'log'), follow(hub, 'log', { form: 'html' })]
  assert.is(text.take(), 'one\ntw')
  const id = /^id: (.+)$/m.exec(page.take())![1]!
  page.leave()
  add('o\n')
  add('three\n')
  assert.is(text.take(), 'o\nthree\n')
  const back = follow(hub, 'log', { form: 'html', lastEventId: id }).take()
  assert.match(back, 'hx-target="#log" hx-swap="beforeend">O\ndata: THREE')
  assert.not.match(back, 'ONE')
  assert.match(follow(hub, 'log', { form: 'html' }).take(), '<pre id="log">ONE')
})

live('the heartbeat does not break an unfinished line of a log', async ({ hub, clock }) => {
  let size = 2
  const log = liveLog({ target: 'log', read: (from, to) => 'ab\n'.slice(from, to) })
  hub.panel('log', log.panel)
  hub.changed('log', log.grow(size)!)
  const reader = follow(hub, 'log')
  await clock.advance(20_000)
  assert.is(reader.take(), 'ab')
  size = 3
  hub.changed('log', log.grow(size)!)
  await clock.advance(20_000)
  assert.is(reader.take(), '\n# quiet\n')
})

live('a topic is read once for all news, and forgotten when nobody follows it', async (t) => {
  const { hub, clock } = t
  let looks = 0
  let isOver = false
  let gone = 0
  const topic = (): LiveTopic => {
    const steps = stepList()
    return {
      panel: steps.panel,
      look: () => steps.show({ rows: [{ id: 1, state: `look ${++looks}` }] }),
      isOver: () => isOver,
      gone: () => void gone++,
    }
  }
  const topics = createTopics({ hub, clock, log: silentLog })
  topics.open('job-1', topic)
  const reader = follow(hub, 'job-1')
  assert.is(reader.take(), '1 look 1\n')
  topics.touch('job-1')
  topics.touch('job-1')
  await clock.advance(1000)
  assert.is(reader.take(), 'job-1  1 look 2\n')
  isOver = true
  topics.touch('job-1')
  await clock.advance(1000)
  assert.is(reader.take(), 'job-1  1 look 3\n')
  assert.ok(reader.state.isEnded)
  isOver = false
  topics.open('job-1', topic)
  await clock.advance(120_000)
  assert.equal([looks, gone], [4, 2])
  assert.throws(() => follow(hub, 'job-1'), /no live panel/)
  topics.close()
})

live('a page gets a part of a row only if it has every earlier change', ({ hub }) => {
  const gauges = liveList({
    target: 'gauges',
    key: (_: { name: string; load: number }) => 'gauge',
    parts: [{ selector: 'b', fields: ['load'], html: ({ load }) => `<b>${load}</b>` }],
    html: { whole: () => 'all', row: ({ name, load }) => `<p>${name}<b>${load}</b></p>` },
  })
  hub.panel('gauges', gauges.panel)
  const show = (name: string, load: number) =>
    hub.changed('gauges', gauges.show({ rows: [{ name, load }] })!)
  show('pve', 1)
  const page = follow(hub, 'gauges', { form: 'html' })
  const lastEventId = hub.lastId()
  show('agent', 1)
  show('agent', 2)
  hub.flush()
  assert.match(page.take(), '<p>agent<b>2</b></p>')
  show('agent', 3)
  hub.flush()
  assert.match(page.take(), '"#gauge b" hx-swap="outerMorph"><b>3</b>')
  assert.match(follow(hub, 'gauges', { form: 'html', lastEventId }).take(), '<p>agent<b>3</b></p>')
})

live.run()
