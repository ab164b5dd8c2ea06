/** All subjects, and what follows from their definitions. */

import type { OwnProbe } from '../../cluster/probes/command.ts'
import { sharedCommands } from '../../cluster/probes/topics.ts'
import type { Definition } from './define.ts'
import { accessProblems } from './subjects/access.ts'
import { backupJobProblems } from './subjects/backup-jobs.ts'
import { backupServerProblems } from './subjects/backup-servers.ts'
import { backupProblems } from './subjects/backups.ts'
import { bridgeProblems } from './subjects/bridges.ts'
import { cephProblems } from './subjects/ceph.ts'
import { certificateProblems } from './subjects/certificates.ts'
import { checkProblems } from './subjects/checks.ts'
import { clusterProblems } from './subjects/cluster.ts'
import { diskCounterProblems } from './subjects/disk-counters.ts'
import { diskProblems } from './subjects/disks.ts'
import { environmentProblems } from './subjects/environments.ts'
import { guestProblems } from './subjects/guests.ts'
import { guestDownProblems } from './subjects/guests-down.ts'
import { hostContainerProblems } from './subjects/host-containers.ts'
import { insideProblems } from './subjects/inside.ts'
import { containerProblems } from './subjects/inside-containers.ts'
import { fileSystemProblems } from './subjects/inside-file-systems.ts'
import { lostFolderProblems } from './subjects/inside-lost-folders.ts'
import { missingDataProblems } from './subjects/inside-missing-data.ts'
import { mountInGuestProblems } from './subjects/inside-mounts.ts'
import { notEnabledProblems } from './subjects/inside-not-enabled.ts'
import { readOnlyProblems } from './subjects/inside-read-only.ts'
import { rejectedFileProblems } from './subjects/inside-rejected-files.ts'
import { jobProblems } from './subjects/jobs.ts'
import { loadProblems } from './subjects/loads.ts'
import { mountProblems } from './subjects/mounts.ts'
import { networkProblems } from './subjects/network.ts'
import { nextBootProblems } from './subjects/next-boot.ts'
import { nodeApplicationProblems } from './subjects/node-applications.ts'
import { nodeFileSystemProblems } from './subjects/node-file-systems.ts'
import { nodeProblems } from './subjects/nodes.ts'
import { ownProblems } from './subjects/own.ts'
import { poolProblems } from './subjects/pools.ts'
import { reportedProblems } from './subjects/reported.ts'
import { restoreTestProblems } from './subjects/restore-tests.ts'
import { securityProblems } from './subjects/security.ts'
import { serviceProblems } from './subjects/services.ts'
import { sickNodeProblems } from './subjects/sick-nodes.ts'
import { stalledBackupProblems } from './subjects/stalled-backups.ts'
import { storageDiskProblems } from './subjects/storage-disks.ts'
import { storageProblems } from './subjects/storages.ts'
import { taskProblems } from './subjects/tasks.ts'
import { updateProblems } from './subjects/updates.ts'
import { vmStateProblems } from './subjects/vm-states.ts'
import { sharedThresholds, type Threshold } from './thresholds.ts'
import type { Finding, ProblemRule } from './types.ts'

/** The most important first: problems of one severity are listed in this order. */
export const subjects = [
  clusterProblems,
  sickNodeProblems,
  nodeProblems,
  loadProblems,
  jobProblems,
  guestDownProblems,
  guestProblems,
  vmStateProblems,
  checkProblems,
  poolProblems,
  diskProblems,
  diskCounterProblems,
  storageDiskProblems,
  storageProblems,
  mountProblems,
  nodeFileSystemProblems,
  bridgeProblems,
  nextBootProblems,
  networkProblems,
  serviceProblems,
  nodeApplicationProblems,
  hostContainerProblems,
  readOnlyProblems,
  insideProblems,
  rejectedFileProblems,
  missingDataProblems,
  lostFolderProblems,
  notEnabledProblems,
  fileSystemProblems,
  mountInGuestProblems,
  containerProblems,
  reportedProblems,
  stalledBackupProblems,
  backupProblems,
  backupJobProblems,
  backupServerProblems,
  restoreTestProblems,
  taskProblems,
  accessProblems,
  certificateProblems,
  cephProblems,
  updateProblems,
  environmentProblems,
  securityProblems,
  ownProblems,
] as const

type Subject = (typeof subjects)[number]
type KeysOf<T> = T extends unknown ? keyof T : never

export type ProblemKind = KeysOf<Subject['problems']>
export type ThresholdName = KeysOf<Subject['thresholds'] | typeof sharedThresholds>

/** Every scene holds all thresholds, so it no longer matters which of them a rule reads. */
export const problemKinds: Readonly<Record<ProblemKind, Definition>> = Object.assign(
  {},
  ...subjects.map(({ problems }) => problems),
)

export const kinds = Object.keys(problemKinds) as [ProblemKind, ...ProblemKind[]]

export const kindInfo = (kind: ProblemKind): Definition => problemKinds[kind]

/** Whether a problem that has been seen for this time (ms) counts. */
export const hasLasted = (
  { kind, isCertain, isWaiting }: { kind: ProblemKind } & Pick<Finding, 'isCertain' | 'isWaiting'>,
  ms: number,
): boolean => !isWaiting && (isCertain === true || ms >= kindInfo(kind).opensAfter)

/** The name of the reading by which a problem is found. */
export const topicOf = (kind: ProblemKind): string => {
  const { reads } = kindInfo(kind).rule
  return typeof reads === 'string' ? reads : reads.name
}

export const thresholds: Readonly<Record<ThresholdName, Threshold>> = Object.assign(
  {},
  sharedThresholds,
  ...subjects.map((one) => one.thresholds),
)

export const rules: readonly (ProblemRule & { kind: ProblemKind })[] = kinds.map((kind) => ({
  kind,
  ...kindInfo(kind).rule,
}))

/** The probes that subjects define themselves. */
export const ownProbes: readonly OwnProbe<unknown>[] = [
  ...new Set(rules.flatMap(({ reads }) => (typeof reads === 'string' ? [] : reads))),
]

/** Only a log tells of it, and a guest or a login may have written the line. */
export const isFromLog = (kind: ProblemKind): boolean => {
  const {
    rule: { reads },
    isMeasured,
  } = kindInfo(kind)
  const probe =
    typeof reads === 'string' ? sharedCommands.find(({ name }) => name === reads) : reads
  return probe?.readsLog === true && !isMeasured
}
