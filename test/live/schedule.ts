/** Chooses live drills, and runs them in phases: those side by side, the timed ones, those alone. */
import { AppError, messageOf } from '../../lib/base/errors.ts'
import { backupDrills } from './backups.ts'
import { causeDrills } from './cause-faults.ts'
import { clusterDrills } from './cluster-faults.ts'
import { guestFaults } from './guest-faults.ts'
import { imageDrills } from './images.ts'
import { intendedDrills } from './intended.ts'
import type { LiveResult } from './judge.ts'
import { nodeDrills } from './node-faults.ts'
import { NAME } from './ownership.ts'
import { addGuest, type Guest, removeGuests, removeStorages } from './pool.ts'
import { pruneDrills } from './prunes.ts'
import { restoreDrills } from './restores.ts'
import { serviceDrills } from './service-faults.ts'
import { createTrial, type LiveDrill, type Stage } from './trial.ts'
import { updateDrills } from './updates.ts'
import { vmDrills } from './vm/drills.ts'
import { zfsPoolDrills } from './zfs/pools.ts'
import { replicationDrills } from './zfs/replication.ts'
import { zfsRollbackDrills } from './zfs/rollbacks.ts'
import { zfsUpdateDrills } from './zfs/updates.ts'

/** The guests with the most to do come first. */
export const liveDrills: readonly LiveDrill[] = [
  ...serviceDrills,
  ...causeDrills,
  ...restoreDrills,
  ...updateDrills,
  ...zfsUpdateDrills,
  ...zfsRollbackDrills,
  ...zfsPoolDrills,
  ...imageDrills,
  ...vmDrills,
  ...pruneDrills,
  ...backupDrills,
  ...intendedDrills,
  ...guestFaults,
  ...nodeDrills,
  ...clusterDrills,
  ...replicationDrills,
]

/** Without names: all that are allowed. Throws `not-found` or `invalid`. */
export const chooseDrills = (
  names: readonly string[],
  isDisposable: boolean,
  isClusterDisposable = false,
): LiveDrill[] => {
  for (const name of names) {
    const drill = liveDrills.find((d) => d.name === name)
    if (!drill)
      throw new AppError('not-found', `There is no live drill ${name}.`, {
        next: 'npm run test:real -- live --list',
      })
    if (drill.touchesNode && !isDisposable)
      throw new AppError('invalid', `${name} breaks the node itself.`, {
        next: 'If nothing on that node matters, add --disposable NODE.',
      })
    if (drill.touchesCluster && !isClusterDisposable)
      throw new AppError('invalid', `${name} changes all nodes, and migrates their guests.`, {
        next: 'If nothing in the cluster matters, add --disposable-cluster.',
      })
  }
  return liveDrills.filter(({ name, touchesNode, touchesCluster }) =>
    names.length > 0
      ? names.includes(name)
      : (isDisposable || !touchesNode) && (isClusterDisposable || !touchesCluster),
  )
}

export const guestKeyOf = ({ guest }: LiveDrill): string => `${guest.type} ${guest.name}`

type Options = { atOnce: number; onResult(result: LiveResult): void }

export const runDrills = async (
  stage: Stage,
  drills: readonly LiveDrill[],
  { atOnce, onResult }: Options,
): Promise<void> => {
  const { target, site, signal } = stage
  const guests = new Map<string, Promise<Guest>>()
  const waiting = new Set(drills)

  const guestOf = (drill: LiveDrill): Promise<Guest> => {
    const key = guestKeyOf(drill)
    const create = (): Promise<Guest> =>
      stage.heavy(() => addGuest(target, site, drill.guest, stage.takeVmid(!drill.guest.isFenced)))
    // Proxmox gives a storage 2 s to answer, which a busy node can miss.
    if (!guests.has(key)) guests.set(key, create().catch(create))
    return guests.get(key)!
  }

  const attempt = async (drill: LiveDrill, result: LiveResult): Promise<void> => {
    const trial = createTrial(stage, await guestOf(drill), result)
    try {
      await drill.run(trial)
    } finally {
      result.alerts = trial.subjects()
      for (const undo of trial.undo.reverse()) await undo()
    }
  }

  /** A guest that is left out here is removed at the end of the run. */
  const release = async (key: string): Promise<void> => {
    // After an interruption, the copy of a restore test may still be on the storage of this guest.
    if (signal.aborted) return
    const created = guests.get(key)
    guests.delete(key)
    const guest = await created?.catch(() => undefined)
    if (!guest || (await stage.heavy(() => removeGuests(target, [guest.vmid]))).length > 0) return
    if (guest.storage !== NAME) await removeStorages(target, guest.storage)
  }

  const run = async (drill: LiveDrill): Promise<void> => {
    if (signal.aborted) return
    const { name, is } = drill
    const result: LiveResult = { name, is, verdict: 'right', repairs: [], approvals: 0, alerts: [] }
    const whyNot = drill.whyNot?.(site)
    if (whyNot) Object.assign(result, { verdict: 'skipped', why: whyNot })
    else
      await attempt(drill, result).catch((error: unknown) =>
        Object.assign(result, { verdict: 'wrong', why: messageOf(error) }),
      )
    if (signal.aborted) return
    onResult(result)
    waiting.delete(drill)
    // After a wrong result the state of the guest is unknown, so the next drill gets a new one.
    if (result.verdict === 'wrong') await release(guestKeyOf(drill)).catch(() => undefined)
    // Removing a guest would slow a start that is being timed.
    if (drill.runs !== 'timed') await releaseUnneeded()
  }

  const releaseUnneeded = async (): Promise<void> => {
    for (const key of guests.keys())
      if (![...waiting].some((drill) => guestKeyOf(drill) === key))
        await release(key).catch(() => undefined)
  }

  const sideBySide = async (chosen: readonly LiveDrill[], workers: number): Promise<void> => {
    const keys = [...new Set(chosen.map(guestKeyOf))]
    const work = async (): Promise<void> => {
      for (let key = keys.shift(); key; key = keys.shift())
        for (const drill of chosen) if (guestKeyOf(drill) === key) await run(drill)
    }
    await Promise.all(Array.from({ length: workers }, work))
  }

  await sideBySide(
    drills.filter(({ runs }) => !runs),
    atOnce,
  )
  const timed = drills.filter(({ runs }) => runs === 'timed')
  // Created first, so that unpacking a template slows no start that is timed.
  for (const drill of timed) await guestOf(drill).catch(() => undefined)
  await sideBySide(timed, timed.length)
  await releaseUnneeded()
  for (const drill of drills) if (drill.runs === 'alone') await run(drill)
}
