/** The result of the last check of the audit log's hash chain, in words. */

import { count, dateTime, duration } from '../../lib/base/format.ts'
import type { AuditVerification } from '../../lib/safety/audit/audit-log.ts'
import type { Anchor, ChainResult } from '../../lib/safety/audit/chain.ts'
import { whenOf } from '../cluster/time-range.ts'
import { shown } from '../components/safe-text.ts'

type Moment = { now: number; timeZone: string }

export type ChainWords = {
  state: 'whole' | 'broken' | 'unknown'
  text: string
  /** The row to look at. */
  row?: number | undefined
}

export const chainWords = (check: AuditVerification | undefined, m: Moment): ChainWords => {
  if (!check)
    return {
      state: 'unknown',
      text: 'Integrity has not been verified yet. It is verified every night.',
    }
  const { verdict, at, took, by } = check
  const looked = `Checked at ${whenOf(at, m)} by ${shown(by)}, in ${lasting(took)}.`
  if (verdict.ok)
    return { state: 'whole', text: `The chain is intact: ${count(verdict.rows, 'row')}. ${looked}` }
  return {
    state: 'broken',
    text: `The chain is broken at row ${verdict.brokenAt}${timeIn(verdict, m)}. ${reasons[verdict.why ?? 'changed']} ${looked}`,
    row: verdict.brokenAt,
  }
}

/** Milliseconds below a second. */
const lasting = (ms: number) => (ms < 1000 ? `${Math.round(ms)}\u2009ms` : duration(ms / 1000))

const timeIn = ({ at, why }: ChainResult, { timeZone }: Moment) =>
  at === undefined
    ? ''
    : why === 'missing'
      ? `, after ${dateTime(at, timeZone)}`
      : `, of ${dateTime(at, timeZone)}`

const reasons: Record<NonNullable<ChainResult['why']>, string> = {
  changed: 'It does not match the previous row: it was changed, or the disk is damaged.',
  missing: 'It is missing: it was removed, or the disk is damaged.',
  anchor: 'The deleted rows do not match the record of their deletion: rows were removed by hand.',
}

export const forgottenWords = (
  anchor: Anchor | undefined,
  keepDays: number,
  { timeZone }: Moment,
): string => {
  const rule =
    keepDays === 0 ? 'Rows are kept forever.' : `Rows are kept for ${count(keepDays, 'day')}.`
  return anchor
    ? `${rule} Those before row ${anchor.through + 1} were deleted on ${dateTime(anchor.at, timeZone)}.`
    : rule
}
