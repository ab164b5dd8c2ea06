/** Creates and removes what a drill needs on the cluster: a pool, a token for it, storages and guests. */
import { hours } from '../../lib/base/clock.ts'
import type { Token } from '../../lib/base/config/connections.ts'
import { AppError, messageOf } from '../../lib/base/errors.ts'
import { RESTORE_POOL } from '../../lib/cluster/backups/restore-pool.ts'
import { quote } from '../../lib/cluster/ssh/command.ts'
import { bootSector, DISK_MIB } from './boot-sector.ts'
import type { Site } from './discover.ts'
import {
  type Backup,
  FOLDER,
  isOwnBackup,
  isOwnCopy,
  isOwnGuest,
  isOwnStorage,
  isOwnThinPool,
  MARKER,
  NAME,
  type PoolGuest,
  type StorageEntry,
  THIN,
  USER,
} from './ownership.ts'
import type { Target } from './target.ts'

export type GuestSpec = {
  /** Drills with the same name share the guest, one after the other. */
  name: string
  type: 'lxc' | 'qemu'
  /** Of a container; 1 if left out. */
  diskGiB?: number
  /** Of a container; that of the run if left out. */
  storage?: string
  /** More options of Proxmox. */
  options?: Record<string, string | number>
  /** A virtual machine that keeps writing to a storage of its own, in memory. */
  writes?: true
  /** A virtual machine that boots the image of `--vm-image`. */
  hasSystem?: true
}

/** `path`: in the API. `storage`: where its disk is. */
export type Guest = Pick<GuestSpec, 'type'> & { vmid: number; path: string; storage: string }

type Member = PoolGuest & { node: string; type: string }

const LIFE_MS = hours(6)
const expiryFrom = (now: number): number => Math.round((now + LIFE_MS) / 1000)

/** A token policy may demand an expiry and separate privileges. The token can do no more than its user. */
export const addToken = async (target: Target, name: string, now: number): Promise<Token> => {
  const id = `${USER}!${name}`
  const made = await target.sh(
    `pveum user token add ${USER} ${name} --privsep 1 --expire ${expiryFrom(now)} --output-format json
    pveum acl modify / --tokens '${id}' --roles Administrator`,
  )
  return { id, secret: JSON.parse(made).value }
}

/** The API answers at once, while each command loads Perl for seconds. The token sees no other guests. */
export const openPool = async (target: Target, now: number): Promise<void> => {
  const { pool, user } = await findAccess(target)
  if ([pool, user].some((found) => found && found.comment !== MARKER))
    throw new AppError('conflict', `The pool ${NAME} or the user ${USER} was not made by a drill.`)
  await target.sh(`${user ? `pveum user delete ${USER}` : ''}
    ${pool ? '' : `pveum pool add ${NAME} --comment '${MARKER}'`}
    pveum user add ${USER} --comment '${MARKER}' --expire ${expiryFrom(now)}
    pveum acl modify /pool/${NAME} --users ${USER} --roles PVEAdmin
    pveum acl modify /storage --users ${USER} --roles PVEDatastoreAdmin`)
  target.useToken(await addToken(target, 'drill', now))
}

const findAccess = async (target: Target) => {
  const pools = await target.get<{ poolid: string; comment?: string }[]>('/pools')
  const users = await target.get<{ userid: string; comment?: string }[]>('/access/users')
  return {
    pool: pools.find(({ poolid }) => poolid === NAME),
    user: users.find(({ userid }) => userid === USER),
  }
}

export const folderOf = (storage: string): string => `${FOLDER}/${storage}`
export const diskOf = ({ vmid, storage }: Pick<Guest, 'vmid' | 'storage'>): string =>
  `${folderOf(storage)}/images/${vmid}/vm-${vmid}-disk-0.raw`

/** With `size` it is a tmpfs, which can be filled and taken away without harm to the node. */
export const addStorage = async (
  target: Target,
  storage: string,
  content: string,
  size?: string,
): Promise<void> => {
  const path = folderOf(storage)
  await target.sh(
    `mkdir -p ${path}\n${size ? `mount -t tmpfs -o size=${size} ${NAME} ${path}` : ''}`,
  )
  const mount = size && { is_mountpoint: 'yes' }
  await target.write('post', '/storage', {
    storage,
    type: 'dir',
    path,
    content,
    nodes: target.node,
    ...mount,
  })
}

/** As root, because the token of the drill may use no bridge. The format qcow2 allows snapshots. */
const addSystemVm = async (
  target: Target,
  site: Site,
  name: string,
  vmid: number,
): Promise<void> => {
  const volume = `${vmid}/vm-${vmid}-disk-0.qcow2`
  const card = site.cards![0]!.split(',').filter((part) => /^(?:bridge|tag)=/.test(part))
  await target.sh(`mkdir -p ${folderOf(NAME)}/images/${vmid}
    qemu-img convert -O qcow2 ${quote(site.vmImage!)} ${folderOf(NAME)}/images/${volume}
    qm create ${vmid} --name drill-${name} --pool ${NAME} --description '${MARKER}' --ostype l26 \\
      --memory 1536 --kvm ${Number(site.hasKvm)} --agent 1 --serial0 socket --vga serial0 \\
      --scsihw virtio-scsi-single --scsi0 ${NAME}:${volume} --boot order=scsi0 --net0 virtio,${card}`)
}

export const addGuest = async (
  target: Target,
  site: Site,
  spec: GuestSpec,
  vmid: number,
): Promise<Guest> => {
  const { name, type, diskGiB = 1, storage: forContainer = site.storage, options, writes } = spec
  const path = `/nodes/${target.node}/${type}`
  const storage = type === 'lxc' ? forContainer : writes ? `${NAME}-${vmid}` : NAME
  const guest = { vmid, type, storage, path: `${path}/${vmid}` }
  const common = { vmid, pool: NAME, description: MARKER, ...options }
  if (type === 'lxc') {
    await target.write('post', path, {
      hostname: `drill-${name}`,
      ostemplate: site.template,
      rootfs: `${storage}:${diskGiB}`,
      ...{ memory: 128, swap: 0, unprivileged: 1, features: 'nesting=1' },
      ...common,
    })
    return guest
  }
  if (spec.hasSystem) {
    await addSystemVm(target, site, name, vmid)
    return guest
  }
  if (writes) await addStorage(target, storage, 'images', '512M')
  await target.sh(`echo ${bootSector(writes ?? false).toString('base64')} | base64 -d |
      install -D -m 640 /dev/stdin ${diskOf(guest)}
    truncate -s ${DISK_MIB}M ${diskOf(guest)}`)
  await target.write('post', path, {
    name: `drill-${name}`,
    // tmpfs has no O_DIRECT before Linux 6.6.
    virtio0: `${storage}:${vmid}/vm-${vmid}-disk-0.raw,cache=writeback,aio=threads,backup=0`,
    ...{ memory: 64, vga: 'none', tablet: 0, boot: 'order=virtio0', kvm: Number(site.hasKvm) },
    ...common,
  })
  return guest
}

const removeGuest = async (target: Target, member: Member): Promise<void> => {
  const { vmid, node, type } = member
  const path = `/nodes/${node}/${type}/${vmid}`
  const config = await target.get<Record<string, string>>(`${path}/config`)
  const guest = { ...member, ...config, name: config.hostname ?? config.name ?? '' }
  if (!isOwnGuest(guest) && !isOwnCopy(guest)) return
  const program = type === 'lxc' ? 'pct' : 'qm'
  if (config.lock) await target.sh(`${program} unlock ${vmid}`, { node })
  if (isOwnCopy(guest)) {
    // The token of the drill may change only its own pool.
    await target.sh(`${program} stop ${vmid} || true; ${program} destroy ${vmid}`, { node })
    return
  }
  const { status } = await target.get<{ status: string }>(`${path}/status/current`)
  if (status !== 'stopped') await target.write('post', `${path}/status/stop`)
  const storages = `/nodes/${node}/storage`
  const filter = { content: 'backup' }
  const stores = await target.get<{ storage: string; active?: number }[]>(storages, filter)
  for (const { storage } of type === 'lxc' ? stores.filter(({ active }) => active) : []) {
    const content = `${storages}/${storage}/content`
    for (const backup of await target.get<Backup[]>(content, { ...filter, vmid }, 'drill')) {
      if (!isOwnBackup(backup, guest)) continue
      const volume = `${content}/${encodeURIComponent(backup.volid)}`
      if (backup.protected) await target.write('put', volume, { protected: 0 })
      await target.write('delete', volume)
    }
  }
  await target.write('delete', path, { purge: 1 })
}

/** Removes some guests of drills, or all with the copies of their restore tests. Returns why some could not be removed. */
export const removeGuests = async (
  target: Target,
  vmids?: readonly number[],
): Promise<string[]> => {
  const all = await target.get<Member[]>('/cluster/resources', { type: 'vm' })
  const members = vmids
    ? all.filter(({ pool, vmid }) => pool === NAME && vmids.includes(vmid))
    : all.filter(({ pool }) => pool === NAME || pool === RESTORE_POOL)
  const failures: string[] = []
  for (const member of members)
    await removeGuest(target, member).catch((error: unknown) =>
      failures.push(`guest ${member.vmid}: ${messageOf(error)}`),
    )
  return failures
}

/** Removes the storages of drills with their files, all or one. */
export const removeStorages = async (target: Target, only?: string): Promise<void> => {
  for (const entry of (await target.get<StorageEntry[]>('/storage')).filter(isOwnStorage)) {
    const { storage, path, nodes: node = target.node } = entry
    if (only !== undefined && only !== storage) continue
    await target.write('delete', `/storage/${storage}`)
    await target.sh(
      `for path in ${path} ${path}.away; do
        while mountpoint -q $path; do umount -l $path; done
        rm -rf --one-file-system $path
      done`,
      { node },
    )
  }
}

export const THIN_FILE = `${FOLDER}/thin.img`

export const removeThinPools = async (target: Target): Promise<void> => {
  const entry = (await target.get<StorageEntry[]>('/storage')).find(isOwnThinPool)
  if (!entry) return
  const script = `for loop in $(losetup -n -O NAME -j ${THIN_FILE}); do
      vgremove -f ${THIN} || true; losetup -d $loop
    done
    rm -f ${THIN_FILE}; rmdir ${FOLDER} 2>/dev/null || true`
  for (const node of entry.nodes?.split(',') ?? []) await target.sh(script, { node })
  await target.write('delete', `/storage/${THIN}`)
}

/** Removes everything but the pool and its user. Returns why something stays. */
export const emptyPool = async (target: Target): Promise<string[]> => {
  await target.sh(`systemctl stop ${NAME}.service ${NAME}-backup.service 2>/dev/null || true
    systemctl reset-failed ${NAME}.service 2>/dev/null || true
    rm -f /run/systemd/system/${NAME}.service`)
  const failures = await removeGuests(target)
  if (failures.length > 0) return failures
  await removeStorages(target)
  await removeThinPools(target)
  return []
}

/** Proxmox refuses to delete a pool that still has a member. */
export const closePool = async (target: Target): Promise<void> => {
  await target.sh(`pveum user delete ${USER}
    rmdir ${FOLDER} 2>/dev/null || true
    pveum pool delete ${NAME}`)
}
