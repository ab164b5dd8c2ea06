import { showSchedule } from '../api/schedule.ts'
import type { Route } from '../http/route.ts'
import { send as sendSummary } from '../report/session.ts'

/** The daily report and other periodic work. */
export const routes = (): Route[] => [sendSummary, showSchedule]
