/** Chooses the node, the storage and the template of a new container, and checks that they fit. */
import { AppError } from '../../../base/errors.ts'
import { clean } from '../../../base/log.ts'
import { didYouMean } from '../../../base/suggest.ts'
import type { Proxmox } from '../../../cluster/proxmox/client.ts'
import { allowDownloads, DOWNLOAD_PRIVILEGE } from '../../../cluster/proxmox/grants.ts'
import type { Permissions, StorageRow } from '../../../cluster/proxmox/types.ts'
import type { ResolvedEnvironment } from '../files/schema.ts'
import type { CloneSource } from './copy-container.ts'
import { type Download, findOffer, newestOf } from './download-template.ts'

export type Placement = {
  node: string
  storage: string
  /** `local:vztmpl/debian-13-standard_13.1-1_amd64.tar.zst` */
  template: string
  /** Set if the node has to download the template first. */
  download?: Download | undefined
  /** Where the token may create containers; undefined: everywhere. */
  pool?: string | undefined
  /** An environment whose clean state is copied; undefined: it is made from the template. */
  source?: CloneSource | undefined
}

type Reader = Pick<Proxmox, 'get' | 'cluster' | 'nodes' | 'permissions' | 'tokenId'>

const GIB = 1024 ** 3
/** What a fresh Debian system needs; disks of containers grow as they are filled. */
const LEAST_FREE = 2 * GIB
/** The list of Proxmox gives no sizes. */
const ROOM_FOR_TEMPLATE = GIB

/**
 * Prefers a node that has the template to one that can download it.
 * Throws `conflict` if no node fits, with the reasons; `forbidden` without a token for environments.
 */
export const findPlacement = async (
  proxmox: Reader,
  settings: Pick<ResolvedEnvironment, 'platform'>,
): Promise<Placement> => {
  requireSupported(settings)
  const { platform } = settings
  const [{ nodes: members }, { nodes: figures }, rights] = await Promise.all([
    proxmox.cluster.status(),
    proxmox.cluster.resources(),
    proxmox.permissions('environments'),
  ])
  const free = (name: string) => {
    const { mem = 0, maxmem = 0 } = figures.find((n) => n.node === name) ?? {}
    return maxmem - mem
  }
  const names = members.map(({ name }) => name)
  const named = names.includes(platform.node)
    ? platform.node
    : names.find((name) => name.toLowerCase() === platform.node.toLowerCase())
  const wanted = members.filter((n) => platform.node === 'auto' || n.name === named)
  if (wanted.length === 0)
    throw doesNotFit([`there is no node ${platform.node}${didYouMean(platform.node, names)}`])
  const reasons: string[] = []
  const lacking: Fit[] = []
  for (const { name, online } of wanted.sort((a, b) => free(b.name) - free(a.name))) {
    const fit = online ? await tryNode(proxmox, name, platform, rights) : 'it is offline'
    if (typeof fit === 'string') reasons.push(`${clean(name)}: ${fit}`)
    else if (fit.template)
      return { node: name, storage: fit.storage, template: fit.template, pool: poolIn(rights) }
    else lacking.push(fit)
  }
  let next: string | undefined
  for (const fit of lacking) {
    const { node, storage } = fit
    const download = await tryDownload(proxmox, fit, platform.template, rights)
    if ('file' in download) {
      const template = `${download.storage}:vztmpl/${download.file}`
      return { node, storage, template, download, pool: poolIn(rights) }
    }
    reasons.push(`${clean(node)}: no template ${platform.template}, and ${download.reason}`)
    next ??= download.next
  }
  throw doesNotFit(reasons, next)
}

const requireSupported = ({ platform }: Pick<ResolvedEnvironment, 'platform'>): void => {
  if (!platform.unprivileged)
    throw new AppError('conflict', 'Jarvis makes only unprivileged containers.', {
      next: 'Remove platform: unprivileged from the file, or make the container in Proxmox and adopt it.',
    })
}

const doesNotFit = (reasons: string[], next = 'Change platform: in its file, or make room.') =>
  new AppError(
    'conflict',
    `No node can hold this environment: ${reasons.join('; ')}.`.replace(/\?\.$/, '?'),
    {
      next,
      details: { rule: 'capacity' },
    },
  )

type Platform = ResolvedEnvironment['platform']

/** A node with room for the disk. `holders`: its storages for templates that the token can read. */
type Fit = { node: string; storage: string; template: string | undefined; holders: StorageRow[] }

/** A text says why the node does not fit. */
const tryNode = async (
  { nodes }: Reader,
  node: string,
  platform: Platform,
  rights: Permissions,
): Promise<Fit | string> => {
  const storages = (await nodes.storages(node)).filter((s) => s.active && s.enabled)
  const storage = storages
    .filter((s) => s.content.includes('rootdir'))
    .filter((s) => platform.storage === 'auto' || s.storage === platform.storage)
    .filter((s) => isAllowed(rights, `/storage/${s.storage}`, 'Datastore.AllocateSpace'))
    .sort((a, b) => (b.avail ?? 0) - (a.avail ?? 0))[0]
  const named = platform.storage === 'auto' ? 'storage' : `storage ${platform.storage}`
  if (!storage) return `no ${named} for containers that Jarvis may use`
  if ((storage.avail ?? 0) < LEAST_FREE) return `${clean(storage.storage)} is full`
  const holders = storages
    .filter((s) => s.content.includes('vztmpl'))
    .filter((s) =>
      ['Datastore.Audit', 'Datastore.AllocateSpace'].some((right) =>
        isAllowed(rights, `/storage/${s.storage}`, right),
      ),
    )
  const lists = await Promise.all(holders.map((s) => nodes.templates(node, s.storage)))
  const volids = lists.flat().map(({ volid }) => volid)
  return { node, storage: storage.storage, template: newestOf(volids, platform.template), holders }
}

const tryDownload = async (
  proxmox: Reader,
  { node, holders }: Fit,
  start: string,
  rights: Permissions,
): Promise<Download | { reason: string; next: string }> => {
  const file = await findOffer(proxmox, node, start)
  if (!file)
    return {
      reason: 'Proxmox offers none',
      next: 'Check platform: template in its file against this list on a node: pveam update && pveam available --section system',
    }
  const roomy = holders
    .filter((s) => (s.avail ?? 0) >= ROOM_FOR_TEMPLATE)
    .sort((a, b) => (b.avail ?? 0) - (a.avail ?? 0))
    .map(({ storage }) => storage)
  const storage = roomy.find((name) => isAllowed(rights, `/storage/${name}`, DOWNLOAD_PRIVILEGE))
  if (storage) return { storage, file }
  if (!roomy[0])
    return {
      reason: 'no storage for templates that Jarvis can read has 1 GiB free',
      next: 'Make room. For a storage that is new: jarvis setup --add environments',
    }
  return {
    reason: 'Jarvis may not download it',
    next: `On that node, as root: pveam download ${clean(roomy[0])} ${file}. ${allowDownloads(proxmox.tokenId('environments'), roomy[0])}`,
  }
}

/** Rights on a path reach below it if they propagate. */
export const isAllowed = (rights: Permissions, path: string, privilege: string): boolean => {
  for (let at = path; at !== ''; at = at.slice(0, at.lastIndexOf('/'))) {
    const propagates = rights[at]?.[privilege]
    if (propagates !== undefined) return at === path || propagates
  }
  return rights['/']?.[privilege] === true
}

/** The pool in which a token may create containers; undefined: everywhere. Throws `forbidden`. */
export const poolIn = (rights: Permissions): string | undefined => {
  if (isAllowed(rights, '/vms', 'VM.Allocate')) return undefined
  const pool = Object.keys(rights).find(
    (path) => path.startsWith('/pool/') && rights[path]!['VM.Allocate'] !== undefined,
  )
  if (pool) return pool.slice('/pool/'.length)
  throw new AppError('forbidden', 'The API token for environments may not create containers.', {
    next: 'Add the role environments with a pool: jarvis setup --add environments',
  })
}
