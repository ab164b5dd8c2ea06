/** The state of the simulated backup server. Times are seconds since 1970, as in its API. */

export const DAY = 86_400
const GIB = 2 ** 30

export type Snapshot = {
  time: number
  state?: 'ok' | 'failed' | undefined
  isDamaged?: boolean
  isUnfinished?: boolean
}
export type Group = { ns: string; type: 'vm' | 'ct' | 'host'; id: string; snapshots: Snapshot[] }

export type Store = {
  name: string
  total: number
  used: number
  /** The part of `used` that garbage collection frees. */
  garbage?: number
  groups: Group[]
  maintenance?: string | undefined
  isUnplugged?: boolean
  /** Its listings never answer. */
  hangs?: boolean
}

export type Task = {
  upid: string
  type: string
  id: string
  start: number
  end?: number
  status?: string
}

export type Job = {
  kind: 'gc' | 'verify' | 'sync' | 'prune'
  id: string
  store: string
  settings: Record<string, unknown>
  /** The error of its next runs. */
  error?: string | undefined
  last?: Task
  /** Of garbage collection: its status names only a run that succeeded. */
  lastGood?: Task
}

export type PbsWorld = ReturnType<typeof createPbsWorld>
export type Size = { groups: number; snapshots: number }

const TYPES = {
  gc: 'garbage_collection',
  verify: 'verificationjob',
  sync: 'syncjob',
  prune: 'prunejob',
}

const hex = (n: number): string => n.toString(16).toUpperCase().padStart(8, '0')

export const setGarbage = (store: Store, bytes: number): void => {
  store.used += bytes - (store.garbage ?? 0)
  store.garbage = bytes
}

export const createPbsWorld = (now: () => number, size: Size = { groups: 4, snapshots: 7 }) => {
  const night = now() - 3600
  const groups = (): Group[] =>
    Array.from({ length: size.groups }, (_, i) => ({
      ...{ ns: 'office', type: i % 2 ? 'ct' : 'vm', id: String(500 + i) },
      snapshots: Array.from({ length: size.snapshots }, (_, n) => ({
        time: night - n * DAY,
        state: 'ok',
      })),
    }))
  const stores: Store[] = [
    { name: 'main', total: 3600 * GIB, used: 1480 * GIB, groups: groups() },
    { name: 'offsite', total: 1800 * GIB, used: 610 * GIB, groups: [] },
  ]
  const jobs: Job[] = [
    ...stores.map(({ name }): Job => ({ kind: 'gc', id: name, store: name, settings: {} })),
    { kind: 'verify', id: 'verify-main', store: 'main', settings: { 'outdated-after': 30 } },
    { kind: 'prune', id: 'prune-main', store: 'main', settings: { 'keep-daily': 7 } },
    { kind: 'sync', id: 'sync-offsite', store: 'offsite', settings: { 'remote-store': 'main' } },
  ]
  const tasks: Task[] = []

  const startTask = (type: string, id: string, start = now()): Task => {
    const escaped = id.replace(/[^\w.]/g, (c) => `\\x${c.charCodeAt(0).toString(16)}`)
    const upid = `UPID:pbs:0000003C:00229AD3:${hex(tasks.length)}:${hex(start)}:${type}:${escaped}:root@pam:`
    tasks.unshift({ upid, type, id, start })
    return tasks[0]!
  }
  /** Returns the status of the task. */
  const verify = (snapshots: readonly Snapshot[]): string => {
    for (const snapshot of snapshots) snapshot.state = snapshot.isDamaged ? 'failed' : 'ok'
    return snapshots.some(({ isDamaged }) => isDamaged)
      ? 'verification failed - please check the log for details'
      : 'OK'
  }
  /** Returns the task and the function that ends it. Prune and sync jobs change nothing. */
  const startJob = (job: Job, start = now()) => {
    const { kind, id, store } = job
    const name = {
      gc: store,
      prune: store,
      verify: `${store}:${id}`,
      sync: `-:main:${store}::${id}`,
    }
    const task = startTask(TYPES[kind], name[kind], start)
    job.last = task
    const finish = (end = now()): void => {
      const own = stores.find((one) => one.name === store)!
      const all = () => own.groups.flatMap((g) => g.snapshots)
      const status = job.error ?? (kind === 'verify' ? verify(all().filter((s) => !s.state)) : 'OK')
      Object.assign(task, { end, status })
      if (status !== 'OK') return
      job.lastGood = task
      if (kind === 'gc') setGarbage(own, 0)
    }
    return { task, finish }
  }
  for (const job of jobs) startJob(job, night + 600).finish(night + 640)

  return {
    ...{ now, stores, jobs, tasks, startTask, startJob, verify },
    isOff: false,
    isRevoked: false,
    users: new Set<string>(),
    /** Secrets by token id. */
    tokens: new Map<string, string>(),
    acl: [] as { path: string; ugid: string; roleid: string }[],
  }
}
