/** Takes a failed service of a node for recovered only if a second reading agrees. */
import { type Clock, seconds, sleep } from '../../base/clock.ts'
import { isMountUnit } from './follow-mounts.ts'

/** A service that dies at its start looks active for a moment after each try. */
const STAYS_UP_MS = seconds(10)

/** `read` gets the units that have failed in the last reading, if there was one, and returns those that fail now. */
export const confirmRecoveries = (
  clock: Clock,
  read: (node: string, known: readonly string[] | undefined) => Promise<string[]>,
): ((node: string) => Promise<string[]>) => {
  const last = new Map<string, string[]>()
  return async (node) => {
    const known = last.get(node)
    let failed = await read(node, known)
    if (known?.some((unit) => !isMountUnit(unit) && !failed.includes(unit))) {
      await sleep(clock, STAYS_UP_MS)
      failed = [...new Set([...failed, ...(await read(node, known))])]
    }
    last.set(node, failed)
    return failed
  }
}
