import { keyOf } from '../../../base/keys.ts'
import { harmless } from '../../../base/sanitize.ts'
import { disksIn } from '../../../cluster/proxmox/guest-disks.ts'
import type { GuestRef } from '../../../cluster/proxmox/guests.ts'
import type { Vmid } from '../../../cluster/proxmox/types.ts'
import type { GuestState } from '../../../cluster/state/types.ts'
import type { Presence } from '../../../incidents/diagnosis/presence/presence.ts'
import type { Jobs } from '../../jobs.ts'
import type { WhyPaused } from '../../schedules/approval.ts'
import { guestKey } from '../../steps/holds.ts'
import { type GuestSettings, readSettings } from '../../steps/settings.ts'
import type { JobSite } from '../../steps/types.ts'
import { canSnapshot } from '../../steps/way-back.ts'
import { readZfs } from '../../steps/zfs.ts'
import { replacedByRestore } from '../../steps/zfs-guard.ts'
import { describeUnseen, foreignOf, propertiesOf } from '../../steps/zfs-losses.ts'
import { deriveState } from '../probation/state.ts'
import type { UpdateServices } from '../services.ts'
import { listWitnesses } from '../witnesses.ts'
import { covers } from './bounds.ts'
import type { Bounds } from './store.ts'

export type ScheduleServices = UpdateServices & {
  jobs: Pick<Jobs, 'list' | 'openOn' | 'saved' | 'needingAttention' | 'whyHeld'>
  /** Jarvis depends on it, and so could not finish its rollback. */
  isVital(site: JobSite['id'], vmid: Vmid): boolean
  whyPaused: WhyPaused
  presence: Pick<Presence, 'of' | 'read'>
}

/** `text` is a clause about the guest: `it has no service check`. `mayPass`: perhaps within minutes. */
export type Lack = { text: string; mayPass?: boolean }

export const labelOf = ({ vmid, name }: GuestState): string =>
  `${vmid} ${harmless(name, 80)}`.trim()

export const coveredBy = (
  { copies }: UpdateServices,
  site: JobSite,
  bounds: Bounds,
): GuestState[] =>
  site.cluster
    .snapshot()
    .guests.filter((one) => covers(bounds, one) && !copies.has(site.id, one.vmid))

export const isBackingUp = ({ cluster }: JobSite, node: string): boolean =>
  cluster
    .snapshot()
    .tasks.some((one) => one.node === node && one.type === 'vzdump' && one.outcome === 'running')

/** From what Jarvis knows already. It leaves out the way back, which `whyNoWayBack` reads. */
export const lackOf = (
  { jobs, isVital, probations, isSuspected, presence }: ScheduleServices,
  site: JobSite,
  { vmid, node, condition, lock }: GuestState,
): Lack | undefined => {
  const checks = site.checksOf(vmid).filter(({ check }) => check.type !== 'push')
  const unsettled = jobs
    .needingAttention()
    .find(({ left }) => left?.key === guestKey(site.id, vmid) && !left.isAsBefore)
  if (isVital(site.id, vmid)) return { text: 'Jarvis depends on it' }
  if (site.isOci(vmid)) return { text: 'it is an OCI container, which only a new image updates' }
  if (checks.length === 0) return { text: 'it has no service check' }
  if (listWitnesses(site, vmid).every(({ check }) => check.type === 'push'))
    return { text: 'its checks accept 404, and so pass without an application' }
  if (unsettled) return { text: `job ${unsettled.id} has left it in need of attention` }
  if (site.isMuted({ node, vmid })) return { text: 'it is muted' }
  const flapping = checks.find(({ isFlapping }) => isFlapping)
  if (flapping) return { text: `its check ${harmless(flapping.check.name)} is flapping` }
  if (probations.of(site.id, vmid).some(isSuspected))
    return { text: 'something has failed since its last update, which is still on probation' }
  if (probations.of(site.id, vmid).some((one) => deriveState(one, false) === 'unstable'))
    return { text: 'it has failed repeatedly since its last update, which waits for your decision' }
  if (lock) return { text: `it is locked (${harmless(lock, 40)})`, mayPass: true }
  if (condition === 'unknown') return { text: 'its state is unknown', mayPass: true }
  if (condition !== 'running') return { text: 'it is not running' }
  if (presence.of(guestKey(site.id, vmid)))
    return { text: 'somebody is working in it', mayPass: true }
  if (site.mayRunIn(vmid))
    return {
      text: 'Jarvis may run in it. Say where it runs, with the variable JARVIS_RUNS_IN or with safety.runsIn in jarvis.yaml',
      mayPass: site.insideOf(keyOf('guest', vmid)) === undefined,
    }
  if (checks.every(({ last }) => !last))
    return { text: 'its checks have no result yet', mayPass: true }
  const passes = checks.some(({ last }) => last?.code === 'ok')
  return passes ? undefined : { text: 'none of its checks passes', mayPass: true }
}

/** What a rollback would not bring back, as a clause. Without snapshots, the way back is a backup. */
export const whyNoWayBack = async (
  site: JobSite,
  ref: GuestRef,
  settings: GuestSettings,
): Promise<string | undefined> => {
  if (await canSnapshot(site, ref)) return undefined
  const unsaved = disksIn(settings).filter(
    ({ isCdrom, isBackedUp, storage, options }) =>
      !isCdrom && !isBackedUp && (storage !== undefined || !options.includes('ro=1')),
  )
  if (unsaved.length > 0)
    return `it can take no snapshot, and no backup holds ${unsaved.map(({ key }) => key).join(', ')}`
  if (settings.protection === '1')
    return 'it can take no snapshot, and Protection forbids a restore'
  const snapshots = await site.proxmox.guests.snapshots(ref)
  if (snapshots.length > 0)
    return 'it can take no snapshot, and a restore would delete those that it has'
  const zfs = await readZfs(site, ref.node, replacedByRestore(ref, settings))
  if (zfs.whyUnseen) return `it can take no snapshot, and ${describeUnseen(zfs.whyUnseen)}`
  return foreignOf(zfs, []).length + propertiesOf(zfs).length > 0
    ? 'it can take no snapshot, and a restore would delete its ZFS snapshots or properties'
    : undefined
}

export const readWayBack = async (site: JobSite, ref: GuestRef): Promise<string | undefined> =>
  whyNoWayBack(site, ref, await readSettings(site, ref))
