import * as actions from '../cluster/actions.ts'
import { editGuest } from '../cluster/guest-edit.ts'
import * as inside from '../cluster/guest-inside.ts'
import { actOnGuests, reviewGuests } from '../cluster/guests-bulk.ts'
import * as power from '../cluster/power.ts'
import type { Route } from '../http/route.ts'
import { fileEditorRoutes } from '../incidents/file-editor.ts'
import * as recovery from '../incidents/guest-recovery.ts'
import { watchedFileRoutes } from '../incidents/watched-files.ts'
import { setWork } from '../incidents/work.ts'

/** Actions. */
export const routes = (): Route[] => [
  reviewGuests,
  actOnGuests,
  ...actions.onGuest,
  editGuest,
  ...actions.onNode,
  inside.restartUnit,
  inside.actOnContainer,
  inside.showLog,
  inside.showGuestLog,
  recovery.showPolicy,
  recovery.setPolicy,
  setWork,
  ...watchedFileRoutes,
  ...fileEditorRoutes,
  recovery.unlock,
  power.statusText,
  power.statusJson,
  power.wakeAll,
  power.wakeOne,
  actions.listTools,
  actions.execute,
  actions.plan,
  actions.show,
]
