/** The log of the service that an incident is about, and the line in it that explains most. */
import { parseKey } from '../base/keys.ts'
import { type SiteId, splitKey } from '../base/sites.ts'
import type { Insides } from '../cluster/inside/types.ts'
import { examinedIn } from '../outages/evidence/target.ts'
import { failedServiceOf } from '../problems/failed-service.ts'
import type { Problem } from '../problems/problems.ts'

type Sites = { find(site: SiteId): { insides?: Pick<Insides, 'of'> | undefined } | undefined }

/** Returns the lines of the last look into the guest. */
export const readServiceLog = (sites: Sites, problem: Problem | undefined): readonly string[] => {
  if (!problem) return []
  const { site, key } = splitKey(problem.object)
  const inside = sites.find(site)?.insides?.of(Number(parseKey(key).ref))
  return examinedIn(inside, failedServiceOf(problem))?.log ?? []
}

const ERROR =
  /fatal|error|fail|panic|cannot|can't|could not|unable|denied|refused|exception|killed|no such|no space/i
/** systemd's own lines say that a unit has ended, which the message has said already. */
const OF_SYSTEMD = /^\S+\.service: |^Failed to start /

/** Quotes the last error of a log, or else the line `otherwise`. */
export const quoteLastError = (log: readonly string[], otherwise?: string): string | undefined => {
  const line = log.findLast((one) => ERROR.test(one) && !OF_SYSTEMD.test(one)) ?? otherwise
  return line && `Its last error was: "${line}"`
}
