/** Lists, state, configuration and addresses of guests. */

import { createHash } from 'node:crypto'
import { disksOf, furtherDisks, isDiskKey, isUnused } from '../../world/disks.ts'
import { isHaManaged } from '../../world/ha.ts'
import { configPath, type Guest, inBrief, isRunning, type Kind, MiB } from '../../world/types.ts'
import {
  boolean,
  configId,
  dnsName,
  integer,
  items,
  oneOf,
  pairs,
  property,
  type Rules,
  tagList,
  text,
} from '../parameters.ts'
import { died, noSuchGuest } from '../response.ts'
import { type Call, type Kit, type Route, route } from '../routing.ts'
import { changeDisks } from './disk-changes.ts'
import { haStateOf } from './ha.ts'
import { liveRow, tagsOf } from './rows.ts'

/** The guest in the path. A wrong node or kind causes a 500 that names a file. */
export const guestIn = ({ world }: Kit, kind: Kind, { values }: Call): Guest => {
  const found = world.guestOn(kind, values.node!, values.vmid!)
  if (!found) throw noSuchGuest(kind, values.node!, values.vmid!)
  return found
}

type Config = Record<string, string | number>

const metaOf = ({ kind, isEmpty, identity }: Guest): Config => {
  const members = kind === 'qemu' && !isEmpty ? ['creation-qemu=10.1.2', 'ctime=1795163082'] : []
  if (identity) members.push(`rtime=${identity.rtime}`, `uid=${identity.uid}`)
  return members.length > 0 ? { meta: members.join(',') } : {}
}

export const configOf = (guest: Guest): Config => {
  if (guest.isReserved && guest.lock) return { lock: guest.lock, digest: '0'.repeat(40) }
  if (guest.isEmpty) return { memory: '128', ...metaOf(guest), digest: '0'.repeat(40) }
  const { disk } = guest
  const size = `${disk.volid},size=${Math.round(disk.size / 1024 ** 3)}G`
  const common: Config = {
    ...metaOf(guest),
    cores: guest.cores,
    ...(guest.onboot ? { onboot: 1 } : {}),
    ...(guest.tags.length ? { tags: tagsOf(guest) } : {}),
    ...(guest.description ? { description: guest.description } : {}),
    ...(guest.protection ? { protection: 1 } : {}),
    ...(guest.isTemplate ? { template: 1 } : {}),
    ...(guest.lock ? { lock: guest.lock } : {}),
    ...(guest.parent ? { parent: guest.parent } : {}),
  }
  const config: Config =
    guest.kind === 'lxc'
      ? {
          ...common,
          hostname: guest.name,
          memory: Math.round(guest.memory / MiB),
          arch: 'amd64',
          rootfs: size,
          ...(guest.own ?? defaultsOf(guest)),
        }
      : {
          ...common,
          name: guest.name,
          // A string for VMs, a number for containers.
          memory: String(Math.round(guest.memory / MiB)),
          ostype: 'l26',
          boot: 'order=scsi0;net0',
          scsi0: size,
          scsihw: 'virtio-scsi-single',
          net0: `virtio=${guest.net.hwaddr},bridge=vmbr0`,
          ...(guest.agent ? { agent: '1' } : {}),
          ...guest.own,
        }
  const digest = createHash('sha1').update(JSON.stringify(config)).digest('hex')
  return { ...config, digest }
}

export const defaultsOf = ({ net }: Guest): Config => ({
  swap: 0,
  ostype: 'debian',
  unprivileged: 1,
  features: 'nesting=1',
  net0: `name=eth0,bridge=vmbr0,hwaddr=${net.hwaddr},ip=${net.ip}/24,type=veth`,
})

/** Without `hwaddr` the card gets a new address (recorded). */
const setNetwork = (guest: Guest, net0: string, random: () => number) => {
  if (guest.kind === 'qemu') {
    guest.own = { ...guest.own, net0 }
    return
  }
  const byte = () =>
    Math.floor(random() * 256)
      .toString(16)
      .padStart(2, '0')
      .toUpperCase()
  const hwaddr = pairs(net0).hwaddr ?? `BC:24:11:${byte()}:${byte()}:${byte()}`
  const card = { ...pairs(net0), hwaddr, type: 'veth' }
  const text = Object.entries(card).map(([key, value]) => `${key}=${value}`)
  guest.net.hwaddr = hwaddr
  guest.own = { ...(guest.own ?? defaultsOf(guest)), net0: text.join(',') }
}

/** Cores and memory with which a virtual machine was started, and the state that began then. */
const startedWith = new WeakMap<Guest, { state: unknown; config: Config }>()

const runningConfigOf = (guest: Guest): Config => {
  const started = startedWith.get(guest)
  return started && started.state === guest.states.at(-1) ? started.config : {}
}

/** Sets the parameters of `PUT config`, or the options of `pct set` and `qm set`. */
export const applyConfig = (guest: Guest, values: Call['values'], random: () => number): void => {
  if (guest.kind === 'qemu' && isRunning(guest)) {
    const config = {
      cores: guest.cores,
      memory: String(guest.memory / MiB),
      ...runningConfigOf(guest),
    }
    startedWith.set(guest, { state: guest.states.at(-1), config })
  }
  const gone = items(values.delete)
  const name = guest.kind === 'lxc' ? values.hostname : values.name
  if (values.unprivileged !== undefined)
    throw died("unable to modify read-only option: 'unprivileged'")
  if (name !== undefined) guest.name = name
  if (values.net0 !== undefined) setNetwork(guest, values.net0, random)
  if (values.tags !== undefined) guest.tags = items(values.tags)
  if (values.description !== undefined) guest.description = `${values.description}\n`
  if (values.onboot !== undefined) guest.onboot = values.onboot === '1'
  if (values.protection !== undefined) guest.protection = values.protection === '1'
  if (values.cores !== undefined) guest.cores = Number(values.cores)
  if (values.memory !== undefined) guest.memory = Number(values.memory) * MiB
  if (gone.includes('tags')) guest.tags = []
  if (gone.includes('description')) delete guest.description
  if (gone.includes('onboot')) guest.onboot = false
  if (gone.includes('protection')) delete guest.protection
  for (const key of gone) delete guest.own?.[key]
}

export const guestRoutes = (kit: Kit, kind: Kind): Route[] => {
  const { world, access, writeFile } = kit
  const root = `/nodes/{node}/${kind}`
  const base = `${root}/{vmid}`
  const audit = ['/vms/{vmid}', ['VM.Audit']] as const
  const far = { remote: true, privileged: true }

  const list = ({ caller, node, values }: Call) => {
    // With LXC 5 this happens in two of three cases (measured); here exactly once per stop, so that
    // tests can rely on it.
    const leaving = world.guestsOn(node.name).find((g) => g.kind === kind && g.leaving)
    if (leaving) {
      leaving.leaving = false
      throw died('failed to read from command socket: Connection reset by peer')
    }
    return world
      .guestsOn(node.name)
      .filter((g) => g.kind === kind && access.can(caller, `/vms/${g.vmid}`, ['VM.Audit']))
      .map((g) => liveRow(kit, g, values.full === '1'))
  }

  const current = (call: Call) => {
    const guest = guestIn(kit, kind, call)
    return {
      ...liveRow(kit, guest, true),
      ha: isHaManaged(guest) ? { managed: 1, state: haStateOf(guest) } : { managed: 0 },
      ...(guest.agent ? { agent: 1 } : {}),
    }
  }

  const pending = (call: Call) => {
    const guest = guestIn(kit, kind, call)
    const running = runningConfigOf(guest)
    return Object.entries(configOf(guest)).map(([key, value]) => {
      if (key === 'meta' && guest.pendingUid)
        return { key, value, pending: `uid=${guest.pendingUid}` }
      return (running[key] ?? value) === value
        ? { key, value }
        : { key, value: running[key], pending: value }
    })
  }

  const update = async (call: Call) => {
    const guest = guestIn(kit, kind, call)
    const { values } = call
    if (guest.lock) throw died(`${inBrief(kind)} is locked (${guest.lock})`)
    if (call.caller.authid !== 'root@pam' && furtherDisks({ own: values }).some((d) => !d.storage))
      throw died('Only root can pass arbitrary filesystem paths.')
    if (values.digest && values.digest !== configOf(guest).digest)
      throw died('detected modified configuration - file changed by other user? Try again.')
    await writeFile(configPath(kind, guest.node, guest.vmid))
    if (kind === 'lxc' && Object.keys(values).some(isDiskKey)) guest.own ??= defaultsOf(guest)
    changeDisks(world, guest, values)
    world.datacenter.identify(guest)
    applyConfig(guest, values, world.random)
    return null
  }

  return [
    route('GET', root, 'all', list, {
      ...far,
      ...(kind === 'qemu' ? { rules: { full: boolean } } : {}),
    }),
    route(
      'GET',
      base,
      'all',
      (call) =>
        guestIn(kit, kind, call) && sub('config', 'pending', 'snapshot', 'status', 'rrddata'),
      { remote: true },
    ),
    route(
      'GET',
      `${base}/status`,
      'all',
      (call) => guestIn(kit, kind, call) && sub('current', 'start', 'stop', 'shutdown'),
      { remote: true },
    ),
    route('GET', `${base}/status/current`, audit, current, far),
    route('GET', `${base}/config`, audit, (call) => configOf(guestIn(kit, kind, call)), {
      remote: true,
      rules: { current: boolean, snapshot: configId(40) },
    }),
    route('GET', `${base}/pending`, audit, pending, { remote: true }),
    route('PUT', `${base}/config`, ['/vms/{vmid}', configRights, 'any'], update, {
      ...far,
      rules: configRules(kind),
    }),
    route(
      'GET',
      `${base}/feature`,
      audit,
      (call) => ({
        hasFeature: canSnapshot(kit, guestIn(kit, kind, call)) ? 1 : 0,
        ...(kind === 'qemu' ? { nodes: [call.node.name] } : {}),
      }),
      {
        ...far,
        rules: {
          feature: { ...oneOf('snapshot', 'clone', 'copy'), required: true },
          snapname: configId(40),
        },
      },
    ),
    ...(kind === 'lxc' ? [interfaces(kit, base)] : []),
  ]
}

/**
 * Every attached disk must support snapshots. Thin LVM, ZFS and btrfs do; raw images in directories
 * (measured), thick LVM and folders of the node do not.
 */
export const canSnapshot = ({ world }: Kit, guest: Guest): boolean =>
  disksOf(guest)
    .filter((disk) => !isUnused(disk))
    .every(({ storage = '' }) =>
      ['lvmthin', 'zfspool', 'btrfs'].includes(world.storage(storage)?.type ?? ''),
    )

const sub = (...names: string[]) => names.map((name) => ({ subdir: name, name }))

const configRights = [
  'VM.Config.Disk',
  'VM.Config.CPU',
  'VM.Config.Memory',
  'VM.Config.Network',
  'VM.Config.Options',
]
/** The lab knows three further disks. */
export const diskRules = (kind: Kind): Rules =>
  kind === 'lxc'
    ? { mp0: text(), mp1: text(), mp2: text() }
    : { scsi1: text(), scsi2: text(), scsi3: text() }

const configRules = (kind: Kind) => ({
  ...diskRules(kind),
  [kind === 'lxc' ? 'hostname' : 'name']: dnsName,
  ...(kind === 'lxc' ? { swap: integer(0), unprivileged: boolean } : {}),
  cores: integer(1),
  memory: integer(16),
  onboot: boolean,
  protection: boolean,
  tags: tagList,
  description: text(8192),
  digest: text(64),
  delete: text(),
  net0: kind === 'lxc' ? property('net0', containerNet, ['name']) : text(),
})

/** Options of a container's network card (pve-container PVE/LXC/Config.pm). */
export const containerNet =
  'name bridge firewall gw gw6 host-managed hwaddr ip ip6 link_down mtu rate tag trunks type'.split(
    ' ',
  )

const interfaces = (kit: Kit, base: string): Route =>
  route(
    'GET',
    `${base}/interfaces`,
    ['/vms/{vmid}', ['VM.Audit']],
    (call) => {
      const guest = guestIn(kit, 'lxc', call)
      // A stopped container returns null without an error.
      if (!isRunning(guest)) return null
      return [address('lo', '00:00:00:00:00:00', '127.0.0.1', 8), eth0(guest)]
    },
    { remote: true, privileged: true },
  )

/** Without an address until the container has booted (recorded). */
const eth0 = ({ net: { hwaddr, ip } }: Guest) => {
  const mac = hwaddr.toLowerCase()
  return ip === ''
    ? { name: 'eth0', hwaddr: mac, 'hardware-address': mac, 'ip-addresses': [] }
    : address('eth0', mac, ip, 24)
}

const address = (name: string, mac: string, ip: string, prefix: number) => ({
  name,
  hwaddr: mac,
  'hardware-address': mac,
  inet: `${ip}/${prefix}`,
  'ip-addresses': [{ 'ip-address': ip, 'ip-address-type': 'inet', prefix: String(prefix) }],
})
