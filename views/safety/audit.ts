/** The audit log: who did what, with which permission and outcome; filters, and the state of its chain. */

import { html } from 'hono/html'
import { paths, type Query } from '../../lib/base/urls.ts'
import type {
  AuditAction,
  AuditActions,
  AuditVerification,
} from '../../lib/safety/audit/audit-log.ts'
import type { Anchor } from '../../lib/safety/audit/chain.ts'
import { filterForm, formLinks } from '../cluster/filters.ts'
import { listLayout } from '../cluster/list-layout.ts'
import { PAGE_LIMIT_MS } from '../cluster/loaded.ts'
import { head, type PageBody } from '../cluster/page-header.ts'
import { button } from '../components/button.ts'
import { glyph, type StateSign } from '../components/icons.ts'
import { panel, says } from '../components/panel.ts'
import { domId, shown } from '../components/safe-text.ts'
import type { Table } from '../components/table.ts'
import type { Html } from '../layout.ts'
import { chainWords, forgottenWords } from './audit-check.ts'
import { detailsOf } from './audit-entry.ts'
import { auditTable, endOf } from './audit-table.ts'
import { actionsText } from './audit-text.ts'

export type AuditPage = AuditActions & {
  now: number
  timeZone: string
  /** 0 = forever. */
  keepDays: number
  /** The filters of the request. */
  query: Record<string, string>
  /** The last check of the chain. */
  check: AuditVerification | undefined
  forgotten: Anchor | undefined
}

/** What each filter can be set to. */
export type FilterChoices = Record<string, string[]>

export const auditPage = (m: AuditPage, choices: FilterChoices): PageBody => {
  const query: Query = { ...m.query }
  const { before: _, ...filters } = m.query
  const isFiltered = Object.keys(filters).length > 0
  const isBroken = chainWords(m.check, m).state === 'broken'
  return {
    title: 'Audit log',
    assets: ['lists.css', 'audit.css'],
    body: html`${head([], { title: 'Activity', facts: [actionsText(m)] })}
${isBroken ? chainPanel(m) : ''}
${listLayout({ filters: filtersOf(m, choices), isFiltered, list: html`${listPanel(m, isFiltered)}${pagerOf(m)}`, aside: isBroken ? '' : chainPanel(m) })}
${formLinks([
  { text: 'text', href: paths.auditAs('txt', query) },
  { text: 'JSON', href: paths.auditAs('json', query) },
  { text: 'all matches as CSV', href: paths.auditAs('csv', filters) },
  { text: 'as JSON lines', href: paths.auditAs('jsonl', filters) },
])}`,
  }
}

const filtersOf = (m: AuditPage, choices: FilterChoices) =>
  filterForm(
    paths.audit(),
    [
      ...(['who', 'what', 'verdict', 'outcome', 'tier'] as const).map((name) => ({
        name,
        label: labels[name],
        choices: withChosen(choices[name] ?? [], m.query[name]),
        chosen: m.query[name],
      })),
      { name: 'target', label: 'Target', text: m.query.target, example: 'guest/303' },
      { name: 'text', label: 'Search', text: m.query.text, example: 'nginx' },
      { name: 'since', label: 'Since', text: m.query.since, example: '2026-11-20' },
      { name: 'until', label: 'Until', text: m.query.until, example: '2026-11-21T14:00' },
    ],
    Object.keys(m.query).length > 0,
  )

const pagerOf = (m: AuditPage) =>
  html`<nav class="pager" aria-label="Pages of the audit log">${
    m.query.before
      ? html`<a href="${paths.audit({ ...m.query, before: undefined })}">newest</a>`
      : ''
  }${
    m.next === undefined
      ? ''
      : html`<a href="${paths.audit({ ...m.query, before: m.next })}">${m.isIncomplete ? 'search older rows' : 'older'}</a>`
  }</nav>`

const labels = {
  who: 'Who',
  what: 'What',
  verdict: 'Decision',
  outcome: 'Outcome',
  tier: 'Tier',
} as const

/**
 * The choices with the chosen one, even if no row has it any more. A name with characters that cannot
 * be shown is left out; it can still be given in the URL.
 */
const withChosen = (choices: string[], chosen: string | undefined) =>
  [...new Set([...(chosen === undefined ? [] : [chosen]), ...choices])].filter(
    (choice) => shown(choice) === choice,
  )

const signs: Record<'whole' | 'broken' | 'unknown', { state: StateSign; label: string }> = {
  whole: { state: 'proven', label: 'intact' },
  broken: { state: 'failed', label: 'broken' },
  unknown: { state: 'unknown', label: 'not known' },
}

const chainPanel = (m: AuditPage): Html => {
  const { state, text, row } = chainWords(m.check, m)
  const { state: sign, label } = signs[state]
  return panel({
    id: 'chain',
    title: 'Integrity',
    state: state === 'broken' ? 'error' : state === 'unknown' ? 'unknown' : 'fresh',
    at: m.now,
    now: m.now,
    limit: Number.POSITIVE_INFINITY,
    body: html`<div class="chain"><p${state === 'broken' ? html` role="alert"` : ''}
  data-is="${state}">${glyph(sign, label)} ${text}${
    row === undefined
      ? ''
      : html` <a href="${paths.audit({ before: row + 1 })}">Show the rows up to it</a>`
  }</p>
<p class="dim">${forgottenWords(m.forgotten, m.keepDays, m)}</p>
<form method="post" action="${paths.auditCheck()}">${button({ text: 'Verify integrity' })}</form></div>`,
  })
}

const listPanel = (m: AuditPage, filtered: boolean): Html =>
  panel({
    id: 'audit-log',
    title: 'Entries',
    state: m.actions.length === 0 ? 'empty' : 'fresh',
    at: m.now,
    now: m.now,
    limit: PAGE_LIMIT_MS,
    body:
      m.actions.length === 0
        ? says(emptyWords(m, filtered))
        : html`${tableOf(m)}${m.isIncomplete ? html`<p class="note">${INCOMPLETE}</p>` : ''}`,
  })

const INCOMPLETE = 'The search stopped after 20,000 rows. Older rows have not been searched yet.'

const emptyWords = (m: AuditPage, filtered: boolean) => {
  if (m.isIncomplete)
    return {
      first: 'Nothing found yet.',
      rest: 'The first 20,000 rows have been searched, older ones not yet.',
    }
  if (filtered) return { first: 'No entry matches.', rest: 'Change or clear the filters.' }
  return {
    first: 'The audit log is empty.',
    rest: 'It begins with the first action, log-in or token.',
  }
}

const tableOf = (m: AuditPage): Html => {
  const table = auditTable(m)
  return html`<table class="audit long"><thead>${table.head()}</thead>
${m.actions.map((action) => rowsOf(action, table, m))}</table>`
}

/** Two rows per entry: the columns, and a summary that opens the details. */
const rowsOf = (action: AuditAction, table: Table<AuditAction>, m: AuditPage): Html => {
  const isBroken = [action.head, ...action.ends].some((row) => !row.isIntact)
  const is = isBroken ? 'broken' : shown(endOf(action).outcome, 'open')
  const sign = isBroken ? html`${glyph('failed', 'broken')} ` : ''
  return html`<tbody id="${domId('audit', action.head.id)}" data-is="${is}">
${table.row(action)}<tr class="more"><td
  colspan="${table.span}"><details><summary>${sign}${summaryOf(action)}</summary>${detailsOf(action, m)}</details></td></tr>
</tbody>
`
}

const summaryOf = (action: AuditAction): string => {
  const { reason, rule, from } = action.head
  return shown(endOf(action).reason ?? reason ?? (rule ? `rule ${rule}` : `from ${from}`)).slice(
    0,
    240,
  )
}
