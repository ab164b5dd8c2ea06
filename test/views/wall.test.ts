/** The wall in each state: its text, a page and files that work in browsers of 2012, and its size. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parse as parseScript } from 'acorn'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { wallPanels as panels, type WallPanelName } from '../../lib/base/urls.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import { DEFAULTS } from '../../lib/incidents/thresholds.ts'
import { isNight, step, wall, wallList, wallPage } from '../../views/components/wall-screen.ts'
import type { EventLine, PanelData } from '../../views/panels/types.ts'
import { wallListOf, wallListText } from '../../views/wall/list.ts'
import { wallMoment, wallOf, wallText } from '../../views/wall/wall.ts'
import { NOON } from '../support/clock.ts'
import { presentIn } from '../support/incidents.ts'
import * as snapshots from '../support/snapshots.ts'
import { mistakesOf, textOf } from './old-html.ts'

const walls = suite('the wall')

const extra: PanelData = { now: NOON, timeZone: 'UTC', events: [], thresholds: () => DEFAULTS }
const root = join(import.meta.dirname ?? '.', '..', '..')
const file = (name: string) => readFileSync(join(root, 'static', name), 'utf8')

const pageOf = (
  snapshot: ClusterSnapshot,
  more: Partial<PanelData> = {},
  panel?: WallPanelName,
) => {
  const all = { ...extra, problems: presentIn(snapshot), ...more }
  const moment = wallMoment(snapshot, all, '1')
  const body = panel
    ? wallList(wallListOf(panel, snapshot, all), moment)
    : wall(wallOf(snapshot, all), moment)
  return String(
    wallPage({
      title: 'Jarvis',
      css: '/static/wall.css',
      refreshS: 15,
      body,
      device: { minute: 0, night: { from: 1320, to: 390 } },
      live: {
        script: '/static/wall.js',
        stream: '/live?panels=wall&as=wall',
        part: '/wall?part=wall',
      },
    }),
  )
}

/** No problem: no failed task, no guest without a backup, no storage that fills up. */
const quiet = (): ClusterSnapshot => {
  const calm = snapshots.calmEvening()
  const use = { used: 20, total: 94 }
  const storages = calm.storages.map((s) => ({ ...s, use, fullInDays: undefined }))
  return { ...calm, tasks: [], backups: [], storages }
}
const standalone = (): ClusterSnapshot => ({
  ...quiet(),
  cluster: { standalone: true, quorate: true },
  nodes: quiet().nodes.slice(0, 1),
})
const many = (nodes: number, off: (i: number) => boolean): ClusterSnapshot => ({
  ...quiet(),
  nodes: Array.from({ length: nodes }, (_, i) => ({
    ...quiet().nodes[0]!,
    name: `node${i}`,
    ...(off(i) && { reach: 'offline', since: NOON - 300_000, cpu: undefined, memory: undefined }),
  })),
})
const evenings: Record<string, () => ClusterSnapshot> = {
  ...(snapshots as unknown as Record<string, () => ClusterSnapshot>),
  quiet,
  standalone,
}
const drawable =
  'calmEvening oneNodeOff noQuorum unreachable wrongToken noPermission narrowToken emptyCluster staleEvening hostileNames eightHundred quiet standalone'.split(
    ' ',
  )

for (const name of drawable)
  walls(`${name}: valid HTML of 2012, whole and panel by panel`, () => {
    const snapshot = evenings[name]!()
    for (const panel of [undefined, ...panels])
      assert.equal(mistakesOf(pageOf(snapshot, {}, panel)), [], panel)
  })

walls('the check of pages finds mistakes', () => {
  const of = (inside: string) =>
    mistakesOf(
      `<!doctype html><html><head><title>x</title></head><body>${inside}</body></html>`,
    ).join()
  assert.is(of('<p>well</p>'), '')
  assert.is(of('<p style="a"></p>'), 'the attribute style of p')
  assert.is(of('<svg></svg>'), 'the element svg')
  assert.match(of('<p id="a"></p><p id="a"></p>'), 'the id a twice')
  assert.match(of('<table><tr><td></td></tr></table>'), 'tbody is not written')
  assert.match(of('<div><p></div>'), 'p in line 1 is not closed')
  assert.match(of('<table><tbody><p></p></tbody></table>'), 'p in line 1 stands where it may not')
  assert.match(of('<p title=a"></p>'), 'unexpected-character')
})

walls('the script is ES5, and the style sheet as old', () => {
  parseScript(file('wall.js'), { ecmaVersion: 5 })
  assert.not.match(
    file('wall.js'),
    /\b(fetch|Promise|Map|Set|classList|dataset|closest)\b|\.(forEach|includes|remove)\(/,
  )
  const css = file('wall.css').replace(/\/\*.*?\*\//gs, '')
  const both = css + file('status.css')
  assert.not.match(
    both,
    /var\(|--\w|flex|grid|gradient|gap\s*:|calc\(|rgba?\(|hsl|@media|@supports|object-fit|transform|animation|\brem\b|\bv[wh]\b|::|:is|:not|inset/,
  )
  const sizes = [...css.matchAll(/font-size: (\d+)px/g)].map(([, px]) => Number(px))
  assert.ok(Math.min(...sizes) >= 34, 'nothing is smaller than what is read from 3 m')
  for (const [, colour] of both.matchAll(/(?:color|background): ([^;]+);/g))
    assert.match(colour!, /^#[0-9a-f]{6}$/)
})

walls('all is well: a dark band, with votes and guests below', () => {
  const page = pageOf(quiet())
  assert.match(page, '<div id="wall" class="well"')
  assert.is(textOf(page, 'says'), 'All is well.')
  assert.is(textOf(page, 'rest'), 'Four nodes up. 4 of 5 guests are running.')
  assert.is(textOf(page, 'clock'), '12:00')
  assert.is(textOf(page, 'age'), '3\u00a0s old')
  assert.match(textOf(page, 'news'), 'Nothing to report.')
})

walls('a problem makes the band amber and is the headline', () => {
  const page = pageOf({ ...quiet(), tasks: snapshots.calmEvening().tasks })
  assert.match(page, '<div id="wall" class="amber"')
  assert.is(textOf(page, 'says'), 'Backup of 303 homeassistant failed: there is no space left.')
  assert.match(textOf(page, 'rest'), 'Since 11:51.')
})

walls('a lost node: red band, its tile red with its age, its guests hollow squares', () => {
  const page = pageOf(snapshots.oneNodeOff())
  assert.match(page, '<div id="wall" class="red"')
  assert.is(textOf(page, 'says'), 'agent1 is offline, with 2 guests.')
  assert.match(textOf(page, 'rest'), 'Since 11:27.')
  assert.is(textOf(page, 'since'), 'offline 33\u00a0min')
  assert.match(page, /<h2><b class="g failed"/)
  const names = wallOf(snapshots.oneNodeOff(), extra).names
  const unseen = names.filter((n) => n.sign === 'unknown').map((n) => n.text)
  assert.equal(unseen, ['Ubuntu-Desktop', 'homeassistant'])
})

walls('lost quorum is reported before the node that caused it', () => {
  const page = pageOf(snapshots.noQuorum())
  assert.match(page, '<div id="wall" class="red"')
  assert.match(textOf(page, 'says'), 'lost its quorum when agent1 went offline.')
})

walls('an unreachable cluster: since when, and nothing on the screen is shown as current', () => {
  const snapshot = snapshots.staleEvening()
  const page = pageOf(snapshot)
  assert.match(page, '<div id="wall" class="grey"')
  assert.is(textOf(page, 'says'), 'The cluster is not responding.')
  assert.match(textOf(page, 'rest'), 'Not since 11:59.')
  assert.not.match(page, 'class="g well"')
  for (const panel of panels.filter((p) => !['events', 'jarvis', 'costs'].includes(p)))
    assert.not.match(pageOf(snapshot, {}, panel), 'class="g well"', panel)
})

walls('a cluster that was never reached is shown with the reason', () => {
  const page = pageOf(snapshots.unreachable())
  assert.is(textOf(page, 'says'), 'No data from the cluster yet.')
  assert.match(textOf(page, 'rest'), 'No answer on port 8006. Since 10:30.')
  assert.is(textOf(page, 'age'), 'no data yet')
})

walls('STOP makes the whole band amber and is the headline', () => {
  const page = pageOf(quiet(), { stopped: { by: 'alice', at: NOON - 60_000 } })
  assert.match(page, '<div id="wall" class="amber"')
  assert.is(textOf(page, 'says'), 'STOP is pressed; no action runs.')
  assert.match(textOf(page, 'rest'), 'By alice at 11:59.')
})

walls('a standalone node without guests has one tile and no empty table', () => {
  const page = pageOf({ ...standalone(), guests: [], storages: [] })
  assert.is(textOf(page, 'says'), 'All is well.')
  assert.is(page.match(/<h2>/g)?.length, 1)
  assert.not.match(page, 'class="names')
})

walls('of more than eight nodes only those with problems are shown', () => {
  const sixteen = wallOf(
    many(16, (i) => i === 3 || i === 9),
    extra,
  ).nodes
  assert.equal(
    sixteen.map((n) => [n.name, n.sign]),
    [
      ['node3', 'failed'],
      ['node9', 'failed'],
      ['14 online', 'well'],
    ],
  )
  const lost = wallOf(
    many(16, () => true),
    extra,
  ).nodes
  assert.is(lost.length, 8)
  assert.equal([lost[7]!.name, lost[7]!.sign], ['9 more', 'unknown'])
})

walls('of 800 guests those with problems come first, and the count matches its sign', () => {
  const big = { ...quiet(), guests: snapshots.eightHundred().guests }
  const names = (snapshot: ClusterSnapshot) =>
    wallOf(snapshot, extra).names.map((n) => `${n.sign} ${n.text}`)
  assert.is(names(big)[34], 'well 766 more')
  const bad = big.guests.map((g, i) => (i >= 763 ? { ...g, condition: 'unknown' as const } : g))
  assert.equal(names({ ...big, guests: bad }).slice(30, 35), [
    'unknown guest-793',
    'unknown guest-794',
    'unknown guest-795',
    'unknown guest-796',
    'unknown 3 more',
  ])
  const list = wallListOf('guests', { ...big, guests: bad }, extra)
  assert.is(list.rows.length, 8)
  assert.equal(list.more, { count: 792, sign: 'unknown' })
  assert.ok(pageOf(big).length < 8000, 'a frame stays small with any number of guests')
})

const checksOn =
  ({ guests }: ClusterSnapshot, length: number, down: number) =>
  () =>
    Array.from({ length }, (_, i) => ({
      check: { name: `service ${i}`, type: 'tcp', guest: String(guests[i % guests.length].vmid) },
      status: i < length - down ? 'up' : 'down',
      day: [],
    }))

walls('one node shows all of its 25 guests, below its nine services', () => {
  const snapshot = { ...standalone(), guests: snapshots.eightHundred().guests.slice(0, 25) }
  const page = pageOf(snapshot, { checks: checksOn(snapshot, 9, 0) })
  for (const { name } of snapshot.guests) assert.match(textOf(page, 'names'), name)
  assert.match(page, /class="services.*service 8.*class="names.*class="nodes/s)
  assert.equal(mistakesOf(page), [])
})

walls('guests give way to services, and a headline of 23 letters gets a smaller size', () => {
  const snapshot = { ...standalone(), guests: snapshots.eightHundred().guests.slice(0, 25) }
  const data = { ...extra, checks: checksOn(snapshot, 18, 0) }
  const shown = { ...wallOf(snapshot, data), sentence: 'Home Assistant is down.' }
  assert.is(shown.services.at(-1).text, 'service 17')
  assert.match(String(wall(shown, wallMoment(snapshot, data, '1'))), 'class="middle"')
})

walls('any cluster fits into eleven rows, with each service that is down and its guest', () => {
  for (const nodes of [1, 4, 8, 20])
    for (const guests of [5, 25, 800])
      for (const services of [5, 10, 200]) {
        const all = snapshots.eightHundred().guests.slice(0, guests)
        const snapshot = { ...many(nodes, () => false), guests: all }
        const data = { ...extra, checks: checksOn(snapshot, services, 5) }
        const page = String(wall(wallOf(snapshot, data), wallMoment(snapshot, data, '1')))
        assert.ok(Number(/rows(\d+)/.exec(page)[1]) <= 11)
        assert.is(page.match(/<td class="failed"/g).length, 10)
      }
})

walls('long names keep the end by which they differ', () => {
  const guests = quiet().guests.map((guest) => ({ ...guest, name: 'a'.repeat(57) + guest.vmid }))
  assert.match(textOf(pageOf({ ...quiet(), guests }), 'names'), /a…a*303/)
})

walls('protected guests come first, and environments last', () => {
  const guests = snapshots.eightHundred().guests.slice(0, 20)
  const isEnvironment = ({ vmid }: { vmid: number }) => vmid < guests[15]!.vmid
  const whyProtected = (key: string) => (key === `guest/${guests[19]!.vmid}` ? 'DNS' : undefined)
  const { names } = wallOf({ ...quiet(), guests }, { ...extra, whyProtected, isEnvironment })
  assert.equal(
    names.slice(0, 6).map((n) => n.text),
    [19, 15, 16, 17, 18, 0].map((i) => guests[i]!.name),
  )
})

walls('hostile names stay text and fit', () => {
  for (const panel of [undefined, ...panels]) {
    const page = pageOf(snapshots.hostileNames(), {}, panel)
    assert.not.match(page, /<script>|onmouseover='|\u202e|\u0000|\u001b/)
    assert.not.match(page, 'L'.repeat(57))
  }
  const text = wallText(wallOf(snapshots.hostileNames(), extra))
  assert.not.match(text, /[\u0000-\u0009\u000b-\u001f\u007f-\u009f\u202a-\u202e]/)
})

walls('logins and their addresses are not shown on the wall', () => {
  const line = (id: number, kind: string, severity: EventLine['severity'], payload: object) =>
    ({ id, at: NOON, kind, severity, payload }) as EventLine
  const events = [
    line(3, 'session.refused', 'warn', { from: '203.0.113.66', tries: 3 }),
    line(2, 'node.lost', 'crit', { node: 'agent1' }),
    line(1, 'token.created', 'warn', { name: 'x', scope: 'view', by: 'alice' }),
  ]
  assert.is(textOf(pageOf(quiet(), { events }), 'news'), '12:00 agent1 is offline.')
  const list = pageOf(quiet(), { events }, 'events')
  assert.match(list, 'agent1 is offline.')
  assert.not.match(list, '203.0.113.66')
  assert.not.match(list, 'alice')
})

walls('bars are as wide as their class says, in steps of five percent', () => {
  assert.equal([0, 0.02, 0.03, 0.5, 0.999, 1, 7].map(step), [
    'w0',
    'w0',
    'w5',
    'w50',
    'w100',
    'w100',
    'w100',
  ])
  assert.is(step(undefined), 'w0')
  const css = file('wall.css')
  for (let n = 0; n <= 100; n += 5) assert.match(css, `.w${n} {`)
})

walls('the night may include midnight', () => {
  const at = (minute: number, from: number, to: number) => isNight({ minute, night: { from, to } })
  assert.equal(
    [1319, 1320, 0, 389, 390].map((m) => at(m, 1320, 390)),
    [false, true, true, true, false],
  )
  assert.equal(
    [59, 60, 119, 120].map((m) => at(m, 60, 120)),
    [false, true, true, false],
  )
  assert.not.ok(isNight({ minute: 0 }))
})

walls('a terminal gets the same in a dozen lines', () => {
  const text = wallText(wallOf(quiet(), extra))
  assert.match(
    text,
    /^All is well\.\nFour nodes up\. 4 of 5 guests are running\.\n\n[\s\S]*\nNODES\n● {2}Home +CPU 12 % +RAM \d+ %/,
  )
  assert.match(
    wallListText(wallListOf('guests', quiet(), extra)),
    /^All is well[\s\S]*\nGuests [\s\S]*● {2}management/,
  )
})

walls('rails follow the repair of the problem in the headline, and of no other', () => {
  const snapshot = many(4, (i) => i === 0)
  const problems = presentIn(snapshot).map((problem, i) => ({ ...problem, incident: i + 1 }))
  const pageWith = (id: number, state: Incident['state']) => {
    const open = [{ id, state, seenSince: NOON } as Incident]
    return pageOf(snapshot, { problems, incidents: { open, ended: [] } })
  }
  assert.match(pageWith(1, 'acting'), '<p>repairing</p>')
  assert.match(pageWith(1, 'verifying'), '<p>verifying</p>')
  assert.equal(mistakesOf(pageWith(1, 'acting')), [])
  for (const page of [pageWith(1, 'escalated'), pageWith(2, 'acting')])
    assert.not.match(page, 'stage')
})

walls.run()
