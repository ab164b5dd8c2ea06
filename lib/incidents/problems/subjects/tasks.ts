/** Tasks of Proxmox that failed. */

import { hours, isFresh, seconds } from '../../../base/clock.ts'
import { keyOf } from '../../../base/keys.ts'
import { nameOf } from '../../../base/sanitize.ts'
import {
  isConsoleTask,
  isStartTask,
  taskTypeIn,
} from '../../../cluster/proxmox/tasks/task-types.ts'
import { findGuest, guestName } from '../../../cluster/state/find-guest.ts'
import type { TaskState } from '../../../cluster/state/types.ts'
import { revertResolver } from '../../repairs/node.ts'
import { failure, ONE_OFF, subject } from '../define.ts'
import { logEvidence, withReason } from '../log-evidence.ts'
import { type Reasoned, sh } from '../manual.ts'
import { taskReport } from '../scene.ts'
import type { ProblemRule, Scene } from '../types.ts'

const SHOWN_MS = hours(1)
/** Proxmox refreshes them once a day at a random time, so the next failure continues the incident. */
const PACKAGES_MS = hours(48)

const CREATES = /^(?:vz|qm)(?:create|restore)$/
const DESTROYS = /^(?:vz|qm)destroy$/

/** A later run of the same task on the same object replaces it, and so does another guest with that number. */
const isRepeated = (task: TaskState, all: readonly TaskState[]) =>
  all.some(
    (t) =>
      (t.type === task.type || CREATES.test(t.type) || DESTROYS.test(t.type)) &&
      t.object === task.object &&
      (t.object !== '' || t.node === task.node) &&
      t.start > task.start &&
      t.outcome !== 'running' &&
      t.outcome !== 'stopped',
  )

/** The list of the cluster shows within this time that a guest is off. */
const LISTED_MS = seconds(20)

/** The reboot of a container that has stayed off is a failed start. */
const mayHaveLeftOff = (task: TaskState, { snapshot, now }: Scene): boolean =>
  task.type === 'vzreboot' &&
  (now - (task.end ?? now) < LISTED_MS ||
    findGuest(snapshot, Number(task.object))?.condition !== 'running' ||
    snapshot.tasks.some((t) => isStartTask(t) && t.object === task.object && t.start > task.start))

/** Failed backups and starts are problems of their own, which last until they are fixed. */
const suspects = ({ snapshot: { tasks }, now, isCopy }: Scene): TaskState[] =>
  tasks.filter(
    (t) =>
      (t.outcome === 'failed' || (t.type === 'aptupdate' && t.outcome === 'ok')) &&
      now - (t.end ?? t.start) < (t.type === 'aptupdate' ? PACKAGES_MS : SHOWN_MS) &&
      !isConsoleTask(t) &&
      !isStartTask(t) &&
      t.type !== 'vzdump' &&
      !isCopy?.(Number(t.object)) &&
      !isRepeated(t, tasks),
  )

const failed: ProblemRule = {
  reads: 'poll',
  find: (scene) =>
    suspects(scene).flatMap((task) => {
      const { reason, isIncomplete } = taskReport(scene, task.upid, task.text) ?? {}
      if (!reason || (task.outcome === 'ok' && !isIncomplete)) return []
      if (mayHaveLeftOff(task, scene)) return []
      return {
        ...objectOf(scene, task),
        says: withReason('failed', reason),
        since: task.end ?? task.start,
        severity: 'warn',
        evidence: logEvidence(reason),
        nextStep: reason.nextStep,
        detail: task.type,
        cause: reason.code === 'no-dns' ? reason.code : undefined,
      }
    }),
  sees: (scene) =>
    isFresh(scene.snapshot.parts.tasks, scene.now) &&
    suspects(scene).every(({ upid, text }) => taskReport(scene, upid, text)),
}

/** `Backup of 303 homeassistant`, `Package lists on pve` */
const objectOf = ({ snapshot }: Scene, { type, object, node }: TaskState) => {
  const what = taskTypeIn(type) ?? nameOf(type)
  // The guest of a failed creation comes and goes.
  if (CREATES.test(type))
    return { object: keyOf('node', node), name: `${what} of ${nameOf(object)} on ${nameOf(node)}` }
  const guest = findGuest(snapshot, Number(object))
  return guest
    ? { object: keyOf('guest', guest.vmid), name: `${what} of ${guestName(guest)}` }
    : { object: keyOf('node', node), name: `${what} on ${nameOf(node)}` }
}

const readTaskLog: Reasoned = ({ detail, problem }) => ({
  why: 'The task is over, and only the person who started it knows whether it should run again.',
  commands: [
    ['Find the task', sh`pvenode task list --typefilter ${detail}`],
    ['Read its log', 'pvenode task log UPID'],
  ],
  tab: problem.object.startsWith('guest/') ? 'guest/tasks' : 'node/tasks',
})

export const taskProblems = subject({
  'task.failed': failure('Task failed', failed, ONE_OFF, {
    repair: revertResolver,
    manual: readTaskLog,
  }),
})
