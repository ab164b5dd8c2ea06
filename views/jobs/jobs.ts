/** `/jobs`: work in steps, the newest first. */
import { html } from 'hono/html'
import { duration } from '../../lib/base/format.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Job } from '../../lib/jobs/types.ts'
import { nothing } from '../cluster/loaded.ts'
import { head, type PageBody } from '../cluster/page-header.ts'
import { whenOf } from '../cluster/time-range.ts'
import { glyph } from '../components/icons.ts'
import { panel } from '../components/panel.ts'
import { iso } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import { createTable } from '../components/table.ts'
import { jobJson } from './job.ts'
import { signOf } from './steps.ts'

export type JobsPage = { now: number; timeZone: string; jobs: readonly Job[] }

export const jobsPage = (m: JobsPage): PageBody => ({
  title: 'Jobs',
  body: html`${head([], { title: 'Activity', facts: ['Restores, updates, repairs, builds and runs of Claude Code: work in steps that survives a restart.'] })}
${panel({
  id: 'jobs',
  title: 'All jobs',
  now: m.now,
  limit: Number.POSITIVE_INFINITY,
  state: m.jobs.length === 0 ? 'empty' : 'fresh',
  body: m.jobs.length === 0 ? nothing('No job has run yet.') : table(m).html(m.jobs),
})}`,
})

const table = (m: Omit<JobsPage, 'jobs'>) =>
  createTable<Job>({
    class: 'plain',
    columns: [
      { key: 'id', head: 'ID', text: (j) => String(j.id), align: 'right' },
      { key: 'sign', head: 'State', text: (j) => j.state, html: (j) => glyph(...signOf(j)) },
      {
        key: 'title',
        head: 'Job',
        isRowHead: true,
        text: (j) => shown(j.title),
        html: (j) => html`<a href="${paths.job(j.id)}">${shown(j.title)}</a>`,
        most: 60,
      },
      { key: 'text', head: 'Result', text: (j) => shown(j.text), most: 90 },
      {
        key: 'took',
        head: 'Duration',
        align: 'right',
        text: (j) => duration(((j.endedAt ?? m.now) - j.startedAt) / 1000),
      },
      {
        key: 'started',
        head: 'Started',
        text: (j) => whenOf(j.startedAt, m),
        html: (j) => html`<time datetime="${iso(j.startedAt)}">${whenOf(j.startedAt, m)}</time>`,
      },
    ],
  })

export const jobsText = (m: JobsPage): string =>
  m.jobs.length === 0 ? 'JOBS  None yet.\n' : `${table(m).text(m.jobs).join('\n')}\n`

export const jobsJson = (m: JobsPage) => ({
  jobs: m.jobs.map((job) => jobJson({ job })),
})
