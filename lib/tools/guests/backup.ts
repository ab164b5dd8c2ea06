import * as z from 'zod'
import { bytes } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { clean } from '../../base/log.ts'
import { includes } from '../../cluster/proxmox/backup-jobs.ts'
import { whyNot } from '../../cluster/proxmox/guest-actions.ts'
import type { GuestConfig } from '../../cluster/proxmox/guest-decode.ts'
import { disksIn } from '../../cluster/proxmox/guest-disks.ts'
import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import { isUnfinished } from '../../cluster/proxmox/storage.ts'
import type { StorageContent, StorageRow, Write } from '../../cluster/proxmox/types.ts'
import { beginBackup, needsProtection } from '../../jobs/backups/back-up.ts'
import {
  isOnSystemDisk,
  rankStorages,
  type StorageUses,
} from '../../jobs/backups/storage-ranking.ts'
import { reserveOf } from '../../jobs/steps/room.ts'
import {
  defineActionTool,
  type PreparedAction,
  type ReadBack,
  refusal,
  type ToolContext,
} from '../define-tool.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import { readUntilExpected } from '../verify.ts'
import { type Backups, backupsOf, describeBackups, disksOf, FEW_READ, freeSpace } from './impact.ts'
import { type GuestTarget, guestTarget, requireOperateRole, vmidInput } from './target.ts'

export const storageInput = z
  .string()
  .regex(/^[A-Za-z][\w.-]{0,98}[A-Za-z0-9]$/, 'expected the name of a storage')

/** Allowed difference between a node's clock and ours. */
const MAX_CLOCK_DIFFERENCE_S = 60

export const guestBackup = defineActionTool({
  name: 'guest_backup',
  title: 'Back up a guest',
  description:
    'Backs up a guest without a shutdown, which can take long. Keeps older backups. By default, it avoids the disks of guest and node, and prefers the storage of its backup job.',
  topic: 'guests',
  proof: 'the storage lists a new backup of the guest',
  rules: {
    tier: { lowest: 'YELLOW', highest: 'YELLOW', reason: 'a backup only reads the guest' },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
  },
  words: {
    action: 'Back up {label}',
    button: 'Back up',
    event: 'backup of',
    tag: 'backing up',
    noun: 'Backup',
    doing: 'being backed up',
  },
  tasks: ['vzdump'],
  input: () =>
    z.strictObject({
      vmid: vmidInput,
      storage: storageInput
        .optional()
        .meta({ description: 'Name of the storage, such as cluster-backup.' }),
    }),
  key: ({ vmid }) => keyOf('guest', vmid),
  async prepare(context, { vmid, storage: wanted }): Promise<PreparedAction> {
    requireOperateRole(context)
    const { proxmox, clock } = context
    const target = await guestTarget(context, vmid)
    const { ref, label, state, guest, row } = target
    const storages = await proxmox.nodes.storages(ref.node)
    const backups = await backupsOf(context, { ...ref, storages }, FEW_READ)
    const size = estimateSize(backups, row.disk)
    const config = await proxmox.guests.config(ref).catch(() => undefined)
    const around = wanted ? {} : await readSurroundings(context, target, config?.all ?? {})
    const { store, whyNot: full } = chooseStorage(storages, wanted, size, ref.node, around)
    const freezes = mayFreeze(target, config, storages)
    let before: Backups | undefined
    return {
      label,
      targets: target.targets,
      interruptsNothing: !freezes,
      fingerprint: `${target.fingerprint}|${store.storage}`,
      plan: {
        before: `${label} is ${state} on ${ref.node}; ${describeBackups(backups, clock.now())}.`,
        calls: [
          `POST /nodes/${ref.node}/vzdump vmid=${vmid} storage=${store.storage} mode=snapshot remove=0`,
        ],
        expected: `There is a new backup of ${label} on ${store.storage}.`,
        undo: 'delete that backup',
        goes: freezes ? 'The container may be frozen for a part of the backup' : 'Nothing',
        stays: whatStays(target),
        checked: [`${store.storage}: ${freeSpace(store.avail)}`],
      },
      whyNot: whyNot('backup', guest) ?? full,
      run({ closing }) {
        if (!backups.unread.includes(store.storage)) before = backups
        return begin(context, ref, store.storage, closing)
      },
      readBack: (since, retry) =>
        readBack(
          context,
          { node: ref.node, vmid, label, storage: store.storage, before },
          since,
          retry,
        ),
    }
  },
})

/** Where the retention is reached, the backup is protected until it is complete. */
const begin = async (
  { proxmox, clusterJobs, site: id }: ToolContext,
  ref: GuestRef,
  storage: string,
  signal: AbortSignal,
): Promise<Write> => {
  if (!clusterJobs)
    return proxmox.guests.backup(ref, { storage, notes: '{{guestname}}, by Jarvis' }, { signal })
  const site = clusterJobs.siteOf(id)
  const isProtected = await needsProtection(site, ref, storage, { isWayBack: false })
  const request = { storage, purpose: 'by Jarvis', protectMs: isProtected ? 0 : undefined }
  const write = await beginBackup(clusterJobs, site, ref, request, { signal })
  if (isProtected) void write.outcome.then(clusterJobs.removeLeftovers)
  return write
}

/** vzdump falls back from the mode snapshot to suspend (pve-manager, PVE/VZDump.pm). */
const whatStays = ({ ref, state }: GuestTarget): string => {
  if (state !== 'running') return 'Older backups are kept'
  return ref.kind === 'lxc'
    ? 'The container is not shut down, but if its storage cannot take snapshots, Proxmox freezes it for part of the backup; older backups are kept'
    : 'The guest keeps running; older backups are kept'
}

/** The types of storage that can always take a snapshot of a container (pve-docs, pvesm). */
const WITH_SNAPSHOTS = ['lvmthin', 'zfspool', 'rbd']

const mayFreeze = (
  { ref, state }: GuestTarget,
  config: GuestConfig | undefined,
  storages: readonly StorageRow[],
): boolean => {
  if (ref.kind === 'qemu' || state === 'stopped') return false
  if (!config) return true
  const able = storages.filter(({ type }) => WITH_SNAPSHOTS.includes(type)).map((s) => s.storage)
  return disksOf(config).volumes.some(({ storage }) => !able.includes(storage))
}

/** Estimated size in bytes: that of the last backup, or the disk space in use. 0 if unknown. */
const estimateSize = ({ found }: Backups, used: number | undefined): number =>
  found[0]?.size ?? used ?? 0

/** What cannot be read only drops out of the ranking, because any backup is better than none. */
export const readSurroundings = async (
  { proxmox, clusterJobs, site }: ToolContext,
  { ref, row }: GuestTarget,
  settings: Record<string, string>,
): Promise<StorageUses> => {
  const [jobs, configs] = await Promise.all([
    proxmox.cluster.backupJobs().catch(() => []),
    proxmox.storages().catch(() => []),
  ])
  const address = clusterJobs?.siteOf(site).addressOf(ref.vmid)
  const served = configs.filter(({ server }) => address && server === address)
  const disks = disksIn(settings).filter(({ isBackedUp }) => isBackedUp)
  const enabled = jobs.filter((job) => job.enabled)
  const own = enabled.filter((job) => includes(job, { ...ref, pool: row.pool }))
  return {
    ofGuest: [...disks, ...served].flatMap(({ storage }) => storage ?? []),
    ofOwnJobs: own.flatMap(({ storage }) => storage ?? []),
    ofAnyJob: enabled.flatMap(({ storage }) => storage ?? []),
  }
}

/** Takes the storage with room on which the backup survives the most. Throws if the node has no backup storage. */
export const chooseStorage = (
  storages: StorageRow[],
  wanted: string | undefined,
  size: number,
  node: string,
  surroundings: StorageUses = {},
): { store: StorageRow; whyNot?: string } => {
  const usable = storages.filter((s) => s.content.includes('backup') && s.enabled && s.active)
  // A node whose system disk is full cannot save a setting or start a guest.
  const reserve = (s: StorageRow) => (isOnSystemDisk(s, storages) ? reserveOf(s) : 0)
  const hasRoom = (s: StorageRow) => s.avail === undefined || s.avail > size + reserve(s)
  const noSpace = (s: StorageRow) =>
    `${s.storage} has ${bytes(s.avail)} free, but the backup needs about ${bytes(size)}${(s.avail ?? 0) > size ? `, and the node needs ${bytes(reserve(s))} of that disk` : ''}.`
  if (wanted !== undefined) {
    const store = usable.find((s) => s.storage === wanted)
    if (!store) throw noStorage(`${node} has no available backup storage ${wanted}.`, usable)
    return hasRoom(store) ? { store } : { store, whyNot: noSpace(store) }
  }
  const sorted = rankStorages(usable, storages, surroundings)
  const store = sorted.find(hasRoom) ?? sorted[0]
  if (!store) throw noStorage(`${node} has no available backup storage.`, usable)
  return hasRoom(store)
    ? { store }
    : { store, whyNot: `No backup storage has enough space: ${noSpace(store)}` }
}

const noStorage = (message: string, usable: StorageRow[]) =>
  refusal(
    'storage',
    usable.length > 0 ? 'not-found' : 'conflict',
    message,
    usable.length > 0
      ? `Backup storages: ${usable.map((s) => s.storage).join(', ')}.`
      : 'Enable backups on a storage, or bring the storage back online.',
  )

type NewBackup = {
  node: string
  vmid: number
  label: string
  storage: string
  /** Undefined if the list could not be read, or was lost in a restart. Then only the time tells. */
  before: Backups | undefined
}

const readBack = (
  { proxmox, clock }: ToolContext,
  { node, vmid, label, storage, before }: NewBackup,
  since: number,
  retry: boolean,
): Promise<ReadBack> =>
  readUntilExpected({ clock, label, retry }, async () => {
    const rows = await proxmox.nodes.storageContent(node, storage, 'backup', { role: 'operate' })
    const isNew = ({ volid, ctime = 0 }: StorageContent): boolean =>
      before
        ? ![...before.found, ...before.foreign, ...before.unknown].some(
            (known) => known.volid === volid,
          )
        : ctime >= since / 1000 - MAX_CLOCK_DIFFERENCE_S
    const made = rows
      .filter((b) => b.vmid === vmid && !isUnfinished(b) && isNew(b))
      .sort((a, b) => (b.ctime ?? 0) - (a.ctime ?? 0))[0]
    if (!made)
      return { asExpected: false, text: `There is no new backup of ${label} on ${storage}.` }
    const name = clean(made.volid).slice(0, 160)
    return {
      asExpected: true,
      text: `${name} is on ${storage} (${bytes(made.size)}).`,
      data: { vmid, storage, volid: name, bytes: made.size },
    }
  })
