/** The steps that take a node through a reboot: its guests leave, it reboots, and they come back. */
import { minutes } from '../../base/clock.ts'
import { AppError } from '../../base/errors.ts'
import { count } from '../../base/format.ts'
import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import type { Vmid } from '../../cluster/proxmox/types.ts'
import { rebootNode } from '../steps/destroy.ts'
import { requireApproval } from '../steps/guard.ts'
import type { JobSite, Step } from '../steps/types.ts'
import { type Boot, readBoot } from './node-boot.ts'
import {
  awaitStartall,
  guestsOn,
  lastStartall,
  type Move,
  moveAway,
  moveBack,
  startInOrder,
  wasShutDown,
} from './node-guests.ts'
import { awaitHa, haGuests, setMaintenance, whyHaIsBusy } from './node-ha.ts'
import { requireShutdown, whyHaStays } from './node-moves.ts'
import { beginNoout, endNoout } from './node-noout.ts'
import { nodeRecord } from './node-record.ts'
import { awaitNode, whyBusy, whyNeeded, whyUnwell } from './node-safety.ts'

export type NodeReboot = {
  node: string
  /** The guests that leave it before the reboot, and where to. The others go down with it. */
  moves: Move[]
  /** The guests that HA moves, while the node is in its maintenance mode. */
  movedByHa?: GuestRef[]
  /** The warnings of the boot checks that the confirmation has shown. */
  shownHazards?: string[]
}

/** Keeps the services of these guests from raising an alarm. */
export type Silence = (guests: readonly { vmid: Vmid }[]) => void

export const STEPS = {
  download: 'Download',
  leave: 'Migrate its guests',
  install: 'Install',
  verify: 'Verify',
  reboot: 'Reboot',
  back: 'Bring its guests back',
}

/** Its guests shut down one after the other, and a server with much memory boots slowly. */
export const BOOT_MS = minutes(30)

const awaitSafe = async (site: JobSite, step: Step, plan: NodeReboot): Promise<void> => {
  const { node, shownHazards = [] } = plan
  let boot: Boot | undefined
  await awaitNode(site, step, BOOT_MS, async () => {
    const why =
      (await whyNeeded(site, node)) ?? (await whyBusy(site, node)) ?? (await whyHaIsBusy(site))
    if (!why) boot = await readBoot(site, node)
    return why
  })
  // Waiting for this would reboot the node in the middle of its owner's repair.
  if (boot?.whyNot) throw new AppError('failed', boot.whyNot)
  const hazard = boot?.hazards.find((one) => !shownHazards.includes(one))
  if (hazard)
    throw new AppError('failed', `The boot checks have a new warning: ${hazard}.`, {
      next: `If that is as you intend, request the reboot of ${node} again.`,
    })
  await requireShutdown(site, node)
}

/** Whether the job has switched the mode on, and so must switch it off. */
export const beganMaintenance = (step: Pick<Step, 'savedBy'>, node: string): boolean =>
  nodeRecord.of(step, `${STEPS.leave} ${node}`)['begins maintenance'] === true

const handToHa = async (site: JobSite, step: Step, node: string): Promise<void> => {
  const begins = await nodeRecord.once(step, 'begins maintenance', async () => {
    if ((await site.proxmox.health.cluster.maintenance()).includes(node)) return false
    const whyNot = await whyHaStays(site, node)
    if (whyNot) step.log(`The guests of HA go down with ${node}: ${whyNot}.`)
    return !whyNot
  })
  if (!begins) return
  requireApproval(step)
  await setMaintenance(site, node, 'enable')
  const [stayed] = await awaitHa(
    site,
    step,
    () => true,
    (guest) => guest.node !== node,
  )
  // In that mode, a node shuts down only once it has no guests of HA (pve-ha-manager, LRM.pm).
  if (stayed)
    throw new AppError('failed', `HA has not moved ${stayed.vmid} away from ${node}.`, {
      next: 'Check its rules, or reboot the node without migrating its guests.',
    })
}

export const leave = async (site: JobSite, step: Step, plan: NodeReboot, silence: Silence) => {
  const { node, moves, movedByHa = [] } = plan
  await awaitSafe(site, step, plan)
  silence([...moves, ...movedByHa])
  const stayed: string[] = []
  for (const planned of moves) {
    const { whyNot } = await moveAway(site, step, planned)
    if (whyNot) stayed.push(`${planned.vmid} has not moved: ${whyNot}.`)
  }
  if (movedByHa.length > 0) await handToHa(site, step, node)
  const here = (await guestsOn(site, node)).map(({ ref }) => ref.vmid)
  const gone = [...moves, ...movedByHa].filter(({ vmid }) => !here.includes(vmid))
  return [`${count(gone.length, 'guest has', 'guests have')} left.`, ...stayed].join(' ')
}

export const reboot = async (site: JobSite, step: Step, plan: NodeReboot, silence: Silence) => {
  const { node } = plan
  const { proxmox, clock } = site
  if (!nodeRecord.get(step, 'asked')) {
    await awaitSafe(site, step, plan)
    await beginNoout(site, step, node)
    const guests = (await guestsOn(site, node)).filter((g) => g.isRunning).map(({ ref }) => ref)
    const startall = (await lastStartall(site, node))?.starttime ?? 0
    const { uptime } = await proxmox.nodes.status(node)
    // Stored first: Jarvis may go down with the node, and must never reboot it twice.
    const asking = () =>
      nodeRecord.set(step, 'asked', { at: clock.now(), uptime, guests, startall })
    await rebootNode(site, step, node, asking)
  }
  const asked = nodeRecord.get(step, 'asked')!
  silence(asked.guests)
  await awaitNode(site, step, BOOT_MS, async () => {
    const { uptime } = await proxmox.nodes.status(node).catch(() => ({ uptime: undefined }))
    if (uptime === undefined) return `${node} has not come back.`
    if (uptime < asked.uptime / 2 + (clock.now() - asked.at) / 1000) return whyUnwell(site, node)
    // The time that it has for coming back counts from when its guests have shut down.
    site.cluster.expectDown(node, 'reboot')
    return `${node} has not rebooted.`
  })
  nodeRecord.set(step, 'is back', true)
  site.cluster.probeAgain(node, 'kernel')
  await endNoout(site, step, node)
  return 'it is back'
}

/** `away`: it runs on the node to which the job has moved it. `unknown`: its node does not answer. */
export type Absent = { ref: GuestRef; is: 'off' | 'away' | 'given up by HA' | 'unknown' }

/** The guests that ran before the job and are not back. Those that somebody has shut down do not count. */
export const findAbsent = async (
  site: JobSite,
  { moves, movedByHa = [] }: NodeReboot,
  wentDown: readonly GuestRef[],
): Promise<Absent[]> => {
  const vmids = [...moves, ...movedByHa, ...wentDown].map(({ vmid }) => vmid)
  const { nodes, guests: rows } = await site.proxmox.cluster.resources()
  const ofHa = await haGuests(site)
  const judge = async (ref: GuestRef, isRunning: boolean): Promise<Absent['is'] | undefined> => {
    const ha = ofHa.find(({ vmid }) => vmid === ref.vmid)
    if (ha) return ha.state === 'error' ? 'given up by HA' : undefined
    if (!isRunning && !(await wasShutDown(site, ref))) return 'off'
    return moves.some(({ vmid, to }) => vmid === ref.vmid && to === ref.node) ? 'away' : undefined
  }

  const absent: Absent[] = []
  for (const { node } of nodes) {
    const listed = rows.filter((row) => row.node === node && vmids.includes(row.vmid))
    if (listed.length === 0) continue
    const guests = await guestsOn(site, node).catch(() => undefined)
    for (const { vmid, type: kind } of listed) {
      const ref = { node, kind, vmid }
      const seen = guests?.find((guest) => guest.ref.vmid === vmid)
      const is = seen ? await judge(ref, seen.isRunning) : 'unknown'
      if (is) absent.push({ ref, is })
    }
  }
  return absent
}

/** Returns how many guests are back. Throws if one is not. */
export const bringBack = async (site: JobSite, step: Step, plan: NodeReboot, silence: Silence) => {
  const { node, moves, movedByHa = [] } = plan
  const asked = nodeRecord.of(step, `${STEPS.reboot} ${node}`).asked!
  const all = new Set([...asked.guests, ...moves, ...movedByHa].map(({ vmid }) => vmid))
  silence([...all].map((vmid) => ({ vmid })))
  await awaitStartall(site, step, node, asked.startall ?? asked.at / 1000)

  const ofHa = (await haGuests(site)).map(({ vmid }) => vmid)
  const ours: GuestRef[] = []
  for (const { ref, isRunning } of await guestsOn(site, node)) {
    const ran = asked.guests.some(({ vmid }) => vmid === ref.vmid)
    if (ran && !isRunning && !ofHa.includes(ref.vmid) && !(await wasShutDown(site, ref)))
      ours.push(ref)
  }
  await startInOrder(site, step, ours)

  const reasons: string[] = []
  for (const planned of moves) {
    const moved = nodeRecord.of(step, `${STEPS.leave} ${node}`)[`moved ${planned.vmid}`] ?? {}
    if (moved.whyNot) continue
    const { whyNot } = await moveBack(site, step, planned, moved)
    if (whyNot) reasons.push(`${planned.vmid} has not moved back: ${whyNot}.`)
  }

  const endsMaintenance = beganMaintenance(step, node)
  if (endsMaintenance) await setMaintenance(site, node, 'disable')
  await awaitHa(
    site,
    step,
    ({ vmid }) => all.has(vmid),
    (g) => !endsMaintenance || g.node === node,
  )

  if ((await findAbsent(site, plan, asked.guests)).length === 0) return all.size
  throw new AppError('failed', [`Not all guests of ${node} are back.`, ...reasons].join(' '), {
    next: 'Jarvis leaves the other nodes alone.',
  })
}
