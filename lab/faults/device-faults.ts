/** A mount or a network card of a node fails, and guests depend on it. */
import { AppError } from '../../lib/base/errors.ts'
import { defaultsOf } from '../proxmox/endpoints/guests.ts'
import { hasFailedMount, SECOND_BRIDGE, SHARE } from '../world/node-devices.ts'
import type { Guest } from '../world/types.ts'
import type { FaultOptions, FaultSwitch, Finders } from './targets.ts'

export const deviceFaults = (
  { world, tasks }: FaultOptions,
  { node, guest, preferred }: Finders,
): Record<string, FaultSwitch> => {
  const containers = (): Guest[] => world.guests.filter(({ kind }) => kind === 'lxc')
  /** A task makes Jarvis read the configuration at once. A real one was set up long before its fault. */
  const configure = (container: Guest, change: (own: NonNullable<Guest['own']>) => void): void => {
    container.own ??= defaultsOf(container)
    change(container.own)
    const task = { node: container.node, id: String(container.vmid), authid: 'root@pam' }
    tasks().start({ ...task, type: 'vzmount', run: async () => {} })
  }
  const renameCard = (target: string, isRenamed: boolean): void => {
    const at = node(target)
    at.isCardRenamed = isRenamed
    const bridge = `bridge=${isRenamed ? SECOND_BRIDGE : 'vmbr0'}`
    for (const container of containers().filter((one) => one.node === at.name))
      configure(container, (own) => {
        own.net0 = String(own.net0).replace(/bridge=\w+/, bridge)
      })
  }

  return {
    'mount-failed': {
      title: 'A share in the fstab of a node fails to mount, and a container sees an empty folder.',
      targets: () =>
        containers()
          .map(({ vmid }) => String(vmid))
          .sort((a, b) => Number(b === '303') - Number(a === '303')),
      check(target) {
        if (guest(target).kind !== 'lxc')
          throw new AppError('invalid', `${target} is not a container.`)
      },
      on(target) {
        node(guest(target).node).share = {}
        configure(guest(target), (own) => {
          own.mp0 = `${SHARE.path}/photos,mp=/photos`
        })
      },
      off(target) {
        delete node(guest(target).node).share
        configure(guest(target), (own) => delete own.mp0)
      },
      holds: (target) =>
        world.nodes.some((n) => n.name === world.guest(target)?.node && hasFailedMount(n)),
    },
    'card-renamed': {
      title:
        'A network card gets a new name. Its bridge has no port, and its containers are cut off.',
      targets: () => preferred('pve'),
      check: node,
      on: (target) => renameCard(target, true),
      off: (target) => renameCard(target, false),
    },
  }
}
