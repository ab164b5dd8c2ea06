/** Asks the guest agent of a VM, over SSH on its node. */
import { seconds } from '../../base/clock.ts'
import { row, text } from '../proxmox/decode.ts'
import type { GuestRef } from '../proxmox/guests.ts'
import type { ExecResult } from '../ssh/exec.ts'
import type { Ssh } from '../ssh/ssh.ts'
import { AGENT, NO_SOCKET, SIGNS, SILENT } from './agent-scripts.ts'

/**
 * An agent is `absent` if the VM has no port for it, `silent` if it takes no request, and `slow` if it takes a
 * request and does not answer.
 */
export type NoAnswer = { is: 'absent' | 'silent' | 'slow' }

/** `isDisabled`: the command is blocked, or the file systems are frozen. The agent words both alike. */
export type AgentError = { is: 'error'; text: string; isDisabled: boolean }

export type AgentReply = { is: 'answer'; value: unknown } | AgentError | NoAnswer

export type Vm = Pick<GuestRef, 'node' | 'vmid'>

/** The script waits this long for one answer, with time for SSH. */
export const REQUEST_MS = seconds(22)

const parseJson = (line: string): Record<string, unknown> => {
  try {
    return row(JSON.parse(line))
  } catch {
    return {}
  }
}

export const parseReply = ({ code, stdout }: ExecResult): AgentReply => {
  if (code === NO_SOCKET) return { is: 'absent' }
  if (code === SILENT) return { is: 'silent' }
  const reply = code === 0 ? parseJson(stdout) : {}
  if ('return' in reply) return { is: 'answer', value: reply.return }
  if (!reply.error) return { is: 'slow' }
  const error = row(reply.error)
  // Agents before QEMU 5 have a class of their own for it.
  const isDisabled = error.class === 'CommandNotFound' || error.class === 'CommandDisabled'
  return { is: 'error', text: text(error.desc) ?? '', isDisabled }
}

export const buildAgentCall = (
  vmid: number,
  command: string,
  { timeoutMs = 0, firstPollMs = 0 } = {},
): string[] => {
  const times = [Math.ceil(timeoutMs / 1000), firstPollMs / 1000]
  return ['perl', '-e', AGENT, '--', ...[vmid, ...times].map(String), command]
}

/** On release 8, the API would demand VM.Monitor for this. Throws like `Ssh.exec`. */
export const askAgent = async (
  ssh: Pick<Ssh, 'exec'>,
  { node, vmid }: Vm,
  command: 'info' | 'get-osinfo' | 'get-fsinfo' | 'fsfreeze-status' | 'fsfreeze-thaw',
  signal?: AbortSignal,
): Promise<AgentReply> => {
  const options = { timeoutMs: REQUEST_MS, ...(signal && { signal }) }
  return parseReply(await ssh.exec(node, buildAgentCall(vmid, command), options))
}

export const hasReplied = ({ is }: AgentReply): boolean => is === 'answer' || is === 'error'

export const isFrozen = (reply: AgentReply): boolean =>
  reply.is === 'answer' && reply.value === 'frozen'

/** `isConnected`: an agent has opened its port, and has not ended. `counters` changes with any traffic of the VM. */
export type AgentSigns = { isConnected: boolean; counters: string }

/** Reads what the node sees of a VM without its help. Returns undefined if QEMU does not answer. */
export const readSigns = async (
  ssh: Pick<Ssh, 'exec'>,
  { node, vmid }: Vm,
  signal: AbortSignal,
): Promise<AgentSigns | undefined> => {
  const words = ['perl', '-e', SIGNS, '--', String(vmid)]
  const { stdout } = await ssh.exec(node, words, { timeoutMs: REQUEST_MS, signal })
  const [, port, counters] = /^(open|closed) (\d+ \d+)$/m.exec(stdout) ?? []
  return counters ? { isConnected: port === 'open', counters } : undefined
}
