/** What Jarvis knows about an incident before a model looks at it. */

import { isKeyOf, parseKey } from '../../base/keys.ts'
import { isServiceOutage } from '../../base/sentences/problem.ts'
import { type SiteId, splitKey } from '../../base/sites.ts'
import { isFileOf } from '../../cluster/changes/services/compare.ts'
import type { Sites } from '../../cluster/sites/types.ts'
import { findBlamedFile } from '../../incidents/diagnosis/suspects/blamed-file.ts'
import { failedServiceOf } from '../../incidents/problems/failed-service.ts'
import type { Problem } from '../../incidents/problems/problems.ts'
import { quoteError, readServiceError } from '../../incidents/service-log.ts'
import type { InvestigationDiagnosis } from './diagnosis.ts'

/** `outcome`: how its job has ended, and what the service has logged with it. */
export type FailedTry = { diagnosis: InvestigationDiagnosis; job: number; outcome: string }

export type FailedService = {
  site: SiteId
  vmid: number
  name: string | undefined
  /** A sentence that quotes its log. */
  error: string | undefined
  files: { path: string; from?: number | undefined }[]
  /** The error or a change points to the first of these files. */
  isFileBlamed: boolean
}

export type InvestigationBriefing = {
  incident: number
  site: SiteId
  /** Repairs have failed, so the paid model is asked first. */
  isHard: boolean
  service: FailedService | undefined
  /** A script can run in the guest of that service. */
  canScript: boolean
  tries: FailedTry[]
}

const MOST_FILES = 2

export const findFailedService = (
  sites: Pick<Sites, 'find'>,
  problem: Problem,
): FailedService | undefined => {
  const { site, key } = splitKey(problem.object)
  if (!isServiceOutage(problem) || !isKeyOf('guest', key)) return undefined
  const other = problem.outage?.diagnoses[0]?.errorIn
  const machine = other?.machine ?? key
  if (!isKeyOf('guest', machine)) return undefined
  const vmid = Number(parseKey(machine).ref)
  const name = (other?.service ?? failedServiceOf(problem))?.name
  const error = quoteError(readServiceError(sites, problem), problem)
  const survey = sites.find(site)?.changes.surveyOf(machine)
  const { path, from } = survey ? findBlamedFile(survey, problem.outage) : {}
  if (path) return { site, vmid, name, error, files: [{ path, from }], isFileBlamed: true }
  const service = survey?.services.find((one) => one.name === name)
  const files = Object.entries(survey?.files ?? {})
    .filter(([path, { id }]) => id && service && isFileOf(service, path))
    .map(([path]) => ({ path }))
  return { site, vmid, name, error, files: files.slice(0, MOST_FILES), isFileBlamed: false }
}
