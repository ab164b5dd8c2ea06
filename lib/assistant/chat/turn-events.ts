/** What a running turn reports, and how it ends. */
import type { ModelStopReason } from '../llm/types.ts'

export type TurnEvent =
  | { type: 'status'; text: string }
  | { type: 'text'; text: string }
  /** Discard the text of this round: another model starts over. */
  | { type: 'again' }
  /** `stop`: how the answer of the model ended, if the step is one. */
  | { type: 'step'; stop?: ModelStopReason | undefined }

/** `isUnanswered`: no model has given an answer. */
export type TurnEnding = {
  state: 'done' | 'failed' | 'stopped' | 'waiting'
  why?: string
  isUnanswered?: true
}

/** The abort reason when the server shuts down. The turn continues after the restart. */
export const SERVER_CLOSING = new Error('The server is shutting down.')
