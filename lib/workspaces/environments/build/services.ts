/** What the steps of a build work with. */

import type { Clock } from '../../../base/clock.ts'
import type { Proxmox } from '../../../cluster/proxmox/client.ts'
import type { Slots } from '../../../cluster/ssh/concurrency.ts'
import type { Ssh } from '../../../cluster/ssh/ssh.ts'
import type { JobServices } from '../../../jobs/backups/services.ts'
import type { PinHostKey } from './pin-host-key.ts'
import type { EnvironmentStore } from './store.ts'

export type BuildServices = {
  proxmox: Pick<
    Proxmox,
    'get' | 'cluster' | 'guests' | 'nodes' | 'permissions' | 'tasks' | 'tokenId'
  >
  /** Logs in to environments as root; the names of its hosts are those of `hostNameOf`. */
  shell: Pick<Ssh, 'exec' | 'readHostKey'>
  pinHostKey: PinHostKey
  /** Commands on the nodes; undefined without an SSH key for them. */
  nodes?: Pick<Ssh, 'exec' | 'host'> | undefined
  /** The public keys that may log in, in the format of `authorized_keys`. */
  publicKeys(): Promise<string[]>
  /** Where containers reach Jarvis. */
  ownAddress(): string
  /** A secret by its name in the store, such as `github-token`. */
  readSecret(name: string, usedBy: string): string | undefined
  store: EnvironmentStore
  /** A reset saves the container with these, as every rollback does. */
  backups: JobServices
  /** Tells the cluster snapshot what was just proven; the lists of Proxmox lag 10 s behind. */
  reportStatus?: ((state: { vmid: number; status: string }) => void) | undefined
  /** One request for a container at a time: until it is accepted, all hear the same free VMID. */
  creations: Slots
  /** Records where its container is about to be made, and forgets an earlier one. */
  reserve(id: string, place: { vmid: number; node: string }): void
  /** Removes all that Jarvis knows of an environment. */
  forget(id: string): void
  clock: Clock
}

/** The name of an environment as SSH host. A new container has a new id, and so needs a new host key. */
export const hostNameOf = ({ name, id }: { name: string; id: string }): string =>
  `${name}-${id.slice(0, 8)}`
