/** Runs a fixed script as root inside a guest, over SSH on its node. */
import { agentRun } from '../../proxmox/agent.ts'
import type { GuestRef } from '../../proxmox/guests.ts'
import type { ExecResult } from '../../ssh/exec.ts'
import type { Ssh } from '../../ssh/ssh.ts'

/** The name in its first line tells the admin of a guest what this process is. */
export const guestScript = (name: string, body: string): string => `# jarvis ${name}
export LC_ALL=C PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/snap/bin:/run/current-system/sw/bin
${body}`

export type InsideCall = {
  script: string
  /** `$1`, `$2` … of the script; no shell interprets them. */
  args?: readonly string[]
  timeoutMs: number
  signal?: AbortSignal | undefined
}

/** Time for `qm` to start, and to report that the agent has not answered. */
const QM_MS = 5000

/**
 * `pct exec` loads Perl and then replaces itself with lxc-attach (pve-container, PVE/CLI/pct.pm), so
 * containers get that directly. Throws like `Ssh.exec`.
 */
export const runInside = async (
  ssh: Pick<Ssh, 'exec'>,
  { node, kind, vmid }: GuestRef,
  { script, args = [], timeoutMs, signal }: InsideCall,
): Promise<ExecResult> => {
  const words = ['--', 'sh', '-c', script, 'sh', ...args]
  const options = { timeoutMs, ...(signal && { signal }) }
  if (kind === 'lxc')
    return ssh.exec(node, ['lxc-attach', '-n', String(vmid), '--clear-env', ...words], options)
  const limit = String(Math.ceil(timeoutMs / 1000))
  const qm = ['qm', 'guest', 'exec', String(vmid), '--timeout', limit, ...words]
  return unwrapAgent(await ssh.exec(node, qm, { ...options, timeoutMs: timeoutMs + QM_MS }))
}

/** `qm guest exec` prints the agent's answer as JSON. Anything else is an error of `qm` itself. */
const unwrapAgent = (ran: ExecResult): ExecResult => {
  if (ran.code !== 0) return ran
  try {
    const end = agentRun(JSON.parse(ran.stdout))
    if (!end.exited) return { ...ran, stdout: '', code: null, timedOut: true }
    const { out: stdout, err: stderr, code = null, truncated } = end
    return { ...ran, stdout, stderr, code, truncated }
  } catch {
    return { ...ran, stdout: '', code: 1 }
  }
}
