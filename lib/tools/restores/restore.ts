/** Tools that restore a backup: beside its guest, or over it. */
import * as z from 'zod'
import { type AppError, toAppError } from '../../base/errors.ts'
import { age, bytes, count } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { RESTORE_POOL } from '../../base/restore-pool.ts'
import { harmless } from '../../base/sanitize.ts'
import { isSameGuest } from '../../job-steps/settings.ts'
import { kindOf, planRestore, readBackup, readSettings, restoreCall } from '../../restores/plan.ts'
import { whyNotOver } from '../../restores/restore-job.ts'
import { foreignBackup } from '../../restores/test-job.ts'
import { defineActionTool, refusal, type ToolContext } from '../define-tool.ts'
import { chooseStorage, storageInput } from '../guests/backup.ts'
import { whyUnchangeable } from '../guests/config-writer.ts'
import { guestTarget, requireOperateRole, vmidInput } from '../guests/target.ts'
import { clusterJobsOf, startsJob } from '../start-job.ts'
import {
  backupInput,
  describeBackup,
  findToRestore,
  LEAVES_GUEST_ALONE,
  placeInput,
} from './find-backups.ts'

type Wanted = { vmid: number; backup?: string | undefined; storage?: string | undefined }

/** A deleted guest has no node, so each is tried until one sees its backup and has its storage. */
const planOnAny = async (
  context: ToolContext,
  nodes: string[],
  { vmid, backup: volid, storage }: Wanted,
) => {
  const { site } = clusterJobsOf(context)
  const failures: AppError[] = []
  for (const node of nodes)
    try {
      const backup = await findToRestore(context, { node, vmid }, volid)
      const settings = await readBackup(site, node, backup.volid)
      return { settings, plan: await planRestore(site, settings, { node, backup, storage }) }
    } catch (thrown) {
      failures.push(toAppError(thrown))
    }
  throw (
    failures.find(({ kind }) => kind !== 'not-found') ??
    failures[0] ??
    refusal('state', 'conflict', 'No node is online.')
  )
}

export const guestRestore = defineActionTool({
  name: 'guest_restore',
  title: 'Restore a guest beside the original',
  description:
    'Restores a backup as a new, stopped guest with disconnected network cards. The original is unchanged, and may have been deleted. Returns a job.',
  topic: 'storage',
  proof: 'the job runs; it ends by reading back that no card of the new guest is connected',
  rules: {
    ...LEAVES_GUEST_ALONE,
    tier: { lowest: 'YELLOW', highest: 'YELLOW', reason: 'a new guest can be deleted again' },
  },
  words: {
    action: 'Restore {label} as a new guest',
    button: 'Restore',
    event: 'restore of',
    noun: 'Start of the restore',
    doing: 'being restored',
    afterFailure: 'See its job.',
  },
  tasks: [],
  input: () =>
    z.strictObject({
      vmid: vmidInput,
      backup: backupInput,
      newVmid: vmidInput.optional().meta({ description: 'Default: the next free one.' }),
      ...placeInput,
    }),
  key: ({ vmid }) => keyOf('backup', vmid),
  async prepare(context, args, onBehalfOf) {
    requireOperateRole(context)
    const { cluster } = context.proxmox
    const [{ guests }, members] = await Promise.all([cluster.resources(), cluster.status()])
    const original = guests.find(({ vmid }) => vmid === args.vmid)
    const online = members.nodes.filter((one) => one.online).map(({ name }) => name)
    if (args.node && !online.includes(args.node))
      throw refusal('target', 'conflict', `There is no node ${args.node} that is online.`)
    const own = online.filter((name) => name === (args.node ?? original?.node))
    const { settings, plan } = await planOnAny(context, own.length > 0 ? own : online, args)
    const { node, backup } = plan
    const vmid = args.newVmid ?? (original ? await cluster.nextid() : args.vmid)
    const label = `${args.vmid} ${harmless(settings.hostname ?? settings.name, 80)}`.trim()
    const input = { label, plan, vmid, isUnique: original !== undefined }
    const job = startsJob(context, 'restoreBeside', input, onBehalfOf)
    const lacks = plan.leftOut.length > 0 ? ` It lacks ${plan.leftOut.join(', ')}.` : ''
    return {
      ...job,
      label,
      targets: [],
      fingerprint: [label, vmid, node, backup.volid].join('|'),
      plan: {
        before: `The backup of ${label} is ${describeBackup(context, backup)}.`,
        calls: [
          restoreCall(plan, `vmid=${vmid} pool=${RESTORE_POOL} onboot=0`),
          'disconnect every card, remove host mounts and devices, read that back',
        ],
        expected: `${vmid} is on ${node}, stopped and disconnected.${lacks}`,
        undo: 'guest_delete',
        goes: 'Nothing',
        stays: 'All other guests',
        checked: [`${plan.storages.join(', ')} has room`],
      },
      whyNot: guests.some((guest) => guest.vmid === vmid)
        ? `The VMID ${vmid} is taken.`
        : job.whyNot,
    }
  },
})

export const guestRestoreOver = defineActionTool({
  name: 'guest_restore_over',
  title: 'Restore over a guest',
  description:
    'Replaces a guest with its backup, after proving the backup and saving the present state. Requires approval by a person. Returns a job.',
  topic: 'storage',
  proof: 'the job runs; it ends when the checks of the guest pass',
  rules: {
    ...LEAVES_GUEST_ALONE,
    tier: {
      lowest: 'RED',
      highest: 'RED',
      reason: 'Proxmox deletes its disks and snapshots first',
    },
    approver: 'admin',
    destroysGuest: true,
  },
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
    const { site } = clusterJobsOf(context)
    const { proxmox, clock } = context
    const target = await guestTarget(context, args.vmid)
    const { ref: original, label, state } = target
    const { node, vmid } = original
    if (!target.guest.nodeOnline)
      throw refusal('state', 'conflict', `The node of ${label} is offline.`, 'Restore beside it.')
    const backup = await findToRestore(context, original, args.backup)
    const [settings, present, snapshots, storages] = await Promise.all([
      readBackup(site, node, backup.volid),
      readSettings(site, original),
      proxmox.guests.snapshots(original),
      proxmox.nodes.storages(node),
    ])
    if (kindOf(backup.volid) !== original.kind || !isSameGuest(settings, present))
      throw foreignBackup(vmid)
    const plan = await planRestore(site, settings, { node, backup, over: present })
    const trial = await planRestore(site, settings, { node, backup, storage: args.storage })
    const saveTo = args.saveTo ?? backup.volid.split(':')[0]
    const { store, whyNot: full } = chooseStorage(storages, saveTo, backup.size, node)
    const wasRunning = state !== 'stopped'
    const input = { label, original, plan, trial, saveTo: store.storage, wasRunning }
    const job = startsJob(context, 'restoreOver', input, onBehalfOf)
    const lost =
      snapshots.length > 0 ? `; its ${count(snapshots.length, 'snapshot')}, for good` : ''
    return {
      ...job,
      label,
      targets: target.targets,
      typed: String(vmid),
      fingerprint: `${target.fingerprint}|${backup.volid}|${store.storage}|${snapshots.length}|${Object.values(plan.binds).sort()}`,
      plan: {
        before: `${label} is ${state} on ${node}. Its backup is ${describeBackup(context, backup)}.`,
        calls: [
          `restore a trial copy to ${trial.storages.join(', ')}, and delete it`,
          `shut down ${vmid}, and back it up to ${store.storage}`,
          restoreCall(plan, `vmid=${vmid} force=1`),
          ...(wasRunning ? [`start ${vmid}, and wait for its checks`] : []),
        ],
        expected: `${label} has the disks and settings of the backup${wasRunning ? ', and runs' : ''}.`,
        undo: 'none; the present state is backed up first, and can be restored in turn',
        goes: `What ${label} has written in the last ${age(backup.at, clock.now())}${lost}`,
        stays: `The present state, as a backup on ${store.storage}; ${plan.kind === 'lxc' ? 'folders of the node that it mounts' : 'disks that backups leave out'}`,
        checked: [`${store.storage} has ${bytes(store.avail)} free`, 'the backup is of this guest'],
      },
      whyNot: job.whyNot ?? whyUnchangeable(target) ?? whyNotOver(present, original) ?? full,
    }
  },
})
