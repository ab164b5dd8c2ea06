/** Names and sentences about a backup server that problems, tools and pages share. */
import { age, bytes, count, percent } from '../../base/format.ts'

export const jobKinds = ['gc', 'verify', 'sync', 'prune'] as const

type Job = { kind: (typeof jobKinds)[number]; id: string }
type Group = { namespace: string; type: string; id: string }
type Run = { at: number; result: string; text: string }

/** `garbage collection of main`, `verify job daily` */
export const jobName = ({ kind, id }: Job): string =>
  kind === 'gc' ? `garbage collection of ${id}` : `${kind} job ${id}`

/** `pve1/ct/120` */
export const groupName = ({ namespace, type, id }: Group): string =>
  [...(namespace ? [namespace] : []), type, id].join('/')

export const lastRunText = (job: { isRunning: boolean; last?: Run | undefined }, now: number) => {
  const { isRunning, last } = job
  if (isRunning || !last) return isRunning ? 'running' : 'never run'
  return `${last.result === 'failed' ? `failed: ${last.text.replace(/\.$/, '')}` : last.text}, ${age(last.at, now)} ago`
}

export const useText = ({ used, total }: { used: number; total: number }): string =>
  `${bytes(used)} of ${bytes(total)} (${percent(used / total)})`

type Counted = { count: number; snapshots?: { verified: number; failed: number[] } | undefined }

/** `unlisted`: groups whose verification is not known yet. */
export const totalsOf = (groups: readonly Counted[]) => {
  const sum = (of: (group: Counted) => number) => groups.reduce((n, group) => n + of(group), 0)
  return {
    groups: groups.length,
    snapshots: sum((group) => group.count),
    verified: sum((group) => group.snapshots?.verified ?? 0),
    failed: sum((group) => group.snapshots?.failed.length ?? 0),
    unlisted: sum((group) => Number(!group.snapshots)),
  }
}

export const contentsText = (contents: { groups: readonly Counted[] } | undefined): string => {
  if (!contents) return 'contents unknown'
  const { groups, snapshots, verified, failed, unlisted } = totalsOf(contents.groups)
  const left = unlisted > 0 ? `; ${count(unlisted, 'group')} not read yet` : ''
  return `${count(snapshots, 'snapshot')} in ${count(groups, 'group')}, ${verified} verified, ${failed} failed${left}`
}
