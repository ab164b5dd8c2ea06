import type { ChatOptions, LiveTurn } from './chat.ts'
import { evidenceOf } from './evidence.ts'
import type { ChatStore, Turn } from './store.ts'
import type { TurnEvent } from './turn-events.ts'

export type TurnNews = TurnEvent | { type: 'end'; turn: Turn }

/** `show` takes the events of a turn; `viewOf` adds its steps and unfinished text to a stored turn. */
export const createLiveTurns = (store: ChatStore, { bus, safety }: ChatOptions) => {
  const listeners = new Map<number, Set<(news: TurnNews) => void>>()
  const live = new Map<number, { saying: string; status?: string }>()

  const notify = (turn: number, news: TurnNews) => {
    for (const listener of listeners.get(turn) ?? []) listener(news)
  }
  const show = (turn: Turn, news: TurnEvent) => {
    const state = live.get(turn.id) ?? { saying: '' }
    if (news.type === 'text') state.saying += news.text
    if (news.type === 'again' || news.type === 'step') state.saying = ''
    if (news.type === 'status') state.status = news.text
    live.set(turn.id, state)
    notify(turn.id, news)
    bus.emit('chat.changed', { conversation: turn.conversation, turn: turn.id })
  }

  const viewOf = (turn: Turn): LiveTurn => {
    const steps = store.steps(turn.id)
    return {
      ...turn,
      steps,
      evidence: evidenceOf(safety.approvals, turn, steps),
      ...live.get(turn.id),
    }
  }

  return {
    show,
    notify,
    viewOf,
    forget: (turn: number) => void live.delete(turn),
    follow(turn: number, listener: (news: TurnNews) => void) {
      const all = listeners.get(turn) ?? new Set()
      listeners.set(turn, all)
      all.add(listener)
      return () => {
        all.delete(listener)
        if (all.size === 0) listeners.delete(turn)
      }
    },
  }
}
