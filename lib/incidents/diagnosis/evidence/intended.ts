/** Tells whether a person, an update or a backup has caused the outage of a check, so that it is no flapping. Pure. */

import { minutes } from '../../../base/clock.ts'
import type { CheckState } from '../../../cluster/checks/types.ts'
import { hasSupervisor } from '../../../cluster/inside/home-assistant.ts'
import { machineKey } from '../../../cluster/machine.ts'
import type { OutageReason } from '../reasons.ts'
import type { OutageScene } from '../scene.ts'
import { diagnosisOf } from './collect.ts'
import { isExcused } from './excuses.ts'
import { guestOf } from './failing-checks.ts'
import { examinedIn, serviceOf } from './target.ts'

const INTENDED: readonly (OutageReason | undefined)[] = [
  'stopped',
  'paused',
  'removed',
  'vm-paused',
  'maintenance',
  'installing',
  'just-updated',
  'stopped-by-upgrade',
  'supervisor-busy',
]

/** A person restarts a service within this time after changing it. */
const APPLIES_MS = minutes(5)

/** The Supervisor of Home Assistant restarts a crashed container just as a person would, so its restarts prove nothing. */
const wasRestartedCleanly = (state: CheckState, machine: string, scene: OutageScene): boolean => {
  const [inside, service] = [scene.inside?.(machine), serviceOf(state)]
  const { startedAt = 0, crashes = [] } = examinedIn(inside, service) ?? {}
  const { passedAt = state.since } = state
  if (!inside || startedAt < passedAt) return false
  if (service?.kind === 'unit') return !crashes.some(({ at }) => at >= passedAt)
  const container = inside.containers?.find(({ name }) => name === service?.name)
  return !hasSupervisor(inside.containers) && !container?.hasCrashed
}

export const isIntended = (state: CheckState, scene: OutageScene): boolean => {
  const guest = guestOf(state, scene)
  if (!guest) return false
  const machine = machineKey(guest)
  const name = serviceOf(state)?.name ?? ''
  return (
    isExcused(guest, scene) ||
    INTENDED.includes(diagnosisOf(state, scene)?.reason) ||
    wasRestartedCleanly(state, machine, scene) ||
    (scene.changes?.of(machine) ?? []).some(
      ({ services, latest }) => services?.includes(name) && latest > state.since - APPLIES_MS,
    )
  )
}
