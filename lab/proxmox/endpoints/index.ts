/** All API calls that the lab supports. */

import type { Kind } from '../../world/types.ts'
import type { Kit, Route } from '../routing.ts'
import { groupRoutes } from './access/groups.ts'
import { userTokenRoutes } from './access/user-tokens.ts'
import { userRoutes } from './access/users.ts'
import { agentRoutes } from './agent.ts'
import { backupJobRoutes } from './backups/backup-jobs.ts'
import { fileRestoreRoutes } from './backups/file-restore.ts'
import { restoreRoutes } from './backups/restore.ts'
import { vzdumpRoutes } from './backups/vzdump.ts'
import { cephRoutes } from './ceph.ts'
import { cloneRoutes } from './clone.ts'
import { clusterRoutes } from './cluster.ts'
import { contentRoutes } from './content.ts'
import { createRoutes } from './create.ts'
import { destroyRoutes } from './destroy.ts'
import { guestRoutes } from './guests.ts'
import { haRoutes } from './ha.ts'
import { nodeDiskRoutes } from './hardware.ts'
import { healthRoutes } from './health.ts'
import { loginRoutes } from './login.ts'
import { migrateRoutes } from './migrate.ts'
import { nodeChangeRoutes } from './node-changes.ts'
import { nodeLogRoutes } from './node-logs.ts'
import { nodeNetworkRoutes } from './node-network.ts'
import { nodeRoutes } from './nodes.ts'
import { poolRoutes } from './pools.ts'
import { powerRoutes } from './power.ts'
import { resizeRoutes } from './resize.ts'
import { rightsRoutes } from './rights.ts'
import { rrdRoutes } from './rrd.ts'
import { sdnRoutes } from './sdn.ts'
import { serviceRoutes } from './services.ts'
import { snapshotRoutes } from './snapshots.ts'
import { storageRoutes } from './storage.ts'
import { taskRoutes } from './tasks.ts'

const kinds: Kind[] = ['lxc', 'qemu']

export const allRoutes = (kit: Kit): Route[] => [
  ...clusterRoutes(kit),
  ...backupJobRoutes(kit),
  ...haRoutes(kit),
  ...sdnRoutes(kit),
  ...nodeRoutes(kit),
  ...nodeNetworkRoutes(),
  ...nodeLogRoutes(),
  ...nodeDiskRoutes(),
  ...healthRoutes(kit),
  ...cephRoutes(kit),
  ...nodeChangeRoutes(kit),
  ...serviceRoutes(kit),
  ...taskRoutes(kit),
  ...storageRoutes(kit),
  ...rrdRoutes(kit),
  ...loginRoutes(kit),
  ...userRoutes(kit),
  ...userTokenRoutes(kit),
  ...groupRoutes(kit),
  ...rightsRoutes(kit),
  ...poolRoutes(kit),
  ...vzdumpRoutes(kit),
  ...createRoutes(kit),
  ...restoreRoutes(kit),
  ...fileRestoreRoutes(kit),
  ...contentRoutes(kit),
  ...agentRoutes(kit),
  ...kinds.flatMap((kind) => [
    ...guestRoutes(kit, kind),
    ...powerRoutes(kit, kind),
    ...snapshotRoutes(kit, kind),
    ...destroyRoutes(kit, kind),
    ...migrateRoutes(kit, kind),
    ...cloneRoutes(kit, kind),
    ...resizeRoutes(kit, kind),
  ]),
]
