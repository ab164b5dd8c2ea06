/** The details of an entry of the audit log: origin, rule, arguments, state before and after, hashes. */

import { html } from 'hono/html'
import { dateTime, duration } from '../../lib/base/format.ts'
import { refIn, siteOfKey } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { AuditAction, AuditRow } from '../../lib/safety/audit/audit-log.ts'
import { type HeaderFact, pairs } from '../cluster/page-header.ts'
import { glyph } from '../components/icons.ts'
import { safeJson, shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'

/** The measured duration, else the time between the first and the last row. */
export const lasted = ({ head, ends }: AuditAction): string => {
  const end = ends.at(-1)
  const took = end?.tookS ?? head.tookS ?? (end && (end.at - head.at) / 1000)
  if (took === undefined) return ''
  return took < 1 ? `${Math.round(took * 1000)}\u2009ms` : duration(took)
}

export const detailsOf = (action: AuditAction, m: { timeZone: string }): Html => {
  const { head, ends } = action
  const rows = [head, ...ends]
  const first = <K extends keyof AuditRow>(name: K): AuditRow[K] | undefined =>
    rows.find((row) => row[name] !== undefined)?.[name]
  const facts: [string, Html | string | undefined | false][] = [
    [
      'From',
      `${shown(head.from)}${head.kind && head.kind !== 'jarvis' ? `, a ${shown(head.kind)}` : ''}`,
    ],
    ['Rule', first('rule') && shown(first('rule'))],
    // The summary shows the reason of the end; this is the reason of the request.
    ['Why', ends.length > 0 && head.reason && shown(head.reason)],
    ['Approval', approvalOf(first('approval'))],
    ['Action', actionOf(first('action'))],
    ['Job', jobOf(first('job'))],
    ['Task', taskOf(first('task'), first('target'))],
    ['Before', first('before') && shown(first('before'))],
    ['After', first('after') && shown(first('after'))],
  ]
  const known = facts.filter((fact): fact is HeaderFact => Boolean(fact[1]))
  return html`<div class="act">${pairs(known)}${argumentsOf(head)}
<ol class="rows">${rows.map((row) => hashOf(row, m))}</ol></div>`
}

const approvalOf = (approval: number | undefined) =>
  approval === undefined
    ? undefined
    : html`<a href="${paths.approval(approval)}">number ${approval}</a>`

const actionOf = (actionId: number | undefined) =>
  actionId === undefined
    ? undefined
    : html`<a href="${paths.action(actionId)}">number ${actionId}</a>`

const jobOf = (job: number | undefined) =>
  job === undefined ? undefined : html`<a href="${paths.job(job)}">number ${job}</a>`

const taskOf = (upid: string | undefined, target = '') =>
  upid === undefined
    ? undefined
    : html`<a href="${paths.task(refIn(siteOfKey(target), upid))}">${shown(upid)}</a>`

const argumentsOf = ({ args }: AuditRow): Html | '' =>
  args && Object.keys(args).length > 0
    ? html`<pre class="log" tabindex="0" aria-label="Arguments">${safeJson(args).trim()}</pre>`
    : ''

/** The row's number, time and hash. */
const hashOf = (row: AuditRow, { timeZone }: { timeZone: string }): Html => {
  const mistake = html`${glyph('failed')} <strong>Its hash does not match its content.</strong> `
  const at = dateTime(row.at, timeZone)
  return html`<li>${row.isIntact ? '' : mistake}row ${row.id}, ${at}: <code>${row.hash}</code></li>`
}
