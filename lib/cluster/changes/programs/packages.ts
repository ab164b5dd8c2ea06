/** Finds the packages without which a service could not go back to its present state. Pure. */
import type { ServiceState } from '../services/types.ts'

/** `installedAt` is in ms. */
export type UsedPackage = { name: string; version: string; installedAt: number | undefined }

/** The whole system depends on the exact versions from these sources, so they cannot go back for one service. */
const OF_THE_SYSTEM = /^(?:glibc|gcc-\d+|systemd|util-linux|bash|dash|coreutils|perl|pam)$/
/** Samba loads the libraries of Ceph, for example, which must not go back for it on a node. */
const OF_PROXMOX =
  /^(?:(?:lib|rust-)?(?:pve|proxmox)-|(?:ceph|corosync|kronosnet|libqb|lxc|lxcfs|qemu-server|zfs-linux|lvm2|ifupdown2|openssh)$)/
const OF_DOCKER = /^(?:docker-ce|docker\.io|containerd(?:\.io)?|runc)$/
const ROW = /^installed ([a-z0-9][\w+.-]{0,79}) (\S+) (\d[\w.+~:-]{0,79}) (\d{0,11})$/gm
const MOST_PACKAGES = 150

/** Packages from one source require each other's exact version, so all of them count. */
export const listUsedPackages = (
  { kind, packages, mapped = [] }: ServiceState,
  output: string,
  toOwnTime: (at: number) => number | undefined,
): UsedPackage[] => {
  const rows = [...output.matchAll(ROW)]
  const isNode = rows.some(([, name]) => name === 'pve-manager')
  const isUsed = (name = ''): boolean =>
    kind === 'container' ? OF_DOCKER.test(name) : packages.includes(name) || mapped.includes(name)
  const sources = new Set(rows.filter(([, name]) => isUsed(name)).map(([, , source]) => source))
  return rows
    .filter(([, , source = '']) => sources.has(source) && !OF_THE_SYSTEM.test(source))
    .filter(([, , source = '']) => !isNode || !OF_PROXMOX.test(source))
    .slice(0, MOST_PACKAGES)
    .map(([, name = '', , version = '', at]) => ({
      name,
      version,
      installedAt: toOwnTime(Number(at) * 1000),
    }))
}
