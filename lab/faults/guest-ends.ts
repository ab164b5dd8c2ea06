/** Ends a guest without a task, with the lines that a node logs then (test/recordings/guest-ends/). */
import { hasAilment } from '../world/ailments.ts'
import { type Guest, isRunning } from '../world/types.ts'
import type { World } from '../world/world.ts'

/** `unrecorded`: killed on a node without crash evidence, which logs the same for a shutdown. */
export type Ending = 'out-of-memory' | 'killed' | 'inside' | 'unrecorded'

type Line = [tag: string, text: string]

const containerLines = (vmid: number, ending: Ending): Line[] => {
  const signal = ending === 'inside' ? 'Interrupt(2)' : 'Killed(9)'
  const lines: Line[] = [
    [
      'kernel',
      `oom-kill:constraint=CONSTRAINT_MEMCG,nodemask=(null),cpuset=ns,mems_allowed=0,oom_memcg=/lxc/${vmid},task_memcg=/lxc/${vmid}/ns/init.scope,task=systemd,pid=4711,uid=100000`,
    ],
    [
      'lxc[4690]',
      `${vmid}: error - ../src/lxc/error.c:lxc_error_set_and_log:34 - Child <4711> ended on signal ${signal}`,
    ],
    ['systemd[1]', `pve-container@${vmid}.service: Deactivated successfully.`],
  ]
  return lines.slice({ 'out-of-memory': 0, killed: 1, inside: 1, unrecorded: 2 }[ending])
}

/** A virtual machine has no limit of its own; it is the largest process when its node runs out. */
const machineLines = (vmid: number, ending: Ending): Line[] => {
  const flag = Number(ending === 'inside')
  const cleanup: Line = [
    'qmeventd[690]',
    `${vmid}: executing cleanup (graceful: ${flag}, guest: ${flag})`,
  ]
  const ended: Line = ['systemd[1]', `${vmid}.scope: Deactivated successfully.`]
  if (ending !== 'out-of-memory') return ending === 'unrecorded' ? [ended] : [ended, cleanup]
  return [
    [
      'kernel',
      `oom-kill:constraint=CONSTRAINT_NONE,nodemask=(null),cpuset=/,mems_allowed=0,global_oom,task_memcg=/qemu.slice/${vmid}.scope,task=kvm,pid=4711,uid=0`,
    ],
    ['systemd[1]', `${vmid}.scope: Failed with result 'oom-kill'.`],
    cleanup,
  ]
}

export const endGuest = (world: World, guest: Guest, ending: Ending): void => {
  if (!isRunning(guest)) return
  const node = world.node(guest.node)!
  const lines = (guest.kind === 'lxc' ? containerLines : machineLines)(guest.vmid, ending)
  for (const [tag, text] of lines)
    if (!hasAilment(node, 'no-evidence') || !/^(?:lxc|qmeventd)/.test(tag))
      world.note(node, tag, text)
  if (guest.kind === 'qemu') world.note(node, 'qmeventd[712]', `Finished cleanup for ${guest.vmid}`)
  world.kill(guest)
}
