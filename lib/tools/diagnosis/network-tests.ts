/** DNS, route, ping and TCP as seen from a host. Each runs in the sandbox and returns closed values. */
import { isIP } from 'node:net'
import { seconds } from '../../base/clock.ts'
import { AppError } from '../../base/errors.ts'
import { nameOf } from '../../base/sanitize.ts'
import { quote } from '../../cluster/ssh/command.ts'
import { sandboxError, sandboxed } from '../../cluster/ssh/sandbox.ts'
import type { Ssh } from '../../cluster/ssh/ssh.ts'
import type { AllowedStep } from '../../safety/commands/command-policy.ts'
import type { SandboxAccess } from '../../safety/commands/rule.ts'

/** A resolver tries each of two servers twice, for 5 s. */
const TIMEOUT_MS = seconds(22)
const PINGS = 4
/** Exit codes: of `timeout` when the time is over, and of a program that is missing. */
const TIMED_OUT = 124
const NOT_FOUND = 127

export type NetworkRoute = { device: string; via: string | undefined }
export type Ping = { sent: number; received: number; averageMs: number | undefined }
export type PortState = 'open' | 'closed' | 'silent'
export type NetworkTests = ReturnType<typeof createNetworkTests>

/** All tests throw `failed` if their program could not run, so that this never reads as a result. */
export const createNetworkTests = (ssh: Pick<Ssh, 'exec'>, host: string) => {
  const run = async (words: string[], access: SandboxAccess[] = ['network']) => {
    const args = words.map((value) => ({ value, written: quote(value), glob: false }))
    const steps: AllowedStep[] = [{ operator: '', args, redirects: [], access }]
    const result = await ssh.exec(host, sandboxed(steps), { timeoutMs: TIMEOUT_MS })
    if (result.lost || result.code === NOT_FOUND || sandboxError(steps, result))
      throw new AppError('failed', `${words[0]} could not run on ${nameOf(host)}.`, {
        next: 'To see what is missing: jarvis doctor',
      })
    return result
  }
  return {
    /** The first address of a name. */
    async resolve(name: string): Promise<string | undefined> {
      const { stdout } = await run(['getent', 'ahosts', name])
      return stdout.split(/\s/, 1).find(isIP)
    },
    gateway: async () => parseRoute((await run(['ip', 'route', 'show', 'default'])).stdout)?.via,
    route: async (address: string) =>
      parseRoute((await run(['ip', 'route', 'get', address])).stdout),
    async ping(address: string): Promise<Ping> {
      const words = ['ping', '-nq', `-c${PINGS}`, '-i0.2', '-W2', address]
      return parsePing((await run(words, ['network', 'net_raw'])).stdout)
    },
    /** Connects and sends nothing. */
    async connect(address: string, port: number): Promise<PortState> {
      const script = ': <"/dev/tcp/$0/$1"'
      const { code, stderr } = await run([
        'timeout',
        '3',
        'bash',
        '-c',
        script,
        address,
        String(port),
      ])
      if (code === 0) return 'open'
      return code !== TIMED_OUT && stderr.includes('Connection refused') ? 'closed' : 'silent'
    },
  }
}

const parseRoute = (output: string): NetworkRoute | undefined => {
  const device = /\bdev (\S+)/.exec(output)?.[1]
  const via = /\bvia (\S+)/.exec(output)?.slice(1).find(isIP)
  return device ? { device: nameOf(device, 16), via } : undefined
}

const parsePing = (output: string): Ping => {
  const average = /= [\d.]+\/([\d.]+)\//.exec(output)?.[1]
  return {
    sent: PINGS,
    received: Number(/\b(\d+) received/.exec(output)?.[1] ?? 0),
    averageMs: average ? Number(average) : undefined,
  }
}
