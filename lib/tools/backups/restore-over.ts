/** Restores a backup over its guest. */

import * as z from 'zod'
import { toAppError } from '../../base/errors.ts'
import { bytes, dateTime } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { harmless } from '../../base/sanitize.ts'
import { storageOf } from '../../cluster/proxmox/storage.ts'
import { filesLeftOut, whyNotOver } from '../../jobs/backups/overwrite.ts'
import { completeIdentity, foreignBackup, ownerOfBackup } from '../../jobs/backups/ownership.ts'
import { planRestore, readBackup, restoreCall } from '../../jobs/backups/plan.ts'
import { fingerprintOf, seeGuest } from '../../jobs/steps/guest-mark.ts'
import { reserveOf } from '../../jobs/steps/room.ts'
import { isEmptyVm } from '../../jobs/steps/settings.ts'
import { listWantedContainers } from '../../jobs/steps/start-containers.ts'
import { readZfs } from '../../jobs/steps/zfs.ts'
import { replacedByRestore } from '../../jobs/steps/zfs-guard.ts'
import {
  foreignOf,
  isOnZfs,
  lossesOfVolumes,
  whyNoDeletion,
  zfsFingerprint,
} from '../../jobs/steps/zfs-losses.ts'
import { defineActionTool, refusal } from '../define-tool.ts'
import { storageInput } from '../guests/backup.ts'
import { whyUnchangeable } from '../guests/config-writer.ts'
import { describeServiceLosses } from '../guests/rollback-services.ts'
import { guestTarget, requireOperateRole, vmidInput } from '../guests/target.ts'
import { DESTROYS_GUEST } from '../presets.ts'
import { clusterJobsOf, startsJob } from '../start-job.ts'
import {
  backupInput,
  describeBackup,
  findBackups,
  likelyFirst,
  listTestWarnings,
  withoutForeign,
} from './find-backups.ts'
import { planBackup } from './plan-backup.ts'

export const guestRestoreOver = defineActionTool({
  name: 'guest_restore_over',
  title: 'Restore over a guest',
  description:
    'Replaces a guest with its backup, after a trial copy (if there is room) and saving the present state. Needs approval. Returns a job.',
  topic: 'storage',
  proof: 'the job runs; it ends when the checks of the guest pass',
  rules: {
    tier: {
      lowest: 'RED',
      highest: 'RED',
      reason: 'Proxmox deletes its disks and snapshots first',
    },
    taint: 'if suspicious',
    ...DESTROYS_GUEST,
  },
  joinsRepair: true,
  words: {
    action: 'Restore over {label}',
    button: 'Restore',
    event: 'restore over',
    tag: 'restoring',
    noun: 'Start of the restore',
    doing: 'being restored',
    afterFailure: 'See its job.',
  },
  tasks: [],
  input: () =>
    z.strictObject({
      vmid: vmidInput,
      backup: backupInput,
      storage: storageInput.optional().meta({ description: 'For the trial copy.' }),
      saveTo: storageInput.optional().meta({ description: 'For the backup of the present state.' }),
    }),
  key: ({ vmid }) => keyOf('guest', vmid),
  async prepare(context, args, onBehalfOf) {
    requireOperateRole(context)
    const { clusterJobs, site } = clusterJobsOf(context)
    const target = await guestTarget(context, args.vmid)
    const { ref: original, label, state } = target
    const { node, kind, vmid } = original
    if (!target.guest.nodeOnline)
      throw refusal('state', 'conflict', `The node of ${label} is offline.`, 'Restore beside it.')
    const storages = await site.proxmox.nodes.storages(node)
    const found = await findBackups(context, { node, vmid, storages }, args.backup)
    const all = likelyFirst(context, vmid, found)
    const backup = (await withoutForeign(context, original, all, { node, most: 1 }))[0]!
    if (backup.node !== node)
      throw refusal(
        'backup',
        'conflict',
        `${label} is on ${node}, but its backup ${harmless(backup.volid, 200)} is on ${backup.node}.`,
        `Restore beside it, migrate it to ${backup.node} first, or name a backup that ${node} sees.`,
      )
    const [archive, seen, replications] = await Promise.all([
      readBackup(site, node, backup.volid),
      seeGuest(site, original),
      site.proxmox.nodes.replication(node),
    ])
    const { mark, settings: present } = seen
    const identity = await completeIdentity(site, original, present)
    const owner = ownerOfBackup(backup.volid, archive, identity)
    // A failed restore leaves nothing to save, and at most a uid by which to know the VM.
    const isEmpty = isEmptyVm(original, present)
    if (owner === 'foreign' || (owner === 'unknown' && !isEmpty)) throw foreignBackup(vmid)
    const plan = await planRestore(site, archive, { node, backup, storages, over: present })
    // A VM frees its disks first. How much that is on a thin storage is unknown, so the reserve must be intact.
    const canDoWithoutTrial =
      kind === 'qemu' &&
      !args.storage &&
      storages.every(
        (row) => !plan.storages.includes(row.storage) || (row.avail ?? 0) > reserveOf(row),
      )
    const forTrial = { node, backup, storages, storage: args.storage }
    const trial = await planRestore(site, archive, forTrial).catch((thrown) => {
      if (!canDoWithoutTrial || !toAppError(thrown).details?.fullStorage) throw thrown
      return undefined
    })
    const wanted = args.saveTo ?? storageOf(backup.volid)
    const save = isEmpty
      ? undefined
      : await planBackup(context, target, present, { storages, storage: wanted, isWayBack: true })
    const saveTo = save?.store.storage
    const leftOut = saveTo ? await filesLeftOut(site, original, saveTo) : []
    const wasRunning = state !== 'stopped'
    const saveRoom = save?.room ?? []
    const input = { label, original, mark, plan, trial, saveTo, saveRoom, leftOut, wasRunning }
    const probations = clusterJobs.probations.of(site.id, vmid)
    const update = probations.find((one) => one.backup === backup.volid)
    const containers = wasRunning ? listWantedContainers(site, vmid, update?.worked.services) : []
    const job = startsJob(
      context,
      'restoreOver',
      { ...input, containers, coversZfs: true },
      onBehalfOf,
    )

    const zfs = await readZfs(site, node, replacedByRestore(original, present))
    const listed = Object.keys(mark.snapshots).sort()
    const snapshots = harmless(listed.join(', '), 1000)
    const replicas = replications.filter(({ guest }) => guest === vmid).map(({ id }) => id)
    const writes = `${label} ${wasRunning ? 'is shut down and booted again, and loses' : 'loses'} what it has written since ${dateTime(backup.at, clusterJobs.timeZone)}`
    const losses = [
      ...(snapshots ? [`Its snapshots ${snapshots} are deleted for good`] : []),
      ...leftOut.map((files) => `No backup holds these files, so they are lost for good: ${files}`),
      ...replicas.map(
        (id) =>
          `Its replication ${harmless(id)} stops: delete that job and create it anew, or a failover starts the old data`,
      ),
    ]
    if (!trial)
      losses.push(
        'There is no room for a trial copy, so its disks are deleted before the backup is proved. If the backup is damaged, the VM stays down until you restore the saved state',
        `If the backup needs more room than its disks take now, ${plan.storages.join(', ')} can fill up, which stops the other guests there`,
      )
    const onZfs = lossesOfVolumes(zfs, listed, clusterJobs.timeZone)
    if (kind === 'lxc' && isOnZfs(zfs))
      onZfs.push(
        'Its volumes get new names, so a tool that selects them by name no longer finds them',
      )
    const warnings = listTestWarnings(context, vmid, backup)
    if (owner !== 'own')
      warnings.push('The VM is empty, so Jarvis cannot tell whether the backup is of it')
    // The snapshot before a revert holds the version that failed, so it is no advice.
    const ofReverts = probations.filter((one) => one.isRevert).map((one) => one.snapshot)
    const newer = listed.filter(
      (name) => (mark.snapshots[name] ?? 0) * 1000 > backup.at && !ofReverts.includes(name),
    )
    if (newer.length > 0)
      warnings.push(
        `The restore deletes snapshots that are newer than this backup. A rollback to ${harmless(newer.join(' or '), 300)} would lose less`,
      )
    const untouched =
      kind === 'lxc' ? 'folders of the node that it mounts' : 'disks that backups leave out'
    return {
      ...job,
      label,
      targets: target.targets,
      typed: String(vmid),
      fingerprint: [
        target.fingerprint,
        fingerprintOf(seen),
        backup.volid,
        saveTo,
        [writes, ...losses].join('. '),
        zfsFingerprint(zfs, foreignOf(zfs, listed)),
      ].join('|'),
      plan: {
        before: `${label} is ${state} on ${node}. Its backup is ${describeBackup(context, backup)}.`,
        calls: [
          ...(trial ? [`restore a trial copy to ${trial.storages.join(', ')}, and delete it`] : []),
          ...(saveTo ? [`shut down ${vmid}, and back it up to ${saveTo}`] : []),
          restoreCall(plan, `vmid=${vmid} force=1`),
          ...(wasRunning ? [`start ${vmid}, and wait for its checks`] : []),
        ],
        expected: `${label} has the disks and settings of the backup${wasRunning ? ', and runs' : ''}.`,
        summary: 'It gets the disks and settings of the backup.',
        undo: saveTo
          ? 'Restore the present state, which is backed up first'
          : 'none; the VM is empty',
        goes: [writes, ...describeServiceLosses(site, vmid), ...losses, ...onZfs].join('. '),
        stays: saveTo
          ? `The present state, as a backup on ${saveTo} that is protected for 7 days; ${untouched}`
          : 'Its backups',
        namesBackups: true,
        checked: save
          ? [`${saveTo} has ${bytes(save.store.avail)} free`, 'the backup is of this guest']
          : [],
        warnings,
      },
      whyNot:
        job.whyNot ??
        whyUnchangeable(target) ??
        whyNotOver(present, archive, original) ??
        whyNoDeletion(zfs)?.message ??
        save?.whyNot,
    }
  },
})
