/** Selects the rows of /updates that concern an application. */

import { groupBy } from '../../lib/base/group-by.ts'
import { keyOf } from '../../lib/base/keys.ts'
import { keyIn } from '../../lib/base/sites.ts'
import { listByName } from '../../lib/cluster/applications/find.ts'
import type { JudgedApplication } from '../../lib/cluster/applications/types.ts'
import type { LeftImage } from '../../lib/jobs/updates/images/types.ts'
import type { AppUpdates } from '../../views/applications/update.ts'
import { entriesOf, type UpdateEntry } from '../../views/updates/entries.ts'
import type { AppContext } from '../context.ts'
import { updatesIn } from '../updates/waiting.ts'

/** For these reasons no registry has said whether an image is current. */
const UNCHECKED: readonly LeftImage['reason'][] = [
  'built',
  'pinned',
  'labelled',
  'registry-down',
  'rate-limit',
  'login',
  'not-found',
]

const dropTag = (image: string): string => image.replace(/:[^:/]+$/, '')

/** Lists the names of its images and packages. Before a survey, only the name of a container hints at its image. */
export const createMatcher = (
  { sites }: Pick<AppContext, 'sites'>,
  { site, machine = '', services }: JudgedApplication,
) => {
  const surveyed = sites.find(site)?.changes.surveyOf(machine)?.services ?? []
  const own = surveyed.filter(({ name }) => services.some((one) => one.name === name))
  const names = own.flatMap(({ packages, traits }) =>
    traits?.image ? dropTag(traits.image) : packages,
  )
  const unknown = services.filter(
    ({ kind, name }) => kind === 'container' && !own.some((one) => one.name === name && one.traits),
  )
  return ({ name }: { name: string }): boolean =>
    names.includes(dropTag(name)) ||
    (name.includes('/') &&
      unknown.some((one) => one.name.includes(dropTag(name).replace(/.*\//, ''))))
}

export const createUpdateFinder = (
  app: AppContext,
): ((one: JudgedApplication) => AppUpdates | undefined) => {
  const sites = updatesIn(app)
  const all = sites.flatMap((one) =>
    entriesOf(one, app.clock.now()).map((entry) => ({ entry, site: one.site })),
  )
  const byMachine = groupBy(all, ({ site, entry: { of } }) =>
    keyIn(site, 'vmid' in of ? keyOf('guest', of.vmid) : keyOf('node', of.name)),
  )
  return (application) => {
    const { id, site, machine, update } = application
    const waiting = sites.find((one) => one.site === site)
    if (!machine || !waiting) return undefined
    const isOwn = createMatcher(app, application)
    const neighbours = app.applications.of(site, machine)
    // A community script installs one application, which comes before its database.
    const isUpdatedBy = ({ title }: UpdateEntry): boolean => {
      const found = neighbours.map((one) => ({ ...one, name: one.foundName ?? one.name }))
      const [meant = found.length === 1 ? found[0] : undefined] = listByName(found, title)
      return meant?.id === id
    }
    const entries = (byMachine.get(keyIn(site, machine)) ?? [])
      .map(({ entry }) => entry)
      .filter((entry) => (entry.isOfUpdater ? isUpdatedBy(entry) : entry.changes.some(isOwn)))
    const holds = waiting.holds.filter(
      ({ vmid, versions }) => keyOf('guest', vmid) === machine && versions.some(isOwn),
    )
    const { images } = waiting.guests.find(({ vmid }) => keyOf('guest', vmid) === machine) ?? {}
    const unchecked = (images?.found?.left ?? [])
      .filter((one) => UNCHECKED.includes(one.reason) && isOwn(one))
      .map(({ text }) => text)
    return {
      site,
      entries,
      holds,
      unchecked,
      offered: update,
      canStart: waiting.hasSsh && !waiting.running,
    }
  }
}
