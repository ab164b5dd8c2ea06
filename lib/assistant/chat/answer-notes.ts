/** What an answer must say besides its text: that it, its question or its look-ups were cut short. */
import type { ModelStopReason } from '../llm/types.ts'
import { isExcerpt } from './excerpt.ts'

/** A model that ends its answer like this was not finished. */
export const stopNotes: Partial<Record<ModelStopReason, string>> = {
  length: 'The answer ends here because it reached its length limit. Ask Jarvis to go on.',
  declined: 'The model declined to go on.',
  paused: 'The model paused before the end of its answer. Ask Jarvis to go on.',
  repeated: 'The model kept repeating itself, so Jarvis cut the answer off.',
  unknown: 'The answer ended for an unknown reason, and may be incomplete.',
}
const EXCERPT =
  'Your text was too long: the model saw only its start, its end, errors and rare lines.'
const LAST_ROUND = 'The model kept calling tools, so Jarvis made it answer with what it had.'

/** Undefined if the answer needs no note. */
export const noteFor = (
  stop: ModelStopReason | undefined,
  question: string,
  wasLastRound: boolean,
): string | undefined =>
  [stop && stopNotes[stop], wasLastRound && LAST_ROUND, isExcerpt(question) && EXCERPT]
    .filter(Boolean)
    .join(' ') || undefined
