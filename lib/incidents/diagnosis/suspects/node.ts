/** Finds the update of a node, or the edit of its files, that a failure on it has followed. Pure. */

import { days, hours } from '../../../base/clock.ts'
import { keyOf } from '../../../base/keys.ts'
import { nameOf } from '../../../base/sanitize.ts'
import type { FileCopies } from '../../../cluster/changes/copies.ts'
import { canRevertFile } from '../../../cluster/changes/services/compare.ts'
import type { Change, PackageChange } from '../../../cluster/changes/types.ts'
import { isNewerKernel } from '../../../cluster/probes/commands/kernel.ts'
import type { GuestState } from '../../../cluster/state/types.ts'
import { findNotBefore, listDiagnoses, type Suspect } from '../record.ts'
import { findEditOfLine, listSuspectEdits } from './node-files.ts'
import { listStandingItems } from './reverted.ts'
import { type Timeline, UNPROVED_MS } from './settings.ts'
import type { FailingProblem } from './types.ts'
import { MOST_NAMED } from './words.ts'

/** Of the many packages of an update, these are known to run a guest, the node or its storages, and so can go back. */
const PACKAGES = {
  lxc: /^(?:lxc|pve-container|apparmor$)/,
  qemu: /^(?:pve-qemu|qemu-server|pve-edk2|swtpm$)/,
  node: /^(?:pve-|libpve-|proxmox-widget|corosync$|ifupdown2$|systemd$|zfsutils)/,
  storage: /^(?:libpve-storage|zfsutils|lvm2$|open-iscsi$|nfs-common$|cifs-utils$|ceph-common$)/,
}
/** Proxmox polls each storage, so an update shows within this time there. Any other package is named for as long. */
const SOON_MS = hours(1)
/** A bad kernel may take hours to freeze a VM or a network card. */
const SHOWS_MS = days(1)

/** `changes` are those of `node`, the newest first. `guest` is undefined for a failure of the node itself. */
type FailureLocation = {
  node: string
  guest: GuestState | undefined
  changes: readonly Change[]
  copies: Pick<FileCopies, 'has' | 'read'>
}

/** The program of an application has the same kind, but belongs to a service. */
export const isNewKernel = ({ kind, services }: Change): boolean =>
  kind === 'version' && !services?.length

const hasStep = (change: Change, { name, before, after }: PackageChange): boolean =>
  change.kind === 'packages' &&
  change.items.some((one) => one.name === name && one.before === before && one.after === after)

const findBegin = (
  problem: FailingProblem,
  { isFirstStart, goodStartAt, failedAt, workedAt }: Timeline,
): number => {
  const mayShowLate =
    !problem.failedStart && (!problem.outage || listDiagnoses(problem)[0]?.reason === 'vm-frozen')
  const begin = isFirstStart ? (goodStartAt ?? failedAt - UNPROVED_MS) : workedAt
  return mayShowLate ? Math.min(begin, failedAt - SHOWS_MS) : begin
}

export const lacksStorage = ({
  kind,
  failedStart,
}: Pick<FailingProblem, 'failedStart'> & { kind?: string }): boolean =>
  kind === 'storage.away' || /^storage-(?!full)/.test(failedStart?.code ?? '')

export const listNodeSuspects = (
  { node, guest, changes, copies }: FailureLocation,
  problem: FailingProblem,
  timeline: Timeline,
): Suspect[] => {
  const open = changes.filter(
    ({ earliest, latest }) =>
      latest > findBegin(problem, timeline) && earliest <= timeline.failedAt,
  )
  const suspect = (
    { id, kind, earliest, latest }: Change,
    name: string,
    what: Partial<Suspect>,
  ): Suspect => ({
    machine: keyOf('node', node),
    changes: [id],
    kind,
    at: latest,
    ...(kind === 'files' && findNotBefore({ earliest, latest })),
    evidence: timeline.isFirstStart ? 'first-start' : 'nearby',
    subject: `${name} on ${nameOf(node)}`,
    canRevert: kind === 'version',
    ...what,
  })
  const inquiry = { problem, vmid: guest?.vmid, timeline, beginsAt: findBegin(problem, timeline) }
  const suspects = listSuspectEdits(changes, inquiry).map(({ evidence, ...last }) => {
    const exact = findEditOfLine(changes, last.item, problem, copies)
    const { change, item } = exact ?? last
    const { path, how } = item
    const onNode: Suspect['onNode'] = { node, changes: [change.id], path }
    if (exact?.lines) onNode.lines = exact.lines
    return suspect(change, path, {
      how,
      evidence,
      onNode,
      faulty: exact?.faulty,
      canRevert: canRevertFile(item, copies),
    })
  })
  if (problem.files || problem.kind === 'task.failed') return suspects
  const isOfStorage = lacksStorage(problem)
  const boot = changes.find(isNewKernel)
  const { before = '', after = '' } = (boot?.items[0] as PackageChange | undefined) ?? {}
  if (boot && !isOfStorage && open.includes(boot) && isNewerKernel(after, before))
    suspects.push(suspect(boot, 'the kernel', { before, after }))
  // An application on the node does not run on the packages of Proxmox.
  if (!guest && problem.outage?.diagnoses.length) return suspects
  const runs = changes.filter((one) => one.kind === 'packages' && one.earliest <= timeline.failedAt)
  const updated = listStandingItems<PackageChange>(runs).filter(
    ({ change, item }) => open.includes(change) && item.before && item.before !== item.after,
  )
  const recent = updated.filter(({ change }) => change.latest > timeline.failedAt - SOON_MS)
  const blamed = (isOfStorage ? recent : updated).filter(({ item }) =>
    PACKAGES[isOfStorage ? 'storage' : (guest?.kind ?? 'node')].test(item.name),
  )
  const suspectUpdate = (item: PackageChange, what: Partial<Suspect>): Suspect => {
    const { name, before, after } = item
    // Jarvis installs the newer version again if the former one has not helped.
    const change = open.findLast((one) => hasStep(one, item))!
    const onNode = { node, changes: [change.id], packages: [name] }
    return suspect(change, name, { before, after, onNode, ...what })
  }
  // The services of Proxmox load their Perl modules only when they start.
  const isProved = isOfStorage || problem.proxmoxFaults?.some(({ cannotLoad }) => cannotLoad)
  for (const { item } of blamed)
    suspects.push(
      suspectUpdate(item, { canRevert: true, ...(isProved && { evidence: 'first-start' }) }),
    )
  // A service in a guest loads no package of its node.
  if (blamed.length > 0 || listDiagnoses(problem).length > 0) return suspects
  for (const { item } of recent.slice(0, MOST_NAMED))
    suspects.push(suspectUpdate(item, { evidence: 'nearby' }))
  return suspects
}
