import type { Inside, ServiceOwner } from '../../../cluster/inside/types.ts'
import { examinedIn, isSameService } from '../evidence/target.ts'
import { type Diagnosis, listDiagnoses, listSuspects } from '../record.ts'
import type { OutageScene } from '../scene.ts'
import { ROUNDING_MS } from './inquiry.ts'
import type { FailingProblem } from './types.ts'

const SIGKILL = 9

const wasKilled = ({ name }: ServiceOwner, { units = [], containers = [] }: Inside): boolean =>
  units.some(
    (one) => one.name === name && one.end?.result === 'signal' && one.end.status === SIGKILL,
  ) ||
  containers.some((one) => one.name === name && one.exitCode === 128 + SIGKILL && !one.isLooping)

/**
 * Returns the start with which the service has failed (ms). A start that is merely slow has not failed. A start during
 * an outage has not begun that outage, and so does not change the verdict on the former start.
 */
export const findFailedLoad = (
  diagnosis: Diagnosis,
  inside: Inside,
  times: { loadedAt: number; since: number; formerFailedLoadAt: number | undefined },
): number | undefined => {
  const { cause, service, flaw, reason } = diagnosis
  const { loadedAt, since, formerFailedLoadAt } = times
  if (cause === 'stopped' || reason === 'ended' || wasKilled(service!, inside)) return undefined
  if (cause === 'crashed' || flaw) return loadedAt
  return cause !== 'starting' && loadedAt <= since + ROUNDING_MS ? loadedAt : formerFailedLoadAt
}

/** The open incident keeps the failed start, also across a restart of Jarvis. */
export const recallFailedLoad = (
  { kind, object }: FailingProblem,
  service: ServiceOwner,
  scene: OutageScene,
): number | undefined => {
  const open = scene.openOn?.(kind, object) ?? []
  const incident = open.find((one) => isSameService(listDiagnoses(one)[0]?.service, service))
  return listSuspects(incident ?? {}).find((one) => one.failedLoadAt)?.failedLoadAt
}

/** Returns when the service last worked (ms), or 0. */
export const findPassedAt = ({ outage, object }: FailingProblem, scene: OutageScene): number =>
  outage?.passedAt ??
  examinedIn(scene.inside?.(object), outage?.diagnoses[0]?.service)?.workedAt ??
  0
