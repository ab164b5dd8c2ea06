/** What the layout tells static/follow.js, which keeps every page current unless the page opts out. */
import { html } from 'hono/html'
import type { LiveName } from '../../lib/base/urls.ts'
import type { Html } from '../layout.ts'

export type Following = {
  /** The page is not fetched again: it is a terminal, an editor or a text, or each reading of it is audited. */
  isStill?: boolean | undefined
  /** While no state changes, its figures and ages are drawn again after so many seconds. */
  figuresS?: number | undefined
}

export const USUAL_FIGURES_S = 30
/** For lists of figures. They follow each heartbeat of the stream, which comes every 15 s. */
export const QUICK_FIGURES_S = 10

const OWN_IDS: Partial<Record<LiveName, string>> = {
  'hud-ring': 'ring briefing',
  'hud-guests': 'panel-guests',
  'hud-checks': 'hud-checks',
  noticed: 'noticed',
  workspaces: 'workspaces',
}

const idOf = (name: LiveName): string => {
  if (name.startsWith('conversation')) return 'conversation-log'
  return OWN_IDS[name] ?? (name.startsWith('job-') ? name : `panel-${name}`)
}

/** The ids of the elements that the stream keeps current by itself. */
export const listPushedIds = (live: readonly LiveName[]): string =>
  ['sentence', ...live.map(idOf)].join(' ')

export const OUTDATED_NOTE: Html = html`<p id="outdated" class="banner" role="alert" hidden>This page could not be updated. It shows an earlier state.</p>`
