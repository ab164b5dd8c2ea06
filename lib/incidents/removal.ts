import type { Incident } from './store.ts'

/** Its object cannot be seen, so no reading can end it if that was removed on purpose. */
export const mayBeRemoved = ({ phase, endedAt }: Incident): boolean =>
  endedAt === undefined && phase === 'uncertain'
