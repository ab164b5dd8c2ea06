/** Records the versions after each survey, and starts the runs that are due. */

import { hours, isWithin, minutes } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import { isKeyOf, parseKey } from '../../base/keys.ts'
import type { Log } from '../../base/log.ts'
import { keyIn, type SiteId, splitKey } from '../../base/sites.ts'
import type { SurveySighting } from '../../cluster/changes/services/surveyor.ts'
import { hasSupervisor } from '../../cluster/inside/home-assistant.ts'
import type { Inside } from '../../cluster/inside/types.ts'
import { machineKey } from '../../cluster/machine.ts'
import { toMachineArgs } from '../../incidents/repairs/repair.ts'
import { scheduleRequester } from '../../jobs/schedules/approval.ts'
import { listAddOns } from '../../jobs/versions/add-on/versions.ts'
import { KEEPERS } from '../../jobs/versions/keepers.ts'
import { followVersions } from '../../jobs/versions/record.ts'
import { findDisk, measureLack, TIGHT_PERCENT } from '../../jobs/versions/room.ts'
import type { ClusterJobs } from '../cluster-jobs.ts'
import type { ToolExecutor } from '../types.ts'
import { findDuePlan } from './keep.ts'

/** An `object` is the key of a machine with its site. */
export type VersionWatch = {
  record(site: SiteId, key: string, sighting: SurveySighting): void
  followLook(object: string, inside: Inside): void
  /** Proxmox tells of a container's tight disk minutes before the next look would. */
  followPoll(site: SiteId): void
  /** Tries the refused runs again, because the job may have been their obstacle. */
  followJobEnd(): void
  /** Starts what is due without waiting for the next look. */
  wake(object: string): void
  /** Why the last run that was due has not started or ended. */
  whyWaiting(object: string): string | undefined
  close(): void
}

type Needs = {
  clusterJobs: ClusterJobs
  tools: Pick<ToolExecutor, 'call' | 'dryRun'>
  log: Pick<Log, 'debug'>
}

const KEEPER = scheduleRequester('kept versions')
/** Without a new survey or a tight disk, only the time can make a run due. */
const REST_MS = hours(1)
const RETRY_MS = minutes(15)

export const createVersionWatch = ({ clusterJobs, tools, log }: Needs): VersionWatch => {
  const { clock } = clusterJobs
  const restsSince = new Map<string, number>()
  const failedAt = new Map<string, number>()
  const reasons = new Map<string, string>()
  const queued = new Set<string>()
  const tight = new Set<string>()
  let lastTurn: Promise<unknown> = Promise.resolve()
  let isClosed = false

  const callTool = async (object: string, cluster: SiteId, key: string): Promise<void> => {
    if (isClosed) return
    const args = cluster ? { ...toMachineArgs(key), cluster } : toMachineArgs(key)
    const request = { tool: 'version_keep', args, caller: KEEPER, waitMs: hours(3) }
    // The dry run keeps questions and repeated refusals away from the owner.
    const { whyNot, verdict } = await tools.dryRun(request)
    if (whyNot || verdict.verdict !== 'run') {
      reasons.set(object, whyNot ?? verdict.reason)
      return
    }
    reasons.delete(object)
    const { state, text } = await tools.call(request)
    if (state === 'done') return
    reasons.set(object, text)
    failedAt.set(object, clock.now())
  }

  const runIfDue = async (object: string): Promise<void> => {
    const { site, key } = splitKey(object)
    const plan = findDuePlan(clusterJobs, clusterJobs.siteOf(site), key)
    if (!plan) {
      restsSince.set(object, clock.now())
      reasons.delete(object)
      return
    }
    // A disk that fills up cannot wait for the copies of other machines.
    if (plan.dropsSetAside || plan.drop.some(({ state }) => state === 'no-room'))
      return callTool(object, site, key)
    const turn = lastTurn.then(() => callTool(object, site, key))
    lastTurn = Promise.allSettled([turn])
    await turn
  }

  const wake = (object: string): void => {
    restsSince.delete(object)
    if (isClosed || queued.has(object)) return
    queued.add(object)
    void runIfDue(object)
      .catch((error) => log.debug('versions: no run', { object, reason: messageOf(error) }))
      .finally(() => queued.delete(object))
  }

  return {
    wake,
    record(site, key, sighting) {
      const isCopy =
        isKeyOf('guest', key) && clusterJobs.copies.has(site, Number(parseKey(key).ref))
      const { supervisor, containers } = sighting.inside
      // Home Assistant also runs on other systems, where Jarvis cannot ask its Supervisor.
      if (isCopy || (!supervisor && hasSupervisor(containers))) return
      const { versions } = clusterJobs.siteOf(site).changes
      const known = versions.of(key)
      const installed = supervisor
        ? listAddOns(sighting.survey)
        : Object.values(KEEPERS).flatMap((one) => one.list(sighting.survey))
      versions.save(key, followVersions(known, installed, sighting))
      // Going back has set the newer program aside, which is to be counted even without consent.
      const former = known.filter(({ kind, replacedAt }) => kind === 'program' && replacedAt)
      if (former.some(({ id }) => installed.some((one) => one.id === id)))
        versions.requestInspection(key)
      restsSince.delete(keyIn(site, key))
      failedAt.delete(keyIn(site, key))
    },
    followLook(object, inside) {
      if (isWithin(failedAt.get(object) ?? 0, RETRY_MS, clock.now())) return
      const isResting = isWithin(restsSince.get(object) ?? 0, REST_MS, clock.now())
      // Only a look tells of an add-on's update, and its owner may install that soon.
      if (!isResting || inside.supervisor || measureLack(findDisk(inside), TIGHT_PERCENT) > 0)
        wake(object)
    },
    followPoll(id) {
      const site = clusterJobs.siteOf(id)
      for (const guest of site.cluster.snapshot().guests) {
        const key = machineKey(guest)
        const wasTight = tight.delete(keyIn(id, key))
        if (measureLack(guest.disk, TIGHT_PERCENT) <= 0) continue
        tight.add(keyIn(id, key))
        if (!wasTight && site.changes.versions.of(key).some(({ state }) => state === 'kept'))
          void site.lookAgain(key)
      }
    },
    followJobEnd() {
      for (const object of [...reasons.keys()]) {
        if (isWithin(failedAt.get(object) ?? 0, RETRY_MS, clock.now())) continue
        reasons.delete(object)
        wake(object)
      }
    },
    whyWaiting: (object) => reasons.get(object),
    close() {
      isClosed = true
    },
  }
}
