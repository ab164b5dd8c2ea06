/** All runbooks. The first whose steps fit a problem mends it. */
import { restartContainer } from './books/containers.ts'
import { retryBackup, runReplication, scanStorage } from './books/copies.ts'
import { addCrashEvidence } from './books/evidence.ts'
import {
  growDisk,
  raiseMemory,
  resetGuest,
  resumeGuest,
  startGuest,
  startGuests,
  unlockGuest,
} from './books/guests.ts'
import {
  openBridge,
  releaseShare,
  relieveCard,
  renewCertificate,
  replaceKey,
  resetUsb,
  restartStatistics,
  setClock,
  startApi,
  startService,
  trimLog,
  wakeNode,
} from './books/nodes.ts'
import type { Runbook } from './types.ts'

export const runbooks: readonly Runbook[] = [
  startGuest,
  startGuests,
  resumeGuest,
  resetGuest,
  unlockGuest,
  raiseMemory,
  growDisk,
  wakeNode,
  restartStatistics,
  startApi,
  startService,
  trimLog,
  setClock,
  renewCertificate,
  replaceKey,
  relieveCard,
  openBridge,
  resetUsb,
  releaseShare,
  restartContainer,
  retryBackup,
  runReplication,
  scanStorage,
  addCrashEvidence,
]
