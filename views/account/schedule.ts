import { dateTime, duration } from '../../lib/base/format.ts'
import type { Interval, ScheduledTaskState } from '../../lib/base/periodic/timer.ts'
import { shown } from '../components/safe-text.ts'
import { createTable } from '../components/table.ts'

export type SchedulePage = { timeZone: string; tasks: readonly ScheduledTaskState[] }

/** `every 5 min`, `03:07 each day`, `at minute 7 of each hour`, or the pattern. */
export const intervalWords = (interval: Interval): string => {
  if ('seconds' in interval) return `every ${duration(interval.seconds)}`
  const [minute, hour, ...rest] = interval.cron.split(' ')
  if (rest.join(' ') !== '* * *' || !/^\d+$/.test(minute ?? '')) return interval.cron
  return hour === '*'
    ? `at minute ${minute} of each hour`
    : `${hour!.padStart(2, '0')}:${minute!.padStart(2, '0')} each day`
}

const tableOf = ({ timeZone }: SchedulePage) => {
  const at = (time: number | undefined) => (time === undefined ? '–' : dateTime(time, timeZone))
  return createTable<ScheduledTaskState>({
    columns: [
      { key: 'what', head: 'Task', isRowHead: true, text: (t) => shown(t.name), most: 60 },
      { key: 'when', head: 'Schedule', text: (t) => intervalWords(t.interval) },
      { key: 'last', head: 'Last run', text: (t) => at(t.lastRun) },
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
      { key: 'next', head: 'Next run', text: (t) => at(t.nextRun) },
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
