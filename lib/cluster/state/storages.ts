/**
 * State of each storage: use from the cluster's list, active or not from its nodes. Proxmox lists a
 * shared storage once per node; here it is one row.
 */

import { isFresh } from '../../base/clock.ts'
import type { NodeReach } from '../../base/conditions.ts'
import { daysUntilFull } from '../history/forecast.ts'
import type { PollReadings } from '../poll/readings.ts'
import type { StorageResource, StorageRow } from '../proxmox/types.ts'
import { useOf } from './nodes.ts'
import type { NodeState, StorageState } from './types.ts'

type StorageOnNode = {
  row: StorageResource
  detail: StorageRow | undefined
  reach: NodeReach
  isAsleep: boolean
}

/** `Home/local` for the storage `local` of node Home; only the name for shared storages. */
export const storageId = (s: { storage: string; node: string; shared: boolean }): string =>
  s.shared ? s.storage : `${s.node}/${s.storage}`

/** Every storage, sorted by id. */
export const storageStates = (
  readings: PollReadings,
  nodes: NodeState[],
  now: number,
): StorageState[] => {
  const reach = new Map(nodes.map((node) => [node.name, node.reach]))
  const groups = new Map<string, StorageOnNode[]>()
  for (const row of readings.resources.value?.storages ?? []) {
    const id = storageId(row)
    const seen = {
      row,
      detail: detailOf(row, readings, now),
      reach: reach.get(row.node) ?? ('unknown' as const),
      isAsleep: readings.asleep.has(row.storage),
    }
    const group = groups.get(id)
    if (group) group.push(seen)
    else groups.set(id, [seen])
  }
  return [...groups]
    .map(([id, seen]) => storageState(id, seen, readings.growth.get(id)))
    .sort((a, b) => (a.id < b.id ? -1 : 1))
}

const detailOf = (row: StorageResource, { storage }: PollReadings, now: number) =>
  isFresh(storage, now)
    ? storage.value?.get(row.node)?.find((d) => d.storage === row.storage)
    : undefined

/** Above this fraction no forecast is shown. */
const FULL = 0.99

const storageState = (
  id: string,
  group: StorageOnNode[],
  growth: number | undefined,
): StorageState => {
  const preferred = group.reduce((a, b) => (rank(b) > rank(a) ? b : a))
  const { row } = preferred
  const { condition, why } = conditionOf(preferred)
  const use = preferred.reach === 'offline' ? undefined : useFor(preferred)
  return {
    id,
    storage: row.storage,
    nodes: group.map((s) => s.row.node).sort(),
    shared: row.shared,
    plugin: row.plugin,
    content: [...row.content].sort(),
    condition,
    why,
    use,
    // A full storage needs no forecast.
    fullInDays: use && use.used < use.total * FULL ? daysUntilFull(use, growth) : undefined,
  }
}

/** For a shared storage, the node on which it works decides. */
const rank = (s: StorageOnNode) => {
  const { condition } = conditionOf(s)
  return condition === 'available'
    ? 3
    : condition === 'inactive'
      ? 2
      : s.reach === 'unknown'
        ? 1
        : 0
}

const conditionOf = ({
  row,
  detail,
  reach,
  isAsleep,
}: StorageOnNode): Pick<StorageState, 'condition' | 'why'> => {
  if (reach === 'offline') return { condition: 'unknown', why: 'node lost' }
  if (reach !== 'online') return { condition: 'unknown', why: 'no answer' }
  if (detail && !detail.enabled) return { condition: 'inactive', why: 'disabled' }
  if (isAsleep) return { condition: 'unknown', why: 'asleep' }
  if (detail && !detail.active) return { condition: 'inactive', why: 'not active' }
  if (row.status === 'available' || detail?.active) return { condition: 'available' }
  return { condition: 'unknown', why: 'no report yet' }
}

/** An inactive storage reports 0 bytes, which is not its real use. */
const useFor = ({ row, detail }: StorageOnNode) =>
  detail?.active ? useOf(detail.used, usable(detail)) : useOf(row.disk, row.maxdisk)

/**
 * Bytes that guests and backups can fill. ext4 keeps 5 % of the disk for root, so a full one has used
 * only 94 % of its `total` (measured on PVE 9.2.11).
 */
const usable = ({ used, avail, total }: StorageRow) =>
  used === undefined || avail === undefined ? total : used + avail
