import type { Clock } from '../base/clock.ts'
import type { Db } from '../db/db.ts'
import { createProjectStore } from './store.ts'

export type Projects = ReturnType<typeof createProjects>

/** The registry of projects. */
export const createProjects = (options: { db: Db; clock: Clock }) => createProjectStore(options)
