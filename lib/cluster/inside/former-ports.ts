/** Remembers the ports of each service, also across a restart of its guest. */
import type { Vmid } from '../../proxmox/types.ts'
import type { Inside, Owner } from './types.ts'

/** Ports from here on are chosen anew at each start. */
const EPHEMERAL_FROM = 32_768
const MOST_SERVICES = 200

const listPorts = ({ ports }: Inside, { name }: Owner): number[] =>
  ports
    .filter(
      ({ owner, protocol, port }) =>
        owner?.name === name && protocol === 'tcp' && port < EPHEMERAL_FROM,
    )
    .map(({ port }) => port)

export const createPortMemory = () => {
  const known = new Map<Vmid, Map<string, number[]>>()
  return {
    /** Sets `closedPorts` of the examined services, and learns the ports of the others. */
    compare(vmid: Vmid, inside: Inside): void {
      const former = known.get(vmid) ?? new Map<string, number[]>()
      const examined = inside.examined?.services ?? []
      for (const service of examined) {
        const [was, is] = [former.get(service.name) ?? [], listPorts(inside, service)]
        // The usual cure for a taken port is another port.
        service.closedPorts =
          is.length >= was.length ? [] : was.filter((port) => !is.includes(port))
      }
      for (const { owner } of inside.ports)
        if (owner && !examined.some(({ name }) => name === owner.name))
          former.set(owner.name, listPorts(inside, owner))
      known.set(vmid, new Map([...former].slice(-MOST_SERVICES)))
    },
    forget: (vmid: Vmid): void => void known.delete(vmid),
  }
}
