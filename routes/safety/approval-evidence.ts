import { hours, isFresh } from '../../lib/base/clock.ts'
import { keyOf } from '../../lib/base/keys.ts'
import { guestRef } from '../../lib/base/sites.ts'
import type { Caller } from '../../lib/safety/accounts/auth.ts'
import type { Approval } from '../../lib/safety/approvals.ts'
import type { ApprovalEvidence } from '../../views/safety/approval-evidence.ts'
import { pastOf } from '../cluster/graph-data.ts'
import type { AppContext } from '../context.ts'

const SHOWN_EVENTS = 5

/** Fills gaps in the graphs of an open approval; a slow node delays the card by at most 2 s. */
export const loadEvidence = (
  { cluster, clock }: AppContext,
  { state, target }: Approval,
): Promise<void> | undefined =>
  state === 'open' ? cluster.history.load(target, clock.now() - hours(1)) : undefined

/** The last hour of a guest or node, from stored samples. Undefined for other targets. */
export const evidenceOf = (
  app: AppContext,
  subject: string,
  viewer: Caller,
): ApprovalEvidence | undefined => {
  const { guests, nodes, parts } = app.cluster.snapshot()
  const guest = guests.find((one) => keyOf('guest', guestRef(one)) === subject)
  const node = nodes.find(({ name }) => keyOf('node', name) === subject)
  const name = guest ? `${guestRef(guest)} ${guest.name}` : node?.name
  if (!name) return undefined
  const isSeen = guest ? guest.condition !== 'unknown' : node?.reach === 'online'
  const isNow = isSeen && isFresh(parts.resources, app.clock.now())
  return {
    name,
    past: pastOf(app, { subject, range: 'hour', own: ['cpu', 'netin', 'netout'], isNow }),
    events: app.events.query({ subject, limit: SHOWN_EVENTS, openOnly: viewer.scope === 'view' }),
  }
}
