/** Replication of guests between nodes: one job on each node. */
import { hasAilment } from './ailments.ts'
import type { Node } from './types.ts'
import type { World } from './world.ts'

/** The replication job of the first container of a node, as listed by the API. */
export const replicationOn = (node: Node, world: World) => {
  const guest = world.guestsOn(node.name).find((g) => g.kind === 'lxc')
  const target = world.nodes.find((n) => n !== node)?.name
  if (!guest || !target) return undefined
  const fails = hasAilment(node, 'replication-fails')
  return {
    id: `${guest.vmid}-0`,
    guest: guest.vmid,
    jobnum: 0,
    type: 'local',
    source: node.name,
    target,
    vmtype: guest.kind,
    last_try: Math.floor(world.now() / 1000) - 1,
    duration: 3.051,
    fail_count: fails ? 3 : 0,
    ...(fails && {
      error: `command '/usr/bin/ssh -e none -o 'BatchMode=yes' -o 'HostKeyAlias=${target}' root@${target} -- pvesr prepare-local-job ${guest.vmid}-0 --last_sync 0' failed: exit code 255`,
    }),
  }
}
