/** Tasks of Proxmox that failed in the last hour. */

import { hours, isFresh } from '../../base/clock.ts'
import { keyOf } from '../../base/keys.ts'
import { harmless, nameOf } from '../../base/sanitize.ts'
import { isConsoleTask, taskTypeIn } from '../../base/task-types.ts'
import { findGuest } from '../../cluster/state/find-guest.ts'
import type { TaskState } from '../../cluster/state/types.ts'
import { guestName } from '../scene.ts'
import type { Rule, Scene } from '../types.ts'

const SHOWN_MS = hours(1)

/** A later success of the same task on the same object ends the problem. */
const isRepeated = (task: TaskState, all: readonly TaskState[]) =>
  all.some(
    (t) =>
      t.type === task.type &&
      t.object === task.object &&
      t.start > task.start &&
      (t.outcome === 'ok' || t.outcome === 'warnings'),
  )

const failed: Rule = {
  kind: 'task.failed',
  find: (scene) => {
    const { tasks } = scene.snapshot
    return (
      tasks
        .filter((t) => t.outcome === 'failed' && scene.now - (t.end ?? t.start) < SHOWN_MS)
        .filter((t) => !isConsoleTask(t))
        // Failed backups are a problem of their own, which lasts longer.
        .filter((t) => t.type !== 'vzdump' && !isRepeated(t, tasks))
        .map((task) => ({
          ...objectOf(scene, task),
          says: 'failed',
          since: task.end ?? task.start,
          severity: 'warn',
          evidence: [{ label: 'Message', value: harmless(task.text) }],
          nextStep: 'Read the log of the task.',
          detail: task.type,
        }))
    )
  },
  sees: ({ snapshot: { parts }, now }) => isFresh(parts.tasks, now),
}

/** `Backup of 303 homeassistant`, `Package lists on pve` */
const objectOf = ({ snapshot }: Scene, { type, object, node }: TaskState) => {
  const what = taskTypeIn(type) ?? nameOf(type)
  const guest = findGuest(snapshot, Number(object))
  return guest
    ? { object: keyOf('guest', guest.vmid), name: `${what} of ${guestName(guest)}` }
    : { object: keyOf('node', node), name: `${what} on ${nameOf(node)}` }
}

export const taskRules: readonly Rule[] = [failed]
