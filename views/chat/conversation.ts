/** The page of a conversation: its messages, the input field, and a menu to rename, export or delete it. */
import { html } from 'hono/html'
import type { Conversation } from '../../lib/assistant/chat/store.ts'
import { age, dollars } from '../../lib/base/format.ts'
import { cut } from '../../lib/base/output/columns.ts'
import { paths } from '../../lib/base/urls.ts'
import { head, type PageBody } from '../cluster/page-header.ts'
import { button, linkButton } from '../components/button.ts'
import {
  askForm,
  conversationLog,
  endLine,
  type TurnView,
  turnJson,
  turnLines,
} from '../components/chat-turn.ts'
import { field } from '../components/field.ts'
import { panel } from '../components/panel.ts'
import { shown } from '../components/safe-text.ts'
import type { Html } from '../layout.ts'
import { conversationHeadJson } from './list.ts'

export type ConversationPage = {
  now: number
  timeZone: string
  conversation: Conversation
  /** Oldest first. */
  turns: readonly TurnView[]
  /** A page of older messages, which does not update live. */
  isOld: boolean
  hasOlder: boolean
  /** Of the whole conversation; undefined = not counted. */
  tokens: number | undefined
  /** Null = not known. */
  usd: number | null | undefined
  empty: Html
  /** A summary was just sent. */
}

/** Seconds after which a page without JavaScript reloads. */
const WORKS_S = 3
const WAITS_S = 15

export const conversationPage = (m: ConversationPage): PageBody => {
  const { conversation, turns, isOld } = m
  const href = paths.conversation(conversation.id)
  return {
    title: cut(shown(conversation.title), 80),
    live: isOld ? [] : [`conversation-${conversation.id}`],
    reloadS: isOld ? 0 : chooseReload(turns),
    assets: ['question.css'],
    body: html`${head(
      [{ text: 'Conversations', href: paths.chat() }, { text: String(conversation.id) }],
      {
        title: cut(shown(conversation.title), 80),
        facts: factsOf(m),
        right: html`${linkButton({ text: 'New', icon: 'plus', href: paths.chat() })}${moreOf(conversation)}`,
      },
    )}
${panel({
  id: 'panel-conversation',
  title: 'Conversation',
  state: 'fresh',
  limit: Number.POSITIVE_INFINITY,
  now: m.now,
  count: isOld ? 'older messages' : '',
  action: html`${m.hasOlder ? html`<a href="${paths.conversation(conversation.id, { before: turns[0]?.id })}">older</a>` : ''}${
    isOld ? html` <a href="${href}">newest</a>` : ''
  }`,
  body: html`${conversationLog({ conversation: conversation.id, turns, empty: m.empty })}${askForm({ action: href })}`,
})}`,
  }
}

const chooseReload = (turns: readonly TurnView[]): number => {
  const states = turns.map((t) => t.state)
  if (states.some((s) => s === 'running' || s === 'queued')) return WORKS_S
  return states.includes('waiting') ? WAITS_S : 0
}

const factsOf = ({ conversation, now, tokens, usd }: ConversationPage): string[] => [
  `last message ${age(conversation.changedAt, now)} ago`,
  ...(tokens ? [`${tokens} tokens`, usd === null ? 'price not known' : dollars(usd)] : []),
]

/** The menu. Deleting takes two clicks, because it cannot be undone. */
const moreOf = (conversation: Conversation): Html =>
  html`<details class="menu"><summary class="btn">More</summary><div><a href="${paths.conversationFile(conversation.id)}">Download as Markdown</a>
<form method="post" action="${paths.conversationSummary(conversation.id)}">${button({ text: 'Email me a summary' })}</form>
<form method="post" action="${paths.conversationAction(conversation.id, 'name')}">${field({
    id: 'conversation-title',
    name: 'title',
    label: 'Title',
    value: shown(conversation.title, ''),
    required: true,
    autocomplete: 'off',
  })}${button({ text: 'Save' })}</form>
<form class="for-good" method="post" action="${paths.conversationAction(conversation.id, 'delete')}"><p>This deletes all messages, and cancels any order that is planned here.
Actions stay in the audit log.</p>${button({ text: 'Delete conversation', kind: 'danger' })}</form>
</div></details>`

export const conversationText = (m: ConversationPage): string =>
  [
    `CONVERSATION ${m.conversation.id}  ${shown(m.conversation.title)}`,
    ...m.turns.map((t) => {
      const lines = turnLines(t)
      return `${lines}${lines.endsWith('\n') ? '' : '\n'}${endLine(t)}`
    }),
  ].join('\n')

export const conversationJson = (m: ConversationPage) => ({
  ...conversationHeadJson(m.conversation),
  tokens: m.tokens ?? null,
  usd: m.usd ?? null,
  older: m.hasOlder,
  turns: m.turns.map(turnJson),
})
