/** The configuration of a guest in plain words: cores, memory, disks, network, start-up. */

import type { GuestKind } from '../../lib/base/conditions.ts'
import { bytes, DASH } from '../../lib/base/format.ts'
import { cut } from '../../lib/base/output/columns.ts'
import type { GuestConfig } from '../../lib/cluster/proxmox/guest-decode.ts'
import { shown } from '../components/safe-text.ts'

type Config = Pick<GuestConfig, 'all' | 'onboot' | 'protection' | 'tags' | 'description'>

/** The codes of virtual machines (man qm.conf); those of containers are names already. */
const OS_TYPES: Record<string, string> = {
  ...{ l24: 'Linux 2.4', l26: 'Linux', wxp: 'Windows XP', w2k: 'Windows 2000' },
  ...{ w2k3: 'Windows 2003', w2k8: 'Windows 2008', wvista: 'Windows Vista', win7: 'Windows 7' },
  ...{ win8: 'Windows 8', win10: 'Windows 10', win11: 'Windows 11', solaris: 'Solaris' },
}

const MIB = 1024 ** 2
const LONGEST = 80
const LONGEST_NOTES = 1000

const CORE_KEYS = ['cores', 'sockets', 'cpulimit']
const MEMORY_KEYS = ['memory', 'swap', 'balloon']

/** Names and values in the order of the page, safe to show. Proxmox gives the new value of a `pending` key. */
export const configPairs = (
  kind: GuestKind,
  config: Config,
  pending: readonly string[] = [],
): [string, string][] => {
  const { all } = config
  const mark = (value: string, keys: readonly string[]): string =>
    keys.some((key) => pending.includes(key)) ? `${value} (pending until its next start)` : value
  // The key meta holds no setting of the owner.
  const others = pending.filter((key) => ![...CORE_KEYS, ...MEMORY_KEYS, 'meta'].includes(key))
  const rows: [string, string | undefined][] = [
    ['Cores', mark(coresOf(all), CORE_KEYS)],
    ['Memory', mark(memoryOf(all), MEMORY_KEYS)],
    ...disksOf(all),
    ...netsOf(all),
    ...(kind === 'lxc'
      ? ([
          ['Unprivileged', all.unprivileged === '1' ? 'yes' : 'no'],
          ['Features', all.features],
        ] satisfies [string, string | undefined][])
      : ([['Guest agent', /^(1|enabled=1)/.test(all.agent ?? '') ? 'on' : 'off']] satisfies [
          string,
          string,
        ][])),
    ['OS type', OS_TYPES[all.ostype ?? ''] ?? all.ostype],
    ['Start at boot', config.onboot ? withOrder(all.startup) : 'no'],
    ['Protection', config.protection ? 'on: Proxmox refuses to delete it or its disks' : undefined],
    ['Tags', config.tags.join(', ') || undefined],
    ['Pending', others.length > 0 ? `${others.join(', ')}, until its next start` : undefined],
    ['Notes', withoutTags(config.description) || undefined],
  ]
  return rows.flatMap(([what, is]) =>
    is === undefined
      ? []
      : [[what, cut(shown(is), what === 'Notes' ? LONGEST_NOTES : LONGEST)] as [string, string]],
  )
}

/** Popular install scripts write their notes as HTML. */
const withoutTags = (notes = '') =>
  notes
    .replace(/<\/?[a-z][a-z\d]*(\s[^<>]*|\/)?>/gi, ' ')
    .replace(/\s+/g, ' ')
    .trim()

const coresOf = ({ cores, sockets, cpulimit }: Config['all']) => {
  const many = sockets && sockets !== '1' ? `${sockets} × ${cores ?? '1'}` : (cores ?? 'all')
  return cpulimit && cpulimit !== '0' ? `${many}, at most ${cpulimit}` : many
}

const memoryOf = ({ memory, swap, balloon }: Config['all']) => {
  const mib = (text: string | undefined) => bytes(Number.parseInt(text ?? '', 10) * MIB)
  // A property string since 8.1: `current=2048` (qemu-server, Memory.pm).
  const size = mib(memory?.replace(/^current=/, '') ?? '512')
  const more = swap && swap !== '0' ? `, swap ${mib(swap)}` : ''
  return `${size}${more}${balloon === '0' ? ', fixed' : ''}`
}

/** `local-lvm:vm-100-disk-0,size=32G` is `32 GiB on local-lvm`. */
export const disksOf = (all: Config['all']): [string, string][] =>
  Object.entries(all).flatMap(([key, value]) => {
    if (!/^(rootfs|mp\d+|(scsi|virtio|sata|ide|efidisk|tpmstate)\d+)$/.test(key)) return []
    if (/media=cdrom/.test(value) && /^none/.test(value)) return []
    const size = /(?:^|,)size=([\d.]+)([KMGT]?)/.exec(value)
    const store = /^([^:,]+):/.exec(value)?.[1]
    const words = [size ? `${size[1]} ${size[2] || 'K'}${size[2] ? 'iB' : ''}` : DASH]
    if (store) words.push(`on ${store}`)
    return [[key === 'rootfs' ? 'Root disk' : `Disk ${key}`, words.join(' ')]]
  })

/** Bridge, VLAN and address; the MAC is long and rarely needed. */
export const netsOf = (all: Config['all']): [string, string][] =>
  Object.entries(all).flatMap(([key, value]) => {
    if (!/^net\d+$/.test(key)) return []
    const part = (name: string) => new RegExp(`(?:^|,)${name}=([^,]+)`).exec(value)?.[1]
    const tag = part('tag')
    const words = [part('bridge') ?? 'no bridge', ...(tag ? [`VLAN ${tag}`] : []), part('ip')]
    return [[`Network ${key.slice(3)}`, words.filter(Boolean).join(', ')]]
  })

const withOrder = (startup: string | undefined) => {
  const order = /(?:^|,|order=)(\d+)/.exec(startup ?? '')?.[1]
  return order ? `yes, order ${order}` : 'yes'
}
