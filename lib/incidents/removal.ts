/** Incidents that no reading can end, because their object may have been removed on purpose. Pure. */
import { isKeyOf } from '../base/keys.ts'
import { detailOf } from './problems/problems.ts'
import type { Incident } from './store.ts'

export const mayBeRemoved = ({ kind, phase, endedAt, outage }: Incident): boolean =>
  endedAt === undefined &&
  (outage?.removed !== undefined ||
    outage?.restraint === 'may-be-meant' ||
    phase === 'uncertain' ||
    kind === 'pool.missing' ||
    kind === 'storage.disk-lost')

/** `tank` of `tank/sda`. */
const poolOf = ({ problem, kind, object }: Incident): string | undefined =>
  detailOf({ id: problem, kind, object }).split('/')[0]

/** A storage or datastore takes its other incidents with it, and a pool those about its space and errors. */
export const goesWith = (one: Incident, removed: Incident): boolean => {
  if (one.id === removed.id) return true
  if (one.object !== removed.object || !mayBeRemoved(one)) return false
  if (isKeyOf('storage', one.object) || isKeyOf('backup-server', one.object)) return true
  return (
    removed.kind === 'pool.missing' &&
    (one.kind === 'pool.errors' || one.kind === 'pool.space') &&
    poolOf(one) === poolOf(removed)
  )
}
