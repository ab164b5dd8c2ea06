import type { Route } from '../http/route.ts'
import { saveSchedule, show, updateGuests, updateNodes } from '../updates/updates.ts'

/** Updates of guests and nodes. */
export const routes = (): Route[] => [show, updateGuests, updateNodes, saveSchedule]
