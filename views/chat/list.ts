/** The viewer's conversations: a field to start one, and a list with a search. */

import { html } from 'hono/html'
import type { Conversation } from '../../lib/assistant/chat/store.ts'
import { age, count, dateTime } from '../../lib/base/format.ts'
import { cut } from '../../lib/base/output/columns.ts'
import { paths } from '../../lib/base/urls.ts'
import { filterForm } from '../cluster/filters.ts'
import { head, type PageBody } from '../cluster/page-header.ts'
import { tag } from '../components/badge.ts'
import { askForm } from '../components/chat-turn.ts'
import { panel, says } from '../components/panel.ts'
import { iso } from '../components/panel-frame.ts'
import { shown } from '../components/safe-text.ts'
import { columns } from '../components/text-table.ts'
import type { Html } from '../layout.ts'

export type ChatPage = {
  now: number
  timeZone: string
  q: string | undefined
  /** Newest first. */
  conversations: readonly Conversation[]
  /** Shown when there are none yet. */
  empty: Html
}

const frame = { state: 'fresh', limit: Number.POSITIVE_INFINITY } as const

export const chatPage = (m: ChatPage): PageBody => ({
  title: 'Conversations',
  assets: ['lists.css'],
  body: html`${head([{ text: 'Conversations' }], { title: 'Conversations', facts: [count(m.conversations.length, 'conversation')] })}
<div class="reading">${panel({ ...frame, id: 'new-conversation', title: 'New conversation', now: m.now, body: askForm({ action: paths.chat() }) })}
${filterForm(paths.chat(), [{ name: 'q', label: 'Search', text: m.q, example: 'adguard backup' }], m.q !== undefined)}
${panel({
  ...frame,
  id: 'conversations',
  title: m.q === undefined ? 'Your conversations' : 'Results',
  count: m.q === undefined ? 'newest first' : `for “${cut(shown(m.q, ''), 60)}”`,
  now: m.now,
  body: m.conversations.length > 0 ? listOf(m) : nothing(m),
})}</div>`,
})

const nothing = ({ q, empty }: ChatPage): Html =>
  q === undefined ? empty : says({ first: 'No conversation matches.', rest: 'Try other words.' })

const origins: Partial<Record<Conversation['origin'], string>> = {
  cli: 'command line',
  openai: 'OpenAI client',
}

const listOf = (m: ChatPage): Html =>
  html`<ul class="conversations">${m.conversations.map(
    (t) =>
      html`<li><a href="${paths.conversation(t.id)}">${cut(shown(t.title), 120)}</a>${origins[t.origin] ? tag({ text: origins[t.origin]! }) : ''}<time
  class="fig" datetime="${iso(t.changedAt)}" title="${dateTime(t.changedAt, m.timeZone)}">${age(t.changedAt, m.now)} ago</time></li>
`,
  )}</ul>`

export const chatText = (m: ChatPage): string => {
  const lines = [`CONVERSATIONS  ${count(m.conversations.length, 'conversation')}`]
  if (m.conversations.length === 0)
    return [...lines, 'None yet: curl --data-urlencode text="how is the cluster?" …/chat'].join(
      '\n',
    )
  return [
    ...lines,
    ...columns<Conversation>(
      [
        { head: 'ID', text: (t) => String(t.id), align: 'right' },
        { head: 'CHANGED', text: (t) => dateTime(t.changedAt, m.timeZone) },
        { head: 'FROM', text: (t) => t.origin },
        { head: 'TITLE', text: (t) => shown(t.title), most: 120 },
      ],
      m.conversations,
    ),
  ].join('\n')
}

export const conversationHeadJson = (t: Conversation) => ({
  id: t.id,
  title: t.title,
  origin: t.origin,
  made: iso(t.madeAt),
  changed: iso(t.changedAt),
})

export const chatJson = (m: ChatPage) => ({
  conversations: m.conversations.map(conversationHeadJson),
})
