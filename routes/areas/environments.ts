import * as environments from '../environments/environments.ts'
import * as environmentFiles from '../environments/files.ts'
import { openService } from '../environments/services.ts'
import type { Route } from '../http/route.ts'
import * as jobs from '../jobs/jobs.ts'
import * as live from '../live/routes.ts'

/** Jobs. Environments. */
export const routes = (): Route[] => [
  // Jobs
  jobs.show,
  jobs.cancel,
  jobs.retry,
  jobs.skip,
  jobs.followUp,
  jobs.undo,
  live.jobStream,

  // Environments
  environmentFiles.list,
  environmentFiles.add,
  environmentFiles.show,
  environmentFiles.save,
  environmentFiles.check,
  environmentFiles.rename,
  environmentFiles.remove,
  environments.show,
  openService,
  ...environments.actions,
]
