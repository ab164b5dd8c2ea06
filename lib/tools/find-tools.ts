/**
 * Selects the tools that a model sees. A few are always there; the others cost tokens in every
 * request, so models find them by words.
 */

import * as z from 'zod'
import { defineReadOnlyTool, type Tool } from './define-tool.ts'
import { nodeInput } from './find-target.ts'
import { vmidInput } from './guests/target.ts'

/** Enough to look at everything that can fail, and for the most frequent actions. */
const CORE: ReadonlySet<string> = new Set([
  'find_tools',
  'incident_list',
  'incident_status',
  'incident_repair',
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

/** What owners and models search for, where the name of a tool says it otherwise. */
const OWNER_WORDS: Readonly<Partial<Record<string, string>>> = {
  incident_list: 'problem wrong down outage broken alert alarm offline',
  incident_status: 'diagnose cause why reason down broken troubleshoot investigate',
  incident_repair: 'fix repair button runbook resolve heal',
  space_usage: 'disk full storage room large big files filling',
  space_free: 'disk full clean cleanup clear room prune cache',
  guest_disk_grow: 'full enlarge resize expand extend bigger larger volume',
  guest_log: 'logs journal journalctl syslog errors service unit',
  guest_docker_logs: 'log container',
  guest_docker_stats: 'cpu memory ram usage container',
  guest_file_read: 'cat configuration yaml compose',
  guest_file_edit: 'configuration yaml compose typo write',
  guest_script: 'bash shell cure chown chmod permissions pip install python php sudo',
  change_list: 'changed edited configuration files history',
  guest_inside: 'services units failed mounts docker containers filesystems changes',
  application_list: 'apps installed versions',
  application_restart: 'app',
  application_stop: 'app',
  guest_unit_restart: 'service systemd daemon',
  guest_docker_restart: 'container',
  guest_docker_start: 'container',
  guest_docker_stop: 'container',
  guest_configure: 'edit settings ram memory cores cpu tags autostart onboot',
  guest_hold: 'working maintenance leave alone',
  guest_unlock: 'lock locked',
  guest_resume: 'paused suspended asleep',
  guest_rollback: 'undo revert',
  update_status: 'updates upgrades pending waiting outdated patches packages images probation',
  guest_update: 'upgrade patch install packages images',
  guest_update_accept: 'probation keep',
  guest_version_release: 'unpin held',
  guest_update_revert: 'probation undo images',
  backup_list: 'backups oldest newest restorable',
  job_status: 'jobs progress finished result',
  daily_report: 'night overnight yesterday summary happened briefing',
  node_health: 'smart zfs raid disks',
}

/** How well a tool fits: the words of its name and those of owners count most. */
const scoreOf = ({ name, title, description, topic }: Tool, words: string[]): number => {
  const count = (text: string) =>
    words.filter((word) => wordsOf(text).some((other) => isSimilar(word, other))).length
  const named = count(`${name} ${OWNER_WORDS[name] ?? ''}`)
  return NAME_SCORE * named + 2 * count(`${title} ${topic}`) + count(description)
}

/** A tool that fits much worse than the best one only shares a common word with the search. */
const LEAST_SHARE = 0.6

/** The tools that fit some words, best first. */
export const searchTools = (tools: readonly Tool[], text: string, limit = 6): Tool[] => {
  const words = [...new Set(wordsOf(text))].filter((word) => !FILLERS.has(word)).slice(0, 30)
  const scored = tools
    .map((tool) => ({ tool, score: scoreOf(tool, words) }))
    .sort((a, b) => b.score - a.score)
  const least = Math.max(1, (scored[0]?.score ?? 0) * LEAST_SHARE)
  return scored
    .filter(({ score }) => score >= least)
    .slice(0, limit)
    .map(({ tool }) => tool)
}

const FILLERS = new Set('the and for with what that this from are has can its all'.split(' '))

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
    tools.filter((tool) => !tool.hidden && !tool.isSuperseded && tool.name !== 'find_tools'),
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
const OBVIOUS: ReadonlySet<unknown> = new Set([vmidInput.description, nodeInput.description])

/** The schema for a model, without limits and patterns. */
export const schemaForModels = (schema: unknown): unknown => {
  if (Array.isArray(schema)) return schema.map(schemaForModels)
  if (typeof schema !== 'object' || schema === null) return schema
  return Object.fromEntries(
    Object.entries(schema)
      .filter(([key, value]) => !ONLY_FOR_CHECKS.has(key) || typeof value === 'object')
      .filter(([, value]) => !OBVIOUS.has(value))
      .map(([key, value]) => [key, schemaForModels(value)]),
  )
}

/** The tool that finds the others. `all`: the list that contains it. */
export const defineFindTools = (all: () => readonly Tool[]) =>
  defineReadOnlyTool({
    name: 'find_tools',
    title: 'Find tools',
    description:
      'Finds more tools by English words: backup, update, space, log, docker, snapshot, migrate, network, config, memory.',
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
