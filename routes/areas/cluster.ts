import { showStatusPage } from '../checks/status-page.ts'
import { showEventLog } from '../cluster/events.ts'
import { compareGuests, showGuest } from '../cluster/guest.ts'
import { showGuests, showNodes } from '../cluster/guests.ts'
import { showHome } from '../cluster/hud.ts'
import { showJarvis } from '../cluster/jarvis.ts'
import { showNode } from '../cluster/node.ts'
import { panelRoutes } from '../cluster/panels.ts'
import * as storage from '../cluster/storage.ts'
import { showTask, showTasks } from '../cluster/tasks.ts'
import { showWall, showWallPanel } from '../cluster/wall.ts'
import type { Route } from '../http/route.ts'
import * as live from '../live/routes.ts'

/** The cluster. */
export const routes = (): Route[] => [
  showHome,
  showJarvis,
  ...panelRoutes,
  showGuests,
  showGuest,
  compareGuests,
  showNodes,
  showNode,
  storage.showShared,
  storage.showOfNode,
  showTasks,
  showTask,
  showEventLog,
  live.panelStream,
  showWall,
  showStatusPage,
  showWallPanel,
]
