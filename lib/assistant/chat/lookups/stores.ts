/** Answers questions about storages. */

import { reasonWords } from '../../../base/display-names.ts'
import { bytes, count } from '../../../base/format.ts'
import { keyOf } from '../../../base/keys.ts'
import { refIn } from '../../../base/sites.ts'
import { paths } from '../../../base/urls.ts'
import type { ClusterSnapshot, StorageState } from '../../../cluster/state/types.ts'
import type { Asked, Lookup } from './lookup.ts'
import { formatShare, formatUsage, joinNames, plainText, withAge } from './saying.ts'

const withStorageAge = ({ parts, now }: ClusterSnapshot, says: string) =>
  withAge(parts.storages, now, says)

/** Adds the node, because every node can have a storage with this name. */
export const storeLabel = (s: StorageState): string =>
  s.shared
    ? plainText(refIn(s.site, s.storage))
    : `${plainText(s.storage)} on ${joinNames(s.nodes.map(plainText))}`

const unavailable = (s: StorageState) =>
  s.condition === 'inactive'
    ? 'is not active, so its use is not known'
    : `cannot be seen${s.why ? ` (${plainText(reasonWords(s.why))})` : ''}`

const hasUsage = (s: StorageState) => s.condition === 'available' && s.use !== undefined

const describeUsage = (s: StorageState): string =>
  hasUsage(s) ? `${storeLabel(s)}: ${formatUsage(s.use)}` : `${storeLabel(s)} ${unavailable(s)}`

/** Rounded down to whole days. */
const forecast = (s: StorageState): string =>
  s.fullInDays === undefined
    ? ''
    : `, full in ${Math.max(0, Math.floor(s.fullInDays))}\u2009d at this pace`

export const describeStores = (stores: StorageState[]): string =>
  stores
    .map(
      (s) =>
        `${hasUsage(s) ? `${storeLabel(s)} is available: ${formatUsage(s.use)}` : describeUsage(s)}.`,
    )
    .join(' ')

const usageOf = ({ snapshot }: Asked, stores: StorageState[]): string =>
  withStorageAge(snapshot, stores.map((s) => `${describeUsage(s)}${forecast(s)}.`).join(' '))

const shareOf = ({ use }: StorageState): number => use!.used / use!.total
const freeOf = ({ use }: StorageState): number => use!.total - use!.used

const isNearlyFull = ({ thresholds }: Asked, s: StorageState): boolean => {
  const { storageWarn, fullInDays } = thresholds(keyOf('storage', s.id))
  return shareOf(s) >= storageWarn || (s.fullInDays !== undefined && s.fullInDays <= fullInDays)
}

const usageOfAll = (asked: Asked, stores: StorageState[]): string => {
  const known = stores.filter(hasUsage)
  const unseen = stores.length - known.length
  const but = unseen > 0 ? ` Of ${count(unseen, 'storage')} it is not known.` : ''
  if (asked.has('most', 'least')) {
    const by = asked.says('free room') ? freeOf : shareOf
    const first = known.sort((a, b) => by(b) - by(a)).at(asked.has('least') ? -1 : 0)
    return first ? `${describeUsage(first)}.${but}` : 'That is not known of any storage.'
  }
  if (asked.says('nearly almost running_out running_low low filling')) {
    const some = known
      .filter((s) => isNearlyFull(asked, s))
      .map((s) => `${storeLabel(s)} at ${formatShare(s.use)}${forecast(s)}`)
    return `${some.length > 0 ? `Nearly full: ${joinNames(some)}.` : 'No storage is nearly full.'}${but}`
  }
  const words = stores.map((s) =>
    hasUsage(s)
      ? `${storeLabel(s)} ${formatShare(s.use)} (${bytes(freeOf(s))} free)`
      : `${storeLabel(s)} ${unavailable(s)}`,
  )
  return words.length > 0 ? `In use: ${joinNames(words)}.` : 'I see no storage.'
}

const forecastOf = ({ snapshot }: Asked, stores: StorageState[]): string => {
  const steady = '; when it will be full is not known: it is steady, or too little was seen'
  const said = stores.map((s) =>
    hasUsage(s)
      ? `${storeLabel(s)} is at ${formatShare(s.use)}${forecast(s) || steady}.`
      : `${describeUsage(s)}.`,
  )
  return withStorageAge(snapshot, said.join(' ') || 'No storage is filling up.')
}

const typesOf = ({ snapshot }: Asked, stores: StorageState[]): string => {
  const said = stores.map(
    (s) =>
      `${storeLabel(s)}: ${plainText(s.plugin)}, ${s.shared ? 'shared' : 'not shared'}, for ${joinNames(s.content.map(plainText))}.`,
  )
  return withStorageAge(snapshot, said.join(' '))
}

export const BACKUP_STORAGE =
  'backup_storage backup_share backup_disk backup_drive backup_space backup_target backup_volume for_backup'

/** Those that hold nothing but backups, if there are any. */
export const findBackupStorages = ({ snapshot }: Asked): StorageState[] => {
  const some = snapshot.storages.filter(({ content }) => content.includes('backup'))
  const only = some.filter(({ content }) => content.length === 1)
  return only.length > 0 ? only : some
}

export const storeLookups: Lookup[] = [
  {
    title: 'Storage',
    covers: ['storage_status'],
    leadsWith: ['guest.filesystem', 'storage.full'],
    words: `storage datastore capacity df ${BACKUP_STORAGE}`,
    weak: `space disk disk_space disk_usage full fullest free usage room there_room filling running_out
      running_low size big pool volume nas mounted`,
    beside: 'status ok up down disks drive nearly almost low',
    page: paths.nodesAt('storage'),
    store: usageOf,
    node(asked, n) {
      const own = asked.snapshot.storages.filter(({ nodes }) => nodes.includes(n.name))
      const root =
        n.reach === 'online' && n.root
          ? `${plainText(n.name)}: root disk ${formatUsage(n.root)}. `
          : ''
      return withStorageAge(asked.snapshot, root + usageOfAll(asked, own))
    },
    all(asked) {
      const { storages } = asked.snapshot
      if (asked.has('guest', 'vm', 'ct') && asked.has('most', 'least')) return undefined
      if (!asked.says(BACKUP_STORAGE))
        return withStorageAge(asked.snapshot, usageOfAll(asked, storages))
      const some = findBackupStorages(asked)
      return some.length > 0 ? usageOf(asked, some) : undefined
    },
  },
  {
    title: 'Storage forecast',
    words: 'forecast fill_up be_full until_full till_full',
    weak: 'until till run_out',
    beside: `storage space disk full how_long when ${BACKUP_STORAGE}`,
    page: paths.nodesAt('storage'),
    store: forecastOf,
    all: (asked) =>
      forecastOf(
        asked,
        asked.snapshot.storages.filter((s) => s.fullInDays !== undefined),
      ),
  },
  {
    title: 'Storage type',
    words: 'shared nfs smb cifs',
    weak: 'type kind',
    beside: 'storage',
    page: paths.nodesAt('storage'),
    store: typesOf,
    all: (asked) =>
      asked.says('storage shared nfs smb cifs')
        ? typesOf(asked, asked.snapshot.storages)
        : undefined,
  },
]
