/** Periodic work: when it ran last, how that ended, and when it runs next. */
import { html } from 'hono/html'
import { dateTime, duration } from '../../lib/base/format.ts'
import type { Interval, ScheduledTaskState } from '../../lib/periodic/schedule.ts'
import { head, type PageBody } from '../cluster/page-header.ts'
import { glyph } from '../components/icons.ts'
import { shown } from '../components/safe-text.ts'
import { createTable } from '../components/table.ts'
import { block } from './block.ts'

export type SchedulePage = { timeZone: string; tasks: readonly ScheduledTaskState[] }

export const schedulePage = (m: SchedulePage): PageBody => ({
  title: 'Schedule',
  assets: ['settings.css'],
  body: html`${head([{ text: 'Schedule' }], { title: 'Schedule' })}
${block(
  'periodic',
  'Scheduled tasks',
  html`<p class="note">Times are in ${m.timeZone}. Tasks missed while Jarvis was off run once at startup.</p>
${tableOf(m).html([...m.tasks].sort((a, b) => a.name.localeCompare(b.name)))}`,
)}`,
})

/** `every 5 min`, `03:07 each day`, `at minute 7 of each hour`, or the pattern. */
export const intervalWords = (interval: Interval): string => {
  if ('seconds' in interval) return `every ${duration(interval.seconds)}`
  const [minute, hour, ...rest] = interval.cron.split(' ')
  if (rest.join(' ') !== '* * *' || !/^\d+$/.test(minute ?? '')) return interval.cron
  return hour === '*'
    ? `at minute ${minute} of each hour`
    : `${hour!.padStart(2, '0')}:${minute!.padStart(2, '0')} each day`
}

const signOf = ({ running, lastRun, lastResult }: ScheduledTaskState) => {
  if (running) return glyph('working', 'running')
  if (lastRun === undefined) return glyph('off', 'has not run yet')
  return lastResult === 'ok' ? glyph('proven', 'OK') : glyph('failed', 'failed')
}

const tableOf = ({ timeZone }: SchedulePage) => {
  const at = (time: number | undefined) => (time === undefined ? '–' : dateTime(time, timeZone))
  return createTable<ScheduledTaskState>({
    class: 'plain long schedule',
    columns: [
      { key: 'sign', head: '', class: 'sign', html: signOf },
      { key: 'what', head: 'Task', isRowHead: true, text: (t) => shown(t.name), most: 60 },
      { key: 'when', head: 'Schedule', text: (t) => intervalWords(t.interval) },
      { key: 'last', head: 'Last run', class: 'last-run', text: (t) => at(t.lastRun) },
      {
        key: 'result',
        head: 'Result',
        text: (t) => (t.lastRun === undefined ? '' : shown(t.lastResult)),
        most: 80,
      },
      {
        key: 'took',
        head: 'Duration',
        align: 'right',
        text: (t) => (t.took === undefined ? '' : `${t.took} ms`),
      },
      { key: 'next', head: 'Next run', class: 'next-run', text: (t) => at(t.nextRun) },
    ],
  })
}

export const scheduleText = (m: SchedulePage): string => tableOf(m).text(m.tasks).join('\n')

export const scheduleJson = ({ tasks }: SchedulePage) => ({
  tasks: tasks.map(({ name, interval, running, lastRun, lastResult, took, nextRun }) => ({
    name,
    when: intervalWords(interval),
    running,
    lastRun: isoOr(lastRun),
    lastResult: lastResult ?? null,
    tookMs: took ?? null,
    nextRun: isoOr(nextRun),
  })),
})

const isoOr = (at: number | undefined) => (at === undefined ? null : new Date(at).toISOString())
