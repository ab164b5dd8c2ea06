/** Holds in every history of outages: the owner has heard of a check that has been down for 15 minutes. */
import { minutes } from '../../../lib/base/clock.ts'

const TOLD_WITHIN_MS = minutes(15)

/** The function that it returns takes one look. `stopped`: the checks whose service the owner stops through Jarvis. */
export const createSilenceJudge = (scene, stopped: string[] = []) => {
  const told = new Set<string>()
  let startedAt = scene.clock.now()
  return () => {
    const { jarvis, alerts, clock } = scene
    if (!jarvis) startedAt = clock.now()
    // After its own start, Jarvis needs a moment to read the cluster.
    if (clock.now() - startedAt < minutes(3)) return
    for (const { check, status, since } of jarvis.checks.list()) {
      const key = `${check.name} ${since}`
      if (status !== 'down' || told.has(key)) continue
      scene.count('judged: silence')
      const isListed = ({ outage, affected = [] }) =>
        [...(outage?.checks ?? []), ...affected].includes(check.name)
      const incidents = jarvis.incidents.problems().filter(isListed)
      const alarms = alerts.filter(({ topic }) => topic !== 'over')
      const isTold = alarms.some(
        ({ object, kind }) =>
          kind === 'node.restarted' || incidents.some((one) => one.object === object),
      )
      // The incident that has told of a check may end before the check is up.
      if (isTold || stopped.includes(check.name)) told.add(key)
      else if (clock.now() - since >= TOLD_WITHIN_MS)
        scene.violate('silence', 'untold', `Nobody has been told that ${check.name} is down.`)
    }
  }
}
