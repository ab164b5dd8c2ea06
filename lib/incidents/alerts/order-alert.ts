import type { Events } from '../../base/events/types.ts'
import { harmless } from '../../base/sanitize.ts'
import type { AlertMessage } from './types.ts'

/** Critical, because its owner relies on it: a guest that was stopped for a while stays off. */
export const missedOrderMessage = (
  { order, why }: Events['order.missed'],
  url: string | undefined,
): AlertMessage => ({
  topic: 'critical',
  severity: 'warn',
  subject: `Not carried out: ${harmless(order, 120)}`,
  text: `${harmless(why, 500)} Jarvis does not try again.`,
  url,
})
