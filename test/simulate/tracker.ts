/** Makes the guests write records, and detects which task destroys a record, a snapshot or a backup. */
import type { Task } from '../../lab/proxmox/tasks.ts'
import { disksOf, isUnused } from '../../lab/world/disks.ts'
import { type Holder, holdersIn, writeRecord } from '../../lab/world/records.ts'
import { type Guest, isRunning } from '../../lab/world/types.ts'
import { hours, seconds } from '../../lib/base/clock.ts'
import { EXCLUDED, isCopy } from './cluster.ts'
import { judgeLoss, judgeTask } from './losses.ts'
import type { Scene } from './scene.ts'

/** By the kind of holder: the tasks that can destroy it. */
const DESTROYERS = {
  volume: /(?:restore|rollback|destroy)$/,
  snapshot: /(?:restore|delsnapshot|destroy)$/,
  'foreign snapshot': /(?:restore|destroy)$/,
  backup: /^(?:imgdel|vzdump)$/,
}

/** `mac` tells apart the guests that have had one VMID. */
export type Written = {
  id: number
  vmid: number
  mac: string
  disk: string
  path?: string
  at: number
}
export type SeenTask = Task & { isOwners: boolean; vmid: number; mac: string | undefined }

export const createTracker = (scene: Scene) => {
  const { world, cluster, clock } = scene
  const writeEveryMs = scene.traits.includes('thirty') ? hours(20) : seconds(15)
  const written: Written[] = []
  const tasks: SeenTask[] = []
  const lastWrites = new WeakMap<Guest, { at: number; state: unknown }>()
  let active: SeenTask[] = []
  let before: Holder[] = []
  let backups = []
  let isOwnerActing = false
  let seenMoves = 0

  const start = cluster.tasks.start
  cluster.tasks.start = (request) => {
    const upid = start(request)
    const vmid = Number.parseInt(request.id, 10)
    const mac = world.guest(vmid)?.net.hwaddr
    const task = Object.assign(cluster.tasks.find(upid), { isOwners: isOwnerActing, vmid, mac })
    tasks.push(task)
    active.push(task)
    if (!task.isOwners) judgeTask(scene, task)
    return upid
  }

  const write = (guest: Guest): void => {
    const add = (disk: string, path?: string) => {
      const id = written.length
      written.push({ id, vmid: guest.vmid, mac: guest.net.hwaddr, disk, path, at: clock.now() })
      writeRecord(guest, { id, path }, disk)
    }
    for (const disk of disksOf(guest)) if (disk.storage && !isUnused(disk)) add(disk.key)
    if (guest.kind === 'lxc' && world.node(guest.node).excludePaths) add('rootfs', EXCLUDED)
  }

  /** A guest writes as soon as it has started, and then at intervals. */
  const writeWhereDue = (): void => {
    for (const guest of world.guests) {
      if (isCopy(guest) || !isRunning(guest)) continue
      const [last, state] = [lastWrites.get(guest), guest.states.at(-1)]
      if (last?.state === state && clock.now() - last.at < writeEveryMs) continue
      lastWrites.set(guest, { at: clock.now(), state })
      write(guest)
    }
  }

  const destroyerOf = ({ kind, vmid, name }: Holder): SeenTask | undefined => {
    const candidates = active.filter(
      (task) =>
        task.vmid === vmid &&
        DESTROYERS[kind].test(task.type) &&
        (kind !== 'backup' || task.log.some((line) => line.includes(`'${name}'`))),
    )
    // A deletion can overtake a rollback that still waits for its lock.
    const deletion = !world.guest(vmid) && candidates.find(({ type }) => type.endsWith('destroy'))
    return deletion || candidates[0]
  }

  const compare = (): void => {
    const now = holdersIn(world).filter((holder) => !isCopy(holder))
    const held = new Uint8Array(written.length)
    for (const { ids } of now) for (const id of ids) held[id] = 1
    for (const holder of before) {
      const lost = holder.ids.filter((id) => !held[id]).map((id) => written[id])
      const isGone = !now.some(({ name, vmid }) => name === holder.name && vmid === holder.vmid)
      if (lost.length === 0 && !isGone) continue
      const task = destroyerOf(holder)
      const backup = backups.find(({ volid }) => volid === holder.name)
      if (!task?.isOwners) judgeLoss(scene, { holder, lost, task, backup })
    }
    before = now
    backups = world.storages.flatMap(({ volumes }) => volumes)
  }

  return {
    tasks,
    write,
    isBusy: () => active.length > 0,
    /** The tasks that `work` starts at once are the owner's. Root's name does not tell: pvesh has it too. */
    asOwner<T>(work: () => T): T {
      isOwnerActing = true
      try {
        return work()
      } finally {
        isOwnerActing = false
      }
    },
    /** Call it after every step of the clock. */
    follow(): void {
      writeWhereDue()
      if (active.length === 0 && seenMoves === scene.moves) return
      seenMoves = scene.moves
      compare()
      for (const { type, id, status, isOwners, log } of active) {
        const why = log.findLast((line) => line.startsWith('ERROR')) ?? ''
        if (status)
          scene.note(`  ${isOwners ? "owner's task" : 'task'} ${type} ${id}: ${status} ${why}`)
      }
      active = active.filter(({ status }) => status === undefined)
    },
  }
}
