/** A unit that systemd restarts after each crash is "active" nearly all the time. Only its counter tells. */
import { minutes } from '../../base/clock.ts'
import { guestScript } from '../../cluster/machine.ts'

export const UNIT_RESTARTS = guestScript(
  'updates-unit-restarts',
  "timeout -s KILL 20 systemctl show --property=Id,NRestarts '*.service'",
)

/** By the name of the unit, without those that have none. A start by hand resets the counter. */
export type RestartCounts = Record<string, number>

export const parseRestarts = (output: string): RestartCounts => {
  const restarts: RestartCounts = {}
  for (const block of output.split('\n\n')) {
    const name = /^Id=(\S{1,128}\.service)$/m.exec(block)?.[1]
    const count = Number(/^NRestarts=(\d{1,9})$/m.exec(block)?.[1])
    if (name && count > 0) restarts[name] = count
  }
  return restarts
}

/** An application often ends once or twice before its database answers. */
const SETTLES_MS = minutes(1)
/** Some workers end after each task, and a getty without its terminal always does. */
const HABITUAL = 10

/**
 * The function that it returns takes the counters at a time in ms, and names the units that have just restarted.
 * Without `before`, the first counters take its place. A `repaired` unit has no habit that would excuse it.
 */
export const watchRestarts = (
  before: RestartCounts | undefined,
  repaired: readonly string[] = [],
) => {
  let [first, last] = [before, before]
  const restartedAt = new Map<string, number>()
  const isHabitual = (name: string): boolean =>
    (first?.[name] ?? 0) >= HABITUAL && !repaired.includes(name)
  return (now: RestartCounts | undefined, at: number): string[] => {
    first ??= now
    for (const [name, count] of Object.entries(now ?? {}))
      if (last && count !== last[name] && !isHabitual(name)) restartedAt.set(name, at)
    last = now ?? last
    return [...restartedAt].filter(([, since]) => at - since < SETTLES_MS).map(([name]) => name)
  }
}
