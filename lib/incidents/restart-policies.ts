/** When Jarvis starts a guest again by itself. The names are those of Docker. */

import type { Clock } from '../base/clock.ts'
import type { Db } from '../db/db.ts'
import { DEFAULT_POLICY, type RestartPolicy } from '../problems/history.ts'
import type { Vmid } from '../proxmox/types.ts'

export type RestartPolicies = {
  of(vmid: Vmid): RestartPolicy
  set(vmid: Vmid, policy: RestartPolicy, madeBy: string): void
  /** A new guest with the same number starts with the default. */
  forget(vmid: Vmid): void
}

type Options = { db: Db; clock: Pick<Clock, 'now'> }

export const createRestartPolicies = ({ db, clock }: Options): RestartPolicies => {
  const rows = db.all<{ vmid: Vmid; policy: RestartPolicy }>('select * from restart_policies')
  const policies = new Map(rows.map(({ vmid, policy }) => [vmid, policy]))
  return {
    of: (vmid) => policies.get(vmid) ?? DEFAULT_POLICY,
    set(vmid, policy, madeBy) {
      const values = [vmid, policy, madeBy, clock.now()]
      db.run('insert or replace into restart_policies values (?, ?, ?, ?)', values)
      policies.set(vmid, policy)
    },
    forget(vmid) {
      if (policies.delete(vmid)) db.run('delete from restart_policies where vmid = ?', [vmid])
    },
  }
}
