/** The memory page: entries by tier, search, and forms to add, pin, forget and restore them. */
import { html } from 'hono/html'
import { age, count, duration, percent } from '../../lib/base/format.ts'
import { cut } from '../../lib/base/output/columns.ts'
import { paths } from '../../lib/base/urls.ts'
import type { MemoryEntry, MemoryTier } from '../../lib/tools/memory/entries.ts'
import { type Filter, filterForm, formLinks } from '../cluster/filters.ts'
import { head, type PageBody } from '../cluster/page-header.ts'
import { whenOf } from '../cluster/time-range.ts'
import { tag } from '../components/badge.ts'
import { button } from '../components/button.ts'
import { glyph } from '../components/icons.ts'
import { panel, says } from '../components/panel.ts'
import { domId, shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { tellForm } from './memory-edit.ts'

export type Shelf = {
  tier: MemoryTier
  title: string
  what: string
  count: number
  entries: readonly MemoryEntry[]
}

export type MemoryPage = {
  now: number
  timeZone: string
  request: { q?: string | undefined; tier?: MemoryTier | undefined; before?: number | undefined }
  /** The tiers with entries, each with the page that is shown. */
  shelves: readonly Shelf[]
  /** Results for `q`, best first; undefined = no search. */
  found?: readonly MemoryEntry[] | undefined
  total: number
  /** Entries that can still be restored. */
  forgotten: readonly MemoryEntry[]
  /** How long they can be restored, milliseconds. */
  undoMs: number
  /** Every tier and its title. */
  titles: Record<MemoryTier, string>
  /** The viewer may change entries: people may, tokens may not. */
  may: boolean
}

export const NOTHING: [string, string] = [
  'No entries.',
  'Tell Jarvis in the chat what to remember. It also learns from its own actions.',
]
const LONG = 320

export const memoryPage = (m: MemoryPage): PageBody => {
  const { q, tier } = m.request
  return {
    title: 'Memory',
    assets: ['lists.css', 'memory.css'],
    body: html`${head([{ text: 'Memory' }], { title: 'Memory', facts: [count(m.total, 'entry', 'entries')] })}
${m.total > 0 || q || tier ? filterForm(paths.memory(), filtersOf(m), Boolean(q || tier)) : ''}
<div class="columns aside">
<div>${m.forgotten.length > 0 ? forgottenPanel(m) : ''}${m.found ? foundPanel(m, m.found) : shelvesOf(m)}</div>
<div>${m.may ? tellForm() : ''}</div>
</div>
${formLinks(
  (['md', 'txt', 'json'] as const).map((as) => ({
    text: { md: 'Markdown, as models read it', txt: 'text', json: 'JSON' }[as],
    href: paths.memoryFile(as, { q, tier }),
  })),
)}`,
  }
}

const filtersOf = ({ request, titles }: MemoryPage): Filter[] => [
  { name: 'q', label: 'Search', text: request.q, example: 'zigbee stick' },
  { name: 'tier', label: 'Tier', choices: Object.keys(titles), chosen: request.tier },
]

const frame = { state: 'fresh', limit: Number.POSITIVE_INFINITY } as const

const shelvesOf = (m: MemoryPage): Html =>
  m.shelves.length === 0
    ? panel({
        ...frame,
        id: 'memory',
        title: 'Entries',
        state: 'empty',
        now: m.now,
        body: emptyWords(m),
      })
    : html`${m.shelves.map((shelf) => shelfPanel(m, shelf))}`

const emptyWords = ({ request, titles }: MemoryPage): Html =>
  request.tier
    ? says({ first: 'No entries in this tier.', rest: `${titles[request.tier]}: none.` })
    : says({ first: NOTHING[0], rest: NOTHING[1] })

const shelfPanel = (m: MemoryPage, s: Shelf): Html =>
  panel({
    ...frame,
    id: domId('memory', s.tier),
    title: s.title,
    count: s.what,
    now: m.now,
    action: html`<span class="fig">${s.count}</span>`,
    body: html`${listOf(m, s.entries)}${further(m, s)}`,
  })

const further = ({ request }: MemoryPage, { tier, count: all, entries }: Shelf): Html | '' => {
  const last = entries.at(-1)
  if (!last || entries.length >= all) return ''
  const href = paths.memory(request.tier ? { tier, before: last.id } : { tier })
  return html`<p class="further"><a href="${href}">${request.tier ? 'older' : `all ${all}`}</a></p>`
}

const foundPanel = (m: MemoryPage, found: readonly MemoryEntry[]): Html =>
  panel({
    ...frame,
    id: 'found',
    title: 'Results',
    count: `for “${cut(shown(m.request.q, ''), 60)}”, best first`,
    now: m.now,
    body:
      found.length === 0
        ? says({ first: 'No entry matches.', rest: 'Try other words.' })
        : listOf(m, found),
  })

const listOf = (m: MemoryPage, entries: readonly MemoryEntry[]): Html =>
  html`<ul class="memories">${entries.map((e) => itemOf(m, e))}</ul>`

const itemOf = (m: MemoryPage, e: MemoryEntry): Html =>
  html`<li id="${domId('memory', e.id)}"${e.tainted ? html` class="untrusted"` : ''}><div class="what"><p>${signs(e)}<a
  href="${paths.memoryEntry(e.id)}">${cut(shown(e.text), LONG)}</a></p><p class="note">${remarks(e, m).join(' · ')}</p></div>
${m.may ? html`<div class="steps">${e.tainted ? '' : actionForm(e, e.pinned ? 'unpin' : 'pin')}${actionForm(e, 'forget')}</div>` : ''}</li>
`

const signs = (e: MemoryEntry): Html =>
  html`${e.tainted ? html`${glyph('attention', 'written by others')} ` : ''}${e.pinned ? html`${tag({ text: 'pinned' })} ` : ''}${
    e.verified ? '' : html`${tag({ text: 'not verified' })} `
  }`

/** Source, confidence, age, last use and expiry. */
export const remarks = (e: MemoryEntry, m: { now: number; timeZone: string }): string[] => [
  ...(isOwnSubject(e) ? [] : [`${shown(e.about)}${e.key ? ` ${shown(e.key)}` : ''}`]),
  `from ${shown(e.source)}`,
  ...(e.confidence < 1 ? [`${percent(e.confidence)} sure`] : []),
  `${age(e.edited?.at ?? e.madeAt, m.now)} old`,
  ...(e.verified ? [] : [`last verified ${whenOf(e.checkedAt, m)}`]),
  e.usedAt === undefined ? 'never used' : `used ${age(e.usedAt, m.now)} ago`,
  endWords(e, m.now),
]

/** The entry has no subject, or its text already names it. */
const isOwnSubject = (e: MemoryEntry): boolean =>
  !e.about || e.about === e.source || e.tier === 'summary' || e.tier === 'dismissal'

export const endWords = (e: MemoryEntry, now: number): string => {
  if (e.pinned) return 'kept while pinned'
  if (e.expiresAt === undefined) return 'kept'
  const left = duration((e.expiresAt - now) / 1000)
  if (e.tier === 'conversation')
    return e.expiresAt <= now ? 'summarised next night' : `summarised in ${left}`
  return `expires in ${left}`
}

const words = {
  pin: { text: 'Pin' },
  unpin: { text: 'Unpin' },
  forget: { text: 'Forget' },
  verify: { text: 'Confirm' },
  restore: { text: 'Restore', kind: 'primary' },
} as const

/** One button of an entry, as a form of its own. */
export const actionForm = (e: MemoryEntry, action: keyof typeof words): Html =>
  html`<form method="post" action="${paths.memoryAction(e.id, action === 'unpin' ? 'pin' : action)}">${
    action === 'unpin' ? html`<input type="hidden" name="on" value="0">` : ''
  }${button({ ...words[action], label: `${words[action].text}: ${cut(shown(e.text), 60)}` })}</form>`

const forgottenPanel = (m: MemoryPage): Html =>
  panel({
    ...frame,
    id: 'forgotten',
    title: 'Recently forgotten',
    count: 'can still be restored',
    now: m.now,
    body: html`<p class="note">Summaries that repeat an entry are forgotten with it.
The audit log keeps the text of entries that a tool has stored, and conversations keep their messages until you delete them.</p>
<ul class="memories">${m.forgotten.map(
      (e) =>
        html`<li><div class="what"><p>${cut(shown(e.text), LONG)}</p>
<p class="note">by ${shown(e.forgotten?.by)}, for another ${duration(((e.forgotten?.at ?? 0) + m.undoMs - m.now) / 1000)}</p>
</div>${m.may ? html`<div class="steps">${actionForm(e, 'restore')}</div>` : ''}</li>
`,
    )}</ul>`,
  })
