/** Runs a fixed script as root inside a guest, over SSH on its node. */
import { number, row, text } from '../../proxmox/decode.ts'
import { enterContainer } from '../../proxmox/enter-guest.ts'
import type { GuestRef } from '../../proxmox/guests.ts'
import type { ExecResult } from '../../ssh/exec.ts'
import type { Ssh } from '../../ssh/ssh.ts'
import { type AgentError, buildAgentCall, type NoAnswer, parseReply, REQUEST_MS } from './agent.ts'

/** The name in its first line tells the admin of a guest what this process is. */
export const guestScript = (name: string, body: string): string => `# jarvis ${name}
export LC_ALL=C PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/snap/bin:/run/current-system/sw/bin
${body}`

export type InsideCall = {
  script: string
  /** `$1`, `$2` … of the script; no shell interprets them. */
  args?: readonly string[]
  /** Whole lines for its standard input, which no command line shows. None of them may be `JARVIS_INPUT`. */
  input?: string | undefined
  timeoutMs: number
  /** In a VM, the agent is first asked for the result after this time, and logs a line for each question. */
  firstPollMs?: number | undefined
  maxBytes?: number
  signal?: AbortSignal | undefined
}

/** `agent`: why the agent of a VM has not run the script, or has lost its result. */
export type InsideResult = ExecResult & { agent?: AgentError | NoAnswer }

const FIRST_POLL_MS = 250
/** The agent sends output in base64, which takes a third more. */
const ENCODED_SHARE = 1.4

const NO_ANSWERS: Record<NoAnswer['is'], string> = {
  absent: 'The VM has no guest agent.',
  silent: 'The guest agent does not answer.',
  slow: 'The guest agent has not answered in time.',
}

const decode = (value: unknown): string => Buffer.from(text(value) ?? '', 'base64').toString()

const toResult = (ran: ExecResult): InsideResult => {
  if (ran.code === null) return { ...ran, stdout: '' }
  const reply = parseReply(ran)
  if (reply.is !== 'answer') {
    const stderr = reply.is === 'error' ? `Agent error: ${reply.text}` : NO_ANSWERS[reply.is]
    return { ...ran, stdout: '', stderr: ran.stderr || stderr, code: 255, agent: reply }
  }
  const end = row(reply.value)
  if (end.exited !== true) return { ...ran, stdout: '', code: null, timedOut: true }
  return {
    ...ran,
    stdout: decode(end['out-data']),
    stderr: decode(end['err-data']),
    code: number(end.exitcode) ?? null,
    truncated: end['out-truncated'] === true || end['err-truncated'] === true,
  }
}

/** Throws like `Ssh.exec`. */
export const runInside = async (
  ssh: Pick<Ssh, 'exec'>,
  { kind, node, vmid }: GuestRef,
  {
    script,
    args = [],
    input,
    timeoutMs,
    firstPollMs = FIRST_POLL_MS,
    maxBytes,
    signal,
  }: InsideCall,
): Promise<InsideResult> => {
  const options = {
    timeoutMs,
    ...(input && { input }),
    ...(maxBytes && { maxBytes }),
    ...(signal && { signal }),
  }
  if (kind === 'lxc')
    return ssh.exec(node, [...enterContainer(vmid), 'sh', '-c', script, 'sh', ...args], options)
  // The agent logs the arguments, so the first one tells what this is.
  const name = `jarvis-${/^# jarvis (\S+)/.exec(script)?.[1] ?? 'script'}`
  const call = buildAgentCall(vmid, input ? 'feed' : 'exec', { timeoutMs, firstPollMs })
  options.timeoutMs += REQUEST_MS
  if (maxBytes) options.maxBytes = Math.ceil(maxBytes * ENCODED_SHARE)
  return toResult(await ssh.exec(node, [...call, script, name, ...args], options))
}
