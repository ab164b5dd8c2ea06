/** Parses bodies and queries and validates them against schemas. Mistakes are listed by field. */

import type * as z from 'zod'
import { AppError } from '../../lib/base/errors.ts'
import { fit } from '../../lib/base/input/fit.ts'
import { describeIssue } from '../../lib/base/input/issues.ts'
import { parseJson } from '../../lib/base/input/json.ts'
import { limits, limitText } from '../../lib/base/limits.ts'
import { shown } from '../../views/components/safe-text.ts'
import type { Ctx } from './respond.ts'

/** The texts of a form, by field. */
export type FormFields = Record<string, string>

/**
 * The fields of a form or JSON body; a repeated field is an array. A missing body is an empty one
 * (`curl -X POST`), and JSON needs no Content-Type (`curl -d`). Throws `invalid`.
 */
export const readBody = async (c: Ctx): Promise<Record<string, unknown>> => {
  const isMultipart = /^multipart\//i.test(c.req.header('content-type') ?? '')
  const reading = isMultipart ? readMultipart(c) : c.req.text().then(parse)
  const body: unknown = await reading.catch((error) => {
    if (error instanceof AppError) throw error
  })
  if (typeof body === 'object' && body !== null && !Array.isArray(body))
    return body as Record<string, unknown>
  throw new AppError('invalid', 'The body of the request cannot be read.', {
    next: 'Send a form, or one JSON object.',
  })
}

/** Counts before the form is parsed, because a field takes far more memory than its bytes. */
const refuseTooManyFields = (form: string | Buffer, separator: string): void => {
  let count = 0
  for (let at = form.indexOf(separator); at >= 0; at = form.indexOf(separator, at + 1))
    if (++count > limits.requestValues.most)
      throw new AppError('invalid', `The form is refused: ${limitText(limits.requestValues)}.`)
}

const readMultipart = async (c: Ctx): Promise<unknown> => {
  refuseTooManyFields(Buffer.from(await c.req.arrayBuffer()), '\r\n--')
  return c.req.parseBody({ all: true })
}

/** Node keeps one string for each + that it turns into a space, which fills the heap with a long field. */
const replacePlusSigns = (form: string): string => {
  const [plus, space] = [0x2b, 0x20]
  const bytes = Buffer.from(form).map((byte) => (byte === plus ? space : byte))
  return Buffer.from(bytes).toString()
}

const parse = (text: string): unknown => {
  if (/^\s*[[{]/.test(text)) return parseJson(text, limits.requestValues)
  refuseTooManyFields(text, '&')
  // One pass: `getAll` for each name would let a long form block the server.
  const fields = new Map<string, string[]>()
  for (const [name, value] of new URLSearchParams(replacePlusSigns(text))) {
    const values = fields.get(name) ?? []
    values.push(value)
    fields.set(name, values)
  }
  return Object.fromEntries(
    [...fields].map(([name, values]) => [name, values.length === 1 ? values[0] : values]),
  )
}

export const textsOf = (body: Record<string, unknown>): FormFields =>
  Object.fromEntries(
    Object.entries(body).filter((field): field is [string, string] => typeof field[1] === 'string'),
  )

export const checkBody = <T>(schema: z.ZodType<T>, body: Record<string, unknown>): T =>
  check(schema, body, 'field')

/** Ignores empty parameters, because search forms send all their fields. */
export const checkQuery = <T>(schema: z.ZodType<T>, c: Ctx): T => {
  const given = Object.entries(c.req.queries()).flatMap(([name, values]): [string, unknown][] => {
    const filled = values.filter((value) => value !== '')
    return filled.length === 0 ? [] : [[name, filled.length === 1 ? filled[0] : filled]]
  })
  return check(schema, Object.fromEntries(given), 'parameter')
}

/** How many unknown fields an answer names. */
const MAX_UNKNOWN = 20

const check = <T>(schema: z.ZodType<T>, value: unknown, noun: 'field' | 'parameter'): T => {
  const checked = schema.safeParse(fit(schema, value).value, { error: describe })
  if (checked.success) return checked.data
  const details: Record<string, string> = {}
  for (const issue of checked.error.issues) {
    const names =
      issue.code === 'unrecognized_keys' && issue.path.length === 0
        ? issue.keys.slice(0, MAX_UNKNOWN)
        : [issue.path.join('.') || 'body']
    const what = issue.code === 'unrecognized_keys' ? `there is no such ${noun}` : issue.message
    for (const name of names) details[shown(name).slice(0, 60)] ??= what.slice(0, 200)
  }
  const all = Object.entries(details).map(([name, what]) => `${name}: ${what}`)
  const more = all.length > 3 ? `; and ${all.length - 3} more` : ''
  throw new AppError('invalid', `${all.slice(0, 3).join('; ')}${more}.`, {
    details,
    code: 'wrong-fields',
  })
}

/** A field that a form repeats arrives as an array. */
const describe = (issue: z.core.$ZodRawIssue): string | undefined => {
  const isWrongValue = issue.code === 'invalid_type' || issue.code === 'invalid_value'
  return isWrongValue && Array.isArray(issue.input) ? 'expected once' : describeIssue(issue)
}
