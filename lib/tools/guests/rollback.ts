import * as z from 'zod'
import { age, dateTime, someOf } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { clean } from '../../base/log.ts'
import { nearest } from '../../base/suggest.ts'
import { warnOfDataElsewhere } from '../../cluster/changes/data/inspect.ts'
import { stateOf, whyNot } from '../../cluster/proxmox/guest-actions.ts'
import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import { requireSuccess } from '../../cluster/proxmox/tasks/own-tasks.ts'
import type { Snapshot, TaskRow, WriteOutcome } from '../../cluster/proxmox/types.ts'
import { deleteZfsSnapshots, UPDATE_SNAPSHOT } from '../../jobs/steps/destroy.ts'
import { taskType } from '../../jobs/steps/power.ts'
import { listWantedContainers, startContainers } from '../../jobs/steps/start-containers.ts'
import { readZfs, type Zfs, type ZfsSnapshot } from '../../jobs/steps/zfs.ts'
import {
  describeForeign,
  describeUnseen,
  foreignIn,
  isOnZfs,
  mayBeOfCopy,
  newerAreInTheWay,
  newerThan,
  whyNoRollback,
  zfsFingerprint,
} from '../../jobs/steps/zfs-losses.ts'
import { finishOnZfs } from '../../jobs/steps/zfs-rollback.ts'
import { describePackage } from '../../jobs/updates/packages.ts'
import type { Probation } from '../../jobs/updates/probation/store.ts'
import {
  defineActionTool,
  type PreparedAction,
  type ReadBack,
  refusal,
  type ToolContext,
} from '../define-tool.ts'
import { DESTROYS_GUEST } from '../presets.ts'
import { clusterJobsOf, startsJob } from '../start-job.ts'
import { readUntilExpected } from '../verify.ts'
import { backupsOf, describeBackups, FEW_READ } from './impact.ts'
import { backUpInput, offerBackUp, planSave, withBackup, withoutBackup } from './rollback-backup.ts'
import { describeServiceLosses } from './rollback-services.ts'
import { compareWithSnapshot } from './rollback-settings.ts'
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
    'Rolls the disks and settings of a guest back to a snapshot. Later writes stay only in a backup. A running guest restarts. Needs approval.',
  topic: 'guests',
  proof: 'its rollback has ended well, and the guest runs if it ran before',
  rules: {
    tier: {
      lowest: 'RED',
      highest: 'RED',
      reason: 'everything written since the snapshot is lost',
    },
    taint: 'if suspicious',
    ...DESTROYS_GUEST,
  },
  joinsRepair: true,
  words: {
    action: 'Roll {label} back[ to {snapshot}]',
    button: 'Roll back',
    event: 'rollback of',
    tag: 'rolling back',
    noun: 'Rollback',
    doing: 'being rolled back',
  },
  tasks: ['vzrollback', 'qmrollback'],
  input: () =>
    z.strictObject({
      vmid: vmidInput,
      snapshot: snapshotName,
      backUp: backUpInput(),
    }),
  key: ({ vmid }) => keyOf('guest', vmid),
  async prepare(
    context,
    { vmid, snapshot: name, backUp = true },
    onBehalfOf,
  ): Promise<PreparedAction> {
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
    const [backups, config, earlier, configThen, save] = await Promise.all([
      backupsOf(context, ref, FEW_READ),
      proxmox.guests.config(ref),
      lastRollback(context, ref),
      proxmox.guests.snapshotConfig(ref, name),
      backUp ? planSave(context, target) : undefined,
    ])
    const settings = compareWithSnapshot(config, configThen)
    const zfs = await readZfs(context, ref.node, config.all)
    // Read after ZFS, so that a snapshot which the owner has just taken in Proxmox does not pass for a foreign one.
    const listed = (await proxmox.guests.snapshots(ref)).map((s) => s.name)
    const foreign = foreignIn(newerThan(zfs, name), listed)
    const newer = all.filter((s) => (s.at ?? 0) > (snapshot.at ?? 0)).map((s) => clean(s.name))
    const update = context.clusterJobs?.probations
      .of(context.site, vmid)
      .find((one) => one.snapshot === name && !one.isRolledBack)
    const site = context.clusterJobs?.siteOf(context.site)
    const containers = site && runs ? listWantedContainers(site, vmid, update?.worked.services) : []
    // A script counts as working before it runs, so rows that have been rewritten since may be its own doing.
    const hasServed = !!update?.hasWorked && !update.isScript
    const elsewhere =
      site && update
        ? await warnOfDataElsewhere(site, ref, (snapshot.at ?? 0) * 1000, hasServed)
        : []
    /** What was seen of those containers after the rollback. */
    let started = ''
    const packages = update?.packages ?? []
    const what = (update?.isScript && 'script') || (update?.isRevert ? 'revert' : 'update')
    // ZFS goes back only to its newest snapshot, so the snapshots of later updates have to go.
    const ofLaterUpdates =
      update && isOnZfs(zfs) ? newer.filter((one) => UPDATE_SNAPSHOT.test(one)) : []
    const isStaying = (one: string): boolean => !ofLaterUpdates.includes(one)
    const obstacle =
      zfs.whyUnseen && newer.some(isStaying)
        ? newerAreInTheWay(newer.filter(isStaying))
        : whyNoRollback(zfs, name, listed.filter(isStaying))
    const listings = [...settings.listings]
    if (packages.length > 0)
      listings.push({ title: `The ${what}`, lines: packages.map(describePackage), isDetail: true })
    const isSaved = save !== undefined && !('whyNot' in save)
    const effect = `It ${isSaved ? 'then ' : ''}gets the disks and settings of the snapshot.`
    const prepared: PreparedAction = {
      label,
      targets: target.targets,
      // Another snapshot under the same name invalidates the approval.
      fingerprint: [
        target.fingerprint,
        all.map((s) => [s.name, s.at]),
        backups.found[0]?.volid,
        zfsFingerprint(zfs, foreign),
        JSON.stringify(settings.changes),
      ].join('|'),
      plan: {
        before: `${label} is ${state} on ${ref.node}; the snapshot ${name} was taken ${taken}.`,
        calls: [
          ...(foreign.length > 0 ? [`ssh ${ref.node} zfs destroy, for each newer snapshot`] : []),
          `POST /nodes/${ref.node}/${ref.kind}/${vmid}/snapshot/${name}/rollback`,
        ],
        expected: `${label} is back at the snapshot and ${after}.`,
        title: update && `Roll back the ${what} of ${label}`,
        summary: (update && describeUndone(update)) ?? effect,
        listings,
        warnings: [...elsewhere, ...settings.warnings],
        option: offerBackUp(backUp),
        // On ZFS, a newer snapshot would prevent the rollback.
        undo: `none; ${isOnZfs(zfs) ? 'back it up' : 'take a snapshot of the current state'} first`,
        goes: [
          isSaved
            ? `Only the new backup will hold what ${label} has written since ${taken}`
            : `${label} loses all that it has written since ${taken}${runs ? ', and the contents of its memory' : ''}`,
          ...(site ? describeServiceLosses(site, vmid, update?.oldImages?.members) : []),
          ...(runs
            ? [
                `It is ${isSaved ? 'shut down' : 'switched off'}, and then ${snapshot.vmstate ? 'resumed from the snapshot' : 'booted'}`,
              ]
            : []),
          ...ofLaterUpdates.map((one) => `The snapshot ${one} of a later update is deleted`),
          ...describeNewer(zfs, foreign),
        ].join('. '),
        stays: `The snapshot ${name} and the backups`,
        namesBackups: true,
        checked: [describeOrder(label, newer, zfs, foreign), describeBackups(backups, clock.now())],
      },
      whyNot: snapshot.isIncomplete
        ? `The snapshot ${name} of ${label} is incomplete.`
        : (whyNot('rollback', guest) ?? obstacle?.message),
      async run(signals) {
        const { stopped, closing } = signals
        for (const one of ofLaterUpdates) {
          stopped.throwIfAborted()
          const write = await proxmox.guests.deleteSnapshot(ref, one, { signal: closing })
          requireSuccess(await write.outcome)
        }
        if (context.ssh)
          await deleteZfsSnapshots(context.ssh, ref.node, foreign, () => stopped.throwIfAborted())
        const begin = () => proxmox.guests.rollback(ref, name, { start: runs, signal: closing })
        const first = await begin()
        const guest = { label, ref, coversZfs: true }
        const rollback = { guest, name, runs, settings: config.all, first, begin }
        const finish = async (): Promise<WriteOutcome> => {
          const outcome = await (zfs.volumes.length === 0
            ? first.outcome
            : workOn(context, ref, () =>
                finishOnZfs(clusterJobsOf(context).site, rollback, signals),
              ))
          if (outcome.result === 'failed' || !site) return outcome
          const signal = AbortSignal.any([stopped, closing])
          const { text, isDown } = await startContainers(site, signal, ref, containers).catch(
            () => ({ text: 'Jarvis has not checked its containers.', isDown: false }),
          )
          if (isDown) return { result: 'warnings', upid: outcome.upid, text }
          started = text
          return outcome
        }
        return { ...first, outcome: finish() }
      },
      async readBack(since, retry) {
        const back = await readBack(context, { ...target, name, after, earlier, since }, retry)
        return { ...back, text: `${back.text} ${started}`.trim() }
      },
    }
    if (!save) return prepared
    if ('whyNot' in save) return withoutBackup(prepared, save.whyNot)
    const wasRunning = after === 'running'
    const input = {
      ...save.input,
      label,
      ref,
      snapshot: name,
      wasRunning,
      containers,
      ofLaterUpdates,
    }
    const job = startsJob(context, 'rollback', input, onBehalfOf)
    return withBackup({ ...prepared, ...job, whyNot: prepared.whyNot ?? job.whyNot }, save)
  },
})

const describeUndone = ({ packages, isRevert }: Probation): string | undefined => {
  if (packages.length === 0) return undefined
  if (!isRevert)
    return `This undoes the update of ${someOf(packages.map(({ name }) => clean(name)))}.`
  const versions = packages.map(({ name, from = '' }) => clean(`${name} ${from}`).trim())
  return `This brings back ${someOf(versions)}, which did not work.`
}

/** Between two attempts, no task of Proxmox shows that the guest is off and locked on purpose. */
const workOn = (
  context: ToolContext,
  { vmid }: GuestRef,
  attempts: () => Promise<WriteOutcome>,
): Promise<WriteOutcome> => {
  const action = Symbol('rollback')
  const work = context.clusterJobs?.work
  work?.begin(action, context.site, vmid)
  return attempts().finally(() => work?.end(action))
}

export const takenAt = ({ at }: Pick<Snapshot, 'at'>, now: number): string =>
  at === undefined
    ? 'at an unknown time'
    : `${dateTime(at * 1000, 'UTC')} UTC, ${age(at * 1000, now)} ago`

const describeNewer = ({ volumes }: Zfs, foreign: readonly ZfsSnapshot[]): string[] => {
  if (volumes.length === 0) return []
  if (foreign.length === 0) return ['ZFS snapshots that other tools take until then are deleted']
  const deleted = `ZFS must first delete every newer snapshot: ${describeForeign(foreign, 'UTC')}, and any that are taken until then`
  return mayBeOfCopy(foreign)
    ? [deleted, 'A replication that builds on them may have to begin anew']
    : [deleted]
}

const describeOrder = (
  label: string,
  newer: string[],
  zfs: Zfs,
  foreign: readonly ZfsSnapshot[],
): string => {
  if (newer.length > 0) return `Newer snapshots of ${label}: ${newer.join(', ')}`
  if (zfs.whyUnseen)
    return `${describeUnseen(zfs.whyUnseen)}, and a newer one prevents the rollback`
  return foreign.length > 0
    ? 'It is the newest snapshot that Proxmox lists'
    : 'It is the newest snapshot'
}

const lastRollback = async (
  { proxmox }: ToolContext,
  ref: GuestRef,
): Promise<TaskRow | undefined> => {
  const sought = { source: 'all', vmid: ref.vmid, type: taskType(ref, 'rollback') } as const
  return (await proxmox.nodes.tasks(ref.node, sought)).sort((a, b) => b.starttime - a.starttime)[0]
}

/** `earlier`: the last rollback when the action was prepared, which after a restart of Jarvis is its own. */
type RollbackTarget = GuestTarget & {
  name: string
  after: string
  earlier: TaskRow | undefined
  since: number
}

/** Proxmox names a snapshot as the parent from the moment of its creation, so only the task proves a rollback. */
const hasRolledBack = (task: TaskRow | undefined, { earlier, since }: RollbackTarget): boolean =>
  task !== undefined &&
  /^(?:OK$|WARNINGS)/.test(task.status ?? '') &&
  (task.upid !== earlier?.upid || task.starttime >= Math.floor(since / 1000))

const readBack = (
  context: ToolContext,
  target: RollbackTarget,
  retry: boolean,
): Promise<ReadBack> => {
  const { proxmox, clock, updateGuestStatus } = context
  const { ref, label, name, after } = target
  const isUnderWay = () => isStarting(context, target)
  return readUntilExpected({ clock, label, retry, isUnderWay }, async () => {
    const [config, status, task] = await Promise.all([
      proxmox.guests.config(ref),
      proxmox.guests.status(ref),
      lastRollback(context, ref),
    ])
    const state = stateOf({ ...status, nodeOnline: true })
    const isOnSnapshot = config.all.parent === name && hasRolledBack(task, target)
    updateGuestStatus({ vmid: ref.vmid, status: status.status, qmp: status.qmp })
    // A later snapshot becomes the parent, so after a restart of Jarvis a rollback may be past proving.
    const mayBeBack = hasRolledBack(task, target)
    return {
      asExpected: isOnSnapshot && state === after,
      text: isOnSnapshot
        ? `${label} is back at the snapshot ${name} and is ${state}.`
        : `${label} is ${state}${status.lock ? ' and locked' : ''}, and ${mayBeBack ? 'may or may not be' : 'is not'} rolled back to ${name}.`,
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
