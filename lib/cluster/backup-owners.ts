/** Remembers the guest in each archive of a site. Archives never change, and reading one costs its node a process. */
import { type Clock, isWithin, minutes, seconds } from '../base/clock.ts'
import type { TokenRole } from '../base/config/connections.ts'
import { toAppError } from '../base/errors.ts'
import { type Ownership, type OwnershipFacts, ownerOf } from '../base/ownership.ts'
import { identityIn } from './guest-inventory.ts'
import type { Proxmox } from './proxmox/client.ts'
import { kindOf, readArchiveSettings } from './proxmox/files/archives.ts'
import { isSavedState, isUsableBackup } from './proxmox/storage.ts'
import type { StorageContent, Vmid } from './proxmox/types.ts'
import type { GuestState } from './state/types.ts'

type Archive = Pick<StorageContent, 'volid' | 'size'>
type Listed = StorageContent & { node: string }

export type BackupOwners = {
  /** By the last reading of its configuration. Of a guest whose node is off, only the name may be known. */
  identityOf(guest: GuestState): OwnershipFacts | undefined
  /** From what was read; it asks no node. */
  of(archive: Archive, guest: OwnershipFacts | undefined): Ownership
  /** Reads those that are not known yet, and gives up once a node does not answer. Never rejects. */
  read(archives: readonly (Archive & { node: string })[]): Promise<void>
  /** Reads what rules and pages rely on, while the disks are awake from a listing. False if time ran out. */
  readSamples(listed: readonly Listed[], role: TokenRole): Promise<boolean>
  /** Forgets all others. */
  keep(archives: readonly Archive[]): void
  /** Grows with each archive that was read. */
  version(): number
}

type Options = {
  proxmox: Pick<Proxmox, 'get' | 'background' | 'tokenId'>
  clock: Pick<Clock, 'now' | 'monotonic'>
  guest(vmid: Vmid): GuestState | undefined
  hardwareOf(vmid: Vmid): Pick<OwnershipFacts, 'macs' | 'uid'> | undefined
}

/** Of one guest, for a card or a rule. */
export const MOST_READ = 60
const AT_ONCE = 4
const READ_MS = seconds(30)
/** The list of backups is published only after that. */
const SAMPLING_MS = seconds(10)
const RETRY_MS = minutes(10)

const keyOf = ({ volid, size = 0 }: Archive): string => `${volid} ${size}`

/** The newest first. */
const goodByGuest = (listed: readonly Listed[]): Map<Vmid, Listed[]> => {
  const groups = new Map<Vmid, Listed[]>()
  for (const row of listed.toSorted((a, b) => (b.ctime ?? 0) - (a.ctime ?? 0))) {
    if (row.vmid === undefined || !isUsableBackup(row) || isSavedState(row)) continue
    if (!groups.has(row.vmid)) groups.set(row.vmid, [])
    groups.get(row.vmid)!.push(row)
  }
  return groups
}

export const createBackupOwners = ({
  proxmox,
  clock,
  guest,
  hardwareOf,
}: Options): BackupOwners => {
  const known = new Map<
    string,
    { maker?: OwnershipFacts; failure?: { at: number; waitMs: number } }
  >()
  let version = 0
  const makerOf = (archive: Archive): OwnershipFacts | undefined => known.get(keyOf(archive))?.maker
  const of: BackupOwners['of'] = (archive, identity) =>
    ownerOf({ is: 'backup', of: makerOf(archive) }, identity)

  const identityOf: BackupOwners['identityOf'] = ({ vmid, kind, name, condition }) => {
    const { macs, uid } = hardwareOf(vmid) ?? {}
    // Proxmox lists a VM without a name as `VM 101`.
    const configured = name === `VM ${vmid}` ? undefined : name
    // The empty VM of a failed restore may have a pending uid, which the inventory does not read.
    if (configured === undefined && macs?.length === 0) return { kind, macs }
    return macs || condition === 'unknown' ? { kind, name: configured, macs, uid } : undefined
  }

  /** False if the node did not answer. An archive under another encryption key cannot be read either. */
  const readOne = async (
    api: Pick<Proxmox, 'get'>,
    archive: Archive & { node: string },
    role: TokenRole,
  ): Promise<boolean> => {
    const { node, volid } = archive
    const key = keyOf(archive)
    let hasAnswered = true
    const settings = await readArchiveSettings(api, node, volid, { role, timeout: READ_MS }).catch(
      (thrown) => {
        hasAnswered = !['unreachable', 'timeout'].includes(toAppError(thrown).kind)
      },
    )
    if (settings) {
      known.set(key, { maker: identityIn(kindOf(volid), settings) })
      version += 1
    } else if (!makerOf(archive)) {
      // The wait doubles, because each attempt wakes disks.
      const waitMs = Math.max(RETRY_MS, 2 * (known.get(key)?.failure?.waitMs ?? 0))
      known.set(key, { failure: { at: clock.now(), waitMs } })
    }
    return hasAnswered
  }

  const isDue = (archive: Archive): boolean => {
    const { maker, failure } = known.get(keyOf(archive)) ?? {}
    return !maker && !(failure && isWithin(failure.at, failure.waitMs, clock.now()))
  }

  return {
    identityOf,
    of,
    version: () => version,
    async read(archives) {
      const role = proxmox.tokenId('operate') ? 'operate' : 'audit'
      const unread = archives.filter((one) => !makerOf(one))
      for (let from = 0; from < unread.length; from += AT_ONCE) {
        const batch = unread.slice(from, from + AT_ONCE)
        const answers = await Promise.all(batch.map((one) => readOne(proxmox, one, role)))
        if (answers.includes(false)) return
      }
    },
    async readSamples(listed, role) {
      const until = clock.monotonic() + SAMPLING_MS
      const hasTime = (): boolean => clock.monotonic() < until
      const readInTurn = async (rows: readonly Listed[]): Promise<void> => {
        for (const row of rows)
          if (hasTime() && isDue(row)) await readOne(proxmox.background, row, role)
      }
      const groups = [...goodByGuest(listed)].filter(([vmid]) => guest(vmid))
      await readInTurn(groups.map(([, rows]) => rows[0]!))
      for (const [vmid, rows] of groups) {
        // Another site shows among the newest, and an earlier guest in the oldest.
        await readInTurn([...rows.slice(1, 2), rows.at(-1)!])
        const present = guest(vmid)
        const identity = present && identityOf(present)
        if (rows.some((row) => of(row, identity) === 'foreign'))
          await readInTurn(rows.slice(0, MOST_READ))
      }
      return hasTime()
    },
    keep(archives) {
      const present = new Set(archives.map(keyOf))
      for (const key of known.keys()) if (!present.has(key)) known.delete(key)
    },
  }
}
