/** Finds the edits of a node's own files that fit a failure. An edit that cannot cause it is never named. Pure. */
import { hours, minutes } from '../../../base/clock.ts'
import type { FileCopies } from '../../../cluster/changes/copies.ts'
import { type Area, findArea, findGuestOf } from '../../../cluster/changes/node-files.ts'
import { compareVersions, liesAt } from '../../../cluster/changes/passages/passages.ts'
import type { Change, FaultyFile, FileChange } from '../../../cluster/changes/types.ts'
import type { Suspect } from '../record.ts'
import { type ChangedItem, listStandingItems } from './reverted.ts'
import { isStartExplained, mayBeCutOff, type Timeline, UNPROVED_MS } from './settings.ts'
import type { FailingProblem } from './types.ts'

/** These areas are the likely cause, by the kind of the problem, the code of its error, or its failed unit. */
const LIKELY: [fault: RegExp, areas: Area[]][] = [
  [/^(?:bridge\.no-port|bridge-missing|networking\.service)$/, ['network']],
  [/^mount\.failed$/, ['mounts']],
  [/^(?:storage\.away|storage-(?!full).*|volume-missing)$/, ['storage']],
  [/^no-dns$/, ['dns']],
  [/^ssh\.service$/, ['ssh']],
  [/^(?:pve|proxmox)-firewall\.service$/, ['firewall']],
  [/^systemd-modules-load\.service$/, ['boot']],
]

const POSSIBLE: Record<string, Area[]> = {
  'node.lost': ['network', 'next-network', 'firewall', 'mounts', 'boot'],
  'node.api': ['name', 'firewall', 'storage'],
  'node.silent': ['storage'],
  'bridge.no-port': ['next-network', 'boot'],
  'network.hangs': ['network', 'boot'],
}

/** An edit of the network waits for its ifreload, while the firewall reads its files by itself. */
const CUTS_OFF_MS: Partial<Record<Area, number>> = { network: hours(1), firewall: minutes(1) }

/** `beginsAt`: no edit before this time (ms) is a suspect for its time alone. */
type Inquiry = {
  problem: FailingProblem
  vmid: number | undefined
  timeline: Timeline
  beginsAt: number
}

const weigh = (
  { earliest, latest }: Change,
  path: string,
  inquiry: Inquiry,
): Suspect['evidence'] | undefined => {
  const { problem, vmid, timeline, beginsAt } = inquiry
  const { kind, cause, detail, failedStart, files } = problem
  if (files) return files.includes(path) ? 'named' : undefined
  const area = findArea(path)
  if (!area || (findGuestOf(path) ?? vmid) !== vmid || earliest > timeline.failedAt)
    return undefined
  const cutsOffMs = mayBeCutOff(problem) ? CUTS_OFF_MS[area] : undefined
  if (cutsOffMs && latest > timeline.workedAt - cutsOffMs) return 'first-start'
  const faults = [kind, cause, detail, failedStart?.code]
  const isLikely = LIKELY.some(
    ([fault, areas]) => areas.includes(area) && faults.some((one) => fault.test(one ?? '')),
  )
  // Proxmox uses storage.cfg at once, so a storage that worked after its edit has cleared it.
  if (latest <= (kind === 'storage.away' ? timeline.workedAt : beginsAt)) return undefined
  if (isLikely) return 'first-start'
  const mayLackDevice = failedStart && !isStartExplained(problem) && area === 'boot'
  return mayLackDevice || POSSIBLE[kind]?.includes(area) ? 'nearby' : undefined
}

type Edit = ChangedItem<FileChange>

/** Lists the last edit of each file that still stands. After its revert, the edit before it takes its place. */
const listLastEdits = (changes: readonly Change[]): Edit[] =>
  listStandingItems<FileChange>(changes.filter(({ kind }) => kind === 'files')).filter(
    (one, _, all) => one === all.find(({ item }) => item.path === one.item.path),
  )

export const listSuspectEdits = (
  changes: readonly Change[],
  inquiry: Inquiry,
): (Edit & Pick<Suspect, 'evidence'>)[] =>
  listLastEdits(changes).flatMap(({ change, item }) => {
    const evidence = weigh(change, item.path, inquiry)
    return evidence ? { change, item, evidence } : []
  })

/** Finds the save that has brought the faulty line. With `lines`, the other edits since then can stay. */
export const findEditOfLine = (
  changes: readonly Change[],
  { path, after }: FileChange,
  { files, faultyLine: line }: Pick<FailingProblem, 'files' | 'faultyLine'>,
  copies: Pick<FileCopies, 'read'>,
): (Edit & { faulty: FaultyFile; lines: number[] | undefined }) | undefined => {
  if (!line || path !== files?.[0] || !after?.id) return undefined
  const present = copies.read(after.id)
  for (const change of changes) {
    const item = change.kind === 'files' && change.items.find((one) => one.path === path)
    const former = item && copies.read(item.before?.id)
    if (!former || !present) continue
    const { passages } = compareVersions(former, present)
    if (!passages.some((one) => liesAt(one, line))) continue
    const lines = passages.length > 1 ? [line] : undefined
    return { change, item, faulty: { path, version: after.id, line }, lines }
  }
  return undefined
}

/** No token may write the raw lines of a container, so they go back through its file on the node. */
export const findRawEdit = (
  changes: readonly Change[],
  vmid: number,
  { goodStartAt, failedAt }: Timeline,
): Edit | undefined =>
  listLastEdits(changes).find(
    ({ change, item: { path } }) =>
      findArea(path) === 'raw-lines' &&
      findGuestOf(path) === vmid &&
      change.latest > (goodStartAt ?? failedAt - UNPROVED_MS),
  )
