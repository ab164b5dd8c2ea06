import { type Clock, hours } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import { AppError } from '../../base/errors.ts'
import { count } from '../../base/format.ts'
import type { Job, JobRequester } from '../../base/job.ts'
import type { Jobs } from '../../jobs/jobs.ts'
import { defineJob, type StepContext } from '../../jobs/types.ts'
import type { ScanOptions } from './scan/scan.ts'
import type { ScanInventory } from './scan/targets.ts'
import { createProjectStore, type ProjectStore } from './store.ts'

export type Projects = ReturnType<typeof createProjects>

type Options = Pick<ScanOptions, 'ssh' | 'settings'> & {
  db: Db
  clock: Clock
  jobs: Pick<Jobs, 'register' | 'start' | 'openOn'>
  hasSshKey: boolean
  inventory(signal: AbortSignal): Promise<ScanInventory>
}

/** `since`: when the scan began (ms). `isScanOnly`: nothing is to be generated from it. */
type ScanInput = { since: number; isScanOnly: boolean }
type ScanListener = (scan: ScanInput & Pick<StepContext<ScanInput>, 'by' | 'log'>) => unknown

const TARGET = 'projects'

/** The registry of projects, and the job that fills it. */
export const createProjects = (options: Options) => {
  const { jobs, clock } = options
  const store = createProjectStore(options)
  const listeners: ScanListener[] = []

  const refresh = async ({ signal, log }: Pick<ScanOptions, 'signal' | 'log'>) => {
    const { scanCluster } = await import('./scan/scan.ts')
    await scanCluster(await options.inventory(signal), { ...options, store, signal, log })
    store.sweep()
  }
  const run = async ({ input, by, signal, log }: StepContext<ScanInput>) => {
    await refresh({ signal, log })
    const summary = summarise(store, input.since)
    for (const listener of listeners) await listener({ ...input, by, log })
    return summary
  }
  const job = defineJob<ScanInput>({
    kind: 'projects.scan',
    target: () => TARGET,
    title: () => 'Scan for projects',
    continuesAfterAbsence: true,
    steps: () => [{ name: 'Search the hosts', run, isDone: () => false, timeoutMs: hours(12) }],
  })
  jobs.register(job)

  return {
    ...store,
    /** Scans without a job and without calling listeners. */
    refresh,
    runningScan: (): Job | undefined => jobs.openOn(TARGET),
    /** Starts a scan, or returns the running one. Throws `conflict` without SSH, `halted` on STOP. */
    scan(by: JobRequester, { isScanOnly = false } = {}): Job {
      if (!options.hasSshKey)
        throw new AppError('conflict', 'The scan needs SSH.', {
          next: 'Set it up in Settings, Cluster, SSH.',
        })
      return jobs.openOn(TARGET) ?? jobs.start(job, { since: clock.now(), isScanOnly }, by)
    },
    /** The job awaits `listener` after the last host. */
    onScanned: (listener: ScanListener): void => void listeners.push(listener),
  }
}

/** Throws `failed` if no host could be scanned. */
const summarise = (store: ProjectStore, since: number): string => {
  const scans = store.scans()
  if (!scans.some(({ outcome }) => outcome === 'complete' || outcome === 'partial'))
    throw new AppError('failed', `No host could be scanned. ${scans[0]?.reason ?? ''}`.trim())
  const complete = scans.filter(({ outcome }) => outcome === 'complete').length
  const changes = count(store.changesSince(since).length, 'change')
  return `${count(store.list().length, 'project')}, ${changes}. ${complete} of ${count(scans.length, 'host')} scanned completely.`
}
