/** Gathers what Jarvis could put back for an application, and which of its data no backup covers. */

import { parseKey } from '../../lib/base/keys.ts'
import { isBelow } from '../../lib/base/sanitize.ts'
import { refIn } from '../../lib/base/sites.ts'
import type { JudgedApplication } from '../../lib/cluster/applications/types.ts'
import type { ServiceState } from '../../lib/cluster/changes/services/types.ts'
import { listWaysBack } from '../../lib/jobs/versions/ways-back.ts'
import type { ProtectionView } from '../../views/applications/protection.ts'
import { createJudge } from '../backups/judge.ts'
import type { AppContext } from '../context.ts'

const MOST_FOLDERS = 8

/** A container sees only its volumes. A unit may use any mount of its machine, so all count for it. */
const selectUsed = (mounts: readonly string[], services: readonly ServiceState[]): string[] => {
  if (services.length === 0 || services.some(({ volumes }) => !volumes)) return [...mounts]
  const volumes = services.flatMap((one) => one.volumes ?? [])
  return mounts.flatMap((mount) =>
    volumes.some((one) => isBelow(mount, one))
      ? mount
      : volumes.filter((one) => isBelow(one, mount)),
  )
}

export const readProtection = (
  app: AppContext,
  application: JudgedApplication,
): ProtectionView | undefined => {
  const { site, machine } = application
  if (!machine) return undefined
  const { changes, inventory } = app.sites.of(site)
  const { kind, ref } = parseKey(machine)
  const vmid = Number(ref)
  const services = (changes.surveyOf(machine)?.services ?? []).filter(({ name }) =>
    application.services.some((one) => one.name === name),
  )
  const { leftOut = [], mountPoints = {} } = inventory.of(vmid) ?? {}
  const mounts = [
    ...leftOut.flatMap((key) => mountPoints[key] ?? []),
    ...services.flatMap(({ shares = [] }) => shares),
  ]
  const backup = app.cluster
    .snapshot()
    .backups.find((one) => one.site === site && one.vmid === vmid)
  return {
    ref: refIn(site, ref),
    isOnNode: kind === 'node',
    waysBack: listWaysBack(app.clusterJobs, application),
    isSurveyed: services.length > 0,
    keepsCopies: changes.copies.isOn(),
    keepsVersions: app.clusterJobs.versionConsent.read() === true,
    backup: backup && createJudge(app)(backup),
    isVital: kind === 'guest' && app.clusterJobs.isVital(site, vmid),
    folders: [...new Set(selectUsed(mounts, services))].slice(0, MOST_FOLDERS),
    disks: leftOut.filter((key) => !mountPoints[key]),
  }
}
