/** Compares the recorded ports with the rules that are loaded, because a restore, a rollback or a flush can take those away. */
import { AppError, toAppError } from '../../../base/errors.ts'
import { hasEnded, runOn } from '../../../cluster/machine.ts'
import type { ClosedPorts } from '../files/schema.ts'
import { buildPortReading, findPortsToClose, hasClosedPorts } from '../services/closed-ports.ts'
import { findContainer } from './find-container.ts'
import { type BuildServices, hostNameOf } from './services.ts'
import type { Environment } from './store.ts'

/** Both count failed readings, of which there is one a minute. Ports that count as open are closed anew, which is a job. */
const [DISTRUST_AFTER, DISTRUST_EVERY] = [10, 360]

/** A restored container may have another address or host key, so its node is the second way in. */
const readPorts = async (
  services: BuildServices,
  environment: Environment,
  ports: ClosedPorts,
): Promise<string> => {
  const call = buildPortReading(ports)
  const { script, args, timeoutMs } = call
  const direct = await services.shell
    .exec(hostNameOf(environment), ['sh', '-c', script, 'sh', ...args], { timeoutMs })
    .catch(() => undefined)
  if (direct && hasEnded(direct.stdout)) return direct.stdout
  const { ref } = await findContainer(services, environment)
  const { stdout } = await runOn(services.nodes, ref, call)
  if (hasEnded(stdout)) return stdout
  throw new AppError('failed', 'The container gives no answer about its nftables rules.')
}

/**
 * The result empties the record unless the loaded rules are those of Jarvis, fills an empty one if they are, and throws if
 * it cannot read them. A job may change the rules during a reading, so `findEndedJob` gives the id of the newest job, or
 * undefined while one is open.
 */
export const createPortMeasure = (
  services: BuildServices,
  findEndedJob: (environment: Environment) => number | undefined,
): ((environment: Environment) => Promise<void>) => {
  const { store } = services
  /** The readings that have failed in a row, by id. */
  const failures = new Map<string, number>()

  const countFailure = ({ id }: Environment, thrown: unknown): void => {
    const count = (failures.get(id) ?? 0) + 1
    failures.set(id, count)
    if (count % DISTRUST_EVERY !== DISTRUST_AFTER) return
    store.change(id, { whyPortsUnread: toAppError(thrown).message })
    store.setClosedPorts(id, {})
  }

  return async (environment) => {
    const { id, settings, whyPortsUnread } = environment
    const job = findEndedJob(environment)
    if (job === undefined) return
    const isRecorded = hasClosedPorts(settings)
    const ports = (isRecorded ? settings.closed_ports : findPortsToClose(settings.services)) ?? {}
    const output = await readPorts(services, environment, ports).catch((thrown) => {
      if (findEndedJob(environment) === job) countFailure(environment, thrown)
      throw thrown
    })
    if (findEndedJob(environment) !== job) return
    failures.delete(id)
    if (whyPortsUnread !== undefined) store.change(id, { whyPortsUnread: undefined })
    if (output.split('\n').includes('open')) store.setClosedPorts(id, {})
    else if (!isRecorded) store.setClosedPorts(id, ports)
  }
}
