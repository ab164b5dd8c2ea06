import { showSchedule } from '../api/schedule.ts'
import type { Route } from '../http/route.ts'
import * as report from '../report/report.ts'
import { send as sendSummary } from '../report/session.ts'

/** The daily report and other periodic work. */
export const routes = (): Route[] => [report.show, sendSummary, showSchedule]
