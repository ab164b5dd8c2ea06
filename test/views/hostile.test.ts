/** Hostile names are shown as text on the page, in the terminal and in JSON. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { withoutInvisible } from '../../lib/base/invisible.ts'
import { cut, width } from '../../lib/base/output/columns.ts'
import { type PanelName, panels } from '../../lib/base/urls.ts'
import { DEFAULTS } from '../../lib/incidents/thresholds.ts'
import { panelShapes } from '../../routes/cluster/schemas.ts'
import { domId, quoted, safeJson, shown } from '../../views/components/safe-text.ts'
import { columns } from '../../views/components/text-table.ts'
import { shownPanels } from '../../views/panels/index.ts'
import type { PanelData } from '../../views/panels/types.ts'
import { checkStateOf } from '../support/checks.ts'
import { NOON } from '../support/clock.ts'
import { someCosts } from '../support/costs.ts'
import { environmentRowOf } from '../support/environment-rows.ts'
import { incidentOf } from '../support/incidents.ts'
import { HOSTILE, hostileNames } from '../support/snapshots.ts'

const hostile = suite('hostile text')

const extra: PanelData = {
  now: NOON,
  thresholds: () => DEFAULTS,
  timeZone: 'UTC',
  events: HOSTILE.map((name, id) => ({
    id,
    at: NOON,
    kind: 'guest.renamed',
    severity: 'info',
    subject: name,
    payload: { vmid: 1, from: name, to: name },
  })),
  costs: someCosts(HOSTILE),
  checks: () => HOSTILE.map(checkStateOf),
  environments: () => HOSTILE.map(environmentRowOf),
  incidents: { open: HOSTILE.map((name, id) => incidentOf(name, id)), ended: [] },
  waiting: HOSTILE.map((name, id) => ({
    id,
    card: name,
    tool: id % 2 ? name : 'guest_migrate',
    args: { target: name, [name]: name },
    target: name,
    label: name,
    tier: 'RED',
    risk: 'RED',
    by: name,
    kind: 'machine',
    since: NOON,
    expires: NOON,
  })),
}
/** These panels show no foreign names; the costs panel shows the five highest. */
const rowsIn: Partial<Record<PanelName, number>> = { jarvis: 1, costs: 3 + 5 }
/** What a terminal would interpret: controls except the newline, and marks that turn the direction. */
const OBEYED =
  /[\u0000-\u0009\u000b-\u001f\u007f-\u009f\u200e\u200f\u061c\u2028-\u202e\u2066-\u2069]/

/** The tags of a page, as a browser parses them. */
const tagsOf = (html: string) => new Set(html.match(/<\/?[a-z][^\s>]*/gi))
const plain = new Set(
  'section header h2 h3 p time table thead tbody tr th td span small svg line path rect circle text use a strong div dl dt dd ol ul li article details summary form button input code'
    .split(' ')
    .flatMap((t) => [`<${t}`, `</${t}`]),
)

for (const name of panels as readonly PanelName[]) {
  hostile(`${name}: the page has only our own tags and attributes`, () => {
    const html = String(shownPanels[name].html(hostileNames(), extra))
    assert.equal(
      [...tagsOf(html)].filter((t) => !plain.has(t)),
      [],
    )
    for (const tag of html.match(/<[a-z][^>]*>/g) ?? [])
      assert.not.match(tag.replace(/"[^"]*"/g, '""'), /on\w+=|script|'/)
    const ids = html.match(/ id="[^"]*"/g) ?? []
    assert.is(new Set(ids).size, ids.length)
    for (const id of ids) assert.match(id, /^ id="[\w-]+"$/)
    assert.not.match(html, OBEYED)
  })
  hostile(`${name}: text has one line per row, none wider than its columns`, () => {
    const snapshot = hostileNames()
    const text = shownPanels[name].text(snapshot, extra)
    assert.not.match(text, OBEYED)
    const heads = text.split('\n').filter((l) => /^[A-Z%/ ]+$/.test(l) && l.includes('  '))
    assert.is(heads.length, 1)
    const rows = text.split('\n').slice(text.split('\n').indexOf(heads[0]!) + 1, -1)
    assert.is(rows.length, rowsIn[name] ?? HOSTILE.length)
    for (const row of rows) assert.ok(width(row) < 520, `${width(row)}: ${row}`)
  })
  hostile(`${name}: JSON keeps every name, without control and invisible characters`, () => {
    const json = safeJson(shownPanels[name].json(hostileNames(), extra))
    assert.not.match(json, OBEYED)
    panelShapes()[name].parse(JSON.parse(json))
    const names = name === 'power' || name === 'quorum' ? 'node' : 'name'
    const rows = (JSON.parse(json) as { rows: Record<string, unknown>[] }).rows
    if (rows[0] && names in rows[0])
      assert.equal(
        rows.map((r) => r[names]),
        HOSTILE.map(withoutInvisible),
      )
  })
}

hostile('a long name is cut in the table, and complete in the tooltip', () => {
  const html = String(shownPanels.guests.html(hostileNames(), extra))
  assert.match(html, `title="${'L'.repeat(255)}">${'L'.repeat(47)}…<`)
})
hostile('columns stay aligned with wide letters, combining marks and emoji', () => {
  const names = ['日本語', `e${'\u0301'.repeat(50)}`, '👩‍👩‍👧', 'plain', 'ｆｕｌｌ', '🇩🇪', 'naïve']
  const lines = columns(
    [
      { head: 'NAME', text: (n: string) => n },
      { head: 'END', text: () => '|' },
    ],
    names,
  )
  const bar = (line: string) => width(line.slice(0, line.indexOf('|')))
  assert.equal(new Set(lines.slice(1).map(bar)).size, 1)
  assert.is(width('日本語'), 6)
  assert.is(width('👩‍👩‍👧'), 2)
  assert.is(width(`e${'\u0301'.repeat(50)}`), 1)
})
hostile('a cut never splits a character, and fits', () => {
  assert.is(cut('日本語のサーバー', 7), '日本語…')
  assert.is(cut('abcdef', 6), 'abcdef')
  assert.is(cut('abcdefg', 6), 'abcde…')
  assert.ok(cut(`e${'\u0301'.repeat(200)}`, 10).length <= 8)
})
hostile('a stack of combining marks is cut before it reaches the next line', () => {
  assert.is(shown(`e${'\u0301'.repeat(200)}x`), 'e\u0301\u0301\u0301x')
})
hostile('an invisible name becomes a dash, half a character a replacement mark', () => {
  assert.is(shown('\u202e\n\u0000'), '–')
  assert.is(shown(' '), '–')
  assert.is(shown('a\ud800b'), 'a\ufffdb')
  assert.is(shown(undefined, '303'), '303')
})
hostile('different names get different ids, with safe characters only', () => {
  const ids = [...HOSTILE, 'a_b', 'a/b', 'a b', 'A/b', 'a_2fb'].map((n) => domId('x', n))
  assert.is(new Set(ids).size, ids.length)
  for (const id of ids) assert.match(id, /^[A-Za-z0-9_-]+$/)
})
hostile('a word with characters special to a shell is quoted', () => {
  assert.is(quoted('/nodes/pve'), '/nodes/pve')
  assert.is(quoted("a'; rm -rf /"), `'a'\\''; rm -rf /'`)
  assert.is(quoted('u@pve!t'), "'u@pve!t'")
})

hostile.run()
