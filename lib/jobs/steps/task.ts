/** Runs a Proxmox task from a step of a job, once, also if Jarvis is killed at any point. */
import { seconds, sleep } from '../../base/clock.ts'
import { AppError } from '../../base/errors.ts'
import { explain, quoteLine } from '../../base/failures/decisive-lines.ts'
import {
  findOwnTask,
  finishOrCancel,
  requireSuccess,
} from '../../cluster/proxmox/tasks/own-tasks.ts'
import type { Upid, Vmid, Write, WriteOutcome } from '../../cluster/proxmox/types.ts'
import { memoryOf } from './step.ts'
import type { JobSite, Step } from './types.ts'

/**
 * `type` as in the task list: `vzrestore`, `qmstart`. `name` is unique within the step. `asRoot`: it is
 * started over SSH, and not with a token.
 */
export type TaskSpec = { name: string; node: string; vmid: Vmid; type: string; asRoot?: boolean }

export type TaskStart = {
  /** Runs before each request, and throws if it must not be sent. */
  prove?(): Promise<void>
  begin(): Promise<Write>
  /** Stops the task as a cancellation does, and its reason is thrown. */
  limit?: AbortSignal | undefined
}

/** `before`: the tasks of its kind that existed already. */
type Begun = { before: Upid[]; upid?: Upid | undefined }

/**
 * The task has then done nothing, so the next attempt of the step starts a new one. A running replication
 * holds the lock in `pve-manager`.
 */
const IS_LOCKED =
  /\b(?:CT|VM) is locked \(|can't lock file '\/(?:var|run)\/lock\/(?:lxc|qemu-server|pve-manager)\//
const LOOK_MS = seconds(0.5)
const LATE_MS = seconds(3)
const LINES_IN_ERROR = 2
/** Of a longer log, the start and the end are kept: tar complains once for each file. */
const MOST_LINES = 1000

/**
 * Calls `begin` unless an earlier attempt has started the task, and copies its log to that of the job.
 * Cancel, STOP and a time-out stop the task. Throws `failed` with `details.task` if the task fails.
 */
export const runTask = async (
  { proxmox, clock }: JobSite,
  step: Step,
  { name, node, vmid, type, asRoot = false }: TaskSpec,
  { prove, begin, limit }: TaskStart,
): Promise<void> => {
  const signal = limit ? AbortSignal.any([step.signal, limit]) : step.signal
  const memory = memoryOf<Begun>(step, name)
  const starters = asRoot ? ['root@pam'] : [proxmox.tokenId('operate'), proxmox.tokenId('restore')]
  const list = () =>
    proxmox.nodes.tasks(node, { source: 'all', vmid, type }, { timeout: seconds(30) })
  const earlier = memory.get()
  const before = earlier?.before ?? (await list()).map(({ upid }) => upid)
  const sought = { types: [type], id: `${vmid}`, starters, after: before }
  const findNew = async () => findOwnTask(await list(), sought)

  /** A request whose answer was lost may not have its task yet. */
  const findLate = async () => (await findNew()) ?? sleep(clock, LATE_MS, signal).then(findNew)

  /** A command over SSH tells no task, and ends only with it. */
  const start = async (): Promise<Upid | WriteOutcome> => {
    await prove?.()
    signal.throwIfAborted()
    memory.set({ before })
    const write = await begin()
    if (write.upid) return write.upid
    for (;;) {
      const ended = await Promise.race([write.outcome, sleep(clock, LOOK_MS)])
      const found = (await findNew()) ?? ended
      if (found) return found
    }
  }
  const started = earlier && (earlier.upid ?? (await findLate()))
  const upid = started ?? (await start())
  if (typeof upid !== 'string') return requireSuccess(upid, [])
  memory.set({ before, upid })

  const lines: string[] = []
  const onLine = ({ t }: { t: string }): void => {
    step.log(t)
    lines.push(t)
    if (lines.length > MOST_LINES) lines.splice(MOST_LINES / 2, 1)
  }
  const following = proxmox.tasks.follow(upid, { role: 'audit', signal, onLine })
  const outcome = await finishOrCancel(
    proxmox.tasks,
    { upid, outcome: following },
    signal,
    'operate',
  )
  signal.throwIfAborted()
  if (outcome.result !== 'failed') return
  const said = explain(lines).causes.slice(0, LINES_IN_ERROR).map(quoteLine)
  if ([outcome.text, ...said].some((line) => IS_LOCKED.test(line))) {
    memory.set({ before: [...before, upid] })
    throw new AppError('busy', `Something else had locked ${vmid}.`)
  }
  // The job names the guest. This VMID may be that of a temporary copy, which nobody knows.
  const text = outcome.text.replace(/^unable to restore (?:CT|VM) \d+ - /, '')
  requireSuccess({ ...outcome, text }, said)
}
