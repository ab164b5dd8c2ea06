/** The headline: every rule, their order, and that nothing stale or unknown is called well. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import { type HeadlineContext, sentenceOf } from '../../views/cluster/headline.ts'
import { NOON } from '../support/clock.ts'
import { presentIn } from '../support/incidents.ts'
import * as cast from '../support/snapshots.ts'

const headline = suite('headline')

const GiB = 2 ** 30
/** The calm evening without its problems. */
const quiet = (
  more: (p: ClusterSnapshot) => Partial<ClusterSnapshot> = () => ({}),
): ClusterSnapshot => {
  const calm = cast.calmEvening()
  const clean = {
    ...calm,
    storages: calm.storages.map((s) => ({
      ...s,
      fullInDays: undefined,
      use: { used: 20 * GiB, total: 94 * GiB },
    })),
    tasks: calm.tasks.filter((t) => t.outcome !== 'failed'),
    backups: calm.backups.filter((b) => b.last),
  }
  return { ...clean, ...more(clean) }
}
const say = (snapshot: ClusterSnapshot, more: Partial<HeadlineContext> = {}) =>
  sentenceOf(snapshot, { now: NOON, timeZone: 'UTC', problems: presentIn(snapshot), ...more })

type Case = [what: string, snapshot: ClusterSnapshot, first: string, rest: string, tone: string]
const cases: Case[] = [
  ['before the first reading', cast.nothingYet(), 'Connecting to the cluster.', '', 'unseen'],
  [
    'never answered',
    cast.unreachable(),
    'No data from the cluster yet.',
    'No answer on port 8006. Since 10:30.',
    'unseen',
  ],
  [
    'silent',
    cast.staleEvening(),
    'The cluster is not responding.',
    'Updated 1\u2009min ago. This is the last known state.',
    'unseen',
  ],
  [
    'no right to look',
    { ...cast.noPermission(), nodes: [] },
    'No permission to read the cluster.',
    'The token lacks VM.Audit on /vms.',
    'unseen',
  ],
  ['no nodes', cast.emptyCluster(), 'No nodes found.', '', 'unseen'],
  [
    'quorum unknown',
    quiet((p) => ({ cluster: { ...p.cluster, quorate: undefined } })),
    'Cluster HomeCluster answers, but its quorum is not known.',
    'Four nodes up. 4 of 5 guests are running.',
    'attention',
  ],
  [
    'all well',
    quiet(),
    'Four nodes up. Nothing needs your attention.',
    '4 of 5 guests are running.',
    'well',
  ],
  [
    'a standalone',
    quiet((p) => ({ nodes: p.nodes.slice(0, 1), cluster: { standalone: true, quorate: true } })),
    'Home is up. Nothing needs your attention.',
    '4 of 5 guests are running.',
    'well',
  ],
  [
    'a full store',
    quiet((p) => ({ storages: [{ ...p.storages[0]!, use: { used: 97, total: 100 } }] })),
    'Storage Home/local is 97 % full.',
    'Four nodes up. 4 of 5 guests are running.',
    'lost',
  ],
  [
    'a full root disk',
    quiet((p) => ({
      nodes: p.nodes.map((n) =>
        n.name === 'agent' ? { ...n, root: { used: 96, total: 100 } } : n,
      ),
    })),
    'The root disk of agent is full.',
    'Four nodes up. 4 of 5 guests are running.',
    'lost',
  ],
  [
    'memory short',
    quiet((p) => ({
      nodes: p.nodes.map((n) =>
        n.name === 'agent' ? { ...n, memory: { used: 31 * GiB, total: 32 * GiB } } : n,
      ),
    })),
    'agent is low on memory.',
    'Four nodes up. 4 of 5 guests are running.',
    'attention',
  ],
  [
    'a store away',
    quiet((p) => ({ storages: [{ ...p.storages[1]!, condition: 'inactive' as const }] })),
    'Storage cluster-backup is not available.',
    'Four nodes up. 4 of 5 guests are running.',
    'lost',
  ],
  [
    'a task failed',
    quiet(() => ({ tasks: cast.calmEvening().tasks })),
    'Backup of 303 homeassistant failed: there is no space left.',
    'Four nodes up. 4 of 5 guests are running.',
    'attention',
  ],
  [
    'a console that timed out is no failure',
    quiet(() => ({ tasks: cast.calmEvening().tasks.map((t) => ({ ...t, type: 'vncproxy' })) })),
    'Four nodes up. Nothing needs your attention.',
    '4 of 5 guests are running.',
    'well',
  ],
  [
    'a task that somebody stopped is no failure',
    quiet(() => ({
      tasks: cast.calmEvening().tasks.map((t) => ({
        ...t,
        outcome: 'stopped' as const,
        text: 'received interrupt',
      })),
    })),
    'Four nodes up. Nothing needs your attention.',
    '4 of 5 guests are running.',
    'well',
  ],
  [
    'a store fills',
    quiet((p) => ({ storages: [{ ...p.storages[1]!, fullInDays: 2 }] })),
    'Storage cluster-backup is full in 2 days.',
    'Four nodes up. 4 of 5 guests are running.',
    'attention',
  ],
  [
    'what is only worth knowing is not in the headline',
    quiet(() => ({ backups: cast.calmEvening().backups })),
    'Four nodes up. Nothing needs your attention.',
    '4 of 5 guests are running.',
    'well',
  ],
]
for (const [what, snapshot, first, rest, tone] of cases)
  headline(what, () => {
    const { problem, ...said } = say(snapshot)
    assert.equal(said, { first, rest, tone })
  })

headline('a lost node: its guests are counted, not listed as problems of their own', () => {
  const { first, rest, tone } = say(cast.oneNodeOff())
  assert.is(first, 'agent1 is offline, with 2 guests.')
  assert.match(rest, '3 of 4 nodes up.')
  assert.is(tone, 'lost')
})
headline('a node without readings is not called lost', () => {
  const snapshot = quiet((p) => ({
    nodes: p.nodes.map((n, i) => (i === 0 ? { ...n, reach: 'unknown' as const } : n)),
  }))
  assert.match(say(snapshot).first, /^Home is in the cluster, but sends no readings\./)
})
headline('lost quorum stands for its lost node, and an unreachable cluster comes before it', () => {
  assert.match(say(cast.noQuorum()).first, 'lost its quorum when agent1 went offline.')
  assert.not.match(say(cast.noQuorum()).rest, /agent1 is offline/)
  const old = { ...cast.noQuorum(), parts: cast.staleEvening().parts }
  assert.is(say(old).first, 'The cluster is not responding.')
})
headline('STOP is told with who pressed it, also when the cluster cannot be seen', () => {
  const stopped = { by: '<b>alice', at: NOON - 60_000 }
  const { first, rest } = say(quiet(), { stopped })
  assert.is(first, 'Four nodes up. STOP is pressed; no action runs.')
  assert.match(rest, /^By <b>alice at 11:59\. /)
  assert.match(say(cast.unreachable(), { stopped }).rest, 'STOP is pressed')
  assert.match(say(cast.oneNodeOff(), { stopped }).first, /^agent1 is offline.*STOP is pressed/)
})
headline('a full disk of the server is reported too', () => {
  const own = [{ part: 'disk' as const, text: 'The disk is full.' }]
  const { first } = say(quiet(), { problems: presentIn(quiet(), { own }) })
  assert.is(first, 'Jarvis cannot save anything. The disk is full.')
  const unseen = cast.unreachable()
  assert.match(say(unseen, { problems: presentIn(unseen, { own }) }).rest, 'cannot save anything')
})
headline('a disk that is too hot is reported', () => {
  const sensors = [{ name: 'nvme Composite', celsius: 85, warn: 70, crit: 80 }]
  const hot = quiet(({ nodes }) => ({
    nodes: nodes.map((n, i) => (i === 0 ? { ...n, temperatures: { sensors } as never } : n)),
  }))
  const { first, rest } = say(hot)
  assert.match(`${first} ${rest}`, /is too hot: NVMe at 85/)
})

headline('many problems are counted, not listed', () => {
  const { guests } = cast.calmEvening()
  const broken = guests.map((g) => ({
    ...g,
    kind: 'qemu' as const,
    condition: 'other' as const,
    word: 'io-error',
  }))
  const { rest } = say(quiet(() => ({ guests: broken })))
  assert.match(rest, /\d more problems?\./)
  assert.ok(rest.split(/(?<=\.) /).length <= 5)
})
headline('a node lost long ago: its storages are not reported as a second problem', () => {
  const off = cast.oneNodeOff()
  const snapshot = {
    ...off,
    storages: [{ ...off.storages[0]!, nodes: ['agent1'], condition: 'unknown' as const }],
  }
  assert.not.match(say(snapshot).rest, 'not available')
})
headline('hostile names stay one line of text', () => {
  const { first, rest } = say({ ...cast.hostileNames(), cluster: cast.calmEvening().cluster })
  assert.not.match(first + rest, /[\n\u202e\u001b]/)
})

headline.run()
