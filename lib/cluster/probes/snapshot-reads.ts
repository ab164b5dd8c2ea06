/**
 * What the snapshot needs beside the poll: storage details, backups, permissions, votes and rates
 * of nodes.
 */
import { type Clock, hours, isWithin, minutes, seconds } from '../../base/clock.ts'
import { toAppError } from '../../base/errors.ts'
import type { ProxmoxSource } from '../poll/proxmox-source.ts'
import {
  failed,
  type NodeRates,
  type PollReadings,
  partlyFailed,
  succeeded,
} from '../poll/readings.ts'
import { held } from '../proxmox/rights.ts'
import type {
  Permissions,
  RrdSample,
  StorageContent,
  StorageResource,
  StorageRow,
} from '../proxmox/types.ts'
import {
  type ListingStore,
  listConfigured,
  type StorageOnNode,
} from '../state/disabled-storages.ts'
import { useOf } from '../state/nodes.ts'
import { coarseRate } from '../state/rounding.ts'
import { storageId } from '../state/storages.ts'
import type { Probe } from './scheduler.ts'

export type SnapshotReadsOptions = {
  source: ProxmoxSource
  clock: Pick<Clock, 'now'>
  poll: { storageSeconds: number; backupMinutes: number }
  readings: PollReadings
  /** Names of the nodes that are on. */
  online(): string[]
  /** Called after every read. */
  onRead(): void
  /** A node that is online has stopped answering. */
  onSilent?(node: string): void
  /** Whether its API is already known to be down. */
  isSilent?(node: string): boolean
  /** A number that grows whenever a task or an action may have changed backups. */
  backupChanges(): number
  listings: ListingStore
}

export const snapshotReads = (options: SnapshotReadsOptions): Probe[] => {
  const { poll, onRead } = options
  const { permissions, storage, backups, rates, votes, mayHaveChanged, isSampled } =
    createReaders(options)
  const shared = { needsApi: true, onRead }
  return [
    { name: 'permissions', every: minutes(10), read: permissions, ...shared },
    { name: 'storage', every: seconds(poll.storageSeconds), read: storage, ...shared },
    {
      name: 'backups',
      every: minutes(poll.backupMinutes),
      read: backups,
      sooner() {
        if (mayHaveChanged()) return 0
        return retryAfter(options) ?? (isSampled() ? undefined : minutes(1))
      },
      ...shared,
    },
    { name: 'rates', every: minutes(1), read: rates, waitsForPoll: true, ...shared },
    { name: 'votes', every: minutes(5), read: votes, ...shared },
  ]
}

/** The wait grows with the age of the failure, because a listing wakes disks. */
const retryAfter = ({ readings, clock }: SnapshotReadsOptions): number | undefined => {
  const { failure } = readings.backups
  return failure && Math.max(seconds(30), (clock.now() - failure.since) / 2)
}

/** The backup storages that their nodes cannot use, as a text to compare. */
const inactiveStorages = ({ storage }: PollReadings): string =>
  [...(storage.value ?? [])]
    .flatMap(([node, rows]) =>
      rows
        .filter(({ active, content }) => !active && content.includes('backup'))
        .map((row) => `${node}/${row.storage}`),
    )
    .sort()
    .join()

/** Longer than a day, so that the listing after a nightly backup is the only one. */
const LIST_ANYWAY_MS = hours(25)

const createReaders = (options: SnapshotReadsOptions) => {
  const { source, clock, readings, online, onSilent, isSilent, backupChanges } = options
  let backupRole: 'operate' | undefined
  /** By storage: when its backups were listed, and the signs of a change at that time. */
  const listed = new Map<string, { at: number; signs: string }>()
  /** Nodes whose next failure may be a new outage: they have answered, or may have been repaired since. */
  const watched = new Set<string>()
  let inactiveAtListing = ''
  let changesAtListing = 0
  let isSampled = true
  let listableAtListing = ''
  const listableStorages = (): string =>
    backupStorages(readings, online())
      .map(({ id }) => id)
      .join()

  /** A node that does not tell keeps the zone that it had. */
  const readTimeZones = async (): Promise<Map<string, string>> => {
    const zones = new Map(readings.backups.value?.timeZones)
    await Promise.all(
      online().map(async (node) => {
        const zone = await source.nodes.timeZone(node).catch(() => undefined)
        if (zone) zones.set(node, zone)
      }),
    )
    return zones
  }

  /** Proxmox tells the defaults of a node only together with one of its storages. */
  const readExcludedPaths = async (): Promise<Map<string, string[]>> => {
    const paths = new Map(readings.backups.value?.excludedPaths)
    const storages = readings.resources.value?.storages ?? []
    await Promise.all(
      online().map(async (node) => {
        const row = storages.find((one) => one.node === node && one.content.includes('backup'))
        const found =
          row && (await source.nodes.backupDefaults(node, row.storage).catch(() => undefined))
        if (found) paths.set(node, found.excluded ? [found.excluded] : [])
      }),
    )
    return paths
  }

  return {
    isSampled: (): boolean => isSampled,

    /** Since the last listing of backups began. */
    mayHaveChanged: (): boolean =>
      backupChanges() !== changesAtListing ||
      inactiveStorages(readings) !== inactiveAtListing ||
      // A server that is on for half an hour a night must be listed in that time.
      listableStorages() !== listableAtListing,

    async permissions() {
      const own = await source.permissions()
      const differs = JSON.stringify(own) !== JSON.stringify(readings.permissions)
      if (differs || readings.permissionsSince === 0) readings.permissionsSince = clock.now()
      readings.permissions = own
      // After a time-out the last known permissions stay: it says nothing about them.
      const operator = maySeeBackups(own)
        ? undefined
        : await source.permissions('operate').catch((error: unknown) => {
            if (/^(?:timeout|unreachable|failed)$/.test(toAppError(error).kind)) throw error
          })
      backupRole = operator && maySeeBackups(operator) ? 'operate' : undefined
      readings.backupPermissions = backupRole ? operator! : own
    },

    async storage() {
      const rows = new Map<string, StorageRow[]>()
      let failure: unknown
      await Promise.all(
        online().map(async (node) => {
          try {
            rows.set(node, await source.nodes.storages(node))
            watched.add(node)
          } catch (error) {
            if (watched.delete(node)) onSilent?.(node)
            if (isSilent?.(node)) watched.add(node)
            failure ??= error
          }
        }),
      )
      const now = clock.now()
      if (failure === undefined) readings.storage = succeeded(readings.storage, rows, now)
      else if (rows.size === 0) readings.storage = failed(readings.storage, failure, now)
      else readings.storage = partlyFailed(readings.storage, rows, failure, now)
    },

    async backups() {
      inactiveAtListing = inactiveStorages(readings)
      changesAtListing = backupChanges()
      listableAtListing = listableStorages()
      const began = clock.now()
      const files = new Map(readings.backups.value?.files ?? options.listings.load())
      const listedAt = new Map(readings.backups.value?.listedAt)
      let failure: unknown
      let read = 0
      const archives: (StorageContent & { node: string })[] = []
      let unlisted: string[] | undefined = []
      // Proxmox gives a backup server this long (pve-storage, PBSPlugin.pm).
      const patient = { timeout: minutes(2), ...(backupRole && { role: backupRole }) }
      for (const { id, node, storage, disk } of backupStorages(readings, online()))
        try {
          // A listing opens files and so wakes disks. pvestatd has the usage without that.
          const signs = JSON.stringify([disk, backupChanges(), readings.backupPermissions])
          const last = files.has(id) ? listed.get(id) : undefined
          if (last?.signs !== signs || !isWithin(last.at, LIST_ANYWAY_MS, clock.now())) {
            listed.delete(id)
            files.set(id, await source.nodes.storageContent(node, storage, 'backup', patient))
            listed.set(id, { at: clock.now(), signs })
          }
          listedAt.set(id, began)
          read += 1
          for (const row of files.get(id)!) archives.push({ ...row, node })
        } catch (error) {
          failure ??= error
          unlisted.push(id)
        }
      const guests = readings.resources.value?.guests
      const vmids = guests && new Set(guests.map(({ vmid }) => vmid))
      const [jobs, uncovered, configs] = await Promise.all([
        source.cluster.backupJobs(),
        source.cluster.notBackedUp(),
        // The shared probe may be ten minutes old, and so miss that a storage was just disabled.
        source.health.cluster.storageConfigs(),
      ]).catch((error: unknown) => {
        failure ??= error
        unlisted = undefined
        return [readings.backups.value?.jobs, readings.backups.value?.uncovered, undefined] as const
      })
      const [timeZones, excludedPaths] = await Promise.all([readTimeZones(), readExcludedPaths()])
      const nodes = readings.resources.value?.nodes.map(({ node }) => node)
      const configured = configs && nodes && listConfigured(configs, nodes)
      if (configured) removeDeleted(files, configured, readings)
      const disabled =
        configured?.filter(({ isDisabled }) => isDisabled) ?? readings.backups.value?.disabled
      isSampled = (await readings.owners?.readSamples(archives, backupRole ?? 'audit')) ?? true
      readings.owners?.keep([...files.values()].flat())
      const now = clock.now()
      const value = { files, listedAt, disabled, jobs, timeZones, excludedPaths, uncovered, vmids }
      if (failure === undefined) readings.backups = succeeded(readings.backups, value, now)
      else if (read === 0) readings.backups = failed(readings.backups, failure, now)
      else {
        const reading = partlyFailed(readings.backups, value, failure, now)
        reading.failure.storages = unlisted
        readings.backups = reading
      }
      if (configured) options.listings.save(value)
    },

    /**
     * Votes rarely change, but a QDevice may lose its connection. Not every token may read them. Without them each node counts as one
     * vote.
     */
    async votes() {
      const [votes, device] = await Promise.allSettled([
        source.cluster.votes(),
        source.cluster.quorumDevice(),
      ])
      if (device.status === 'fulfilled') readings.quorumDevice = device.value
      if (votes.status === 'rejected') throw votes.reason
      readings.votes = votes.value.size > 0 ? votes.value : undefined
    },

    async rates() {
      await Promise.all(
        online().map(async (node) => {
          const rates = ratesIn(await source.nodes.rrd(node, 'hour').catch(() => []))
          if (rates) readings.nodeRates.set(node, { ...rates, at: clock.now() })
        }),
      )
    },
  }
}

/** Rows that may lack values at the end, because the current minute is not complete. */
const OPEN_ROWS = 3

/** The newest sample; undefined if pvestatd writes none any more. */
const ratesIn = (samples: RrdSample[]): Omit<NodeRates, 'at'> | undefined => {
  const last = samples.slice(-OPEN_ROWS).findLast((s) => s.netin !== undefined)
  if (last?.netin === undefined || last.netout === undefined) return undefined
  return {
    in: coarseRate(last.netin),
    out: coarseRate(last.netout),
    ioWait: last.iowait,
    swap: useOf(last.swapused, last.swaptotal),
    zfsCache: last.arcsize,
  }
}

const maySeeBackups = (own: Permissions) => held(own, '/vms', 'VM.Backup') !== 'no'

/** Storages that hold backups and are available; a shared one is read through one node. */
const backupStorages = ({ resources, asleep }: PollReadings, online: string[]) => {
  const storages = new Map<string, StorageResource & { id: string }>()
  for (const row of resources.value?.storages ?? []) {
    if (!row.content.includes('backup') || row.status !== 'available' || asleep.has(row.storage))
      continue
    const id = storageId(row)
    if (online.includes(row.node) && !storages.has(id)) storages.set(id, { ...row, id })
  }
  return [...storages.values()]
}

/** Removes lists of deleted storages; keeps those of disabled ones and of offline nodes. */
const removeDeleted = (
  files: Map<string, StorageContent[]>,
  configured: readonly StorageOnNode[],
  { resources }: PollReadings,
): void => {
  const present = new Set(resources.value?.storages.map(storageId))
  for (const { id } of configured) present.add(id)
  for (const id of files.keys()) if (!present.has(id)) files.delete(id)
}
