/**
 * Pins the host key of a container. The container chooses its address and its key files, and could name
 * those of a node, where the same SSH key logs in as root. Its MAC address is chosen by Proxmox.
 */

import type { SshHost } from '../../../base/config/connections.ts'
import { AppError } from '../../../base/errors.ts'
import type { GuestConfig } from '../../../cluster/proxmox/guest-decode.ts'
import type { GuestRef } from '../../../cluster/proxmox/guests.ts'
import { createHostKeys, type HostKey } from '../../../cluster/ssh/host-keys.ts'
import { createSsh, type Ssh, type SshOptions } from '../../../cluster/ssh/ssh.ts'
import type { BuildServices } from './services.ts'

type Options = Omit<SshOptions, 'hosts'> & {
  proxmox: BuildServices['proxmox']
  shell: Pick<Ssh, 'host' | 'accept'>
}
/** `by`: where the key comes from, in words. */
type Candidate = { key: HostKey; by: string; signal: AbortSignal }

/** Throws `untrusted` if the machine with this key is not the container, and as SSH does. */
export type PinHostKey = (host: string, ref: GuestRef, candidate: Candidate) => Promise<void>

export const createPinHostKey =
  ({ proxmox, shell, ...ssh }: Options): PinHostKey =>
  async (name, ref, candidate) => {
    const host = shell.host(name)
    const { card, mac } = firstCardOf(await proxmox.guests.config(ref))
    const shown = await readOnTrial(ssh, host, `/sys/class/net/${card}/address`, candidate)
    if (shown.trim() !== mac)
      throw new AppError(
        'untrusted',
        `Another machine answers at ${host.address}, the address of container ${ref.vmid}.`,
        { next: 'Give the container a free address: network: ipv4 in the file.' },
      )
    shell.accept(name, candidate.key, candidate.by)
  }

const firstCardOf = ({ all }: GuestConfig) => {
  const [, text = ''] = Object.entries(all).find(([key]) => /^net\d+$/.test(key)) ?? []
  return {
    card: /(?:^|,)name=([\w.-]+)/.exec(text)?.[1] ?? 'eth0',
    mac: /(?:^|,)hwaddr=([\w:]+)/.exec(text)?.[1]?.toLowerCase(),
  }
}

/** With a name and a connection of its own, so that nothing else trusts the key meanwhile. */
const readOnTrial = async (
  options: Omit<SshOptions, 'hosts'>,
  host: SshHost,
  path: string,
  { key, by, signal }: Candidate,
): Promise<string> => {
  const name = `${host.name}-unproven`
  const trial = createSsh({ ...options, hosts: () => [{ ...host, name }] })
  try {
    trial.accept(name, key, by)
    return (await trial.exec(name, ['cat', path], { signal, timeoutMs: 10_000 })).stdout
  } finally {
    trial.closeAll()
    createHostKeys(options).forget(name)
  }
}
