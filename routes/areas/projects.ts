import type { Route } from '../http/route.ts'
import * as contextFiles from '../projects/context-files.ts'
import * as projects from '../projects/projects.ts'

/** Projects. */
export const routes = (): Route[] => [
  projects.list,
  projects.registry,
  projects.scan,
  contextFiles.update,
  projects.show,
  projects.openInEnvironment,
]
