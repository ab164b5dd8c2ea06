/** `POST /look` for browsers without a script. With one, the page sets the cookies itself. */
import { setCookie } from 'hono/cookie'
import * as z from 'zod'
import { days } from '../../lib/base/clock.ts'
import { AppError } from '../../lib/base/errors.ts'
import { paths } from '../../lib/base/urls.ts'
import { modes } from '../../views/components/navigation.ts'
import { next } from '../http/fields.ts'
import { backTo } from '../http/request.ts'
import type { Ctx } from '../http/respond.ts'
import { route } from '../http/route.ts'
import { DENSITY_COOKIE, densities, LOOK_COOKIE } from './appearance.ts'

export const chooseLook = route(
  {
    method: 'post',
    path: paths.look(),
    scope: 'none',
    summary: 'Sets the appearance of the pages on this device, in cookies.',
    body: () =>
      z.strictObject({
        mode: z.enum(modes).optional(),
        density: z.enum(densities).optional(),
        next: next(),
      }),
    status: 303,
  },
  ({ c, body: { mode, density, next } }) => {
    if (mode !== undefined) keepChoice(c, LOOK_COOKIE, mode, modes)
    if (density !== undefined) keepChoice(c, DENSITY_COOKIE, density, densities)
    c.set('success', 'The appearance is saved.')
    return c.redirect(backTo(c, next), 303)
  },
)

/**
 * Stores the setting on this device for a year. Throws `invalid` for values that are not allowed.
 */
export const keepChoice = (c: Ctx, name: string, value: string, allowed: readonly string[]) => {
  if (!allowed.includes(value))
    throw new AppError('invalid', `There is no such ${name}.`, {
      next: `There are: ${allowed.join(', ')}.`,
    })
  // Not HttpOnly, because scripts of the page read it. Not Secure, because plain http could then neither
  // read nor replace what was chosen over https on the same host.
  setCookie(c, name, value, { path: '/', sameSite: 'Lax', maxAge: days(365) / 1000 })
}
