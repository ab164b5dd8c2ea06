/** The repairs of an outage, the mildest first. */

import type { Repair } from '../repair.ts'
import { resumeGuest } from '../subjects/guests.ts'
import { raiseMemory } from '../subjects/guests-down.ts'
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
import { bootFormerKernel } from './node.ts'
import {
  restartLooping,
  restartNeed,
  restartService,
  restartUnit,
  startContainer,
} from './service.ts'

export const CHECKED_STEPS: readonly Repair[] = [
  resumeGuest,
  restartService,
  takeBackChange,
  restartNeed,
  revertChange,
  raiseMemory,
  revertImages,
  rebootGuest,
  forceRestart,
  bootFormerKernel,
  rollBackSnapshot,
  rollBackUpdate,
  findWorkingBackup,
  restoreBackup,
]

/** Without a check, nothing could tell whether a reboot or a restore has helped. */
export const UNIT_STEPS: readonly Repair[] = [
  restartUnit,
  takeBackChange,
  revertChange,
  revertImages,
  rollBackSnapshot,
  rollBackUpdate,
]
export const CONTAINER_STEPS: readonly Repair[] = [
  startContainer,
  takeBackChange,
  revertChange,
  revertImages,
  rollBackSnapshot,
  rollBackUpdate,
]

/** Docker has tried restarts already, so a restart is the second button while a way back is left. */
export const LOOP_STEPS: readonly Repair[] = [
  takeBackChange,
  revertImages,
  rollBackSnapshot,
  rollBackUpdate,
  findWorkingBackup,
  restoreBackup,
  restartLooping,
]
