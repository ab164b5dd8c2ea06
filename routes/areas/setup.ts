import type { Route } from '../http/route.ts'
import { switchDemo } from '../setup/demo.ts'
import { showLab, switchScenario } from '../setup/lab.ts'
import { restoreBackup, showRestore } from '../setup/restore.ts'
import { showSetup, showStage, takeStep } from '../setup/setup.ts'

/** Set-up and the simulated cluster. */
export const routes = (): Route[] => [
  showSetup,
  showRestore,
  restoreBackup,
  switchDemo,
  showStage,
  takeStep,
  showLab,
  switchScenario,
]
