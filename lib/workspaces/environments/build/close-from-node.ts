/** Closes the ports of a container from its node, so that the rules hold from the first second of its next boot. */
import { AppError } from '../../../base/errors.ts'
import { harmless } from '../../../base/sanitize.ts'
import { hasEnded, nodeMachine, runOn } from '../../../cluster/machine.ts'
import type { StepContext } from '../../../jobs/types.ts'
import { buildNodeClosing } from '../services/closed-ports.ts'
import { findContainer } from './find-container.ts'
import type { BuildServices } from './services.ts'
import type { BuildInput } from './steps.ts'

/** Throws `failed` with the reason of the node, and otherwise like `runOn`. */
export const closeFromNode = async (
  services: BuildServices,
  { input: { id, settings }, signal }: StepContext<BuildInput>,
): Promise<void> => {
  const { ref } = await findContainer(services, services.store.find(id))
  const call = { ...buildNodeClosing(ref.vmid, settings.closed_ports ?? {}), signal }
  const { stdout, stderr } = await runOn(services.nodes, nodeMachine(ref.node), call)
  if (!hasEnded(stdout)) {
    const reason = harmless(stderr) || 'The script has not come to its end.'
    throw new AppError('failed', `${ref.node}: ${reason}`)
  }
  services.store.setClosedPorts(id, settings.closed_ports)
}
