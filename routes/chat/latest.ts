/** The last turns of a conversation, and the text of an empty one. */

import { html } from 'hono/html'
import type { ConversationOwner } from '../../lib/assistant/chat/chat.ts'
import { type Caller, covers } from '../../lib/safety/accounts/auth.ts'
import type { ChatLogView } from '../../views/components/chat-turn.ts'
import { says } from '../../views/components/panel.ts'
import type { Html } from '../../views/layout.ts'
import type { AppContext } from '../context.ts'
import { type ConversationContext, turnView } from './turn-view.ts'

export type ConversationPart = ChatLogView & {
  title?: string /** How many turns are shown. */
  most?: number
}

/**
 * The last turns of a conversation, by default of the caller's newest. Throws `not-found` if it
 * belongs to somebody else.
 */
export const conversationOf = (
  app: ConversationContext & Pick<AppContext, 'chat'>,
  owner: ConversationOwner,
  conversationId: number | undefined,
  most: number,
): ConversationPart => {
  const { chat } = app
  const empty = emptyConversation(undefined, app.llm.status().providers.length === 0)
  const id = conversationId ?? chat.list(owner)[0]?.id
  if (id === undefined) return { turns: [], most, empty }
  const { conversation, turns } = chat.read(id, owner)
  return {
    conversation: id,
    title: conversation.title,
    most,
    turns: turns.slice(-most).map((turn) => turnView(app, turn)),
    empty,
  }
}

/** Not shown as an error: without a model, the other pages and the built-in answers still work. */
export const emptyConversation = (first = 'At your service.', isAlone = false): Html =>
  html`${says({
    first,
    ...(isAlone && {
      rest: 'No model is connected; I go by rules. Try “how is the cluster?”, “how full is local-lvm?”, or /help.',
    }),
  })}`

/** The live stream sends the same number of turns. */
const MOST_TURNS = 6

/** Returns the newest conversation of a caller who may act. */
export const conversationFor = (app: AppContext, caller: Caller): ConversationPart | undefined =>
  covers(caller.scope, 'operate') ? conversationOf(app, caller, undefined, MOST_TURNS) : undefined
