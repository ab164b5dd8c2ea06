/**
 * Powers nodes off and on: reboot, shutdown, magic packets, and guests that start automatically.
 */
import { type Clock, seconds } from '../../lib/base/clock.ts'
import { startGuest } from '../proxmox/endpoints/start-guest.ts'
import type { Tasks } from '../proxmox/tasks.ts'
import { isHaManaged } from './ha.ts'
import { JOINED_AFTER } from './membership.ts'
import { type Guest, isRunning, isUp, type Node } from './types.ts'
import type { World } from './world.ts'

/** Proxmox answers `POST /nodes/{n}/status` first and acts 2 s later (pve-manager). */
const BEFORE_IT_ACTS = seconds(2)
const SHUTTING_DOWN = seconds(8)
/** Until the kernel starts. */
const STARTING_UP = seconds(25)
/** From the start of the kernel until pveproxy answers (measured 12 s on PVE 9.2.11). */
const SERVING_AFTER = seconds(12)
/** pve-guests.service waits for quorum before it starts guests. */
const GUESTS_AFTER = JOINED_AFTER + seconds(6)

export type Power = ReturnType<typeof createPower>
type Options = { world: World; tasks: Tasks; clock: Clock; pace: number; signal: AbortSignal }

export const createPower = ({ world, tasks, clock, pace, signal }: Options) => {
  const waking = new Set<string>()
  /** The guests that HA starts again after the reboot of their node. */
  const frozen = new Set<Guest>()
  const later = (ms: number, work: () => void) => {
    const cancel = clock.after(ms, () => {
      signal.removeEventListener('abort', cancel)
      work()
    })
    signal.addEventListener('abort', cancel, { once: true })
  }

  const boot = (node: Node) => {
    if (isUp(node)) return
    world.boot(node)
    const run = node.runs.at(-1)!
    const whileOn = (ms: number, work: () => void) =>
      later(ms * pace, () => {
        if (run.to === undefined) work()
      })
    whileOn(SERVING_AFTER, () => world.mute(node, false))
    whileOn(GUESTS_AFTER, () => {
      for (const guest of world.guestsOn(node.name))
        if (frozen.delete(guest)) startFor(node, guest, 'root@pam')
    })
    whileOn(GUESTS_AFTER + (node.startDelayMs ?? 0), () => startGuests(node, 'root@pam'))
  }

  const startFor = (node: Node, guest: Guest, authid: string): string =>
    tasks.start({
      node: node.name,
      type: guest.kind === 'qemu' ? 'qmstart' : 'vzstart',
      id: String(guest.vmid),
      authid,
      run: (work) => startGuest(world, guest, work),
    })

  /** Starts guests with `onboot`, like pve-guests.service. */
  const startGuests = (node: Node, authid: string): string =>
    tasks.start({
      node: node.name,
      type: 'startall',
      id: '',
      authid,
      run: async ({ take, log }) => {
        for (const guest of world.guestsOn(node.name)) {
          if (!guest.onboot || isRunning(guest) || guest.disk.destroyed) continue
          if (isHaManaged(guest)) continue
          if (!world.isQuorate()) throw new Error('cluster not ready - no quorum?')
          log(`Starting ${guest.kind === 'qemu' ? 'VM' : 'CT'} ${guest.vmid}`)
          const upid = startFor(node, guest, authid)
          // The task ends well even if a guest does not start (pve-manager, PVE/API2/Nodes.pm).
          while (tasks.find(upid)?.status === undefined) await take(300)
        }
      },
    })

  const goDown = (node: Node, command: 'reboot' | 'shutdown') => {
    later(BEFORE_IT_ACTS * pace, () => {
      if (!isUp(node)) return
      world.note(
        node,
        'systemd-logind',
        `System is ${command === 'reboot' ? 'rebooting' : 'powering down'}.`,
      )
      tasks.start({
        node: node.name,
        type: 'stopall',
        id: '',
        authid: 'root@pam',
        run: async () => {
          for (const guest of world.guestsOn(node.name).filter(isRunning)) {
            if (isHaManaged(guest)) frozen.add(guest)
            world.become(guest, 'stopped')
          }
        },
      })
      later(SHUTTING_DOWN * pace, () => {
        world.lose(node, { gone: command === 'shutdown' })
        if (command === 'reboot') later(STARTING_UP * pace, () => boot(node))
      })
    })
  }

  /**
   * Receives a magic packet: starts the node with this MAC address if it is off. Returns whether
   * one starts.
   */
  const wake = (mac: string): boolean => {
    const node = world.nodes.find((n) => n.mac.toLowerCase() === mac.toLowerCase())
    if (!node || isUp(node) || waking.has(node.name)) return false
    waking.add(node.name)
    later(STARTING_UP * pace, () => {
      waking.delete(node.name)
      boot(node)
    })
    return true
  }

  return { boot, startGuests, goDown, wake }
}
