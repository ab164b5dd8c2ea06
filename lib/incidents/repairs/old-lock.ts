/** A PID or lock file that has outlasted a boot, and keeps its service from starting. */

import { basename } from 'node:path'
import { minutes, seconds } from '../../base/clock.ts'
import { findMachine } from '../../cluster/state/machines.ts'
import { listDiagnoses } from '../diagnosis/record.ts'
import type { Finding } from '../problems/types.ts'
import { type Repair, type RepairScene, toMachineArgs } from './repair.ts'
import { SETTLES_MS } from './service.ts'

/** The tool reads the age of the file itself, and asks for an approval if it is younger than the boot. */
const isDownSinceBoot = ({ object, outage }: Finding, scene: RepairScene): boolean => {
  const { snapshot, now = snapshot.now } = scene
  const uptimeMs = seconds(findMachine(snapshot, object)?.uptime ?? Number.POSITIVE_INFINITY)
  return uptimeMs < SETTLES_MS && (outage?.passedAt ?? 0) < now - uptimeMs
}

export const clearOldLock: Repair = {
  name: 'clear-old-lock',
  title: 'Set an old lock file aside',
  when: 'A service does not start after a boot because of a PID or lock file that is older than the boot.',
  tools: ['change_revert'],
  steps(problem, scene) {
    const [{ service, cause, flaw } = {}] = listDiagnoses(problem)
    const lock = flaw?.kind === 'stale-lock' ? flaw.subject : undefined
    if (!lock || !service || cause !== 'crashed' || !isDownSinceBoot(problem, scene))
      return undefined
    const args = { ...toMachineArgs(problem.object), lock, service: service.name }
    return [{ tool: 'change_revert', args }]
  },
  words(problem) {
    const what = `the lock file ${basename(listDiagnoses(problem)[0]!.flaw!.subject!)} aside`
    return { action: `Set ${what}`, phrase: [['set', what]] }
  },
  leads: true,
  isTriedOnce: true,
  overWithinMs: minutes(3),
  onRealNode: 'in part: with a real application, without Proxmox',
}
