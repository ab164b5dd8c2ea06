/** The columns of the audit log, as a page and as text. */

import { html } from 'hono/html'
import { withoutPlan } from '../../lib/base/display-names.ts'
import { dateTime } from '../../lib/base/format.ts'
import { findPeople } from '../../lib/base/sentences/record.ts'
import { paths } from '../../lib/base/urls.ts'
import type { AuditAction, AuditRow } from '../../lib/safety/audit/audit-log.ts'
import { whenOf } from '../cluster/time-range.ts'
import { type TierName, tierBadge } from '../components/badge.ts'
import { glyph, type StateSign } from '../components/icons.ts'
import { iso } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import { createTable } from '../components/table.ts'
import type { Html } from '../layout.ts'
import { lasted } from './audit-entry.ts'

/** The row with the outcome: the newest end, else the first row. */
export const endOf = ({ head, ends }: AuditAction): AuditRow => ends.at(-1) ?? head

const whoOf = ({ head }: AuditAction): string => {
  const { askedBy, approvedBy } = findPeople(head.who, head.askedBy)
  return shown(approvedBy ? `${askedBy}, approved by ${approvedBy}` : askedBy)
}

export const auditTable = (m: { now: number; timeZone: string }) =>
  createTable<AuditAction>({
    columns: [
      { key: 'row', head: 'Row', text: (a) => String(a.head.id), align: 'right', html: false },
      {
        key: 'time',
        head: 'Time',
        text: (a) => dateTime(a.head.at, m.timeZone),
        html: ({ head: { at } }) =>
          html`<time datetime="${iso(at)}" title="${dateTime(at, m.timeZone)}">${whenOf(at, m)}</time>`,
      },
      {
        key: 'who',
        head: 'Who',
        class: 'who',
        text: whoOf,
        html: (a) => html`<span title="${whoOf(a)}">${whoOf(a)}</span>`,
      },
      { key: 'from', head: 'From', text: (a) => shown(a.head.from), html: false },
      { key: 'what', head: 'What', isRowHead: true, text: (a) => shown(a.head.what) },
      {
        key: 'target',
        head: 'Target',
        class: 'target',
        text: (a) => shown(a.head.target, ''),
        html: (a) => aboutOf(a.head.target ?? ''),
      },
      {
        key: 'tier',
        head: 'Tier',
        text: (a) => shown(a.head.tier, ''),
        html: (a) => tierOf(a.head.tier),
      },
      { key: 'verdict', head: 'Decision', text: (a) => shown(a.head.verdict) },
      {
        key: 'outcome',
        head: 'Outcome',
        text: (a) => shown(endOf(a).outcome, ''),
        html: outcomeOf,
      },
      { key: 'took', head: 'Took', html: (a) => lasted(a), align: 'right' },
      {
        key: 'reason',
        head: 'Reason',
        text: (a) => shown(endOf(a).reason, ''),
        most: 200,
        html: false,
      },
    ],
  })

const tiers = new Set<string>(['GREEN', 'YELLOW', 'RED', 'BLACK'])
const tierOf = (tier: string | undefined): Html | string =>
  tier === undefined ? '' : tiers.has(tier) ? tierBadge(withoutPlan(tier as TierName)) : shown(tier)

const outcomes: Record<string, StateSign> = {
  done: 'proven',
  ok: 'proven',
  warnings: 'attention',
  refused: 'attention',
  failed: 'failed',
  unknown: 'unknown',
  stopped: 'off',
  cancelled: 'off',
  'rolled-back': 'attention',
}

function outcomeOf(action: AuditAction): Html | string {
  const { outcome, job } = endOf(action)
  if (outcome === undefined && job) return html`${glyph('working')} running`
  if (outcome === undefined) return action.head.verdict === 'run' ? 'no end recorded' : ''
  const sign = outcomes[outcome]
  return html`${sign ? glyph(sign) : ''} ${shown(outcome)}`
}

/** Where the subject has a page, its name is the link there. */
const aboutOf = (subject: string): Html | string => {
  const cut = subject.indexOf('/')
  const [kind, name] = cut < 0 ? [subject, ''] : [subject.slice(0, cut), subject.slice(cut + 1)]
  const href =
    kind === 'guest' && /^\d+$/.test(name)
      ? paths.guest(name)
      : kind === 'node' && name
        ? paths.node(name)
        : kind === 'storage' && name
          ? paths.storage(name)
          : undefined
  const words = shown(name || kind, '')
  return href ? html`<a href="${href}">${words}</a>` : words
}
