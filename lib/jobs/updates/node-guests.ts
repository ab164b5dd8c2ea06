/** Moves the guests of a node for its reboot, and starts those that Proxmox does not. */

import { minutes, seconds, sleep } from '../../base/clock.ts'
import { AppError, toAppError } from '../../base/errors.ts'
import { parseStartOrder } from '../../cluster/guest-inventory.ts'
import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import type { TaskRow } from '../../cluster/proxmox/types.ts'
import { mayPass } from '../patience.ts'
import { requireApproval } from '../steps/guard.ts'
import {
  type MigrationNode,
  type Mover,
  readMover,
  readPlace,
  type Sizes,
  whyNoMigration,
  whyTied,
} from '../steps/migration.ts'
import { isRunning, startGuest, taskType } from '../steps/power.ts'
import { readSettings } from '../steps/settings.ts'
import { runTask } from '../steps/task.ts'
import type { JobSite, Step } from '../steps/types.ts'
import { type Moved, nodeRecord } from './node-record.ts'
import { awaitNode } from './node-safety.ts'

export type Move = GuestRef & { to: string }

/** Asks the node itself, because the list of the cluster lags behind. */
export const guestsOn = async ({ proxmox }: JobSite, node: string) => {
  const lists = await Promise.all([
    proxmox.guests.list(node, 'qemu'),
    proxmox.guests.list(node, 'lxc'),
  ])
  return lists.flat().map(({ vmid, type: kind, status }) => ({
    ref: { node, kind, vmid },
    isRunning: status === 'running',
  }))
}

/** Why a running guest is not moved there for a reboot. */
export const whyStays = (mover: Mover, to: MigrationNode, freeMemory: number): string | undefined =>
  whyTied(mover, to) ??
  whyNoMigration(mover, { to }) ??
  ((mover.status.maxmem ?? 0) < freeMemory ? undefined : `${to.node} has too little free memory`)

const usedOn = async ({ proxmox }: JobSite, node: string): Promise<Sizes> =>
  Object.fromEntries((await proxmox.nodes.storages(node)).map((s) => [s.storage, s.used ?? 0]))

/** A migration that is refused or fails is no error: the guest then runs where it was. */
const move = (
  site: JobSite,
  step: Step,
  { to: target, ...ref }: Move,
  whyNot: (mover: Mover, to: MigrationNode, freeMemory: number) => string | undefined,
): Promise<Moved> =>
  nodeRecord.once(step, `moved ${ref.vmid}`, async (): Promise<Moved> => {
    const { proxmox } = site
    const isOn = async (node: string) =>
      (await guestsOn(site, node)).some((guest) => guest.ref.vmid === ref.vmid)
    const before = await nodeRecord.once(step, `before ${ref.vmid}`, async () => ({
      ran: (await isOn(ref.node)) && (await isRunning(site, ref)),
      used: await usedOn(site, ref.node),
    }))

    const findObstacle = async (): Promise<string | undefined> => {
      if (!(await isOn(ref.node))) return `it is no longer on ${ref.node}`
      const row = (await proxmox.nodes.list()).find(({ node }) => node === target)
      if (row?.status !== 'online') return `${target} is offline`
      const mover = await readMover(proxmox, ref, await readPlace(proxmox, ref.node))
      if (mover.status.ha?.managed) return 'HA manages it now'
      return whyNot(mover, await readPlace(proxmox, target), (row.maxmem ?? 0) - (row.mem ?? 0))
    }
    const task = { ...ref, name: `migrate ${ref.vmid}`, type: taskType(ref, 'migrate') }
    const failure = await runTask(site, step, task, {
      async prove() {
        // A container is restarted for it.
        requireApproval(step)
        const why = await findObstacle()
        if (why) throw new AppError('failed', why)
      },
      async begin() {
        const running = await isRunning(site, ref)
        const withLocalDisks = ref.kind === 'qemu' && running ? true : undefined
        return proxmox.guests.migrate(ref, { target, running, withLocalDisks })
      },
    }).catch((thrown) => {
      const error = toAppError(thrown)
      if (error.kind !== 'failed') throw thrown
      return error.message.replace(/\.$/, '')
    })

    // A task can also fail after the guest has arrived.
    const hasMoved = failure === undefined || !(await isOn(ref.node))
    const node = hasMoved ? target : ref.node
    const isThere = await isOn(node).catch(() => false)
    const now = { ...ref, node }
    if (before.ran && isThere && !(await wasShutDown(site, now))) await startOrLog(site, step, now)
    if (failure && !(hasMoved && isThere)) {
      step.log(`${ref.vmid} has not moved to ${target}: ${failure}.`)
      return { whyNot: failure }
    }
    const used = await usedOn(site, ref.node)
    const freed = Object.entries(before.used).map(([name, was]) => [name, was - (used[name] ?? 0)])
    return { freed: Object.fromEntries(freed) }
  })

export const moveAway = (site: JobSite, step: Step, planned: Move): Promise<Moved> =>
  move(site, step, planned, (mover, to, freeMemory) =>
    mover.status.status === 'running' ? whyStays(mover, to, freeMemory) : 'it was shut down',
  )

export const moveBack = (site: JobSite, step: Step, planned: Move, { freed }: Moved) =>
  move(site, step, { ...planned, node: planned.to, to: planned.node }, (mover, to) =>
    whyNoMigration(mover, { to, freed }),
  )

/** One guest that does not start must not keep the others down. The step names it at its end. */
const startOrLog = (site: JobSite, step: Step, ref: GuestRef): Promise<void> =>
  startGuest(site, step, ref).catch((thrown) => {
    const error = toAppError(thrown)
    if (step.signal.aborted || mayPass(error)) throw thrown
    step.log(`${ref.vmid} does not start. ${error.message}`)
  })

export const lastStartall = async (
  { proxmox }: JobSite,
  node: string,
): Promise<TaskRow | undefined> =>
  (await proxmox.nodes.tasks(node, { source: 'all', type: 'startall' }))
    .sort((a, b) => a.starttime - b.starttime)
    .at(-1)

/** `startall-onboot-delay` is at most 300 s (man pvenode). */
const STARTALL_WITHIN_S = 7 * 60
/** The start order can hold delays of minutes for each guest. */
const STARTALL_MS = minutes(60)

/** `after`: a time of the node's clock, in seconds, between its last boot and this one. */
export const awaitStartall = (site: JobSite, step: Step, node: string, after: number) =>
  awaitNode(site, step, STARTALL_MS, async () => {
    const task = await lastStartall(site, node)
    if (task && task.starttime > after)
      return task.endtime === undefined ? `Proxmox starts the guests of ${node}.` : undefined
    const { uptime } = await site.proxmox.nodes.status(node)
    return uptime < STARTALL_WITHIN_S ? `Proxmox has not started the guests of ${node}.` : undefined
  })

/** Whether somebody has shut the guest down since its node booted. */
export const wasShutDown = async (site: JobSite, { node, vmid }: GuestRef): Promise<boolean> => {
  const boot = await lastStartall(site, node)
  const [last] = (await site.proxmox.nodes.tasks(node, { source: 'all', vmid }))
    .filter(({ type }) => /^(?:vz|qm|q)(?:start|shutdown|stop|migrate)$/.test(type))
    .sort((a, b) => b.starttime - a.starttime)
  if (!last || !boot) return false
  return /(?:shutdown|stop)$/.test(last.type) && last.starttime >= boot.starttime
}

/** By their option `startup`, as `startall` does it: guests without an order come last. */
export const startInOrder = async (site: JobSite, step: Step, refs: readonly GuestRef[]) => {
  const guests: { ref: GuestRef; order: number; delayS: number }[] = []
  for (const ref of refs) {
    const { startup = '' } = await readSettings(site, ref)
    const order = parseStartOrder(startup)
    guests.push({ ref, order, delayS: Number(/\bup=(\d+)/.exec(startup)?.[1] ?? 0) })
  }
  guests.sort((a, b) => a.order - b.order || a.ref.vmid - b.ref.vmid)
  for (const guest of guests) {
    await startOrLog(site, step, guest.ref)
    if (guest !== guests.at(-1)) await sleep(site.clock, seconds(guest.delayS), step.signal)
  }
}
