/** Which guests HA manages. None does until a test says so. */
import type { Guest } from './types.ts'

const managed = new WeakSet<Guest>()

export const isHaManaged = (guest: Guest): boolean => managed.has(guest)

export const addToHa = (guest: Guest): void => void managed.add(guest)

const moving = new WeakSet<Guest>()

export const isMovedByHa = (guest: Guest): boolean => moving.has(guest)

export const moveByHa = async (guest: Guest, work: () => Promise<void>): Promise<void> => {
  moving.add(guest)
  await work().finally(() => moving.delete(guest))
}
