/** What takes the space of a full disk, and the items that Jarvis can free. */
import { html } from 'hono/html'
import type { AppError } from '../../lib/base/errors.ts'
import { age, bytes, count, freeing } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import type { ShownItem, SpaceLook, SpacePart } from '../../lib/jobs/space/types.ts'
import { errorBody } from '../cluster/loaded.ts'
import type { PageBody } from '../cluster/page-header.ts'
import { button } from '../components/button.ts'
import { check } from '../components/field.ts'
import { meter } from '../components/meter.ts'
import type { Html } from '../layout.ts'
import { type Host, pageOf } from './closer-look.ts'

/** Set if freeing is not enough for the disk of a guest. */
export type Growing = { whyNot?: string | undefined }

type SpacePage = Host & {
  look: SpaceLook
  keepLast: number | undefined
  growing: Growing | undefined
}

/** A share of the part's own size. */
const NOTABLE_GROWTH = 0.02

const changeOf = ({ growth = 0, size, writtenAt }: SpacePart, { look, now }: SpacePage): string => {
  if (growth > size * NOTABLE_GROWTH)
    return `has grown by ${bytes(growth)} in ${age(look.comparedAt, now)}`
  return writtenAt ? `last written ${age(Math.min(writtenAt, now), now)} ago` : ''
}

const partRow = (part: SpacePart, m: SpacePage): Html =>
  html`<li><span>${part.name} <span class="note">${changeOf(part, m)}</span></span><b>${bytes(part.size)}</b>${meter({ value: part.size / m.look.use.used })}</li>`

/** More names than these are folded, so that the button stays in sight. */
const MOST_NAMES = 12

const nameList = (names: string[]): Html =>
  html`<ul class="plain names">${names.map((name) => html`<li>${name}</li>`)}</ul>`

/** The title of backups already says which ones go, and their file names add little. */
const namesOf = ({ kind, names }: ShownItem): Html => {
  const shown = kind === 'backups' ? [] : names.slice(0, MOST_NAMES)
  const folded = names.slice(shown.length)
  const summary = shown.length > 0 ? `Show ${folded.length} more` : 'Show the names'
  return html`${shown.length > 0 ? nameList(shown) : ''}${folded.length > 0 ? html`<details><summary>${summary}</summary>${nameList(folded)}</details>` : ''}`
}

const itemRow = (item: ShownItem, i: number): Html => {
  const { id, title, size, caution } = item
  return html`<li>${check({ id: `space-item-${i}`, name: 'item', value: id, label: title, checked: !caution })}<b>${size === undefined ? 'size unknown' : bytes(size)}</b><div class="about">${caution ? html`<p class="note">${caution}</p>` : ''}${namesOf(item)}</div></li>`
}

const SELECTED = 'Free the selected items'

/** The style sheet takes the figures off the button once a tick has changed. */
const freeForm = ({ look: { items, use }, keepLast }: SpacePage, action: string): Html => {
  if (items.length === 0) return html`<p>Jarvis has found nothing here that it can safely free.</p>`
  const ticked = items.reduce((sum, { size = 0, caution }) => (caution ? sum : sum + size), 0)
  return html`<form class="space-free" method="post" action="${action}">${keepLast ? html`<input type="hidden" name="keepLast" value="${keepLast}">` : ''}
<ul class="plain sizes">${items.map(itemRow)}</ul>
<button class="btn primary" data-asks><span class="as-offered">${ticked > 0 ? `Free ${freeing(ticked, use)}` : SELECTED}</span><span class="as-changed">${SELECTED}</span></button></form>`
}

const keepForm = ({ keepLast }: SpacePage, action: string): Html =>
  html`<form class="prune-offer" action="${action}"><p class="note">Each guest keeps ${keepLast ? `${count(keepLast, 'recent backup')}` : 'what the retention of the storage says'}, and always its last good backup.</p>
<div class="field"><label for="space-keep">Backups to keep</label><input id="space-keep" name="keepLast" type="number" min="1" max="1000" value="${keepLast ?? ''}"></div>${button({ text: 'Preview', label: 'Preview what keeping only these would free' })}</form>`

const growForm = ({ whyNot }: Growing, action: string): Html =>
  html`<form class="prune-offer" method="post" action="${action}"><p>The disk would stay nearly full. ${whyNot ?? ''}</p>${whyNot ? '' : button({ text: 'Enlarge the disk', name: 'verb', value: 'grow', asks: true })}</form>`

export const spacePage = (m: SpacePage): PageBody => {
  const { parts, use, notes, hasBackups } = m.look
  const action = paths.incidentLook(m.incident.id, 'space')
  return pageOf(
    m,
    'space',
    html`<h3>What Jarvis can free</h3>${freeForm(m, action)}${hasBackups ? keepForm(m, action) : ''}${m.growing ? growForm(m.growing, action) : ''}
<h3>The largest parts of ${bytes(use.used)}</h3><ul class="plain sizes">${parts.map((part) => partRow(part, m))}</ul>${notes.map((note) => html`<p class="note">${note}</p>`)}`,
  )
}

export const unreadSpacePage = (host: Host, error: AppError): PageBody =>
  pageOf(host, 'space', errorBody(error))
