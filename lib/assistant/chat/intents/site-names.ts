/** What people call a node or a guest where there are several sites. */
import { DEFAULT_SITE, parseRef, refIn, type SiteId } from '../../../base/sites.ts'
import type { ClusterSnapshot } from '../../../cluster/state/types.ts'

type Sites = Pick<ClusterSnapshot, 'sites'>

/** `pve` fits that node in every site; `berlin:pve` and `default:pve` fit one. */
export const namesInSite = ({ sites }: Sites, site: SiteId, refs: readonly string[]): string[] => {
  if (!sites) return [...refs]
  const names = refs.map((ref) => (site === undefined ? ref : parseRef(ref).name))
  return [...names, ...names.map((name) => refIn(site ?? DEFAULT_SITE, name))]
}

/** A name that fits only this one. */
export const uniqueName = ({ sites }: Sites, site: SiteId, ref: string): string =>
  sites && site === undefined ? refIn(DEFAULT_SITE, ref) : ref

/** For a tool call, so that the executor need not ask which site is meant. */
export const siteArgument = ({ sites }: Sites, site: SiteId): { cluster?: string } =>
  sites ? { cluster: site ?? DEFAULT_SITE } : {}

/** `303 in berlin` as `berlin:303`, by the id or the name of the site. `typed` is in small letters. */
export const withSiteInFront = ({ sites }: Sites, typed: string): string => {
  const [, name, place] = /^(.+) (?:in|at|on|of|auf|bei|en|de|a|sur) (.+)$/.exec(typed) ?? []
  const site = sites?.find(({ id = DEFAULT_SITE, name }) =>
    [id, name.toLowerCase()].includes(place ?? ''),
  )
  return site ? refIn(site.id ?? DEFAULT_SITE, name!) : typed
}
