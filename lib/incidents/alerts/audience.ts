/** Which topics deliver an incident. */

import { kindInfo } from '../problems/registry.ts'
import type { Incident } from '../store.ts'
import type { AlertTopic } from './types.ts'

/** A channel gets the incident if it has one of them. */
export const topicsOf = ({ severity, kind }: Pick<Incident, 'severity' | 'kind'>): AlertTopic[] => {
  if (severity === 'info') return []
  if (severity === 'crit') return ['critical']
  return kindInfo(kind)?.isAdvice ? ['warning'] : ['warning', 'failure']
}
