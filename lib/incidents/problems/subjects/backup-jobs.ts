/** Guests that no job backs up any more, and jobs that Proxmox cannot read. */

import { isFresh, minutes } from '../../../base/clock.ts'
import { age, list } from '../../../base/format.ts'
import { keyOf } from '../../../base/keys.ts'
import { harmless, nameOf } from '../../../base/sanitize.ts'
import { paths } from '../../../base/urls.ts'
import { areBackupsListed } from '../../../cluster/backups/condition.ts'
import { JOBS_FILE } from '../../../cluster/changes/node-files.ts'
import { findGuest, guestName } from '../../../cluster/state/find-guest.ts'
import type { BackupState } from '../../../cluster/state/types.ts'
import { isOpen } from '../../diagnosis/scene.ts'
import { revertNodeChange } from '../../repairs/node.ts'
import { buildGuestButton } from '../../repairs/repair.ts'
import { FACT, failure, lasting, subject } from '../define.ts'
import { nodeFactRule } from '../fact-rules.ts'
import { type Reasoned, sh } from '../manual.ts'
import type { Finding, FindingButton, ProblemRule, Scene } from '../types.ts'
import { pageLine, sentenceLine } from '../words.ts'

const seesJobs: ProblemRule['sees'] = ({ snapshot: { parts, backups }, now }, object) =>
  isFresh(parts.backups, now) &&
  areBackupsListed(parts.backups) &&
  !backups.some(
    ({ vmid, job, isIncomplete, last }) =>
      keyOf('guest', vmid) === object && (!job || (job.keys.length === 0 && isIncomplete && !last)),
  )

/** Templates do not change, and environments (tag `jarvis`) are rebuilt from their file. */
const needsBackups = ({ snapshot, isCopy }: Scene, { vmid }: BackupState): boolean => {
  const guest = findGuest(snapshot, vmid)
  return guest !== undefined && !guest.template && !guest.tags.includes('jarvis') && !isCopy?.(vmid)
}

export const adviseJob = (
  job: BackupState['job'],
  scene: Scene,
): { cause: string; nextStep: string } => {
  if (rejectedOnNodes.find(scene).length > 0)
    return {
      cause: 'no-job',
      nextStep: `Correct ${JOBS_FILE} first, because a change of any backup job would delete what Proxmox cannot read.`,
    }
  if (job?.candidates === 0)
    return {
      cause: 'no-job',
      nextStep: 'Create a backup job for it in Proxmox under Datacenter, Backup.',
    }
  return {
    cause: job?.candidates === 1 ? 'one-job' : 'several-jobs',
    nextStep: 'Add it to a backup job.',
  }
}

/** The owner chooses among several jobs on the page of the backups. */
export const buildJobButton = (ref: string, cause: string | undefined): FindingButton => {
  if (cause === 'one-job') return buildGuestButton('Add to the job', 'addToJob', ref)
  const text = cause === 'no-job' ? 'View backups' : 'Add to a job'
  return { text, path: paths.guestBackups(ref), isPage: true }
}

const droppedOut: ProblemRule = {
  reads: 'backupLists',
  find: (scene) =>
    scene.snapshot.backups.flatMap((state): Finding | [] => {
      const dropout = state.job?.dropout
      if (!dropout || !needsBackups(scene, state)) return []
      const evidence = [{ label: 'Last backup', value: `${age(state.last?.at, scene.now)} ago` }]
      if (dropout.jobNode)
        evidence.push(
          sentenceLine(
            'Cause',
            `its job runs only on ${nameOf(dropout.jobNode)}, and the guest is on ${nameOf(state.node)}`,
          ),
        )
      return {
        object: keyOf('guest', state.vmid),
        name: guestName(state),
        says: 'was backed up regularly, but is in no backup job now',
        severity: 'warn',
        evidence,
        nextStep: 'Add it to a backup job. If it needs no more backups, dismiss this.',
        isCertain: dropout.isLate,
      }
    }),
  sees: seesJobs,
}

const MOST_NAMED = 5

const namesOf = (states: readonly BackupState[]): string => {
  const more = states.length - MOST_NAMED
  return list([
    ...states.slice(0, MOST_NAMED).map(guestName),
    ...(more > 0 ? [`${more} more`] : []),
  ])
}

/** One incident for the job. It is only worth knowing while other jobs take all its guests. */
const switchedOff: ProblemRule = {
  reads: 'backupLists',
  find(scene) {
    const states = scene.snapshot.backups.filter(
      (state) => state.job?.switchedOff.length && needsBackups(scene, state),
    )
    const ids = new Set(states.flatMap(({ job }) => job?.switchedOff ?? []))
    return [...ids].map((id): Finding => {
      const own = states.filter(({ job }) => job?.switchedOff.includes(id))
      const bare = own.filter(({ job }) => job?.isOff)
      return {
        object: 'cluster',
        name: `The backup job ${nameOf(id)}`,
        says: `is switched off${bare.length > 0 ? `, so nothing backs up ${namesOf(bare)}` : ''}`,
        severity: bare.length > 0 ? 'warn' : 'info',
        evidence: [{ label: 'Its guests', value: namesOf(own) }],
        nextStep:
          'Enable it in Proxmox under Datacenter, Backup. If it is off on purpose, dismiss this.',
        detail: nameOf(id),
      }
    })
  },
  sees: seesJobs,
}

const rejectedOnNodes = nodeFactRule('jobErrors', (errors) => {
  const [first] = errors
  if (!first) return []
  const dropsJob = errors.some((one) => one.dropsJob)
  const effect = dropsJob ? 'skips a backup job' : 'ignores a setting of a backup job'
  return [
    {
      says: `${effect}, because line ${first.line} of ${JOBS_FILE} has an error`,
      evidence: [{ ...pageLine('Log', harmless(first.text, 300)), key: 'log' }],
      nextStep:
        'Correct that line before you change any job in Proxmox, which would delete what it cannot read.',
      files: [JOBS_FILE],
      faultyLine: first.line,
    },
  ]
})

/** All nodes share that file, so one of them tells of its error. */
const rejected: ProblemRule = {
  ...rejectedOnNodes,
  find(scene) {
    const found = rejectedOnNodes.find(scene)
    const teller = found.find(({ object }) => isOpen(scene, 'backup.job-broken', object))
    return teller ? [teller] : found.slice(0, 1)
  },
}

const LIST_JOBS = ['List the backup jobs', 'pvesh get /cluster/backup'] as const

const addToJob: Reasoned = ({ vmid }) => ({
  why: 'Only you know whether it still needs backups, and which job should make them.',
  commands: [
    LIST_JOBS,
    [
      'Back it up every night',
      sh`pvesh create /cluster/backup --vmid ${vmid} --schedule 02:00 --storage STORAGE`,
    ],
  ],
  tab: 'dc/backup',
})

const enable: Reasoned = ({ detail }) => ({
  why: 'Somebody has switched it off, and only you know whether the reason still holds.',
  commands: [LIST_JOBS, ['Enable it', sh`pvesh set ${`/cluster/backup/${detail}`} --enabled 1`]],
  tab: 'dc/backup',
})

const correct: Reasoned = () => ({
  why: 'Jarvis can revert a file only if it has a copy of the former version.',
  commands: [LIST_JOBS, ['Correct the line', `nano ${JOBS_FILE}`]],
  tab: 'node/jsconsole',
})

export const backupJobProblems = subject({
  'backup.job-broken': failure('Backup job not readable', rejected, FACT, {
    recovery: '{name} can read all backup jobs again',
    repair: revertNodeChange,
    manual: correct,
  }),
  // A guest may leave the node of its job for a while, as during an update of that node.
  'backup.no-job': failure(
    'Guest dropped out of its backup job',
    droppedOut,
    lasting(minutes(30)),
    {
      recovery: '{name} no longer lacks a backup job',
      manual: addToJob,
      button: buildJobButton,
    },
  ),
  'backup.job-off': failure('Backup job switched off', switchedOff, FACT, {
    recovery: '{name} is no longer switched off',
    manual: enable,
  }),
})
