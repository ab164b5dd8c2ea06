/** Takes one look into a guest, or finds out what stands in the way. */

import { seconds } from '../../base/clock.ts'
import { type Machine, runOn } from '../machine.ts'
import { END } from '../probes/command.ts'
import type { GuestRef } from '../proxmox/guests.ts'
import type { Ssh } from '../ssh/ssh.ts'
import { type AgentError, askAgent, isFrozen, type NoAnswer } from './agent.ts'
import { selectApplications } from './node-units.ts'
import type { Obstacle } from './obstacles.ts'
import { parseLook } from './parse.ts'
import { BUSY, LOOK, UNSUITED } from './script.ts'
import type { Inside, ServiceOwner } from './types.ts'

const TIME_LIMIT_MS = seconds(25)
const MOST_BYTES = 256 * 1024
/** Each costs a few calls of systemd or Docker, within the time limit of the look. */
const MOST_EXAMINED = 6
/** lxc-attach ends like a shell if it cannot find the program. */
const NOT_FOUND = 127

/** GLib's words for a program that does not exist or may not be run. */
const isWithoutShell = ({ text }: AgentError): boolean => text.includes('Failed to execute')

export const OBSTACLE_OF: Record<NoAnswer['is'], Obstacle> = {
  absent: 'no-agent',
  silent: 'agent-silent',
  slow: 'no-answer',
}

/** Asks a VM for its system without a command. Returns `cannot-run` for a system that may run the script. */
export const findSystem = async (
  ssh: Pick<Ssh, 'exec'>,
  guest: GuestRef,
  signal: AbortSignal,
): Promise<Obstacle> => {
  const reply = await askAgent(ssh, guest, 'get-osinfo', signal)
  if (reply.is === 'error') return 'cannot-run'
  if (reply.is !== 'answer') return OBSTACLE_OF[reply.is]
  const system = JSON.stringify(reply.value)
  if (/mswindows/.test(system)) return 'windows'
  return /bsd/i.test(system) ? 'bsd' : 'cannot-run'
}

/** `at`: the time of the look (ms). Throws like `Ssh.exec`. */
export const lookInto = async (
  ssh: Pick<Ssh, 'exec'>,
  guest: Machine,
  at: number,
  signal: AbortSignal,
  suspects: readonly ServiceOwner[] = [],
  firstPollMs?: number,
  roots: readonly string[] = [],
): Promise<Inside | Obstacle> => {
  const args = [...new Set(suspects.map(({ kind, name }) => `${kind}:${name}`))].slice(
    0,
    MOST_EXAMINED,
  )
  const call = {
    script: LOOK,
    args: [...args, ...roots],
    timeoutMs: TIME_LIMIT_MS,
    maxBytes: MOST_BYTES,
    firstPollMs,
    signal,
  }
  const { stdout, code, agent } = await runOn(ssh, guest, call)
  if (stdout.endsWith(`\n${END}`)) {
    const inside = parseLook(stdout, at)
    return guest.kind === 'node' ? selectApplications(inside) : inside
  }
  if (code === null || code === 0 || code === BUSY) return 'no-answer'
  if (guest.kind !== 'qemu')
    return code === NOT_FOUND || code === UNSUITED ? 'cannot-run' : 'no-answer'
  if (agent && agent.is !== 'error') return OBSTACLE_OF[agent.is]
  if (agent?.isDisabled)
    return isFrozen(await askAgent(ssh, guest, 'fsfreeze-status', signal))
      ? 'frozen'
      : 'exec-disabled'
  const system = await findSystem(ssh, guest, signal)
  // An agent that was restarted during the look has lost its result.
  return agent && system === 'cannot-run' && !isWithoutShell(agent) ? 'no-answer' : system
}
