/** Runs a Proxmox task from a step of a job, once, also if Jarvis is killed at any point. */
import { seconds, sleep } from '../base/clock.ts'
import { AppError } from '../base/errors.ts'
import { harmless } from '../base/sanitize.ts'
import type { Outcome, TaskRow, Upid, Vmid, Write } from '../proxmox/types.ts'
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
}

/** `before`: the tasks of its kind that existed already. */
type Begun = { before: Upid[]; upid?: Upid | undefined }

const ROLES = ['operate', 'restore'] as const
const LOOK_MS = seconds(0.5)
const LATE_MS = seconds(3)
const LINES_IN_ERROR = 2
/** Every failed restore of a VM ends with "error before or during data restore", which names none. */
const NAMES_CAUSE = /error(?! before or during)|unexpected|corrupt|no space|premature|^vma: /i

/**
 * Calls `begin` unless an earlier attempt has started the task, and copies its log to that of the job.
 * Cancel, STOP and a time-out stop the task. Throws `failed` with `details.task` if the task fails.
 */
export const runTask = async (
  { proxmox, clock }: JobSite,
  step: Step,
  { name, node, vmid, type, asRoot = false }: TaskSpec,
  { prove, begin }: TaskStart,
): Promise<void> => {
  const { signal } = step
  const memory = memoryOf<Begun>(step, name)
  const isOurs = ({ user, token }: TaskRow): boolean =>
    asRoot
      ? user === 'root@pam'
      : ROLES.some((role) => proxmox.tokenId(role) === `${user}!${token}`)
  const list = async (): Promise<Upid[]> => {
    const filter = { source: 'all', vmid, type } as const
    const tasks = await proxmox.nodes.tasks(node, filter, { timeout: seconds(30) })
    return tasks.filter(isOurs).map(({ upid }) => upid)
  }
  const earlier = memory.get()
  const before = earlier?.before ?? (await list())
  const findNew = async () => (await list()).find((upid) => !before.includes(upid))

  /** A request whose answer was lost may not have its task yet. */
  const findLate = async () => (await findNew()) ?? sleep(clock, LATE_MS, signal).then(findNew)

  /** A command over SSH tells no task, and ends only with it. */
  const start = async (): Promise<Upid | Outcome> => {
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
  if (typeof upid !== 'string') return demandSuccess(upid, [])
  memory.set({ before, upid })

  const said: string[] = []
  const onLine = ({ t }: { t: string }): void => {
    step.log(t)
    if (NAMES_CAUSE.test(t) && said.length < LINES_IN_ERROR) said.push(t)
  }
  const outcome = await proxmox.tasks.follow(upid, { role: 'audit', signal, onLine })
  // A server that stops gives no AppError, and follows the task again after its start.
  if (signal.reason instanceof AppError) await proxmox.tasks.stop(upid).catch(() => undefined)
  signal.throwIfAborted()
  demandSuccess(outcome, said)
}

/** The exit status often names only the command that failed, and the log the reason. */
export const demandSuccess = (outcome: Outcome, said: readonly string[] = []): void => {
  if (outcome.result !== 'failed') return
  const reasons = said.filter((line) => !line.includes(outcome.text))
  const status = outcome.text.replace(/command '.*' failed/s, 'a command failed')
  const text = [status, ...reasons].map((line) => harmless(line, 200)).join('; ')
  throw new AppError(outcome.unknown ? 'unreachable' : 'failed', `Proxmox says: ${text}`, {
    ...(outcome.upid && { details: { task: outcome.upid } }),
  })
}
