import { showHealth, showReady } from '../api/health.ts'
import { showMetrics } from '../api/metrics.ts'
import type { Route } from '../http/route.ts'
import { staticFile } from '../http/serve-static.ts'
import { pressStop, releaseStop, showStop } from '../safety/stop.ts'
import { showStopLink, useStopLink } from '../safety/stop-link.ts'

/** STOP. Monitoring and files. */
export const routes = (): Route[] => [
  // STOP
  pressStop,
  releaseStop,
  showStopLink,
  useStopLink,
  showStop,

  // Monitoring and files
  showHealth,
  showReady,
  showMetrics,
  staticFile,
]
