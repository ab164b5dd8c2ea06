import type { Connected } from '../../jarvis.ts'
import type { Jobs } from '../jobs/jobs.ts'
import { createProjects } from '../projects/projects.ts'

/** The registry of projects. */
export const openProjects = (connected: Connected & { jobs: Jobs }) => createProjects(connected)
