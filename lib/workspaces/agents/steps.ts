/** What a run did, step by step, from its output: what Claude said, and the tools that it used. */

import { driverOf } from './drivers/driver.ts'
import { type ClaudeChoice, choicesOf } from './protocol.ts'
import type { ClaudeQuestion, ClaudeRun } from './types.ts'

/** Times (ms) say when Jarvis read the output, which is later after a lost connection. */
export type ClaudeStep =
  | { kind: 'said'; text: string; at?: number | undefined }
  | {
      kind: 'tool'
      at?: number | undefined
      endedAt?: number | undefined
      /** `Run`, `Read`, `Edit` … */
      verb: string
      /** The command, file or address. */
      target: string
      state: 'running' | 'done' | 'failed'
      /** What it answered. */
      result: string
      /** A person or a rule has decided about it. */
      decision?: NonNullable<ClaudeQuestion['answer']> | undefined
    }
  | { kind: 'left-out'; bytes: number }

const VERBS: Record<string, string> = {
  Bash: 'Run',
  Grep: 'Search',
  Glob: 'Search',
  WebFetch: 'Fetch',
  WebSearch: 'Search the web',
  Task: 'Delegate',
  AskUserQuestion: 'Ask',
}

type ToolStep = Extract<ClaudeStep, { kind: 'tool' }>

export const stepsOf = (
  { options }: ClaudeRun,
  lines: readonly { line: string; at?: number | null }[],
  questions: readonly ClaudeQuestion[] = [],
): ClaudeStep[] => {
  const steps: ClaudeStep[] = []
  const tools = new Map<string, ToolStep>()
  for (const { line, at: readAt } of lines) {
    const at = readAt ?? undefined
    const leftOut = /^\{"type":"left-out","bytes":(\d+)\}$/.exec(line)
    if (leftOut) steps.push({ kind: 'left-out', bytes: Number(leftOut[1]) })
    for (const event of driverOf(options).readEvents(line)) {
      if (event.type === 'text') steps.push({ kind: 'said', text: event.text, at })
      if (event.type === 'tool') {
        const { name, input } = event
        const asked = questions.find((q) => q.tool === name && isSame(q.input, input))
        const step: ToolStep = {
          kind: 'tool',
          at,
          verb: VERBS[name] ?? name,
          target: targetOf(input),
          state: 'running',
          result: '',
          decision: asked?.answer,
        }
        tools.set(event.id, step)
        steps.push(step)
      }
      const step = event.type === 'tool-result' ? tools.get(event.id) : undefined
      if (step && event.type === 'tool-result') {
        step.state = event.isError ? 'failed' : 'done'
        step.endedAt = at
        step.result = event.text
      }
    }
  }
  return steps
}

const isSame = (a: object, b: object) => JSON.stringify(a) === JSON.stringify(b)

/** What a tool works on, as people say it: a command, a path, a pattern or an address. */
export const targetOf = (input: Record<string, unknown>): string => {
  const { command, file_path, filePath, notebook_path, pattern, url, query, description } = input
  const named = [command, file_path, filePath, notebook_path, pattern, url, query, description]
  const found = named.find((value): value is string => typeof value === 'string')
  return found ?? (Object.keys(input).length > 0 ? JSON.stringify(input) : '')
}

/** A question with what it is about, for pages. */
export type AskedQuestion = ClaudeQuestion & {
  subject: string
  /** Of AskUserQuestion; empty for permissions. */
  choices: ClaudeChoice[]
}

export const describeQuestion = (question: ClaudeQuestion): AskedQuestion => ({
  ...question,
  subject: targetOf(question.input),
  choices: question.tool === 'AskUserQuestion' ? choicesOf(question.input) : [],
})
