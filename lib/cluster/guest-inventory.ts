/**
 * MAC addresses, IP addresses and storages of each guest, from its configuration. Reads one guest
 * at a time: when it appears or moves, after a task or an action on it, when an incident opens on
 * it, and once an hour. Guests on offline nodes keep their last values.
 */

import { type Clock, hours, isWithin, minutes, seconds } from '../base/clock.ts'
import type { GuestKind } from '../base/conditions.ts'
import { messageOf } from '../base/errors.ts'
import type { Bus } from '../base/event-bus.ts'
import type { Events } from '../base/events/types.ts'
import { isKeyOf, keyOf, parseKey } from '../base/keys.ts'
import type { Log } from '../base/log.ts'
import { type OwnershipFacts, uidIn } from '../base/ownership.ts'
import type { Proxmox } from './proxmox/client.ts'
import type { GuestConfig } from './proxmox/guest-decode.ts'
import { disksIn } from './proxmox/guest-disks.ts'
import { type GrowableDisk, growableDisks } from './proxmox/guest-sizes.ts'
import type { Vmid } from './proxmox/types.ts'
import type { ClusterSnapshot, GuestState } from './state/types.ts'

/** `hasOwnIds`: the mount maps owners in another way than its container. */
export type Bind = { source: string; target: string; isReadOnly: boolean; hasOwnIds: boolean }

export type Hardware = {
  /** Lower case. */
  macs: string[]
  /** Its identity since Proxmox VE 9.3. */
  uid?: string | undefined
  /** Static IP addresses without prefix length; empty with DHCP. */
  addresses: string[]
  /** Storages of the disks, without CD images and bind mounts. */
  storages: string[]
  /** The bridges that its cards are plugged into. */
  bridges?: string[]
  /** The folders of its node that a container mounts. */
  bindMounts?: string[]
  /** Those folders, each with the place where the container sees it. */
  binds?: Bind[]
  /** The disks that Proxmox can enlarge. */
  disks?: GrowableDisk[]
  /** Keys of the disks and mounts that no backup holds. */
  leftOut?: string[]
  /** Where a container sees each of its mounts, by the key of the mount. */
  mountPoints?: Record<string, string>
  /** Proxmox starts it when its node boots. */
  startsAtBoot: boolean
  /** Guests with a lower number start first. */
  startOrder?: number
  /** The feature of a container. */
  hasNesting?: boolean
  /** By the OS type of a VM. */
  isWindows?: boolean
  /** Proxmox has made the container from the OCI image of an application. */
  isOci?: boolean
}

/**
 * On ZFS, the file system of a container is as large as what it uses plus what the pool has free, up to
 * the `size` in its configuration. Only ask this for ZFS: ext4 keeps a share for itself.
 */
export const isCutShortByPool = (total: number, size: number): boolean => total < size * 0.95

/** `askedAt`: when the request was sent (ms). */
export type ConfigReading = { vmid: Vmid; config: GuestConfig; askedAt: number }

export type GuestInventory = {
  /** Undefined = not read yet. */
  of(vmid: Vmid): Hardware | undefined
  all(): ReadonlyMap<Vmid, Hardware>
  /** Whether every reachable guest has been read at least once. */
  isComplete(): boolean
  /** Called when the hardware of a guest changed. */
  onChange(listener: () => void): void
  /** Called with every configuration that was read. */
  onRead(listener: (reading: ConfigReading) => void): void
  /** Reads a guest whose service has failed at this time (ms), unless it has been read since. */
  readAfter(vmid: Vmid, at: number): void
  close(): void
}

export type InventoryOptions = {
  clock: Pick<Clock, 'now'>
  log: Log
  bus: Pick<Bus<Events>, 'on'>
  source: Pick<Proxmox['guests'], 'config'>
  snapshot(): Pick<ClusterSnapshot, 'guests' | 'nodes'>
}

const REFRESH_MS = hours(1)
const RETRY_MS = minutes(5)
/** Of incidents that open together, so many guests are read at once; the others follow one by one. */
const PROMPT_READS = 10
const SPACING_MS = seconds(1)

type ReadAttempt = { at: number; validMs: number; node: string }

export const createInventory = (options: InventoryOptions): GuestInventory => {
  const { clock, log, source, snapshot } = options
  const listeners: (() => void)[] = []
  const readers: ((reading: ConfigReading) => void)[] = []
  const known = new Map<Vmid, Hardware>()
  const attempts = new Map<Vmid, ReadAttempt>()
  let isReading = false
  let closed = false

  const isDue = ({ vmid, node }: GuestState): boolean => {
    const last = attempts.get(vmid)
    return !last || last.node !== node || !isWithin(last.at, last.validMs, clock.now())
  }
  const readConfig = async ({ vmid, node, kind }: GuestState): Promise<void> => {
    const askedAt = clock.now()
    attempts.set(vmid, { at: askedAt, validMs: REFRESH_MS, node })
    try {
      const config = await source.config({ node, kind, vmid })
      const found = hardwareOf(kind, config.all)
      const hasChanged = JSON.stringify(known.get(vmid)) !== JSON.stringify(found)
      known.set(vmid, found)
      if (hasChanged && !closed) for (const listener of listeners) listener()
      if (!closed) for (const reader of readers) reader({ vmid, config, askedAt })
    } catch (error) {
      attempts.set(vmid, { at: clock.now(), validMs: RETRY_MS, node })
      log.debug('inventory: the configuration of a guest was not read', {
        vmid,
        reason: messageOf(error),
      })
    }
  }
  const dueGuests = () => {
    const { guests, nodes } = snapshot()
    const online = new Set(nodes.filter((n) => n.reach === 'online').map((n) => n.name))
    return guests.filter((g) => online.has(g.node) && isDue(g))
  }
  /** One at a time: hundreds of parallel requests would delay the poll. */
  const readDue = async () => {
    if (isReading) return
    isReading = true
    for (const guest of dueGuests()) if (!closed) await readConfig(guest)
    isReading = false
  }
  const removeMissing = () => {
    const present = new Set(snapshot().guests.map((g) => g.vmid))
    for (const vmid of attempts.keys()) {
      if (present.has(vmid)) continue
      attempts.delete(vmid)
      known.delete(vmid)
    }
  }
  /** Whether they start at boot decides whether they are missed after a restart of their node. */
  const expireStopped = ({ type, node }: { type: string; node: string }): void => {
    if (type !== 'startall') return
    for (const guest of snapshot().guests)
      if (guest.node === node && guest.condition !== 'running') attempts.delete(guest.vmid)
  }
  const readAgain = ({ target }: { target: string }): void => {
    if (isKeyOf('guest', target) && attempts.delete(Number(parseKey(target).ref))) void readDue()
  }
  let lastTurn = 0
  const readInTurn = ({ target, severity }: Events['incident.opened']): void => {
    const last = isKeyOf('guest', target) && attempts.get(Number(parseKey(target).ref))
    // Advice comes for hundreds of guests at once, and must not take the turns of failures.
    if (!last || severity === 'info') return
    const now = clock.now()
    // The clock was set back.
    if (lastTurn > now + REFRESH_MS) lastTurn = 0
    lastTurn = Math.max(lastTurn + SPACING_MS, now - PROMPT_READS * SPACING_MS)
    if (lastTurn <= now) readAgain({ target })
    else last.validMs = Math.min(last.validMs, lastTurn - last.at)
  }
  const stopListening = [
    options.bus.on('cluster.polled', () => {
      removeMissing()
      void readDue()
    }),
    options.bus.on('task.finished', expireStopped),
    options.bus.on('task.finished', ({ object, outcome }) => {
      // The first alert of a failed start names the settings that have changed.
      if (attempts.delete(Number(object)) && outcome === 'failed') void readDue()
    }),
    options.bus.on('action.finished', readAgain),
    options.bus.on('incident.opened', readInTurn),
  ]

  return {
    of: (vmid) => known.get(vmid),
    all: () => known,
    isComplete: () =>
      !isReading && snapshot().guests.length > 0 && dueGuests().every((g) => attempts.has(g.vmid)),
    onChange: (listener) => void listeners.push(listener),
    onRead: (listener) => void readers.push(listener),
    readAfter(vmid, at) {
      if ((attempts.get(vmid)?.at ?? at) < Math.min(at, clock.now()))
        readAgain({ target: keyOf('guest', vmid) })
    },
    close() {
      closed = true
      for (const stop of stopListening) stop()
    },
  }
}

const MAC = /(?:[0-9a-f]{2}:){5}[0-9a-f]{2}/i
const NETWORK_CARD = /^net\d+$/
const CLOUD_INIT = /^ipconfig\d+$/
const DISK: Record<GuestKind, RegExp> = {
  lxc: /^(?:rootfs|mp\d+)$/,
  qemu: /^(?:(?:scsi|virtio|sata|ide)\d+|efidisk\d+|tpmstate\d+)$/,
}

/** Reads the option `startup`, as `startall` does: guests without an order come last. */
export const parseStartOrder = (startup = ''): number =>
  Number(/(?:^|,)(?:order=)?(\d+)/.exec(startup)?.[1] ?? Number.MAX_SAFE_INTEGER)

/**
 * Parses `net0: virtio=BC:24:11:00:00:01,bridge=vmbr0` and `rootfs:
 * local-lvm:vm-103-disk-0,size=8G` (man pct, man qm). A mount point that begins with a slash is a
 * folder of the node.
 */
export const hardwareOf = (kind: GuestKind, all: Record<string, string>): Hardware => {
  const values = (name: RegExp) =>
    Object.entries(all).flatMap(([k, v]) => (name.test(k) ? [v] : []))
  const networkCards = values(NETWORK_CARD)
  return {
    macs: unique(networkCards.map((card) => MAC.exec(card)?.[0]?.toLowerCase())),
    uid: uidIn(all.meta),
    addresses: unique([...networkCards, ...values(CLOUD_INIT)].flatMap(addressesIn)),
    storages: unique(
      values(DISK[kind])
        .filter((disk) => !/(?:^|,)media=cdrom(?:,|$)/.test(disk))
        .map((disk) => /^(?:file=|volume=)?([A-Za-z][\w.-]*):/.exec(disk)?.[1]),
    ),
    bridges: unique(networkCards.map((card) => /(?:^|,)bridge=([^,]+)/.exec(card)?.[1])),
    bindMounts: unique(values(/^mp\d+$/).map((mp) => /(?:^|,)(?:volume=)?(\/[^,]*)/.exec(mp)?.[1])),
    binds: values(/^mp\d+$/).flatMap(parseBind),
    disks: growableDisks({ all }),
    leftOut: disksIn(all)
      .filter(({ isCdrom, isBackedUp }) => !isCdrom && !isBackedUp)
      .map(({ key }) => key),
    mountPoints: Object.fromEntries(
      disksIn(all).flatMap(({ key, options }) =>
        options.filter((one) => one.startsWith('mp=')).map((one) => [key, one.slice(3)]),
      ),
    ),
    startsAtBoot: all.onboot === '1',
    startOrder: parseStartOrder(all.startup),
    isWindows: isWindows(all),
    isOci: isOciContainer(all),
    hasNesting: /(?:^|,)nesting=1(?:,|$)/.test(all.features ?? ''),
  }
}

const parseBind = (mp: string): Bind[] => {
  const source = /(?:^|,)(?:volume=)?(\/[^,]*)/.exec(mp)?.[1]?.replace(/(?<=.)\/+$/, '')
  const target = /(?:^|,)mp=\/*([^,]*[^,/])/.exec(mp)?.[1]
  if (!source || !target) return []
  const isReadOnly = /(?:^|,)ro=1(?:,|$)/.test(mp)
  return [{ source, target: `/${target}`, isReadOnly, hasOwnIds: /(?:^|,)idmap=/.test(mp) }]
}

/** The OS types of Windows are wxp, w2k, wvista, win11 and so on. No type of a container begins like these. */
export const isWindows = ({ ostype = '' }: Record<string, string>): boolean =>
  ostype.startsWith('w')

export const identityIn = (kind: GuestKind, all: Record<string, string>): OwnershipFacts => ({
  kind,
  name: all.hostname ?? all.name,
  macs: hardwareOf(kind, all).macs,
  uid: uidIn(all.meta),
})

/** Parses `ip=192.168.1.103/24` and `ip6=…`; ignores `dhcp`, `auto` and `manual`. */
const addressesIn = (text: string) =>
  [...text.matchAll(/(?:^|,)ip6?=([0-9a-f.:]+)\/\d+/gi)].map((m) => m[1]!.toLowerCase())

const unique = (list: (string | undefined)[]): string[] =>
  [...new Set(list.filter((v): v is string => v !== undefined))].sort()

/** Proxmox stores the command of an OCI image as `entrypoint` (PVE/LXC/Create.pm). An init means a whole system. */
export const isOciContainer = ({ entrypoint = '/sbin/init' }: Record<string, string>): boolean =>
  !/^(?:\/usr)?\/(?:sbin\/init|lib\/systemd\/systemd)(?: |$)/.test(entrypoint)
