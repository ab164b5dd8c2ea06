import { showLegend } from '../help/legend.ts'
import { showManual } from '../help/manual.ts'
import { createSearch } from '../help/search.ts'
import type { AllRoutes, Route } from '../http/route.ts'

/** Search and help. */
export const routes = (site: AllRoutes): Route[] => [createSearch(site), showLegend, showManual]
