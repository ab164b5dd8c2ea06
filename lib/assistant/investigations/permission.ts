/** The standing permission, with which a model fixes the outages of a guest unasked. It is proved anew before each script. */
import { someOf } from '../../base/format.ts'
import { type OwnershipFacts, ownerOf } from '../../base/ownership.ts'
import { harmless } from '../../base/sanitize.ts'
import type { SiteId } from '../../base/sites.ts'
import { identityIn } from '../../cluster/guest-inventory.ts'
import { guestScript, runOn } from '../../cluster/machine.ts'
import { disksIn } from '../../cluster/proxmox/guest-disks.ts'
import type { GuestRef } from '../../cluster/proxmox/guests.ts'
import { guestKey } from '../../jobs/steps/holds.ts'
import { foreignDisksIn, type GuestSettings, readSettings } from '../../jobs/steps/settings.ts'
import type { JobSite } from '../../jobs/steps/types.ts'
import { chooseFixer } from '../llm/fixer.ts'
import { type ReachSources, whyOutOfReach } from './reach.ts'
import type { InvestigationContext } from './types.ts'

type Sources = ReachSources & Pick<InvestigationContext, 'safety' | 'llm'>

/**
 * Reads only tables, because a share that does not answer would make any access hang. LXCFS is no share.
 * A VM sees the disks of a passed-through controller or USB port under their own model, and a container those of its node.
 */
const LIST_SHARES = guestScript(
  'writable-shares',
  `cat /proc/mounts /etc/fstab 2>/dev/null |
  awk '$1 !~ /^#/ && $3 ~ /^(nfs4?|cifs|smb3|ceph|9p|virtiofs|davfs|glusterfs|fuse[.](sshfs|rclone|glusterfs|s3fs))$/ && $4 !~ /(^|,)ro(,|$)/ { print "share", $2 }'
timeout 20 docker volume ls -q 2>/dev/null | xargs -r docker volume inspect --format '{{.Name}} {{.Options.type}} {{.Options.o}}' |
  awk '$2 ~ /^(nfs4?|cifs|smb3)$/ && $3 !~ /(^|,)ro(,|$)/ { print "share", $1 }'
[ "$1" = lxc ] || grep -sL QEMU /sys/block/sd*/device/model /sys/block/nvme*/device/model |
  awk -F/ '$4 !~ /[*]/ { print "share", "/dev/" $4 }'
echo end`,
)

const DISK = /(?:^|[ ,=])\/dev\/(?:sd|nvme|mmcblk|md|zd|zvol\/|disk\/|mapper\/|dm-)/

/** Raw lines can bind a folder of the node too. A device holds data only if it is a disk. */
const isPassedIn = (key: string, value = ''): boolean => {
  if (key === 'lxc.mount.entry') return !value.startsWith('/dev/') || DISK.test(value)
  return /^dev\d+$/.test(key) ? DISK.test(value) : /^(?:virtiofs\d+|lxc\.mount\.fstab)$/.test(key)
}

const listOutside = (settings: GuestSettings, { vmid }: GuestRef): string[] => {
  const foreign = foreignDisksIn(settings, vmid)
  const disks = disksIn(settings).filter(
    ({ key, isCdrom, options }) => foreign.includes(key) && !isCdrom && !options.includes('ro=1'),
  )
  const others = Object.keys(settings).filter((key) => isPassedIn(key, settings[key]))
  return [...disks.map(({ volume }) => volume), ...others]
}

const whyShared = async (site: JobSite, ref: GuestRef): Promise<string | undefined> => {
  const { stdout } = await runOn(site.ssh, ref, { script: LIST_SHARES, args: [ref.kind] })
  if (!/^end$/m.test(stdout)) return 'Jarvis cannot look into it.'
  const shares = [...new Set([...stdout.matchAll(/^share (.+)$/gm)].map(([, path]) => path!))]
  if (shares.length === 0) return undefined
  return `It can write to ${harmless(someOf(shares))}, which no snapshot covers.`
}

export type Fitness = { whyNot: string } | { whyNot?: undefined; identity: OwnershipFacts }

/** Reads the guest, and tells whether a snapshot would hold all that root can destroy there. Throws if it cannot be read. */
export const checkFitness = async (
  sources: Sources,
  id: SiteId,
  vmid: number,
  service?: string,
): Promise<Fitness> => {
  const site = sources.siteOf(id)
  const guest = site.cluster.guest(vmid)
  const protection = sources.safety.protectionIn(id)
  if (!guest || !protection) return { whyNot: 'Jarvis does not know its present state.' }
  if (site.runsIn(vmid) || site.mayRunIn(vmid)) return { whyNot: 'Jarvis itself may run in it.' }
  const reason = protection.of({ kind: 'guest', id: String(vmid) })?.why[0]
  if (reason) return { whyNot: `It is protected: ${reason}.` }
  const ref = { kind: guest.kind, node: guest.node, vmid }
  const settings = await readSettings(site, ref)
  if (ref.kind === 'lxc' && settings.unprivileged !== '1')
    return { whyNot: 'It is a privileged container, in which a script could reach its node.' }
  const outside = listOutside(settings, ref)
  if (outside.length > 0)
    return {
      whyNot: `It can write to ${harmless(someOf(outside))} of its node, which no snapshot covers.`,
    }
  const whyNot = (await whyShared(site, ref)) ?? whyOutOfReach(sources, id, vmid, service)
  return whyNot ? { whyNot } : { identity: identityIn(ref.kind, settings) }
}

export const hasPermission = (sources: Sources, id: SiteId, vmid: number): boolean => {
  const permission = sources.safety.settings.get().modelPermissions[guestKey(id, vmid)]
  return permission !== undefined && permission.model === chooseFixer(sources)?.id
}

export const whyNotPermitted = async (
  sources: Sources,
  id: SiteId,
  vmid: number,
  service: string | undefined,
): Promise<string | undefined> => {
  if (!hasPermission(sources, id, vmid)) return 'No admin has allowed this model to fix this guest.'
  const { identity: of } = sources.safety.settings.get().modelPermissions[guestKey(id, vmid)]!
  const fitness = await checkFitness(sources, id, vmid, service)
  if (fitness.whyNot !== undefined)
    return `The permission does not hold for this guest. ${fitness.whyNot}`
  // A guest that is built anew under the same name has other data, so the rule for backups applies.
  const isSame = ownerOf({ is: 'backup', of }, fitness.identity) === 'own'
  return isSame ? undefined : 'The permission was given for another guest with this number.'
}
