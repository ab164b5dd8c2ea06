/** Parameters of new guests, and the resulting configuration. */

import { type Guest, MiB } from '../../world/types.ts'
import {
  boolean,
  configId,
  dnsName,
  integer,
  items,
  needed,
  oneOf,
  pairs,
  property,
  type Rules,
  storageId,
  tagList,
  text,
  type Values,
  vmid,
} from '../parameters.ts'
import { died } from '../response.ts'
import { containerNet, diskRules } from './guests.ts'

export const common = (v: Values) => ({
  ...(v.cores ? { cores: Number(v.cores) } : {}),
  ...(v.memory ? { memory: Number(v.memory) * MiB } : {}),
  ...(v.onboot ? { onboot: v.onboot === '1' } : {}),
  ...(v.tags ? { tags: items(v.tags) } : {}),
  ...(v.description ? { description: `${v.description}\n` } : {}),
  ...(v.pool ? { pool: v.pool } : {}),
})

/** The remaining configuration keys of a container. */
export const ownOf = (v: Values, { net }: Guest): Record<string, string | number> => {
  const card =
    v.net0 === undefined ? undefined : { ...pairs(v.net0), hwaddr: net.hwaddr, type: 'veth' }
  const kept = ['features', 'nameserver', 'searchdomain'].flatMap((key) =>
    v[key] ? [[key, v[key]] as const] : [],
  )
  return {
    ostype: /vztmpl\/([a-z]+)/.exec(v.ostemplate ?? '')?.[1] ?? 'unmanaged',
    swap: Number(v.swap ?? 512),
    ...(v.unprivileged === '0' ? {} : { unprivileged: 1 }),
    ...Object.fromEntries(kept),
    ...(card
      ? {
          net0: Object.entries(card)
            .map(([key, value]) => `${key}=${value}`)
            .join(','),
        }
      : {}),
  }
}

/** Throws before the task starts if a line is not a public key (recorded). */
export const refuseKeys = (keys: string | undefined): void => {
  const lines = (keys ?? '').split('\n').filter((line) => line.trim() !== '')
  if (!lines.every((line) => /^(?:ssh|ecdsa|sk)-\S+ [A-Za-z0-9+/]+=*(?: |$)/.test(line.trim())))
    throw died('SSH public key validation error')
}

export const fakeHash = (random: () => number): string =>
  Buffer.from(Array.from({ length: 32 }, () => Math.floor(random() * 256)))
    .toString('base64')
    .replace(/=+$/, '')

const shared: Rules = {
  vmid: needed(vmid),
  cores: integer(1),
  description: text(8192),
  force: boolean,
  unique: boolean,
  onboot: boolean,
  pool: configId(),
  protection: boolean,
  start: boolean,
  storage: storageId,
  tags: tagList,
}
export const containerRules: Rules = {
  ...shared,
  ostemplate: needed(text(255)),
  restore: boolean,
  hostname: dnsName,
  memory: integer(16),
  swap: integer(0),
  rootfs: text(),
  ...diskRules('lxc'),
  net0: property('net0', containerNet, ['name']),
  nameserver: text(),
  searchdomain: text(),
  features: text(),
  unprivileged: boolean,
  password: text(),
  'ssh-public-keys': text(65_536),
  ostype: oneOf(
    ...'debian devuan ubuntu centos fedora opensuse archlinux alpine gentoo nixos unmanaged'.split(
      ' ',
    ),
  ),
}
export const machineRules: Rules = {
  ...shared,
  archive: text(255),
  name: dnsName,
  memory: text(),
  sockets: integer(1),
  ostype: text(),
  scsihw: text(),
  scsi0: text(),
  net0: text(),
  boot: text(),
  agent: text(),
}
