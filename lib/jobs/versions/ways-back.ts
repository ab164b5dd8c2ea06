/** Lists the ways back that an application has before it breaks, the mildest first. */

import type { WayBackJson } from '../../cluster/applications/json.ts'
import type { Application } from '../../cluster/applications/types.ts'
import { isFileOf } from '../../cluster/changes/services/compare.ts'
import { listSupervisedWays } from '../../cluster/changes/services/supervised.ts'
import type { ServiceState } from '../../cluster/changes/services/types.ts'
import type { WorkingVersion } from '../../cluster/changes/working-version.ts'
import { findMachine } from '../../cluster/state/machines.ts'
import type { JobSite } from '../steps/types.ts'
import type { UpdateServices } from '../updates/services.ts'

type Services = Pick<UpdateServices, 'siteOf' | 'tests'> & {
  isVital(site: JobSite['id'], vmid: number): boolean
}

const toWay = (kind: WayBackJson['kind'], version?: string, at?: number): WayBackJson => ({
  kind,
  version: version ?? null,
  at: at === undefined ? null : new Date(at).toISOString(),
})

/** The copy of a library or a database does not bring the application itself back. */
const listKept = (versions: readonly WorkingVersion[], main: ServiceState): WayBackJson[] => {
  const used = versions.filter(({ services }) => services.includes(main.name))
  const whole = used.filter(({ kind }) => kind !== 'package')
  const own =
    whole.length > 0 ? whole : used.filter(({ subject }) => main.packages.includes(subject))
  const labels = new Set(own.filter(({ state }) => state === 'kept').map(({ label }) => label))
  return [...labels].map((label) => toWay('kept-version', label))
}

const listInside = (
  { changes }: JobSite,
  machine: string,
  application: Application,
): WayBackJson[] => {
  const { services = [], files = {} } = changes.surveyOf(machine) ?? {}
  const own = application.services.flatMap(({ name }) =>
    services.filter((one) => one.name === name),
  )
  if (!own[0]) return []
  const hasCopies = Object.entries(files).some(
    ([path, { id }]) => own.some((one) => isFileOf(one, path)) && changes.copies.has(id),
  )
  return [
    ...(hasCopies ? [toWay('file-copies')] : []),
    ...(own[0].supervised ? [] : listKept(changes.versions.of(machine), own[0])),
    ...listSupervisedWays(own[0]).map(({ is, version, at }) =>
      toWay(`supervisor-${is}`, version, at),
    ),
  ]
}

const listOfGuest = ({ tests }: Services, site: JobSite, vmid: number): WayBackJson[] => {
  const [snapshot] = site.changes.snapshotsOf(vmid)
  const ways = snapshot ? [toWay('snapshot', undefined, snapshot.at)] : []
  const results = tests.of(site.id, vmid).filter(({ outcome }) => outcome !== 'not-run')
  const findTest = (volid: string) => results.find(({ backup }) => backup === volid)
  const { points = [] } = site.cluster.snapshot().backups.find((one) => one.vmid === vmid) ?? {}
  const usable = points.filter(
    (one) => !one.isCorrupt && !one.isOwnerUnknown && findTest(one.volid)?.outcome !== 'failed',
  )
  const tested = usable.find(({ volid }) => findTest(volid)?.proof === 'checks')
  if (usable[0] && usable[0] !== tested)
    ways.push(toWay('untested-backup', undefined, usable[0].at))
  if (tested) ways.push(toWay('tested-backup', undefined, tested.at))
  return ways
}

export const listWaysBack = (
  services: Services,
  application: Application & { site: JobSite['id'] },
): WayBackJson[] => {
  const { machine } = application
  if (!machine) return []
  const site = services.siteOf(application.site)
  const guest = findMachine(site.cluster.snapshot(), machine)
  if (!guest) return []
  // Jarvis rolls back and restores no guest that it depends on.
  const ofGuest =
    guest.kind === 'node' || services.isVital(site.id, guest.vmid)
      ? []
      : listOfGuest(services, site, guest.vmid)
  return [...listInside(site, machine, application), ...ofGuest]
}
