/** Assigns questions to conversations and stores them as turns. */

import { AppError } from '../../base/errors.ts'
import type { Requester } from '../../base/requester.ts'
import type { Accounts } from '../../safety/accounts/accounts.ts'
import type { Safety } from '../../safety/safety.ts'
import { taintContextOf } from '../../tools/policy-input.ts'
import type { ConversationOwner, TurnRequest } from './chat.ts'
import {
  type ChatExchange,
  type ChatStore,
  type Conversation,
  type ConversationOrigin,
  MAX_HISTORY,
  type Turn,
} from './store.ts'
import { isPasted, titleOf } from './text.ts'

const MAX_ACTIVE_TURNS = 8

type Options = { store: ChatStore; taintStore: Pick<Safety['taint'], 'taint' | 'copy'> }

export const createQuestions = ({ store, taintStore }: Options) => {
  /** Throws `not-found` if the conversation does not exist or belongs to someone else. */
  const ownConversation = (id: number, caller: ConversationOwner): Conversation => {
    const found = store.conversation(id)
    if (found?.owner === ownerOf(caller)) return found
    throw new AppError('not-found', 'This conversation does not exist.', {
      next: 'Start a new one.',
    })
  }

  /**
   * Finds the conversation that another program continues, or creates one from the history it sent.
   */
  const conversationFor = (
    question: string,
    caller: Requester,
    origin: ConversationOrigin,
    history: readonly ChatExchange[],
  ): Conversation => {
    const owner = ownerOf(caller)
    // Answers count too: one token can serve several people, and many begin with the same question.
    const isSame = (c: Conversation) => {
      if (c.origin !== origin) return false
      const known = store.exchanges(c.id)
      // Clients send only the end of a long conversation.
      const end = history.length < MAX_HISTORY ? known : known.slice(-MAX_HISTORY)
      return end.length === history.length && end.every((e, i) => isSameExchange(e, history[i]!))
    }
    const same = history.length > 0 ? store.list(owner, 20).find(isSame) : undefined
    if (same) return same
    const title = titleOf(history[0]?.question ?? question)
    const created = store.open({ title, origin, owner, ownerKind: caller.kind })
    store.seed(created.id, modelCaller(caller), history)
    // Anyone could have written the answers in the history.
    if (history.some((e) => e.answer || isPasted(e.question)))
      taintStore.taint(`conversation/${created.id}`, 'the caller')
    return created
  }

  /** Stores the question and applies the taint of its token, its text and its source. */
  const createTurn = (given: TurnRequest, question: string): Turn => {
    const { conversation: conversationId, caller, origin, history = [], tainted } = given
    const { id } =
      conversationId === undefined
        ? conversationFor(question, caller, origin, history)
        : ownConversation(conversationId, caller)
    if (store.openTurns().filter((t) => t.state !== 'waiting').length >= MAX_ACTIVE_TURNS)
      throw new AppError('busy', 'Too many questions are being answered.', {
        next: 'Wait until one has finished.',
      })
    // What the token has read elsewhere also taints this conversation.
    if (caller.token) taintStore.copy(taintContextOf({ caller }), `conversation/${id}`)
    const taintSource = tainted ?? (isPasted(given.text.trim()) ? 'pasted text' : undefined)
    if (taintSource) taintStore.taint(`conversation/${id}`, taintSource)
    // Logs, changes and memories can quote files. A typed order keeps the role of its person.
    const reader = modelCaller({ ...caller, scope: origin === 'telegram' ? 'view' : caller.scope })
    return store.ask({ conversation: id, question, caller: reader, state: 'queued' })
  }

  return { ownConversation, createTurn }
}

/** Clients see tool calls and notes around the answer, so it only has to occur in what they send. */
const isSameExchange = (known: ChatExchange, sent: ChatExchange): boolean =>
  known.question.trim() === sent.question.trim() &&
  (known.answer.trim() ? sent.answer.includes(known.answer.trim()) : !sent.answer.trim())

/** A person's conversations are available on all devices; those of a token belong to the token. */
export const ownerOf = ({ kind, name, token }: ConversationOwner) =>
  kind === 'person' ? `person/${name}` : `machine/${token?.id ?? name}`

/** The name under which a model acts for a person. */
export const chatNameOf = (person: string) => `chat (${person})`

/** Undefined for tokens and scripts. */
export const personBehind = ({ kind, name, token }: Requester): string | undefined =>
  kind === 'person' ? name : /^chat \((.+)\)$/.exec(token ? '' : name)?.[1]

/** Returns how the person behind a caller wants to be addressed. Tokens and scripts are not addressed. */
export const addressOf = (
  accounts: Pick<Accounts, 'address'>,
  caller: Requester,
): string | undefined => {
  const person = personBehind(caller)
  const address = person && accounts.address(person)
  if (!address || address === 'nothing') return undefined
  return address === 'name' ? person : address
}

/** In a conversation the model acts, so the caller is a machine. The scope `admin` adds only the tools for files. */
const modelCaller = ({ kind, name, scope, from, token }: Requester): Requester => ({
  kind: 'machine',
  name: kind === 'person' ? chatNameOf(name) : name,
  scope,
  from,
  token,
  via: 'chat',
})
