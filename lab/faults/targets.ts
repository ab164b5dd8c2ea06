/** What a fault is, and how its targets are found. */
import { AppError } from '../../lib/base/errors.ts'
import type { Tasks } from '../proxmox/tasks.ts'
import type { Guest, Node } from '../world/types.ts'
import type { World } from '../world/world.ts'

/** `settled`: as if it had happened so long ago that the whole cluster has noticed. */
export type SwitchOptions = { settled?: boolean }

export type FaultSwitch = {
  title: string
  targets: () => string[]
  /** Throws before anything changes if the target is not possible. */
  check?: (target: string) => void
  on: (target: string, options: SwitchOptions) => void
  off: (target: string) => void
  /** Whether it is still in effect; by default until it is switched off. */
  holds?: (target: string) => boolean
}
export type FaultOptions = {
  world: World
  boot: (node: Node) => void
  tokens: () => string[]
  tasks: () => Tasks
}

/** For faults that are checked by the code they affect. */
export const nothing = { on: () => {}, off: () => {} }

export type Finders = ReturnType<typeof findersOf>

/** Finds targets; throws if they do not exist. */
export const findersOf = (world: World) => {
  const node = (name: string): Node => {
    const found = world.nodes.find((n) => n.name.toLowerCase() === name.toLowerCase())
    if (found) return found
    const names = world.nodes.map((n) => n.name).join(', ')
    throw new AppError('invalid', `There is no node "${name}" in the lab.`, {
      next: `Try ${names}.`,
    })
  }
  const guest = (vmid: string): Guest => {
    const found = world.guest(vmid)
    if (!found) throw new AppError('invalid', `There is no guest ${vmid} in the lab.`)
    return found
  }
  const storage = (name: string) => {
    const found = world.storage(name)
    if (found) return found
    throw new AppError('invalid', `There is no storage "${name}" in the lab.`)
  }
  const vmids = () => world.guests.map((g) => String(g.vmid))
  const several = (target: string) =>
    target.split(',').map((name) => node(name.split('/')[0]!.trim()))
  const names = world.nodes.map((n) => n.name)
  const preferred = (first: string) =>
    [...names].sort((a, b) => Number(b === first) - Number(a === first))
  return { node, guest, storage, vmids, several, names, preferred }
}
