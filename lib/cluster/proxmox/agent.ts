/**
 * Runs commands in a virtual machine through its guest agent. They start immediately; their status
 * is read by process id. Needs VM.GuestAgent.Unrestricted. An agent that does not answer causes a
 * 500.
 */
import { AppError } from '../../base/errors.ts'
import { decodeFromAgent, encodeForAgent } from './agent-encoding.ts'
import { flag, number, row, text } from './decode.ts'
import type { GuestRef } from './guests.ts'
import { path } from './path.ts'
import type { CallOptions, Calls } from './request.ts'

export type AgentRun =
  | { exited: false }
  | {
      exited: true
      /** Undefined if a signal ended it. */
      code?: number | undefined
      signal?: number | undefined
      out: string
      err: string
      /** The agent keeps 16 MiB of each stream; the rest is lost. */
      truncated: boolean
    }

export type Agent = {
  /** Starts a program; returns its process id in the guest. Virtual machines only. */
  exec(ref: GuestRef, command: string[], options?: CallOptions): Promise<number>
  /** The status of a process. The agent reports the end only once. */
  execStatus(ref: GuestRef, pid: number, options?: CallOptions): Promise<AgentRun>
}

export const createAgent = (calls: Calls): Agent => ({
  async exec(ref, command, options) {
    const params = { command: encodeForAgent(command) }
    const asked = { role: 'operate' as const, ...options }
    const pid = number(row((await calls.page('POST', `${at(ref)}/exec`, params, asked)).data).pid)
    if (pid === undefined)
      throw new AppError('failed', `The agent of guest ${ref.vmid} returned no process id.`)
    return pid
  },
  execStatus: async (ref, pid, options) =>
    agentRun(await calls.read(`${at(ref)}/exec-status`, { pid }, { role: 'operate', ...options })),
})

const at = ({ node, kind, vmid }: GuestRef): string => {
  if (kind === 'lxc')
    throw new AppError('invalid', 'A container has no agent; use pct exec instead.')
  return path`/nodes/${node}/qemu/${vmid}/agent`
}

export const agentRun = (data: unknown): AgentRun => {
  const r = row(data)
  if (!flag(r.exited)) return { exited: false }
  return {
    exited: true,
    code: number(r.exitcode),
    signal: number(r.signal),
    out: decodeFromAgent(text(r['out-data']) ?? ''),
    err: decodeFromAgent(text(r['err-data']) ?? ''),
    truncated: flag(r['out-truncated']) || flag(r['err-truncated']),
  }
}
