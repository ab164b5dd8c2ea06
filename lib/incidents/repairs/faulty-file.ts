/** Says whether a watched file is at fault, so that a start is futile and the editor can help. Pure. */
import type { Survey } from '../../cluster/changes/services/types.ts'
import type { FlawKind } from '../diagnosis/errors/flaws.ts'
import { listDiagnoses, listSuspects, type WithOutage } from '../diagnosis/record.ts'
import { findBlamedFile } from '../diagnosis/suspects/blamed-file.ts'

/**
 * `from` is the first line to show. With `leads`, no reboot or rollback comes before the editor. Without `path`,
 * the owner chooses the file, which is the last step of all.
 */
export type FileToEdit = { path?: string; from?: number | undefined; leads: boolean }

const BEYOND_AN_EDIT: readonly (FlawKind | undefined)[] = [
  'missing-program',
  'damaged-data',
  'denied',
  'stale-lock',
]

/** Another port, path or user in the configuration can end these, although no file is at fault. */
const AVOIDED_BY_AN_EDIT: readonly (FlawKind | undefined)[] = [
  'port-taken',
  'denied',
  'login-refused',
]

const isNamedChange = (problem: WithOutage, path: string): boolean =>
  listSuspects(problem).some(({ evidence, subject }) => evidence === 'named' && subject === path)

export const findFileToEdit = (
  problem: WithOutage,
  survey: Survey | undefined,
): FileToEdit | undefined => {
  if (!survey) return undefined
  const { path, from } = findBlamedFile(survey, problem.outage)
  const moved = listSuspects(problem).find((one) => one.movedData && survey.files[one.subject])
  if (moved)
    return { path: moved.subject, from: moved.subject === path ? from : undefined, leads: true }
  const kind = listDiagnoses(problem)[0]?.flaw?.kind
  const isAtFault = path && (kind === 'bad-config' || isNamedChange(problem, path))
  if (isAtFault && !BEYOND_AN_EDIT.includes(kind)) return { path, from, leads: false }
  return AVOIDED_BY_AN_EDIT.includes(kind) ? { leads: false } : undefined
}

/**
 * Returns the id of the content that the service rejects. The file must have changed since it worked, because
 * nginx also names a line of a sound file while DNS is down.
 */
export const findFaultyVersion = (
  problem: WithOutage,
  survey: Survey | undefined,
): string | undefined => {
  if (!survey || listDiagnoses(problem)[0]?.flaw?.kind !== 'bad-config') return undefined
  const { path } = findBlamedFile(survey, problem.outage)
  return path && isNamedChange(problem, path) ? survey.files[path]?.id : undefined
}
