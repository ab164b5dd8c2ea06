import * as z from 'zod'
import { age, bytes, count } from '../../base/format.ts'
import { nameOf } from '../../base/sanitize.ts'
import {
  areBackupsListed,
  isNeverBackedUp,
  jobStatus,
  jobWords,
  ownerCaveat,
} from '../../cluster/backups/condition.ts'
import type { BackupState } from '../../cluster/state/types.ts'
import { defineReadOnlyTool } from '../define-tool.ts'
import { unknownName } from '../find-target.ts'
import { vmidInput } from '../guests/target.ts'
import { dataAge, renderTable } from '../text-table.ts'

export const backupStatus = defineReadOnlyTool({
  name: 'backup_status',
  title: 'State of backups',
  description:
    'Newest backup of each guest with age, storage and size, whether a backup job covers it, and its restore test. Guests without a backup come first.',
  topic: 'storage',
  rules: {
    tier: { lowest: 'GREEN', highest: 'GREEN', reason: 'reads the list of backups' },
    taint: 'if suspicious',
  },
  input: () => z.strictObject({ vmid: vmidInput.optional() }),
  read: async (context, { vmid }) => {
    const now = context.clock.now()
    const { backups, parts } = context.snapshot()
    const found = vmid === undefined ? backups : backups.filter((b) => b.vmid === vmid)
    if (vmid !== undefined && found.length === 0)
      throw unknownName(
        'guest',
        String(vmid),
        backups.map((b) => String(b.vmid)),
        'See guest_list.',
      )
    // A backup can be missing from the list only because a storage could not be read.
    const isComplete = areBackupsListed(parts.backups) && !found.some((b) => b.isIncomplete)
    const tests = context.clusterJobs?.tests.latest(context.site)
    const sorted = [...found].sort((a, b) => (a.last?.at ?? 0) - (b.last?.at ?? 0))
    const never = found.filter((b) => !b.last).length
    const head = `${count(found.length, 'guest')}, ${never} without a backup${isComplete ? '' : ' (some storages could not be read)'}; ${dataAge(parts.backups, now)}.`
    const { text, shown } = renderTable([head], {
      titles: ['ID#', 'NAME', 'NODE', 'LAST', 'STORAGE', 'SIZE#', 'KEPT#', 'JOB', 'RESTORE TEST'],
      rows: sorted,
      cells: (b) => [
        String(b.vmid),
        nameOf(b.name, 30),
        nameOf(b.node, 24),
        b.last
          ? `${age(b.last.at, now)} ago${ownerCaveat(b)}`
          : isNeverBackedUp(parts.backups, b)
            ? 'never'
            : 'none found',
        nameOf(b.last?.storage) || '–',
        bytes(b.last?.size),
        String(b.count),
        jobWords(b),
        tests?.has(b.vmid)
          ? `${tests.get(b.vmid)!.outcome} ${age(tests.get(b.vmid)!.at, now)} ago`
          : 'never',
      ],
    })
    return { text, data: { total: found.length, backups: shown.map(summaryOf) } }
  },
})

const summaryOf = (b: BackupState) => ({
  vmid: b.vmid,
  last: b.last ? new Date(b.last.at).toISOString() : null,
  storage: b.last ? nameOf(b.last.storage) : null,
  size: b.last?.size ?? null,
  count: b.count,
  inJob: !b.uncovered && !b.isJobUnknown,
  job: jobStatus(b),
  jobUnknown: b.isJobUnknown === true,
})
