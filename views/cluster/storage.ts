/** The page of a storage: use, forecast, growth and content. */

import { html } from 'hono/html'
import { reasonWords } from '../../lib/base/display-names.ts'
import { age, bytes, capitalised, count, percent } from '../../lib/base/format.ts'
import { refIn } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { StorageContent } from '../../lib/cluster/proxmox/types.ts'
import type { StorageState } from '../../lib/cluster/state/types.ts'
import type { Thresholds } from '../../lib/incidents/thresholds.ts'
import type { StateSign } from '../components/icons.ts'
import { part, use } from '../components/labels.ts'
import { meter } from '../components/meter.ts'
import { figure } from '../components/number-with-unit.ts'
import { panel, says } from '../components/panel.ts'
import { iso } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import { type ObjectProblems, problemsPanel } from '../incidents/object-problems.ts'
import type { Html } from '../layout.ts'
import { eventJson } from '../panels/events.ts'
import { storageJson } from '../panels/storage.ts'
import type { EventLine } from '../panels/types.ts'
import { feedLines, marksOf } from './event-list.ts'
import { type Curve, curveLines, curvePanel, graphAssets, type Past, pastJson } from './graphs.ts'
import { eventsPanel } from './guest.ts'
import {
  block,
  type Got,
  gotJson,
  gotPanel,
  nothing,
  PAGE_LIMIT_MS,
  withDeferred,
} from './loaded.ts'
import { head, type PageBody, pairLines, pairs } from './page-header.ts'
import { type RangeName, rangeSwitch, ranges, whenOf } from './time-range.ts'

export type StoragePage = {
  now: number
  timeZone: string
  storage: StorageState
  problems: ObjectProblems
  thresholds: Thresholds
  /** Time of the last good reading; undefined = none yet. */
  at: number | undefined
  past: Past
  content: Got<StorageContent[]>
  /** Why the list may be incomplete: backups need a permission of their own. */
  narrow?: string | undefined
  events: EventLine[]
}

/** Shown as 100 %. */
const FULL = 0.995

/** An hour is too short to show growth. */
export const storageRanges: RangeName[] = ['day', 'week', 'month']
/** Rows of one kind that a page shows; the figures count all of them. */
const MOST_ROWS = 200

const curveOf = ({ storage: s, thresholds }: StoragePage): Curve => ({
  id: 'growth',
  title: 'Growth',
  kind: 'bytes',
  series: [{ key: 'used', words: s.use ? `of ${bytes(s.use.total)}` : 'used' }],
  top: s.use?.total,
  limit: s.use && s.use.total * thresholds.storageWarn,
})

export const storagePage = (m: StoragePage): PageBody => {
  const { storage: s, past } = m
  const page = {
    title: `Storage ${shown(s.id)}`,
    assets: graphAssets,
    body: html`${head(
      [
        { text: 'Storage', href: paths.nodesAt('storage') },
        ...(s.shared ? [] : s.nodes.map((n) => ({ text: shown(n), href: paths.node(n) }))),
        { text: shown(s.storage) },
      ],
      {
        sign: signOf(m),
        title: shown(s.storage),
        facts: factWords(m),
        right: rangeSwitch(past.range, (range) => paths.storage(s.id, range), storageRanges),
      },
    )}
<div class="columns">
<div>${usePanel(m)}${curvePanel(past, curveOf(m), marksOf(m.events, m.timeZone), m)}${eventsPanel(m)}</div>
<div>${problemsPanel(m.problems, m)}${contentPanel(m)}</div>
</div>`,
  }
  return withDeferred(page, { content: m.content })
}

const signOf = ({ storage: s, thresholds }: StoragePage): { state: StateSign; label: string } => {
  if (s.condition === 'unknown') return { state: 'unknown', label: 'unknown' }
  if (s.condition === 'inactive') return { state: 'off', label: 'inactive' }
  const used = part(s.use)
  if (used !== undefined && used >= FULL) return { state: 'failed', label: 'full' }
  return used !== undefined && used >= thresholds.storageWarn
    ? { state: 'attention', label: 'nearly full' }
    : { state: 'well', label: 'available' }
}

const factWords = ({ storage: s, at, now }: StoragePage): string[] => [
  shown(s.plugin),
  s.shared ? `shared by ${s.nodes.map((n) => shown(n)).join(', ')}` : `on ${shown(s.nodes[0])}`,
  ...(s.condition === 'available'
    ? []
    : [`${s.condition}${s.why ? ` (${shown(reasonWords(s.why))})` : ''}`]),
  ...(at === undefined
    ? ['no data yet']
    : now - at > 30_000
      ? [`updated ${age(at, now)} ago`]
      : []),
]

/** `full in 9 d at this rate`. */
const forecast = (s: StorageState): string =>
  s.fullInDays === undefined
    ? 'steady, or not enough readings yet'
    : `full in ${Math.max(0, Math.floor(s.fullInDays))}\u2009d at this rate`

const usePairs = (s: StorageState): [string, string][] => [
  ['Used', s.use ? `${use(s.use)}, ${percent(part(s.use))}` : 'not known'],
  ['Free', s.use ? bytes(s.use.total - s.use.used) : 'not known'],
  ['Forecast', forecast(s)],
  ['Content types', s.content.map((c) => kinds[c] ?? shown(c)).join(', ')],
]

const usePanel = (m: StoragePage) => {
  const { storage: s } = m
  const shape = { id: 'use', title: 'Usage', now: m.now, limit: PAGE_LIMIT_MS }
  if (s.condition !== 'available')
    return panel({
      ...shape,
      state: s.condition === 'inactive' ? 'off' : 'unknown',
      body: says({
        first: s.condition === 'inactive' ? 'It is not active.' : 'No data.',
        rest: s.why && shown(reasonWords(s.why)),
      }),
    })
  const used = part(s.use)
  const { storageWarn, storageCrit } = m.thresholds
  return panel({
    ...shape,
    at: m.at,
    state: m.at === undefined ? 'loading' : 'fresh',
    body: html`<p class="graph-head">${figure(
      { figure: used === undefined ? '–' : String(Math.round(used * 100)), unit: '%' },
      s.use ? `of ${bytes(s.use.total)}` : '',
    )}</p>${meter({ value: used, limit: storageWarn, crit: storageCrit })}${pairs(usePairs(s))}`,
  })
}

const kinds: Record<string, string> = {
  images: 'virtual machine disks',
  rootdir: 'container disks',
  backup: 'backups',
  iso: 'ISO images',
  vztmpl: 'container templates',
  snippets: 'snippets',
  import: 'images to import',
}

type Group = { kind: string; rows: StorageContent[]; size: number }

/** The largest group first; within it the newest first. */
const groupsOf = (list: readonly StorageContent[]): Group[] => {
  const groups = new Map<string, StorageContent[]>()
  for (const row of list) {
    const group = groups.get(row.content)
    if (group) group.push(row)
    else groups.set(row.content, [row])
  }
  return [...groups]
    .map(([kind, rows]) => ({
      kind,
      rows: rows.sort((a, b) => (b.ctime ?? 0) - (a.ctime ?? 0)),
      size: rows.reduce((sum, r) => sum + (r.size ?? 0), 0),
    }))
    .sort((a, b) => b.size - a.size)
}

const contentPanel = (m: StoragePage) =>
  gotPanel(m.content, {
    id: 'content',
    title: 'Content',
    now: m.now,
    count: (list) => (list.length ? count(list.length, 'volume') : undefined),
    body: (list) =>
      html`${
        m.narrow ? html`<p class="note">${shown(m.narrow)}</p>` : ''
      }${list.length === 0 ? nothing('No content that the API token may see.') : groupsOf(list).map((g) => groupOf(g, m))}`,
  })

const groupOf = ({ kind, rows, size }: Group, m: StoragePage): Html =>
  html`<details class="group"${rows.length <= 20 ? html` open` : ''}><summary>${capitalised(kinds[kind] ?? shown(kind))}: ${rows.length}, ${bytes(size)}</summary>
<table class="plain"><thead class="unseen"><tr><th scope="col">Volume</th><th scope="col">Guest</th><th scope="col">Created</th>
<th scope="col">Size</th></tr></thead><tbody>
${rows.slice(0, MOST_ROWS).map(
  (r) =>
    html`<tr><th scope="row" class="volume" title="${shown(r.volid)}">${shown(nameOf(r))}</th>
<td>${r.vmid ? html`<a href="${paths.guest(refIn(m.storage.site, r.vmid))}">${r.vmid}</a>` : ''}</td>
<td>${r.ctime === undefined ? '' : html`<time datetime="${iso(r.ctime * 1000)}">${whenOf(r.ctime * 1000, m)}</time>`}</td>
<td class="n">${bytes(r.size)}</td></tr>
`,
)}</tbody></table>${rows.length > MOST_ROWS ? html`<p class="note">and ${rows.length - MOST_ROWS} more</p>` : ''}</details>`

/** `local:backup/vzdump-lxc-303.tar.zst` without the storage, which is the page's title. */
const nameOf = ({ volid }: StorageContent) => volid.replace(/^[^:]+:([a-z]+\/)?/, '')

export const storageText = (m: StoragePage): string =>
  [
    `${shown(m.storage.id)}  ${factWords(m).join('  ')}`,
    block('Usage', { value: m.storage }, (s) =>
      pairLines(
        s.condition === 'available'
          ? usePairs(s)
          : [['State', `${s.condition}${s.why ? `, ${shown(reasonWords(s.why))}` : ''}`]],
      ),
    ),
    block(ranges[m.past.range].words, { value: m.past }, (past) =>
      curveLines(past, [curveOf(m)], m),
    ),
    block('Content', m.content, (list) => [
      ...(m.narrow ? [`  ${shown(m.narrow)}`] : []),
      ...(list.length === 0 ? ['  No content that the API token may see.'] : []),
      ...groupsOf(list).flatMap(({ kind, rows, size }) => [
        `  ${kinds[kind] ?? shown(kind)}: ${rows.length}, ${bytes(size).replace(/\u2009/g, ' ')}`,
        ...pairLines(rows.map((r) => [`  ${shown(nameOf(r))}`, bytes(r.size)])),
      ]),
    ]),
    block('Events', { value: m.events }, (events) => feedLines(events, m)),
  ].join('\n\n')

/** Bytes, ISO 8601; what could not be read is `{error}`. */
export const storagePageJson = (m: StoragePage) => ({
  storage: storageJson(m.storage),
  at: m.at === undefined ? null : iso(m.at),
  history: pastJson(m.past),
  narrow: m.narrow ?? null,
  content: gotJson(m.content, (list) =>
    list.map((r) => ({
      volid: r.volid,
      content: r.content,
      format: r.format ?? null,
      size: r.size ?? null,
      at: r.ctime === undefined ? null : iso(r.ctime * 1000),
      vmid: r.vmid ?? null,
      protected: r.protected,
    })),
  ),
  events: m.events.map(eventJson),
})
