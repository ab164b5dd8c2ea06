import * as z from 'zod'
import { age } from '../../base/format.ts'
import { paths } from '../../base/urls.ts'
import { contentsText, jobName, lastRunText, useText } from '../../cluster/backups/words.ts'
import { SET_UP } from '../../cluster/pbs/client.ts'
import type { BackupServerState, Datastore } from '../../cluster/pbs/types.ts'
import { defineReadOnlyTool } from '../define-tool.ts'
import { joinLines } from '../text-table.ts'

const MOST_JOBS = 30

export const backupServerStatus = defineReadOnlyTool({
  name: 'backup_server_status',
  title: 'Backup servers',
  description: 'Proxmox Backup Servers: datastores, verification, garbage collection and jobs.',
  topic: 'storage',
  reach: 'all sites',
  rules: {
    tier: {
      lowest: 'GREEN',
      highest: 'GREEN',
      reason: 'reads the last poll of the backup servers',
    },
    // The error of a sync job quotes another server.
    taint: 'always',
  },
  asked: [
    {
      title: 'Backup servers',
      words: 'pbs backup_server datastore garbage_collection verify_job sync_job prune_job',
      weak: 'verification verified',
      beside: 'backup proxmox server job full space failed run last',
      of: ['jarvis'],
      page: paths.backupServers(),
    },
  ],
  input: () => z.strictObject({}),
  read: async ({ backupServers, clock }) => {
    const all = backupServers?.list() ?? []
    return {
      text: joinLines(
        all.length > 0
          ? all.flatMap((server) => linesOf(server, clock.now()))
          : [`No backup server is connected. Add one: ${SET_UP}`],
      ),
      data: { servers: all.map(({ name, condition }) => ({ name, condition })) },
    }
  },
})

const storeLine = ({ name, condition, why, use, isCache, contents }: Datastore): string => {
  const used = use ? `${isCache ? 'cache ' : ''}${useText(use)}` : 'usage unknown'
  const state = condition === 'available' ? used : `${condition}${why ? ` (${why})` : ''}`
  return `- datastore ${name}: ${state}; ${contentsText(contents)}`
}

const linesOf = ({ name, condition, failure, reading }: BackupServerState, now: number) => {
  const why = condition === 'failing' ? ` ${failure?.text}` : ''
  if (!reading) return [`${name}: ${condition}.${why}`]
  const { at, version, missing, datastores, jobs } = reading
  const isWell = ({ last }: (typeof jobs)[number]) => Number(last?.result === 'ok')
  return [
    `${name} (${version}): ${condition}, read ${age(at, now)} ago.${why}`,
    ...missing.map(({ hides, role, path }) => `- ${hides} are hidden: no ${role} on ${path}`),
    ...datastores.map(storeLine),
    ...jobs
      .toSorted((a, b) => isWell(a) - isWell(b))
      .slice(0, MOST_JOBS)
      .map(
        (job) => `- ${jobName(job)} (${job.schedule ?? 'no schedule'}): ${lastRunText(job, now)}`,
      ),
  ]
}
