/** What has ended a problem, and whether its object works again. Pure. */

import { type EndCause, joinActions, type Progress } from '../base/account/facts.ts'
import { parseKey } from '../base/keys.ts'
import { splitKey } from '../base/sites.ts'
import { isListedIn } from '../outages/evidence/groups.ts'
import type { WatchedSite } from './site-watch.ts'
import type { Incident, LogEntry } from './store.ts'

/** A poll may see the effect of an action before that has ended. */
export const mayHaveHelped = ({ outcome }: { outcome: Progress }): boolean =>
  ['running', 'begun', 'done', 'warnings'].includes(outcome)

/** They change nothing that a problem could depend on. */
const ONLY_LOOK = ['backup_find_working', 'guest_update_rehearse']

/** The last repair or remedy that went well, or nobody. `entries`: those since the problem came. */
export const causeOfEnd = ({ stage }: Incident, entries: readonly LogEntry[]): EndCause => {
  const actions = joinActions(entries)
    .flatMap(({ who = '', action }) => (action ? { who, ...action } : []))
    .filter(({ tool = '' }) => !ONLY_LOOK.includes(tool))
  const helpful = actions.filter(
    ({ who, outcome, isRemedy }) => mayHaveHelped({ outcome }) && (isRemedy ?? who === 'Jarvis'),
  )
  const namesOf = (some: typeof actions): string[] => [...new Set(some.map(({ name }) => name))]
  const last = helpful.at(-1)
  // A repair leaves a note only if the problem has outlasted it.
  const isOutlasted = entries.findLast(({ who }) => who === 'Jarvis')?.what === 'note'
  const isInVain = last?.who === 'Jarvis' && (stage === 'escalated' || isOutlasted)
  // A remedy whose end nobody saw may have done it, so "no repair" would be a guess.
  if (!last && actions.some(({ outcome, isRemedy }) => isRemedy && outcome === 'unknown'))
    return { is: 'itself' }
  if (!last || isInVain)
    return { is: 'itself', tried: namesOf(actions.filter(({ who }) => who === 'Jarvis')) }
  const alike = helpful.filter(({ who, tool }) => who === last.who && tool === last.tool)
  return { is: 'action', who: last.who, actions: namesOf(alike) }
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
  if (kind !== 'check.down') return false
  const failed = site.checks?.()?.filter((state) => isListedIn({ outage }, state))
  return failed !== undefined && failed.length > 0 && failed.every(({ status }) => status === 'up')
}

/** A problem also ends when its guest is deleted, and then nothing has recovered. */
export const hasLostItsGuest = ({ object }: Incident, site: WatchedSite): boolean => {
  const { kind, ref } = parseKey(splitKey(object).key)
  const { parts, guests } = site.snapshot()
  const hasList = parts.resources.at !== undefined && !parts.guests.failure
  return kind === 'guest' && hasList && !guests.some(({ vmid }) => `${vmid}` === ref)
}
