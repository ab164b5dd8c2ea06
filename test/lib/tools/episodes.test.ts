/** What a row of the history may take in, and what it must leave visible. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { isOpenEvent } from '../../../lib/base/events/open-events.ts'
import { withEpisodes } from '../../../lib/tools/episodes.ts'
import { historyOf } from '../../../views/panels/history.ts'

const test = suite('episodes')

/** An action of alice on pve, and one event a second later. */
const eventsOf = (given, [kind, severity, payload], incident?) => {
  const action = {
    id: 1,
    target: 'node/pve',
    label: 'pve',
    who: 'alice',
    state: 'done',
    args: {},
    startedAt: 0,
    endedAt: 0,
    ...given,
  }
  const events = [
    { id: 2, at: 1000, subject: 'node/pve', kind, severity, payload },
    {
      id: 1,
      at: 0,
      subject: 'node/pve',
      kind: 'action.finished',
      severity: 'good',
      payload: action,
    },
  ]
  return withEpisodes(events, {
    action: () => action,
    incident: () => incident,
    actionsIn: () => [{ id: 1, isRemedy: true }],
  })
}
const textsOf = (events) => historyOf(events).map(({ text }) => text)

test('an event that everybody may see does not bring a command with it', () => {
  const events = eventsOf({ tool: 'run_command', label: 'login hunter2' }, [
    'node.back',
    'good',
    { node: 'pve' },
  ])
  assert.equal(textsOf(events.filter(isOpenEvent)), ['pve is back.'])
})

test('a failure is not folded into an action that went well', () => {
  const events = eventsOf({ tool: 'wake_node' }, ['node.lost', 'crit', { node: 'pve' }])
  assert.equal(textsOf(events), ['pve is offline.', 'alice sent a wake-up packet to pve.'])
})

test('the action of a person keeps its row unless it has ended the incident', () => {
  const incident = {
    id: 5,
    kind: 'node.hot',
    object: 'node/pve',
    name: 'pve',
    says: 'is hot',
    severity: 'warn',
  }
  const events = eventsOf(
    { tool: 'node_reboot' },
    ['incident.opened', 'warn', { incident: 5, text: 'pve is hot.' }],
    incident,
  )
  assert.equal(textsOf(events), ['pve is hot.', 'alice restarted pve.'])
})

const STORAGE = { id: 5, kind: 'storage.full', object: 'storage/nas', name: 'nas', seenSince: 0 }
const rowOf = (incident, text = 'nas is 88 % full.') =>
  historyOf(
    eventsOf({ tool: 'node_reboot' }, ['incident.opened', 'warn', { incident: 5, text }], incident),
  ).find(({ key }) => key === 'incident/5')

test('the events of an earlier outage do not get the facts of its relapse', () => {
  const end = { cause: { is: 'itself' }, isBack: true }
  const { at, text } = rowOf({ ...STORAGE, says: 'is away', times: 2, seenSince: 5000, end })
  assert.equal([at, text], [1000, 'nas is 88 % full.'])
})

test('an open incident has the figure of the time beside it', () => {
  const { at, text, severity } = rowOf({ ...STORAGE, says: 'is 97 % full', severity: 'crit' })
  assert.equal([at, text, severity], [1000, 'nas is 88 % full.', 'warn'])
})

test.run()
