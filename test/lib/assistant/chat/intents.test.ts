/** Answers without a model: correct ones, none in doubt, and no invented figures. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createIntents } from '../../../../lib/assistant/chat/intents.ts'
import type { PresentProblem } from '../../../../lib/incidents/incidents.ts'
import {
  eightHundred,
  emptyCluster,
  HOSTILE,
  hostileNames,
  narrowToken,
} from '../../../support/snapshots.ts'
import { questions } from './questions.ts'
import { blind, household, nodeOff, old } from './scenes.ts'
import { scored } from './score.ts'

const test = suite('intents')
const intents = createIntents()
/** Returns only an answer that the rules give although a model is connected. */
const answer: typeof intents.answer = (question, scene) => {
  const found = intents.answer(question, scene)
  return found?.isUnsure ? undefined : found
}
const ask = (question: string, scene = household()) =>
  answer(question, scene)?.text.replace(/\u2009/g, ' ')

test('at least forty of a hundred everyday questions are answered, and none wrongly', () => {
  assert.is(questions.length, 100)
  assert.is(new Set(questions.map((q) => q.asks)).size, 100)
  for (const scene of [household(), nodeOff()]) {
    const { marks, right, wrong } = scored(scene)
    const words = marks
      .filter((m) => m.mark === 'wrong')
      .map((m) => `${m.asks}: ${m.text} (${m.lacks})`)
    assert.equal(words, [])
    assert.is(wrong, 0)
    assert.ok(right >= 40, `${right} of 100`)
  }
})

test('answers from an old snapshot state its age', () => {
  for (const { asks } of questions) {
    const text = ask(asks, old())
    if (text && !/^In the night/.test(text))
      assert.match(text, /^(Stale, last updated 1 min ago|Veraltet, Stand: vor 1 min)\./, asks)
  }
  assert.match(ask('what happened tonight', old())!, /does not answer now/)
  assert.match(ask('do we have quorum?', old())!, /not known/)
})

test('without a snapshot nothing is reported as running, and no figures are given', () => {
  for (const { asks } of questions) {
    const text = ask(asks, blind())
    if (text) assert.match(text, /^I cannot see it|^Ich sehe es|^In the night: no events/, asks)
    assert.not.match(text ?? '', /\d+ (%|GiB|of)|online/)
  }
})

test('what the token may not see is reported as unknown, not as missing', () => {
  const scene = { ...household(), snapshot: narrowToken() }
  assert.match(ask('cpu of Home', scene)!, /not known: the token may not/)
  assert.match(ask('list guests', scene)!, /may not see all of it/)
  assert.match(ask('which guests have no backup?', scene)!, /may not see all of it/)
  assert.not.match(ask('last backup of home assistant', scene)!, /never/)
  assert.match(ask('status', { ...household(), snapshot: emptyCluster() })!, /^I see no nodes/)
})

// Each has the words of a topic, but asks for something that no look-up tells, or is no question.
const traps = `what is a container? · what is a node · what runs on 303? · free up space on local-lvm ·
run home assistant · backup 303 · start twingate · turn pve on · how long was agent1 down? · is agent2 online ·
are the agents up? · show notes · how much memory will pve need? · is the light on? · stop · why ·
what will happen tonight · delete guest 303 · stop all tasks · is 100 off on purpose? · plex status ·
how much ram does plex use · delete the backup of 303 · lösche das backup von 302 · take a snapshot of adguard ·
restart adguard, is twingate up? · INFO: Starting Backup of VM 303 (qemu) · how do i free memory on pve ·
I want adguard to be off · please go on`

test('a message that only has the words of a topic is left to the model', () => {
  const answered = traps.split(/\s*·\s*/).filter((trap) => ask(trap) !== undefined)
  assert.equal(answered, [])
})

test('names are found by id, alias and with a typo; digits must match exactly', () => {
  assert.match(ask('is ct 303 up')!, /^303 homeassistant is running/)
  assert.match(ask('is home asistant up?')!, /^303/)
  assert.match(ask('status of master')!, /^Home is online/)
  assert.match(ask('how full is local on agent?')!, /^local on agent: 41 GiB of 94 GiB, 44 %/)
  assert.is(ask('is agent3 up?'), undefined)
  assert.is(ask('is 3030 up?'), undefined)
})

test('ambiguous names are not guessed', () => {
  const scene = household()
  const [first, ...rest] = scene.snapshot.guests
  const twins = {
    ...scene,
    snapshot: { ...scene.snapshot, guests: [{ ...first!, name: 'adguard' }, ...rest] },
  }
  assert.match(ask('is adguard up?', twins)!, /100 adguard is stopped.*302 adguard is running/s)
  assert.is(createIntents().order('stop adguard', twins)?.call, undefined)
  assert.match(ask('is 302 up?', twins)!, /^302 adguard/)
  const odd = {
    ...scene,
    snapshot: { ...scene.snapshot, guests: [{ ...first!, name: 'status' }, ...rest] },
  }
  assert.match(ask('status', odd)!, /^All 4 nodes/)
})

test('"tonight" means the past night, and late in the day it has no answer', () => {
  const at = (hours: number) => {
    const scene = household()
    const now = scene.snapshot.now + hours * 3_600_000
    return {
      ...scene,
      snapshot: {
        ...scene.snapshot,
        now,
        parts: { ...scene.snapshot.parts, resources: { at: now, limit: 15_000 } },
      },
    }
  }
  assert.match(ask('what happened tonight', at(1))!, /03:12 agent1 is offline/)
  assert.is(ask('what happened tonight', at(5)), undefined)
  assert.match(ask('what happened last night', at(5))!, /03:12 agent1 is offline/)
  assert.match(ask('what happened last night', at(9))!, /03:12 agent1 is offline/)
  assert.match(ask('what happened tonight', at(9))!, /^In the night: no events/)
  assert.is(answer('what happened tonight', { ...household(), events: undefined }), undefined)
})

test('answers with untrusted text are marked as tainted, and the text is harmless', () => {
  assert.is(answer('did any task fail?', household())?.tainted, true)
  assert.is(answer('what happened tonight', household())?.tainted, true)
  assert.is(answer('is 303 up?', household())?.tainted, false)
  const scene = { ...household(), snapshot: hostileNames() }
  for (const question of [
    'list guests',
    'list nodes',
    'storage',
    'backups',
    'failed tasks',
    'is 200 up?',
    'status',
  ]) {
    const text = answer(question, scene)?.text
    assert.ok(text, question)
    assert.not.match(
      text!,
      /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u202a-\u202e\u2066-\u2069<>`[\]]/,
    )
  }
  for (const name of HOSTILE) answer(`is ${name} up?`, scene)
})

test('a problem keeps its parentheses, but cannot form a link', () => {
  const about = (says: string) =>
    answer('how is the cluster', {
      ...household(),
      problems: [{ name: 'Updates', says } as PresentProblem],
    })!.text
  assert.match(
    about('are available on Home (1), pve (2)'),
    'Updates are available on Home (1), pve (2).',
  )
  assert.match(about('wait ![here](/stop)'), 'Updates wait here (/stop).')
})

test('every input is answered in a short time', () => {
  const scene = { ...household(), snapshot: eightHundred() }
  const since = process.cpuUsage()
  for (const question of [
    '',
    ' ',
    '?',
    '\n',
    'was '.repeat(14),
    'what which all '.repeat(16),
    '/'.repeat(120),
    'x'.repeat(1e6),
    'constructor __proto__ toString',
    'guest-1'.repeat(10),
  ])
    assert.is(answer(question, scene), undefined)
  const { user, system } = process.cpuUsage(since)
  assert.ok(user + system < 2e6, `${user + system} µs`)
})

test.run()
