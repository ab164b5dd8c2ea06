import * as z from 'zod'
import { seconds } from '../../base/clock.ts'
import { count, duration } from '../../base/format.ts'
import { nameOf } from '../../base/sanitize.ts'
import { paths } from '../../base/urls.ts'
import { includes } from '../../cluster/proxmox/backup-jobs.ts'
import type { BackupJob } from '../../cluster/proxmox/types.ts'
import { defineReadOnlyTool } from '../define-tool.ts'
import { vmidInput } from '../guests/target.ts'
import { joinLines } from '../text-table.ts'

const TIMEOUT_MS = seconds(5)
const MAX_JOBS = 20

export const backupJobs = defineReadOnlyTool({
  name: 'backup_jobs',
  title: 'Backup jobs',
  description:
    'Lists the backup jobs of Proxmox with schedule, next run, storage and guests: all, or those that cover one guest.',
  topic: 'storage',
  rules: {
    tier: { lowest: 'GREEN', highest: 'GREEN', reason: 'reads the backup jobs' },
    taint: 'if suspicious',
  },
  asked: [
    {
      title: 'Backup jobs',
      words:
        'next_backup backup_schedule backup_plan how_often when_do_backup when_does_backup when_is_backup where_do_backup where_are_backup',
      weak: 'backup_job schedule scheduled',
      beside: 'backup backed_up job run',
      of: ['site', 'guest'],
      page: paths.backups(),
    },
  ],
  input: () => z.strictObject({ vmid: vmidInput.optional() }),
  read: async ({ proxmox, clock, snapshot }, { vmid }) => {
    const guest = snapshot().guests.find((one) => one.vmid === vmid)
    const all = (await proxmox.cluster.backupJobs({ timeout: TIMEOUT_MS })).filter(
      (job) => vmid === undefined || (guest ? includes(job, guest) : job.vmids.includes(vmid)),
    )
    const jobs = all.slice(0, MAX_JOBS)
    return {
      text: joinLines([
        `${count(all.length, 'backup job')}.`,
        ...jobs.map((job) => lineOf(job, clock.now())),
      ]),
      data: {
        jobs: jobs.map(({ id, enabled, vmids, nextRun }) => ({
          id: nameOf(id),
          enabled,
          vmids,
          nextRunS: nextRun ?? null,
        })),
      },
    }
  },
})

/** A calendar event such as `mon..fri 02:00` or `*:0/30` (man pve-jobs). */
const scheduleOf = (text = ''): string => text.replace(/[^\w .,:*/-]/g, '').slice(0, 60)

const lineOf = (
  { enabled, schedule, storage, vmids, all, pool, node, nextRun }: BackupJob,
  now: number,
): string => {
  const guests = all
    ? 'all guests that are not excluded'
    : vmids.slice(0, 40).join(', ') || `the guests of the pool ${nameOf(pool)}`
  const next = nextRun === undefined ? '' : `, next in ${duration(nextRun - now / 1000)}`
  return `${scheduleOf(schedule)}${enabled ? next : ', switched off'}: ${guests}${node ? ` on ${nameOf(node)}` : ''} to ${nameOf(storage) || 'the default storage'}`
}
