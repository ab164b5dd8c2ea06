import type { JobServices } from '../restores/services.ts'
import type { LookStore } from './looks.ts'
import type { ScheduleStore } from './schedule/store.ts'

/** What the updates of guests work with. */
export type UpdateServices = JobServices & { looks: LookStore; schedules: ScheduleStore }
