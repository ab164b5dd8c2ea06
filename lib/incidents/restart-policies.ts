/** When Jarvis starts a guest again by itself. The names are those of Docker. */

import type { Clock } from '../base/clock.ts'
import type { Db } from '../base/db/db.ts'
import { refIn, type SiteId } from '../base/sites.ts'
import type { Vmid } from '../cluster/proxmox/types.ts'
import { DEFAULT_POLICY, type RestartPolicy } from '../cluster/state/past.ts'

export type RestartPolicies = {
  of(vmid: Vmid, site?: SiteId): RestartPolicy
  set(vmid: Vmid, policy: RestartPolicy, madeBy: string, site?: SiteId): void
  /** A new guest with the same number starts with the default. */
  forget(vmid: Vmid, site?: SiteId): void
}

type Options = { db: Db; clock: Pick<Clock, 'now'> }

export const createRestartPolicies = ({ db, clock }: Options): RestartPolicies => {
  const rows = db.all<{ vmid: Vmid; policy: RestartPolicy; site: string }>(
    'select * from restart_policies',
  )
  const policies = new Map(
    rows.map(({ vmid, policy, site }) => [refIn(site || undefined, vmid), policy]),
  )
  return {
    of: (vmid, site) => policies.get(refIn(site, vmid)) ?? DEFAULT_POLICY,
    set(vmid, policy, madeBy, site) {
      const values = [vmid, policy, madeBy, clock.now(), site ?? '']
      db.run('insert or replace into restart_policies values (?, ?, ?, ?, ?)', values)
      policies.set(refIn(site, vmid), policy)
    },
    forget(vmid, site) {
      if (policies.delete(refIn(site, vmid)))
        db.run('delete from restart_policies where site = ? and vmid = ?', [site ?? '', vmid])
    },
  }
}
