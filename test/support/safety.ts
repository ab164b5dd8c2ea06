/** The safety module under test: protection only by names, level 4. */

import type { Clock } from '../../lib/base/clock.ts'
import type { Db } from '../../lib/base/db/db.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import { canonical, type Json } from '../../lib/safety/audit/canonical.ts'
import { createCommandPolicy } from '../../lib/safety/commands/command-policy.ts'
import type { ProtectionSettings } from '../../lib/safety/dependencies.ts'
import { createSafety, type Safety } from '../../lib/safety/safety.ts'
import type { SafetySettings } from '../../lib/safety/settings.ts'

/** Created once per process: its table takes some milliseconds. */
const shell = createCommandPolicy()

type Given = {
  db: Db
  clock: Clock
  snapshot(): ClusterSnapshot
  marks?: ProtectionSettings | undefined
  defaults?: Partial<SafetySettings> | undefined
  onTrip?: ((reason: string) => void) | undefined
}

export const createTestSafety = ({ db, clock, snapshot, marks, defaults, onTrip }: Given): Safety =>
  createSafety({
    db,
    clock,
    canonical: (value) => canonical(value as Json),
    clusterObjects: snapshot,
    protectionSettings: () => marks ?? {},
    defaults: { level: 4, ...defaults },
    onTrip,
    shell,
  })
