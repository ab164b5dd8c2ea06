/** Builds the request to the model for a turn: prompt, tools and the kind of model it needs. */

import { readFileSync } from 'node:fs'
import { type Clock, isWithin, minutes } from '../base/clock.ts'
import type { ClusterSnapshot } from '../cluster/state/types.ts'
import type { PresentProblem } from '../incidents/incidents.ts'
import type { LlmRequest, ToolSpec } from '../llm/types.ts'
import type { Entry } from '../memory/entry.ts'
import type { Memory } from '../memory/memory.ts'
import { usefulWords } from '../memory/recall.ts'
import type { Safety } from '../safety/safety.ts'
import type { Tool } from '../tools/define-tool.ts'
import { schemaForModels, searchTools, selectTools } from '../tools/find-tools.ts'
import { tools as allTools, toolsFor } from '../tools/registry.ts'
import type { ToolExecutor } from '../tools/types.ts'
import { summaryOf } from './cluster-summary.ts'
import { type PromptInput, promptFor, type TurnWithSteps } from './prompt.ts'
import type { ChatStore, Turn } from './store.ts'

type Options = {
  store: ChatStore
  clock: Pick<Clock, 'now'>
  timeZone: string
  memory?: Pick<Memory, 'recall'> | undefined
  snapshot(): ClusterSnapshot
  /** What is wrong now, the most urgent first. */
  problems?(): readonly PresentProblem[]
  safety: { taint: Pick<Safety['taint'], 'taint' | 'taintedBy' | 'readNames'> }
  executor: Pick<ToolExecutor, 'schemaOf'>
  persona?: string | undefined
}

const MAX_ANSWER_TOKENS = 1500
const MEMORY_TOKENS = 500
const PREFERENCE_TOKENS = 2000
const MAX_EARLIER_TURNS = 30
const FROZEN_MS = minutes(10)
const MAX_FROZEN = 50

export const createRequests = (options: Options) => {
  const { store, memory } = options
  const { taint } = options.safety
  const persona = options.persona ?? readPersona()

  /**
   * Matching memory entries. Text written by others taints, so it comes only to a question about the
   * past. For all other questions, the model can search the memory.
   */
  const recallFor = (turn: Turn): string => {
    // Callers with read-only access may not read the memory.
    if (turn.caller.scope === 'view') return ''
    const context = `conversation/${turn.conversation}`
    const isAboutPast = asksForMemory(turn.question)
    const isUnasked = (entry: Entry) => !isAboutPast && isDistantSummary(entry, turn.question)
    const isForeign = belongsToOther(turn.conversation)
    const without = (entry: Entry) =>
      entry.about === context || isUnasked(entry) || isForeign(entry)
    const request = {
      budgetTokens: MEMORY_TOKENS,
      standingTokens: PREFERENCE_TOKENS,
      tainted: isAboutPast,
      without,
    }
    const recalled = memory?.recall(turn.question, request)
    if (!recalled) return ''
    if (recalled.tainted) taint.taint(context, recalled.taintedBy ?? 'memory')
    return recalled.entries.length > 0 ? recalled.markdown : ''
  }

  /**
   * Cluster summary and memory stay the same while a turn runs, so that the cache of the model finds
   * them again. A turn that has waited for hours gets new ones.
   */
  const frozen = new Map<number, { at: number; summary: string; memory: string }>()
  const currentFor = (turn: Turn) => {
    const known = frozen.get(turn.id)
    if (known && isWithin(known.at, FROZEN_MS, options.clock.now())) return known
    const snapshot = options.snapshot()
    taint.readNames(`conversation/${turn.conversation}`, snapshot)
    const at = options.clock.now()
    const summary = `${dateAndTime(at, options.timeZone)}\n${summaryOf(snapshot, options.problems?.())}`
    const current = { at, summary, memory: recallFor(turn) }
    frozen.delete(turn.id)
    frozen.set(turn.id, current)
    if (frozen.size > MAX_FROZEN) frozen.delete([...frozen.keys()][0]!)
    return current
  }

  /**
   * Excludes conversations of other owners from recall, and all of OpenAI clients: one token can
   * serve several people.
   */
  const belongsToOther = (conversation: number) => {
    const owner = store.conversation(conversation)?.owner
    return ({ about = '' }: Entry): boolean => {
      const [, id] = /^conversation\/(\d+)$/.exec(about) ?? []
      const other = id === undefined ? undefined : store.conversation(Number(id))
      return id !== undefined && (other?.owner !== owner || other?.origin === 'openai')
    }
  }

  return {
    async of(turn: Turn): Promise<Omit<LlmRequest, 'signal'>> {
      const withSteps = (t: Turn): TurnWithSteps => ({ turn: t, steps: store.steps(t.id) })
      const before = store
        .turns(turn.conversation, MAX_EARLIER_TURNS)
        .filter((t) => t.id < turn.id && t.endedAt !== undefined)
        .map(withSteps)
      const now = withSteps(turn)
      const tools = toolsFor(turn.caller)
      const { summary, memory: recalled } = currentFor(turn)
      const material: PromptInput = {
        persona,
        summary,
        memory: recalled,
        before,
        outlines: store.outlines(turn),
        now,
        tools: selectTools(tools, turn.question, knownTools([...before.slice(-1), now])).map(
          (tool) => specOf({ ...tool, schema: options.executor.schemaOf(tool) }),
        ),
        maxTokens: MAX_ANSWER_TOKENS,
      }
      const fit = promptFor(material)
      return {
        ...fit({}),
        fit,
        maxTokens: MAX_ANSWER_TOKENS,
        purpose: 'chat',
        weight: weightOf(turn.question, material.now),
        localFailed: material.now.steps.filter((s) => s.state === 'refused').length >= 3,
        isForViewer: turn.caller.scope === 'view',
        isPrivate: taint.taintedBy(`conversation/${turn.conversation}`) !== undefined,
        conversation: String(turn.conversation),
      }
    },
  }
}

/** Summaries are long, and one shared word is not worth their tokens. */
const isDistantSummary = ({ tier, pinned, text }: Entry, question: string): boolean => {
  if (pinned || (tier !== 'conversation' && tier !== 'summary')) return false
  const known = new Set(usefulWords(text))
  const asked = usefulWords(question)
  return asked.filter((word) => known.has(word)).length < asked.length / 2
}

/** Without the line breaks inside paragraphs, which cost tokens. */
const readPersona = () =>
  readFileSync(new URL('./persona.md', import.meta.url), 'utf8').replace(
    /(?<=\S)\n *(?=[a-z])/gi,
    ' ',
  )

/** `It is Monday, 21 December 2026, 14:05 (Europe/Berlin).` Logs have times without a zone. */
const dateAndTime = (at: number, timeZone: string): string => {
  const format = new Intl.DateTimeFormat('en-GB', {
    timeZone,
    dateStyle: 'full',
    timeStyle: 'short',
  })
  return `It is ${format.format(at)} (${timeZone}).`
}

const specOf = ({ name, description, schema }: Tool): ToolSpec => ({
  name,
  description,
  schema: schemaForModels(schema) as Record<string, unknown>,
})

/** Tools that these turns have called, or found with `find_tools`. */
const knownTools = (turns: TurnWithSteps[]): Set<string> => {
  const calls = turns.flatMap(({ steps }) => steps.filter((s) => s.kind === 'call'))
  const found = calls
    .filter((s) => s.tool === 'find_tools' && s.state === 'done')
    .flatMap((s) => searchTools(allTools, String(JSON.parse(s.args || '{}').words ?? '')))
  return new Set([...calls.map((s) => s.tool ?? ''), ...found.map((tool) => tool.name)])
}

/** Words that need several steps or reasoning. */
const COMPLEX =
  /\b(why|warum|wieso|plan|investigate|diagnos\w*|compare|explain|analy[sz]e|root cause|troubleshoot|figure out|optimi[sz]e|migrate all|what if)\b/i

const weightOf = (question: string, { steps }: TurnWithSteps): LlmRequest['weight'] =>
  COMPLEX.test(question) || question.length > 600 || (steps.at(-1)?.round ?? 0) >= 4
    ? 'complex'
    : 'routine'

/** Asks for what was said, read or found earlier. */
const PAST =
  /\b(remember\w*|recall\w*|memory|what (?:do )?you know|you (?:know (?:of|about)|told|said|found|read)|(?:is|was) known|know(?:s|n)? (?:of|about)|did .{1,40}\b(?:say|tell)|(?:we|I) (?:talked|discussed|spoke|said|told)|last time|earlier|previous(?:ly)?|yesterday|the other day|erinner\w*|gedächtnis|weißt du|letztes mal|gestern|besprochen|gesagt|recuerdas|ayer|dijiste|hablamos|souviens|dernière fois)\b/i

const asksForMemory = (question: string): boolean => PAST.test(question)
