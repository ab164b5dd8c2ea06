/** Lists the containers of the configured hosts with the script and the reader of a look into a guest. */
import { minutes, seconds } from '../../base/clock.ts'
import { AppError, messageOf } from '../../base/errors.ts'
import { parseContainerPart } from '../inside/parse.ts'
import { CONTAINERS, PARTS } from '../inside/script.ts'
import type { GuestContainer } from '../inside/types.ts'
import { probeCommand, runProbe, type SshAccess } from './command.ts'
import type { createProbeResults } from './results.ts'
import type { Probe } from './scheduler.ts'

/** All containers by host. A host that did not answer is absent. */
export type HostContainers = Record<string, GuestContainer[]>

type Options = {
  ssh: SshAccess
  hosts: readonly string[]
  store: ReturnType<typeof createProbeResults>['store']
}

/** Doctor and the list of probes have shown this name since the first release. */
export const CONTAINER_PROBE = 'unhealthyContainers'
const EVERY_MS = minutes(1)

/** SSH ends a program that hangs, so the script needs no limit of its own. */
export const hostContainers = probeCommand<GuestContainer[]>({
  program: 'docker ps',
  script: `${PARTS}\n${CONTAINERS}
limit=; command -v docker >/dev/null || engine=podman
part containers`,
  parse: parseContainerPart,
})

export const containerProbe = ({ ssh, hosts, store }: Options): Probe => {
  const readHost = async (host: string): Promise<[string, GuestContainer[]]> => [
    host,
    hostContainers.parse(await runProbe(ssh, host, hostContainers.script, seconds(15))),
  ]
  return {
    name: CONTAINER_PROBE,
    every: EVERY_MS,
    needsApi: false,
    async read() {
      const answers = await Promise.allSettled(hosts.map(readHost))
      const read = answers.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []))
      await store('hostContainers', '', EVERY_MS, Promise.resolve(Object.fromEntries(read)))
      const failed = answers.find((one) => one.status === 'rejected')
      // After a time-out, the scheduler would ask the other hosts less often too.
      if (failed) throw new AppError('failed', messageOf(failed.reason))
    },
  }
}
