/** The storages: how full they are, and when they will be full. */

import { html } from 'hono/html'
import { reasonWords } from '../../lib/base/display-names.ts'
import { count, DASH, type Figure, percent } from '../../lib/base/format.ts'
import { keyOf } from '../../lib/base/keys.ts'
import { type Encoded, encode } from '../../lib/base/output/encode.ts'
import { siteField } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { ClusterSnapshot, StorageState } from '../../lib/cluster/state/types.ts'
import type { Thresholds } from '../../lib/incidents/thresholds.ts'
import * as schemas from '../cluster/schemas.ts'
import { listed, part, use, usedOf, wholePart } from '../components/labels.ts'
import { meter } from '../components/meter.ts'
import { figure } from '../components/number-with-unit.ts'
import { further, jsonOf, named, section, textOf } from '../components/panel-frame.ts'
import { frameOf } from '../components/panel-state.ts'
import { domId, shown } from '../components/safe-text.ts'
import { createTable } from '../components/table.ts'
import type { Drawn, Model, Panel, PanelData } from './types.ts'

export type StoragePanelRow = {
  id: string
  name: string
  href: string
  where: string
  plugin: string
  content: string
  is: StorageState['condition']
  state: string
  use: string
  part: string
  forecast: string
  /** Rounded as the page shows it. */
  figures: { used: Figure; rest: string; share: number | undefined } | undefined
  /** The share from which its bar is amber. */
  limit: number
  isAmber: boolean
  source: StorageState
}

const model = (snapshot: ClusterSnapshot, extra: PanelData): Model<StoragePanelRow> => {
  const rows = snapshot.storages
    .map((s) => rowOf(s, extra.thresholds(keyOf('storage', s.id))))
    .sort((a, b) => Number(b.isAmber || !isHere(b)) - Number(a.isAmber || !isHere(a)))
  const gone = rows.filter((r) => r.is !== 'available').length
  return {
    rows,
    frame: frameOf({
      name: 'storage',
      title: 'Storage',
      part: snapshot.parts.storages,
      moment: extra,
      rows: rows.length,
      count: `${count(rows.length, 'storage')}${gone ? `, ${gone} not available` : ''}`,
      empty: 'No storage.',
    }),
  }
}

const rowOf = (s: StorageState, thresholds: Thresholds): StoragePanelRow => {
  const here = s.condition === 'available'
  const { used, rest } = usedOf(s.use)
  return {
    id: domId('storage', s.id),
    name: shown(s.storage),
    href: paths.storage(s.id),
    where: s.shared
      ? `shared${s.site ? ` in ${s.site}` : ''}, ${count(s.nodes.length, 'node')}`
      : listed(s.nodes.map((n) => shown(n))),
    plugin: shown(s.plugin),
    content: s.content.map((c) => shown(c)).join(' '),
    is: s.condition,
    state: s.why && !here ? `${s.condition} (${shown(reasonWords(s.why))})` : s.condition,
    use: here ? use(s.use) : DASH,
    part: here ? percent(part(s.use)) : DASH,
    forecast:
      here && s.fullInDays !== undefined
        ? `full in ${Math.max(0, Math.floor(s.fullInDays))} d`
        : DASH,
    figures: here && s.use ? { used, rest, share: wholePart(s.use) } : undefined,
    limit: thresholds.storageWarn,
    isAmber: isAmber(s, thresholds),
    source: s,
  }
}

const isAmber = (s: StorageState, { storageWarn, fullInDays }: Thresholds): boolean =>
  s.condition === 'available' &&
  ((part(s.use) ?? 0) >= storageWarn || (s.fullInDays !== undefined && s.fullInDays <= fullInDays))

const isHere = ({ is }: Drawn<StoragePanelRow>) => is === 'available'

const table = createTable<StoragePanelRow>({
  class: 'plain storage',
  isHeadHidden: true,
  is: (r) => r.is,
  columns: [
    {
      key: 'storage',
      head: 'Storage',
      isRowHead: true,
      text: (r) => r.name,
      html: (r) =>
        html`<a href="${r.href}">${named(r.name)}</a> <span class="where" data-type="${r.plugin}">${named(r.where)}</span>`,
    },
    { key: 'where', head: 'Where', text: (r) => r.where, html: false },
    { key: 'type', head: 'Type', text: (r) => r.plugin, html: false },
    { key: 'state', head: 'State', text: (r) => r.state, html: false },
    {
      key: 'full',
      head: 'Full',
      class: (r) => (isHere(r) ? '' : 'right is'),
      html: (r) =>
        isHere(r)
          ? meter({ value: r.figures?.share, limit: r.limit, size: 'middle' })
          : named(r.state),
      // The reason why it is not available also takes the column of the figures.
      span: (r) => (isHere(r) ? 1 : 2),
    },
    {
      key: 'used',
      head: 'Used',
      class: 'right',
      text: (r) => r.use,
      align: 'right',
      html: ({ figures }) => (figures ? figure(figures.used, figures.rest) : DASH),
    },
    { key: 'part', head: '%', text: (r) => r.part, align: 'right', html: false },
    {
      key: 'forecast',
      head: 'Forecast',
      class: (r) => `right forecast${r.isAmber ? ' warn' : ''}`,
      text: (r) => r.forecast,
      align: 'right',
      html: (r) => (r.forecast === DASH ? r.part : r.forecast),
    },
    { key: 'content', head: 'Content', text: (r) => r.content, html: false },
  ],
})

/** Stable keys; what is not known is null. */
export const storageJson = (s: StorageState): Encoded<typeof schemas.storage> => {
  const unseen = s.condition !== 'available' && { use: null, fullInDays: null }
  return encode(schemas.storage, { ...s, ...siteField(s), ...unseen })
}

export const storage = {
  name: 'storage',
  title: 'Storage',
  topic: false,
  model,
  html: (m) =>
    section(m.frame, table.html(m.rows), {
      tools: further(m.rows.length, paths.nodesAt('storage'), 'storages'),
    }),
  row: table.row,
  text: (m) => textOf(m.frame, table.columns, m.rows),
  json: (m) =>
    jsonOf(
      m.frame,
      m.rows.map((r) => storageJson(r.source)),
    ),
} satisfies Panel<Model<StoragePanelRow>>
