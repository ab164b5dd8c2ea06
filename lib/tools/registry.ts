/** Lists all tools and finds them by name. */

import type { Requester } from '../base/requester.ts'
import { nearest } from '../base/suggest.ts'
import { claudeAnswer } from './agents/answer.ts'
import { claudeCommit, claudeDiscard, claudeUndoDiscard } from './agents/changes.ts'
import { claudeDispatch } from './agents/dispatch.ts'
import { claudePush } from './agents/push.ts'
import { claudeStatus } from './agents/status.ts'
import { claudeStop } from './agents/stop.ts'
import { applicationList } from './applications/list.ts'
import { applicationRestart } from './applications/restart.ts'
import { applicationStop } from './applications/stop.ts'
import { backupServerRun, backupServerVerify } from './backup-servers/run.ts'
import { backupServerStatus } from './backup-servers/status.ts'
import { backupJobAdd } from './backups/job-add.ts'
import { backupPrune } from './backups/prune.ts'
import { guestRestore } from './backups/restore.ts'
import { guestRestoreOver } from './backups/restore-over.ts'
import { backupTestDue, backupTestSchedule } from './backups/scheduled.ts'
import { backupFindWorking, backupTest } from './backups/test.ts'
import { cancelTask } from './cluster/cancel-task.ts'
import { checkList } from './cluster/checks.ts'
import { queryEvents } from './cluster/events.ts'
import { incidentList } from './cluster/incidents.ts'
import { recentTasks } from './cluster/recent-tasks.ts'
import { sendMail } from './cluster/send-mail.ts'
import { clusterStatus } from './cluster/status.ts'
import { taskLog } from './cluster/task-log.ts'
import { composePs } from './containers/compose-ps.ts'
import { composeUp } from './containers/compose-up.ts'
import { dockerList } from './containers/list.ts'
import { dockerLogs } from './containers/logs.ts'
import { dockerRestart, dockerStart, dockerStop } from './containers/power.ts'
import { bridgeAttach } from './cures/bridge-attach.ts'
import { certificateRenew, certificateRestore } from './cures/certificates.ts'
import { crashEvidenceSet } from './cures/crash-evidence.ts'
import { shareRelease, usbReset } from './cures/devices.ts'
import { guestReset, guestResume } from './cures/guest-revive.ts'
import { guestDiskGrow, guestMemoryRaise } from './cures/guest-size.ts'
import { guestThaw } from './cures/guest-thaw.ts'
import { guestUnlock } from './cures/guest-unlock.ts'
import { journalTrim } from './cures/journal-trim.ts'
import { linkReset } from './cures/link-reset.ts'
import { mountStart } from './cures/mount-start.ts'
import { bridgeAllow, offloadOff } from './cures/network.ts'
import { bridgePersist, offloadPersist } from './cures/network-persist.ts'
import { poolResume } from './cures/pool-resume.ts'
import { replicationRun } from './cures/replication-run.ts'
import { kernelsRemove, packageCacheClean } from './cures/root-disk.ts'
import { serviceStart } from './cures/service-start.ts'
import { sshKeyCopy } from './cures/spare-key.ts'
import { sshPasswordsOff } from './cures/ssh-passwords.ts'
import { storageRequireMount } from './cures/storage-mount.ts'
import { thinTrim } from './cures/thin-trim.ts'
import { timeSync } from './cures/time-sync.ts'
import type { Tool } from './define-tool.ts'
import { guestConfig } from './diagnosis/guest-config.ts'
import { loadHistory } from './diagnosis/load-history.ts'
import { networkCheck } from './diagnosis/network-check.ts'
import { nodeHealth } from './diagnosis/node-health.ts'
import { environmentAdopt } from './environments/adopt.ts'
import { environmentApply } from './environments/apply.ts'
import { environmentClosePorts } from './environments/close-ports.ts'
import { environmentCreate, environmentPrepare } from './environments/create.ts'
import { environmentDestroy, environmentForget, environmentReset } from './environments/destroy.ts'
import { environmentExpire } from './environments/expire.ts'
import {
  environmentFileDelete,
  environmentFileRename,
  environmentFileWrite,
} from './environments/files.ts'
import { environmentList } from './environments/list.ts'
import { environmentPlan } from './environments/plan.ts'
import {
  environmentExtend,
  environmentRetry,
  environmentStart,
  environmentStop,
} from './environments/power.ts'
import { defineFindTools } from './find-tools.ts'
import { guestBackup } from './guests/backup.ts'
import { guestConfigure } from './guests/configure.ts'
import { guestDelete } from './guests/delete.ts'
import { guestList } from './guests/list.ts'
import { guestMigrate } from './guests/migrate.ts'
import {
  guestReboot,
  guestShutdown,
  guestStart,
  guestStop,
  guestStopFrozen,
} from './guests/power.ts'
import { guestRollback } from './guests/rollback.ts'
import { guestCommand } from './guests/run-command.ts'
import { guestSnapshot } from './guests/snapshot.ts'
import { guestSnapshotDelete } from './guests/snapshot-delete.ts'
import { guestStatus } from './guests/status.ts'
import {
  guestDockerLogs,
  guestDockerRestart,
  guestDockerStart,
  guestDockerStop,
} from './inside/docker.ts'
import { guestDockerStats } from './inside/docker-stats.ts'
import { guestLog } from './inside/log.ts'
import { guestMount } from './inside/mount.ts'
import { guestUnitEnable } from './inside/unit-enable.ts'
import { guestUnitRestart } from './inside/unit-restart.ts'
import { forget } from './memory/forget.ts'
import { remember } from './memory/remember.ts'
import { memorySearch } from './memory/search.ts'
import { tmuxInstall } from './nodes/install-tmux.ts'
import { readLog } from './nodes/journal.ts'
import { networkStatus } from './nodes/network.ts'
import { nodeReboot, nodeShutdown } from './nodes/power.ts'
import { serviceRestart } from './nodes/restart-service.ts'
import { runCommand } from './nodes/run-command.ts'
import { nodeStatus } from './nodes/status.ts'
import { temperatures } from './nodes/temperatures.ts'
import { wakeNode } from './nodes/wake.ts'
import { guestHold } from './pages/hold.ts'
import { incidentRepair, incidentStatus } from './pages/incident.ts'
import { incidentModelFix } from './pages/model-fix.ts'
import {
  backupList,
  changeList,
  dailyReport,
  guestInside,
  jobStatus,
  updateStatus,
} from './pages/readings.ts'
import { publishContext } from './projects/publish-context.ts'
import { projectSearch } from './projects/search.ts'
import { backupJobs } from './storage/backup-jobs.ts'
import { backupStatus } from './storage/backups.ts'
import { storageScan } from './storage/scan.ts'
import { spaceFree, spaceUsage } from './storage/space.ts'
import { storageStatus } from './storage/status.ts'
import { guestFileEdit } from './trials/file-edit.ts'
import { guestFileRead } from './trials/file-read.ts'
import { changeRevert } from './trials/revert.ts'
import { guestScript } from './trials/script.ts'
import { guestUpdateAccept } from './updates/accept.ts'
import { guestUpdateDue, guestUpdateLists } from './updates/due.ts'
import { guestUpdate } from './updates/guests.ts'
import { nodeUpdate } from './updates/nodes.ts'
import { guestPackagesRefresh } from './updates/refresh.ts'
import { guestUpdateRehearse } from './updates/rehearse.ts'
import { guestVersionRelease } from './updates/release-hold.ts'
import { guestUpdateRevert } from './updates/revert.ts'
import { nodeRollingReboot } from './updates/rolling-reboot.ts'
import { guestUpdateSchedule } from './updates/schedule.ts'
import { versionFree, versionKeep } from './versions/keep.ts'

const findTools = defineFindTools(() => tools)

export const tools: readonly Tool[] = [
  findTools,
  clusterStatus,
  incidentList,
  incidentStatus,
  incidentRepair,
  nodeStatus,
  guestList,
  guestStatus,
  guestInside,
  changeList,
  storageStatus,
  recentTasks,
  jobStatus,
  dailyReport,
  updateStatus,
  backupStatus,
  backupList,
  backupJobs,
  backupServerStatus,
  checkList,
  temperatures,
  networkStatus,
  networkCheck,
  nodeHealth,
  guestConfig,
  loadHistory,
  taskLog,
  readLog,
  queryEvents,
  dockerList,
  dockerLogs,
  composePs,
  memorySearch,
  projectSearch,
  claudeStatus,
  environmentList,
  environmentPlan,
  guestStart,
  guestShutdown,
  guestReboot,
  guestStop,
  guestSnapshot,
  guestSnapshotDelete,
  guestRollback,
  guestBackup,
  guestRestore,
  guestRestoreOver,
  guestUpdate,
  guestUpdateRehearse,
  guestUpdateSchedule,
  guestUpdateAccept,
  guestVersionRelease,
  guestUpdateRevert,
  guestUpdateDue,
  guestUpdateLists,
  guestPackagesRefresh,
  nodeUpdate,
  nodeRollingReboot,
  backupTest,
  backupFindWorking,
  backupTestSchedule,
  backupTestDue,
  versionKeep,
  versionFree,
  backupJobAdd,
  backupPrune,
  spaceUsage,
  spaceFree,
  guestMigrate,
  guestDelete,
  guestCommand,
  cancelTask,
  wakeNode,
  serviceRestart,
  nodeReboot,
  nodeShutdown,
  runCommand,
  dockerStart,
  dockerStop,
  dockerRestart,
  composeUp,
  storageScan,
  backupServerRun,
  backupServerVerify,
  tmuxInstall,
  environmentCreate,
  environmentApply,
  environmentPrepare,
  environmentRetry,
  environmentStart,
  environmentStop,
  environmentExtend,
  environmentReset,
  environmentDestroy,
  environmentAdopt,
  environmentForget,
  environmentExpire,
  environmentClosePorts,
  environmentFileWrite,
  environmentFileRename,
  environmentFileDelete,
  remember,
  sendMail,
  publishContext,
  forget,
  applicationList,
  applicationRestart,
  applicationStop,
  guestUnitRestart,
  guestUnitEnable,
  guestMount,
  guestDockerRestart,
  guestDockerStart,
  guestDockerStop,
  guestDockerStats,
  guestDockerLogs,
  guestLog,
  guestThaw,
  guestResume,
  guestReset,
  guestStopFrozen,
  guestUnlock,
  guestHold,
  guestMemoryRaise,
  guestDiskGrow,
  guestConfigure,
  changeRevert,
  guestFileRead,
  guestFileEdit,
  guestScript,
  incidentModelFix,
  serviceStart,
  journalTrim,
  crashEvidenceSet,
  packageCacheClean,
  kernelsRemove,
  thinTrim,
  sshPasswordsOff,
  offloadPersist,
  bridgePersist,
  timeSync,
  replicationRun,
  certificateRenew,
  certificateRestore,
  offloadOff,
  linkReset,
  bridgeAttach,
  bridgeAllow,
  usbReset,
  shareRelease,
  mountStart,
  storageRequireMount,
  poolResume,
  sshKeyCopy,
  claudeDispatch,
  claudeAnswer,
  claudeStop,
  claudeCommit,
  claudeDiscard,
  claudeUndoDiscard,
  claudePush,
]

/** Tools that a caller may use. Omits those for runbooks only. */
export const toolsFor = (caller: Pick<Requester, 'kind' | 'scope'>): Tool[] =>
  tools.filter((tool) => !tool.hidden && canUse(tool, caller))

export const toolsForModel = (caller: Pick<Requester, 'kind' | 'scope'>): Tool[] =>
  toolsFor(caller).filter((tool) => !tool.isSuperseded)

const RANK = { view: 0, operate: 1, admin: 2 } as const

/** The scope that a tool requires. */
export const scopeFor = ({ kind, scope }: Pick<Tool, 'kind' | 'scope'>) =>
  scope ?? (kind === 'read' ? 'view' : 'operate')

/** Whether a caller may use a tool. Wall screens may use none. */
export const canUse = (tool: Tool, { kind, scope }: Pick<Requester, 'kind' | 'scope'>): boolean =>
  kind !== 'wall' && RANK[scope] >= RANK[scopeFor(tool)]

export const toolNamed = (name: string): Tool | undefined => tools.find((t) => t.name === name)

/** What an action tool is doing, such as `being restarted`. Undefined for read-only tools. */
export const runningPhrase = (name: string): string | undefined => {
  const tool = toolNamed(name)
  return tool?.kind === 'action' ? tool.words.doing : undefined
}

/** The tool that was probably meant, by spelling or by shared words: `start_vm` → `guest_start`. */
export const nearestTool = (name: string): string | undefined => {
  const names = tools.map((t) => t.name)
  const similar = nearest(name, names)
  if (similar) return similar
  const asked = new Set(name.toLowerCase().split(/[^a-z]+/))
  const common = (other: string) => other.split('_').filter((word) => asked.has(word)).length
  const best = [...names].sort((a, b) => common(b) - common(a))[0]
  return best && common(best) > 0 ? best : undefined
}
