/** Builds the request to the model for a turn: prompt, tools and the kind of model it needs. */

import { readFileSync } from 'node:fs'
import { type Clock, isWithin } from '../../base/clock.ts'
import type { ClusterSnapshot } from '../../cluster/state/types.ts'
import type { PresentProblem } from '../../incidents/incidents.ts'
import type { Accounts } from '../../safety/accounts/accounts.ts'
import type { Safety } from '../../safety/safety.ts'
import type { Tool } from '../../tools/define-tool.ts'
import { foundTools, namedTools, schemaForModels, selectTools } from '../../tools/find-tools.ts'
import type { MemoryEntry } from '../../tools/memory/entries.ts'
import { tools as allTools, toolsForModel } from '../../tools/registry.ts'
import type { ToolExecutor } from '../../tools/types.ts'
import type { LlmRequest, ModelChoice, ToolSpec } from '../llm/types.ts'
import type { Memory } from '../memory/memory.ts'
import { usefulWords } from '../memory/recall.ts'
import { factsOf, summaryOf } from './cluster-summary.ts'
import { TELEGRAM, TELEGRAM_RULE } from './in-telegram.ts'
import { isLastRound } from './last-round.ts'
import {
  MAX_EARLIER_TURNS,
  type PromptInput,
  type PromptLayout,
  promptFor,
  SUMMARY_LIFETIME_MS,
} from './prompt.ts'
import type { TurnWithSteps } from './prompt-messages.ts'
import { addressOf } from './questions.ts'
import type { ChatStore, Turn } from './store.ts'
import { extrasOf, findIncidentStep, wordsIn } from './text.ts'

type Options = {
  store: ChatStore
  auth: { accounts: Pick<Accounts, 'address'> }
  clock: Pick<Clock, 'now'>
  timeZone: string
  memory?: Pick<Memory, 'recall' | 'find'> | undefined
  snapshot(): ClusterSnapshot
  /** What is wrong now, the most urgent first. */
  problems?(): readonly PresentProblem[]
  safety: { taint: Pick<Safety['taint'], 'taint' | 'taintedBy' | 'readNames'> }
  executor: Pick<ToolExecutor, 'schemaOf'>
  rules?: { asksForChange(message: string): boolean } | undefined
  persona?: string | undefined
}

const MAX_ANSWER_TOKENS = 1500
const MEMORY_TOKENS = 500
const PREFERENCE_TOKENS = 2000
const MAX_KEPT = 100
/** A small context window gets only the first ones. */
const OUTAGE_TOOLS = ['guest_file_read', 'guest_file_edit', 'guest_command', 'guest_script']

export const createRequests = (options: Options) => {
  const { store, memory } = options
  const { taint } = options.safety
  const persona = options.persona ?? readPersona()
  const personaFor = ({ caller }: Turn): string => {
    const address = addressOf(options.auth.accounts, caller)
    const rule = address ? `Address: "${address}" at most once in an answer.` : 'Use no title.'
    const usual = persona.replace('{address}', () => rule)
    return caller.from === TELEGRAM ? `${usual}\n\n${TELEGRAM_RULE}` : usual
  }

  /**
   * Matching memory entries. Text written by others taints, so it comes only to a question about the
   * past. For all other questions, the model can search the memory.
   */
  const recallFor = (turn: Turn): MemoryEntry[] => {
    // Callers with read-only access may not read the memory.
    if (turn.caller.scope === 'view') return []
    const context = `conversation/${turn.conversation}`
    const isAboutPast = asksForMemory(turn.question)
    const isUnasked = (entry: MemoryEntry) => !isAboutPast && isDistantSummary(entry, turn.question)
    const isForeign = belongsToOther(turn.conversation)
    const without = (entry: MemoryEntry) =>
      entry.about === context || isUnasked(entry) || isForeign(entry)
    const request = {
      budgetTokens: MEMORY_TOKENS,
      standingTokens: PREFERENCE_TOKENS,
      tainted: isAboutPast,
      without,
    }
    const recalled = memory?.recall(turn.question, request)
    if (!recalled) return []
    if (recalled.tainted) taint.taint(context, recalled.taintedBy ?? 'memory')
    return recalled.entries
  }

  const isCurrent = ({ id, edited }: MemoryEntry): boolean => {
    try {
      return memory?.find(id).edited?.at === edited?.at
    } catch {
      return false
    }
  }

  /**
   * Cluster summary and memory stay the same while a turn runs, so that the cache of the model finds
   * them again. A turn that has waited for hours gets new ones.
   */
  const frozen = new Map<number, { cluster: PromptInput['cluster']; recalled: MemoryEntry[] }>()
  const currentFor = (turn: Turn) => {
    const known = frozen.get(turn.id)
    const at = options.clock.now()
    if (known && isWithin(known.cluster.at, SUMMARY_LIFETIME_MS, at)) return known
    const snapshot = options.snapshot()
    const problems = options.problems?.()
    taint.readNames(`conversation/${turn.conversation}`, snapshot)
    const time = dateAndTime(at, options.timeZone)
    return keep(frozen, turn.id, {
      cluster: {
        at,
        time,
        summary: summaryOf(snapshot, problems),
        facts: factsOf(snapshot, problems),
      },
      recalled: recallFor(turn),
    })
  }

  /** Only in memory: without its layout, a conversation costs one reread. */
  const layouts = new Map<string, PromptLayout>()
  const fitFor = (input: PromptInput) => (choice: Partial<ModelChoice>) => {
    const { conversation, caller } = input.now.turn
    // The scope decides which tools and memory entries a prompt may hold.
    const key = [conversation, caller.scope, choice.provider, choice.window].join()
    const { prompt, layout } = promptFor(input, choice, layouts.get(key))
    keep(layouts, key, layout)
    return prompt
  }

  const specsOf = (tools: Tool[]) =>
    tools.map((tool) => specOf({ ...tool, schema: options.executor.schemaOf(tool) }))

  const toolsOf = (before: TurnWithSteps[], now: TurnWithSteps): PromptInput['tools'] => {
    const { caller, question } = now.turn
    const allowed = toolsForModel(caller)
    const recent = [...before.slice(-1), now]
    const called = recent.flatMap(({ steps }) => steps.map(({ tool = '' }) => tool))
    const known = new Set([...called, ...recent.flatMap(foundIn).map(({ name }) => name)])
    return {
      selected: specsOf(selectTools(allowed, question, known)),
      named: specsOf(namedTools(allowed, question)),
      found: specsOf(foundIn(now).filter((tool) => allowed.includes(tool))),
    }
  }

  /**
   * Excludes conversations of other owners from recall, and all of OpenAI clients: one token can
   * serve several people.
   */
  const belongsToOther = (conversation: number) => {
    const owner = store.conversation(conversation)?.owner
    return ({ about = '' }: MemoryEntry): boolean => {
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
      const { cluster, recalled } = currentFor(turn)
      const fit = fitFor({
        persona: personaFor(turn),
        cluster,
        memory: {
          entries: recalled.filter(isCurrent),
          isAskedFor: asksForMemory(turn.question),
          isCurrent,
        },
        before,
        outlines: store.outlines(turn),
        now,
        tools: toolsOf(before, now),
        outageTools: findIncidentStep(now.steps) ? specsOf(listOutageTools(turn)) : [],
        maxTokens: MAX_ANSWER_TOKENS,
        timeZone: options.timeZone,
      })
      return {
        ...fit({}),
        fit,
        maxTokens: MAX_ANSWER_TOKENS,
        purpose: 'chat',
        weight: isHard(now, options) ? 'complex' : 'routine',
        localFailed:
          now.steps.filter((s) => s.state === 'refused').length >= 3 || isLastRound(now.steps),
        isForViewer: turn.caller.scope === 'view',
        isPrivate: taint.taintedBy(`conversation/${turn.conversation}`) !== undefined,
        conversation: String(turn.conversation),
      }
    },
  }
}

const listOutageTools = ({ caller }: Turn): Tool[] => {
  const allowed = toolsForModel(caller)
  return OUTAGE_TOOLS.flatMap((wanted) => allowed.filter(({ name }) => name === wanted))
}

/** Sets a value, and drops the one that was not set for the longest time. */
const keep = <K, V>(map: Map<K, V>, key: K, value: V): V => {
  map.delete(key)
  map.set(key, value)
  if (map.size > MAX_KEPT) map.delete([...map.keys()][0]!)
  return value
}

/** Summaries are long, and one shared word is not worth their tokens. */
const isDistantSummary = ({ tier, pinned, text }: MemoryEntry, question: string): boolean => {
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

/** Tools that this turn has found with `find_tools`. */
const foundIn = ({ steps }: TurnWithSteps): Tool[] => [
  ...new Set(
    steps
      .filter((s) => s.tool === 'find_tools' && s.state === 'done')
      .flatMap((s) => foundTools(allTools, String(JSON.parse(s.args || '{}').words ?? ''))),
  ),
]

const isHard = ({ turn: { question }, steps }: TurnWithSteps, { rules }: Options): boolean =>
  question.length > 600 ||
  (steps.at(-1)?.round ?? 0) >= 4 ||
  steps.some((step) => extrasOf(step).incident?.hasFailedRepair) ||
  rules?.asksForChange(wordsIn(question)) === true

/** Asks for what was said, read or found earlier. */
const PAST =
  /\b(remember\w*|recall\w*|memory|what (?:do )?you know|you (?:know (?:of|about)|told|said|found|read)|(?:is|was) known|know(?:s|n)? (?:of|about)|did .{1,40}\b(?:say|tell)|(?:we|I) (?:talked|discussed|spoke|said|told)|last time|earlier|previous(?:ly)?|yesterday|the other day|erinner\w*|gedächtnis|weißt du|letztes mal|gestern|besprochen|gesagt|recuerdas|ayer|dijiste|hablamos|souviens|dernière fois)\b/i

const asksForMemory = (question: string): boolean => PAST.test(question)
