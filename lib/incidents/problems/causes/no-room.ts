/** A full storage explains the guests that cannot start on it. Once it has room, each gets its own repair. Pure. */
import { keyOf } from '../../../base/keys.ts'
import { guestKey } from '../../../cluster/state/find-guest.ts'
import type { Problem } from '../problems.ts'
import { storageKey } from '../scene.ts'
import type { Scene } from '../types.ts'
import { essentialLine } from '../words.ts'
import { freeOf, poolBelow, poolName } from '../zfs.ts'
import type { CauseLink, FindLinks } from './graph.ts'

/** A storage with less room than this, in bytes, explains why a guest does not start. */
const LEAST_ROOM = 256 * 1024 ** 2
const FAILS_WITHOUT_ROOM = ['storage-full', 'pre-start', 'unknown']

/** Returns the ids that the problems of the full storages of a guest would have. */
const listFullStorages = ({ object }: Problem, scene: Scene): string[] => {
  const guest = scene.snapshot.guests.find((one) => guestKey(one) === object)
  if (!guest) return []
  const used = scene.storagesOf?.(guest.vmid) ?? []
  return scene.snapshot.storages
    .filter(({ storage, nodes }) => used.includes(storage) && nodes.includes(guest.node))
    .filter(({ use }) => use && freeOf(use) < LEAST_ROOM)
    .flatMap((storage) => [
      `storage.full ${storageKey(storage)}`,
      `pool.space ${keyOf('node', guest.node)} ${poolName(poolBelow(storage, scene) ?? '')}`,
    ])
}

const tell: CauseLink['tell'] = (full, guests) => ({
  ...full,
  evidence: [
    ...full.evidence,
    ...guests.map(({ name }) =>
      essentialLine(name, 'down until there is room', `${name} cannot start until there is room.`),
    ),
  ],
  victims: [...(full.victims ?? []), ...guests.map(({ name }) => name)],
})

export const linkFailedStarts: FindLinks = (problems, scene) =>
  problems
    .filter(({ failedStart }) => FAILS_WITHOUT_ROOM.includes(failedStart?.code ?? ''))
    .filter(({ severity }) => severity === 'crit')
    .flatMap((down) => {
      const ids = listFullStorages(down, scene)
      return problems
        .filter(({ id }) => ids.includes(id))
        .map((full) => ({ causes: [full], effects: [down], tell }))
    })
