/** What has ended a problem, and whether its object works again. Pure. */

import { type EndCause, joinActions, type LoggedAction } from '../base/account/facts.ts'
import { minutes } from '../base/clock.ts'
import { parseKey } from '../base/keys.ts'
import { splitKey } from '../base/sites.ts'
import { formerPhrase } from '../compat/former-phrases.ts'
import { isListedIn } from '../outages/evidence/groups.ts'
import type { WatchedSite } from './site-watch.ts'
import type { Incident, LogEntry } from './store.ts'

/** A poll may see the effect of an action before that has ended. */
export const mayHaveHelped = ({ outcome, isInDoubt }: LoggedAction): boolean =>
  !isInDoubt && ['running', 'begun', 'done', 'warnings'].includes(outcome)

/** They change nothing that a problem could depend on. */
const ONLY_LOOK = ['backup_find_working', 'guest_update_rehearse']

/** An action has not helped if the problem is still there after this time. */
export const VERIFY_MS = minutes(5)

/** The last remedy that the problem has not outlasted, or nobody. `entries`: those since the problem came. */
export const causeOfEnd = (
  { stage, severity }: Incident,
  entries: readonly LogEntry[],
  now: number,
): EndCause => {
  // A repair leaves a note only if the problem has outlasted it.
  const afterNote = entries.slice(
    entries.findLastIndex(({ who, what }) => who === 'Jarvis' && what === 'note') + 1,
  )
  const helpful = joinActions(afterNote)
    .flatMap(({ who = '', action }) => (action ? { who, ...action } : []))
    .filter(({ tool = '' }) => !ONLY_LOOK.includes(tool))
    .filter((one) => mayHaveHelped(one) && (one.isRemedy ?? one.who === 'Jarvis'))
  const last = helpful.at(-1)
  if (!last || (last.who === 'Jarvis' && stage === 'escalated')) return { is: 'itself' }

  const endedAt = afterNote.findLast(({ action }) => action && action.id === last.id)!.at
  const hasEnded = last.outcome !== 'running' && last.outcome !== 'begun'
  // The reading behind a recommendation may be repeated only hours later.
  if (hasEnded && severity !== 'info' && now - endedAt > VERIFY_MS) return { is: 'itself' }
  const alike = helpful.filter(({ who, tool }) => who === last.who && tool === last.tool)
  const named = new Map(alike.map(({ name, phrase }) => [name, phrase ?? formerPhrase(name)]))
  return { is: 'action', who: last.who, actions: [...named.keys()], phrases: [...named.values()] }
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

/** A problem also ends when its guest is deleted, and then nothing has recovered. */
export const hasLostItsGuest = ({ object }: Incident, site: WatchedSite): boolean => {
  const { kind, ref } = parseKey(splitKey(object).key)
  const { parts, guests } = site.snapshot()
  const hasList = parts.resources.at !== undefined && !parts.guests.failure
  return kind === 'guest' && hasList && !guests.some(({ vmid }) => `${vmid}` === ref)
}
