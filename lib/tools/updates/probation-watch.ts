/** Follows the probations of one site: notes failures and recoveries, and has snapshots deleted when due. */

import { days, isWithin, minutes } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import type { Log } from '../../base/log.ts'
import { type SiteId, textIn } from '../../base/sites.ts'
import { paths } from '../../base/urls.ts'
import type { GuestState } from '../../cluster/state/types.ts'
import type { Alerts } from '../../incidents/alerts/alerts.ts'
import { worksNow } from '../../jobs/judge/verdict.ts'
import { scheduleRequester } from '../../jobs/schedules/approval.ts'
import { holdsIn } from '../../jobs/steps/holds.ts'
import {
  endingOf,
  fullStorageOf,
  isSeenToWork,
  mayDelete,
} from '../../jobs/updates/probation/ending.ts'
import { review } from '../../jobs/updates/probation/review.ts'
import { countFailure, deriveState, UNSTABLE_FROM } from '../../jobs/updates/probation/state.ts'
import {
  endOf,
  isOpen,
  keepsOldImages,
  type Probation,
} from '../../jobs/updates/probation/store.ts'
import { isBackingUp } from '../../jobs/updates/schedule/standing.ts'
import type { KillSwitch } from '../../safety/kill-switch.ts'
import type { ClusterJobs } from '../cluster-jobs.ts'
import type { ToolExecutor } from '../types.ts'

/** The card of each update has named the end of its probation. */
const PROBATION = scheduleRequester('probation')

/** While nothing about a probation changes, its node is asked this often. */
const PAUSE_MS = minutes(10)
/** After a start of Jarvis, the looks into guests must first show what fails. */
const WARMS_UP_MS = minutes(10)
/** A version is not held for good, and nobody rolls back so far. */
const FORGOTTEN_MS = days(30)

type Needs = {
  clusterJobs: ClusterJobs
  tools: Pick<ToolExecutor, 'call' | 'dryRun'>
  stop: Pick<KillSwitch, 'state'>
  alerts: Pick<Alerts, 'tell' | 'link'>
  log: Pick<Log, 'warn'>
}

/** Call it whenever incidents may have changed, because a repair can end a failure within seconds. */
export const countFailures = ({ clusterJobs, alerts }: Needs): void => {
  const { probations, clock, isSuspected, failsSince } = clusterJobs
  for (const probation of probations.all().filter((one) => isOpen(one) && isSuspected(one))) {
    const { run, site, label, what, snapshot, backup } = probation
    const changes = countFailure(probation, clock.now(), failsSince(probation))
    const isNew = changes.failures === UNSTABLE_FROM && probation.failures !== UNSTABLE_FROM
    probations.change(run, isNew ? { ...changes, isHeld: true } : changes)
    if (!isNew) continue
    const choice =
      snapshot || backup
        ? 'Jarvis keeps the state from before until you roll the update back or end its probation.'
        : 'The update can no longer be rolled back. End its probation once the guest is stable.'
    alerts.tell({
      topic: 'warning',
      severity: 'warn',
      subject: textIn(site, `${label} keeps failing since its update`),
      text: `${label} has failed twice since its update of ${what}. ${choice} The schedule gives these versions to no other guest.`,
      url: alerts.link(paths.updates()),
    })
  }
}

/** Call the function that it returns every minute. It never rejects. */
export const watchProbations = (
  { clusterJobs, tools, stop, alerts, log }: Needs,
  id: SiteId,
  closing: AbortSignal,
): (() => Promise<void>) => {
  const { probations, jobs, clock } = clusterJobs
  const site = clusterJobs.siteOf(id)
  const startedAt = clock.monotonic()
  /** By run. `sign` changes with all that calls for another review. */
  const reviews = new Map<string, { at: number; sign: string }>()
  const deletions = new Map<string, { at: number; tries: number }>()
  const current = (run: string) => probations.all().find((one) => one.run === run)
  const forget = (run: string): void => {
    probations.remove(run)
    reviews.delete(run)
    deletions.delete(run)
  }

  const endingNow = (probation: Probation) => {
    const ending = endingOf(clusterJobs, site, probation)
    const isWarm = clock.monotonic() - startedAt >= WARMS_UP_MS
    return isWarm || ending === 'in-the-way' ? ending : undefined
  }

  const signOf = (probation: Probation, { vmid, node, lock }: GuestState): string => {
    const tasks = site.cluster.snapshot().tasks.filter(({ object }) => object === String(vmid))
    const lastEnd = Math.max(0, ...tasks.map(({ end = 0 }) => end))
    const { isHeld, isKept } = probation
    return [
      node,
      lock,
      lastEnd,
      isHeld,
      isKept,
      isSeenToWork(site, probation),
      endingNow(probation),
    ].join()
  }

  /** A deletion that fails leaves a failed task each time, so the pauses grow. */
  const requestCleanUp = async (probation: Probation): Promise<void> => {
    const { run, vmid, label } = probation
    const { at = 0, tries = 0 } = deletions.get(run) ?? {}
    if (isWithin(at, PAUSE_MS * 2 ** tries, clock.now())) return
    const args = id ? { vmid, ifDue: true, cluster: id } : { vmid, ifDue: true }
    const request = { tool: 'guest_update_accept', args, caller: PROBATION }
    const { whyNot, verdict } = await tools.dryRun(request)
    if (whyNot || verdict.verdict !== 'run') return
    const storage = endingNow(probation) === 'no-room' && fullStorageOf(site, probation)
    deletions.set(run, { at: clock.now(), tries: tries + 1 })
    const job = (await tools.call(request)).data?.job
    if (typeof job !== 'number') return
    if (storage)
      alerts.tell({
        topic: 'warning',
        severity: 'warn',
        subject: textIn(id, `The update of ${label} loses its snapshot early`),
        text: `${storage} is nearly full, and the checks of ${label} pass. So Jarvis is deleting the snapshot, without which the update cannot be rolled back.`,
        url: alerts.link(paths.job(job)),
      })
    await jobs.ended(job)
  }

  const advance = async (probation: Probation, guest: GuestState): Promise<void> => {
    const { run, awaited, snapshot, isRolledBack } = probation
    if (awaited && !guest.lock && isSeenToWork(site, probation)) {
      if (!(await worksNow(site, closing, guest, awaited))) return
      const isHeld = (isRolledBack || probation.isOnOldImages) && probation.isHeld
      return probations.change(run, {
        hasWorked: true,
        hasRecovered: true,
        awaited: undefined,
        isHeld,
      })
    }
    const ending = endingNow(probation)
    // A backup job fails for a guest that is locked when its turn comes.
    if (ending === 'passed' && isBackingUp(site, guest.node) && !fullStorageOf(site, probation))
      return
    if (mayDelete(probation, ending)) return requestCleanUp(probation)
    // From here on, the version that it has left is held as after a rollback.
    if (ending === 'passed' && probation.isOnOldImages)
      return probations.change(run, { isRolledBack: true })
    if (deriveState(probation, false) === 'unstable') return
    const overMs = clock.now() - endOf(probation)
    const isUndone = isRolledBack && !probation.isHeld && !awaited
    if (ending !== 'passed' && !isUndone && !probation.isOver && overMs < FORGOTTEN_MS) return
    // Without it, its restore would count as the rollback of the older update.
    const explainsRestore = probations
      .of(id, guest.vmid)
      .some((one) => one.job < probation.job && one.backup && isOpen(one))
    const hasImages = keepsOldImages(probation) && overMs < FORGOTTEN_MS
    if (!snapshot && !explainsRestore && !hasImages) return forget(run)
    probations.change(run, { isOver: true, isHeld: false, awaited: undefined })
    if (hasImages) await requestCleanUp(probation)
  }

  const follow = async (run: string): Promise<void> => {
    const probation = current(run)
    const guest = probation && site.cluster.guest(probation.vmid)
    if (!probation || !guest || guest.condition === 'unknown') return
    const isInJob = () => jobs.whyHeld(holdsIn(id, { guests: [guest] })) !== undefined
    if (isInJob()) return
    const hasFailed = !probation.hasWorked && jobs.find(probation.job)?.state === 'failed'
    if (isOpen(probation) && (hasFailed || clusterJobs.isSuspected(probation)))
      probations.change(run, { isHeld: true })

    const [last, sign] = [reviews.get(run), signOf(probation, guest)]
    const pauseMs = isOpen(probation) || probation.awaited ? PAUSE_MS : days(1)
    if (last?.sign === sign && isWithin(last.at, pauseMs, clock.now())) return
    reviews.set(run, { at: clock.now(), sign })
    const hasNewer = probations.of(id, guest.vmid).some(({ job }) => job > probation.job)
    const changes = await review(site, guest, probation, hasNewer)
    if (changes === 'busy' || isInJob() || !current(run)) return void reviews.delete(run)
    if (changes === 'replaced') return forget(run)
    probations.change(run, changes)
    if (changes.isRolledBack || changes.isOver) {
      site.forgetUpdates(guest.vmid)
      clusterJobs.looks.outdate({ site: id, vmid: guest.vmid })
    }
    if (stop.state().pressed) return void reviews.delete(run)
    await advance(current(run)!, guest)
  }

  let isBusy = false
  return async () => {
    if (isBusy) return
    isBusy = true
    for (const { run, vmid } of probations.all().filter((one) => one.site === id)) {
      if (closing.aborted) return
      await follow(run).catch((thrown) =>
        log.warn('updates: a probation was not reviewed', { vmid, reason: messageOf(thrown) }),
      )
    }
    isBusy = false
  }
}
