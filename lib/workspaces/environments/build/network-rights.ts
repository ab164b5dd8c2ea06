/** Checks that the token for environments may use the SDN network that a file names. */
import { AppError } from '../../../base/errors.ts'
import type { Proxmox } from '../../../cluster/proxmox/client.ts'
import { grantRole } from '../../../cluster/proxmox/grants.ts'
import { holds } from '../../../cluster/proxmox/rights.ts'
import type { ResolvedEnvironment } from '../files/schema.ts'

type Vnet = { vnet: string; zone?: string }

/**
 * The set-up grants only the zone of plain bridges. A VNet needs `SDN.Use` in its own zone, with a VLAN
 * on that (pve-guest-common, `check_vnet_access`). Throws `forbidden` with the command that grants it.
 */
export const requireNetworkRights = async (
  proxmox: Pick<Proxmox, 'get' | 'permissions' | 'tokenId'>,
  { bridge, vlan }: ResolvedEnvironment['network'],
): Promise<void> => {
  if (/^vmbr\d+$/.test(bridge)) return
  // Nodes without SDN lack this list. Proxmox checks the right again at the creation.
  const vnets = await proxmox.get<Vnet[]>('/cluster/sdn/vnets').catch((): Vnet[] => [])
  const zone = vnets.find(({ vnet }) => vnet === bridge)?.zone
  if (!zone || !/^\w+$/.test(zone)) return
  const path = `/sdn/zones/${zone}/${bridge}${vlan ? `/${vlan}` : ''}`
  if (holds(await proxmox.permissions('environments'), path, 'SDN.Use')) return
  const grant = grantRole({
    path,
    role: { name: 'PVESDNUser' },
    id: proxmox.tokenId('environments'),
  })
  throw new AppError(
    'forbidden',
    `The API token for environments lacks SDN.Use on ${path}, so it cannot use the network ${bridge}.`,
    { next: `On a node, as root: ${grant.join('; ')}` },
  )
}
