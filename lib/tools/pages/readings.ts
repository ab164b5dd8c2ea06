/** Tools that read what a page shows. */

import * as z from 'zod'
import type { ReadRules } from '../../base/tools/types.ts'
import { paths } from '../../base/urls.ts'
import { defineReadOnlyTool } from '../define-tool.ts'
import { nodeInput } from '../find-target.ts'
import { vmidInput } from '../guests/target.ts'
import { pagesOf } from './pages.ts'

const reads = (what: string): ReadRules => ({
  tier: { lowest: 'GREEN', highest: 'GREEN', reason: `reads ${what}` },
  taint: 'always',
})

export const updateStatus = defineReadOnlyTool({
  name: 'update_status',
  title: 'Waiting updates',
  description:
    'Lists updates of packages, Docker images and applications, needed reboots, recent updates and the schedule, also for one guest.',
  topic: 'guests',
  rules: reads('the waiting updates'),
  input: () => z.strictObject({ vmid: vmidInput.optional() }),
  read: async (context, { vmid }, reader) =>
    (await pagesOf(context)).readUpdates(context.site, vmid, reader),
})

export const backupList = defineReadOnlyTool({
  name: 'backup_list',
  title: 'Backups of a guest',
  description:
    'Lists all backups of one guest, also of a deleted one, with their restore tests, and says whether it can be restored.',
  topic: 'storage',
  rules: reads('the backups of a guest'),
  asked: [
    {
      title: 'Backup list',
      words: 'oldest_backup first_backup list_backup',
      claims:
        /\b(oldest|earliest|first|how many|how far back|list|all( the| of)?|which|what) (\S+ )?backups?\b(?! (jobs?|storages?|servers?))|\bbackups?\b.*\bgo back\b|\bhow far back\b|\b(oldest|earliest) one\b/,
      of: ['guest'],
      needsName: true,
      page: paths.backups(),
      tainted: true,
    },
  ],
  input: () => z.strictObject({ vmid: vmidInput }),
  read: async (context, { vmid }, reader) =>
    (await pagesOf(context)).readBackups(context.site, vmid, reader),
})

export const guestInside = defineReadOnlyTool({
  name: 'guest_inside',
  title: 'Inside a guest',
  description:
    'Failed services, missing mounts, Docker containers and file systems inside a running guest, and the recent changes of its settings and packages.',
  topic: 'guests',
  rules: reads('what runs in a guest'),
  input: () => z.strictObject({ vmid: vmidInput }),
  read: async (context, { vmid }, reader) =>
    (await pagesOf(context)).readInside(context.site, vmid, reader),
})

export const changeList = defineReadOnlyTool({
  name: 'change_list',
  title: 'Changes of a guest or node',
  description: 'Lists the changed files, packages, images and settings of a guest or node.',
  topic: 'guests',
  rules: reads('the changes of a guest or node'),
  asked: [
    {
      title: 'Recent changes',
      words: 'recent_change',
      claims: /\b(what('?s| has| was| got)?|(any|some)(thing|one|body)) (changed?|different)\b/,
      beside: 'changed change setting config',
      of: ['guest'],
      needsName: true,
      page: paths.guests(),
      tainted: true,
    },
  ],
  input: () =>
    z
      .strictObject({ vmid: vmidInput.optional(), node: nodeInput.optional() })
      .refine(({ vmid, node }) => !vmid !== !node, 'expected either vmid or node'),
  read: async (context, { vmid, node }) =>
    (await pagesOf(context)).readChanges(context.site, vmid ?? node!),
})

export const jobStatus = defineReadOnlyTool({
  name: 'job_status',
  title: 'Jobs',
  description:
    'Lists the newest jobs of Jarvis, such as repairs, updates and restores. With a number: the steps, the result and the log of that job.',
  topic: 'jarvis',
  rules: reads('jobs'),
  input: () => z.strictObject({ job: z.int().min(1).optional() }),
  read: async (context, { job }, reader) => (await pagesOf(context)).readJobs(job, reader),
})

export const dailyReport = defineReadOnlyTool({
  name: 'daily_report',
  title: 'Daily report',
  description:
    'What needs attention, and what happened in the last 24 hours: outages, repairs, backups and changes.',
  topic: 'jarvis',
  rules: reads('the daily report'),
  input: () => z.strictObject({}),
  read: async (context) => (await pagesOf(context)).readReport(),
})
