/** The way into a guest from the shell of its node. Fixed scripts reach a VM through `runOn`. Pure. */
import { type AgentRun, agentRun } from './agent.ts'
import { encodeForAgent } from './agent-encoding.ts'
import type { GuestRef } from './guests.ts'

/**
 * The words before a command. `pct exec` runs the same program, but first loads Perl, and passes on the
 * variables of root on the node, which may hold passwords (pve-container, PVE/CLI/pct.pm).
 */
export const enterContainer = (vmid: number): string[] => [
  'lxc-attach',
  '-n',
  String(vmid),
  '--clear-env',
  '--set-var',
  'HOME=/root',
  '--',
]

/** The words that run `command` in a guest. `timeoutMs`: how long `qm` waits for the guest agent of a VM. */
export const enterGuest = (
  { kind, vmid }: Pick<GuestRef, 'kind' | 'vmid'>,
  command: readonly string[],
  timeoutMs: number,
): string[] => {
  if (kind === 'lxc') return [...enterContainer(vmid), ...command]
  const timeout = String(Math.ceil(timeoutMs / 1000))
  return [
    'qm',
    'guest',
    'exec',
    String(vmid),
    '--timeout',
    timeout,
    '--',
    ...encodeForAgent(command),
  ]
}

/** `qm guest exec` prints the agent's answer as JSON. Undefined: it printed an error of its own. */
export const agentRunIn = (stdout: string): AgentRun | undefined => {
  try {
    return agentRun(JSON.parse(stdout))
  } catch {
    return undefined
  }
}
