/** What uses the memory and the disk of a guest or node, for its page. */

import * as z from 'zod'
import { AppError } from '../../lib/base/errors.ts'
import { keyOf } from '../../lib/base/keys.ts'
import { guestRef, parseRef } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { InsideUsage } from '../../lib/cluster/inside/types.ts'
import type { GuestState, NodeState, Use } from '../../lib/cluster/state/types.ts'
import { placeInProxmox } from '../../lib/incidents/problems/manual.ts'
import { sizeOf } from '../../lib/jobs/space/parts.ts'
import type { SpaceLook } from '../../lib/jobs/space/types.ts'
import type { Caller } from '../../lib/safety/accounts/auth.ts'
import type { MachineUsage, MemoryPart } from '../../views/usage/machine.ts'
import type { AppContext } from '../context.ts'
import { foreignSender } from '../http/origin.ts'
import type { Ctx } from '../http/respond.ts'
import { asFailure } from './actions.ts'
import { deferringQuery } from './deferred-reads.ts'
import { findProxmoxAddress } from './proxmox-address.ts'

/** The query of the page of a guest or node. */
export const machineQuery = () =>
  deferringQuery()().extend({
    folders: z.string().max(1024).optional().meta({
      description:
        'Counts the largest folders of the file system with this mount point; on a node, of /. This needs the scope operate.',
    }),
  })

/** Each kind of part gets this many rows, and one more for the others. */
const MOST_ROWS = 8

const keepLargest = (parts: MemoryPart[], kind: MemoryPart['kind'], noun: string): MemoryPart[] => {
  const sorted = parts.filter(({ size }) => size > 0).sort((a, b) => b.size - a.size)
  if (sorted.length <= MOST_ROWS + 1) return sorted
  const others = sorted.splice(MOST_ROWS)
  return [...sorted, { kind, name: `${others.length} other ${noun}`, size: sizeOf(others) }]
}

/** A node knows what a VM really takes. Without a look, Proxmox tells what the guest reports. */
const listGuestParts = (
  guests: readonly GuestState[],
  usage: InsideUsage | undefined,
): MemoryPart[] =>
  guests
    .filter(({ condition }) => condition !== 'stopped')
    .map((guest) => ({
      kind: 'guest',
      name: `${guest.vmid} ${guest.name}`,
      href: paths.guest(guestRef(guest)),
      size:
        usage?.guests.find(({ vmid }) => vmid === guest.vmid)?.memory ?? guest.memory?.used ?? 0,
    }))

export const readMachineUsage = async (
  c: Ctx,
  app: AppContext,
  machine: GuestState | NodeState,
  caller: Caller,
  mount: string | undefined,
): Promise<MachineUsage> => {
  const guest = 'vmid' in machine ? machine : undefined
  const { id: site, cluster, insides, hasSsh } = app.sites.of(machine.site)
  const snapshot = cluster.snapshot()
  const { name: node } = parseRef(guest?.node ?? machine.name)
  const key = guest ? keyOf('guest', guest.vmid) : keyOf('node', node)
  const inside = insides?.of(key)
  const usage = inside?.usage
  const runs = 'vmid' in machine ? machine.condition === 'running' : machine.reach === 'online'

  const explainMemory = (use: Use): MachineUsage['memory'] => {
    const applications = app.applications
      .listOn(site, key)
      .map(({ id, name, services }): MemoryPart => {
        const own = usage?.services.filter((one) =>
          services.some(({ kind, name }) => kind === one.kind && name === one.name),
        )
        const size = (own ?? []).reduce((sum, { memory = 0 }) => sum + memory, 0)
        return { kind: 'application', name, href: paths.app(id), size }
      })
    const guests = guest ? [] : snapshot.guests.filter((one) => one.node === node)
    const parts = [
      ...keepLargest(
        listGuestParts(
          guests.map((one) => ({ ...one, site })),
          usage,
        ),
        'guest',
        'guests',
      ),
      ...keepLargest(applications, 'application', 'applications'),
    ]
    if (usage?.arc && guest?.kind !== 'lxc')
      parts.push({ kind: 'arc', name: 'ZFS cache (ARC)', size: usage.arc })
    const size = use.used - sizeOf(parts)
    if (size > 0) parts.push({ kind: 'rest', name: 'System and the rest', size })
    return { use, parts, processes: usage?.processes ?? [], at: usage && inside?.at }
  }

  const countFolders = async (): Promise<MachineUsage['folders']> => {
    // Counting loads the disk, and a browser sends its cookie with the link of any website.
    if (foreignSender(c, c.get('client'), app.config.server))
      return { error: new AppError('forbidden', 'A link on another site cannot start the count.') }
    const place = guest ? { vmid: guest.vmid, mount } : { node }
    const args = site ? { ...place, cluster: site } : place
    const result = await app.tools.call({ tool: 'space_usage', args, caller })
    return result.error ? { error: asFailure(result) } : { value: result.data as SpaceLook }
  }

  const address = findProxmoxAddress(snapshot)
  const { hash } = placeInProxmox(guest ? 'guest/summary' : 'node/summary', {
    node,
    vmid: String(guest?.vmid),
    cli: guest?.kind === 'lxc' ? 'pct' : 'qm',
    storage: '',
    problem: { object: key },
  })
  const mayCount =
    runs && hasSsh && caller.scope !== 'view' && (!guest || (inside && !inside.isFromAgent))
  const mounts = guest ? (inside?.fileSystems ?? []).map((one) => one.mount) : ['/']
  return {
    path: guest ? paths.guest(guestRef(guest)) : paths.node(machine.name),
    proxmox: address && address + hash,
    memory: runs && machine.memory && (usage || !guest) ? explainMemory(machine.memory) : undefined,
    mounts: mayCount ? mounts : [],
    folders: mount === undefined ? undefined : await countFolders(),
  }
}
