/** Small marks: the tier of an action as a shape and a word, and the tag that explains a row. */

import { html } from 'hono/html'
import { type Risk, tierLabels } from '../../lib/base/display-names.ts'
import type { Html } from '../layout.ts'
import { type Icon, icon } from './icons.ts'

export type TierName = 'GREEN' | 'YELLOW' | 'RED' | 'BLACK'

export type Badge = Exclude<TierName, 'YELLOW'> | Risk | 'ASKS'

const forms: Record<Badge, Html> = {
  LOW: html`<circle cx="6" cy="6" r="4.5" fill="currentColor"/>`,
  MEDIUM: html`<path d="M6 1.6 11 10.6H1z" fill="currentColor"/>`,
  GREEN: html`<circle cx="6" cy="6" r="4.5" fill="none" stroke="currentColor" stroke-width="1.6"/>`,
  ASKS: html`<path d="M6 1.6 11 10.6H1z" fill="none" stroke="currentColor" stroke-width="1.5" stroke-linejoin="round"/>`,
  RED: html`<path d="M3.8.6h4.4l3.2 3.2v4.4l-3.2 3.2H3.8L.6 8.2V3.8z" fill="currentColor"/>`,
  BLACK: html`<path d="M.5.5h11v11H.5zM3 5v2h6V5z" fill="currentColor" fill-rule="evenodd"/>`,
}

export { tierLabels }

export const tierBadge = (given: TierName | Badge): Html => {
  const tier = given === 'YELLOW' ? 'LOW' : given
  return html`<span class="tier ${tier === 'ASKS' ? 'yellow' : tier.toLowerCase()}"><svg viewBox="0 0 12 12" aria-hidden="true">${forms[tier]}</svg>${tierLabels[tier]}</span>`
}

export type BadgeTag = { text: string; icon?: Icon | undefined; waits?: boolean }

/** At most one in a row. `waits` = a person has to decide. */
export const tag = ({ text, icon: name, waits }: BadgeTag): Html =>
  html`<span class="tag${waits ? ' waits' : ''}">${name ? icon(name) : ''}${text}</span>`
