/** `ha-manager crm-command node-maintenance`: HA moves the running guests of a node away, and later back. */
import { callAsRoot, routers } from '../proxmox/as-root.ts'
import { isHaManaged, moveByHa } from '../world/ha.ts'
import { type Answer, failure, type Place } from '../world/place.ts'
import { type Guest, isRunning } from '../world/types.ts'
import type { World } from '../world/world.ts'

const homes = new WeakMap<Guest, string>()
const MOST_LOOKS = 600

const relocate = (world: World, guest: Guest, target: string): Promise<void> =>
  moveByHa(guest, async () => {
    const path = `/nodes/${guest.node}/${guest.kind}/${guest.vmid}/migrate`
    await callAsRoot(world, 'POST', path, { target, online: '1' })
    for (let i = 0; i < MOST_LOOKS && !(guest.node === target && isRunning(guest)); i++)
      await routers.get(world)!.wait(1000)
  }).catch(() => undefined)

export const haMaintenance = ([verb, name = '']: string[], _: Place, world: World): Answer => {
  const node = world.node(name)
  if (!node) return failure(`no such cluster node '${name}'`, 255)
  node.isInMaintenance = verb === 'enable'
  const other = world.nodes.find((one) => one !== node && world.isOnline(one))
  for (const guest of world.guests.filter(isHaManaged))
    if (verb === 'enable' && guest.node === name && isRunning(guest) && other) {
      homes.set(guest, name)
      void relocate(world, guest, other.name)
    } else if (verb === 'disable' && homes.get(guest) === name && world.isOnline(node)) {
      homes.delete(guest)
      void relocate(world, guest, name)
    }
  return { out: '' }
}
