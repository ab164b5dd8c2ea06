/** The repairs of an outage, the mildest first. */

import { resumeGuest } from '../problems/subjects/guests.ts'
import { raiseMemory } from '../problems/subjects/guests-down.ts'
import { remakeFolder } from '../problems/subjects/inside-lost-folders.ts'
import { takeBackChange } from './changes.ts'
import {
  findWorkingBackup,
  forceRestart,
  rebootGuest,
  restoreBackup,
  revertChange,
  revertImages,
  rollBackSnapshot,
  rollBackUpdate,
} from './guest.ts'
import { restartApplication, restartDocker } from './ladder.ts'
import { bootFormerKernel, revertNodeChange } from './node.ts'
import { clearOldLock } from './old-lock.ts'
import type { Repair } from './repair.ts'
import { startInSafeMode } from './safe-mode.ts'
import {
  restartLooping,
  restartNeed,
  restartService,
  restartUnit,
  startContainer,
  startNodeUnit,
} from './service.ts'
import { restartSupervisor } from './supervisor.ts'

/** What has failed: a check, or a unit or container without one. A `loop` is a container that Docker keeps restarting. A `report` is only the word of a person. */
const ALL = ['check', 'unit', 'container', 'loop'] as const
type Failed = (typeof ALL)[number] | 'node-unit' | 'report'
const ALSO_ON_NODES: readonly Failed[] = [...ALL, 'node-unit']

/** Without a check or a person, nothing could tell whether a reboot has helped. Only a check can tell that of a restore. */
const STEPS: readonly [Repair, readonly Failed[]][] = [
  [resumeGuest, ['check']],
  [remakeFolder, ALSO_ON_NODES],
  [clearOldLock, ALSO_ON_NODES],
  [restartService, ['check']],
  [restartUnit, ['unit']],
  [startNodeUnit, ['node-unit']],
  [startContainer, ['container']],
  [restartSupervisor, ['check', 'container']],
  [takeBackChange, [...ALSO_ON_NODES, 'report']],
  [revertNodeChange, ALSO_ON_NODES],
  [startInSafeMode, ['check', 'container']],
  [restartNeed, ['check']],
  [revertChange, [...ALL, 'report']],
  [raiseMemory, ['check']],
  [revertImages, [...ALL, 'report']],
  [restartService, ['report']],
  [restartApplication, ['check', 'report']],
  [restartDocker, ['check', 'report']],
  [rebootGuest, ['check', 'report']],
  [forceRestart, ['check']],
  [bootFormerKernel, ALL],
  [rollBackSnapshot, ALL],
  [rollBackUpdate, ALL],
  [findWorkingBackup, ['check', 'loop']],
  [restoreBackup, ['check', 'loop']],
  // Docker has tried restarts already, so a restart is the second button while a way back is left.
  [restartLooping, ['loop']],
]

export const listSteps = (failed: Failed): Repair[] =>
  STEPS.filter(([, fits]) => fits.includes(failed)).map(([repair]) => repair)
