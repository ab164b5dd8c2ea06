import type { Connected } from '../../jarvis.ts'
import { createContextFiles } from '../projects/context/context-files.ts'
import type { ProjectStore } from '../projects/store.ts'

/** Undefined without an SSH key. */
export const openContextFiles = (
  { config, ssh, hasSshKey }: Connected,
  projects: Pick<ProjectStore, 'list' | 'scans'>,
) => (hasSshKey ? createContextFiles({ settings: config.projects, projects, ssh }) : undefined)
