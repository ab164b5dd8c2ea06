/** Deletes old backups of a guest one by one: the prune call of Proxmox would decide afresh. */
import * as z from 'zod'
import { minutes } from '../../base/clock.ts'
import { bytes, count } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { harmless } from '../../base/sanitize.ts'
import { deleteBackup } from '../../job-steps/destroy.ts'
import { listBackups } from '../../job-steps/guard.ts'
import type { JobSite } from '../../job-steps/types.ts'
import type { GuestRef } from '../../proxmox/guests.ts'
import { path } from '../../proxmox/path.ts'
import {
  isSavedState,
  isUnfinished,
  isUsableBackup,
  type Retention,
} from '../../proxmox/storage.ts'
import type { StorageContent } from '../../proxmox/types.ts'
import { type Owner, readIdentity, readOwner } from '../../restores/ownership.ts'
import { retained, spared } from '../../restores/retention.ts'
import { defineActionTool, refusal } from '../define-tool.ts'
import { storageInput } from '../guests/backup.ts'
import { runInTurn } from '../guests/config-writer.ts'
import { guestTarget, requireOperateRole, vmidInput } from '../guests/target.ts'
import { clusterJobsOf } from '../start-job.ts'
import { LEAVES_GUEST_ALONE, placeInput } from './find-backups.ts'

/** The configuration of each is read, to tell whose it is. */
const MOST_DELETED = 30
const READ_AT_ONCE = 4

/** Proxmox counts the backups of all guests with this VMID together, so this is only an upper limit. */
const readRemovable = async (
  { proxmox }: JobSite,
  { node, vmid, kind }: GuestRef,
  storage: string,
  rule: string,
): Promise<Set<string>> => {
  const marks = await proxmox.get<{ volid: string; mark: string }[]>(
    path`/nodes/${node}/storage/${storage}/prunebackups`,
    { vmid, type: kind, 'prune-backups': rule || undefined },
    { role: 'operate', timeout: minutes(2) },
  )
  return new Set(marks.filter(({ mark }) => mark === 'remove').map(({ volid }) => volid))
}

const readOwners = async (
  site: JobSite,
  ref: GuestRef,
  node: string,
  backups: readonly StorageContent[],
): Promise<Map<StorageContent, Owner>> => {
  const guest = await readIdentity(site, ref)
  const owners = new Map<StorageContent, Owner>()
  for (let from = 0; from < backups.length; from += READ_AT_ONCE)
    await Promise.all(
      backups.slice(from, from + READ_AT_ONCE).map(async (one) => {
        owners.set(one, await readOwner(site, node, one.volid, guest))
      }),
    )
  return owners
}

const NOT_OWN: Partial<Record<Owner, string>> = {
  foreign: 'of another guest with this number',
  unknown: 'Jarvis cannot read whose it is',
}

const keep = z.int().min(1).max(1000).optional()

export const backupPrune = defineActionTool({
  name: 'backup_prune',
  title: 'Prune backups',
  description:
    'Deletes old backups of a guest on one storage, never its last good one. Without keep, the retention of the storage counts. Requires approval by a person.',
  topic: 'storage',
  proof: 'the storage lists none of the backups on the card',
  rules: {
    ...LEAVES_GUEST_ALONE,
    tier: { lowest: 'RED', highest: 'RED', reason: 'a deleted backup is gone for good' },
    approver: 'admin',
  },
  words: {
    action: 'Prune the backups of {label}',
    button: 'Delete',
    event: 'pruning of the backups of',
    noun: 'Pruning',
    doing: 'being pruned',
  },
  tasks: [],
  input: () =>
    z.strictObject({
      vmid: vmidInput,
      storage: storageInput,
      node: placeInput.node.meta({ description: 'Of the storage. Default: that of the guest.' }),
      keep: z.strictObject({ last: keep, daily: keep, weekly: keep, monthly: keep }).optional(),
    }),
  key: ({ vmid }) => keyOf('backup', vmid),
  async prepare(context, { vmid, storage, node, keep: wanted = {} }) {
    requireOperateRole(context)
    const { clusterJobs, site } = clusterJobsOf(context)
    const { ref: original, label, guest } = await guestTarget(context, vmid)
    if (!guest.nodeOnline) throw refusal('state', 'conflict', `The node of ${label} is offline.`)
    const ref = { ...original, node: node ?? original.node }
    const list = () => listBackups(site, ref, storage)
    const given = Object.entries(wanted).filter(([, number]) => number !== undefined)
    const rule = given.map(([period, number]) => `keep-${period}=${number}`).join(',')
    const backups = await list()
    const removable = await readRemovable(site, ref, storage, rule)
    const config = (await site.proxmox.storages()).find((one) => one.storage === storage)
    const retention: Retention = rule ? Object.fromEntries(given) : (config?.retention ?? {})

    // Of a long list, those in the middle wait for the next prune.
    const waiting = backups
      .filter(({ volid }) => removable.has(volid))
      .slice(MOST_DELETED, -MOST_DELETED)
    const owners = await readOwners(
      site,
      original,
      ref.node,
      backups.filter((one) => !waiting.includes(one)),
    )
    const own = backups.filter((one) => owners.get(one) === 'own')
    const counted = own.filter((one) => !one.protected && !isSavedState(one) && !isUnfinished(one))
    const kept = retained(counted, retention, clusterJobs.timeZone)
    const reasons = spared(own, clusterJobs.tests.of(site.id, vmid), context.clock.now())
    const going = own
      .filter((one) => removable.has(one.volid) && !kept.has(one) && !reasons.has(one.volid))
      .slice(-MOST_DELETED)
    const staying = own.filter(
      (one) => isUsableBackup(one) && (kept.has(one) || reasons.has(one.volid)),
    )
    const lineOf = (one: StorageContent): string => {
      const isSpared = removable.has(one.volid) && !kept.has(one)
      const why = NOT_OWN[owners.get(one) ?? 'own'] ?? (isSpared && reasons.get(one.volid))
      const state = isSavedState(one) ? ' (the state before a restore)' : ''
      return `${going.includes(one) ? '-' : ' '} ${harmless(one.volid, 200)}${why ? ` (stays: ${why})` : state}`
    }
    let hasRun = false
    const freed = bytes(going.reduce((sum, { size = 0 }) => sum + size, 0))
    return {
      label,
      targets: [],
      fingerprint: going.map(({ volid, size }) => `${volid} ${size}`).join('|'),
      plan: {
        before: `${label} has ${count(backups.length, 'backup')} on ${storage}. Retention: ${rule || 'that of the storage'}.`,
        calls: going.map(({ volid }) => `DELETE ${harmless(volid, 200)}`),
        expected: `${count(backups.length - going.length, 'backup')} left. A backup server frees the space with its next garbage collection.`,
        undo: 'none',
        goes: `${count(going.length, 'backup')}, ${freed}`,
        stays: 'Its last good backup, and protected ones',
        listings: [{ title: `Backups on ${storage}`, isDiff: true, lines: backups.map(lineOf) }],
      },
      whyNot:
        going.length > 0
          ? undefined
          : `Nothing to delete: the retention keeps every backup of ${label} that may go.`,
      code: going.length > 0 ? undefined : 'nothing-to-mend',
      run(signals) {
        hasRun = true
        const options = { staying: staying.map(({ volid }) => volid), signal: signals.closing }
        const calls = going.map(({ volid }) => ({
          text: volid,
          run: () => deleteBackup(site, ref, volid, options),
        }))
        return runInTurn(calls, signals)
      },
      async readBack() {
        const left = await list()
        const undeleted = going.filter(({ volid }) => left.some((one) => one.volid === volid))
        // After a restart, the plan is made anew from what is left.
        const text = hasRun
          ? `${count(going.length - undeleted.length, 'backup')} of ${label} deleted, ${left.length} left on ${storage}.`
          : `There are ${count(left.length, 'backup')} of ${label} left on ${storage}, and ${undeleted.length} of them should go.`
        return { asExpected: undeleted.length === 0, text }
      },
    }
  },
})
