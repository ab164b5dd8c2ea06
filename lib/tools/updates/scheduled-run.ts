/** Drives the schedule of updates of one site: begins a run, starts its next job, and reports its end. */

import { isWithin, minutes } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import type { Log } from '../../base/log.ts'
import type { Requester } from '../../base/requester.ts'
import { UPDATE_SCHEDULE } from '../../base/requester.ts'
import { keyIn, type SiteId, textIn } from '../../base/sites.ts'
import { paths } from '../../base/urls.ts'
import type { Alerts } from '../../incidents/alerts/alerts.ts'
import { scheduleRequester } from '../../jobs/schedules/approval.ts'
import { describeMissed, windowWithoutRun } from '../../jobs/schedules/window.ts'
import { guestKey } from '../../jobs/steps/holds.ts'
import type { GuestsInput } from '../../jobs/updates/guest-input.ts'
import { flagsOf } from '../../jobs/updates/guest-input.ts'
import { MOST_JOBS, updatesTarget, windowOf } from '../../jobs/updates/results.ts'
import { listsDue, lookWhereDue } from '../../jobs/updates/schedule/look.ts'
import {
  keyOfItem,
  progressOf,
  type ScheduledUpdate,
  type ScheduleProgress,
} from '../../jobs/updates/schedule/progress.ts'
import { type Summary, summaryOf } from '../../jobs/updates/schedule/report.ts'
import type { ScheduleRun } from '../../jobs/updates/schedule/store.ts'
import type { KillSwitch } from '../../safety/kill-switch.ts'
import type { ClusterJobs } from '../cluster-jobs.ts'
import type { ToolExecutor } from '../types.ts'
import { LISTS_KEY } from './due.ts'

const SCHEDULE: Requester = scheduleRequester(UPDATE_SCHEDULE)

/** After a refusal, and before a failure becomes a problem. */
const PAUSE_MS = minutes(10)

type Needs = {
  clusterJobs: ClusterJobs
  tools: Pick<ToolExecutor, 'call' | 'last'>
  stop: Pick<KillSwitch, 'state'>
  alerts: Pick<Alerts, 'tell' | 'link'>
  log: Pick<Log, 'error'>
}

export type ScheduledUpdates = {
  /** Does in the background whatever is due. Call it every minute, and when a job has ended. */
  advance(): void
  /** Why it has not got on for a while. */
  whyStuck(): string | undefined
  close(): void
}

export const createScheduledUpdates = (
  { clusterJobs, tools, stop, alerts, log }: Needs,
  id: SiteId,
): ScheduledUpdates => {
  const { schedules, jobs, clock, timeZone, presence } = clusterJobs
  const site = clusterJobs.siteOf(id)
  let [isBusy, isWanted, isClosed] = [false, false, false]
  let failing: { since: number; reason: string } | undefined
  let listsRefusedAt: number | undefined
  const mayAct = () => !isClosed && !stop.state().pressed
  const call = (tool: string, args: object) =>
    tools.call({ tool, args: id ? { ...args, cluster: id } : args, caller: SCHEDULE })

  /** The open run. A window that Jarvis has missed gets one too, which only reports that. */
  const currentRun = (): ScheduleRun | undefined => {
    const [schedule, before, now] = [schedules.of(id), schedules.runOf(id), clock.now()]
    if (before && !before.report) return before
    if (!schedule) return undefined
    const { approvedAt, approvedBy: _, ...bounds } = schedule
    const window = windowWithoutRun(schedule, before, timeZone, now)
    if (!window) return undefined
    const run = { ...window, bounds, approvedAt, refusals: {}, earlier: before?.report }
    schedules.setRun(id, run)
    return run
  }

  const start = async (run: ScheduleRun, item: ScheduledUpdate): Promise<void> => {
    const object = guestKey(id, item.guest.vmid)
    await presence.read(object)
    if (presence.of(object) || !mayAct()) return
    const args = { vmid: item.guest.vmid, ...flagsOf(item.kind) }
    const { state, text, data } = await call('guest_update_due', args)
    // A job that has failed at once is an attempt like any other.
    if (state === 'done' || state === 'running' || data?.job || !mayAct()) return
    const key = keyOfItem(item)
    const refusal = { at: clock.now(), tries: (run.refusals[key]?.tries ?? 0) + 1, text }
    schedules.setRun(id, { ...run, refusals: { ...run.refusals, [key]: refusal } })
    isWanted = true
  }

  /** The guest that has waited longest comes first, so that failures of others cannot keep it waiting. */
  const nextOf = (ready: readonly ScheduledUpdate[]): ScheduledUpdate | undefined => {
    const rehearsed = ready.find(({ rehearsal }) => rehearsal)
    if (rehearsed || ready.length < 2) return rehearsed ?? ready[0]
    const recent = jobs
      .list({ target: updatesTarget({ site: id }), limit: MOST_JOBS })
      .flatMap((job) =>
        windowOf(job) ? (job.input as GuestsInput).guests.map(({ ref }) => ref.vmid) : [],
      )
    const idleFor = ({ guest }: ScheduledUpdate) =>
      recent.includes(guest.vmid) ? recent.indexOf(guest.vmid) : recent.length
    return ready.toSorted((a, b) => idleFor(b) - idleFor(a))[0]
  }

  /** Requests the approval for the updates of the nodes, and says so. */
  const prepareNodes = async (): Promise<string | undefined> => {
    const nodes = site.cluster
      .snapshot()
      .nodes.filter(({ reach }) => reach === 'online')
      .map(({ name }) => name)
    if (nodes.length === 0) return undefined
    const { approval, text, error } = await call('node_update', { nodes })
    if (!approval)
      // Without an error, an earlier request for the same update has been approved.
      return !error || error.code === 'nothing-to-mend'
        ? undefined
        : `Jarvis could not prepare the update of the nodes. ${text}`
    const path = paths.approval(approval.id)
    return `Updates wait on nodes, which no schedule installs. Review and approve them within a day: ${alerts.link(path) ?? path}`
  }

  const report = (
    run: ScheduleRun,
    { subject, text, isBad }: Summary,
    also: readonly 'approval'[] = [],
  ): void => {
    const stored = { ...run, earlier: undefined, report: { at: clock.now(), subject, text } }
    // A daily schedule would otherwise repeat itself every day.
    const isNews = run.bounds.day !== 'daily' || isBad || text !== run.earlier?.text
    const message = { subject: textIn(id, subject), text, url: alerts.link(paths.updates()) }
    schedules.setRun(id, stored, () => {
      if (isBad)
        alerts.tell({ ...message, topic: 'warning', severity: 'warn' }, [
          'report',
          'failure',
          ...also,
        ])
      else if (isNews) alerts.tell({ ...message, topic: 'report', severity: 'info' }, also)
    })
  }

  const reportMissed = (run: ScheduleRun): void => {
    report(run, {
      subject: 'Scheduled updates have not run',
      text: describeMissed(run.bounds, run, timeZone, clock.now()),
      isBad: true,
    })
  }

  const conclude = async (run: ScheduleRun, progress: ScheduleProgress): Promise<void> => {
    const isStopped = stop.state().pressed
    const schedule = schedules.of(id)
    const mayAsk =
      !isStopped && schedule && schedule.packages !== 'none' && !clusterJobs.whyPaused(schedule)
    const nodes = mayAsk ? await prepareNodes() : undefined
    if (isClosed) return
    const whyOver = isStopped ? 'STOP is pressed.' : progress.whyOver
    const summary = summaryOf(progress, whyOver, nodes, run.bounds.probationHours !== 0)
    report(run, summary, nodes ? ['approval'] : [])
  }

  const refreshLists = async (): Promise<void> => {
    if (listsDue(clusterJobs, site).length === 0) return
    if (listsRefusedAt !== undefined && isWithin(listsRefusedAt, PAUSE_MS, clock.now())) return
    if (tools.last(keyIn(id, LISTS_KEY))?.state === 'running') return
    // Jarvis' own apt would take the lock from a person who works there.
    for (const { vmid } of listsDue(clusterJobs, site)) await presence.read(guestKey(id, vmid))
    if (!mayAct() || listsDue(clusterJobs, site).length === 0) return
    const { state } = await call('guest_update_lists', {})
    listsRefusedAt = state === 'done' || state === 'running' ? undefined : clock.now()
  }

  const step = async (): Promise<void> => {
    const run = currentRun()
    if (run?.isMissed) return reportMissed(run)
    if (site.ssh) await lookWhereDue(clusterJobs, site, mayAct)
    if (site.ssh && mayAct()) await refreshLists()
    if (!run || isClosed) return

    const progress = progressOf(clusterJobs, site, run)
    const { items, attempts, whyOver } = progress
    if (attempts.some(({ job }) => job.state === 'running')) return
    // Until the first poll, no guest is known.
    const isKnown = site.cluster.snapshot().guests.length > 0
    if (whyOver || (isKnown && items.every(({ is }) => is === 'settled')))
      return conclude(run, progress)
    if (!mayAct() || jobs.openOn(updatesTarget({ site: id }))) return
    const next = nextOf(items.filter(({ is }) => is === 'ready'))
    if (next) await start(run, next)
  }

  const work = async (): Promise<void> => {
    isBusy = true
    while (isWanted && !isClosed) {
      isWanted = false
      try {
        await step()
        failing = undefined
      } catch (thrown) {
        const reason = messageOf(thrown)
        if (!failing && !isClosed) log.error('updates: the schedule cannot go on', { reason })
        failing = { since: failing?.since ?? clock.now(), reason }
      }
    }
    isBusy = false
  }

  return {
    advance() {
      isWanted = true
      if (!isBusy) void work()
    },
    whyStuck: () =>
      failing && !isWithin(failing.since, PAUSE_MS, clock.now()) ? failing.reason : undefined,
    close() {
      isClosed = true
    },
  }
}
