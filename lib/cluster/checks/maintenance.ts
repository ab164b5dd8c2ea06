/** Tells checks when a mute or a maintenance window on `check/NAME` begins and ends. */
import { type Clock, seconds } from '../../base/clock.ts'
import { keyOf } from '../../base/keys.ts'
import { idOf } from './define.ts'

/** What lib/incidents/mutes.ts knows about checks. Objects are keys such as `check/NAS`. */
export type CheckMutes = {
  /** The objects that have a mute, and whether it counts now. */
  ofChecks(): { object: string; isActive: boolean }[]
  move(from: string, to: string): void
  clear(object: string): void
  onChange(listener: () => void): void
}

/** Windows begin and end on whole minutes, which this divides. */
const LOOK_MS = seconds(10)

export const createMaintenance = (clock: Clock, onLook: () => void) => {
  let mutes: CheckMutes | undefined
  let active = new Set<string>()
  let cancel: (() => void) | undefined
  let isStopped = false

  const look = (): void => {
    cancel?.()
    if (!mutes || isStopped) return
    const all = mutes.ofChecks()
    active = new Set(all.filter(({ isActive }) => isActive).map(({ object }) => idOf(object)))
    if (all.length > 0) cancel = clock.after(LOOK_MS - (clock.now() % LOOK_MS), look)
    onLook()
  }
  const objectsOf = (name: string): string[] =>
    (mutes?.ofChecks() ?? [])
      .map(({ object }) => object)
      .filter((object) => idOf(object) === idOf(keyOf('check', name)))

  return {
    follow(source: CheckMutes): void {
      mutes = source
      source.onChange(look)
      look()
    },
    covers: (name: string): boolean => active.has(idOf(keyOf('check', name))),
    rename(from: string, to: string): void {
      for (const object of objectsOf(from)) mutes?.move(object, keyOf('check', to))
    },
    forget(name: string): void {
      for (const object of objectsOf(name)) mutes?.clear(object)
    },
    stop(): void {
      isStopped = true
      cancel?.()
    },
  }
}
