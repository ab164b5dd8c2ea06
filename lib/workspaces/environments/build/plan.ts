/** Tells what a build would do, without doing it. */

import { AppError } from '../../../base/errors.ts'
import { clean } from '../../../base/log.ts'
import type { Proxmox } from '../../../cluster/proxmox/client.ts'
import { containerParams, type NewContainer } from '../../../cluster/proxmox/container.ts'
import { grantRole } from '../../../cluster/proxmox/grants.ts'
import { holds } from '../../../cluster/proxmox/rights.ts'
import type { ResolvedEnvironment } from '../files/schema.ts'
import {
  changesAfterCreation,
  containerOf,
  featureList,
  featuresOfRoot,
} from './container-settings.ts'
import { cloneOf, findSource } from './copy-container.ts'
import { CLEAN_STATE } from './find-container.ts'
import { findPlacement, type Placement } from './placement.ts'
import { provisionSteps, scriptsAtStart } from './provision-scripts.ts'
import type { BuildServices } from './services.ts'

/** What a build would do. Every text is safe to show. */
export type BuildPlan = {
  placement: Placement
  /** The calls of Proxmox and the commands on nodes, in their order. */
  calls: string[]
  /** What runs in the container. */
  scripts: string[]
  /** Settings that only root of a node can set: `keyctl=1`. */
  needsRoot: string[]
}

type Vnet = { vnet: string; zone?: string }

/**
 * The set-up grants only the zone of plain bridges. A VNet needs `SDN.Use` in its own zone, with a VLAN
 * on that (pve-guest-common, `check_vnet_access`). Throws `forbidden` with the command that grants it.
 */
const requireNetworkRights = async (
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

/**
 * Chooses where it is made, next to something to clone if `canClone`. Throws `conflict` if no node
 * fits, or its VMID or address is taken; `forbidden` for a network that the token may not use.
 */
export const placeBuild = async (
  services: BuildServices,
  settings: ResolvedEnvironment,
  canClone = true,
): Promise<Placement> => {
  await requireUnused(services, settings)
  await requireNetworkRights(services.proxmox, settings.network)
  const source = canClone ? await findSource(services, settings) : undefined
  if (!source) return findPlacement(services.proxmox, settings)
  const { node, storage, isLinked } = source
  const platform = { ...settings.platform, node, ...(isLinked && { storage }) }
  return findPlacement(services.proxmox, { ...settings, platform }).then(
    (placement) => ({ ...placement, source, download: undefined }),
    () => findPlacement(services.proxmox, settings),
  )
}

const requireUnused = async (
  { proxmox, store }: BuildServices,
  { name, platform: { vmid }, network }: ResolvedEnvironment,
): Promise<void> => {
  const [address] = network.ipv4.split('/')
  const other = store.list().find((e) => e.name !== name && e.address === address)
  const node = (await proxmox.cluster.status()).nodes.find(({ ip }) => ip === address)
  const owner = node ? `node ${clean(node.name)}` : other && `environment ${other.name}`
  if (owner)
    throw new AppError('conflict', `The ${owner} has the address ${address}.`, {
      next: 'Change network: ipv4 in the file.',
    })
  if (vmid === undefined || store.named(name)?.vmid === vmid) return
  if ((await proxmox.cluster.resources()).guests.some((guest) => guest.vmid === vmid))
    throw new AppError('conflict', `There is a guest ${vmid} already.`, {
      next: 'Change platform: vmid in the file, or remove it to get a free one.',
    })
}

/** Throws like `placeBuild`. */
export const planBuild = async (
  services: BuildServices,
  settings: ResolvedEnvironment,
  { isTemplate = false } = {},
): Promise<BuildPlan> => {
  const { proxmox } = services
  const placement = await placeBuild(services, settings)
  const vmid = settings.platform.vmid ?? (await proxmox.cluster.nextid())
  const { node, download } = placement
  const container = containerOf({ id: 'ID', vmid, settings, placement, keys: ['KEY'] })
  const at = `/nodes/${node}/lxc/${vmid}`
  const root = featuresOfRoot(settings)
  return {
    placement,
    calls: [
      ...(download
        ? [`POST /nodes/${node}/aplinfo storage=${download.storage} template=${download.file}`]
        : []),
      creationCall(placement, container),
      `PUT ${at}/config ${describe(changesAfterCreation(settings, placement))}`,
      ...(root.length > 0
        ? [`ssh ${node} pct set ${vmid} --features ${featureList(settings)}`]
        : []),
      `POST ${at}/status/start`,
      ...(isTemplate
        ? [`POST ${at}/status/shutdown forceStop=1`, `POST ${at}/template`]
        : [`POST ${at}/snapshot snapname=${CLEAN_STATE}`]),
    ],
    scripts: [...provisionSteps(settings), ...scriptsAtStart(settings)].map((s) => s.title),
    needsRoot: root.map((feature) => `${feature}=1`),
  }
}

const creationCall = ({ node, source }: Placement, container: NewContainer): string => {
  if (!source) return `POST /nodes/${node}/lxc ${describe(containerParams(container))}`
  const { name: hostname, ...clone } = cloneOf(source, container)
  return `POST /nodes/${node}/lxc/${source.vmid}/clone ${describe({ hostname, ...clone })}`
}

const describe = (params: object): string =>
  Object.entries(params)
    .flatMap(([key, value]) => {
      if (value === undefined) return []
      const text = String(typeof value === 'boolean' ? Number(value) : value).replaceAll('\n', ' ')
      return [`${key}=${text.includes(' ') ? JSON.stringify(text) : text}`]
    })
    .join(' ')
