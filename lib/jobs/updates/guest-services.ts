/** The services of a guest, all of which share in a rollback of its disks. Pure. */
import type { Inside, ServiceOwner } from '../../cluster/inside/types.ts'
import type { Health } from '../judge/health.ts'

/** These units listen in many guests, and are no application of the owner's. */
const OF_THE_SYSTEM =
  /^(?:sshd?|dropbear|init|systemd-[\w-]+|docker|containerd|rpcbind|rpc-statd|postfix|exim4|cups)(?:[.@]|$)/

/** A unit counts as a service if it listens on a TCP port, as a database does. */
const selectUnits = (listeners: readonly (ServiceOwner | undefined)[]): string[] => {
  const units = listeners.flatMap((owner) => (owner?.kind === 'unit' ? owner.name : []))
  return [...new Set(units)].filter((name) => !OF_THE_SYSTEM.test(name))
}

/** Names the Docker containers and the units that served before an update. */
export const listServices = ({ containers, owners = {} }: Health): string[] => [
  ...containers,
  ...selectUnits(Object.values(owners)),
]

/** Names the Docker containers and the units that serve by this look. */
export const listServicesInside = ({ containers = [], ports }: Inside): string[] => [
  ...containers.filter(({ state }) => state === 'running').map(({ name }) => name),
  ...selectUnits(ports.filter(({ protocol }) => protocol === 'tcp').map(({ owner }) => owner)),
]
