/** What is kept of a form that was refused. */
import type { AppError } from '../../../lib/base/errors.ts'

/** `action` is the path to which the form was sent. `typed` is undefined if it was refused before it was read. */
export type RefusedForm = {
  action: string
  error: AppError
  typed: Map<string, string[]> | undefined
  /** Texts that held a secret, without it. They are shown as copies. */
  masked?: string[]
}

/** The largest form selects this many guests. */
const MOST_VALUES = 2000

/** Files and the person's own password are never filled in again. */
export const pickTexts = (body: Record<string, unknown>): Map<string, string[]> => {
  const texts = new Map<string, string[]>()
  const all = Object.entries(body).flatMap(([name, values]) =>
    [values].flat().map((value) => ({ name, value })),
  )
  for (const { name, value } of all.slice(0, MOST_VALUES))
    if (typeof value === 'string' && name !== 'password')
      texts.set(name, [...(texts.get(name) ?? []), value])
  return texts
}
