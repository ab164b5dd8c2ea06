/** What has ended a problem, and whether its object works again. Pure. */

import { minutes } from '../base/clock.ts'
import { parseKey } from '../base/keys.ts'
import { harmless, nameOf } from '../base/sanitize.ts'
import { type EndCause, joinActions, type LoggedAction } from '../base/sentences/facts.ts'
import { splitKey } from '../base/sites.ts'
import { findByService } from '../cluster/applications/find.ts'
import { judgeService } from '../cluster/applications/state.ts'
import type { Application } from '../cluster/applications/types.ts'
import type { ServiceOwner } from '../cluster/inside/types.ts'
import { isListedIn } from './diagnosis/evidence/groups.ts'
import { failedServiceOf } from './problems/failed-service.ts'
import { identityOf, type SiteWatch, type WatchedSite } from './site-watch.ts'
import type { Incident, IncidentLogEntry } from './store.ts'

/** A poll may see the effect of an action before that has ended. */
export const mayHaveHelped = ({ outcome, isInDoubt, isInPlace }: LoggedAction): boolean =>
  !isInDoubt && (isInPlace || ['running', 'begun', 'done', 'warnings'].includes(outcome))

/** They change nothing that a problem could depend on. */
const ONLY_LOOK = ['backup_find_working', 'guest_update_rehearse']

/** An action has not helped if the problem is still there after this time. */
export const VERIFY_MS = minutes(5)

/** The last remedy that the problem has not outlasted, or nobody. `entries`: those since the problem came. */
export const causeOfEnd = (
  { stage, severity }: Incident,
  entries: readonly IncidentLogEntry[],
  now: number,
): EndCause => {
  // A repair leaves a note only if the problem has outlasted it, or if it was cancelled before it could tell.
  const isVerdict = ({ who, what }: IncidentLogEntry, at: number): boolean =>
    who === 'Jarvis' && what === 'note' && !entries[at - 1]?.action?.isInPlace
  const afterNote = entries.slice(entries.findLastIndex(isVerdict) + 1)
  const helpful = joinActions(afterNote)
    .flatMap(({ who = '', action }) => (action ? { who, ...action } : []))
    .filter(({ tool = '' }) => !ONLY_LOOK.includes(tool))
    .filter((one) => mayHaveHelped(one) && (one.isRemedy ?? one.who === 'Jarvis'))
  const last = helpful.at(-1)
  if (!last || (last.who === 'Jarvis' && stage === 'escalated' && !last.isInPlace))
    return { is: 'itself' }

  const endedAt = afterNote.findLast(({ action }) => action && action.id === last.id)!.at
  const hasEnded = last.outcome !== 'running' && last.outcome !== 'begun'
  // The reading behind a recommendation may be repeated only hours later.
  if (hasEnded && severity !== 'info' && now - endedAt > VERIFY_MS) return { is: 'itself' }
  const alike = helpful.filter(({ who, tool }) => who === last.who && tool === last.tool)
  const named = new Map(alike.map(({ name, phrase }) => [name, phrase]))
  return { is: 'action', who: last.who, actions: [...named.keys()], phrases: [...named.values()] }
}

/** Whether an incident is clearing after a change whose job has seen the application work. A restart proves less. */
export const isProvedOver = ({ end }: Incident, entries: readonly IncidentLogEntry[]): boolean => {
  const last = entries.findLast(({ what }) => what === 'action' || what === 'returned')?.action
  if (end?.cause.is !== 'action' || end.awaitsData || !last?.job) return false
  return last.outcome === 'done' && last.tool !== 'application_restart'
}

/** For outages: whether what was down is seen to be up. */
export const isBack = ({ kind, object, outage }: Incident, site: WatchedSite): boolean => {
  const { cluster, nodes, guests } = site.snapshot()
  const { ref } = parseKey(splitKey(object).key)
  if (kind === 'quorum.lost') return cluster.quorate === true
  if (kind === 'node.lost' || kind === 'node.down')
    return nodes.some(({ name, reach }) => name === ref && reach === 'online')
  if (kind === 'guest.crashed' || kind === 'guest.stopped')
    return guests.some(({ vmid, condition }) => `${vmid}` === ref && condition === 'running')
  if (!outage) return false
  const failed = site.checks?.()?.filter((state) => isListedIn({ outage }, state))
  return failed !== undefined && failed.length > 0 && failed.every(({ status }) => status === 'up')
}

/** A service may answer during a start that fails in the end, so only a later result counts. `at` is in ms. */
export const hasPassedSince = (
  { outage }: Pick<Incident, 'outage'>,
  at: number,
  site: WatchedSite,
): boolean =>
  (site.checks?.() ?? [])
    .filter((state) => !state.isPaused && isListedIn({ outage }, state))
    .every(({ last }) => last?.code === 'ok' && last.at > at)

/** A problem also ends when its guest is deleted, and then nothing has recovered. */
const hasLostItsGuest = ({ object }: Incident, site: WatchedSite): boolean => {
  const { kind, ref } = parseKey(splitKey(object).key)
  const { parts, guests } = site.snapshot()
  const hasList = parts.resources.at !== undefined && !parts.guests.failure
  return kind === 'guest' && hasList && !guests.some(({ vmid }) => `${vmid}` === ref)
}

const findService = (incident: Incident): ServiceOwner | undefined =>
  failedServiceOf(identityOf({ ...incident, id: incident.problem }))

const findApplication = (incident: Incident, site: WatchedSite): Application | undefined => {
  const service = findService(incident)
  const { key } = splitKey(incident.object)
  return service && findByService(site.diagnosis?.applicationsOf?.(key), service)
}

/** The incident of a unit or container lists no checks, so those that fail with it are followed until they pass. */
export const followFailedChecks = (
  open: readonly Incident[],
  watch: SiteWatch,
): SiteWatch['failedChecks'] => {
  const followed: SiteWatch['failedChecks'] = new Map()
  for (const incident of open) {
    const names = new Set(watch.failedChecks.get(incident.id) ?? [])
    const application = findApplication(incident, watch)
    if (!application && !incident.outage) continue
    for (const state of watch.checks?.() ?? []) {
      const { name } = state.check
      if (state.status === 'up') names.delete(name)
      if (state.status !== 'down') continue
      if (application?.checks.includes(name) || isListedIn(incident, state)) names.add(name)
    }
    if (names.size > 0) followed.set(incident.id, [...names])
  }
  return followed
}

const describeDroppedCheck = ({ id, outage }: Incident, watch: SiteWatch): string | undefined => {
  const running = watch.checks?.()?.filter(({ isPaused }) => !isPaused)
  if (!running) return undefined
  const followed = (watch.failedChecks.get(id) ?? []).map((name) => harmless(name))
  const dropped = [...(outage?.checks ?? []), ...followed].find(
    (name) => !running.some(({ check }) => harmless(check.name) === name),
  )
  return dropped && `the check ${dropped} was paused or deleted`
}

const describeStoppedService = (incident: Incident, site: WatchedSite): string | undefined => {
  const failed = findService(incident)
  if (!failed) return undefined
  const inside = site.inside?.(splitKey(incident.object).key)
  const main = findApplication(incident, site)?.services[0]
  for (const service of main ? [failed, main] : [failed]) {
    const state = judgeService(service, inside)
    if (state === 'missing') return `${nameOf(service.name)} was deleted`
    // A service outside any application may be a job, which stops when it has succeeded.
    const isByHand = inside?.containers?.find(({ name }) => name === service.name)?.end?.isByHand
    if (state === 'stopped' && (main || isByHand)) return `${nameOf(service.name)} was stopped`
  }
  return undefined
}

/** Says why a problem has ended although nothing is seen to have recovered. */
export const explainMootEnd = (incident: Incident, watch: SiteWatch): string | undefined => {
  if (isBack(incident, watch)) return describeDroppedCheck(incident, watch)
  // The list does not tell whether the guest was deleted, or the token may no longer see it.
  if (hasLostItsGuest(incident, watch)) return 'Proxmox no longer lists the guest'
  return describeStoppedService(incident, watch) ?? describeDroppedCheck(incident, watch)
}
