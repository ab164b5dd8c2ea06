/**
 * Builds a prompt that fits into the context window and only grows at its end, because a local server
 * rereads everything after the first token that differs. The order: persona and tools, cluster summary
 * and memory, earlier turns in short, turns with their tool results.
 */
import { minutes } from '../../base/clock.ts'
import type { MemoryEntry } from '../../tools/memory/entries.ts'
import type { ModelChoice, ModelMessage, Prompt, ToolSpec } from '../llm/types.ts'
import { fitBudget } from '../memory/recall.ts'
import { type ClusterSentences, changesSince } from './cluster-summary.ts'
import { digestOf, type Outline } from './digest.ts'
import { isLastRound } from './last-round.ts'
import {
  CHARACTERS_PER_TOKEN,
  shorten,
  shortTurn,
  sizeOf,
  type TurnWithSteps,
  tokensOf,
  wholeTurn,
} from './prompt-messages.ts'

export { shorten }

export type PromptInput = {
  persona: string
  /** `at` in milliseconds since 1970; `time` is the same as a sentence. */
  cluster: { at: number; time: string; summary: string; facts: ClusterSentences }
  /** Entries for this question, preferences first. `isCurrent`: neither forgotten nor edited since. */
  memory: { entries: MemoryEntry[]; isAskedFor: boolean; isCurrent(entry: MemoryEntry): boolean }
  /** Earlier turns, oldest first. */
  before: TurnWithSteps[]
  /** All earlier turns in short, for those that do not fit. */
  outlines: Outline[]
  now: TurnWithSteps
  /** `selected`: the list for a new prompt. `named` by the question, `found` with `find_tools`. */
  tools: Record<'selected' | 'named' | 'found', ToolSpec[]>
  /** The tools for an outage, the most important first. A model with a small window has to search for them. */
  outageTools?: ToolSpec[]
  maxTokens: number
  timeZone: string
}

/** Text that Jarvis puts before a question, and the memory entries in it. */
type Context = { text: string; entries: MemoryEntry[] }

/** The start of a prompt, which a cut of the history leaves alone. */
type Head = Context & {
  cluster: PromptInput['cluster']
  tools: ToolSpec[]
  /** Tokens that are left for turns. */
  room: number
}

/** What was decided about a prompt, so that the next request repeats it to the letter. */
export type PromptLayout = {
  head: Head
  /** The id of the oldest turn in the prompt. */
  from: number
  /** The limit for the question and the answer of a turn in short, in tokens. */
  shortTokens: number
  /** The turns that stand with their tool results, by id. */
  contexts: Map<number, Context>
  /** The limit of each tool result in tokens, by the id of its step. */
  results: Map<number, number>
}

/** Assumed context window in tokens if the real one is unknown. */
const MIN_WINDOW = 4096
export const MAX_EARLIER_TURNS = 30
/** After this time a prompt starts anew, with current figures. */
export const SUMMARY_LIFETIME_MS = minutes(30)
const MAX_SUMMARY_TOKENS = 1000
const MAX_DIGEST_TOKENS = 800
const MAX_CHANGES_TOKENS = 200
const FOLLOW_UP_MEMORY_TOKENS = 150
const MIN_RESULT_TOKENS = 200

/** Continues the layout of the previous request if it can, and returns the one for the next. */
export const promptFor = (
  input: PromptInput,
  { provider, window = MIN_WINDOW }: Partial<ModelChoice>,
  previous?: PromptLayout,
): { prompt: Prompt; layout: PromptLayout } => {
  const isLocal = provider === 'local'
  const isNewTurn = !previous?.contexts.has(input.now.turn.id)
  // Paid models read fast and charge for every token, so each question starts anew.
  const known =
    previous && (isLocal || !isNewTurn) && isValid(previous, input) ? previous : undefined
  const listed = known ? withFound(known.head.tools, input, window) : input.tools.selected
  const places = window >= 2 * MIN_WINDOW ? window / MIN_WINDOW : 0
  const added = missingIn(listed, input.outageTools?.slice(0, places) ?? [])
  const tools = added.length > 0 ? [...listed, ...added] : listed
  const head = tools === known?.head.tools ? known.head : headOf(input, tools, window)
  const continued = head === known?.head ? continueLayout(known, input) : undefined
  const layout = continued ?? cutLayout(head, input, isLocal, known?.results)
  const messages = withContext(head, turnsOf(layout, input))
  return { prompt: { system: { stable: input.persona, fresh: '' }, messages, tools }, layout }
}

const isValid = ({ head, contexts }: PromptLayout, { cluster, memory }: PromptInput): boolean =>
  Math.abs(cluster.at - head.cluster.at) < SUMMARY_LIFETIME_MS &&
  [head, ...contexts.values()].every(({ entries }) => entries.every(memory.isCurrent))

const missingIn = (listed: ToolSpec[], tools: ToolSpec[]): ToolSpec[] =>
  tools.filter(({ name }) => !listed.some((tool) => tool.name === name))

/** Chat templates put the tools before all messages, so only a search by the model adds some. */
const withFound = (listed: ToolSpec[], { tools }: PromptInput, window: number): ToolSpec[] => {
  const found = missingIn(listed, tools.found)
  if (found.length === 0) return listed
  const all = [...listed, ...found]
  return tokensOf(JSON.stringify(all)) <= window / 2 ? all : tools.selected
}

const headOf = (input: PromptInput, tools: ToolSpec[], window: number): Head => {
  const { persona, cluster, memory, maxTokens, timeZone } = input
  const forAnswer = Math.min(maxTokens, window / 8)
  const left = Math.max(600, window - tokensOf(persona + JSON.stringify(tools)) - forAnswer)
  const summary = shorten(cluster.summary, Math.min(MAX_SUMMARY_TOKENS, left * 0.35))
  const { entries, markdown } = fitBudget(memory.entries, left / 2 - tokensOf(summary), timeZone)
  const text = `# The cluster\n${cluster.time}\n${summary}\n\n${markdown}`.trim()
  return { text, entries, cluster, tools, room: left - tokensOf(text) }
}

/** Adds what is new. Undefined if the history must be cut. */
const continueLayout = (layout: PromptLayout, input: PromptInput): PromptLayout | undefined => {
  const { now, before } = input
  const { room } = layout.head
  if (layout.from < (before[0] ?? now).turn.id) return undefined
  const isNewTurn = !layout.contexts.has(now.turn.id)
  if (isNewTurn) layout.contexts.set(now.turn.id, contextOf(layout, input))
  limitNewResults(layout, input)
  // A question needs room for its look-ups, or the cut would come in the middle of its answer.
  return sizeOf(turnsOf(layout, input)) <= room * (isNewTurn ? 0.75 : 1) ? layout : undefined
}

/** Each result may take a share of what is left, and keeps that length in later requests. */
const limitNewResults = (layout: PromptLayout, input: PromptInput) => {
  const { head, results } = layout
  const left = head.room - sizeOf(turnsOf(layout, input))
  const added = callsOf(layout, input).filter(({ id }) => !results.has(id))
  for (const { id } of added)
    results.set(id, Math.max(MIN_RESULT_TOKENS, left / (added.length + 1.5)))
}

const callsOf = ({ contexts }: PromptLayout, { before, now }: PromptInput) =>
  [...before, now]
    .filter(({ turn }) => contexts.has(turn.id))
    .flatMap(({ steps }) => steps.filter(({ kind }) => kind === 'call'))

/**
 * Keeps the current turn, and the newest earlier ones in short. For a local model that is one large
 * step, so that many questions can follow before the next cut.
 */
const cutLayout = (
  head: Head,
  input: PromptInput,
  isLocal: boolean,
  results: PromptLayout['results'] | undefined,
): PromptLayout => {
  const { before, now, outlines } = input
  const last = before.at(-1)
  const whole =
    last && keepsResults(last) && now.steps.every(({ round }) => round === 0) ? [last, now] : [now]
  const layout: PromptLayout = {
    head,
    from: whole[0]!.turn.id,
    shortTokens: 0,
    contexts: new Map(whole.map(({ turn }) => [turn.id, { text: '', entries: [] }])),
    results: new Map(results),
  }
  const left = () => head.room - sizeOf(turnsOf(layout, input))
  limitNewResults(layout, input)
  if (left() < head.room / 5) {
    const calls = callsOf(layout, input)
    for (const { id } of calls) layout.results.set(id, Math.max(40, head.room / 3 / calls.length))
  }
  const forHistory = Math.max(0, left()) / (isLocal ? 6 : 2)
  layout.shortTokens = Math.max(40, forHistory / 3)
  const earlier = before.filter(({ turn }) => turn.id < layout.from)
  let size = 0
  // Turns are kept whole or dropped, because half an exchange misleads.
  for (const one of earlier.slice(isLocal ? -MAX_EARLIER_TURNS / 2 : 0).reverse()) {
    size += sizeOf(shortTurn(one, layout.shortTokens))
    if (size > forHistory) break
    layout.from = one.turn.id
  }
  if (before.length === 0) return layout
  const older = outlines.filter(({ id }) => id < layout.from)
  const digestLength = Math.min(MAX_DIGEST_TOKENS, forHistory / 3) * CHARACTERS_PER_TOKEN
  const digest = digestOf(older, now.turn.question, digestLength)
  const { text, entries } = contextOf(layout, input)
  layout.contexts.set(now.turn.id, { text: `${text}\n\n${digest}`.trim(), entries })
  return layout
}

/**
 * A turn that has just failed keeps its results, so that "go on" need not read them again. A loop
 * does not: the model would imitate it.
 */
const keepsResults = ({ turn, steps }: TurnWithSteps): boolean =>
  turn.state === 'failed' &&
  !isLastRound(steps) &&
  steps.some((s) => s.kind === 'call' && s.state === 'done')

/** For a follow-up question: only what the prompt does not say yet. */
const contextOf = ({ head, contexts }: PromptLayout, input: PromptInput): Context => {
  const { cluster, memory, tools, before, timeZone } = input
  const given = [head, ...before.map(({ turn }) => contexts.get(turn.id))]
  const ids = new Set(given.flatMap((context) => context?.entries ?? []).map(({ id }) => id))
  const { entries, markdown } = fitBudget(
    memory.entries.filter(({ id }) => !ids.has(id)),
    memory.isAskedFor ? head.room / 3 : FOLLOW_UP_MEMORY_TOKENS,
    timeZone,
  )
  const changes = changesSince(head.cluster.facts, cluster.facts)
  const lines = [
    cluster.time,
    cluster === head.cluster
      ? 'The summary above is current.'
      : `Look up load and usage if they matter. Changed since the summary: ${shorten(changes.join(' '), MAX_CHANGES_TOKENS) || 'no state.'}`,
    missingIn(head.tools, tools.named).length > 0 && 'If no listed tool fits, call find_tools.',
    markdown,
  ]
  return { text: lines.filter(Boolean).join('\n').trim(), entries }
}

const turnsOf = (layout: PromptLayout, { before, now }: PromptInput): ModelMessage[] =>
  [...before.filter(({ turn }) => turn.id >= layout.from), now].flatMap((one) => {
    const context = layout.contexts.get(one.turn.id)
    return context
      ? withContext(context, wholeTurn(one, layout.head.room * 0.35, layout.results))
      : shortTurn(one, layout.shortTokens)
  })

const withContext = ({ text }: Context, messages: ModelMessage[]): ModelMessage[] =>
  messages.map((message, i) =>
    i === 0 && text && message.role === 'user'
      ? { ...message, text: `<moment>\n${text}\n</moment>\n\n${message.text}` }
      : message,
  )
