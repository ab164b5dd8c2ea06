/** Fields that several forms have. JSON may send numbers where forms send digits. */

import * as z from 'zod'
import {
  type Amount,
  type AmountUnit,
  parseAmount,
  whyUnclear,
} from '../../lib/base/input/values.ts'

const asText = (value: unknown) => (typeof value === 'number' ? String(value) : value)

/** A text of at most `max` characters. */
export const text = (max: number, tooLong?: string) =>
  z.preprocess(asText, z.string().max(max, tooLong))

/** The same, but optional. */
export const maybe = (max: number) => text(max).optional()

/** Reads the text of a number, also with a unit; empty is undefined. */
export const amount = <T extends z.ZodType>(number: T, how: Amount) =>
  z.preprocess((value, context) => {
    if (typeof value !== 'string') return value
    if (value.trim() === '') return undefined
    const found = parseAmount(value, how)
    const message = found === undefined && whyUnclear(value)
    if (message) context.addIssue({ code: 'custom', message })
    return found ?? value
  }, number)

const between = (min: number, max: number, expected = `expected ${min} to ${max}`) =>
  z.number(expected).int(expected).min(min, expected).max(max, expected)

/** A whole number, in JSON or as digits. `expected` is the message for all invalid values. */
export const whole = (min: number, max: number, expected?: string) =>
  amount(between(min, max, expected), { isWhole: true })

/** The same, but optional. */
export const maybeWhole = (min: number, max: number, expected?: string) =>
  amount(between(min, max, expected).optional(), { isWhole: true }).optional()

/** A whole number of `unit`, which may be typed with another: `2G` for MiB, `2 days` for hours. */
export const wholeIn = (unit: AmountUnit, min: number, max: number) =>
  amount(between(min, max, `expected ${min} to ${max} ${unit}`), { unit, isWhole: true })

/** The same, but optional. */
export const maybeWholeIn = (
  unit: AmountUnit,
  min: number,
  max: number,
  expected = `expected ${min} to ${max} ${unit}`,
) => amount(between(min, max, expected).optional(), { unit, isWhole: true }).optional()

/** The page to return to after a form; a path of this site. */
export const next = () =>
  maybe(2000).meta({ description: 'A path of this site to come back to; for forms' })

/** A form without fields of its own. */
export const onlyNext = () => z.strictObject({ next: next() })
export const noFields = () => z.strictObject({})
