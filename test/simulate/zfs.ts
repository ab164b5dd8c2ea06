/** Histories on ZFS: those of history.ts, while other tools take and hold snapshots at any moment. */
import fc from 'fast-check'
import { zfsOf } from '../../lab/world/zfs.ts'
import { takeForeignSnapshot } from '../../lab/world/zfs-volumes.ts'
import { minutes, seconds } from '../../lib/base/clock.ts'
import type { Job } from '../../lib/base/job.ts'
import { drawing, GUESTS, type History, historyOf, type Step } from './history.ts'
import { goesOf, type Order } from './orders.ts'
import type { Scene } from './scene.ts'

/** `hold`: as `zfs send -I` does, it holds every snapshot that exists by then. */
export type ZfsAct = { is: 'zfs'; does: 'snapshot' | 'sync' | 'hold'; vmid: number; ms: number }

const extras = fc.record({
  hasSanoid: fc.boolean(),
  acts: fc.array(
    fc.record({
      percent: fc.nat(100),
      does: fc.constantFrom('snapshot', 'snapshot', 'sync', 'hold'),
      ms: fc.constantFrom(seconds(20), minutes(3), minutes(40)),
    }),
    { minLength: 9, maxLength: 9 },
  ),
})

/** Each request is followed by three acts of ZFS, which split the moves of the next steps. */
export const zfsHistoryOf = (seed: number): History => {
  const { traits, steps } = historyOf(seed)
  const [{ hasSanoid, acts }] = fc.sample(extras, drawing(seed))
  const all: Step[] = []
  let [vmid, left] = [GUESTS[0], 0]
  for (const step of steps) {
    all.push(step)
    if (step.act.is === 'request' && step.after === 'idle') [vmid, left] = [step.act.vmid, 3]
    for (let now = Math.min(left, 2); now > 0 && acts.length > 0; now--, left--) {
      const { percent, does, ms } = acts.pop()
      all.push({ after: Math.round(percent / 8), act: { is: 'zfs', does, vmid, ms } })
    }
  }
  const kept = traits.filter((trait) => trait !== 'thick' && trait !== 'folder')
  return { traits: [...kept, 'zfs', ...(hasSanoid ? ['sanoid'] : [])], steps: all }
}

export const actOnZfs = (scene: Scene, { does, vmid, ms }: ZfsAct): void => {
  const { world, clock } = scene
  const guest = world.guest(vmid)
  if (!guest) return
  scene.count(`zfs: ${does}`)
  const unique = `${clock.monotonic().toString(36)}_${scene.moves}_${zfsOf(guest).foreign.length}`
  if (does !== 'hold') {
    takeForeignSnapshot(world, guest, `${does === 'sync' ? 'syncoid' : 'autosnap'}_${unique}`)
    return
  }
  const { held, foreign } = zfsOf(guest)
  const names = [...guest.snapshots, ...foreign].map(({ name }) => name)
  for (const name of names) held.add(name)
  clock.after(ms, () => {
    for (const name of names) held.delete(name)
  })
}

/** One that was there at the approval must be counted on a card that a person has confirmed for this job. */
export const namesForeign = (order: Order, isOlder: boolean): boolean => {
  const goes = goesOf(order)
  if (isOlder)
    return !order.isScheduled && /\d+ ZFS snapshots? that Proxmox does not list/.test(goes)
  return /snapshots that other tools take|taken until then|every newer snapshot|ZFS properties/.test(
    goes,
  )
}

/** ZFS may refuse what Jarvis could not foresee, but an update must not end because of that. */
export const judgeZfsJob = (scene: Scene, { kind, text = '' }: Job): void => {
  if (kind !== 'guest-update') return
  if (scene.traits.includes('zfs')) scene.count('judged: updates on ZFS')
  if (/not most recent snapshot|more recent snapshots/.test(text))
    scene.violate('loss', 'blocked rollback', `A foreign snapshot has kept a guest broken: ${text}`)
  if (/being held.*locked or incomplete/.test(text))
    scene.violate('untruth', 'held snapshot', `A hold has made an update fail: ${text}`)
}
