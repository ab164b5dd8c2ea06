/** A simulated process of Claude Code: it writes the real protocol, and really calls the relay. */
import { EventEmitter, once } from 'node:events'
import { type Clock, sleep } from '../../lib/base/clock.ts'
import { messageOf } from '../../lib/base/errors.ts'
import { type Agent, playTask } from './task.ts'

export const VERSION = '2.1.358'
const MODEL = 'claude-sonnet-5-5'
const TURN_MS = 500
const WAIT_MS = 10_000

export type PlayedProcess = ReturnType<typeof startProcess>

/** `script`: the start script of lib/workspaces/agents/runner.ts. */
export const startProcess = (clock: Clock, script: string, change: Agent['change']) => {
  const events = new EventEmitter()
  const stopping = new AbortController()
  const { signal } = stopping
  let output = Buffer.alloc(0)
  let state = 'running'
  let turns = 0

  const write = (event: object) => {
    output = Buffer.concat([output, Buffer.from(`${JSON.stringify(event)}\n`)])
    events.emit('output')
  }
  const answer = async (block: object) => {
    await sleep(clock, TURN_MS, signal)
    await callRelay(script, signal)
    write({ type: 'assistant', message: { content: [block] } })
  }
  const callTool = (name: string, input: object) =>
    answer({ type: 'tool_use', id: `tool-${++turns}`, name, input })
  const endTool = (content: string, is_error = false) =>
    write({
      type: 'user',
      message: {
        content: [{ type: 'tool_result', tool_use_id: `tool-${turns}`, content, is_error }],
      },
    })
  const agent: Agent = {
    change,
    say: (text) => answer({ type: 'text', text }),
    use: (tool, input, result) => callTool(tool, input).then(() => endTool(result)),
    async ask(tool, input, result) {
      await callTool(tool, input)
      const request = { subtype: 'can_use_tool', tool_name: tool, input }
      write({ type: 'control_request', request_id: `question-${turns}`, request })
      const [line] = await once(events, 'input', { signal })
      const { behavior, message } = JSON.parse(line).response.response
      endTool(message ?? result, behavior !== 'allow')
      return behavior === 'allow'
    },
  }
  const work = async () => {
    if (!script.includes('stream-json'))
      throw new Error('The simulated containers have no Claude Code for terminals and logins.')
    write({ type: 'system', subtype: 'init', model: MODEL, claude_code_version: VERSION })
    const result = await playTask(agent)
    await agent.say(result)
    return { result }
  }
  void work()
    .catch((error) =>
      signal.aborted
        ? { is_error: true, terminal_reason: 'aborted_tools' }
        : { is_error: true, result: messageOf(error) },
    )
    .then((end) => {
      if (state === 'died') return
      state = 'exit 0'
      write({ type: 'result', subtype: 'success', num_turns: turns + 1, ...end })
    })

  return {
    /** Its state in the first line, then its output from an offset (bytes) on. */
    async read(offset: number): Promise<string> {
      if (state === 'running' && output.length <= offset) {
        const cancel = clock.after(WAIT_MS, () => events.emit('output'))
        await once(events, 'output').finally(cancel)
      }
      return `${state}\n${output.subarray(offset)}`
    },
    send: (line: string) => void events.emit('input', line),
    stop: () => stopping.abort(),
    /** The container stopped. */
    vanish() {
      if (state === 'running') state = 'died'
      stopping.abort()
      events.emit('output')
    },
  }
}

/** Throws what the relay refuses. Does nothing for a run with another login. */
const callRelay = async (script: string, signal: AbortSignal) => {
  const variable = (name: string) => new RegExp(`^export ${name}='(.*)'$`, 'm').exec(script)?.[1]
  const base = variable('ANTHROPIC_BASE_URL')
  if (!base) return
  const response = await fetch(`${base}/v1/messages`, {
    method: 'POST',
    signal,
    headers: { authorization: `Bearer ${variable('ANTHROPIC_AUTH_TOKEN')}` },
    body: JSON.stringify({ model: MODEL, max_tokens: 1000, stream: true, messages: [] }),
  })
  const text = await response.text()
  if (!response.ok) throw new Error(`API Error: ${response.status} ${text}`)
}
