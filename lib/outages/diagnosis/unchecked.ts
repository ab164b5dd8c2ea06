/** Without a check, a service works again once one process has lasted a minute with its former ports open. Pure. */
import { days, minutes } from '../../base/clock.ts'
import { nameOf } from '../../base/sanitize.ts'
import { type Inside, LASTS_MS, type Owner } from '../../cluster/inside/types.ts'
import type { GuestState } from '../../cluster/state/types.ts'
import type { Outcome } from '../../problems/repair.ts'
import type { Assessment, Finding, Scene } from '../../problems/types.ts'
import { problemOfService } from '../evidence/collect.ts'
import { examinedIn } from '../evidence/target.ts'

/** A slow application opens its ports within this time. */
const OPENS_MS = minutes(5)
/** A service that has run this long without a port has had that port switched off. */
const FORGOTTEN_MS = days(1)

/** Keeps the open incident of a service that runs again, until the service has proved to work. */
export const findUnproven = (
  service: Owner,
  inside: Inside,
  guest: GuestState,
  scene: Scene,
): Assessment | undefined => {
  if (!inside.examined || scene.sinceOf?.(problemOfService(service, guest)) === undefined)
    return undefined
  // A look that has run out of time proves nothing.
  const examined = examinedIn(inside, service)
  const ageMs = examined ? inside.at - (examined.startedAt ?? 0) : 0
  const [port] = examined?.closedPorts ?? []
  if (ageMs >= (port === undefined ? LASTS_MS : FORGOTTEN_MS)) return undefined
  const common = { detail: service.name, evidence: [], mayRepair: false }
  const name = nameOf(service.name)
  if (ageMs >= OPENS_MS)
    return {
      ...common,
      says: `has a service that runs, but no longer listens on port ${port} (${name})`,
      nextStep: 'Read its log. Another program may have taken the port.',
      cause: 'port-closed',
    }
  const isYoung = ageMs < LASTS_MS
  return {
    ...common,
    says: `has a service that has just started again (${name})`,
    nextStep: isYoung
      ? 'It has started again, but has not yet run for a minute.'
      : `It has started again, but does not listen on port ${port} yet.`,
    cause: isYoung ? 'young' : 'opening',
    keepsWords: true,
  }
}

export const judgeProof = ({ cause }: Finding): Outcome =>
  cause === 'opening' ? 'starting' : undefined
