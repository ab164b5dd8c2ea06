/**
 * Selects the tools that a model sees. A few are always there; the others cost tokens in every
 * request, so models find them by words.
 */
import * as z from 'zod'
import { defineReadOnlyTool, type Tool } from './define-tool.ts'

/** Enough to look at everything that can fail, and for the most frequent actions. */
const CORE: ReadonlySet<string> = new Set([
  'find_tools',
  'incident_list',
  'node_status',
  'guest_status',
  'storage_status',
  'recent_tasks',
  'read_log',
  'guest_start',
  'guest_shutdown',
  'guest_reboot',
  'run_command',
])

export const isCore = ({ name }: Pick<Tool, 'name'>): boolean => CORE.has(name)

const MIN_LETTERS = 3
/** Longer words may differ at the end: `migrate` finds `migration`. */
const STEM = 5
const wordsOf = (text: string): string[] =>
  (text.toLowerCase().match(/[a-z]+/g) ?? []).filter((word) => word.length >= MIN_LETTERS)
const isSimilar = (one: string, other: string): boolean =>
  one === other || (one.length >= STEM && one.slice(0, STEM) === other.slice(0, STEM))

const NAME_SCORE = 4

/** How well a tool fits: words in its name count most. */
const scoreOf = ({ name, title, description, topic }: Tool, words: string[]): number => {
  const count = (text: string) =>
    words.filter((word) => wordsOf(text).some((other) => isSimilar(word, other))).length
  return NAME_SCORE * count(name) + 2 * count(`${title} ${topic}`) + count(description)
}

/** The tools that fit some words, best first. */
export const searchTools = (tools: readonly Tool[], text: string, limit = 6): Tool[] => {
  const words = [...new Set(wordsOf(text))].slice(0, 30)
  return tools
    .map((tool) => ({ tool, score: scoreOf(tool, words) }))
    .filter(({ score }) => score > 0)
    .sort((a, b) => b.score - a.score)
    .slice(0, limit)
    .map(({ tool }) => tool)
}

const MAX_NAMED = 3

/** Tools outside the core whose name occurs in the question. */
export const namedTools = (tools: readonly Tool[], question: string): Tool[] => {
  const words = wordsOf(question).filter((word) => !GENERAL.has(word))
  return tools
    .filter((tool) => !isCore(tool))
    .filter(({ name }) => wordsOf(name).some((part) => words.some((w) => isSimilar(w, part))))
    .slice(0, MAX_NAMED)
}

/** What `find_tools` answers. */
export const foundTools = (tools: readonly Tool[], words: string): Tool[] =>
  searchTools(
    tools.filter((tool) => !tool.hidden && !isCore(tool)),
    words,
  )

/**
 * The core tools, then those that the question names and `also`: tools that were used or found
 * before. The core stands first, so that a server finds it in its cache.
 */
export const selectTools = (
  tools: readonly Tool[],
  question: string,
  also: ReadonlySet<string>,
): Tool[] => {
  const named = namedTools(tools, question)
  const others = tools.filter((tool) => also.has(tool.name) || named.includes(tool))
  return [...new Set([...tools.filter(isCore), ...others])]
}

/** Words in many names of tools. */
const GENERAL = new Set([
  'status',
  'list',
  'guest',
  'guests',
  'node',
  'plan',
  'command',
  'run',
  'start',
  'stop',
])

/** What only the tool executor needs. It checks every call anyway. */
const ONLY_FOR_CHECKS = new Set([
  'pattern',
  'minimum',
  'maximum',
  'minLength',
  'maxLength',
  'additionalProperties',
])

/** Descriptions that most tools repeat, and that say no more than the name of their argument. */
const OBVIOUS = /^(VMID of the guest|Name of the node), such as \w+\.$/

/** The schema for a model, without limits and patterns. */
export const schemaForModels = (schema: unknown): unknown => {
  if (Array.isArray(schema)) return schema.map(schemaForModels)
  if (typeof schema !== 'object' || schema === null) return schema
  return Object.fromEntries(
    Object.entries(schema)
      .filter(([key, value]) => !ONLY_FOR_CHECKS.has(key) || typeof value === 'object')
      .filter(([, value]) => typeof value !== 'string' || !OBVIOUS.test(value))
      .map(([key, value]) => [key, schemaForModels(value)]),
  )
}

/** The tool that finds the others. `all`: the list that contains it. */
export const defineFindTools = (all: () => readonly Tool[]) =>
  defineReadOnlyTool({
    name: 'find_tools',
    title: 'Find tools',
    description:
      'Finds more tools by English words: backup, snapshot, migrate, docker, wake, network, health, history, config, memory, mail. They can be called afterwards.',
    topic: 'jarvis',
    rules: {
      tier: { lowest: 'GREEN', highest: 'GREEN', reason: 'reads the list of tools' },
      taint: 'if suspicious',
    },
    input: () =>
      z.strictObject({
        words: z.string().min(1).max(200).meta({ description: 'Such as "migrate guest".' }),
      }),
    read: async (_context, { words }) => {
      const found = foundTools(all(), words)
      const lines = found.map(({ name, description }) => `${name}: ${description}`)
      return {
        text: lines.join('\n') || 'No tool fits. Try other words.',
        data: { tools: found.map(({ name }) => name) },
      }
    },
  })
