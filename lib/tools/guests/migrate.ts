import * as z from 'zod'
import { keyOf } from '../../base/keys.ts'
import { stateOf, whyNot } from '../../cluster/proxmox/guest-actions.ts'
import type { Migrate } from '../../cluster/proxmox/guests.ts'
import { holds } from '../../cluster/proxmox/rights.ts'
import type { ClusterNode, GuestStatus } from '../../cluster/proxmox/types.ts'
import {
  readMover,
  readPlace,
  storagesMissing,
  whyNoMigration,
  whyTied,
} from '../../jobs/steps/migration.ts'
import {
  defineActionTool,
  type PreparedAction,
  type ReadBack,
  type ToolContext,
} from '../define-tool.ts'
import { joinNames, nodeInput, unknownName } from '../find-target.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import { readUntilExpected } from '../verify.ts'
import { type GuestTarget, guestTarget, requireOperateRole, vmidInput } from './target.ts'

export const guestMigrate = defineActionTool({
  name: 'guest_migrate',
  title: 'Migrate a guest to another node',
  description:
    'Migrates a guest with its disks to another node. A VM migrates live, and a container is offline meanwhile. Large disks take long.',
  topic: 'guests',
  proof: 'the guest is on the other node, in the same state as before',
  rules: {
    tier: { lowest: 'YELLOW', highest: 'YELLOW', reason: 'a guest can be migrated back' },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
  },
  words: {
    action: 'Migrate {label}[ to {target}]',
    button: 'Migrate',
    event: 'migration of',
    tag: 'moving',
    noun: 'Migration',
    doing: 'being migrated',
    afterFailure: 'See the task log. The guest should still be on its old node.',
  },
  tasks: ['vzmigrate', 'qmigrate', 'hamigrate'],
  input: () =>
    z.strictObject({
      vmid: vmidInput,
      target: nodeInput.meta({ description: 'Name of the target node, such as pve.' }),
    }),
  key: ({ vmid }) => keyOf('guest', vmid),
  async prepare(context, { vmid, target: to }): Promise<PreparedAction> {
    requireOperateRole(context)
    const { proxmox } = context
    const guest = await guestTarget(context, vmid)
    const { ref, label, state } = guest
    const { nodes } = await proxmox.cluster.status()
    const targetNode = nodes.find((n) => n.name === to)
    if (!targetNode) throw unknownNode(to, nodes)
    const running = state === 'running'
    const blocked = blockedBy(guest, to, targetNode.online)
    const place = blocked === undefined ? await planRoute(context, guest, to) : {}
    const how: Migrate = {
      target: to,
      running,
      ...(ref.kind === 'qemu' && running && { withLocalDisks: true }),
      ...(place.storage !== undefined && { targetStorage: place.storage }),
    }
    return {
      label,
      targets: guest.targets,
      fingerprint: [guest.fingerprint, targetNode.online, place.storage].join('|'),
      plan: {
        before: `${label} is ${state} on ${ref.node}.`,
        calls: [
          `POST /nodes/${ref.node}/${ref.kind}/${vmid}/migrate target=${to}${place.storage === undefined ? '' : ` target-storage=${place.storage}`}`,
        ],
        expected: `${label} is ${state} on ${to}.`,
        undo: `migrate it back to ${ref.node}`,
        goes: whatIsLost(guest, running),
        stays: `Its disks, which migrate too${place.storage === undefined ? '' : `, to ${place.storage}`}`,
        warnings: place.risk ? [place.risk] : [],
        keepsData: !place.risk,
        isHarmless: !place.risk && (state === 'stopped' || ref.kind === 'qemu'),
      },
      whyNot: blocked ?? place.whyNot,
      notForMachines: place.risk && `${label} may not work on ${to}: ${place.risk}.`,
      run: ({ closing }) => proxmox.guests.migrate(ref, how, { signal: closing }),
      readBack: (_since, retry) => readBack(context, guest, to, retry),
    }
  },
})

const whatIsLost = ({ ref }: GuestTarget, running: boolean): string => {
  if (!running) return 'Nothing; the guest is not running'
  return ref.kind === 'lxc'
    ? 'Downtime: the container is shut down, moved and started again'
    : 'Nothing; it keeps running'
}

const blockedBy = ({ ref, label, guest }: GuestTarget, to: string, online: boolean) => {
  if (ref.node === to) return `${label} is already on ${to}.`
  if (!online) return `${to} is offline.`
  return whyNot('migrate', guest)
}

type Planned = Partial<Record<'storage' | 'whyNot' | 'risk', string | undefined>>

/**
 * Uses storages of the same name. If one is missing, all disks go to the storage with the most
 * space.
 */
const planRoute = async (
  context: ToolContext,
  guest: GuestTarget,
  node: string,
): Promise<Planned> => {
  const { proxmox } = context
  const { ref, label } = guest
  const [from, to] = await Promise.all([readPlace(proxmox, ref.node), readPlace(proxmox, node)])
  const mover = await readMover(proxmox, ref, from)
  let storage: string | undefined
  if (storagesMissing(mover, to).length > 0) {
    const kind = ref.kind === 'lxc' ? 'rootdir' : 'images'
    const [largest] = to.storages
      .filter((s) => s.content.includes(kind))
      .sort((a, b) => (b.avail ?? 0) - (a.avail ?? 0))
    if (!largest) return { whyNot: `${node} has no storage for the disks of ${label}.` }
    storage = largest.storage
  }
  // What no grant removes comes first.
  const why = whyNoMigration(mover, { to, storage })
  const whyNot = storage && (await whyNoOtherStorage(context, guest, node))
  const also = whyNot && mover.isOnProbation ? ` Besides, ${whyNot}` : ''
  if (why) return { storage, whyNot: `${label} cannot migrate: ${why}.${also}` }
  return { storage, whyNot, risk: whyTied(mover, to) }
}

/** `migrate_vm` in PVE/API2/Qemu.pm and LXC.pm; its request to HA names no storage. */
const whyNoOtherStorage = async (
  { proxmox, ownToken }: ToolContext,
  { ref, label, status }: GuestTarget,
  to: string,
): Promise<string | undefined> => {
  const lacks = `${to} lacks a storage that ${label} uses`
  if (status?.ha?.managed) return `${lacks}, and HA cannot move disks to another one.`
  const rights = await proxmox.permissions('operate')
  if (holds(rights, `/vms/${ref.vmid}`, 'VM.Config.Disk')) return undefined
  return `${lacks}. Choose another node, or migrate the guest in Proxmox. For Jarvis to move its disks, the token ${ownToken()} needs VM.Config.Disk on /vms/${ref.vmid}, which also allows removing disks.`
}

/** Asks both nodes, because the lists of the cluster lag behind. */
const readBack = (
  { proxmox, clock, updateGuestStatus }: ToolContext,
  { ref, label, state: stateBefore }: GuestTarget,
  to: string,
  retry: boolean,
): Promise<ReadBack> =>
  readUntilExpected({ clock, label, retry }, async () => {
    const on = async (node: string): Promise<GuestStatus | undefined> =>
      proxmox.guests.status({ ...ref, node }).catch(() => undefined)
    const moved = await on(to)
    const status = moved ?? (await on(ref.node))
    if (!status) return { asExpected: false, text: `Neither node reports ${label}.` }
    const node = moved ? to : ref.node
    const state = stateOf({ ...status, nodeOnline: true })
    updateGuestStatus({ vmid: ref.vmid, status: status.status, qmp: status.qmp })
    return {
      asExpected: moved !== undefined && state === stateBefore,
      text: `${label} is ${state} on ${node}.`,
      data: { vmid: ref.vmid, node, state },
    }
  })

const unknownNode = (node: string, nodes: readonly ClusterNode[]) => {
  const names = nodes.map((n) => n.name)
  return unknownName('node', node, names, `Nodes: ${joinNames(names)}.`)
}
