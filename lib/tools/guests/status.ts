/**
 * Shows one guest with fresh data. Omits its notes: anyone who can edit the guest writes them, and
 * this tool must not taint its caller.
 */
import * as z from 'zod'
import { seconds } from '../../base/clock.ts'
import { age, bytes, count, duration, rate } from '../../base/format.ts'
import { keyOf } from '../../base/keys.ts'
import { harmless, nameOf } from '../../base/sanitize.ts'
import { sentenceOf } from '../../base/sentences/problem.ts'
import { isNeverBackedUp, jobWords, ownerCaveat } from '../../cluster/backups/condition.ts'
import type { GuestConfig } from '../../cluster/proxmox/guest-decode.ts'
import type { ClusterSnapshot, GuestState } from '../../cluster/state/types.ts'
import { formatCpu } from '../cluster/status.ts'
import { defineReadOnlyTool, type ToolContext } from '../define-tool.ts'
import { joinNames } from '../find-target.ts'
import { formatUsage, joinLines } from '../text-table.ts'
import { disksOf } from './impact.ts'
import { guestTarget, vmidInput } from './target.ts'
import { checkVolumes } from './volumes.ts'

const TIMEOUT_MS = seconds(5)

export const guestStatus = defineReadOnlyTool({
  name: 'guest_status',
  title: 'State of a guest',
  description:
    'State of one container or VM: node, CPU, memory, disks, tags, lock, snapshots, last backup, protection.',
  topic: 'guests',
  rules: {
    tier: { lowest: 'GREEN', highest: 'GREEN', reason: 'reads the state of a guest' },
    taint: 'if suspicious',
  },
  input: () => z.strictObject({ vmid: vmidInput }),
  read: async (context, { vmid }) => {
    const now = context.clock.now()
    const { ref, state, row, status } = await guestTarget(context, vmid)
    const snapshot = context.snapshot()
    const known = snapshot.guests.find((g) => g.vmid === vmid)
    const [config, snapshots] = status ? await detailsOf(context, ref) : []
    // A guest that runs has its disks.
    const { volumes } = config && status?.status === 'stopped' ? disksOf(config) : { volumes: [] }
    const { missing } = await checkVolumes(context, ref.node, volumes)
    const protectedObject = context.protection()?.of({ kind: 'guest', id: String(vmid) })
    const name = nameOf(status?.name ?? row.name ?? known?.name)
    const lock = status?.lock ?? row.lock
    const wrong = context.problems().filter(({ object }) => object === keyOf('guest', vmid))
    const runs = status !== undefined && status.status === 'running'
    return {
      text: joinLines([
        `${vmid} ${name}: ${ref.kind === 'lxc' ? 'container' : 'virtual machine'} on ${ref.node}, ${state}${known && state === known.condition ? ` for ${known.atLeast ? 'at least ' : ''}${age(known.since, now)}` : ''}; ${status ? 'read just now' : 'its node does not answer'}.`,
        ...wrong.map((one) => `Open incident #${one.incident}: ${harmless(sentenceOf(one), 240)}`),
        lock !== undefined && `Locked: ${nameOf(lock)}`,
        runs && `CPU ${formatCpu(status.cpu, status.cpus)}, up for ${duration(status.uptime)}`,
        runs &&
          status.maxmem !== undefined &&
          `Memory ${formatUsage({ used: status.mem ?? 0, total: status.maxmem })}`,
        !runs && status?.maxmem !== undefined && `Memory when it runs: ${bytes(status.maxmem)}`,
        known?.disk && `Disk ${formatUsage(known.disk)}`,
        runs && known?.net && `Network in ${rate(known.net.in)}, out ${rate(known.net.out)}`,
        describeDisks(config),
        missing.length > 0 &&
          `These disks no longer exist: ${missing.map((v) => nameOf(v, 80)).join(', ')}`,
        `Tags: ${joinNames(status?.tags ?? row.tags)}`,
        config &&
          `Starts at boot: ${config.onboot ? 'yes' : 'no'}${config.protection ? '; Proxmox refuses to delete it' : ''}`,
        ref.kind === 'qemu' && status && `Guest agent: ${status.agent ? 'configured' : 'none'}`,
        status?.ha?.managed && `HA: ${nameOf(status.ha.state) || 'managed'}`,
        snapshots && `Snapshots: ${joinNames(snapshots.map((s) => s.name))}`,
        describeBackup(snapshot, vmid, now),
        protectedObject && `Protected: ${harmless(protectedObject.why[0], 160)}`,
      ]),
      data: {
        vmid,
        name,
        kind: ref.kind,
        node: ref.node,
        state,
        lock: lock === undefined ? null : nameOf(lock),
        tags: (status?.tags ?? row.tags).slice(0, 20).map((t) => nameOf(t)),
        cpu: (runs ? status.cpu : undefined) ?? null,
        cores: status?.cpus ?? known?.cores ?? null,
        memory: runs ? { used: status.mem ?? null, total: status.maxmem ?? null } : null,
        uptimeS: runs ? status.uptime : null,
        onboot: config?.onboot ?? null,
        snapshots: snapshots?.slice(0, 40).map((s) => nameOf(s.name)) ?? null,
        protected: protectedObject !== undefined,
      },
    }
  },
})

type Ref = Parameters<ToolContext['proxmox']['guests']['config']>[0]

/** Configuration and snapshots, as far as the token may read them. */
const detailsOf = (context: ToolContext, ref: Ref) => {
  const { guests } = context.proxmox
  const options = { timeout: TIMEOUT_MS }
  return Promise.all([
    guests.config(ref, options).catch(() => undefined),
    guests.snapshots(ref, options).catch(() => undefined),
  ])
}

const DISK = /^(?:rootfs|mp\d+|(?:scsi|virtio|sata|ide)\d+)$/

const describeDisks = (config: GuestConfig | undefined): string | false => {
  const disks = Object.entries(config?.all ?? {}).filter(
    ([key, value]) => DISK.test(key) && !/media=cdrom/.test(value),
  )
  const words = disks.slice(0, 8).map(([key, value]) => {
    const size = /(?:^|,)size=([\w.]+)/.exec(value)?.[1]
    return `${key} ${nameOf(value.split(',')[0], 48)}${size ? ` ${size}` : ''}`
  })
  return disks.length > 0 && `${count(disks.length, 'disk')}: ${words.join('; ')}`
}

const describeBackup = (
  snapshot: ClusterSnapshot,
  vmid: GuestState['vmid'],
  now: number,
): string | false => {
  const b = snapshot.backups.find((row) => row.vmid === vmid)
  if (!b) return false
  const job = jobWords(b)
  if (b.last)
    return `Last backup ${age(b.last.at, now)} ago on ${nameOf(b.last.storage)} (${b.count} kept, ${job})${ownerCaveat(b)}`
  return isNeverBackedUp(snapshot.parts.backups, b)
    ? `Never backed up; ${job}`
    : `No backup found, but not all can be seen; ${job}`
}
