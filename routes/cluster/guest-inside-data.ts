import { seconds } from '../../lib/base/clock.ts'
import { keyOf } from '../../lib/base/keys.ts'
import { guestRef } from '../../lib/base/sites.ts'
import { downUnitsOf, missingMountsOf } from '../../lib/cluster/inside/faults.ts'
import { OBSTACLES } from '../../lib/cluster/inside/obstacles.ts'
import { machineKey } from '../../lib/cluster/machine.ts'
import type { GuestState } from '../../lib/cluster/state/types.ts'
import type { Caller } from '../../lib/safety/accounts/auth.ts'
import type { InsideView } from '../../views/cluster/guest-inside.ts'
import type { RouteServices } from '../context.ts'

const PATIENCE_MS = seconds(3)

/** The last look into a guest, for its page. After an action, it waits briefly for the next one. */
export const insideOf = async (
  { sites, tools, clock, applications }: RouteServices,
  guest: GuestState,
  { scope }: Pick<Caller, 'scope'>,
): Promise<InsideView> => {
  const { insides, hasSsh } = sites.of(guest.site)
  const ref = guestRef(guest)
  const changedAt = tools.last(keyOf('guest', ref))?.endedAt ?? 0
  const last = insides?.of(machineKey(guest))
  if (insides && last && last.at < changedAt)
    await new Promise<void>((resolve) => {
      const cancel = clock.after(PATIENCE_MS, resolve)
      void insides.look(machineKey(guest)).then(cancel).then(resolve)
    })
  const source = insides ? 'on' : hasSsh ? 'off' : 'no SSH'
  const look = insides?.of(machineKey(guest))
  const code = insides?.obstacleOf(machineKey(guest))
  return {
    guest,
    source,
    look,
    downUnits: look ? downUnitsOf(look) : [],
    missingMounts: look ? missingMountsOf(look, guest.kind) : [],
    obstacle: code && { code, reason: OBSTACLES[code] },
    parts: applications
      .of(guest.site, machineKey(guest))
      .flatMap(({ services }) => services.map(({ name }) => name)),
    mayAct: scope !== 'view',
  }
}
