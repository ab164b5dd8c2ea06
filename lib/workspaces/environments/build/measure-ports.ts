/** Compares the recorded ports with the rules that are loaded, because a restore, a rollback or a flush can take those away. */
import { hasEnded, runOn } from '../../../cluster/machine.ts'
import { buildPortReading } from '../services/closed-ports.ts'
import { findContainer } from './find-container.ts'
import { type BuildServices, hostNameOf } from './services.ts'
import type { Environment } from './store.ts'

/** A restored container may have another address or host key, so its node is the second way in. */
const readPorts = async (services: BuildServices, environment: Environment): Promise<string> => {
  const call = buildPortReading(environment.settings.closed_ports ?? {})
  const { script, args, timeoutMs } = call
  const direct = await services.shell
    .exec(hostNameOf(environment), ['sh', '-c', script, 'sh', ...args], { timeoutMs })
    .catch(() => undefined)
  if (direct && hasEnded(direct.stdout)) return direct.stdout
  const { ref } = await findContainer(services, environment)
  return (await runOn(services.nodes, ref, call)).stdout
}

/**
 * Takes each port that it finds open out of the record. A job may change the rules meanwhile, so `findEndedJob` gives
 * the id of the newest job, or undefined while one is open. Throws like `findContainer` and `runOn`.
 */
export const measurePorts = async (
  services: BuildServices,
  environment: Environment,
  findEndedJob: () => number | undefined,
): Promise<void> => {
  const job = findEndedJob()
  if (job === undefined) return
  const output = await readPorts(services, environment)
  if (!hasEnded(output) || findEndedJob() !== job) return
  const lines = output.split('\n')
  const recorded = Object.entries(environment.settings.closed_ports ?? {})
  const closed = recorded.filter(([port]) => !lines.includes(`open ${port}`))
  if (closed.length < recorded.length)
    services.store.setClosedPorts(environment.id, Object.fromEntries(closed))
}
