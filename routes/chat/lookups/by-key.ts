/** For look-ups of records, which name their object by its key. */

import { guestLabel } from '../../../lib/assistant/chat/lookups/guests.ts'
import type { Asked, Lookup, Said } from '../../../lib/assistant/chat/lookups/lookup.ts'
import { plainText } from '../../../lib/assistant/chat/lookups/saying.ts'
import { keyOf, parseKey } from '../../../lib/base/keys.ts'
import { guestRef } from '../../../lib/base/sites.ts'
import { guestByRef } from '../../../lib/cluster/sites/rows.ts'
import type { ClusterSnapshot } from '../../../lib/cluster/state/types.ts'
import type { Moment } from '../../../views/components/panel-state.ts'
import type { RouteServices } from '../../context.ts'

export const momentOf = ({ snapshot, timeZone }: Asked): Moment => ({ now: snapshot.now, timeZone })

/** The same answer about a node and about a guest, by its key. */
export const byKey = (
  say: (asked: Asked, key: string, label: string) => Said,
): Pick<Lookup, 'node' | 'guest'> => ({
  node: (asked, { name }) => say(asked, keyOf('node', name), plainText(name)),
  guest: (asked, guest) => say(asked, keyOf('guest', guestRef(guest)), guestLabel(guest)),
})

export const labelOfKey = (snapshot: ClusterSnapshot, key: string): string => {
  const { kind, ref } = parseKey(key)
  const guest = kind === 'guest' && guestByRef(snapshot, ref)
  return guest ? guestLabel(guest) : `the ${kind} ${plainText(ref)}`
}

/** As `labelOfKey`, but an application has its name. */
export const nameObject = (
  { applications, cluster }: Pick<RouteServices, 'applications' | 'cluster'>,
  key: string,
): string => {
  const application = applications.list().find(({ id }) => keyOf('application', id) === key)
  return application ? plainText(application.name) : labelOfKey(cluster.snapshot(), key)
}
