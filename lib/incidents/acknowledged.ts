import { kindInfo } from './problems/registry.ts'
import type { Incident } from './store.ts'

/**
 * Advice and news of a past event have no reminders, so to acknowledge them is to accept them, and they leave
 * the headline. A failure is shown and repaired as before.
 */
export const isOptional = ({ kind, severity }: Incident): boolean => {
  const { isAdvice, isOneOff = false } = kindInfo(kind)
  return severity !== 'crit' && (severity === 'info' || isAdvice || isOneOff)
}

export const isAccepted = (incident: Incident | undefined): boolean =>
  incident?.state === 'dismissed' && isOptional(incident)
