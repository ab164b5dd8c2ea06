/** The tasks of a backup server: which have ended since the last poll, and how one of ours ends. */
import { type Clock, minutes, seconds, sleep } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import { filled, number, row, rows } from '../proxmox/decode.ts'
import { type ProxmoxParams, path } from '../proxmox/path.ts'
import type { WriteOutcome } from '../proxmox/types.ts'
import type { Pbs } from './client.ts'
import { runOf } from './jobs.ts'
import type { PbsRun } from './types.ts'

export type Task = {
  upid: string
  type: string
  /** Begins with its datastore, except for sync jobs: `main:ct/120/6B2FC9CF`. */
  object: string
  /** Seconds, on the clock of the server. */
  start: number
  ended: PbsRun | undefined
}

const list = async (pbs: Pbs, filter: ProxmoxParams): Promise<Task[]> =>
  rows(await pbs.call('GET', '/nodes/localhost/tasks', filter)).map((r) => ({
    upid: filled(r.upid) ?? '',
    type: filled(r.worker_type) ?? '',
    object: filled(r.worker_id) ?? '',
    start: number(r.starttime) ?? 0,
    ended: runOf(r.status, r.endtime, r.upid),
  }))

export const createTaskWatch = (pbs: Pbs) => {
  let since: number | undefined
  let known = new Set<string>()
  const collections = new Map<string, Task>()
  return {
    /** Those that have ended since the last call. */
    async read(): Promise<Task[]> {
      const isFirst = since === undefined
      const earlier = isFirst ? await list(pbs, { typefilter: 'garbage_collection' }) : []
      const tasks = await list(pbs, isFirst ? {} : { since, limit: 0 })
      for (const task of [...earlier, ...tasks].sort((a, b) => a.start - b.start))
        if (task.type === 'garbage_collection') collections.set(task.object, task)
      const ended = tasks.filter((task) => task.ended)
      const news = ended.filter(({ upid }) => !known.has(upid))
      known = new Set(ended.map(({ upid }) => upid))
      // `since` compares start times, so it must not pass a task that still runs.
      const newest = tasks.reduce((most, { start }) => Math.max(most, start), since ?? 0)
      since = tasks.reduce((at, task) => (task.ended ? at : Math.min(at, task.start)), newest)
      return news
    },
    /** The status of garbage collection tells nothing before its first success. */
    lastCollection: (store: string): Task | undefined => collections.get(store),
  }
}

const SILENT_MS = minutes(5)

/** Waits for the end. `stopped` aborts the task; `closing` only stops waiting. Never rejects. */
export const followTask = async (
  pbs: Pbs,
  upid: string,
  clock: Clock,
  { stopped, closing }: { stopped: AbortSignal; closing: AbortSignal },
): Promise<WriteOutcome> => {
  const task = path`/nodes/localhost/tasks/${upid}`
  const abort = () => void pbs.call('DELETE', task).catch(() => undefined)
  stopped.addEventListener('abort', abort, { once: true })
  if (stopped.aborted) abort()
  let heardAt = clock.monotonic()
  let why = 'Jarvis has stopped'
  for (let pause = 250; !closing.aborted && clock.monotonic() - heardAt < SILENT_MS; pause *= 2) {
    await sleep(clock, Math.min(pause, seconds(5)), closing).catch(() => undefined)
    try {
      const { exitstatus } = row(await pbs.call('GET', `${task}/status`))
      heardAt = clock.monotonic()
      const run = runOf(exitstatus, heardAt / 1000, upid)
      if (!run) continue
      stopped.removeEventListener('abort', abort)
      return run.result === 'ok' ? { result: 'ok' } : { result: run.result, text: run.text }
    } catch (error) {
      why = messageOf(error)
    }
  }
  stopped.removeEventListener('abort', abort)
  return { result: 'failed', unknown: true, text: why }
}
