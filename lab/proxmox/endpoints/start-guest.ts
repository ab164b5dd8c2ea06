/** Starts a guest in a task, and what keeps it from starting. */
import { lacksShare, SECOND_BRIDGE } from '../../world/node-devices.ts'
import { type Guest, inBrief, isRunning, type Kind } from '../../world/types.ts'
import type { World } from '../../world/world.ts'
import { pairs } from '../parameters.ts'
import type { Kit } from '../routing.ts'
import type { Work } from '../tasks.ts'

const STARTING: Record<Kind, number> = { lxc: 1200, qemu: 1500 }

/** The texts are as recorded on PVE 9.2.11. */
export const startGuest = async (
  world: World,
  guest: Guest,
  { take, log }: Work,
  isDebugged = false,
): Promise<void> => {
  const { kind, vmid, disk } = guest
  if (isRunning(guest)) throw new Error(`${inBrief(kind)} ${vmid} already running`)
  if (guest.isTemplate) throw new Error("you can't start a CT if it's a template")
  if (disk.destroyed) throw new Error(`volume '${disk.volid}' does not exist`)
  if (world.storage(disk.storage)?.unpluggedAt !== undefined)
    throw new Error(`storage '${disk.storage}' is not online`)
  const { bridge } = pairs(String(guest.own?.net0 ?? ''))
  const bridges = [...BRIDGES, ...world.sdn.vnets.map(({ vnet }) => vnet)]
  if (world.node(guest.node)?.isCardRenamed !== undefined) bridges.push(SECOND_BRIDGE)
  if (bridge && !bridges.includes(bridge)) throw new Error(`bridge '${bridge}' does not exist`)
  await take(STARTING[kind])
  if (lacksShare(guest, world.node(guest.node)!)) {
    log(`lxc_init: 845 Failed to run lxc.hook.pre-start for container "${vmid}"`)
    throw new Error(`startup for container '${vmid}' failed`)
  }
  const { badKernel, kernel, listStartErrors } = world.node(guest.node) ?? {}
  const errors = listStartErrors ? await listStartErrors(vmid) : []
  for (const line of errors) log(line)
  if (errors.length > 0) throw new Error(`startup for container '${vmid}' failed`)
  if (kind === 'lxc' && badKernel && badKernel === kernel?.running) {
    log(`lxc_init: 845 Failed to run lxc.hook.pre-start for container "${vmid}"`)
    if (isDebugged)
      log(
        `DEBUG    utils - utils.c:run_buffer:560 - Script exec hook ${vmid} produced output: mount: unknown filesystem type`,
      )
    throw new Error(`startup for container '${vmid}' failed`)
  }
  if (disk.damaged || (kind === 'lxc' && !world.hasMajority())) throw notRunning(guest)
  world.become(guest, 'running')
}

/** A separate task, which the one that asks for it does not wait for. */
export const startInTask = ({ world, tasks }: Kit, guest: Guest, authid: string): string =>
  tasks.start({
    node: guest.node,
    type: guest.kind === 'lxc' ? 'vzstart' : 'qmstart',
    id: String(guest.vmid),
    authid,
    run: (work) => work.locked(guest, () => startGuest(world, guest, work)),
  })

/** The message says CT for virtual machines as well. */
export const notRunning = ({ vmid }: Guest) =>
  new Error(`unable to get PID for CT ${vmid} (not running?)`)

/** The bridges of every node. */
const BRIDGES = ['vmbr0']
