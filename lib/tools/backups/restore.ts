/** Restores a backup beside its guest. */

import * as z from 'zod'
import { type AppError, toAppError } from '../../base/errors.ts'
import { keyOf } from '../../base/keys.ts'
import { harmless } from '../../base/sanitize.ts'
import { RESTORE_POOL } from '../../cluster/backups/restore-pool.ts'
import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import { planRestore, readBackup, restoreCall } from '../../jobs/backups/plan.ts'
import { chooseForDeleted } from '../../jobs/backups/vmids.ts'
import { defineActionTool, refusal, type ToolContext } from '../define-tool.ts'
import { requireOperateRole, vmidInput } from '../guests/target.ts'
import { OPERATOR_CHANGE } from '../presets.ts'
import { clusterJobsOf, startsJob } from '../start-job.ts'
import {
  backupInput,
  describeBackup,
  findBackups,
  likelyFirst,
  listTestWarnings,
  placeInput,
  withoutForeign,
} from './find-backups.ts'

type Wanted = {
  vmid: number
  node?: string | undefined
  backup?: string | undefined
  storage?: string | undefined
}

/** A deleted guest has no node, so each is tried until one sees its backup and has its storage. */
const planOnAny = async (
  context: ToolContext,
  nodes: string[],
  { vmid, node: named, backup: volid, storage }: Wanted,
  original: GuestRef | undefined,
) => {
  const { site } = clusterJobsOf(context)
  const failures: AppError[] = []
  for (const first of nodes)
    try {
      const rows = await site.proxmox.nodes.storages(first)
      const where = { node: first, vmid, storages: rows, isPinned: named !== undefined }
      const found = await findBackups(context, where, volid)
      const all = likelyFirst(context, vmid, found)
      const own = original
        ? await withoutForeign(context, original, all, { node: first, most: 1 })
        : all
      const backup = own[0]!
      const node = backup.node ?? first
      const storages = node === first ? rows : undefined
      const settings = await readBackup(site, node, backup.volid)
      return {
        settings,
        plan: await planRestore(site, settings, { node, backup, storages, storage }),
      }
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
    tier: { lowest: 'YELLOW', highest: 'YELLOW', reason: 'a new guest can be deleted again' },
    taint: 'if suspicious',
    ...OPERATOR_CHANGE,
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
    const ref = original && { node: original.node, kind: original.type, vmid: args.vmid }
    const { settings, plan } = await planOnAny(context, own.length > 0 ? own : online, args, ref)
    const { node, backup } = plan
    const vmid =
      args.newVmid ?? (await (original ? cluster.nextid() : chooseForDeleted(cluster, args.vmid)))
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
        isHarmless: true,
        undo: 'guest_delete',
        goes: 'Nothing',
        stays: 'All other guests',
        checked: [`${plan.storages.join(', ')} has room`],
        warnings: listTestWarnings(context, args.vmid, backup),
      },
      whyNot: guests.some((guest) => guest.vmid === vmid)
        ? `The VMID ${vmid} is taken.`
        : job.whyNot,
    }
  },
})
