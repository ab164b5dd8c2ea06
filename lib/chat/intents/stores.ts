/** Answers questions about storages and backups. */

import { age, bytes, count } from '../../base/format.ts'
import { guestRef, refIn } from '../../base/sites.ts'
import type {
  ClusterSnapshot,
  GuestState,
  NodeState,
  StorageState,
} from '../../cluster/state/types.ts'
import {
  formatShare,
  formatUsage,
  type IntentContext,
  joinNames,
  plainText,
  withAge,
} from './saying.ts'

const withStorageAge = ({ parts, now }: ClusterSnapshot, says: string) =>
  withAge(parts.storages, now, says)

/** Adds the node, because every node can have a storage with this name. */
const labelOf = (s: StorageState) =>
  s.shared
    ? plainText(refIn(s.site, s.storage))
    : `${plainText(s.storage)} on ${joinNames(s.nodes.map(plainText))}`

const unavailable = (s: StorageState) =>
  s.condition === 'inactive'
    ? 'is not active, so its use is not known'
    : `cannot be seen${s.why ? ` (${plainText(s.why)})` : ''}`

const hasUsage = (s: StorageState) => s.condition === 'available' && s.use !== undefined

const describeUsage = (s: StorageState): string =>
  hasUsage(s) ? `${labelOf(s)}: ${formatUsage(s.use)}` : `${labelOf(s)} ${unavailable(s)}`

/** Undefined if the node has no such storage. */
export const storageUsage = (
  { snapshot }: IntentContext,
  stores: StorageState[],
  node?: NodeState,
): string | undefined => {
  const some = node ? stores.filter((s) => s.nodes.includes(node.name)) : stores
  return some.length > 0
    ? withStorageAge(snapshot, `${some.map(describeUsage).join('. ')}.`)
    : undefined
}

export const allStorageUsage = ({ snapshot }: IntentContext): string => {
  const words = snapshot.storages.map((s) =>
    hasUsage(s)
      ? `${labelOf(s)} ${formatShare(s.use)} (${bytes(s.use!.total - s.use!.used)} free)`
      : `${labelOf(s)} ${unavailable(s)}`,
  )
  return withStorageAge(
    snapshot,
    words.length > 0 ? `In use: ${joinNames(words)}.` : 'I see no storage.',
  )
}

export const storageState = ({ snapshot }: IntentContext, stores: StorageState[]): string =>
  withStorageAge(
    snapshot,
    `${stores.map((s) => (s.condition === 'available' ? `${labelOf(s)} is available` : `${labelOf(s)} ${unavailable(s)}`)).join('. ')}.`,
  )

/** Rounded down to whole days. */
const forecast = (s: StorageState): string =>
  s.fullInDays === undefined
    ? ''
    : `, full in ${Math.max(0, Math.floor(s.fullInDays))}\u2009d at this pace`

export const storageForecast = ({ snapshot }: IntentContext, stores: StorageState[]): string =>
  withStorageAge(
    snapshot,
    `${stores
      .map((s) =>
        hasUsage(s)
          ? `${labelOf(s)} is at ${formatShare(s.use)}${forecast(s) || '; when it will be full is not known: it is steady, or too little was seen'}`
          : `${labelOf(s)} ${unavailable(s)}`,
      )
      .join('. ')}.`,
  )

/** The same limits as on the panels. */
const NEARLY_FULL = 0.85
const SOON_DAYS = 14
export const nearlyFull = ({ storages }: ClusterSnapshot): StorageState[] =>
  storages.filter(
    (s) =>
      hasUsage(s) &&
      (s.use!.used / s.use!.total >= NEARLY_FULL ||
        (s.fullInDays !== undefined && s.fullInDays <= SOON_DAYS)),
  )
export const describeNearlyFull = (s: StorageState) =>
  `${labelOf(s)} at ${formatShare(s.use)}${forecast(s).replace(/^, (.*)$/, ' ($1)')}`

export const fullestStorage = ({ snapshot }: IntentContext): string => {
  const share = ({ use }: StorageState) => use!.used / use!.total
  const [first] = snapshot.storages.filter(hasUsage).sort((a, b) => share(b) - share(a))
  const unseen = snapshot.storages.filter((s) => !hasUsage(s)).length
  return withStorageAge(
    snapshot,
    first
      ? `${describeUsage(first)}.${unseen > 0 ? ` Of ${count(unseen, 'store')} it is not known.` : ''}`
      : 'That is not known of any storage.',
  )
}

/** The storages that hold backups and nothing else. Undefined if there are none. */
export const backupStorageUsage = (world: IntentContext): string | undefined => {
  const some = world.snapshot.storages.filter((s) => s.content.join() === 'backup')
  return some.length > 0 ? storageUsage(world, some) : undefined
}

export const storagesNearlyFull = ({ snapshot }: IntentContext): string => {
  const some = nearlyFull(snapshot)
  const unseen = snapshot.storages.filter((s) => !hasUsage(s)).length
  const says =
    some.length > 0
      ? `Nearly full: ${joinNames(some.map(describeNearlyFull))}.`
      : 'No store is nearly full.'
  return withStorageAge(
    snapshot,
    `${says}${unseen > 0 ? ` Of ${count(unseen, 'store')} it is not known.` : ''}`,
  )
}

/** "Never" is certain only if every storage could be read. */
export const isBackupListComplete = ({ parts: { backups } }: ClusterSnapshot) =>
  backups.failure === undefined

const withBackupAge = ({ parts, now }: ClusterSnapshot, says: string) =>
  withAge(parts.backups, now, says)

export const guestBackup = ({ snapshot }: IntentContext, guest: GuestState): string => {
  const backup = snapshot.backups.find((b) => guestRef(b) === guestRef(guest))
  const name = `${guestRef(guest)} ${plainText(guest.name)}`
  if (!backup) return withBackupAge(snapshot, `The backups of ${name} are not known.`)
  const job = backup.uncovered ? ' It is in no backup job.' : ''
  if (backup.last)
    return withBackupAge(
      snapshot,
      `${name} was last backed up ${age(backup.last.at, snapshot.now)} ago, on ${plainText(backup.last.storage)}.${job}`,
    )
  const words = isBackupListComplete(snapshot)
    ? 'has never been backed up'
    : 'has no backup that I can find'
  return withBackupAge(snapshot, `${name} ${words}.${job}`)
}

export const guestsBackup = ({ snapshot }: IntentContext): string => {
  const words = snapshot.backups.map(({ site, vmid, name, last }) => {
    const when = last
      ? `${age(last.at, snapshot.now)} ago`
      : isBackupListComplete(snapshot)
        ? 'never'
        : 'none found'
    return `${refIn(site, vmid)} ${plainText(name)} ${when}`
  })
  return withBackupAge(
    snapshot,
    words.length > 0 ? `Last backups: ${joinNames(words)}.` : 'I see no guest to back up.',
  )
}

export const withoutBackup = ({ snapshot }: IntentContext, kind?: GuestState['kind']): string => {
  const kinds = new Map(snapshot.guests.map((g) => [g.vmid, g.kind]))
  const none = snapshot.backups.filter((b) => !b.last && (!kind || kinds.get(b.vmid) === kind))
  const names = joinNames(none.map((b) => `${b.vmid} ${plainText(b.name)}`))
  const found = isBackupListComplete(snapshot) ? 'has' : 'as far as I can see has'
  return withBackupAge(
    snapshot,
    none.length > 0
      ? `Without any backup: ${names}.`
      : `${kind ? (kind === 'qemu' ? 'Every VM' : 'Every container') : 'Every guest'} ${found} a backup.`,
  )
}
