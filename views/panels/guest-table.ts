/** The columns of the table of guests. */

import { html } from 'hono/html'
import { DASH, duration, rate } from '../../lib/base/format.ts'
import { lazy } from '../../lib/base/lazy.ts'
import { wordingOf } from '../../lib/base/tools/declared.ts'
import { paths } from '../../lib/base/urls.ts'
import { tag } from '../components/badge.ts'
import { glyph, icon } from '../components/icons.ts'
import { markup } from '../components/markup.ts'
import { meter } from '../components/meter.ts'
import { figure } from '../components/number-with-unit.ts'
import { named } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import { sparkline } from '../components/sparkline.ts'
import { createTable } from '../components/table.ts'
import type { Html } from '../layout.ts'
import { actionButton, rowActions } from './guest-menu.ts'
import { type GuestRow, type ShownCondition, signs, tagsOf } from './guest-row.ts'
import type { Drawn } from './types.ts'

/** Drawn once: most rows have one of these. */
const glyphs = new Map<GuestRow['sign'], Html>(
  Object.values(signs).map((sign) => [sign, glyph(...sign)]),
)
const NEXT = icon('next')
const GUARD = html` <span class="guard">${icon('lock')}<span class="unseen">protected</span></span>`
const guard = (why: string): Html =>
  html` <span class="guard" title="protected: ${shown(why)}">${icon('lock')}<span class="unseen">protected</span></span>`

type Cell = Drawn<GuestRow>

const nameCell = (r: Cell, marks: Html | string): Html =>
  markup`<a href="${paths.guest(r.vmid)}">${named(r.name)}</a>${marks}<span class="brief">${r.kind} on ${named(r.node)}${diskAndBackup(r)}</span>`

const checksTag = ({ checks }: Cell): Html | '' =>
  checks
    ? html`<span class="tag${checks.isDown ? ' waits' : ''}" title="${checks.all}">${checks.text}</span>`
    : ''

/** For phones, which have no room for these columns. */
const diskAndBackup = ({ disk, backup }: Cell): string =>
  `${disk === DASH ? '' : `, disk ${disk}`}${backup === DASH ? '' : `, backup ${backup}`}`

const isOff = (is: ShownCondition) => is === 'stopped' || is === 'crashed'

const loadCell = ({ is, load }: Cell): Html | string => {
  if (isOff(is) || load === undefined) return DASH
  const percents = { figure: String(Math.round(load * 100)), unit: '%' }
  return html`${meter({ value: load, size: 'small' })}${figure(percents)}`
}

const memoryCell = ({ is, usage: memory }: Cell): Html | string => {
  const total = memory?.rest.slice(1).trim()
  if (isOff(is)) return total ? `${total} allocated` : DASH
  if (!memory) return DASH
  const { used, rest, share } = memory
  const unit = rest.split('\u2009').at(-1)
  const units = html`<span class="unit of">\u2009${rest}</span><span class="unit brief">${unit}</span>`
  return html`${meter({ value: share, size: 'small' })}<span class="fig">${used}${units}</span>`
}

const hourCell = ({ is, hour }: Cell): Html | string =>
  hour && !isOff(is) ? sparkline({ points: hour, top: 0.45, size: 'row' }) : ''

const seen = (r: GuestRow) => !isOff(r.is)

export const guestTable = createTable<GuestRow>({
  is: (r) => r.is,
  columns: [
    {
      key: 'sign',
      head: 'Sign',
      isHeadHidden: true,
      class: 'sign',
      html: (r) => glyphs.get(r.sign) ?? glyph(...r.sign),
    },
    {
      key: 'id',
      head: 'ID',
      class: 'id',
      text: (r) => r.vmid,
      align: 'right',
      sort: (r) => r.source.vmid,
    },
    {
      key: 'name',
      head: 'Name',
      isRowHead: true,
      text: (r) => r.name,
      html: (r) =>
        nameCell(r, html`${r.guarded ? guard(r.guarded) : ''}${checksTag(r)}${tagOf(r)}`),
      small: (r) =>
        nameCell(
          r,
          r.checks ? html`${r.guarded ? GUARD : ''}${checksTag(r)}` : r.guarded ? GUARD : '',
        ),
      sort: (r) => r.name.toLowerCase(),
    },
    { key: 'kind', head: 'Kind', text: (r) => r.kind, html: false },
    {
      key: 'node',
      head: 'Node',
      class: 'node',
      headClass: 'node',
      text: (r) => r.node,
      html: (r) => markup`<span class="kind">${r.kind}</span> ${named(r.node)}`,
      sort: (r) => r.node.toLowerCase(),
    },
    { key: 'ip', head: 'IP address', class: 'ip', headClass: 'ip', html: (r) => r.address },
    { key: 'condition', head: 'State', text: (r) => r.state, html: false },
    {
      key: 'cpu',
      head: 'CPU',
      class: 'share cpu',
      text: (r) => r.cpu,
      align: 'right',
      html: loadCell,
      small: (r) => markup`<span class="fig">${r.cpu}</span>`,
      // Unknown values come last.
      sort: (r) => -(seen(r) ? (r.source.cpu ?? -1) : -1),
      isDescending: true,
    },
    {
      key: 'memory',
      head: 'Memory',
      class: 'memory share',
      text: (r) => r.memory,
      align: 'right',
      html: memoryCell,
      small: (r) => markup`<span class="fig">${r.memory}</span>`,
      sort: (r) => -(seen(r) ? (r.source.memory?.used ?? -1) : -1),
      isDescending: true,
    },
    { key: 'disk', head: 'Disk', class: 'disk', headClass: 'disk', html: (r) => r.disk },
    { key: 'net', head: 'Network', text: netWords, align: 'right', html: false },
    {
      key: 'up',
      head: 'Up',
      text: (r) => (seen(r) ? duration(r.source.uptime) : DASH),
      align: 'right',
      html: false,
    },
    { key: 'tags', head: 'Tags', text: (r) => tagsOf(r.source), most: 24, html: false },
    {
      key: 'hour',
      head: 'Last hour',
      class: 'hour',
      headClass: 'hour',
      html: hourCell,
      small: () => '',
    },
    {
      key: 'state',
      head: 'State',
      class: 'is',
      html: (r) => named(r.brief),
      sort: (r) => r.is,
    },
    {
      key: 'backup',
      head: 'Backup age',
      class: (r) => (r.needsBackup ? 'saved warn' : 'saved'),
      headClass: 'saved',
      html: (r) => r.backup,
    },
    {
      key: 'acts',
      head: 'Actions',
      class: 'right acts',
      headClass: 'right acts',
      html: rowActions,
      small: (r) => (r.verbs[0] ? actionButton(r, r.verbs[0]) : ''),
    },
    { key: 'go', head: '', class: 'go', headClass: 'go', html: () => NEXT },
  ],
})

function netWords(r: GuestRow): string {
  const { net } = r.source
  return seen(r) && net ? `↓ ${rate(net.in)} ↑ ${rate(net.out)}` : DASH
}

/** Heads without links for sorting. */
export const guestHead = lazy((): Html => guestTable.head())

/** The row of the table. */
export const guestRow = (r: Cell): Html => guestTable.row(r, r.small)

const part = (column: string, selector: string, fields: (keyof Cell)[]) => {
  const cell = guestTable.cell(column)
  return { selector, fields, html: (r: Cell) => cell(r, r.small) }
}

/** The cells that change while a guest just runs. */
export const guestParts = [
  part('cpu', '.cpu', ['cpu', 'load']),
  part('memory', '.memory', ['memory', 'usage']),
  part('hour', '.hour', ['hour']),
  part('state', '.is', ['brief']),
]

/** One tag at most: a running action, else the lock, else the guest's own tags. */
const tagOf = ({ doing, isWaiting, labels }: Cell) => {
  if (doing)
    return tag({
      text: wordingOf(doing.tool)?.tag ?? shown(doing.tool),
      icon: 'clock',
      waits: true,
    })
  if (isWaiting) return tag({ text: 'approval required', icon: 'hand', waits: true })
  if (labels?.lock) return tag({ text: labels.lock, icon: 'lock' })
  const tags = labels?.tags
  return tags ? html`<span class="tag" title="${tags.all}">${tags.short}</span>` : ''
}
