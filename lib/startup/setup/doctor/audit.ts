/** Checks the audit log: whether it is intact, and which rows were deleted or only counted. */

import type { Config } from '../../../base/config/config.ts'
import { dateTime } from '../../../base/format.ts'
import type { ChainResult } from '../../../safety/audit/chain.ts'
import type { DoctorOptions } from './doctor.ts'
import { bad, type DoctorFinding, ok } from './finding.ts'

export const checkAuditLog = async (
  file: string,
  { timeZone }: Config,
  { verifyAuditLog }: DoctorOptions,
): Promise<DoctorFinding> => {
  const verdict = await verifyAuditLog(file)
  const deleted = verdict.forgotten
  const text = [
    verdict.ok ? `${verdict.rows} rows, intact.` : describeBreak(verdict, timeZone),
    ...(verdict.trusted
      ? [
          `Rows up to ${verdict.trusted.id} were verified on ${dateTime(verdict.trusted.at, timeZone)} and are only counted now. To verify all: --full.`,
        ]
      : []),
    ...(deleted
      ? [
          `Rows before ${deleted.through + 1} were deleted by retention on ${dateTime(deleted.at, timeZone)}.`,
        ]
      : []),
  ].join(' ')
  return verdict.ok
    ? ok('audit log', text)
    : bad('audit log', text, 'Compare it with a backup. The rows before this one are intact.')
}

const describeBreak = ({ brokenAt, why, at }: ChainResult, timeZone: string): string => {
  const time = at === undefined ? 'unknown' : dateTime(at, timeZone)
  if (why === 'missing')
    return `Row ${brokenAt} is missing; the row before it is from ${time}. It was deleted by hand, or the disk is faulty.`
  if (why === 'anchor')
    return `The deleted rows do not match row ${brokenAt} (${time}): somebody deleted rows by hand.`
  return `Row ${brokenAt} from ${time} does not match the row before it. It was changed by hand, or the disk is faulty.`
}
