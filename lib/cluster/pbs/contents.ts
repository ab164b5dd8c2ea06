/**
 * Lists the groups of a datastore, and the snapshots only of those that have changed: the server
 * opens the manifest of each snapshot, and has no paging.
 */
import { type Clock, hours, isWithin, minutes, seconds } from '../../base/clock.ts'
import { nameOf } from '../../base/sanitize.ts'
import { filled, number, type ProxmoxRow, row, rows, sorted, text } from '../proxmox/decode.ts'
import { type ProxmoxParams, path } from '../proxmox/path.ts'
import type { Pbs } from './client.ts'
import { msOf } from './jobs.ts'
import type { Task } from './tasks.ts'
import type { BackupGroup, Contents, Snapshots } from './types.ts'

const LISTING_MS = seconds(60)
/** Groups that are left wait for the next poll. */
const BUDGET_MS = seconds(30)

const CHANGES_GROUPS = /^(backup|prune|sync|delete|move)/
const GROUP_OF_TASK = /[:/](vm|ct|host)\/([^/]+)(?:\/[0-9A-F]{8})?$/

const summaryOf = (listed: ProxmoxRow[]): Snapshots => {
  // One without a size is unfinished or unreadable.
  const complete = listed
    .filter((r) => number(r.size) !== undefined)
    .map((r): NonNullable<Snapshots['newest']> => {
      const { state } = row(r.verification)
      const verification = state === 'ok' || state === 'failed' ? state : 'none'
      return { at: msOf(r['backup-time']) ?? 0, verification }
    })
    .sort((a, b) => b.at - a.at)
  return {
    complete: complete.length,
    verified: complete.filter(({ verification }) => verification === 'ok').length,
    failed: complete.filter(({ verification }) => verification === 'failed').map(({ at }) => at),
    newest: complete[0],
  }
}

type Entry = { group: BackupGroup; signature: string; listedAt: number | undefined }
type Options = { pbs: Pbs; store: string; clock: Clock; sleeps: boolean }

export const createContentsReader = ({ pbs, store, clock, sleeps }: Options) => {
  let entries = new Map<string, Entry>()
  let namespaces: string[] = []
  let at: number | undefined
  let isDue = true
  let usedWhenListed: number | undefined

  const list = async (what: string, params: ProxmoxParams = {}): Promise<ProxmoxRow[]> =>
    rows(await pbs.call('GET', path`/admin/datastore/${store}/${what}`, params, LISTING_MS))

  const listGroups = async (): Promise<void> => {
    const names = (await list('namespace')).map((r) => text(r.ns) ?? '')
    const found = new Map<string, Entry>()
    for (const namespace of names)
      for (const r of await list('groups', { ns: namespace || undefined })) {
        const [type, id] = [nameOf(filled(r['backup-type'])), nameOf(filled(r['backup-id']), 256)]
        const key = `${namespace}:${type}/${id}`
        const count = number(r['backup-count']) ?? 0
        // The end of a first upload changes only `files`.
        const signature = [count, r['last-backup'], [r.files].flat().sort()].join()
        const before = entries.get(key)
        found.set(key, {
          group: { namespace, type, id, count, snapshots: before?.group.snapshots },
          signature,
          listedAt: before?.signature === signature ? before.listedAt : undefined,
        })
      }
    entries = found
    namespaces = names
    at = clock.now()
    isDue = false
  }

  const listSnapshots = async (entry: Entry): Promise<void> => {
    const { namespace, type, id } = entry.group
    const params = { ns: namespace || undefined, 'backup-type': type, 'backup-id': id }
    entry.group = { ...entry.group, snapshots: summaryOf(await list('snapshots', params)) }
    entry.listedAt = clock.now()
  }

  return {
    /** A verification changes nothing that the list of groups shows, so its task has to tell. */
    noteTask({ type, object }: Task): void {
      if (!object.split(/[:/]/).includes(store)) return
      if (CHANGES_GROUPS.test(type)) isDue = true
      if (!type.startsWith('verif')) return
      const [, kind, id] = GROUP_OF_TASK.exec(object) ?? []
      for (const entry of entries.values())
        if (!kind || (entry.group.type === kind && entry.group.id === id))
          entry.listedAt = undefined
    },
    /**
     * Deleting a snapshot starts no task, but frees its index files. While `used` (bytes) stands still,
     * the disks may sleep, and a listing would wake them.
     */
    async read(seesTasks: boolean, used: number): Promise<void> {
      const started = clock.now()
      const mayRest = seesTasks && (sleeps || used === usedWhenListed)
      if (isDue || !isWithin(at ?? 0, mayRest ? hours(24) : minutes(10), started)) {
        await listGroups()
        usedWhenListed = used
      }
      const snapshotsMs = seesTasks ? hours(24) : hours(1)
      const until = clock.monotonic() + BUDGET_MS
      for (const entry of entries.values()) {
        if (clock.monotonic() > until) return
        if (isWithin(entry.listedAt ?? 0, snapshotsMs, clock.now())) continue
        await listSnapshots(entry).catch((error) => {
          // The group may be gone.
          isDue = true
          throw error
        })
      }
    },
    contents: (): Contents | undefined =>
      at === undefined
        ? undefined
        : {
            at,
            namespaces,
            groups: sorted(
              [...entries.values()].map(({ group }) => group),
              (group) => group.namespace,
              (group) => Number(group.id) || Number.MAX_SAFE_INTEGER,
              (group) => group.id,
            ),
          },
  }
}
