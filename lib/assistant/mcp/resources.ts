/** MCP resources: every panel as text, and the outcome of actions. */

import { AppError } from '../../base/errors.ts'
import { clean } from '../../base/log.ts'
import { isPanel, type PanelName, panels } from '../../base/urls.ts'
import type { Action } from '../../tools/action-store.ts'

export const panelUri = (name: PanelName) => `jarvis://panel/${name}`
export const actionUri = (id: number) => `jarvis://action/${id}`

/** What the client reads. Text written by others taints it. */
export type ResourceSource = {
  /** A panel as aligned text. */
  panel(name: PanelName): string
  action(id: number): Action | undefined
}

export const resources = () =>
  panels.map((name) => ({
    uri: panelUri(name),
    name,
    title: `Panel: ${name}`,
    description: `The current panel ${name}, as aligned text.`,
    mimeType: 'text/plain',
  }))

export const resourceTemplates = [
  {
    uriTemplate: 'jarvis://panel/{panel}',
    name: 'panel',
    title: 'A panel',
    description: `One of ${panels.join(', ')}, with current data, as aligned text.`,
    mimeType: 'text/plain',
  },
  {
    uriTemplate: 'jarvis://action/{id}',
    name: 'action',
    title: 'An action',
    description: 'The outcome of an action, by the id that a tool returned.',
    mimeType: 'application/json',
  },
]

export type ResourceContent = { uri: string; mimeType: string; text: string }

/** Throws `not-found` for unknown resources. */
export const readResource = (uri: string, source: ResourceSource): ResourceContent => {
  const [, kind, name = ''] = /^jarvis:\/\/(panel|action)\/([\w-]{1,40})$/.exec(uri) ?? []
  if (kind === 'panel' && isPanel(name)) return panelContent(name, source)
  const action =
    kind === 'action' && /^\d{1,15}$/.test(name) ? source.action(Number(name)) : undefined
  if (action) return { uri, mimeType: 'application/json', text: JSON.stringify(actionJson(action)) }
  throw new AppError('not-found', `Unknown resource ${clean(uri).slice(0, 100)}.`, {
    next: 'resources/list lists the panels.',
  })
}

export const panelContent = (name: PanelName, source: ResourceSource): ResourceContent => ({
  uri: panelUri(name),
  mimeType: 'text/plain',
  text: source.panel(name),
})

/** Stable keys. Unknown values are null. */
const actionJson = ({
  id,
  tool,
  args,
  target,
  label,
  who,
  state,
  text,
  output,
  startedAt,
  endedAt,
}: Action) => ({
  id,
  tool,
  args,
  target,
  label,
  who,
  state,
  text: text ?? null,
  output,
  started: new Date(startedAt).toISOString(),
  ended: endedAt === undefined ? null : new Date(endedAt).toISOString(),
})
