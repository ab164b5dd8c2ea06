/** Appearance of the pages on one device, kept in cookies so that the first paint is right. */
import { getCookie } from 'hono/cookie'
import { type DisplayMode, modes } from '../../views/components/navigation.ts'
import type { Ctx } from '../http/respond.ts'

export const LOOK_COOKIE = 'mode'
export const DENSITY_COOKIE = 'density'
export const KEYS_COOKIE = 'keys'
export const densities = ['comfortable', 'dense'] as const

/** The settings of a device: form field, cookie and allowed values. */
export const sorts = {
  mode: { cookie: LOOK_COOKIE, allowed: modes },
  density: { cookie: DENSITY_COOKIE, allowed: densities },
  keys: { cookie: KEYS_COOKIE, allowed: ['on', 'off'] },
} as const

/** The mode chosen on this device; undefined = follow the system. */
export const lookOf = (c: Ctx): DisplayMode | undefined => {
  const kept = getCookie(c, LOOK_COOKIE)
  return modes.find((mode) => mode === kept)
}

export const isDense = (c: Ctx): boolean => getCookie(c, DENSITY_COOKIE) === 'dense'
