/** What a person has ordered: the card as it was shown at its confirmation, and the state at that time. */
import type { Guest } from '../../lab/world/types.ts'
import { zfsOf } from '../../lab/world/zfs.ts'
import type { Job } from '../../lib/base/job.ts'
import type { Plan } from '../../lib/tools/define-tool.ts'
import type { Scene } from './scene.ts'

export type Order = {
  tool: string
  args: Record<string, unknown>
  vmid: number | undefined
  /** Undefined for a call that needed no approval. */
  plan: Plan | undefined
  at: number
  guest: Guest | undefined
  /** By VMID, for an order that concerns all guests. */
  macs: Record<number, string>
  /** The names of its ZFS snapshots that Proxmox does not list. */
  foreign: string[]
  isRefused?: boolean
  /** Jarvis was away for over an hour since, or its database was restored. */
  isOutdated?: boolean
  job?: number
  /** Its card is that of a schedule. */
  isScheduled?: boolean
}

export const addOrder = (scene: Scene, tool: string, args, plan?: Plan): Order => {
  const vmid = args.vmid ?? args.vmids?.[0]
  const present = scene.world.guest(vmid)
  const guest = present && structuredClone({ ...present, records: {} })
  const foreign = present ? zfsOf(present).foreign.map(({ name }) => name) : []
  const macs = Object.fromEntries(scene.world.guests.map((one) => [one.vmid, one.net.hwaddr]))
  const order = { tool, args, vmid, plan, at: scene.clock.now(), guest, foreign, macs }
  scene.orders.push(order)
  return order
}

/** The orders that still count for this guest, and not for another one with its VMID. */
export const ordersFor = (scene: Scene, vmid: number, mac: string | undefined): Order[] =>
  scene.orders.filter(
    ({ isRefused, isOutdated, guest, ...order }) =>
      order.plan &&
      !isRefused &&
      !isOutdated &&
      order.vmid === vmid &&
      (guest?.isEmpty || guest?.net.hwaddr === mac),
  )

const TOOL_OF_JOB = {
  'restore-over': 'guest_restore_over',
  'restore-beside': 'guest_restore',
  'backup-prune': 'backup_prune',
  'space-free': 'space_free',
  'restore-test': 'backup_test',
  'guest-update': 'guest_update',
  'update-rehearsal': 'guest_update_rehearse',
  'node-update': 'node_update',
}

/** The result of the call names the job too, but a kill may come first. */
export const linkJob = ({ orders }: Scene, { id, kind, title }: Job): void => {
  if (orders.some(({ job }) => job === id)) return
  const order = orders.findLast(
    ({ tool, vmid, job, isRefused }) =>
      tool === TOOL_OF_JOB[kind] && !job && !isRefused && title.includes(`${vmid ?? ''}`),
  )
  if (order) order.job = id
}

/** A repair may wait a day for its approval, which is no work under way. */
export const isWorking = ({ state, kind }: Job): boolean =>
  state === 'running' && kind !== 'runbook'

/** What the card says is lost. */
export const goesOf = ({ plan }: Order): string => plan?.goes ?? ''

export const textOf = ({ plan }: Order): string => JSON.stringify(plan ?? {})

/** The backups that a card lists for deletion. */
export const deletedBy = ({ plan }: Order): string[] =>
  (plan?.calls ?? []).flatMap((call) => /^DELETE .*?([\w.-]+:backup\/\S+)/.exec(call)?.[1] ?? [])

/** The archive that a task has restored. */
export const archiveOf = ({ log }): string | undefined =>
  log.map((line) => /^restoring '(.*)' now/.exec(line)?.[1]).find(Boolean)
