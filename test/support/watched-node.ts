/** The incidents of one node whose facts a test sets, over a database that outlasts a restart. */
import { createIncidents, type IncidentsOptions } from '../../lib/incidents/incidents.ts'
import { fakeClock } from './clock.ts'
import { openTestDb } from './database.ts'
import { probed } from './incidents.ts'
import { calmEvening } from './snapshots.ts'

export const watchNode = async () => {
  const calm = calmEvening()
  const [db, clock] = [await openTestDb(), fakeClock(calm.now)]
  const cluster = { ...calm, nodes: calm.nodes.slice(0, 1) }
  const events = []
  let facts = {}
  const site = {
    snapshot: () => ({
      ...cluster,
      parts: { ...calm.parts, resources: { ...calm.parts.resources, at: clock.now() } },
    }),
    probes: {
      node: (topic, node) => probed(facts, clock.now()).node(topic, node),
      cluster: (topic) => probed(facts, clock.now()).cluster(topic),
    },
    ends: { all: () => new Map(), crashes: () => new Map(), accept: () => {} },
  }
  const bus = { on: () => () => {}, emit: (type, event) => events.push({ type, ...event }) }
  const options = {
    db,
    clock: { now: clock.now, monotonic: clock.now },
    log: console,
    bus,
    sites: [site],
    own: () => [],
  }
  const start = () => createIncidents(options as unknown as IncidentsOptions)
  const watch = {
    db,
    clock,
    cluster,
    incidents: start(),
    restart() {
      watch.incidents.close()
      watch.incidents = start()
    },
    /** Lets these facts last for an hour. Returns what people would hear about problems that match. */
    read(given: object, kinds = /^(?:disk|raid|pool|storage)\./): string[] {
      facts = given
      events.length = 0
      for (let half = 0; half < 3; half += 1) {
        clock.jump(1_800_000)
        watch.incidents.check()
      }
      return events
        .filter(({ incident }) => incident && kinds.test(watch.incidents.find(incident).kind))
        .filter(({ type, isWorse }) => type !== 'incident.changed' || isWorse)
        .map(
          ({ type, text }) =>
            `${type.replace('incident.', '').replace('changed', 'worse')}: ${text}`,
        )
    },
  }
  return watch
}
