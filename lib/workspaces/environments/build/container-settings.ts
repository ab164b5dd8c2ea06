/** Translates the settings of an environment into a container of Proxmox. */
import type { NewContainer } from '../../../cluster/proxmox/container.ts'
import type { ResolvedEnvironment } from '../files/schema.ts'
import { OWN_TAG, ownLine } from './ownership.ts'
import type { Placement } from './placement.ts'

type Wanted = {
  id: string
  vmid: number
  settings: ResolvedEnvironment
  placement: Placement
  /** Public keys in the format of `authorized_keys`. */
  keys: string[]
}

export const containerOf = ({ id, vmid, settings, placement, keys }: Wanted): NewContainer => {
  const { name, description, platform, network } = settings
  return {
    vmid,
    template: placement.template,
    hostname: name,
    storage: placement.storage,
    diskGiB: platform.disk,
    cores: platform.cores,
    memoryMiB: platform.memory,
    swapMiB: platform.swap,
    networks: [networkOf(network)],
    nameserver: network.dns.length > 0 ? network.dns.join(' ') : undefined,
    sshKeys: keys,
    nesting: platform.features.includes('nesting'),
    pool: placement.pool,
    // No tags: Proxmox refuses them here to a token whose rights lie on a pool (recorded on 9.2.11).
    description: [ownLine(name, id), description].filter(Boolean).join('\n'),
    onboot: platform.onboot,
  }
}

/** What is set after the creation. A clone keeps the address and size of its source (recorded). */
export const changesAfterCreation = (
  { platform, network }: ResolvedEnvironment,
  { source }: Placement,
) => {
  const { cores, memory, swap, onboot } = platform
  const tags = [...new Set([OWN_TAG, ...platform.tags])].join(';')
  return { tags, ...(source && { net0: networkOf(network), cores, memory, swap, onboot }) }
}

/** The property string of its network card. */
const networkOf = (network: ResolvedEnvironment['network']): string => {
  const { bridge, vlan, ipv4, ipv6, gateway } = network
  const options: Record<string, string | number | undefined> = {
    name: 'eth0',
    bridge,
    ip: ipv4 === 'none' ? undefined : ipv4,
    gw: gateway,
    ip6: ipv6 === 'none' ? undefined : ipv6,
    tag: vlan,
    type: 'veth',
  }
  return Object.entries(options)
    .flatMap(([key, value]) => (value === undefined ? [] : [`${key}=${value}`]))
    .join(',')
}

/** Proxmox lets only root@pam set these, so they need a command on the node. */
export const featuresOfRoot = ({ platform }: Pick<ResolvedEnvironment, 'platform'>): string[] =>
  platform.features.filter((feature) => feature !== 'nesting')

/** `nesting=1,keyctl=1` */
export const featureList = ({ platform }: Pick<ResolvedEnvironment, 'platform'>): string =>
  platform.features.map((feature) => `${feature}=1`).join(',')
