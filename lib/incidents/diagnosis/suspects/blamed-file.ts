/** Finds the file in which the cause of an outage probably lies. */
import type { Survey } from '../../../cluster/changes/services/types.ts'
import type { Outage } from '../record.ts'

const LINES_BEFORE = 5

/** Returns the file that the error names, from shortly before its line, or else the suspected file. */
export const findBlamedFile = (
  { files }: Survey,
  outage: Outage | undefined,
): { path: string | undefined; from: number | undefined } => {
  const [named = '', logged] = outage?.diagnoses[0]?.flaw?.subject?.split(':') ?? []
  const suspected = (outage?.suspects ?? []).map(({ subject }) => subject)
  const path = [named, ...suspected].find((one) => files[one]?.id)
  const { faulty } = outage?.suspects?.find((one) => one.faulty?.path === path) ?? {}
  const line = faulty?.line ?? (path === named ? logged : 0)
  const isFarDown = Number(line) > LINES_BEFORE
  return { path, from: isFarDown ? Number(line) - LINES_BEFORE : undefined }
}
