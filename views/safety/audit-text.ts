/** The audit log for scripts: aligned text, CSV, JSON lines. */

import { count } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import type { AuditActions, AuditRow, WholeRow } from '../../lib/safety/audit/audit-log.ts'
import { iso } from '../components/panel-frame.ts'
import { safeJson, shown } from '../components/safe-text.ts'
import { csv } from '../components/text-table.ts'
import type { AuditPage } from './audit.ts'
import { chainWords, forgottenWords } from './audit-check.ts'
import { auditTable } from './audit-table.ts'

/** `12 entries, more on the next page`; an entry is an action with its outcome. */
export const actionsText = ({ actions, next, isIncomplete: tired }: AuditActions): string =>
  `${count(actions.length, 'entry', 'entries')}${tired ? ' so far' : next === undefined ? '' : ', more on the next page'}`

export const auditText = (m: AuditPage): string =>
  [
    `AUDIT  ${actionsText(m)}`,
    chainWords(m.check, m).text.replace(/\u2009/g, ' '),
    forgottenWords(m.forgotten, m.keepDays, m),
    ...auditTable(m).text(m.actions),
    ...(m.next === undefined
      ? []
      : ['', `older: ${paths.auditAs('txt', { ...m.query, before: m.next })}`]),
  ].join('\n')

const heads = [
  'id',
  'time',
  'who',
  'kind',
  'from',
  'what',
  'target',
  'arguments',
  'verdict',
  'tier',
  'rule',
  'approval',
  'outcome',
  'seconds',
  'reason',
  'before',
  'after',
  'concludes',
  'action',
  'task',
  'previous',
  'hash',
]

export const csvHead = (): string => csv([heads])

export const csvOf = (rows: readonly AuditRow[]): string =>
  csv(
    rows.map((r) => [
      r.id,
      iso(r.at),
      shown(r.who, ''),
      r.kind ?? '',
      shown(r.from, ''),
      shown(r.what, ''),
      shown(r.target, ''),
      r.args ? shown(JSON.stringify(r.args)) : '',
      shown(r.verdict, ''),
      shown(r.tier, ''),
      shown(r.rule, ''),
      r.approval ?? '',
      shown(r.outcome, ''),
      r.tookS ?? '',
      shown(r.reason, ''),
      shown(r.before, ''),
      shown(r.after, ''),
      r.of ?? '',
      r.action ?? '',
      shown(r.task, ''),
      r.previous,
      r.hash,
    ]),
  )

/**
 * A line that can be verified: `hash` is the SHA-256 of `previous`, `id`, `at` and the entry with
 * its keys sorted, with a line break between them. Control characters are escaped, which is
 * the same JSON.
 */
export const jsonLine = ({ id, at, previous, hash, text, isMasked }: WholeRow): string => {
  const head = JSON.stringify({
    id,
    at,
    time: iso(at),
    previous,
    hash,
    ...(isMasked && { masked: true }),
  })
  return `${head.slice(0, -1)},"entry":${escaped(text)}}\n`
}

/** Escapes stored JSON; text that is no longer valid JSON becomes a string. */
const escaped = (text: string): string => {
  try {
    JSON.parse(text)
  } catch {
    return safeJson(text).trim()
  }
  return text.replace(
    /[\u007f-\u009f\u061c\u200e\u200f\u2028\u2029\u202a-\u202e\u2066-\u2069\ufeff]/g,
    (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
}
