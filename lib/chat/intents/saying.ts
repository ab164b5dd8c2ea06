/**
 * Formats answers: names without control characters, figures with units, and the age of the data.
 */

import { isFresh } from '../../base/clock.ts'
import { age, bytes, percent } from '../../base/format.ts'
import { clean } from '../../base/log.ts'
import type { ClusterSnapshot, Part, Use } from '../../cluster/state/types.ts'
import type { PresentProblem } from '../../incidents/incidents.ts'
import type { Risk } from '../../projects/types.ts'
import type { EnvironmentChoice } from './environment-orders.ts'

/** An event as a sentence. `at` in milliseconds since 1970. */
export type EventText = { at: number; text: string }

/** What Jarvis knows beyond the snapshot. */
export type Topic = 'costs' | 'power' | 'approvals' | 'stop' | 'level' | 'environments' | 'repairs'

export type IntentContext = {
  /** As Markdown. Undefined if the caller may not see it. */
  describe?(topic: Topic): string | undefined
  /** As Markdown: all projects, or those with this risk. */
  listProjects?(risk?: Risk): string | undefined
  snapshot: ClusterSnapshot
  /** What is wrong now, the most urgent first. */
  problems?: readonly PresentProblem[] | undefined
  /** Events of the last 24 hours, in any order. Undefined if there is no event log. */
  events?: readonly EventText[] | undefined
  timeZone: string
  /** Undefined if no environment can be made. */
  environments?: (() => EnvironmentChoice | undefined) | undefined
}

const MAX_LENGTH = 200

/** Puts text written by others into one line, without Markdown. Parentheses alone form no link. */
export const plainText = (text: string): string =>
  clean(text)
    .replace(/\p{Cs}/gu, '')
    .replace(/[[\]<>`*!|\\]+/g, ' ')
    .replace(/(\p{M}{3})\p{M}+/gu, '$1')
    .replace(/\s+/g, ' ')
    .trim()
    .slice(0, MAX_LENGTH) || '(no name)'

/** `303, 302 and 100` */
export const joinNames = (names: string[], most = 24): string => {
  const head = names.slice(0, most)
  const more = names.length - head.length
  if (more > 0) return `${head.join(', ')} and ${more} more`
  return head.length < 2 ? head.join('') : `${head.slice(0, -1).join(', ')} and ${head.at(-1)}`
}

/** Adds the age of the data, and a warning if it is stale or incomplete. */
export const withAge = (part: Part, now: number, text: string): string => {
  if (part.at === undefined) return noData(part)
  const ago = `${age(part.at, now)} ago`
  if (!isFresh(part, now)) return `Stale, last updated ${ago}. At that time: ${text}`
  const incomplete = part.failure ? ` I may not see all of it: ${sentence(part.failure.text)}` : ''
  return `${text} As of ${ago}.${incomplete}`
}

const noData = ({ failure }: Part) =>
  failure
    ? `I cannot see it. ${sentence(failure.text)}`
    : 'I cannot see it yet: the first reading is on its way.'

export const sentence = (text: string): string => {
  const line = plainText(text)
  return `${line[0]?.toUpperCase() ?? ''}${line.slice(1)}${/[.?]$/.test(line) ? '' : '.'}`
}

/** `25.1 GiB of 31 GiB, 81 %; 5.9 GiB free` */
export const formatUsage = (use: Use | undefined): string =>
  !use || use.total <= 0
    ? 'not known'
    : `${bytes(use.used)} of ${bytes(use.total)}, ${percent(use.used / use.total)}; ${bytes(use.total - use.used)} free`

/** `81 %`, or `not known` */
export const formatShare = (use: Use | undefined): string =>
  use && use.total > 0 ? percent(use.used / use.total) : 'not known'
