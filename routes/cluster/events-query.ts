/** Filters of the event log: kind, severity, subject and time. Reports all mistakes at once. */

import * as z from 'zod'
import { AppError } from '../../lib/base/errors.ts'
import type { EventQuery } from '../../lib/base/events/events.ts'
import type { EventKind, Severity } from '../../lib/base/events/types.ts'
import { A_MOMENT, type Present, parseMoment } from '../../lib/base/input/moment.ts'
import { edits } from '../../lib/base/suggest.ts'
import { shown } from '../../views/components/safe-text.ts'
import { eventKinds } from '../../views/panels/event-sentences.ts'

const DEFAULT_EVENTS = 100
const MOST_EVENTS = 1000
export const severities: Severity[] = ['info', 'good', 'warn', 'crit']

const asked = (description: string) => z.string().optional().meta({ description })

/** Describes the parameters in the API; `wantedEvents` parses them. */
export const eventFilters = () =>
  z.object({
    since: asked('Not older than this moment, in ISO 8601.'),
    before: asked('Only ids below.'),
    kind: z
      .union([z.string(), z.array(z.string())])
      .optional()
      .meta({
        description: 'Kinds or their first words, several with commas: node.lost,task',
      }),
    severity: asked(`At least this severity: ${severities.join(', ')}.`),
    subject: asked('What it is about: guest/303.'),
    limit: asked(`At most so many, 1 to ${MOST_EVENTS}; ${DEFAULT_EVENTS} unless said.`),
  })

/** Throws `invalid` with every mistake by parameter. */
export const wantedEvents = (query: Record<string, string[]>, present: Present): EventQuery => {
  const mistakes: Record<string, string> = {}
  const one = <T>(name: string, read: (text: string) => T | undefined, expected: string) => {
    const given = query[name]
    if (given === undefined) return undefined
    const value = given.length === 1 ? read(given[0]!) : undefined
    if (value === undefined)
      mistakes[name] = `expected ${expected}, got ${shown(given.join(', ')).slice(0, 60)}`
    return value
  }
  const wanted = {
    since: one('since', (text) => parseMoment(text, present), A_MOMENT),
    before: one('before', whole(1, Number.MAX_SAFE_INTEGER), 'the id of an event'),
    severity: one('severity', (t) => severities.find((s) => s === t), severities.join(', ')),
    subject: one('subject', (t) => (t && t.length <= 300 ? t : undefined), 'one like guest/303'),
    limit: one('limit', whole(1, MOST_EVENTS), `a number from 1 to ${MOST_EVENTS}`),
    kinds: kindsIn(query.kind, mistakes),
  }
  if (Object.keys(mistakes).length > 0)
    throw new AppError('invalid', 'Some parameters are invalid.', {
      details: mistakes,
      code: 'wrong-fields',
    })
  return { ...wanted, limit: wanted.limit ?? DEFAULT_EVENTS }
}

export const whole = (least: number, most: number) => (text: string) => {
  const n = /^\d{1,16}$/.test(text) ? Number(text) : Number.NaN
  return n >= least && n <= most ? n : undefined
}

/** Accepts `kind=node.lost`, repeated or comma-separated, or a prefix: `kind=node`. */
const kindsIn = (given: string[] | undefined, mistakes: Record<string, string>) => {
  if (given === undefined) return undefined
  const kinds = new Set<EventKind>()
  const unknown: string[] = []
  for (const word of given.flatMap((text) => text.split(','))) {
    const found = eventKinds.filter((k) => k === word || k.startsWith(`${word}.`))
    for (const kind of found) kinds.add(kind)
    if (found.length === 0) unknown.push(word)
  }
  if (unknown.length > 0)
    mistakes.kind = unknown
      .slice(0, 10)
      .map((word) => `no kind ${shown(word).slice(0, 60)}; the nearest is ${nearest(word)}`)
      .join('; ')
  return [...kinds]
}

const nearest = (word: string) =>
  eventKinds.reduce((best, kind) => (edits(word, kind) < edits(word, best) ? kind : best))
