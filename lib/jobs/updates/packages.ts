/** What apt or apk plans to change. Pure. */
import { AppError } from '../../base/errors.ts'
import { count } from '../../base/format.ts'

/** Without `from` it is new; without `to` it is removed. Only apt tells `isSecurity`. */
export type Package = {
  name: string
  from?: string | undefined
  to?: string | undefined
  isSecurity?: true
}

export const NAME = '(?<name>[A-Za-z0-9][\\w.+:-]{0,199})'
const version = (group: string): string => `(?<${group}>\\d[\\w.+:~-]{0,199})`
const STEP = '^\\( *\\d+/\\d+\\)'
const FORMS = [
  `^Inst ${NAME} (?:\\[${version('from')}\\] )?\\(${version('to')} `,
  `^(?:Remv|Purg) ${NAME} \\[${version('from')}\\]`,
  `${STEP} (?:Upgrading|Downgrading|Replacing) ${NAME}(?:@\\S+)? \\(${version('from')} -> ${version('to')}\\)`,
  `${STEP} Installing ${NAME}(?:@\\S+)? \\(${version('to')}\\)`,
  `${STEP} Purging ${NAME}(?:@\\S+)? \\(${version('from')}\\)`,
].map((form) => new RegExp(form))

/** Among the origins: `Debian-Security:13/stable-security`, `UbuntuESMApps:24.04/noble-apps-security`. */
const SECURITY = /^Inst [^(]*\([^)]*(?: Debian-Security:|[ :/][a-z-]{1,40}-security[, ])/

/** From `apt-get -s` or `apk upgrade --simulate`, by name. Throws rather than overlook a change. */
export const parsePlan = (output: string): Package[] => {
  const found = new Map<string, Package>()
  for (const line of output.split('\n')) {
    const groups = FORMS.map((form) => form.exec(line)?.groups).find(Boolean)
    if (groups) {
      const { name = '', from, to } = groups
      const one: Package = { ...found.get(name), name, ...(from && { from }), ...(to && { to }) }
      if (SECURITY.test(line)) one.isSecurity = true
      found.set(name, one)
    } else if (/^(?:Inst|Remv|Purg|\([\d /]+\) (?:Upgrading|Installing|Purging)) /.test(line))
      throw new AppError(
        'failed',
        'The package manager has planned a change that Jarvis cannot read.',
      )
  }
  return [...found.values()].sort((a, b) => (a.name < b.name ? -1 : 1))
}

/** As `apt-get install` takes them. */
export const pinsOf = (packages: readonly Package[]): string[] =>
  packages.map(({ name, to }) => (to ? `${name}=${to}` : `${name}-`))

export const describePackage = ({ name, from, to }: Package): string =>
  from && to ? `${name} ${from} -> ${to}` : `${name} ${to ? `${to} (new)` : `${from} (REMOVED)`}`

export const isSamePlan = (a: readonly Package[], b: readonly Package[]): boolean =>
  a.map(describePackage).join() === b.map(describePackage).join()

/** Why a plan is more than `wanted` and its new dependencies; undefined if it is not. */
export const whyNoSubset = (
  plan: readonly Package[],
  wanted: readonly Package[],
): string | undefined => {
  const other = plan.find(
    ({ name, from, to }) => from && !wanted.some((one) => one.name === name && one.to === to),
  )
  if (!other) return undefined
  return other.to
    ? `the chosen updates would also install ${other.name} ${other.to}, which is not among them.`
    : `the chosen updates would remove ${other.name}.`
}

export const countPackages = (packages: readonly Package[]): string =>
  count(packages.length, 'package')

/** Their first number is that of the release; for Alpine the first two. */
const RELEASES: Record<string, RegExp> = {
  'base-files': /^\d+/,
  'proxmox-ve': /^\d+/,
  'pve-manager': /^\d+/,
  'ceph-mon': /^\d+/,
  'alpine-release': /^\d+\.\d+/,
}
const OF_PROXMOX = /^(?:proxmox-|pve-|libpve-|qemu-server|corosync|lxc-pve)/
/** A kernel is replaced by its signed build, and `proxmox-ve` depends on the default one. */
const ONE_KERNEL = /^(?:proxmox|pve)-(?:kernel|headers)-\d/

/** Why this is more than an update; undefined if it is one. */
export const whyNoUpdate = (packages: readonly Package[]): string | undefined => {
  const removed = packages.filter(
    ({ name, to }) => !to && OF_PROXMOX.test(name) && !ONE_KERNEL.test(name),
  )
  if (removed.length > 0)
    return `it would remove ${removed.map(({ name }) => name).join(', ')}. Check its repositories.`
  const major = packages.find(({ name, from, to }) => {
    const release = Object.hasOwn(RELEASES, name) && RELEASES[name]
    return release && from && to && release.exec(from)?.[0] !== release.exec(to)?.[0]
  })
  return major && `it would change the major release (${describePackage(major)}). Do that by hand.`
}

export const hasKernel = (packages: readonly Package[]): boolean =>
  packages.some(({ name, to }) => to && /^(?:(?:proxmox|pve)-kernel-\d|linux-image-)/.test(name))
