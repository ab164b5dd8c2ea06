import { kindInfo } from '../problems/registry.ts'
import type { Incident } from './store.ts'

/**
 * Advice and news of a past event have no reminders, so to acknowledge them is to accept them, and they leave
 * the headline. A failure is shown and repaired as before.
 */
export const isAccepted = (incident: Incident | undefined): boolean => {
  if (incident?.state !== 'dismissed' || incident.severity === 'crit') return false
  const { isAdvice, isOneOff = false } = kindInfo(incident.kind)
  return incident.severity === 'info' || isAdvice || isOneOff
}
