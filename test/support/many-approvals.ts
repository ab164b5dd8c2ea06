import { systemClock } from '../../lib/base/clock.ts'
import type { Db } from '../../lib/base/db/db.ts'
import { createApprovals } from '../../lib/safety/approvals.ts'
import { canonical } from '../../lib/safety/audit/canonical.ts'

/** Stores open requests, each from another script. */
export const seedApprovals = (db: Db, count: number, clock = systemClock): void => {
  const store = createApprovals({ db, clock, canonical: canonical as (value: unknown) => string })
  for (let i = 0; i < count; i++)
    store.request({
      tool: 'guest_reboot',
      args: { vmid: 303 },
      target: 'guest/303',
      targetState: '',
      label: '303 homeassistant',
      plan: {},
      tier: 'YELLOW',
      rule: 'level',
      by: { name: `script ${i}`, kind: 'machine', from: '127.0.0.1' },
    })
}
