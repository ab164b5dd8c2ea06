/** Finds containers that fail their health check. Docker restarts those that end, but never these. */
import { minutes, seconds } from '../../base/clock.ts'
import { AppError, messageOf } from '../../base/errors.ts'
import { matches, probeCommand, runOnNode, type SshAccess } from './command.ts'
import type { createProbeResults } from './results.ts'
import type { Probe } from './scheduler.ts'

/** Names of containers by host. A host that did not answer is absent. */
export type UnhealthyContainers = Record<string, string[]>

type Options = {
  ssh: SshAccess
  hosts: readonly string[]
  store: ReturnType<typeof createProbeResults>['store']
}

const NAME = 'unhealthyContainers'
const EVERY_MS = minutes(1)
const LIST = "ps --filter health=unhealthy --format '{{.Names}}'"

export const unhealthyContainers = probeCommand<string[]>({
  program: 'docker ps',
  script: `docker ${LIST} || podman ${LIST}`,
  lines: /^[a-zA-Z0-9][\w.,/-]*$/,
  parse: (output) => matches(output, /^([a-zA-Z0-9][\w.-]{0,127})(?:,|$)/gm),
})

export const containerProbe = ({ ssh, hosts, store }: Options): Probe => {
  const { script, parse } = unhealthyContainers
  const readHost = async (host: string) =>
    [host, parse(await runOnNode(ssh, host, script, seconds(15)))] as const
  return {
    name: NAME,
    every: EVERY_MS,
    needsApi: false,
    async read() {
      const answers = await Promise.allSettled(hosts.map(readHost))
      const read = answers.flatMap((a) => (a.status === 'fulfilled' ? [a.value] : []))
      await store(NAME, '', EVERY_MS, Promise.resolve(Object.fromEntries(read)))
      const failed = answers.find((a) => a.status === 'rejected')
      // Never a time-out, after which the scheduler would ask the other hosts less often too.
      if (failed) throw new AppError('failed', messageOf(failed.reason))
    },
  }
}
