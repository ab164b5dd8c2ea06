/** An outage of the API that a boot has ended is resolved only if the guests are back too. Pure. */
import { minutes } from '../../../base/clock.ts'
import { guestKey } from '../../../cluster/state/find-guest.ts'
import type { NodeState } from '../../../cluster/state/types.ts'
import type { Problem } from '../problems.ts'
import { nodeKey, realGuestsOn } from '../scene.ts'
import { unwantedEnd } from '../subjects/guests-down.ts'
import type { Scene } from '../types.ts'

const KIND = 'cluster.unreachable'
/** Start delays can make a boot take longer. What fails after this time gets an alert of its own. */
const BOOT_MS = minutes(4)

type Outage = Pick<Problem, 'kind' | 'object'>

const listBooted = ({ kind, object }: Outage, scene: Scene): NodeState[] => {
  const seenAt = kind === KIND ? scene.seenAtOf?.(`${kind} ${object}`) : undefined
  if (seenAt === undefined) return []
  return scene.snapshot.nodes.filter(
    ({ name }) => (scene.boots?.get(name)?.noticedAt ?? 0) > seenAt,
  )
}

export const awaitsGuests = (outage: Outage, scene: Scene): boolean =>
  listBooted(outage, scene).some(({ name }) => {
    const { noticedAt = 0, readyAt } = scene.boots!.get(name)!
    if (scene.now - noticedAt > BOOT_MS) return false
    const guests = realGuestsOn(scene, name)
    return !readyAt || guests.some((one) => one.condition === 'unknown' || unwantedEnd(one, scene))
  })

/** Returns the id of the problem that goes on telling the owner of this outage. */
export const findBootFault = (
  outage: Outage,
  problems: readonly Problem[],
  scene: Scene,
): string | undefined => {
  const booted = listBooted(outage, scene)
  const nodes = booted.map(nodeKey)
  const guests = booted.flatMap(({ name }) => realGuestsOn(scene, name)).map(guestKey)
  const findOf = (kind: string, objects: string[]): Problem | undefined =>
    problems.find(
      (one) =>
        one.kind === kind &&
        objects.includes(one.object) &&
        one.severity === 'crit' &&
        !scene.isMuted?.(one),
    )
  const fault = findOf('node.restarted', nodes) ?? findOf('guest.stopped', guests)
  return fault?.partOf ?? fault?.id
}
