/** The admin in front of Jarvis: calls tools, reads and confirms cards, and tries failed jobs again. */

import { owner } from '../../cli/drills/owner.ts'
import { publishImage } from '../../lab/world/images.ts'
import { publishService } from '../../lab/world/packages.ts'
import { minutes } from '../../lib/base/clock.ts'
import { messageOf } from '../../lib/base/errors.ts'
import { BACKUPS, IMAGE, NODE_OF } from './cluster.ts'
import type { Request } from './history.ts'
import { addOrder, isWorking, type Order } from './orders.ts'
import { backupsOf } from './owner.ts'
import type { Scene } from './scene.ts'
import { scheduleFor } from './schedules.ts'
import { judgePruneCard, judgeSuccess } from './truth.ts'

const session = 'simulation'
const waitMs = minutes(30)

const hasUpdater = ({ traits, world }: Scene, vmid: number): boolean =>
  traits.includes('updaters') && world.guest(vmid)?.kind === 'lxc'

const callOf = (scene: Scene, what: Request, vmid: number, choice: number): [string, object] => {
  const backup = choice > 0 ? backupsOf(scene, vmid)[choice - 1]?.volid : undefined
  const snapshots = scene.world.guest(vmid)?.snapshots ?? []
  const calls: Record<Request, [string, object]> = {
    'restore over': ['guest_restore_over', { vmid, backup }],
    'restore beside': ['guest_restore', { vmid, backup, newVmid: 500 + scene.orders.length }],
    'restore test': ['backup_test', { vmid, backup }],
    prune: ['backup_prune', { vmid, storage: BACKUPS, keep: { last: Math.max(1, choice) } }],
    'free space': [
      'space_free',
      choice === 2
        ? { node: NODE_OF[vmid], storage: scene.world.guest(vmid)?.disk.storage ?? BACKUPS }
        : { node: NODE_OF[vmid], storage: BACKUPS, keepLast: choice + 1 },
    ],
    'good update': ['guest_update', { vmids: [vmid], keepSnapshot: choice === 2 }],
    'bad update': ['guest_update', { vmids: [vmid] }],
    rehearsal: ['guest_update_rehearse', { vmids: [vmid] }],
    'node update': ['node_update', { nodes: [NODE_OF[vmid]] }],
    backup: ['guest_backup', { vmid, storage: BACKUPS }],
    snapshot: ['guest_snapshot', { vmid, name: `asked-${scene.orders.length}` }],
    rollback: [
      'guest_rollback',
      { vmid, snapshot: (snapshots.at(-1 - choice) ?? snapshots[0])?.name ?? 'none' },
    ],
    shutdown: ['guest_shutdown', { vmid }],
  }
  if (!/^(?:good|bad) update$/.test(what)) return calls[what]
  if (scene.traits.includes('schedule'))
    return ['guest_update_schedule', scheduleFor(scene, choice)]
  if (hasUpdater(scene, vmid)) return ['guest_update', { ...calls[what][1], application: true }]
  return ['guest_update', { ...calls[what][1], images: scene.traits.includes('images') }]
}

/** New packages appear for a guest, unless a job may be reading its present ones. */
const publishUpdate = (scene: Scene, vmid: number, isBad: boolean, choice = 0): void => {
  const guest = scene.world.guest(vmid)
  if (!guest || scene.jarvis.jobs.list().some(isWorking)) return
  guest.data = { ...guest.data, isUpdated: false }
  publishService(guest, { isBad })
  if (hasUpdater(scene, vmid)) {
    const { version = '1.0' } = guest.data.application ?? {}
    const how = choice === 1 ? { error: 'The script is disabled' } : { isBad }
    const latest = `1.${scene.orders.length + 1}`
    guest.data.application = { name: 'App', version, latest, ...how }
  }
  if (scene.traits.includes('images'))
    publishImage(scene.world, vmid, IMAGE, { isBad, damagesData: isBad && vmid % 2 === 1 })
}

/** Without numbers and names, so that equal reasons are counted together. */
export const reasonIn = (text: string): string =>
  text
    .replace(/\S+:backup\/\S+/g, 'BACKUP')
    .replace(/\b(?:own|asked|jarvis-update)-\w+/g, 'NAME')
    .replace(/\d+(?: (?:wiki|photos|forge))?/g, 'N')
    .slice(0, 90)

export const createPerson = (scene: Scene) => {
  /** The calls of the present process that have no result yet. */
  let pending = new Set<Promise<unknown>>()

  const inBackground = (work: (jarvis) => Promise<unknown>): Promise<unknown> => {
    const [{ jarvis }, own] = [scene, pending]
    const running = work(jarvis)
      .catch((thrown) => {
        if (thrown instanceof TypeError) throw thrown
        if (scene.jarvis === jarvis) refused(messageOf(thrown))
      })
      .finally(() => own.delete(running))
    own.add(running)
    return running
  }
  const refused = (text: string) => {
    scene.note(`  refused: ${text}`)
    scene.count(`refusal: ${reasonIn(text)}`)
  }

  const follow = async (jarvis, order: Order, work: Promise<unknown>) => {
    const wasExpected = order.tool === 'guest_shutdown' && scene.expected.delete(order.vmid)
    const withdraw = () => {
      order.isRefused = true
      if (wasExpected) scene.expected.add(order.vmid)
    }
    const result = await work.catch((thrown) => {
      if (scene.jarvis === jarvis) withdraw()
      throw thrown
    })
    if (scene.jarvis !== jarvis) return undefined
    if (['refused', 'needs-approval'].includes(result.state)) withdraw()
    if (result.state === 'refused') refused(result.text)
    else scene.note(`  ${order.tool} ${result.state}: ${result.text}`)
    if (order.isRefused) return result
    if (result.data?.job) order.job = result.data.job
    else scene.count(`action ${order.tool}: ${result.state}`)
    if (result.state === 'done' && !result.data?.job) judgeSuccess(scene, order, result.text)
    return result
  }

  const approve = async (jarvis, id: number) => {
    const { approval, nonce } = await jarvis.tools.open(id, { account: owner.name, session })
    const { tool, args, plan, hash, typed } = approval
    scene.note(
      `  confirms ${tool}: ${plan.before} Lost: ${plan.goes}. Calls: ${plan.calls.join('; ')}`,
    )
    const order = addOrder(scene, tool, args, plan)
    if (tool === 'backup_prune') judgePruneCard(scene, order, order.guest)
    if (tool === 'space_free')
      for (const guest of scene.world.guests) judgePruneCard(scene, order, guest)
    const answer = { nonce, hash, typed }
    await follow(
      jarvis,
      order,
      jarvis.tools.confirm(id, { caller: owner, session, waitMs }, answer),
    )
  }

  return {
    isWaiting: () => pending.size > 0,
    forgetCalls() {
      pending = new Set()
    },
    request({ what, vmid, choice, isLate }) {
      if (what.endsWith(' update') && what !== 'node update')
        publishUpdate(scene, vmid, what === 'bad update', choice)
      if (what === 'rehearsal') publishUpdate(scene, vmid, choice > 0)
      const [tool, args] = callOf(scene, what, vmid, choice)
      inBackground(async (jarvis) => {
        const order = addOrder(scene, tool, args)
        const result = await follow(
          jarvis,
          order,
          jarvis.tools.call({ tool, args, caller: owner, waitMs }),
        )
        if (result?.approval && !isLate) await approve(jarvis, result.approval.id)
      })
    },
    /** The oldest card, and the new plan if Jarvis offers one in its place. */
    approveWaiting() {
      inBackground(async (jarvis) => {
        const waiting = () => jarvis.safety.approvals.waiting()
        const known = waiting().map(({ id }) => id)
        if (known.length === 0) return
        scene.count('late approval')
        await approve(jarvis, known[0]).catch((thrown) => {
          const offered = scene.jarvis === jarvis && waiting().find(({ id }) => !known.includes(id))
          if (!offered) throw thrown
          refused(messageOf(thrown))
          scene.count('late approval: new plan')
          return approve(jarvis, offered.id)
        })
      })
    },
    /** Pressing the button renews the order of the job. */
    tryAgain() {
      inBackground(async (jarvis) => {
        const job = jarvis.jobs
          .list()
          .find(({ state }) => state === 'failed' || state === 'cancelled')
        if (!job) return
        jarvis.jobs.retry(job.id, owner)
        scene.count('job tried again')
        const order = scene.orders.findLast((one) => one.job === job.id)
        if (order) order.isOutdated = false
      })
    },
  }
}
