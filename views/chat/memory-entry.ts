/** The page of a memory entry: its details, the form to edit it, and earlier versions. */
import { html } from 'hono/html'
import { dateTime, percent } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import type { MemoryEntry } from '../../lib/tools/memory/entries.ts'
import { type HeaderFact, head, type PageBody, pairLines, pairs } from '../cluster/page-header.ts'
import { glyph } from '../components/icons.ts'
import { panel } from '../components/panel.ts'
import { shown } from '../components/safe-text.ts'
import { actionForm, endWords } from './memory.ts'
import { editForm } from './memory-edit.ts'

export type MemoryEntryPage = {
  now: number
  timeZone: string
  entry: MemoryEntry
  /** Of its tier. */
  title: string
  /** What it has replaced, newest first. */
  before: readonly MemoryEntry[]
  /** Entries of this tier can have a subject. */
  hasSubject: boolean
  mayBeInvented: boolean
  may: boolean
}

export const memoryEntryPage = (m: MemoryEntryPage): PageBody => {
  const { entry: e, now, may } = m
  const frame = { state: 'fresh', now, limit: Number.POSITIVE_INFINITY } as const
  return {
    title: `Memory ${e.id}`,
    assets: ['memory.css'],
    body: html`${head([{ text: 'Memory', href: paths.memory() }, { text: m.title }], { title: m.title, number: String(e.id) })}
<div class="columns">
<div>${panel({
      ...frame,
      id: 'entry',
      title: 'Entry',
      body: html`${
        e.tainted
          ? html`<p
  class="mistake">${glyph('attention')}Written by others, not verified. Jarvis never follows it as an instruction.</p>`
          : ''
      }<p class="remembered">${shown(e.text)}</p>
${pairs(pairsOf(m))}
${
  may
    ? html`<div class="steps">${e.tainted ? '' : actionForm(e, e.pinned ? 'unpin' : 'pin')}${
        e.tier === 'fact' ? actionForm(e, 'verify') : ''
      }${actionForm(e, 'forget')}</div>`
    : ''
}`,
    })}${
      m.before.length > 0
        ? panel({
            ...frame,
            id: 'before',
            title: 'Earlier versions',
            body: html`<ul class="memories">${m.before.map(
              (b) => html`<li><div class="what"><p>${shown(b.text)}</p>
<p class="note">from ${shown(b.source)}, until ${dateTime(b.replaced?.at ?? b.madeAt, m.timeZone)}</p></div></li>`,
            )}</ul>`,
          })
        : ''
    }</div>
<div>${may ? panel({ ...frame, id: 'edit', title: 'Edit', body: editForm(e, m.hasSubject) }) : ''}</div>
</div>`,
  }
}

const UNCHECKED = 'none: a model may have invented it. Models get it only if you pin or edit it.'

const pairsOf = ({
  entry: e,
  now,
  timeZone,
  mayBeInvented,
}: MemoryEntryPage): [string, string][] => {
  const at = (moment: number) => dateTime(moment, timeZone)
  const rows: [string, string | undefined][] = [
    ['About', e.about && shown(e.about)],
    ['Property', e.key && shown(e.key)],
    ['Source', shown(e.source)],
    ['Confidence', mayBeInvented ? UNCHECKED : percent(e.confidence)],
    ['Created', `${at(e.madeAt)} by ${shown(e.madeBy)}`],
    ['Edited', e.edited && `${at(e.edited.at)} by ${shown(e.edited.by)}`],
    ['Verified', `${at(e.checkedAt)}${e.verified ? '' : ', too long ago'}`],
    ['Used', e.usedAt === undefined ? 'never' : `${at(e.usedAt)}, ${e.uses} times`],
    ['Pinned', e.pinned && `${at(e.pinned.at)} by ${shown(e.pinned.by)}`],
    ['Expires', endWords(e, now)],
  ]
  return rows.filter((row): row is [string, string] => row[1] !== undefined)
}

export const memoryEntryText = (m: MemoryEntryPage): string =>
  [
    `MEMORY ${m.entry.id}  ${m.title}`,
    shown(m.entry.text),
    ...pairLines(pairsOf(m) satisfies HeaderFact[]),
    ...m.before.map((b) => `before: ${shown(b.text)}`),
  ].join('\n')
