/** Calls for storages as seen by one node, their content, and container templates. */

import {
  commas,
  filled,
  flag,
  number,
  type ProxmoxRow,
  present,
  row,
  rows,
  sorted,
  text,
} from './decode.ts'
import { path } from './path.ts'
import type { ProveWritable } from './quorum/writable-cluster.ts'
import type { CallOptions, Calls } from './request.ts'
import { samples } from './samples.ts'
import type { StartWrite } from './tasks/start-task.ts'
import type {
  RrdSample,
  StorageContent,
  StorageRow,
  Timeframe,
  Write,
  WriteOptions,
} from './types.ts'

/** A template that can be downloaded. */
export type Appliance = {
  template: string
  os: string
  version: string
  headline: string
  section: string
}
/** The cluster-wide configuration of a storage. */
export type StorageConfig = {
  storage: string
  type: string
  content: string[]
  shared: boolean
  disabled: boolean
  /** Empty: all nodes. */
  nodes: string[]
  /** The path of a directory storage, and whether it has `is_mountpoint`. */
  folder?: string | undefined
  needsMount?: boolean | undefined
  /** Of an LVM thin storage: `pve/data`. */
  thinPool?: string | undefined
  /** Of a ZFS storage: `rpool/data`. */
  dataset?: string | undefined
  /** Address or name of the server of a network storage. */
  server?: string | undefined
  /** Of a storage on a backup server. */
  datastore?: string | undefined
  /** Of the certificate of that server. */
  fingerprint?: string | undefined
  /** ZFS reserves no room for the disks of a VM. */
  isSparse?: boolean | undefined
  retention?: Retention | undefined
  /** For each guest; -1 is no limit. */
  mostProtected?: number | undefined
}
/** In the order in which Proxmox applies them. */
export const PERIODS = ['last', 'hourly', 'daily', 'weekly', 'monthly', 'yearly'] as const
/** How many backups are kept for each period. Empty: all. */
export type Retention = Partial<Record<(typeof PERIODS)[number], number>>
/** What applies to a backup without options. `excluded`: paths in containers, separated by commas. */
export type BackupDefaults = { retention: Retention; excluded: string | undefined }
export type ContentKind = 'backup' | 'images' | 'iso' | 'rootdir' | 'snippets' | 'vztmpl'

export type Storages = {
  /**
   * A hanging network storage blocks this call and a worker of the node, so set a time limit. With
   * `content`, Proxmox touches only the storages for that content.
   */
  storages(node: string, options?: CallOptions & { content?: string }): Promise<StorageRow[]>
  storageStatus(node: string, storage: string, options?: CallOptions): Promise<StorageRow>
  storageContent(
    node: string,
    storage: string,
    content?: ContentKind,
    /** With `vmid`, a backup server lists one group instead of its whole namespace. */
    options?: CallOptions & { vmid?: number },
  ): Promise<StorageContent[]>
  backupDefaults(node: string, storage: string, options?: CallOptions): Promise<BackupDefaults>
  /** `used` and `total` in bytes. The node must be on. */
  storageRrd(
    node: string,
    storage: string,
    timeframe: Timeframe,
    options?: CallOptions,
  ): Promise<RrdSample[]>
  /** Downloaded container templates. */
  templates(node: string, storage: string, options?: CallOptions): Promise<StorageContent[]>
  /** Container templates that can be downloaded. */
  aplinfo(node: string, options?: CallOptions): Promise<Appliance[]>
  downloadTemplate(
    node: string,
    storage: string,
    template: string,
    options?: WriteOptions,
  ): Promise<Write>
  /** Protected backups are not deleted. The permission to create backups includes deleting them. */
  deleteVolume(node: string, storage: string, volid: string, options?: WriteOptions): Promise<Write>
  /** Sets the notes and the protection of a backup. */
  describeVolume(
    node: string,
    storage: string,
    volid: string,
    what: { notes?: string | undefined; protected?: boolean | undefined },
    options?: WriteOptions,
  ): Promise<Write>
}

export const createStorages = (
  { read }: Calls,
  write: StartWrite,
  proveWritable: ProveWritable,
): Storages => {
  const storageContent: Storages['storageContent'] = async (node, storage, content, options) =>
    contentRows(
      await read(
        path`/nodes/${node}/storage/${storage}/content`,
        { content, vmid: options?.vmid },
        options,
      ),
    )
  return {
    storages: async (node, options) =>
      storageRows(await read(path`/nodes/${node}/storage`, { content: options?.content }, options)),
    async storageStatus(node, storage, options) {
      const data = await read(path`/nodes/${node}/storage/${storage}/status`, {}, options)
      return storageRow({ ...row(data), storage })!
    },
    storageContent,
    async backupDefaults(node, storage, options) {
      const r = row(await read(path`/nodes/${node}/vzdump/defaults`, { storage }, options))
      return { retention: retentionIn(r['prune-backups']), excluded: filled(r['exclude-path']) }
    },
    storageRrd: async (node, storage, timeframe, options) =>
      samples(
        await read(
          path`/nodes/${node}/storage/${storage}/rrddata`,
          { timeframe, cf: 'AVERAGE' },
          options,
        ),
      ),
    templates: (node, storage, options) => storageContent(node, storage, 'vztmpl', options),
    aplinfo: async (node, options) =>
      appliances(await read(path`/nodes/${node}/aplinfo`, {}, options)),
    downloadTemplate: (node, storage, template, options) =>
      write(
        'POST',
        path`/nodes/${node}/aplinfo`,
        { storage, template },
        { role: 'environments', ...options },
      ),
    async deleteVolume(node, storage, volid, options) {
      await proveWritable(node)
      const volume = path`/nodes/${node}/storage/${storage}/content/${volid}`
      return write('DELETE', volume, {}, options)
    },
    describeVolume: (node, storage, volid, what, options) =>
      write('PUT', path`/nodes/${node}/storage/${storage}/content/${volid}`, what, options),
  }
}

export const storageRows = (data: unknown): StorageRow[] =>
  sorted(present(rows(data).map(storageRow)), (s) => s.storage)

/** An inactive storage is listed with zeros, which are not real values. */
const storageRow = (r: ProxmoxRow): StorageRow | undefined => {
  const storage = filled(r.storage)
  if (!storage) return undefined
  const active = flag(r.active)
  const figure = (v: unknown) => (active ? number(v) : undefined)
  return {
    storage,
    type: text(r.type) ?? '',
    content: commas(r.content),
    active,
    enabled: r.enabled === undefined || flag(r.enabled),
    shared: flag(r.shared),
    used: figure(r.used),
    avail: figure(r.avail),
    total: figure(r.total),
  }
}

export const contentRows = (data: unknown): StorageContent[] =>
  sorted(
    rows(data).flatMap((r) => {
      const volid = filled(r.volid)
      if (!volid) return []
      return [
        {
          volid,
          content: text(r.content) ?? '',
          format: filled(r.format),
          size: number(r.size),
          used: number(r.used),
          ctime: number(r.ctime),
          vmid: number(r.vmid),
          notes: filled(r.notes),
          protected: flag(r.protected),
          verified: verified(row(r.verification).state),
        },
      ]
    }),
    (c) => c.volid,
  )

/** A backup server lists a running or aborted upload with the size 1 (pve-storage, PBSPlugin.pm). */
export const isUnfinished = ({ format, size }: StorageContent): boolean =>
  format?.startsWith('pbs-') === true && size === 1

/** Complete, and not known to be corrupt. */
export const isUsableBackup = (backup: StorageContent): boolean =>
  !isUnfinished(backup) && backup.verified !== 'failed'

/** Ends the notes of the backup that Jarvis makes of a guest before it restores over it. */
export const SAVED_STATE_NOTE = 'before a restore by Jarvis'

/** It holds the state that a restore has replaced, which is usually a broken one. */
export const isSavedState = ({ notes }: Pick<StorageContent, 'notes'>): boolean =>
  notes?.includes(SAVED_STATE_NOTE) === true

const verified = (state: unknown): StorageContent['verified'] =>
  state === 'ok' || state === 'failed' ? state : undefined

/** `/storage`: only the name is guaranteed by the schema (PVE 9.2.3). */
export const storageConfigs = (data: unknown): StorageConfig[] =>
  sorted(
    rows(data).map((r) => ({
      storage: text(r.storage) ?? '',
      type: text(r.type) ?? '',
      content: commas(r.content),
      shared: flag(r.shared),
      disabled: flag(r.disable),
      nodes: commas(r.nodes),
      folder: r.type === 'dir' ? filled(r.path) : undefined,
      needsMount: !/^(?:0|no|off|false)$/i.test(String(r.is_mountpoint ?? 0)),
      thinPool: r.type === 'lvmthin' ? `${text(r.vgname)}/${text(r.thinpool)}` : undefined,
      dataset: r.type === 'zfspool' ? filled(r.pool) : undefined,
      server: filled(r.server),
      datastore: filled(r.datastore),
      fingerprint: filled(r.fingerprint),
      isSparse: flag(r.sparse),
      retention: retentionIn(r['prune-backups']),
      mostProtected: number(r['max-protected-backups']),
    })),
    (s) => s.storage,
  )

/** `keep-last=3,keep-daily=7`, which cannot be combined with `keep-all=1`. */
const retentionIn = (value: unknown): Retention => {
  const pairs = [...(text(value) ?? '').matchAll(/keep-(?!all)(\w+)=([1-9]\d*)/g)]
  return Object.fromEntries(pairs.map(([, period, keep]) => [period, Number(keep)]))
}

export const storageOf = (volid: string): string => volid.split(':')[0]!

const appliances = (data: unknown): Appliance[] =>
  sorted(
    rows(data).map((r) => ({
      template: text(r.template) ?? '',
      os: text(r.os) ?? '',
      version: text(r.version) ?? '',
      headline: text(r.headline) ?? '',
      section: text(r.section) ?? '',
    })),
    (a) => a.template,
  )

/** In the notes of such a backup. */
export const FOR_REHEARSAL = 'for the rehearsal of an update by Jarvis'
export const BEFORE_UPDATE = 'before an update by Jarvis'
