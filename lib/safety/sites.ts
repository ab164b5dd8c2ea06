/** Settings name the objects of all sites by refs; the policy gets those of one site, in its own names. */
import { keyIn, keysOf, labelIn, type SiteId } from '../base/sites.ts'
import type { Protection, ProtectionSettings } from './dependencies.ts'
import type { Override } from './tiers.ts'

export const marksOfSite = (marks: ProtectionSettings, site: SiteId): ProtectionSettings => {
  const { self, found, roles = {}, marked = {}, unmarked = [] } = marks
  const own = (key: string | undefined): string | undefined => keysOf(site, key ? [key] : [])[0]
  return {
    self: own(self),
    found: own(found),
    roles: Object.fromEntries(
      Object.entries(roles).map(([role, keys]) => [role, keysOf(site, keys)]),
    ),
    marked: Object.fromEntries(
      Object.entries(marked).flatMap(([key, why]) => keysOf(site, [key]).map((k) => [k, why])),
    ),
    unmarked: keysOf(site, unmarked),
  }
}

/** One without a target holds in every site. */
export const overridesOfSite = (overrides: readonly Override[], site: SiteId): Override[] =>
  overrides.flatMap((override) =>
    override.target
      ? keysOf(site, [override.target]).map((target) => ({ ...override, target }))
      : [override],
  )

export const protectionAcross = (
  sites: readonly SiteId[],
  protectionIn: (site: SiteId) => Protection | undefined,
): Protection | undefined => {
  if (sites.every((site) => site === undefined)) return protectionIn(undefined)
  const known = sites.flatMap((site) => {
    const graph = protectionIn(site)
    return graph ? [{ site, graph }] : []
  })
  if (known.length === 0) return undefined
  const protectedObjects = known.flatMap(({ site, graph }) =>
    graph.protectedObjects.map((object) => ({
      ...object,
      key: keyIn(site, object.key),
      label: labelIn(site, object.key, object.label),
    })),
  )
  return {
    of: ({ kind, id }) => protectedObjects.find(({ key }) => key === `${kind}/${id}`),
    protectedObjects,
    runsIn: known.flatMap(({ site, graph }) => graph.runsIn.map((key) => keyIn(site, key))),
    get edges() {
      return known.flatMap(({ site, graph }) =>
        graph.edges.map(({ from, to, what }) => ({
          from: keyIn(site, from),
          to: keyIn(site, to),
          what,
        })),
      )
    },
  }
}
