/** What machines may do, beside STOP: the level, and whether the breaker is down. */
import { html } from 'hono/html'
import { paths } from '../../lib/base/urls.ts'
import type { Html } from '../layout.ts'
import { glyph, icon } from './icons.ts'
import { shown } from './safe-text.ts'

export type SafetyBadge = {
  /** What counts: 1 while the breaker is down. */
  level: number
  name: string
  /** What the settings call the level. */
  title?: string
  /** As a person has set it. */
  set: number
  breaker?: { at: number; reason: string } | undefined
  readOnly: boolean
  /** Requests that wait for a person. */
  waiting: number
}

/** `level 4`, and what is out of the ordinary. */
export const may = (s: SafetyBadge): Html => {
  const word = s.breaker
    ? html`${glyph('failed')}<span class="word">breaker tripped, </span>level ${s.level}`
    : s.readOnly
      ? html`${icon('eye')}<span class="word">read-only</span>`
      : html`<span class="word">level </span>${s.level}`
  const is = s.breaker || s.readOnly ? 'held' : 'usual'
  return html`<p class="may" data-is="${is}"><a href="${paths.machines()}" title="${levelWords(s)}">${word}</a></p>`
}

/** For a tooltip, a panel and a terminal. */
export const levelWords = (s: SafetyBadge): string => {
  if (s.readOnly) return 'read-only: nothing is changed'
  const { level, name, set } = s
  return s.breaker
    ? `${level} ${name}, circuit breaker tripped (${set} is set)`
    : `${level} ${name}`
}

export const breakerWords = ({ breaker }: Pick<SafetyBadge, 'breaker'>): string =>
  breaker ? `tripped: ${shown(breaker.reason)}.` : 'not tripped.'
