/** Deletes old backups of a guest one by one: the prune call of Proxmox would decide afresh. */
import * as z from 'zod'
import { minutes } from '../../base/clock.ts'
import { bytes, count } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { harmless } from '../../base/sanitize.ts'
import { isSameGuest } from '../../job-steps/settings.ts'
import type { RestoreTest } from '../../problems/history.ts'
import { path } from '../../proxmox/path.ts'
import { isUnfinished, isUsableBackup } from '../../proxmox/storage.ts'
import type { StorageContent } from '../../proxmox/types.ts'
import { readBackup, readSettings } from '../../restores/plan.ts'
import { testTarget } from '../../restores/test-job.ts'
import { defineActionTool, refusal } from '../define-tool.ts'
import { storageInput } from '../guests/backup.ts'
import { runInTurn } from '../guests/config-writer.ts'
import { guestTarget, requireOperateRole, vmidInput } from '../guests/target.ts'
import { clusterJobsOf } from '../start-job.ts'
import { LEAVES_GUEST_ALONE, outcomeOf } from './find-backups.ts'

/** The configuration of each is read, to tell whose it is. */
const MOST_DELETED = 30
const PERIODS = ['last', 'daily', 'weekly', 'monthly'] as const

/** What stays whatever the retention says, with the reason. `backups`: the newest first. */
export const spared = (
  backups: readonly StorageContent[],
  tests: readonly RestoreTest[],
): Map<string, string> => {
  const resultOf = (one: StorageContent) => outcomeOf(tests, one)
  const good = backups.filter((one) => isUsableBackup(one) && resultOf(one) !== 'failed')
  const reasons: [StorageContent | undefined, string][] = [
    ...backups
      .filter(isUnfinished)
      .map((one): [StorageContent, string] => [one, 'may still be written']),
    [good.find(({ verified }) => verified === 'ok'), 'the last verified one'],
    [good.find((one) => resultOf(one) === 'passed'), 'the last that passed a restore test'],
    [good[0], 'the last good one'],
  ]
  return new Map(reasons.flatMap(([one, why]) => (one ? [[one.volid, why]] : [])))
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
      keep: z.strictObject({ last: keep, daily: keep, weekly: keep, monthly: keep }).optional(),
    }),
  key: ({ vmid }) => keyOf('backup', vmid),
  async prepare(context, { vmid, storage, keep: wanted = {} }) {
    requireOperateRole(context)
    const { clusterJobs, site } = clusterJobsOf(context)
    const { nodes } = site.proxmox
    const { ref, label, guest } = await guestTarget(context, vmid)
    if (!guest.nodeOnline) throw refusal('state', 'conflict', `The node of ${label} is offline.`)
    const patient = { role: 'operate', timeout: minutes(2), vmid } as const
    const list = async () =>
      (await nodes.storageContent(ref.node, storage, 'backup', patient)).sort(
        (a, b) => (b.ctime ?? 0) - (a.ctime ?? 0),
      )
    const rule = PERIODS.flatMap((name) =>
      wanted[name] ? `keep-${name}=${wanted[name]}` : [],
    ).join(',')
    const backups = await list()
    const marks = await site.proxmox.get<{ volid: string; mark: string }[]>(
      path`/nodes/${ref.node}/storage/${storage}/prunebackups`,
      { vmid, type: ref.kind, 'prune-backups': rule || undefined },
      patient,
    )
    const marked = new Set(marks.filter(({ mark }) => mark === 'remove').map(({ volid }) => volid))
    const stays = spared(backups, clusterJobs.tests.of(site.id, vmid))
    const present = await readSettings(site, ref)
    const going: StorageContent[] = []
    for (const one of backups
      .filter(({ volid }) => marked.has(volid) && !stays.has(volid))
      .slice(-MOST_DELETED)) {
      const settings = await readBackup(site, ref.node, one.volid).catch(() => present)
      if (isSameGuest(settings, present)) going.push(one)
      else stays.set(one.volid, 'of another guest with this number')
    }
    const lineOf = (one: StorageContent): string => {
      const why = marked.has(one.volid) && stays.get(one.volid)
      return `${going.includes(one) ? '-' : ' '} ${harmless(one.volid, 200)}${why ? ` (stays: ${why})` : ''}`
    }
    const freed = bytes(going.reduce((sum, { size = 0 }) => sum + size, 0))
    const busy = clusterJobs.jobs.openOn(testTarget({ site: site.id, original: ref }))
    return {
      label,
      targets: [],
      fingerprint: going.map(({ volid }) => volid).join('|'),
      endsOnChange: true,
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
        (busy && `${busy.title} is still running.`) ??
        (going.length > 0
          ? undefined
          : `Nothing to delete: the retention keeps every backup of ${label} that may go.`),
      code: going.length > 0 || busy ? undefined : 'nothing-to-mend',
      run: (signals) =>
        runInTurn(
          going.map(({ volid }) => ({
            text: volid,
            run: ({ closing: signal }) => nodes.deleteVolume(ref.node, storage, volid, { signal }),
          })),
          signals,
        ),
      async readBack() {
        const left = await list()
        const kept = going.filter(({ volid }) => left.some((one) => one.volid === volid))
        return {
          asExpected: kept.length === 0,
          text: `${count(going.length - kept.length, 'backup')} of ${label} deleted, ${left.length} left on ${storage}.`,
        }
      },
    }
  },
})
