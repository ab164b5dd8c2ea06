/** Fields of the forms on the automation page. Each error message contains a valid example. */

import * as z from 'zod'
import { AppError } from '../../lib/base/errors.ts'
import { guestRef, parseRef } from '../../lib/base/sites.ts'
import { allowances, type GuestException } from '../../lib/safety/exceptions.ts'
import { LIMITS, type SafetyLimits } from '../../lib/safety/limits.ts'
import type { Override } from '../../lib/safety/tiers.ts'
import { toolNamed, tools } from '../../lib/tools/registry.ts'
import { shown } from '../../views/components/safe-text.ts'
import { limitNames } from '../../views/safety/automation.ts'
import { guestField } from '../cluster/guest-field.ts'
import { maybe, maybeWholeIn, text, whole } from '../http/fields.ts'

/** Highest limit per hour; a higher number is probably a typing mistake. */
const MOST = 1000
const LONGEST_WHY = 200

const level = (description: string) =>
  z.coerce
    .number()
    .pipe(z.literal([1, 2, 3, 4, 5], 'expected 1, 2, 3, 4 or 5'))
    .meta({ description })

export const levelForm = () =>
  z.strictObject({
    level: level('1 to 5'),
    agreed: level('The same level, after reading what it allows').optional(),
  })

const hour = (example: number) =>
  maybeWholeIn('hourOfDay', 0, 23, `expected an hour from 0 to 23, such as ${example}`)

export const nightForm = () =>
  z.strictObject({
    from: hour(22),
    until: hour(7),
    off: z.literal('1').optional().meta({ description: '1 = no night' }),
  })

type Hours = readonly [from: number, until: number]
type HoursForm = { from?: number | undefined; until?: number | undefined }

/** Throws `invalid` if one of the two is missing, or if they are the same. */
export const hoursIn = ({ from, until }: HoursForm): Hours => {
  if (from === undefined) throw wrong({ from: 'expected an hour from 0 to 23, such as 22' })
  if (until === undefined) throw wrong({ until: 'expected an hour from 0 to 23, such as 7' })
  if (from === until) throw wrong({ until: 'expected another hour than the first, such as 7' })
  return [from, until]
}

const wrong = (details: Record<string, string>): AppError =>
  new AppError('invalid', Object.values(details).join('; '), { details, code: 'wrong-fields' })

const descriptions: Record<keyof SafetyLimits, string> = {
  yellowPerNode: 'Changes that can be undone, on one node',
  redPerNode: 'Changes that may lose data, on one node',
  perTarget: 'Changes to one thing',
  nodeActions: 'Actions on nodes',
  perTool: 'One tool by one caller',
  sameActions: 'The same action on the same thing',
}

/** Limits that are not sent stay unchanged. */
export const limitsForm = () => {
  const limit = (name: keyof SafetyLimits) =>
    whole(0, MOST, `a whole number from 0 to ${MOST}; ${LIMITS[name]} is a good value`)
      .optional()
      .meta({ description: descriptions[name] })
  return z.strictObject(
    Object.fromEntries(limitNames.map((name) => [name, limit(name)])) as Record<
      keyof SafetyLimits,
      ReturnType<typeof limit>
    >,
  )
}

/**
 * Tools that an override can apply to: those that change something, and those whose tier depends on
 * their arguments.
 */
export const strictTools: readonly string[] = tools
  .filter(({ rules }) => rules.tier.highest !== 'GREEN')
  .map(({ name }) => name)
  .sort()

const TARGET =
  /^(?:|guest\/(?:[a-z][a-z0-9-]*:)?[1-9]\d{2,8}|(?:node|storage)\/(?:[a-z][a-z0-9-]*:)?[A-Za-z0-9][\w.-]{0,62})$/

const isTool = (name: string) => name === '' || toolNamed(name) !== undefined

export const overrideForm = () =>
  z.strictObject({
    tool: maybe(100)
      .refine((name = '') => isTool(name), 'expected the name of a tool, such as guest_shutdown')
      .meta({ description: 'Empty: every change' }),
    target: z
      .string()
      .trim()
      .regex(TARGET, 'expected guest/303, node/pve or storage/tank')
      .optional()
      .meta({ description: 'guest/303, node/pve, storage/tank; empty: all' }),
    from: hour(22).meta({ description: 'Hour, 0 to 23; empty: any' }),
    until: hour(7),
    tier: z.enum(['YELLOW', 'RED', 'BLACK']),
    why: reason(),
  })

/** The reason of an override, shown whenever it applies. */
export const reason = () =>
  text(LONGEST_WHY)
    .refine((why) => shown(why, '').trim() !== '', 'expected a reason')
    .meta({ description: 'The reason' })

export const overrideFrom = (form: z.infer<ReturnType<typeof overrideForm>>): Override => {
  const { tool, target, from, until, tier, why } = form
  const hours = from === undefined && until === undefined ? undefined : hoursIn({ from, until })
  return {
    tier,
    why: shown(why, '').trim(),
    ...(tool && { tool }),
    ...(target && { target }),
    ...(hours && { hours }),
  }
}

export const exceptionForm = () =>
  z.strictObject({
    vmid: guestField(),
    allows: z.enum(allowances),
    from: hour(19).meta({ description: 'Hour, 0 to 23; empty: any' }),
    until: hour(23),
    why: reason(),
  })

export const exceptionFrom = (form: z.infer<ReturnType<typeof exceptionForm>>): GuestException => {
  const { vmid, allows, from, until, why } = form
  const hours = from === undefined && until === undefined ? undefined : hoursIn({ from, until })
  const { site, name } = parseRef(String(vmid))
  return { vmid: Number(name), ...(site && { site }), allows, hours, why: shown(why, '').trim() }
}

/** A guest has one exception for the same hours: `303`, `303-19-23`. */
export const exceptionId = (exception: GuestException): string =>
  [guestRef(exception), ...(exception.hours ?? [])].join('-')
