/** Plans the snapshot or backup to which a guest returns if its former version does not help. */
import type { WayOfReturn } from '../../trials/types.ts'
import { placeOf } from '../../updates/images/data.ts'
import type { ProjectData } from '../../updates/images/types.ts'
import { refusal, type ToolContext } from '../define-tool.ts'
import { clusterJobsOf } from '../start-job.ts'
import { describeBinds, planWayBack, readGuest } from '../updates/guest-plan.ts'
import { describeNeeds, ROLLBACK_LIMITS } from '../updates/probation-card.ts'

export const planReturn = async (
  context: ToolContext,
  vmid: number,
  data: readonly ProjectData[],
): Promise<WayOfReturn> => {
  const { site, clusterJobs } = clusterJobsOf(context)
  const guest = await readGuest(context, vmid)
  const { label, ref, settings } = guest
  if (site.runsIn(vmid) || clusterJobs.isVital(site.id, vmid))
    throw refusal(
      'state',
      'conflict',
      `Jarvis depends on ${label}, so it could not roll it back if the former version did harm.`,
    )
  const { saveTo, room, leftOut } = await planWayBack(context, guest)
  const losses = [
    `If it does not help, ${label} is rolled back, which restarts it and loses what its services have written meanwhile`,
    ROLLBACK_LIMITS,
    ...describeBinds(guest).map((sentence) => sentence.slice(0, -1)),
    ...leftOut.map((files) => `A rollback also deletes what no backup holds: ${files}`),
  ]
  if (saveTo)
    losses.push('A rollback restores only the disks that are backed up, and deletes any snapshots')
  for (const one of data) {
    const place = placeOf(one, settings, ref.kind)
    if (place) losses.push(`A rollback does not reach ${one.path}, which ${place}`)
  }
  const needs = describeNeeds(site, vmid)
  if (needs) losses.push(`${label} ${needs}`)
  // The room for a backup changes with every write, and would end the approval. It is proved again before the job.
  return { saveTo, room: saveTo ? [] : room, leftOut, losses }
}
