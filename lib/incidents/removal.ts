/** Incidents that no reading can end, because their object may have been removed on purpose. Pure. */
import { detailOf } from '../problems/problems.ts'
import type { Incident } from './store.ts'

export const mayBeRemoved = ({ kind, phase, endedAt }: Incident): boolean =>
  endedAt === undefined && (phase === 'uncertain' || kind === 'pool.missing')

/** `tank` of `tank/sda`. */
const poolOf = ({ problem, kind, object }: Incident): string | undefined =>
  detailOf({ id: problem, kind, object }).split('/')[0]

/** A pool takes the incidents about its space and its errors with it. */
export const goesWith = (one: Incident, removed: Incident): boolean =>
  one.id === removed.id ||
  (removed.kind === 'pool.missing' &&
    (one.kind === 'pool.errors' || one.kind === 'pool.space') &&
    one.object === removed.object &&
    poolOf(one) === poolOf(removed))
