/** The approvals page: pending requests, oldest first. Text and JSON also have decided ones. */

import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { Approval } from '../../lib/safety/approvals.ts'
import { formLinks } from '../cluster/filters.ts'
import { head, type PageBody } from '../cluster/page-header.ts'
import { actionWords } from '../components/action-labels.ts'
import type { StateSign } from '../components/icons.ts'
import { isoOr } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import { createTable } from '../components/table.ts'
import type { Html } from '../layout.ts'
import { waitingJson } from '../panels/approvals.ts'
import type { PendingApproval } from '../panels/types.ts'

export type EndedApproval = PendingApproval & {
  state: Approval['state']
  endedBy?: string | undefined
  endedAt?: number | undefined
  endedWhy?: string | undefined
  action?: { id: number; state: string; text?: string | undefined } | undefined
}

export type ApprovalsPage = {
  now: number
  timeZone: string
  /** From 1. Only the first page updates live, because all viewers share the stream. */
  page: number
  panel: { html(): Html; questions(): Html | ''; text(): string }
  waiting: readonly PendingApproval[]
  ended: readonly EndedApproval[]
}

export const approvalsPage = (m: ApprovalsPage): PageBody => ({
  title: 'Approvals',
  assets: ['approval-pages.css'],
  live: m.page === 1 ? ['approvals'] : [],
  body: html`${head([{ text: 'Approvals' }], { title: 'Approvals', facts: ['Actions that need your approval before they run.'] })}
${m.panel.questions()}${m.panel.html()}
<p class="note"><a href="${paths.activity({ show: 'approvals' })}">Past approvals</a> are under Activity.</p>
${formLinks([
  { text: 'text', href: paths.approvalsAs('txt') },
  { text: 'JSON', href: paths.approvalsAs('json') },
])}`,
})

const endedTable = createTable<EndedApproval>({
  isHeadHidden: true,
  columns: [
    { key: 'id', head: 'ID', text: (a) => String(a.id), align: 'right' },
    { key: 'action', head: 'Action', text: actionWords, most: 60 },
    { key: 'by', head: 'Requested by', text: (a) => shown(a.by), most: 30 },
    { key: 'end', head: 'Result', text: (a) => endOf(a).text, most: 110 },
  ],
})

const dones: Record<string, StateSign> = {
  running: 'working',
  done: 'proven',
  warnings: 'attention',
  stopped: 'off',
}

/** How it ended, in a sentence, and its sign. */
export const endOf = (a: EndedApproval): { sign: StateSign; text: string } => {
  const by = shown(a.endedBy, 'somebody')
  if (a.action) {
    const { state, text } = a.action
    const said = state === 'running' ? 'Running.' : shown(text, state)
    return { sign: dones[state] ?? 'failed', text: `${said} Approved by ${by}.` }
  }
  if (a.state === 'denied')
    return { sign: 'off', text: `${a.endedBy === a.by ? 'Cancelled' : 'Denied'} by ${by}.` }
  if (a.state === 'expired') return { sign: 'off', text: 'Expired after a day without a decision.' }
  if (a.state === 'approved') return { sign: 'working', text: `Approved by ${by}.` }
  return { sign: 'off', text: `Closed: ${shown(a.endedWhy, 'no longer needed')}` }
}

export const approvalsText = (m: ApprovalsPage): string =>
  [
    m.panel.text().trimEnd(),
    ...(m.ended.length === 0 ? ['HISTORY  None.'] : ['HISTORY', ...endedTable.text(m.ended)]),
  ].join('\n\n')

export const approvalsJson = (m: ApprovalsPage) => ({
  waiting: m.waiting.map(waitingJson),
  ended: m.ended.map((a) => ({
    ...waitingJson(a),
    state: a.state,
    text: endOf(a).text,
    decidedBy: a.endedBy ?? null,
    endedAt: isoOr(a.endedAt),
    became: a.action ? { id: a.action.id, url: paths.action(a.action.id) } : null,
  })),
})
