import * as z from 'zod'
import { keyOf } from '../../base/keys.ts'
import { harmless } from '../../base/sanitize.ts'
import { whyNot } from '../../cluster/proxmox/guest-actions.ts'
import type { Snapshot } from '../../cluster/proxmox/types.ts'
import { findLastGood } from '../../incidents/repairs/least-loss.ts'
import { UPDATE_SNAPSHOT } from '../../jobs/steps/destroy.ts'
import { guestKey } from '../../jobs/steps/holds.ts'
import { readZfs } from '../../jobs/steps/zfs.ts'
import { obstacleIn, snapshotsNamed } from '../../jobs/steps/zfs-losses.ts'
import { isOpen } from '../../jobs/updates/probation/store.ts'
import { CLEAN_STATE } from '../../workspaces/environments/build/find-container.ts'
import { defineActionTool, type PreparedAction, type ToolContext } from '../define-tool.ts'
import { ADMIN_CHANGE } from '../presets.ts'
import { readUntilExpected } from '../verify.ts'
import { takenAt } from './rollback.ts'
import { describeIncomplete, snapshotName } from './snapshot.ts'
import { type GuestTarget, guestTarget, requireOperateRole, vmidInput } from './target.ts'

/** A running job needs no entry here, because the executor keeps every action away from its guest. */
const explainNeed = (
  { clusterJobs, site, problems }: ToolContext,
  { ref: { vmid }, label }: GuestTarget,
  name: string,
  all: readonly Snapshot[],
): string | undefined => {
  const subject = `The snapshot ${name} of ${label}`
  if (name === CLEAN_STATE) return `${subject} is the clean state to which an environment is reset.`
  if (clusterJobs?.probations.of(site, vmid).some((one) => one.snapshot === name && isOpen(one)))
    return `${subject} is the way back from an update on probation. To delete it, end the probation on the page Updates.`

  const failed = clusterJobs?.jobs
    .needingAttention()
    .filter((job) => clusterJobs.jobs.objectsOf(job).includes(guestKey(site, vmid)))
    .find(({ left }) => left?.followUp?.args.snapshot === name || UPDATE_SNAPSHOT.test(name))
  if (failed)
    return `${subject} may be the way back from job ${failed.id}, which did not end well. Finish or dismiss that job first.`

  const reverts = clusterJobs?.probations.of(site, vmid).filter((one) => one.isRevert) ?? []
  const whole = all
    .filter((one) => !one.isIncomplete && !reverts.some(({ snapshot }) => snapshot === one.name))
    .sort((a, b) => (a.at ?? 0) - (b.at ?? 0))
  const failure = problems()
    .filter(({ object }) => object === keyOf('guest', vmid))
    .find((one) => whole.findLast(({ at }) => at && at * 1000 <= findLastGood(one))?.name === name)
  return (
    failure &&
    `${subject} is the last one from before incident ${failure.incident}, whose repair may need it. It can be deleted when that incident has ended.`
  )
}

export const guestSnapshotDelete = defineActionTool({
  name: 'guest_snapshot_delete',
  title: 'Delete a snapshot of a guest',
  description: 'Deletes a snapshot for good. Needs approval.',
  topic: 'guests',
  proof: 'the guest no longer lists the snapshot',
  rules: {
    tier: { lowest: 'RED', highest: 'RED', reason: 'a deleted snapshot cannot be brought back' },
    taint: 'if suspicious',
    ...ADMIN_CHANGE,
  },
  words: {
    action: 'Delete the snapshot[ {snapshot}] of {label}',
    button: 'Delete the snapshot',
    event: 'deletion of a snapshot of',
    tag: 'deleting a snapshot',
    noun: 'Deletion of a snapshot',
    doing: 'having a snapshot deleted',
  },
  tasks: ['vzdelsnapshot', 'qmdelsnapshot'],
  input: () => z.strictObject({ vmid: vmidInput, snapshot: snapshotName }),
  key: ({ vmid }) => keyOf('guest', vmid),
  async prepare(context, { vmid, snapshot: name }): Promise<PreparedAction> {
    requireOperateRole(context)
    const { proxmox, clock } = context
    const target = await guestTarget(context, vmid)
    const { ref, label, guest } = target
    const all = await proxmox.guests.snapshots(ref)
    const snapshot = all.find((one) => one.name === name)
    const findObstacle = async (): Promise<string | undefined> => {
      // A missing snapshot throws no error, so that its deletion can be proven after a restart of Jarvis.
      if (!snapshot) return `${label} has no snapshot ${name}.`
      const why = whyNot('deleteSnapshot', guest) ?? explainNeed(context, target, name, all)
      if (why) return why
      // If ZFS refuses, Proxmox leaves the guest locked (PVE/AbstractConfig.pm, `snapshot_delete`).
      const settings = (await proxmox.guests.snapshotConfig(ref, name)).all
      return obstacleIn(snapshotsNamed(await readZfs(context, ref.node, settings), name))?.message
    }
    const taken = takenAt(snapshot ?? {}, clock.now())
    const description = harmless(snapshot?.description, 200).trim()
    return {
      label,
      targets: target.targets,
      // Another snapshot under the same name invalidates the approval.
      fingerprint: [target.fingerprint, name, snapshot?.at, description].join('|'),
      plan: {
        before: `The snapshot ${name} of ${label} was taken ${taken}.`,
        summary: `Jarvis deletes this snapshot${description ? ` (“${description}”)` : ''}, and the guest keeps its present state.`,
        calls: [`DELETE /nodes/${ref.node}/${ref.kind}/${vmid}/snapshot/${name}`],
        expected: `${label} no longer has the snapshot ${name}.`,
        undo: 'none',
        permanent: 'This cannot be undone',
        goes: `${label} can no longer be rolled back to ${name}, which was taken ${taken}`,
        stays: 'The present state of the guest, its other snapshots and its backups',
      },
      whyNot: await findObstacle(),
      run: ({ closing }) => proxmox.guests.deleteSnapshot(ref, name, { signal: closing }),
      readBack: (_since, retry) =>
        readUntilExpected({ clock, label, retry }, async () => {
          const left = (await proxmox.guests.snapshots(ref)).find((one) => one.name === name)
          if (left?.isIncomplete)
            return { asExpected: false, text: await describeIncomplete(context, target, name) }
          return {
            asExpected: !left,
            text: `${label} ${left ? 'still' : 'no longer'} has the snapshot ${name}.`,
            data: { vmid, snapshot: name },
          }
        }),
    }
  },
})
