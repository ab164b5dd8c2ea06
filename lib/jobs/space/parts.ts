/** The largest parts of a disk, and what they leave unexplained. */
import { posix } from 'node:path'
import { seconds } from '../../base/clock.ts'
import { bytes } from '../../base/format.ts'
import { harmless, nameOf } from '../../base/sanitize.ts'
import { contentRows } from '../../cluster/proxmox/storage.ts'
import type { StorageContent } from '../../cluster/proxmox/types.ts'
import type { Use } from '../../cluster/state/types.ts'
import { runAt, type SpaceSite } from './disk.ts'
import { parsePool } from './pools.ts'
import { CONTENT, COUNTS_S, PARTS, POOL } from './scripts.ts'
import type { Disk, SpacePart } from './types.ts'

/** `counted`: bytes, also in what is too small to be a part. */
export type Counted = { parts: SpacePart[]; counted: number; isCutOff?: boolean }
export type SpaceBreakdown = { parts: SpacePart[]; notes: string[]; isCutOff?: boolean | undefined }

/** Shares of the used space: du lists what reaches the first, and the second makes it a part. */
const LISTED = 0.01
const OWN_PART = 0.04
/** A true count has about 25 parts, but a guest can print anything. */
const MOST_PARTS = 100
/** File systems need some room for themselves. */
const UNEXPLAINED = 0.15

export const sizeOf = (things: readonly { size?: number | undefined }[]): number =>
  things.reduce((sum, { size = 0 }) => sum + size, 0)

/** A folder is a part with what is left of it beside the parts inside it. */
export const parseParts = (output: string, mount: string, used: number): Counted => {
  const parts: (SpacePart & { path: string })[] = []
  for (const [, kib, time, path = ''] of output.matchAll(/^(\d{1,13})\t(?:(\d+)\t)?(\..*)$/gm)) {
    if (parts.length === MOST_PARTS) break
    const inner = parts.filter((one) => one.path.startsWith(`${path}/`))
    const size = Number(kib) * 1024 - sizeOf(inner)
    if (size < used * OWN_PART && path !== '.') continue
    const name = harmless(
      posix.join(mount, path).replace(/([0-9a-f]{12})[0-9a-f]{52}/g, '$1…'),
      120,
    )
    // The time of a folder is that of its newest content, which may be another part.
    if (inner.length > 0) parts.push({ path, name: `The rest of ${name}`, size, isRest: true })
    else parts.push({ path, name, size, writtenAt: time ? Number(time) * 1000 : undefined })
  }
  return {
    parts: parts.map(({ path: _, ...part }) => part),
    counted: sizeOf(parts),
    isCutOff: parts.at(-1)?.path !== '.',
  }
}

export const countFiles = async (site: SpaceSite, disk: Disk, { used }: Use): Promise<Counted> => {
  const { mount = '/' } = disk
  const least = String(Math.ceil((used * LISTED) / 1024) || 1)
  return parseParts(await runAt(site, disk, PARTS, [mount, least]), mount, used)
}

/** PVEAuditor sees no backups. */
export const listContent = (
  site: SpaceSite,
  node: string,
  storage: string,
): Promise<StorageContent[]> =>
  site.proxmox.nodes.storageContent(node, storage, undefined, {
    role: 'operate',
    timeout: seconds(15),
  })

export const holdsDisks = ({ content }: Disk['storages'][number]): boolean =>
  content.includes('images') || content.includes('rootdir')

/** Proxmox shows the disks of guests only to those who may change them, so root has to ask. */
export const listWithDisks = async (
  site: SpaceSite,
  node: string,
  one: Disk['storages'][number],
): Promise<StorageContent[]> => {
  if (!site.ssh || !holdsDisks(one)) return listContent(site, node, one.storage)
  const output = await runAt(site, { node }, CONTENT, [
    `/nodes/${node}/storage/${one.storage}/content`,
  ])
  return contentRows(JSON.parse(/^\[.*/m.exec(output)?.[0] ?? '[]'))
}

const NOUNS: Record<string, string> = {
  backup: 'Backups',
  images: 'Disks',
  rootdir: 'Disks',
  iso: 'ISO images',
  vztmpl: 'Container templates',
}

export const labelOf = ({ cluster }: SpaceSite, vmid: number): string => {
  const guest = cluster.guest(vmid)
  return guest ? `${vmid} ${nameOf(guest.name)}` : `${vmid}, which is no guest here`
}

const countContent = async (site: SpaceSite, { node, storages }: Disk): Promise<Counted> => {
  const lists = await Promise.all(storages.map((one) => listWithDisks(site, node, one)))
  const byName = new Map<string, SpacePart>()
  for (const { content, vmid, size = 0, used = size, ctime = 0 } of lists.flat()) {
    const name = `${NOUNS[content] ?? 'Other files'}${vmid ? ` of ${labelOf(site, vmid)}` : ''}`
    const part = byName.get(name) ?? { name, size: 0 }
    part.size += used
    if (content === 'backup') part.writtenAt = Math.max(part.writtenAt ?? 0, ctime * 1000)
    byName.set(name, part)
  }
  const parts = [...byName.values()]
  return { parts, counted: sizeOf(parts) }
}

const countPool = async (site: SpaceSite, disk: Disk): Promise<Counted> => {
  const { pool = '' } = disk
  const { parts } = parsePool(pool, await runAt(site, disk, POOL, [pool]))
  return { parts, counted: sizeOf(parts) }
}

/** How the disk is counted, and what that way cannot see. */
const methodFor = ({ ssh }: SpaceSite, { pool, mount, storage }: Disk) => {
  if (ssh && pool && !(storage && pool.includes('/')))
    return { count: countPool, unseen: 'snapshots, or volumes that are not active' }
  if (ssh && mount)
    return {
      count: countFiles,
      unseen: 'deleted files that a program still has open, or snapshots',
    }
  const disks = ssh ? '' : 'the disks of guests, which Jarvis sees only over SSH, '
  return { count: countContent, unseen: `${disks}snapshots, or files that Proxmox does not list` }
}

export const readParts = async (site: SpaceSite, disk: Disk, use: Use): Promise<SpaceBreakdown> => {
  const { count, unseen } = methodFor(site, disk)
  const { parts, counted, isCutOff } = await count(site, disk, use)
  const rest = use.used - counted
  const notes: string[] = []
  if (disk.storage && count === countFiles)
    notes.push(
      `This storage has the figures of the root disk of ${disk.node}, so all of that is counted.`,
    )
  if (isCutOff)
    notes.push(
      `The count did not finish within its ${COUNTS_S} s, so ${bytes(Math.max(0, rest))} are not counted.`,
    )
  else if (rest > use.used * UNEXPLAINED)
    notes.push(
      `The listed content explains only ${bytes(counted)} of the ${bytes(use.used)} in use. The rest may be ${unseen}.`,
    )
  else if (-rest > use.used * UNEXPLAINED && count !== countPool)
    notes.push(
      'The parts add up to more than is in use: they share blocks, or are listed with their full size.',
    )
  const largest = parts.filter(({ size }) => size > 0).sort((a, b) => b.size - a.size)
  return { parts: largest, notes, isCutOff }
}
