/** Which guests HA manages. None does until a test says so. */
import type { Guest } from './types.ts'

const managed = new WeakSet<Guest>()

export const isHaManaged = (guest: Guest): boolean => managed.has(guest)

export const addToHa = (guest: Guest): void => void managed.add(guest)
