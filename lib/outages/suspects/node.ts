/** Finds the update of a node, or the edit of its files, that a failure on it has followed. Pure. */
import { days } from '../../base/clock.ts'
import { keyOf } from '../../base/keys.ts'
import { nameOf } from '../../base/sanitize.ts'
import type { Change } from '../../changes/types.ts'
import { isNewerKernel } from '../../cluster/probes/commands/kernel.ts'
import type { GuestState } from '../../cluster/state/types.ts'
import { listDiagnoses, type Suspect } from '../record.ts'
import { type Timeline, UNPROVED_MS } from './settings.ts'
import type { Failure } from './types.ts'

/** Of the many packages of an update, these can stop a guest or the node. */
const PACKAGES = {
  lxc: /^(?:lxc|pve-container|apparmor$)/,
  qemu: /^(?:pve-qemu|qemu-server|pve-edk2|swtpm$)/,
  node: /^(?:pve-|libpve-|corosync$|ifupdown2$|systemd$|zfsutils)/,
}
/** A bad kernel may take hours to freeze a VM or a network card. */
const SHOWS_MS = days(1)

/** `changes` are those of `node`, the newest first. `guest` is undefined for a failure of the node itself. */
type Place = { node: string; guest: GuestState | undefined; changes: readonly Change[] }

const findBegin = (
  problem: Failure,
  { isFirstStart, goodStartAt, failedAt, workedAt }: Timeline,
): number => {
  const mayShowLate =
    !problem.failedStart && (!problem.outage || listDiagnoses(problem)[0]?.reason === 'vm-frozen')
  const begin = isFirstStart ? (goodStartAt ?? failedAt - UNPROVED_MS) : workedAt
  return mayShowLate ? Math.min(begin, failedAt - SHOWS_MS) : begin
}

export const listNodeSuspects = (
  { node, guest, changes }: Place,
  problem: Failure,
  timeline: Timeline,
): Suspect[] => {
  const open = changes.filter(
    ({ earliest, latest }) =>
      latest > findBegin(problem, timeline) && earliest <= timeline.failedAt,
  )
  const suspect = (
    { id, kind, latest }: Change,
    name: string,
    what: Partial<Suspect>,
  ): Suspect => ({
    machine: keyOf('node', node),
    changes: [id],
    kind,
    at: latest,
    evidence: timeline.isFirstStart ? 'first-start' : 'nearby',
    subject: `${name} on ${nameOf(node)}`,
    canRevert: kind === 'version',
    ...what,
  })
  const suspects: Suspect[] = []
  const boot = changes.find((change) => change.kind === 'version')
  const { before = '', after = '' } = boot?.items[0] ?? {}
  if (boot && open.includes(boot) && isNewerKernel(after, before))
    suspects.push(suspect(boot, 'the kernel', { before, after }))
  for (const change of open) {
    if (change.kind === 'files')
      for (const { path, how } of change.items) suspects.push(suspect(change, path, { how }))
    if (change.kind === 'packages')
      for (const item of change.items)
        if (
          item.before &&
          item.before !== item.after &&
          PACKAGES[guest?.kind ?? 'node'].test(item.name)
        )
          suspects.push(suspect(change, item.name, { before: item.before, after: item.after }))
  }
  return suspects
}
