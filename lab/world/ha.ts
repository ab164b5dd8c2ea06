/** Which guests HA manages. None does until a test says so. */
import type { Guest } from './types.ts'
import type { World } from './world.ts'

/** `disarmed`: the resource mode of `disarm-ha`. */
type HaSettings = { shutdownPolicy?: string; disarmed?: 'freeze' | 'ignore' | undefined }

const settings = new WeakMap<World, HaSettings>()

export const haSettingsOf = (world: World): HaSettings => {
  if (!settings.has(world)) settings.set(world, {})
  return settings.get(world)!
}

const managed = new WeakSet<Guest>()

export const isHaManaged = (guest: Guest): boolean => managed.has(guest)

export const addToHa = (guest: Guest): void => void managed.add(guest)

const moving = new WeakSet<Guest>()

export const isMovedByHa = (guest: Guest): boolean => moving.has(guest)

export const moveByHa = async (guest: Guest, work: () => Promise<void>): Promise<void> => {
  moving.add(guest)
  await work().finally(() => moving.delete(guest))
}
