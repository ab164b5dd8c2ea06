/** Plans the snapshot or backup that secures the data of a guest before a former version meets it. */

import { AppError, toAppError } from '../../base/errors.ts'
import type { Machine } from '../../cluster/machine.ts'
import { refuse } from '../../jobs/trials/run.ts'
import type { WayOfReturn } from '../../jobs/trials/types.ts'
import { placeOf } from '../../jobs/updates/images/data.ts'
import type { ProjectData } from '../../jobs/updates/images/types.ts'
import type { ToolContext } from '../define-tool.ts'
import { clusterJobsOf } from '../start-job.ts'
import { describeBinds, planWayBack, readGuest } from '../updates/guest-plan.ts'
import { describeNeeds } from '../updates/probation-card.ts'

const goUnsecured = (why: string): WayOfReturn => ({
  isUnsecured: true,
  why,
  saveTo: undefined,
  room: [],
  leftOut: [],
  losses: [`The data is not secured against the former version. ${why.replace(/\.$/, '')}`],
})

export const planReturn = async (
  context: ToolContext,
  { vmid }: Machine,
  data: readonly ProjectData[],
): Promise<WayOfReturn> => {
  if (vmid === undefined) return goUnsecured('Jarvis cannot take a snapshot of a node.')
  const { site, clusterJobs } = clusterJobsOf(context)
  if (site.cluster.guest(vmid)?.isSeenBySsh)
    throw refuse('state', 'A former version needs a snapshot first, and so the API of Proxmox.')
  const guest = await readGuest(context, vmid)
  const { label, ref, settings } = guest
  if (site.runsIn(vmid) || clusterJobs.isVital(site.id, vmid))
    return goUnsecured(`Jarvis depends on ${label}, so it could not roll that guest back.`)
  const way = await planWayBack(context, guest).catch(toAppError)
  if (way instanceof AppError) {
    if (way.kind !== 'conflict') throw way
    return goUnsecured(way.message)
  }
  const { saveTo, room, leftOut } = way
  const losses = leftOut.map((files) => `The backup leaves out ${files}`)
  for (const one of data) {
    const place = placeOf(one, settings, ref.kind)
    if (place) losses.push(`Jarvis cannot secure ${one.path}, which ${place}`)
  }
  losses.push(...describeBinds(guest).map((sentence) => sentence.slice(0, -1)))
  const needs = describeNeeds(site, vmid)
  if (needs) losses.push(`${label} ${needs}`)
  // The room for a backup changes with every write, and would end the approval. It is proved again before the job.
  return { saveTo, room: saveTo ? [] : room, leftOut, losses }
}
