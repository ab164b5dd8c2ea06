import { restartApp, stopApp } from '../applications/actions.ts'
import { showApp } from '../applications/app.ts'
import { listApps } from '../applications/apps.ts'
import { sayBroken, sayWorking } from '../applications/broken.ts'
import { changeApp, joinApps, splitApp } from '../applications/choices.ts'
import { showLog } from '../applications/log.ts'
import type { Route } from '../http/route.ts'

export const routes = (): Route[] => [
  listApps,
  showApp,
  showLog,
  restartApp,
  stopApp,
  sayBroken,
  sayWorking,
  changeApp,
  joinApps,
  splitApp,
]
