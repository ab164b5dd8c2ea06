/** Backups and copies of guests: missing, old, failed. Templates are not counted. */

import { days, isFresh, minutes } from '../../../base/clock.ts'
import { type FailureReason, isLasting } from '../../../base/failures/reasons.ts'
import { age, dateTime } from '../../../base/format.ts'
import { isKeyOf, keyOf, parseKey } from '../../../base/keys.ts'
import { nameOf } from '../../../base/sanitize.ts'
import {
  areBackupsListed,
  backupCondition,
  hasMissedRun,
  USUAL_BACKUP_DAYS,
} from '../../../cluster/backups/condition.ts'
import { RESTORE_POOL } from '../../../cluster/backups/restore-pool.ts'
import type { BackupRun } from '../../../cluster/proxmox/health.ts'
import type { Vmid } from '../../../cluster/proxmox/types.ts'
import { findGuest, guestKey, guestName } from '../../../cluster/state/find-guest.ts'
import { reportOf } from '../../../cluster/state/past.ts'
import type { BackupState, GuestState, NodeState } from '../../../cluster/state/types.ts'
import { seesGuest } from '../../diagnosis/scene.ts'
import { buildGuestButton, type Repair, vmidOf } from '../../repairs/repair.ts'
import { advice, FACT, failure, subject } from '../define.ts'
import { about, isKnownOn } from '../fact-rules.ts'
import { logEvidence, withReason } from '../log-evidence.ts'
import { type ManualFor, type Reasoned, sh } from '../manual.ts'
import { onlineNodes, realGuests, seesNode, taskReport } from '../scene.ts'
import type { Finding, ProblemRule, Scene } from '../types.ts'
import { adviseJob, buildJobButton } from './backup-jobs.ts'

/** Only a complete list proves that a backup is missing. */
const seesBackups: ProblemRule['sees'] = ({ snapshot: { parts, backups }, now }, object) =>
  isFresh(parts.backups, now) &&
  areBackupsListed(parts.backups) &&
  !backups.some((b) => (b.isIncomplete || b.isOwnerUnknown) && keyOf('guest', b.vmid) === object)

/** No threshold makes a younger backup an incident. */
const GRACE_MS = days(2)

const find = (
  scene: Scene,
  judge: (backup: BackupState, guest: GuestState) => Omit<Finding, 'object' | 'name'> | undefined,
) => {
  if (!seesBackups(scene, '')) return []
  const backups = new Map(scene.snapshot.backups.map((b) => [b.vmid, b]))
  return realGuests(scene).flatMap((guest) => {
    const backup = backups.get(guest.vmid)
    const found = backup && !backup.isIncomplete && judge(backup, guest)
    return found ? [{ object: guestKey(guest), name: guestName(guest), ...found }] : []
  })
}

const missing: ProblemRule = {
  reads: 'backupLists',
  find: (scene) =>
    find(scene, ({ last, uncovered, foreign, job }, guest) => {
      // Environments have this tag and are rebuilt from their file. Tags are set when a creation ends.
      if (guest.tags.includes('jarvis') || guest.lock === 'create') return undefined
      // A copy beside its original holds only what the backup holds, until somebody starts it.
      if (guest.pool === RESTORE_POOL && guest.condition === 'stopped') return undefined
      // A single backup does not end the advice to schedule them.
      const wasAdvised = scene.sinceOf?.(`guest.no-backup ${guestKey(guest)}`) !== undefined
      if (last && !(uncovered && wasAdvised && !job?.dropout)) return undefined
      return {
        says: last ? 'is in no backup job' : 'has never been backed up',
        severity: 'info',
        evidence: [
          ...(uncovered ? [{ label: 'Backup jobs', value: 'none includes it' }] : []),
          ...(foreign
            ? [{ label: 'Backups of another guest with its number', value: String(foreign) }]
            : []),
        ],
        ...(uncovered ? adviseJob(job, scene) : { nextStep: 'Back it up now.' }),
      }
    }),
  // A restore has the lock of a creation, and says nothing about backup jobs.
  sees: (scene, object) =>
    seesBackups(scene, object) &&
    !scene.snapshot.guests.some((one) => guestKey(one) === object && one.lock === 'create'),
}

const old: ProblemRule<'backupDays'> = {
  reads: 'backupLists',
  find(scene) {
    if (!seesBackups(scene, '')) return []
    const { snapshot, now, timeZone = 'UTC' } = scene
    return snapshot.backups.flatMap((state): Finding | [] => {
      const { vmid, last, job } = state
      // Without a job that runs nobody expects new backups, and that has a problem of its own.
      if (state.uncovered || job?.isOff || findGuest(snapshot, vmid)?.template) return []
      const object = keyOf('guest', vmid)
      const { backupDays } = scene.thresholds(object)
      const standard = { now, backupDays, part: snapshot.parts.backups }
      const missed = hasMissedRun(state, standard) ? job?.missed : undefined
      const isOld = last && now - last.at >= GRACE_MS && backupCondition(state, standard) === 'old'
      if (missed ? isExplained(scene, state, missed.at) : !isOld) return []
      const evidence = [{ label: 'Newest', value: last ? `${age(last.at, now)} old` : 'none' }]
      if (missed)
        evidence.push(
          { label: 'Was due', value: dateTime(missed.at, timeZone).slice(0, 16) },
          { label: 'Job', value: `${nameOf(missed.job)}, to ${nameOf(missed.storage) || 'local'}` },
        )
      return {
        object,
        name: guestName(state),
        says: missed ? 'has missed a scheduled backup' : 'has no recent backup',
        severity: 'warn',
        evidence,
        nextStep: `${missed ? 'No backup of that run is listed: none was made, or it was deleted. ' : ''}Check its backup job, or back it up now.`,
      }
    })
  },
  sees(scene, object) {
    const state = scene.snapshot.backups.find(({ vmid }) => keyOf('guest', vmid) === object)
    return (
      seesGuest(scene, object) &&
      seesBackups(scene, state?.job?.isOnSchedule && !state.isOwnerUnknown ? '' : object)
    )
  },
}

/** A run that has failed is reported as such. An open incident stays: it would count as resolved. */
const isExplained = (scene: Scene, { vmid, node }: BackupState, due: number): boolean => {
  if (scene.sinceOf?.(`guest.old-backup ${keyOf('guest', vmid)}`)) return false
  const results = lastResults(scene)
  if (!results) return true
  return [results.get(vmid), results.get(node)].some((one) => one?.reason && one.run.endedAt >= due)
}

const nameIn = ({ snapshot }: Scene, vmid: Vmid): string => {
  const guest = findGuest(snapshot, vmid)
  return guest ? guestName(guest) : String(vmid)
}

/** Whether the fact is known on the node of the object: a guest or a node. */
const seesOnNodeOf =
  (topic: 'backups' | 'replication'): ProblemRule['sees'] =>
  (scene, object) => {
    if (isKeyOf('node', object)) return seesNode(scene, object) && isKnownOn(scene, topic, object)
    const guest = findGuest(scene.snapshot, Number(parseKey(object).ref))
    return seesGuest(scene, object) && (!guest || scene.probes.node(topic, guest.node).isKnown)
  }

/** The backups that a node remembers, and those that the poll has seen since. */
const runsOn = ({ probes, snapshot }: Scene, node: NodeState): Run[] => {
  const read = probes.node('backups', node.name)
  const seen = snapshot.tasks.flatMap((t): Run | [] =>
    t.type === 'vzdump' && t.node === node.name && t.end && t.outcome !== 'stopped'
      ? {
          node,
          upid: t.upid,
          guest: t.object === '' ? undefined : Number(t.object),
          endedAt: t.end,
          hasFailed: t.outcome === 'failed',
          status: t.text,
        }
      : [],
  )
  const earlier = (read.isKnown ? read.value : []).map((run): Run => ({ ...run, node }))
  return [...seen, ...earlier.filter(({ upid }) => !seen.some((run) => run.upid === upid))]
}

type Run = BackupRun & { node: NodeState; status?: string | undefined }
/** `reason` undefined: it succeeded. */
type Result = { run: Run; reason: FailureReason | undefined }

const NO_REPORT = reportOf([])

/**
 * The last result of each guest, and of the job on each node if that failed before it reached a guest. A
 * job for several guests names them only in its log. Undefined while logs are being read.
 */
const lastResults = (scene: Scene): Map<Vmid | string, Result> | undefined => {
  const runs = onlineNodes(scene).flatMap((node) => runsOn(scene, node))
  const last = new Map<Vmid | string, Result>()
  const failing = new Set<Vmid | string>()
  const note = (key: Vmid | string, run: Run, reason?: FailureReason): void => {
    if (reason?.code === 'interrupted') return
    last.set(key, { run, reason })
    if (reason) failing.add(key)
    else failing.delete(key)
  }
  // Times are whole seconds; in the same one, a failure counts.
  runs.sort((a, b) => a.endedAt - b.endedAt || Number(a.hasFailed) - Number(b.hasFailed))
  for (const run of runs) {
    const { upid, guest, node, hasFailed } = run
    const needsLog = hasFailed || (guest === undefined && failing.size > 0)
    const report = needsLog && upid ? taskReport(scene, upid, run.status) : NO_REPORT
    if (!report) return undefined
    const own = hasFailed ? report.reason : undefined
    for (const [vmid, reason] of report.guests) if (guest === undefined) note(vmid, run, reason)
    if (guest !== undefined) note(guest, run, own && (report.guests.get(guest) ?? own))
    else note(node.name, run, [...report.guests.values()].some(Boolean) ? undefined : own)
  }
  return last
}

/** That of a rehearsal does not count, because a schedule deletes it within minutes. */
const hasBackupSince = ({ snapshot }: Scene, vmid: Vmid, since: number): boolean => {
  const { points = [] } = snapshot.backups.find((backup) => backup.vmid === vmid) ?? {}
  return points.some((one) => one.at > since && !one.isCorrupt && !one.isForRehearsal)
}

/** A later backup that works ends the problem. */
const backupFailed: ProblemRule = {
  reads: 'poll',
  find: (scene) =>
    [...(lastResults(scene) ?? [])].flatMap(([key, { run, reason }]): Finding | [] => {
      if (!reason) return []
      const found = about(run.node, {
        says: withReason('failed', reason),
        since: run.endedAt,
        evidence: logEvidence(reason),
        nextStep: reason.nextStep,
        cause: reason.code,
        mayRepair: isLasting(reason) ? false : undefined,
      })
      if (typeof key === 'string') return { ...found, name: `The backup job on ${found.name}` }
      if (!findGuest(scene.snapshot, key) || hasBackupSince(scene, key, run.endedAt)) return []
      return { ...found, object: keyOf('guest', key), name: `Backup of ${nameIn(scene, key)}` }
    }),
  sees(scene, object) {
    const results = seesOnNodeOf('backups')(scene, object) && lastResults(scene)
    if (!results || isKeyOf('node', object)) return Boolean(results)
    // A failure that has only dropped out of the list of tasks is not over.
    const vmid = Number(parseKey(object).ref)
    const since = scene.sinceOf?.(`backup.failed ${object}`) ?? 0
    const { endedAt = 0, upid, hasFailed } = results.get(vmid)?.run ?? {}
    // The task of a token may be a rehearsal, so its backup must be listed. Clocks differ a little.
    const needsProof = !hasFailed && upid?.includes('!') && !scene.snapshot.parts.backups.failure
    const counts = !needsProof || hasBackupSince(scene, vmid, since - minutes(1))
    return (
      (counts && endedAt >= since) ||
      hasBackupSince(scene, vmid, since) ||
      !findGuest(scene.snapshot, vmid)
    )
  },
}

const replicationFailed: ProblemRule = {
  reads: 'replication',
  find: (scene) =>
    onlineNodes(scene).flatMap((node) => {
      const jobs = scene.probes.node('replication', node.name)
      return (jobs.isKnown ? jobs.value : [])
        .filter(({ failures, isDisabled }) => failures > 0 && !isDisabled)
        .map(({ id, guest, failures, target, reason }) =>
          Object.assign(
            about(node, {
              says: withReason('is failing', reason),
              // It follows from a shutdown that somebody has asked for.
              severity: scene.snapshot.nodes.some((n) => n.name === target && n.planned)
                ? 'info'
                : 'warn',
              evidence: [
                { label: 'Failed attempts', value: String(failures) },
                ...logEvidence(reason),
              ],
              nextStep:
                reason && reason.code !== 'unknown'
                  ? reason.nextStep
                  : `Read the log of job ${nameOf(id)} under Replication.`,
              detail: nameOf(id),
              cause: reason?.code,
            }),
            { object: keyOf('guest', guest), name: `Replication of ${nameIn(scene, guest)}` },
          ),
        )
    }),
  sees: seesOnNodeOf('replication'),
}

/** Another try cannot write either, and it strains a disk that may be failing. */
const isOnReadOnlyDisk = ({ cause }: Finding): boolean => cause === 'read-only'

const retryBackup: Repair = {
  name: 'retry-backup',
  title: 'Retry backup',
  when: 'The last backup of a guest failed. Runs only if a backup storage has room.',
  tools: ['guest_backup'],
  steps: (problem) =>
    isKeyOf('guest', problem.object) && !isOnReadOnlyDisk(problem)
      ? [{ tool: 'guest_backup', args: { vmid: vmidOf(problem) } }]
      : undefined,
  onRealNode: 'yes, for a container',
}

const runReplication: Repair = {
  name: 'run-replication',
  title: 'Run replication',
  phrase: [['run', 'the replication']],
  when: 'A replication job has failed.',
  tools: ['replication_run'],
  steps: (problem, { snapshot }) => {
    const { object, detail } = problem
    const guest = snapshot.guests.find((g) => String(g.vmid) === parseKey(object).ref)
    return guest && detail && !isOnReadOnlyDisk(problem)
      ? [{ tool: 'replication_run', args: { node: guest.node, job: detail } }]
      : undefined
  },
  onRealNode: 'no; only its check and its command',
}

const READ_ONLY_WHY = 'Another try fails too until the disk can be written again.'

const readBackupLog: ManualFor = ({ problem, vmid }) =>
  isKeyOf('guest', problem.object)
    ? {
        ...(isOnReadOnlyDisk(problem) && { why: READ_ONLY_WHY }),
        commands: [
          ['Find the task', 'pvenode task list --typefilter vzdump --errors 1'],
          ['Back it up again', sh`vzdump ${vmid} --storage STORAGE`],
        ],
        tab: 'guest/backup',
      }
    : {
        why: 'The job failed before it reached a guest, so its settings or its storage need a change.',
        commands: [
          ['Find the task', 'pvenode task list --typefilter vzdump --errors 1'],
          ['Check the storages', 'pvesm status --content backup'],
        ],
        tab: 'dc/backup',
      }

const replicate: ManualFor = ({ detail, problem }) => ({
  why: isOnReadOnlyDisk(problem)
    ? READ_ONLY_WHY
    : 'Its guest no longer exists, so only you know whether the job is still needed.',
  commands: [
    ['See the error', 'pvesr status'],
    ['Run it again', sh`pvesr schedule-now ${detail}`],
  ],
  tab: 'guest/replication',
})

const schedule: Reasoned = ({ vmid }) => ({
  why: 'One backup does not last: when, where and for how long to keep backups is your choice.',
  commands: [
    ['List the backup jobs', 'pvesh get /cluster/backup'],
    [
      'Back it up every night',
      sh`pvesh create /cluster/backup --vmid ${vmid} --schedule 02:00 --storage STORAGE`,
    ],
  ],
  tab: 'dc/backup',
})

const withoutBackup = {
  manual: schedule,
  button: (ref: string) => buildGuestButton('Back up now', 'backup', ref),
}

export const backupProblems = subject(
  {
    'backup.failed': failure('Backup failed', backupFailed, FACT, {
      recovery: '{name} no longer fails',
      repair: retryBackup,
      manual: readBackupLog,
    }),
    'replication.failed': failure('Replication failed', replicationFailed, FACT, {
      recovery: '{name} no longer fails',
      repair: runReplication,
      manual: replicate,
    }),
    'guest.old-backup': failure('Backup too old', old, FACT, {
      ...withoutBackup,
      recovery: 'The backup of {name} is no longer overdue',
    }),
    'guest.no-backup': advice('Guest without a backup', missing, FACT, {
      manual: schedule,
      button: (ref, cause) => (cause ? buildJobButton(ref, cause) : withoutBackup.button(ref)),
      recovery: '{name} no longer lacks a backup',
    }),
  },
  {
    backupDays: {
      unit: 'days',
      usual: USUAL_BACKUP_DAYS,
      labels: { guest: 'Age of the last backup' },
    },
  },
)
