/** Reads one backup server, one request at a time. */
import { type Clock, hours, minutes } from '../../base/clock.ts'
import { toAppError } from '../../base/errors.ts'
import { harmless, nameOf } from '../../base/sanitize.ts'
import { permissions as permissionsOf } from '../proxmox/client.ts'
import { filled, number, type ProxmoxRow, row, rows, sorted } from '../proxmox/decode.ts'
import { path } from '../proxmox/path.ts'
import type { Pbs } from './client.ts'
import { createContentsReader } from './contents.ts'
import { readGc, readJobs } from './jobs.ts'
import { holds, missingRights } from './rights.ts'
import { createTaskWatch } from './tasks.ts'
import type { Datastore, PbsJob, PbsReading } from './types.ts'

/** On storage that hangs, each request keeps a thread of the server until its proxy restarts. */
const FIRST_PAUSE_MS = minutes(30)
const LONGEST_PAUSE_MS = hours(24)

/** What the token may see. Touches no datastore. */
export const readAccess = async (pbs: Pbs) => {
  const { version, release } = row(await pbs.call('GET', '/version'))
  const permissions = permissionsOf(await pbs.call('GET', '/access/permissions'))
  return {
    version: nameOf(`${filled(version)}.${filled(release) ?? 0}`),
    permissions,
    missing: missingRights(permissions),
    listed: rows(await pbs.call('GET', '/admin/datastore')),
  }
}

const hasPushJobs = (version: string): boolean => {
  const [major = 0, minor = 0] = version.split('.').map(Number)
  return major > 3 || (major === 3 && minor >= 3)
}

type Options = { pbs: Pbs; clock: Clock; sleeps: boolean }

const createStoreReader = (options: Options, name: string) => {
  const { pbs, clock } = options
  const reader = createContentsReader({ ...options, store: name })
  let pause: { until: number; ms: number; why: string } | undefined

  /** `D/status` and not the usage of all, which one broken file system fails as a whole. */
  const readOpen = async (seesTasks: boolean) => {
    const status = row(await pbs.call('GET', path`/admin/datastore/${name}/status`))
    const [used = 0, free = 0] = [number(status.used), number(status.avail)]
    const gc = await readGc(pbs, name)
    await reader.read(seesTasks, used)
    // As on the page of the server: blocks that are reserved for root are no room.
    return { use: used + free > 0 ? { used, total: used + free } : undefined, gc }
  }

  return {
    noteTask: reader.noteTask,
    async read(listed: ProxmoxRow, seesTasks: boolean): Promise<Datastore & { gc?: PbsJob }> {
      const shown = (condition: Datastore['condition'], why?: string): Datastore => ({
        ...{ name, condition, why, contents: reader.contents() },
        isCache: listed['backend-type'] === 's3',
      })
      const mode = /(?:^|type=)([a-z0-9-]+)(?:,|$)/.exec(filled(listed.maintenance) ?? '')?.[1]
      if (listed['mount-status'] === 'notmounted') return shown('unmounted')
      if (mode && mode !== 'read-only') return shown('maintenance', mode)
      if (pause && clock.monotonic() < pause.until) return shown('failing', pause.why)
      try {
        const found = await readOpen(seesTasks)
        pause = undefined
        return { ...shown('available', mode), ...found }
      } catch (thrown) {
        const { kind, message } = toAppError(thrown)
        if (kind === 'forbidden') return shown('no-rights', harmless(message, 400))
        if (kind === 'failed' || kind === 'not-found')
          return shown('failing', harmless(message, 400))
        if (kind !== 'timeout') throw thrown
        // A server that went off in the middle of a request has no datastore that hangs.
        await pbs.call('GET', '/version')
        const ms = Math.min(pause ? pause.ms * 2 : FIRST_PAUSE_MS, LONGEST_PAUSE_MS)
        const why = `${harmless(message, 300)} The next try is ${ms / minutes(1)} min later.`
        pause = { until: clock.monotonic() + ms, ms, why }
        return shown('failing', why)
      }
    },
  }
}

/** Returns a function that takes a reading, or throws an AppError. */
export const createPoll = (options: Options): (() => Promise<PbsReading>) => {
  const { pbs, clock } = options
  const tasks = createTaskWatch(pbs)
  const stores = new Map<string, ReturnType<typeof createStoreReader>>()
  let earlier: PbsJob[] = []

  const withTask = (gc: PbsJob): PbsJob => {
    const task = tasks.lastCollection(gc.store)
    return task && gc.last?.result !== 'ok'
      ? { ...gc, isRunning: !task.ended, last: task.ended }
      : gc
  }
  /** While a job runs, the server forgets how it ended before. That must not end its incident. */
  const withLastRun = (job: PbsJob): PbsJob =>
    job.isRunning
      ? { ...job, last: earlier.find(({ kind, id }) => kind === job.kind && id === job.id)?.last }
      : job

  return async () => {
    const at = clock.now()
    const { listed, ...access } = await readAccess(pbs)
    const seesTasks = holds(access.permissions, '/system/tasks', 'Sys.Audit')
    for (const task of await tasks.read()) for (const store of stores.values()) store.noteTask(task)
    const jobs = await readJobs(pbs, hasPushJobs(access.version))
    const datastores: Datastore[] = []
    for (const one of sorted(listed, (r) => String(r.store))) {
      const name = nameOf(filled(one.store))
      if (!stores.has(name)) stores.set(name, createStoreReader(options, name))
      const { gc, ...datastore } = await stores.get(name)!.read(one, seesTasks)
      datastores.push(datastore)
      if (gc) jobs.push(withTask(gc))
    }
    for (const name of stores.keys())
      if (!datastores.some((store) => store.name === name)) stores.delete(name)
    earlier = jobs.map(withLastRun)
    return { at, ...access, datastores, jobs: earlier }
  }
}
