import * as z from 'zod'
import { age, dateTime } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { clean } from '../../base/log.ts'
import { nearest } from '../../base/suggest.ts'
import { stateOf, whyNot } from '../../proxmox/guest-actions.ts'
import type { Snapshot } from '../../proxmox/types.ts'
import {
  defineActionTool,
  type PreparedAction,
  type ReadBack,
  refusal,
  type ToolContext,
} from '../define-tool.ts'
import { readUntilExpected } from '../verify.ts'
import { backupsOf, describeBackups, describeDependants } from './impact.ts'
import { snapshotName } from './snapshot.ts'
import {
  type GuestTarget,
  guestTarget,
  isStarting,
  requireOperateRole,
  vmidInput,
} from './target.ts'

export const guestRollback = defineActionTool({
  name: 'guest_rollback',
  title: 'Roll a guest back to a snapshot',
  description:
    'Rolls the disks of a guest back to a snapshot. Everything written since then is lost. A running guest is stopped and started again. Requires approval by a person.',
  topic: 'guests',
  proof: 'the guest is based on that snapshot, and runs if it ran before',
  rules: {
    tier: {
      lowest: 'RED',
      highest: 'RED',
      reason: 'everything written since the snapshot is lost',
    },
    taint: 'if suspicious',
    approver: 'admin',
    destroysGuest: true,
    takesNodeDown: false,
    hiddenFromViewers: 'nothing',
    proposable: false,
    exemptions: [],
  },
  words: {
    action: 'Roll {label} back[ to {snapshot}]',
    button: 'Roll back',
    event: 'rollback of',
    tag: 'rolling back',
    noun: 'Rollback',
    doing: 'being rolled back',
  },
  tasks: ['vzrollback', 'qmrollback'],
  input: () => z.strictObject({ vmid: vmidInput, snapshot: snapshotName }),
  key: ({ vmid }) => keyOf('guest', vmid),
  async prepare(context, { vmid, snapshot: name }): Promise<PreparedAction> {
    requireOperateRole(context)
    const { proxmox, clock } = context
    const target = await guestTarget(context, vmid)
    const { ref, label, state, guest } = target
    const all = await proxmox.guests.snapshots(ref)
    const snapshot = all.find((s) => s.name === name)
    if (!snapshot) throw unknownSnapshot(label, name, all)
    const runs = state === 'running' || state === 'paused'
    const after = runs || snapshot.vmstate ? 'running' : 'stopped'
    const taken = takenAt(snapshot, clock.now())
    const backups = await backupsOf(context, ref)
    return {
      label,
      targets: target.targets,
      // Another snapshot under the same name invalidates the approval.
      fingerprint: [
        target.fingerprint,
        all.map((s) => [s.name, s.at]),
        backups.found[0]?.volid,
      ].join('|'),
      plan: {
        before: `${label} is ${state} on ${ref.node}; the snapshot ${name} was taken ${taken}.`,
        calls: [`POST /nodes/${ref.node}/${ref.kind}/${vmid}/snapshot/${name}/rollback`],
        expected: `${label} is back at the snapshot and ${after}.`,
        undo: 'none; take a snapshot of the current state first',
        goes: `Everything that ${label} has written since ${taken}${runs ? ', and the contents of its memory' : ''}`,
        stays: `The snapshot ${name} and the backups`,
        checked: checked(target, all, snapshot, [
          describeBackups(backups, clock.now()),
          describeDependants(context, keyOf('guest', vmid)),
        ]),
      },
      whyNot: snapshot.isIncomplete
        ? `The snapshot ${name} of ${label} is incomplete.`
        : whyNot('rollback', guest),
      run: ({ closing }) => proxmox.guests.rollback(ref, name, { start: runs, signal: closing }),
      readBack: (_since, retry) => readBack(context, { ...target, name, after }, retry),
    }
  },
})

const takenAt = ({ at }: Snapshot, now: number): string =>
  at === undefined
    ? 'at an unknown time'
    : `${dateTime(at * 1000, 'UTC')} UTC, ${age(at * 1000, now)} ago`

const checked = ({ label }: GuestTarget, all: Snapshot[], one: Snapshot, more: string[]) => {
  const newer = all.filter((s) => (s.at ?? 0) > (one.at ?? 0)).map((s) => clean(s.name))
  return [
    newer.length > 0
      ? `Newer snapshots of ${label}: ${newer.join(', ')}; on ZFS they prevent the rollback`
      : 'It is the newest snapshot',
    ...more,
  ]
}

type RollbackTarget = GuestTarget & { name: string; after: string }

const readBack = (
  context: ToolContext,
  target: RollbackTarget,
  retry: boolean,
): Promise<ReadBack> => {
  const { proxmox, clock, updateGuestStatus } = context
  const { ref, label, name, after } = target
  const isUnderWay = () => isStarting(context, target)
  return readUntilExpected({ clock, label, retry, isUnderWay }, async () => {
    const [config, status] = await Promise.all([
      proxmox.guests.config(ref),
      proxmox.guests.status(ref),
    ])
    const state = stateOf({ ...status, nodeOnline: true })
    const isOnSnapshot = config.all.parent === name
    updateGuestStatus({ vmid: ref.vmid, status: status.status, qmp: status.qmp })
    return {
      asExpected: isOnSnapshot && state === after,
      text: isOnSnapshot
        ? `${label} is back at the snapshot ${name} and is ${state}.`
        : `${label} is ${state} and is not based on the snapshot ${name}.`,
      data: { vmid: ref.vmid, snapshot: name, state },
    }
  })
}

const unknownSnapshot = (label: string, name: string, all: Snapshot[]) => {
  const names = all.map((s) => s.name)
  const similar = nearest(name, names)
  return refusal(
    'snapshot',
    'not-found',
    `${label} has no snapshot ${name}.`,
    similar
      ? `Did you mean ${clean(similar)}?`
      : names.length > 0
        ? `Snapshots: ${names.map(clean).join(', ').slice(0, 200)}.`
        : 'It has no snapshots.',
  )
}
