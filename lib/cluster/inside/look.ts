/** Takes one look into a guest, or finds out what stands in the way. */
import { seconds } from '../../base/clock.ts'
import type { GuestRef } from '../../proxmox/guests.ts'
import type { ExecResult } from '../../ssh/exec.ts'
import type { Ssh } from '../../ssh/ssh.ts'
import { END } from '../probes/command.ts'
import { askAgent } from './agent.ts'
import type { Obstacle } from './obstacles.ts'
import { parseLook } from './parse.ts'
import { runInside } from './run.ts'
import { BUSY, LOOK, UNSUITED } from './script.ts'
import type { Inside, Owner } from './types.ts'

const TIME_LIMIT_MS = seconds(25)
/** Each costs a few calls of systemd or Docker, within the time limit of the look. */
const MOST_EXAMINED = 6
/** lxc-attach ends like a shell if it cannot find the program. */
const NOT_FOUND = 127

/** The words of `qm` (qemu-server, QemuServer/Agent.pm), and of the agent behind "Agent error". */
const obstacleIn = ({ stderr }: ExecResult): Obstacle | undefined => {
  if (/No QEMU guest agent/i.test(stderr)) return 'no-agent'
  if (/guest agent is not running/i.test(stderr)) return 'agent-silent'
  // While a snapshot freezes the file systems, the agent calls nearly all its commands disabled.
  if (/frozen|got timeout/.test(stderr)) return 'no-answer'
  return /guest-exec.* disabled/.test(stderr) ? 'exec-disabled' : undefined
}

/** `at`: the time of the look (ms). Throws like `Ssh.exec`. */
export const lookInto = async (
  ssh: Pick<Ssh, 'exec'>,
  guest: GuestRef,
  at: number,
  signal: AbortSignal,
  suspects: readonly Owner[] = [],
): Promise<Inside | Obstacle> => {
  const args = [...new Set(suspects.map(({ kind, name }) => `${kind}:${name}`))].slice(
    0,
    MOST_EXAMINED,
  )
  const ran = await runInside(ssh, guest, { script: LOOK, args, timeoutMs: TIME_LIMIT_MS, signal })
  if (ran.stdout.endsWith(`\n${END}`)) return parseLook(ran.stdout, at)
  if (ran.code === null || ran.code === 0 || ran.code === BUSY) return 'no-answer'
  if (guest.kind === 'lxc')
    return ran.code === NOT_FOUND || ran.code === UNSUITED ? 'cannot-run' : 'no-answer'
  const obstacle = obstacleIn(ran)
  if (obstacle) return obstacle
  const system = await askAgent(ssh, guest, 'get-osinfo', signal)
  if (system === undefined) return 'no-answer'
  if (/mswindows/.test(system)) return 'windows'
  return /bsd/i.test(system) ? 'bsd' : 'cannot-run'
}
