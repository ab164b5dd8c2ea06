import * as z from 'zod'
import { keyOf } from '../../base/keys.ts'
import { nameOf } from '../../base/sanitize.ts'
import { adding, canTake, includes } from '../../cluster/proxmox/backup-jobs.ts'
import { path } from '../../cluster/proxmox/path.ts'
import { writerOf } from '../../jobs/steps/writer.ts'
import { defineActionTool, refusal } from '../define-tool.ts'
import { type Backups, backupsOf } from '../guests/impact.ts'
import { guestTarget, vmidInput } from '../guests/target.ts'
import { OPERATOR_CHANGE } from '../presets.ts'
import { clusterJobsOf } from '../start-job.ts'

/** The retention goes by the VMID, so it also takes the backups of an earlier guest with this number. */
const hasNoneOn = (storage: string, { found, foreign, unknown, unread }: Backups): boolean =>
  !unread.includes(storage) &&
  [...found, ...foreign, ...unknown].every((one) => one.storage !== storage)

export const backupJobAdd = defineActionTool({
  name: 'backup_job_add',
  title: 'Add a guest to a backup job',
  description: 'Adds a guest to an existing backup job of Proxmox.',
  topic: 'storage',
  proof: 'the job includes the guest',
  rules: {
    // The retention of the job then applies to the backups that the guest has.
    tier: {
      lowest: 'RED',
      highest: 'RED',
      reason: 'the job will prune older backups of the guest',
    },
    taint: 'if suspicious',
    ...OPERATOR_CHANGE,
  },
  words: {
    action: 'Add {label} to a backup job',
    button: 'Add',
    event: 'scheduling of backups of',
    noun: 'Scheduling of backups',
    doing: 'being added to a backup job',
  },
  tasks: [],
  input: () =>
    z.strictObject({
      vmid: vmidInput,
      job: z.string().max(100).optional().meta({ description: 'Its id. Default: the only one.' }),
    }),
  key: ({ vmid }) => keyOf('backup', vmid),
  async prepare(context, { vmid, job: id }) {
    const { site } = clusterJobsOf(context)
    const { label, row, ref } = await guestTarget(context, vmid)
    const read = () => context.proxmox.cluster.backupJobs()
    const jobs = await read()
    const open = jobs.filter((one) => one.enabled && canTake(one, row))
    const job = id ? jobs.find((one) => one.id === id) : open.length === 1 ? open[0] : undefined
    if (!job)
      throw refusal(
        'target',
        id ? 'not-found' : 'conflict',
        id
          ? 'There is no such backup job.'
          : `${open.length || 'No'} backup jobs can take ${label}.`,
        open.length > 0
          ? `Name one as job: ${open.map((one) => nameOf(one.id)).join(', ')}.`
          : 'Create one in Proxmox under Datacenter, Backup.',
      )
    const asRoot = !site.hasRole('backups')
    if (asRoot && !site.ssh)
      throw refusal(
        'role',
        'conflict',
        'Changing a backup job needs SSH, or an API token with the role backups.',
        'Connect SSH at /settings/ssh, or create the token: jarvis setup --add backups',
      )
    const [name, at, params] = [nameOf(job.id), path`/cluster/backup/${job.id}`, adding(job, vmid)]
    const isIn = includes(job, row)
    const storage = job.storage || 'local'
    const backups = await backupsOf(context, ref, 0).catch(() => undefined)
    const isHarmless = backups !== undefined && hasNoneOn(storage, backups)
    return {
      label,
      targets: [],
      // Proxmox has no digest for jobs, so a list that has changed must be read again.
      fingerprint: JSON.stringify([job.id, job.storage, params, isHarmless]),
      plan: {
        before: `The job ${name} writes to ${nameOf(job.storage) || 'local'}.`,
        calls: [
          `${asRoot ? `ssh ${row.node} pvesh set` : 'PUT'} ${at} ${Object.entries(params)[0]!.join('=')}`,
        ],
        expected: `${name} backs up ${label} from its next run on.`,
        undo: 'remove it from the job in Proxmox',
        isHarmless,
        goes: isHarmless
          ? `Nothing is lost: it has no backup on ${nameOf(storage)} yet`
          : `The job will delete older backups of the guest on ${nameOf(storage)}, according to its retention`,
      },
      whyNot: canTake(job, row)
        ? undefined
        : `${name} ${isIn ? `includes ${label} already` : 'is for a pool, or for another node'}.`,
      run: () => writerOf(site, { node: row.node, asRoot }, 'backups')('PUT', at, params),
      async readBack() {
        // The pages show the jobs of the snapshot.
        await site.cluster.readNow('backups')
        const asExpected = (await read()).some((one) => one.id === job.id && includes(one, row))
        return { asExpected, text: `${name} ${asExpected ? 'includes' : 'lacks'} ${label}.` }
      },
    }
  },
})
