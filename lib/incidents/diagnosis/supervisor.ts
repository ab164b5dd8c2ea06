/** Finds a Supervisor of Home Assistant that keeps a failed service from being restarted. Pure. */

import { minutes, seconds } from '../../base/clock.ts'
import {
  CORE,
  findSlug,
  isCoreOrAddOn,
  SUPERVISOR_CONTAINER,
} from '../../cluster/inside/home-assistant.ts'
import type { Inside, ServiceOwner } from '../../cluster/inside/types.ts'
import { machineKey } from '../../cluster/machine.ts'
import type { MachineState } from '../../cluster/state/machines.ts'
import type { SupervisorFault } from './record.ts'
import type { OutageScene } from './scene.ts'

/** The Supervisor starts its containers one after the other within this time after a boot. */
export const SUPERVISOR_STARTS_MS = minutes(10)
/** It needs about a minute for its own restart or update. */
const SILENT_MS = minutes(3)
/** It gives a start of Core up to 25 minutes, and waits two for an add-on. */
const STUCK_MS = { core: minutes(30), addOn: minutes(5) }

/** systemd restarts a Supervisor that ends, and gives up after five times. So only one that still runs is worth a restart. */
export const explainSilence = ({ containers = [] }: Inside): SupervisorFault =>
  containers.some(({ name, state }) => name === SUPERVISOR_CONTAINER && state === 'running')
    ? 'hangs'
    : 'ended'

export const findSupervisorFault = (
  service: ServiceOwner | undefined,
  inside: Inside,
  guest: MachineState,
  { now, seenAtOf }: OutageScene,
): SupervisorFault | undefined => {
  const { supervisor } = inside
  if (!supervisor || !service || !isCoreOrAddOn(service.name)) return undefined
  if (seconds(guest.uptime ?? Number.POSITIVE_INFINITY) < SUPERVISOR_STARTS_MS) return undefined
  // Any other work, such as a restore or a migration, must not be interrupted.
  if (supervisor.work.some(({ is }) => is !== 'start')) return undefined
  if (supervisor.isSilent) {
    const silentSince = seenAtOf?.(`guest.supervisor-silent ${machineKey(guest)}`) ?? now
    return now - silentSince >= SILENT_MS ? explainSilence(inside) : undefined
  }
  const slug = findSlug(service.name)
  const isStuck = supervisor.work.some(
    ({ on, since = inside.at }) =>
      on === (slug ?? CORE) && inside.at - since >= STUCK_MS[slug ? 'addOn' : 'core'],
  )
  return isStuck ? 'stuck' : undefined
}
