/** Plans the snapshot or backup that secures the data of a guest before a former version meets it. */
import type { WayOfReturn } from '../../trials/types.ts'
import { placeOf } from '../../updates/images/data.ts'
import type { ProjectData } from '../../updates/images/types.ts'
import { refusal, type ToolContext } from '../define-tool.ts'
import { clusterJobsOf } from '../start-job.ts'
import { describeBinds, planWayBack, readGuest } from '../updates/guest-plan.ts'
import { describeNeeds } from '../updates/probation-card.ts'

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
