/** Chooses the node, the storage and the template of a new container, and checks that they fit. */
import { AppError } from '../../base/errors.ts'
import { clean } from '../../base/log.ts'
import { didYouMean } from '../../base/suggest.ts'
import type { Proxmox } from '../../proxmox/client.ts'
import type { Permissions, StorageRow } from '../../proxmox/types.ts'
import type { ResolvedEnvironment } from '../files/schema.ts'
import type { Source } from './copy-container.ts'

export type Placement = {
  node: string
  storage: string
  /** `local:vztmpl/debian-13-standard_13.1-1_amd64.tar.zst` */
  template: string
  /** Where the token may create containers; undefined: everywhere. */
  pool?: string | undefined
  /** An environment whose clean state is copied; undefined: it is made from the template. */
  source?: Source | undefined
}

type Reader = Pick<Proxmox, 'cluster' | 'nodes' | 'permissions'>

const GIB = 1024 ** 3
/** What a fresh Debian system needs; disks of containers grow as they are filled. */
const LEAST_FREE = 2 * GIB

/**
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
  for (const { name, online } of wanted.sort((a, b) => free(b.name) - free(a.name))) {
    const fit = online ? await tryNode(proxmox, name, platform, rights) : 'it is offline'
    if (typeof fit !== 'string') return { node: name, ...fit, pool: poolIn(rights) }
    reasons.push(`${clean(name)}: ${fit}`)
  }
  const lacksTemplate = reasons.every((reason) => reason.endsWith(noTemplate(platform.template)))
  throw doesNotFit(
    reasons,
    lacksTemplate
      ? `On a node: pveam update && pveam available | grep ${platform.template}, then pveam download local FILE`
      : undefined,
  )
}

const noTemplate = (name: string) => `no template ${name}`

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

/** Returns storage and template, or why the node does not fit. */
const tryNode = async (
  { nodes }: Reader,
  node: string,
  platform: Platform,
  rights: Permissions,
): Promise<{ storage: string; template: string } | string> => {
  const storages = (await nodes.storages(node)).filter((s) => s.active && s.enabled)
  const storage = storages
    .filter((s) => s.content.includes('rootdir'))
    .filter((s) => platform.storage === 'auto' || s.storage === platform.storage)
    .filter((s) => isAllowed(rights, `/storage/${s.storage}`, 'Datastore.AllocateSpace'))
    .sort((a, b) => (b.avail ?? 0) - (a.avail ?? 0))[0]
  const named = platform.storage === 'auto' ? 'storage' : `storage ${platform.storage}`
  if (!storage) return `no ${named} for containers that Jarvis may use`
  if ((storage.avail ?? 0) < LEAST_FREE) return `${clean(storage.storage)} is full`
  const readable = storages.filter((s) =>
    ['Datastore.Audit', 'Datastore.AllocateSpace'].some((right) =>
      isAllowed(rights, `/storage/${s.storage}`, right),
    ),
  )
  const template = await findTemplate(nodes, node, readable, platform.template)
  if (template) return { storage: storage.storage, template }
  return noTemplate(platform.template)
}

/** The newest one whose file name begins like this. */
const findTemplate = async (
  nodes: Reader['nodes'],
  node: string,
  storages: StorageRow[],
  start: string,
): Promise<string | undefined> => {
  const holding = storages.filter((s) => s.content.includes('vztmpl'))
  const lists = await Promise.all(holding.map((s) => nodes.templates(node, s.storage)))
  return lists
    .flat()
    .map(({ volid }) => ({ volid, file: volid.split('/').at(-1)! }))
    .filter(({ file }) => file.startsWith(start))
    .sort((a, b) => b.file.localeCompare(a.file, 'en', { numeric: true }))[0]?.volid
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
    next: 'Add the role environments with a pool: ./jarvis setup --add environments',
  })
}
