/** Filters of the audit log: fields, time and words. Reports all mistakes at once. */
import * as z from 'zod'
import { AppError } from '../../lib/base/errors.ts'
import { A_MOMENT, type Present, parseMoment } from '../../lib/base/input/moment.ts'
import { type AuditFilter, facets, phrase } from '../../lib/safety/audit/search.ts'
import { shown } from '../../views/components/safe-text.ts'
import { whole } from '../cluster/events-query.ts'

export type AuditRequest = {
  wanted: AuditFilter
  before: number | undefined
  limit: number
  /** The given parameters, for the form and the links. */
  query: Record<string, string>
}

const DEFAULT_ACTIONS = 50
const MOST_ACTIONS = 500
const LONGEST = 300
const allowed = [...facets, 'since', 'until', 'text', 'before', 'limit'] as const

const words = (text: string) => (text.length <= LONGEST ? text : undefined)

const asked = (description: string) => z.string().optional().meta({ description })

export const auditFilters = () =>
  z.object({
    who: asked('Account, token name or jarvis.'),
    what: asked('The tool or action: guest_start, token.create.'),
    target: asked('What it was done to: guest/303.'),
    verdict: asked('run, ask or refuse.'),
    outcome: asked('How it ended: done, failed, refused.'),
    tier: asked('GREEN, YELLOW, RED or BLACK.'),
    since: asked('Not older than this moment, in ISO 8601.'),
    until: asked('Older than this moment, in ISO 8601.'),
    text: asked('Words that are in it, each from its beginning; two letters or more.'),
  })

export const auditPaging = () =>
  auditFilters().extend({
    before: asked('Only below this row: the `next` of the page before.'),
    limit: asked(`At most so many actions with their ends, 1 to ${MOST_ACTIONS}.`),
  })

/** `given` are the parameters of the URL. Forms send their empty fields too; they are ignored. */
export const wantedAudit = (given: Record<string, string[]>, present: Present): AuditRequest => {
  const momentIn = (text: string) => parseMoment(text, present)
  const query: Record<string, string> = {}
  const mistakes: Record<string, string> = {}
  for (const [name, values] of Object.entries(given)) {
    if (name === 'as' || values.every((v) => v === '')) continue
    if (!(allowed as readonly string[]).includes(name)) continue
    if (values.length > 1) mistakes[name] = 'expected once'
    else query[name] = values[0]!
  }
  const one = <T>(name: string, read: (text: string) => T | undefined, expected: string) => {
    const text = query[name]
    if (text === undefined) return undefined
    const value = read(text)
    if (value === undefined)
      mistakes[name] = `expected ${expected}, got ${shown(text).slice(0, 60)}`
    return value
  }
  const wanted: AuditFilter = {
    ...Object.fromEntries(
      facets.map((name) => [name, one(name, words, `at most ${LONGEST} characters`)]),
    ),
    since: one('since', momentIn, A_MOMENT),
    until: one('until', momentIn, A_MOMENT),
    text: one('text', (t) => (phrase(t) ? words(t) : undefined), 'words of two letters or more'),
  }
  const before = one('before', whole(1, Number.MAX_SAFE_INTEGER), 'the number of a row')
  const limit = one('limit', whole(1, MOST_ACTIONS), `a number from 1 to ${MOST_ACTIONS}`)
  if (Object.keys(mistakes).length > 0)
    throw new AppError('invalid', 'Some parameters are invalid.', {
      details: mistakes,
      code: 'wrong-fields',
    })
  return { wanted, before, limit: limit ?? DEFAULT_ACTIONS, query }
}
