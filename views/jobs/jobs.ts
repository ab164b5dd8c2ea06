import { duration } from '../../lib/base/format.ts'
import type { Job } from '../../lib/base/job.ts'
import { whenOf } from '../cluster/time-range.ts'
import { shown } from '../components/safe-text.ts'
import { createTable } from '../components/table.ts'
import { jobJson } from './job.ts'

export type JobsPage = { now: number; timeZone: string; jobs: readonly Job[] }

const table = (m: Omit<JobsPage, 'jobs'>) =>
  createTable<Job>({
    columns: [
      { key: 'id', head: 'ID', text: (j) => String(j.id), align: 'right' },
      { key: 'sign', head: 'State', text: (j) => j.state },
      { key: 'title', head: 'Job', text: (j) => shown(j.title), most: 60 },
      { key: 'text', head: 'Result', text: (j) => shown(j.text), most: 90 },
      {
        key: 'took',
        head: 'Duration',
        align: 'right',
        text: (j) => duration(((j.endedAt ?? m.now) - j.startedAt) / 1000),
      },
      { key: 'started', head: 'Started', text: (j) => whenOf(j.startedAt, m) },
    ],
  })

export const jobsText = (m: JobsPage): string =>
  m.jobs.length === 0 ? 'JOBS  None yet.\n' : `${table(m).text(m.jobs).join('\n')}\n`

export const jobsJson = (m: JobsPage) => ({
  jobs: m.jobs.map((job) => jobJson({ job })),
})
