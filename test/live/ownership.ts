/** Tells what a drill has made from what belongs to the owner. Nothing else is ever removed. */

/** The pool, the prefix of storages and the unit on the node. */
export const NAME = 'jarvis-drill'
export const USER = `${NAME}@pve`
/** A storage, and its volume group on each node. */
export const THIN = `${NAME}-thin`
export const FOLDER = `/var/lib/${NAME}`
/** The notes of each guest, and the comment of the pool and the user. Other words would orphan what a killed run has left. */
export const MARKER = 'Made by jarvis drill --live. Safe to delete.'

const BY_JARVIS = /\bby Jarvis(?: \(protected .*\))?$/

export type PoolGuest = { vmid: number; name?: string; pool?: string; description?: string }
export type StorageEntry = {
  storage: string
  type: string
  path?: string
  vgname?: string
  nodes?: string
}
export type Backup = { volid: string; vmid?: number; notes?: string; protected?: number }

export const isOwnGuest = ({ pool, description }: PoolGuest): boolean =>
  pool === NAME && description?.trim() === MARKER

/** A restore test keeps the name of the guest, and replaces the notes of its copy with a marker. */
export const isOwnCopy = ({ name = '', description = '' }: PoolGuest): boolean =>
  name.startsWith('drill-') && / jarvis-copy-[0-9a-f]{16}$/.test(description.trim())

export const isOwnStorage = ({ storage, type, path }: StorageEntry): boolean =>
  type === 'dir' &&
  new RegExp(`^${NAME}(?:-\\d+)?$`).test(storage) &&
  path === `${FOLDER}/${storage}`

export const isOwnThinPool = ({ storage, vgname }: StorageEntry): boolean =>
  storage === THIN && vgname === THIN

/** A repair backs up to a storage of the owner, where an earlier guest may have had the same number. */
export const isOwnBackup = ({ vmid, notes = '' }: Backup, guest: PoolGuest): boolean =>
  vmid === guest.vmid && notes.startsWith(`${guest.name}, `) && BY_JARVIS.test(notes)
