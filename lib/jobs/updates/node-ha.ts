/** Lets HA move its own guests for the reboot of a node. Jarvis never starts or migrates them itself. */
import { minutes } from '../../base/clock.ts'
import { AppError } from '../../base/errors.ts'
import { harmless } from '../../base/sanitize.ts'
import { guestScript } from '../../cluster/machine.ts'
import type { HaStatus } from '../../cluster/proxmox/cluster.ts'
import type { Vmid } from '../../cluster/proxmox/types.ts'
import type { JobSite, Step } from '../steps/types.ts'
import { writeOnNode } from '../steps/writer.ts'
import { awaitNode } from './node-safety.ts'

/** The API has no call for it. */
const MAINTENANCE = guestScript('ha-maintenance', 'ha-manager crm-command node-maintenance "$@"')

/** Any node can ask for it, so the mode also ends for one that has not come back. */
export const setMaintenance = async (
  site: JobSite,
  node: string,
  verb: 'enable' | 'disable',
): Promise<void> => {
  const online = (await site.proxmox.cluster.status()).nodes.filter((n) => n.online)
  const on = online.find(({ name }) => name !== node)?.name ?? node
  const outcome = await writeOnNode(site, on, MAINTENANCE, [verb, node])
  if (outcome.result !== 'failed') return
  const text = `HA does not ${verb} the maintenance mode of ${node}: ${harmless(outcome.text, 200)}`
  throw new AppError(outcome.unknown ? 'unreachable' : 'failed', text)
}

export type HaGuest = HaStatus['services'][number] & { vmid: Vmid }

/** HA leaves a guest in the state `ignored` to Proxmox. */
export const haGuests = async ({ proxmox }: JobSite): Promise<HaGuest[]> =>
  (await proxmox.cluster.haStatus()).services
    .filter(({ state }) => state !== 'ignored')
    .map((service) => ({ ...service, vmid: Number(service.sid.split(':')[1]) }))

const AT_REST = ['started', 'stopped', 'disabled', 'error']

const whyRestless = (guests: readonly HaGuest[]): string | undefined => {
  const busy = guests.find(({ state }) => !AT_REST.includes(state))
  return busy && `HA is not done with ${busy.vmid} (${harmless(busy.state, 20)}).`
}

/** It would neither move its guests nor start them after a reboot. */
export const whyDisarmed = async ({ proxmox }: JobSite): Promise<string | undefined> => {
  const { isDisarmed, services } = await proxmox.cluster.haStatus()
  return isDisarmed && services.length > 0
    ? 'HA is disarmed, so it would not look after its guests during a reboot.'
    : undefined
}

export const whyHaIsBusy = async (site: JobSite): Promise<string | undefined> =>
  (await whyDisarmed(site)) ?? whyRestless(await haGuests(site))

/** With this policy, a node shuts down only once HA has migrated its guests (pve-ha-manager, LRM.pm). */
export const migratesAtShutdown = async ({ proxmox }: JobSite): Promise<boolean> =>
  (await proxmox.cluster.options()).shutdownPolicy === 'migrate'

/** HA acts in rounds of 10 s, and needs several of them to begin a move. */
const QUIET_MS = minutes(2)
/** Large local disks take long. */
const MOVE_MS = minutes(180)

/**
 * Waits until HA has done what it is going to do with these guests. Returns those that it runs in
 * another place than expected, as its rules may demand.
 */
export const awaitHa = async (
  site: JobSite,
  step: Step,
  isMeant: (guest: HaGuest) => boolean,
  isInPlace: (guest: HaGuest) => boolean,
): Promise<HaGuest[]> => {
  let busyAt = site.clock.monotonic()
  let misplaced: HaGuest[] = []
  await awaitNode(site, step, MOVE_MS, async () => {
    const guests = (await haGuests(site)).filter(isMeant)
    const why = whyRestless(guests)
    if (why) busyAt = site.clock.monotonic()
    misplaced = guests.filter((guest) => guest.state === 'started' && !isInPlace(guest))
    const mayMove = misplaced.length > 0 && site.clock.monotonic() - busyAt < QUIET_MS
    return why ?? (mayMove ? `HA has not moved ${misplaced[0]!.vmid} yet.` : undefined)
  })
  return misplaced
}
