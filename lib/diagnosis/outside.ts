/** What the result of a check tells by itself. Pure. */
import type { ResultCode } from '../checks/types.ts'
import type { Evidence, Found } from './types.ts'

/** The service gave no answer, or one that a restart could change. */
const OUTAGES: readonly (ResultCode | undefined)[] = [
  'refused',
  'timeout',
  'unreachable',
  'broken',
  'server-error',
  'keyword',
]
const NO_NAME: readonly (ResultCode | undefined)[] = ['unknown-name', 'no-resolver']

export const isOutage = ({ state }: Evidence): boolean => OUTAGES.includes(state.last?.code)

export const fromOutside = ({ state, proxy }: Evidence): Found | undefined => {
  if (!state.hasPassed) return undefined
  if (NO_NAME.includes(state.last?.code)) return { reason: 'no-name' }
  return proxy?.isDead ? { reason: 'proxy-dead', detail: proxy.name } : undefined
}
