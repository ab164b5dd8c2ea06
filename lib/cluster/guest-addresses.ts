/** The IP address of each guest: the configured one, else the one that the running guest reports. */
import { isIP, isIPv4 } from 'node:net'
import { type Clock, isWithin, minutes } from '../base/clock.ts'
import { messageOf } from '../base/errors.ts'
import type { Bus } from '../base/event-bus.ts'
import type { Events } from '../base/events/types.ts'
import type { Log } from '../base/log.ts'
import type { GuestInventory } from './guest-inventory.ts'
import type { Proxmox } from './proxmox/client.ts'
import type { NetworkAddress, Vmid } from './proxmox/types.ts'
import { findGuest } from './state/find-guest.ts'
import type { ClusterSnapshot, GuestState } from './state/types.ts'

export type GuestAddresses = {
  /** IPv4 if there is one; undefined = not known. */
  of(vmid: Vmid): string | undefined
  /** The address that the guest last told, also if it is off or silent now. */
  lastOf(vmid: Vmid): string | undefined
  /** True if the running guest has told its cards, and none of them has an address. */
  isMissing(vmid: Vmid): boolean
  /** Asks this guest with the next poll, because its lease may have changed. */
  askAgain(vmid: Vmid): void
  /** Asks guests from now on, one at a time. Resolves after the first round; never rejects. */
  watch(): Promise<void>
  close(): void
}

type Options = {
  clock: Pick<Clock, 'now'>
  log: Pick<Log, 'debug'>
  bus: Pick<Bus<Events>, 'on'>
  inventory: Pick<GuestInventory, 'of'>
  source: Pick<Proxmox['guests'], 'interfaces'>
  snapshot(): Pick<ClusterSnapshot, 'guests'>
}

const REFRESH_MS = minutes(30)
/** So long after its start a guest may still wait for its lease or its agent, and is asked every minute. */
const BOOT_S = 300

export const createGuestAddresses = (options: Options): GuestAddresses => {
  const { clock, log, inventory, source, snapshot } = options
  const reported = new Map<Vmid, { at: number; address: string | undefined; isMissing: boolean }>()
  const told = new Map<Vmid, string>()
  let stopListening: (() => void) | undefined
  let round: Promise<void> | undefined
  let isClosed = false

  const isDue = ({ vmid, uptime = 0 }: GuestState): boolean => {
    if (inventory.of(vmid)?.addresses.length !== 0) return false
    const last = reported.get(vmid)
    const isUnsettled = uptime < BOOT_S || last?.isMissing
    return !last || !isWithin(last.at, isUnsettled ? minutes(1) : REFRESH_MS, clock.now())
  }
  const ask = async ({ vmid, node, kind }: GuestState) => {
    const cards = await source.interfaces({ node, kind, vmid }).catch((error) => {
      log.debug('addresses: a guest did not answer', { vmid, reason: messageOf(error) })
      return []
    })
    const macs = inventory.of(vmid)?.macs ?? []
    const own = cards.filter(({ mac = '' }) => macs.includes(mac.toLowerCase()))
    const address = addressIn(own)
    // A lease is one of IPv4, and the address of IPv6 outlasts it.
    const isMissing = own.length > 0 && !isIPv4(address ?? '')
    if (address) told.set(vmid, address)
    reported.set(vmid, { at: clock.now(), address, isMissing })
  }
  const running = () => snapshot().guests.filter((g) => g.condition === 'running')
  /** Looks each guest up again, so that no request goes through a node that was lost meanwhile. */
  const askDue = async () => {
    while (!isClosed && running().some(isDue))
      for (const { vmid } of running().filter(isDue)) {
        const guest = findGuest(snapshot(), vmid)
        if (!isClosed && guest?.condition === 'running') await ask(guest)
      }
  }
  const refresh = () => {
    const present = new Set(running().map((g) => g.vmid))
    for (const vmid of reported.keys()) if (!present.has(vmid)) reported.delete(vmid)
    for (const vmid of told.keys()) if (!findGuest(snapshot(), vmid)) told.delete(vmid)
    round ??= askDue().finally(() => {
      round = undefined
    })
    return round
  }

  return {
    of: (vmid) => preferred(inventory.of(vmid)?.addresses ?? []) ?? reported.get(vmid)?.address,
    lastOf: (vmid) => told.get(vmid),
    isMissing: (vmid) => reported.get(vmid)?.isMissing === true,
    askAgain(vmid) {
      const last = reported.get(vmid)
      if (last) last.at = 0
    },
    watch() {
      if (stopListening) return round ?? Promise.resolve()
      stopListening = options.bus.on('cluster.polled', () => void refresh())
      return refresh()
    },
    close() {
      isClosed = true
      stopListening?.()
    },
  }
}

const preferred = (addresses: string[]) => addresses.find(isIPv4) ?? addresses[0]

/** Takes only the cards of the configuration: a guest also reports loopback, Docker's bridges and tunnels. */
const addressIn = (cards: NetworkAddress[]) =>
  preferred(
    cards
      .flatMap(({ addresses }) => addresses.map((address) => address.replace(/[/%].*/s, '')))
      .filter((address) => isIP(address) && !/^(fe80:|169\.254\.)/i.test(address)),
  )
