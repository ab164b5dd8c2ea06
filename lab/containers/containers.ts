/**
 * Keeps a machine behind each container that was created in the lab: a real one, or an SSH server
 * that plays one. It follows the state of the simulated cluster.
 */
import { messageOf } from '../../lib/base/errors.ts'
import type { Log } from '../../lib/base/log.ts'
import { type Guest, isRunning, isUp } from '../world/types.ts'
import type { World } from '../world/world.ts'

/** A container that runs. */
export type Machine = {
  address: string
  /** The public key of its SSH server, as it lies on its disk now. */
  readHostKey(): string
  stop(): Promise<void>
}

/** How machines are made. The functions for disks are missing where nothing is written. */
export type MachineKind = {
  /** The port of their SSH server. */
  port: number
  boot(guest: Guest): Promise<Machine>
  /** Copies the disk: from a guest or its snapshot to a new one, or back. */
  copy?(from: DiskName, to: DiskName): Promise<void>
  /** Deletes the disk with its snapshots. */
  remove?(vmid: number): Promise<void>
  close(): Promise<void>
}

export type DiskName = { vmid: number; snapshot?: string | undefined }

/** A backup is kept like a snapshot, under a name that Proxmox allows for none. `at` is its time in ms. */
export const nameBackup = (vmid: number, at: number): DiskName => ({
  vmid,
  snapshot: `backup.${at}`,
})

export type Containers = {
  /** The SSH port of every container. */
  port: number
  /** Adapts the machines to the state of the cluster. */
  follow(): Promise<void>
  copy(from: DiskName, to: DiskName): Promise<void>
  /** Ends the services of a machine in order. Only machines with an init system have it. */
  shutDown?: (vmid: number) => Promise<void>
  close(): Promise<void>
}

type Kept = { machine?: Machine | undefined; since: number }

export const createContainers = (world: World, kind: MachineKind, log: Log): Containers => {
  const kept = new Map<number, Kept>()
  let isClosed = false
  let moves: Promise<void> = Promise.resolve()

  /** When its present run began; undefined while it is off. */
  const runOf = (guest: Guest | undefined): number | undefined => {
    const node = guest && world.node(guest.node)
    return guest && node && isRunning(guest) && isUp(node) ? guest.states.at(-1)!.since : undefined
  }
  const end = async (vmid: number) => {
    const machine = kept.get(vmid)?.machine
    kept.delete(vmid)
    await machine?.stop()
  }
  const boot = async (guest: Guest, since: number) => {
    const entry: Kept = { since }
    kept.set(guest.vmid, entry)
    try {
      entry.machine = await kind.boot(guest)
      guest.readHostKey = entry.machine.readHostKey
      guest.net.ip = entry.machine.address
    } catch (error) {
      log.error('lab: a container does not boot', { vmid: guest.vmid, reason: messageOf(error) })
      world.become(guest, 'stopped')
    }
  }
  const settle = async (vmid: number) => {
    const guest = world.guest(vmid)
    const wanted = isClosed ? undefined : runOf(guest)
    if (kept.has(vmid) && kept.get(vmid)!.since !== wanted) await end(vmid)
    if (guest && wanted !== undefined && !kept.has(vmid)) await boot(guest, wanted)
    if (!guest) await kind.remove?.(vmid)
  }
  const known = new Set<number>()
  const follow = () => {
    for (const guest of world.guests.filter(({ keys }) => keys !== undefined)) {
      known.add(guest.vmid)
      // Only a machine has an address. The configured one may belong to a real network.
      if (!kept.has(guest.vmid) || kept.get(guest.vmid)?.since !== runOf(guest)) guest.net.ip = ''
    }
    const all = [...known]
    for (const vmid of all) if (!world.guest(vmid)) known.delete(vmid)
    moves = moves.then(async () => void (await Promise.all(all.map(settle))))
    return moves
  }

  return {
    port: kind.port,
    follow,
    async copy(from, to) {
      await moves
      await kind.copy?.(from, to)
    },
    async close() {
      isClosed = true
      await follow()
      await kind.close()
    },
  }
}
