/** The tool that ends the probation of an update, for its owner or when it is due. */

import * as z from 'zod'
import { someOf } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { UPDATE_SNAPSHOT } from '../../jobs/steps/destroy.ts'
import { readSettings } from '../../jobs/steps/settings.ts'
import { readZfs } from '../../jobs/steps/zfs.ts'
import { obstacleIn, snapshotsNamed } from '../../jobs/steps/zfs-losses.ts'
import { endingOf, mayDelete, mayRemoveImages } from '../../jobs/updates/probation/ending.ts'
import { isOpen, keepsOldImages } from '../../jobs/updates/probation/store.ts'
import { defineActionTool, refusal } from '../define-tool.ts'
import { guestTarget, requireOperateRole, vmidInput } from '../guests/target.ts'
import { ADMIN_CHANGE } from '../presets.ts'
import { clusterJobsOf, startsJob } from '../start-job.ts'

export const guestUpdateAccept = defineActionTool({
  name: 'guest_update_accept',
  title: 'End the probation of an update',
  description:
    'Deletes the snapshots and old images that updates of a guest have left. Returns a job.',
  topic: 'guests',
  proof: 'the job runs; it names each snapshot that stays',
  rules: {
    tier: { lowest: 'RED', highest: 'RED', reason: 'the state from before the update is given up' },
    taint: 'if suspicious',
    ...ADMIN_CHANGE,
    exemptions: ['as scheduled'],
  },
  words: {
    action: 'End the probation of {label}',
    button: 'End the probation',
    event: 'end of the probation of',
    noun: 'Clean-up',
    doing: 'being cleaned up',
    afterFailure: 'See its job.',
  },
  tasks: [],
  input: () =>
    z.strictObject({
      vmid: vmidInput,
      ifDue: z
        .boolean()
        .optional()
        .meta({ description: 'Only those that Jarvis would delete now.' }),
    }),
  key: ({ vmid }) => keyOf('guest', vmid),
  async prepare(context, { vmid, ifDue = false }, onBehalfOf) {
    requireOperateRole(context)
    const { clusterJobs, site } = clusterJobsOf(context)
    const { ref, label, targets } = await guestTarget(context, vmid)
    const settings = await readSettings(site, ref)
    const zfs = await readZfs(site, ref.node, settings)
    const listed = (await context.proxmox.guests.snapshots(ref)).map(({ name }) => name)
    const probations = clusterJobs.probations.of(site.id, vmid)
    const due = probations.filter((one) => mayDelete(one, endingOf(clusterJobs, site, one)))
    const snapshots = listed
      .filter((name) => UPDATE_SNAPSHOT.test(name))
      .filter((name) => !ifDue || due.some(({ snapshot }) => snapshot === name))
      .sort()
    const runs = ifDue ? [] : probations.filter((one) => !one.isRolledBack).map(({ run }) => run)
    const imagesOf = probations
      .filter(keepsOldImages)
      .filter((one) => !ifDue || mayRemoveImages(one, endingOf(clusterJobs, site, one)))
      .map(({ run }) => run)
    if (snapshots.length + runs.length + imagesOf.length === 0)
      throw refusal('state', 'conflict', `${label} has no probation to end.`)
    const obstacle = obstacleIn(snapshots.flatMap((name) => snapshotsNamed(zfs, name)))
    const isFailing = probations.some(clusterJobs.isSuspected)
    const isOver = snapshots.length > 0 && !probations.some(isOpen)
    const noun = snapshots.length === 1 ? 'snapshot' : 'snapshots'
    const input = { label, ref, snapshots, runs, imagesOf }
    const job = startsJob(context, 'updateAccept', input, onBehalfOf)
    const losses: string[] = []
    if (snapshots.length > 0)
      losses.push(`It loses the ${noun} ${someOf(snapshots, Infinity)} for good`)
    if (imagesOf.length > 0) losses.push('The Docker images that the update replaced are removed')
    return {
      ...job,
      label,
      targets,
      fingerprint: [snapshots, runs, imagesOf, isFailing].join('|'),
      whyNot: job.whyNot ?? obstacle?.message ?? (settings.lock && `${label} is locked.`),
      plan: {
        before: `${label} has been updated.`,
        calls: snapshots.map((name) => `delete the snapshot ${name}`),
        title: isOver ? `Delete the ${noun} of ${label}` : undefined,
        button: isOver ? `Delete the ${noun}` : undefined,
        expected: `${label} keeps its present state, and Jarvis no longer offers a rollback.`,
        undo: 'none',
        goes: losses.join('. ') || 'Nothing',
        isHarmless: losses.length === 0,
        keepsData: true,
        stays: 'Its data, its backups and your own snapshots',
        warnings: isFailing ? ['Something that worked before the update fails now'] : [],
      },
    }
  },
})
