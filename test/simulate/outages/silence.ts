/** Holds in every history of outages: the owner has heard of a check that has been down for 15 minutes. */
import { minutes } from '../../../lib/base/clock.ts'

const TOLD_WITHIN_MS = minutes(15)

/** The function that it returns takes one look. */
export const createSilenceJudge = (scene) => {
  const told = new Set<string>()
  let startedAt = scene.clock.now()
  return () => {
    const { jarvis, alerts, clock } = scene
    if (!jarvis) startedAt = clock.now()
    // After its own start, Jarvis needs a moment to read the cluster.
    if (clock.now() - startedAt < minutes(3)) return
    for (const { check, status, since } of jarvis.checks.list()) {
      const key = `${check.name} ${since}`
      if (status !== 'down' || clock.now() - since < TOLD_WITHIN_MS || told.has(key)) continue
      told.add(key)
      const isListed = ({ outage, affected = [] }) =>
        [...(outage?.checks ?? []), ...affected].includes(check.name)
      const incidents = jarvis.incidents.problems().filter(isListed)
      const alarms = alerts.filter(({ topic }) => topic !== 'over')
      const isTold = alarms.some(
        ({ object, kind }) =>
          kind === 'node.restarted' || incidents.some((one) => one.object === object),
      )
      scene.count('checks down for 15 minutes')
      if (!isTold)
        scene.violate('silence', 'untold', `Nobody has been told that ${check.name} is down.`)
    }
  }
}
