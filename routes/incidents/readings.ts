import { isKeyOf, parseKey } from '../../lib/base/keys.ts'
import { QUARTER } from '../../lib/cluster/history/blocks.ts'
import { ownerOfRootDisk } from '../../lib/cluster/history/disks.ts'
import { outlookOf } from '../../lib/cluster/history/forecast.ts'
import { guestByRef } from '../../lib/cluster/sites/rows.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import { FULL_KINDS, type FullDisk } from '../../lib/incidents/problems/full-disks.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import { type RangeName, ranges } from '../../views/cluster/time-range.ts'
import type { IncidentCurves } from '../../views/incidents/curves.ts'
import { pastOf } from '../cluster/graph-data.ts'
import type { RouteServices } from '../context.ts'

/** The least share of a graph that shows the time before the incident. */
const LEAD = 1 / 6

/** The shortest first. A storage fills over weeks. */
const RANGES: Partial<Record<string, RangeName[]>> = {
  guest: ['hour', 'day', 'week', 'month'],
  node: ['hour', 'day', 'week', 'month'],
  storage: ['month'],
}

const diskOf = ({ incidents }: RouteServices, incident: Incident): FullDisk | undefined =>
  FULL_KINDS.includes(incident.kind) ? incidents.diskOf(incident) : undefined

/** Reads the past of a full root disk from Proxmox, where Jarvis has gaps. Waits at most 2 s. */
export const loadDiskHistory = async (app: RouteServices, incident: Incident): Promise<void> => {
  const subject = diskOf(app, incident)?.subject
  if (subject && ownerOfRootDisk(subject))
    await app.cluster.history.load(subject, app.clock.now() - ranges.month.ms)
}

const diskReadings = (
  app: RouteServices,
  incident: Incident,
  disk: FullDisk,
): IncidentCurves | undefined => {
  const { subject, use, title, isShare } = disk
  const now = app.clock.now()
  const isOpen = incident.endedAt === undefined
  const age = now - incident.seenSince
  if (!isOpen && age > ranges.month.ms) return undefined
  const week = { from: now - ranges.week.ms, to: now, step: QUARTER }
  const outlook = outlookOf(app.cluster.history.series(subject, 'used', week), use, now)
  const span = Math.max(age, outlook.growth?.within ?? 0)
  const range = (['hour', 'day', 'week'] as const).find((name) => span < ranges[name].ms) ?? 'month'
  const past = pastOf(app, { subject, range, own: ['used'], isNow: true })
  return {
    past: { ...past, present: { used: use.used } },
    capacity: use.total,
    disk: { title, isShare, outlook: isOpen ? outlook : undefined },
  }
}

/** What Jarvis keeps of the object from before the incident until now; undefined if that is over a month. */
export const readingsFor = (app: RouteServices, incident: Incident): IncidentCurves | undefined => {
  const { kind, object, seenSince } = incident
  const disk = diskOf(app, incident)
  if (disk) return diskReadings(app, incident, disk)
  // Memory and CPU say nothing about a full disk.
  if (FULL_KINDS.includes(kind) && !isKeyOf('storage', object)) return undefined
  const age = app.clock.now() - seenSince
  const range = RANGES[parseKey(object).kind]?.find((name) => age < ranges[name].ms * (1 - LEAD))
  if (!range) return undefined
  const capacity = capacityOf(object, app.cluster.snapshot())
  const past = pastOf(app, {
    subject: object,
    range,
    own: ['cpu', 'memory', 'used', 'temperature'],
    isNow: capacity !== undefined,
  })
  return { past, capacity }
}

const capacityOf = (object: string, { guests, nodes, storages }: ClusterSnapshot) => {
  const { kind, ref } = parseKey(object)
  if (kind === 'guest') return guestByRef({ guests }, ref)?.memory?.total
  if (kind === 'node') return nodes.find(({ name }) => name === ref)?.memory?.total
  return storages.find(({ id }) => id === ref)?.use?.total
}
