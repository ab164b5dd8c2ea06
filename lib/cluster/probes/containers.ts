/** Finds containers that fail their health check, which Docker never restarts, and restart loops. */
import { minutes, seconds } from '../../base/clock.ts'
import { AppError, messageOf } from '../../base/errors.ts'
import { parseContainerPart } from '../inside/parse.ts'
import { CONTAINERS, PARTS } from '../inside/script.ts'
import type { GuestContainer } from '../inside/types.ts'
import { matches, type ProbeCommand, probeCommand, runOnNode, type SshAccess } from './command.ts'
import type { createProbeResults } from './results.ts'
import type { Probe } from './scheduler.ts'

/** Names of containers by host. A host that did not answer is absent. */
export type UnhealthyContainers = Record<string, string[]>

/** All containers by host. A host without Docker is absent too. */
export type HostContainers = Record<string, GuestContainer[]>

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

const allContainers = probeCommand<GuestContainer[]>({
  program: 'docker ps',
  script: `${PARTS}\n${CONTAINERS}\npart containers`,
  parse: parseContainerPart,
})

export const containerProbe = ({ ssh, hosts, store }: Options): Probe => {
  const readAll = async <T>(topic: string, asked: readonly string[], command: ProbeCommand<T>) => {
    const answers = await Promise.allSettled(
      asked.map(
        async (host) =>
          [host, command.parse(await runOnNode(ssh, host, command.script, seconds(15)))] as const,
      ),
    )
    const read = answers.flatMap((a) => (a.status === 'fulfilled' ? [a.value] : []))
    await store(topic, '', EVERY_MS, Promise.resolve(Object.fromEntries(read)))
    return {
      answered: read.map(([host]) => host),
      failed: answers.find((a) => a.status === 'rejected'),
    }
  }
  return {
    name: NAME,
    every: EVERY_MS,
    needsApi: false,
    async read() {
      const { answered, failed } = await readAll(NAME, hosts, unhealthyContainers)
      await readAll('hostContainers', answered, allContainers)
      // Never a time-out, after which the scheduler would ask the other hosts less often too.
      if (failed) throw new AppError('failed', messageOf(failed.reason))
    },
  }
}
