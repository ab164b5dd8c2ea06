/**
 * Reads the content of a storage again and finds new volumes and disks without a guest. Proxmox has
 * no scan that could be started, so this reads every list.
 */

import * as z from 'zod'
import { days } from '../../base/clock.ts'
import type { TokenRole } from '../../base/config/connections.ts'
import { toAppError } from '../../base/errors.ts'
import { bytes, count } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { clean } from '../../base/log.ts'
import { held } from '../../cluster/proxmox/rights.ts'
import type { StorageContent, StorageRow } from '../../cluster/proxmox/types.ts'
import {
  defineActionTool,
  type PreparedAction,
  type ReadBack,
  refusal,
  type ToolContext,
} from '../define-tool.ts'
import { findStorages, joinNames, nodeInput } from '../find-target.ts'
import { storageInput } from '../guests/backup.ts'
import { disksOf } from '../guests/impact.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'

const NEW_MS = days(1)

export const storageScan = defineActionTool({
  name: 'storage_scan',
  title: 'Scan a storage',
  description:
    'Lists the content of a storage again: counts by type, volumes of the last 24 hours, and disks without a guest. Deletes nothing.',
  topic: 'storage',
  proof: 'the current content by type, and disks without a guest',
  idempotent: true,
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'YELLOW',
      reason: 'reads the content of a storage and updates the cluster snapshot',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
    exemptions: ['asking at level 3'],
  },
  words: {
    action: 'Scan {label}',
    button: 'Scan',
    event: 'scan of',
    noun: 'Scan',
    doing: 'being scanned',
  },
  tasks: [],
  input: () =>
    z.strictObject({
      storage: storageInput.meta({ description: 'Name of the storage, such as local.' }),
      node: nodeInput
        .optional()
        .meta({ description: 'Name of the node, for storages that are not shared.' }),
    }),
  key: ({ storage, node }) => keyOf('storage', ...(node === undefined ? [] : [node]), storage),
  async prepare(context, { storage: wanted, node }): Promise<PreparedAction> {
    const place = findStorage(context, wanted, node)
    const label = `${place.storage} on ${place.node}`
    return {
      label,
      targets: [{ kind: 'storage', id: place.storage, node: place.node }],
      fingerprint: label,
      plan: {
        before: `${label} is read regularly.`,
        calls: [`GET /nodes/${place.node}/storage/${place.storage}/content`],
        expected: 'The current content is known.',
        undo: 'not needed; nothing changes',
        goes: 'Nothing',
        stays: 'Everything',
      },
      whyNot: undefined,
      interruptsNothing: true,
      run: async () => ({ outcome: Promise.resolve({ result: 'ok' }) }),
      readBack: () => scan(context, place, label),
    }
  },
})

type ScannedStorage = { storage: string; node: string }

/** The storage on the given node, or on the first one that is online. */
const findStorage = (
  { snapshot }: ToolContext,
  wanted: string,
  node: string | undefined,
): ScannedStorage => {
  const now = snapshot()
  const found = findStorages(now, wanted)
  const on = new Set(now.nodes.filter((n) => n.reach === 'online').map((n) => n.name))
  const places = found.flatMap((s) => s.nodes.map((n) => ({ storage: s.storage, node: n })))
  const fitting = places.filter(
    (p) => node === undefined || p.node.toLowerCase() === node.toLowerCase(),
  )
  const place = fitting.find((p) => on.has(p.node))
  if (place) return place
  throw refusal(
    'target',
    'conflict',
    `${clean(wanted)}${node === undefined ? '' : ` on ${clean(node)}`} is not available: no online node has it.`,
    `Nodes with this storage: ${joinNames(places.map((p) => p.node))}.`,
  )
}

const scan = async (
  context: ToolContext,
  place: ScannedStorage,
  label: string,
): Promise<ReadBack> => {
  const { proxmox, clock, refresh } = context
  const { node, storage } = place
  try {
    const [rows, row, mayListDisks] = await Promise.all([
      contentOf(context, place),
      proxmox.nodes.storageStatus(node, storage),
      canListDisks(context, storage),
    ])
    const seesDisks = mayListDisks || !row.content.some(isForDisks)
    const { orphans, unreferenced } = await findOwnerless(context, rows)
    await refresh?.().catch(() => undefined)
    const recent = rows.filter((r) => (r.ctime ?? 0) * 1000 > clock.now() - NEW_MS)
    const text = [
      `${label}: ${describeContent(rows)}; ${describeUsage(row)}.`,
      recent.length > 0 && `New in the last 24 hours: ${joinVolumes(recent)}.`,
      orphans.length > 0 && `Disks without a guest: ${joinVolumes(orphans)}.`,
      !seesDisks && DISKS_HIDDEN,
      orphans.length === 0 && seesDisks && 'No disks without a guest.',
      unreferenced.length > 0 &&
        `Not in the configuration of their guest, but perhaps in a snapshot: ${joinVolumes(unreferenced)}.`,
    ]
    return {
      asExpected: true,
      text: text.filter(Boolean).join(' '),
      data: {
        storage,
        node,
        volumes: rows.length,
        seesDisks,
        new: recent.map(volidOf),
        orphans: orphans.map(volidOf),
        loose: unreferenced.map(volidOf),
      },
    }
  } catch (thrown) {
    return { asExpected: false, text: `Cannot read ${label}: ${toAppError(thrown).message}` }
  }
}

const isForDisks = (content: string) => content === 'images' || content === 'rootdir'

/** Each token sees a different part of the content: `operate` the backups, `destroy` the disks. */
const readersOf = ({ hasRole }: ToolContext): TokenRole[] => [
  'audit',
  ...(['operate', 'destroy'] as const).filter(hasRole),
]

const contentOf = async (context: ToolContext, { node, storage }: ScannedStorage) => {
  const lists = await Promise.all(
    readersOf(context).map((role) =>
      context.proxmox.nodes.storageContent(node, storage, undefined, { role }),
    ),
  )
  return [...new Map(lists.flat().map((r) => [r.volid, r])).values()]
}

/** Proxmox leaves out disks that a token may not use (pve-storage, check_volume_access). */
const canListDisks = async (context: ToolContext, storage: string): Promise<boolean> => {
  const all = await Promise.all(readersOf(context).map((role) => context.proxmox.permissions(role)))
  return all.some(
    (rights) =>
      held(rights, `/storage/${storage}`, 'Datastore.Allocate') === 'yes' ||
      held(rights, '/vms', 'VM.Config.Disk') === 'yes',
  )
}

/** The privilege also allows to remove disks, so only the role `destroy` has it. */
const DISKS_HIDDEN =
  'Not all disks are listed, because no API token of Jarvis may see them (VM.Config.Disk on /vms). To find disks without a guest, add a token for the role destroy: jarvis setup'

type Ownerless = {
  /** The guest does not exist. */
  orphans: StorageContent[]
  /** The guest exists, but its configuration does not contain the disk. A snapshot may. */
  unreferenced: StorageContent[]
}

/** Ignores backups, which may outlive their guest, and base images of templates. */
const findOwnerless = async (
  { proxmox }: ToolContext,
  rows: readonly StorageContent[],
): Promise<Ownerless> => {
  const disks = rows.filter(
    (r) =>
      r.vmid !== undefined &&
      isForDisks(r.content) &&
      !/[:/](?:base|basevol)-|-(?:state-|cloudinit)/.test(r.volid),
  )
  const { guests } = await proxmox.cluster.resources()
  const claimed = new Map<number, Set<string> | undefined>()
  for (const { node, type: kind, vmid } of guests.filter((g) =>
    disks.some((d) => d.vmid === g.vmid),
  ))
    claimed.set(
      vmid,
      await proxmox.guests.config({ node, kind, vmid }).then(
        (config) => new Set(disksOf(config).volumes.map((v) => v.volid)),
        () => undefined,
      ),
    )
  return {
    orphans: disks.filter((d) => !claimed.has(d.vmid!)),
    unreferenced: disks.filter((d) => claimed.get(d.vmid!)?.has(d.volid) === false),
  }
}

const KINDS: Record<string, [string, string?]> = {
  backup: ['backup'],
  images: ['disk'],
  rootdir: ['container disk'],
  iso: ['ISO image'],
  vztmpl: ['template'],
  snippets: ['snippet'],
}

const describeContent = (rows: readonly StorageContent[]): string => {
  const parts = Object.entries(KINDS).flatMap(([kind, [one, many]]) => {
    const n = rows.filter((r) => r.content === kind).length
    return n > 0 ? [count(n, one, many)] : []
  })
  return parts.length > 0 ? parts.join(', ') : 'no content listed'
}

const describeUsage = ({ used, total }: StorageRow): string =>
  used === undefined ? 'usage unknown' : `${bytes(used)} of ${bytes(total)} used`

const volidOf = ({ volid }: StorageContent): string => clean(volid).slice(0, 160)

const MAX_NAMES = 8
const joinVolumes = (rows: readonly StorageContent[]): string => {
  const left = rows.length - MAX_NAMES
  const names = rows.slice(0, MAX_NAMES).map((r) => `${volidOf(r)} (${bytes(r.size)})`)
  return `${names.join(', ')}${left > 0 ? ` and ${left} more` : ''}`
}
