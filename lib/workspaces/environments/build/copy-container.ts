/**
 * Clones a prepared template, or the clean state of another environment, that was built from the same
 * settings. That takes seconds, where a build takes minutes.
 */
import type { Proxmox } from '../../../cluster/proxmox/client.ts'
import type { NewContainer } from '../../../cluster/proxmox/container.ts'
import type { Clone } from '../../../cluster/proxmox/guests.ts'
import type { Write, WriteOptions } from '../../../cluster/proxmox/types.ts'
import type { ResolvedEnvironment } from '../files/schema.ts'
import { secretsOf } from '../files/secret-references.ts'
import { hasClosedPorts } from '../services/closed-ports.ts'
import { featuresOfRoot } from './container-settings.ts'
import { CLEAN_STATE, findContainer } from './find-container.ts'
import type { BuildServices } from './services.ts'
import type { Environment } from './store.ts'

/** What is cloned. */
export type CloneSource = {
  name: string
  vmid: number
  node: string
  storage: string
  isTemplate: boolean
  /** The clone shares the disk of the template, and stores only its changes. */
  isLinked: boolean
}

/** Types of storages with linked clones of containers (pvesm(1)). */
const LINKING = ['lvmthin', 'zfspool', 'btrfs', 'rbd']

/** Changes with everything that a clone inherits. */
const contentOf = (settings: ResolvedEnvironment): string => {
  const { platform, network, access, provision, claude } = settings
  const container = [platform.template, platform.disk, platform.features, network.dns]
  const agent = claude && [claude.version, ...(claude.agent ? [claude.agent] : [])]
  return JSON.stringify([container, access, provision, agent])
}

/** Why each environment of these settings is built anew; undefined if it can be a clone. */
export const whyNotCloned = (settings: ResolvedEnvironment): string | undefined => {
  if (featuresOfRoot(settings).length > 0) return 'it has features that only root of a node can set'
  if (settings.helper_script)
    return 'community scripts make up passwords, which every clone would share'
  // Those of on_start and of Claude Code are filled in after the clean state.
  const secrets = secretsOf({ ...settings, on_start: [], claude: undefined })
  return secrets.length > 0 ? 'its build uses secrets, which would stay in every clone' : undefined
}

/** A build that is repeated takes its snapshot anew, after the scripts of `on_start` have run. */
const hasSnapshotWithoutSecrets = ({ hasSnapshot, settings }: Environment): boolean =>
  hasSnapshot && secretsOf({ ...settings, claude: undefined }).length === 0

/** Prefers templates. Undefined if there is none. */
export const findSource = async (
  services: BuildServices,
  settings: ResolvedEnvironment,
): Promise<CloneSource | undefined> => {
  if (whyNotCloned(settings)) return undefined
  const content = contentOf(settings)
  const alike = services.store
    .list()
    .filter(
      (e) =>
        e.readyAt !== undefined &&
        (e.isTemplate || hasSnapshotWithoutSecrets(e)) &&
        // A clone inherits the rules of its source, and replaces them only if it has its own.
        (hasClosedPorts(settings) || !hasClosedPorts(e.built ?? e.settings)) &&
        contentOf(e.settings) === content,
    )
    .sort((a, b) => Number(b.isTemplate) - Number(a.isTemplate))
  for (const environment of alike) {
    const source = await readSource(services, environment, settings).catch(() => undefined)
    if (source) return source
  }
  return undefined
}

const readSource = async (
  { proxmox }: BuildServices,
  environment: Environment,
  { platform }: ResolvedEnvironment,
): Promise<CloneSource | undefined> => {
  const { ref, config } = await findContainer({ proxmox }, environment)
  const { vmid, node } = ref
  // `disk`: it is being cloned.
  if (!['auto', node].includes(platform.node) || (config.lock ?? 'disk') !== 'disk')
    return undefined
  const [storage = ''] = (config.all.rootfs ?? '').split(':')
  const source = { name: environment.name, vmid, node, storage, isTemplate: config.template }
  if (config.template) {
    const { type } = await proxmox.nodes.storageStatus(node, storage)
    return {
      ...source,
      isLinked: LINKING.includes(type) && ['auto', storage].includes(platform.storage),
    }
  }
  const snapshots = await proxmox.guests.snapshots(ref)
  return snapshots.some((s) => s.name === CLEAN_STATE) ? { ...source, isLinked: false } : undefined
}

/** Proxmox refuses `storage` for a linked clone (recorded on 9.2.11). */
export const cloneOf = (
  { isTemplate, isLinked }: CloneSource,
  { vmid, hostname, description, pool, storage }: NewContainer,
): Clone => ({
  ...{ newid: vmid, name: hostname, description, pool },
  ...(!isLinked && { storage, full: true }),
  ...(!isTemplate && { snapname: CLEAN_STATE }),
})

export const copyContainer = (
  { guests }: Pick<Proxmox, 'guests'>,
  source: CloneSource,
  container: NewContainer,
  options: WriteOptions,
): Promise<Write> =>
  guests.clone(
    { node: source.node, kind: 'lxc', vmid: source.vmid },
    cloneOf(source, container),
    options,
  )
