/** The dashboard: the headline, then all panels; as text one below the other. */

import { html } from 'hono/html'
import { type LiveName, type PanelName, panels, paths } from '../../lib/base/urls.ts'
import type { ClusterSnapshot } from '../../lib/cluster/state/types.ts'
import { appsSummary } from '../applications/summary.ts'
import { linkButton } from '../components/button.ts'
import { askForm, type ChatLogView, conversationLog } from '../components/chat-turn.ts'
import { hud } from '../components/navigation.ts'
import { panel, says } from '../components/panel.ts'
import { drawRing } from '../jarvis/ring.ts'
import { type BriefingView, jarvisPanel } from '../jarvis/screen.ts'
import type { Html } from '../layout.ts'
import { hudGuests } from '../panels/hud-guests.ts'
import { shownPanels } from '../panels/index.ts'
import { noticed } from '../panels/noticed.ts'
import { type MissingPart, stillToConnect } from '../panels/still-to-connect.ts'
import type { PanelData } from '../panels/types.ts'
import { workspaces } from '../panels/workspaces.ts'
import { headlineOf, sentenceOf, stepWords } from './headline.ts'

/** The panels of the page, which update live. */
export const hudPanels = [
  'quorum',
  'approvals',
  'nodes',
  'storage',
  'tasks',
  'incidents',
] as const satisfies PanelName[]

/** Everything on the page that updates live, except the conversation. */
export const hudBlocks = [
  ...hudPanels,
  'hud-ring',
  'hud-guests',
  'noticed',
  'workspaces',
  'hud-checks',
] as const satisfies LiveName[]

/** Searched guests differ by viewer, so they come with the page. */
export const narrowedBlocks = hudBlocks.filter((name) => name !== 'hud-guests')

/** Logs the error of a panel that failed to render and returns its number. */
export type PanelErrorLogger = (name: PanelName, error: unknown) => string

export type HudContext = {
  /** A function, so that its failure breaks only its own panel. */
  briefing(): BriefingView
  /** The strip of the open terminals, or `closed` if the viewer could open one. */
  terminal?: Html | 'closed' | undefined
  missing?: readonly MissingPart[]
  /** The viewer's newest conversation. */
  conversation?: ChatLogView | undefined
}

const terminalButton = linkButton({ text: 'Terminal', icon: 'terminal', href: paths.terminals() })

export const hudPage = (
  snapshot: ClusterSnapshot,
  extra: PanelData,
  broken: PanelErrorLogger,
  { briefing, terminal, conversation, missing = [] }: HudContext,
): Html => {
  const attempt = (name: PanelName, html: () => Html): Html => {
    try {
      return html()
    } catch (error) {
      return brokenPanel(name, broken(name, error), extra.now)
    }
  }
  const draw = (name: PanelName) => attempt(name, () => shownPanels[name].html(snapshot, extra))
  const guests = attempt('guests', () => hudGuests.html(hudGuests.model(snapshot, extra)))
  const jarvis = attempt('jarvis', () =>
    jarvisPanel(drawRing(snapshot, extra, 'panel').html, briefing()),
  )
  const toConnect = missing.length > 0 ? [stillToConnect(missing, extra.now)] : []
  return hud({
    ...headlineOf(snapshot, extra),
    quorum: draw('quorum'),
    incidents: draw('incidents'),
    decision: html`${draw('approvals')}<p class="further"><a href="${paths.approvals()}">All pending approvals</a></p>`,
    nodes: draw('nodes'),
    middle: [
      appsSummary(snapshot, extra).html,
      guests,
      workspaces(extra).html,
      [draw('storage'), draw('tasks')],
    ],
    side: [jarvis, ...toConnect, noticed(extra)],
    conversation: conversation && conversationPanel(conversation, extra.now),
    terminal: terminal === 'closed' ? undefined : terminal,
    button: terminal === 'closed' ? terminalButton : undefined,
  })
}

/** The form is outside of the part that the stream replaces, so that a draft is never lost. */
const conversationPanel = (log: ChatLogView, now: number): Html =>
  panel({
    id: 'panel-conversation',
    title: 'Chat',
    state: 'fresh',
    limit: Number.POSITIVE_INFINITY,
    now,
    action: html`<a href="${paths.chat()}">all conversations</a>`,
    body: html`${conversationLog(log)}${askForm({ action: paths.chat(), conversation: log.conversation })}`,
  })

const brokenPanel = (name: PanelName, number: string, now: number): Html =>
  panel({
    id: `panel-${name}`,
    title: shownPanels[name].title,
    state: 'error',
    now,
    limit: 1,
    body: says({
      first: 'This panel failed to load.',
      rest: `Error ${number} is in the log. The rest of the page works.`,
      step: linkButton({ text: 'Try again', icon: 'restart', href: '' }),
    }),
  })

export const hudText = (snapshot: ClusterSnapshot, extra: PanelData): string => {
  const sentence = sentenceOf(snapshot, extra)
  return [
    [sentence.first, ...stepWords(sentence), sentence.rest]
      .join('\n')
      .trim()
      .replace(/\u2009/g, ' '),
    ...panels.map((name) => shownPanels[name].text(snapshot, extra)),
  ].join('\n\n')
}
