import type { Route } from '../http/route.ts'
import * as changes from '../incidents/changes.ts'
import { checkAgain } from '../incidents/check-again.ts'
import * as closerLook from '../incidents/closer-look.ts'
import * as incidents from '../incidents/incidents.ts'
import * as investigations from '../incidents/investigations.ts'
import { endLeaveAlone, setLeaveAlone } from '../incidents/leave-alone.ts'
import { acceptChange } from '../incidents/meant-change.ts'
import { openNextStep } from '../incidents/next-step.ts'
import * as objects from '../incidents/objects.ts'
import { persistFix } from '../incidents/persist-fix.ts'
import { repair } from '../incidents/repair.ts'
import { runCommand } from '../incidents/run-command.ts'
import { freeSpace, showSpace } from '../incidents/space.ts'
import * as drills from '../runbooks/drills.ts'
import * as runbooks from '../runbooks/runbooks.ts'

/** Incidents. */
export const routes = (): Route[] => [
  incidents.list,
  incidents.show,
  openNextStep,
  incidents.acceptNoticed,
  incidents.acceptOff,
  incidents.acceptRemoval,
  acceptChange,
  setLeaveAlone,
  endLeaveAlone,
  objects.quiet,
  objects.limits,
  objects.maintenance,
  incidents.dismiss,
  incidents.note,
  incidents.keepNote,
  objects.deleteNote,
  incidents.hold,
  repair,
  checkAgain,
  changes.revert,
  persistFix,
  runCommand,
  closerLook.showLog,
  closerLook.showPrune,
  showSpace,
  freeSpace,
  investigations.start,
  investigations.runPlan,
  investigations.requestFix,
  investigations.requestMandate,
  investigations.converse,
  drills.show,
  runbooks.list,
  runbooks.show,
]
