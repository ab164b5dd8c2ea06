/** Checks between the sites of the file, and of the settings that refer to a site. */

import { parsePlace } from '../address.ts'
import { DEFAULT_SITE, parseRef, type SiteId, splitKey } from '../sites.ts'
import { didYouMean } from '../suggest.ts'
import type { Mistake, Path } from '../yaml/parse-yaml.ts'
import type { NodeAddress } from './connections.ts'
import type { FileShape } from './schema.ts'
import type { Where } from './yaml-file.ts'

/** Every entry of `cluster` and `clusters` with its path; the one without an id is the first. */
export const siteEntries = <T extends { id?: unknown } = FileShape['clusters'][number]>(file: {
  cluster?: NoInfer<Omit<T, 'id'>> | undefined
  clusters?: T[] | undefined
}): { path: Path; site: T }[] =>
  [
    ...(file.cluster ? [{ path: ['cluster'], site: file.cluster as T }] : []),
    ...(file.clusters ?? []).map((site, i) => ({ path: ['clusters', i], site })),
  ].sort((a, b) => Number(a.site.id !== undefined) - Number(b.site.id !== undefined))

export type Identifiable = { ca?: string | undefined; nodes: readonly NodeAddress[] }

const certificatesIn = (pem = ''): string[] =>
  [...pem.matchAll(/BEGIN CERTIFICATE-+([^-]*)/g)].map(([, body]) => body!.replace(/\s/g, ''))

const signsOf = ({ ca, nodes }: Identifiable): Record<string, string[]> => ({
  address: nodes.flatMap(({ address }) => {
    const place = parsePlace(address)
    return place ? `${place.host.toLowerCase()} ${place.port}` : []
  }),
  'node fingerprint': nodes.flatMap(({ fingerprint }) => fingerprint ?? []),
  CA: certificatesIn(ca),
})

/** What shows that both are one cluster: `address`, `node fingerprint` or `CA`. Names show nothing. */
export const sharedSign = (one: Identifiable, other: Identifiable): string | undefined => {
  const signs = signsOf(other)
  return Object.entries(signsOf(one)).find(([sign, values]) =>
    values.some((value) => signs[sign]!.includes(value)),
  )?.[0]
}

type Entry = { path: Path; site: Identifiable & { id?: SiteId } }

export const duplicateSites = (entries: Entry[], where: Where): Mistake[] => {
  const called = ({ path, site }: Entry) =>
    `${site.id ?? DEFAULT_SITE} (${path.join('.')}, line ${where(path)})`
  const whyNotBoth = (first: Entry, second: Entry): string | undefined => {
    const { id } = second.site
    if (first.site.id === id)
      return id === undefined
        ? `needs an id, because only one site can be without: ${called(first)}`
        : `the id is already used by ${called(first)}`
    const sign = sharedSign(first.site, second.site)
    const next =
      sign === 'CA'
        ? 'Remove one; if one CA signs two clusters, give their nodes fingerprints instead'
        : 'Remove one'
    return (
      sign &&
      `${id ?? DEFAULT_SITE} is the same cluster as ${called(first)}: they have the same ${sign}. ${next}`
    )
  }
  return entries.flatMap((entry, i) => {
    const [text] = entries.slice(0, i).flatMap((earlier) => whyNotBoth(earlier, entry) ?? [])
    return text ? [{ line: where(entry.path), path: entry.path.join('.'), text }] : []
  })
}

export type SiteReference = { path: Path; text: string; site: SiteId }

/** The settings that name something in a site. A bare host name may be one of `ssh.hosts`, so it is none. */
export const siteReferences = ({ safety, containers, projects }: FileShape): SiteReference[] => {
  const key = (path: Path, text: string) => [{ path, text, site: splitKey(text).site }]
  const host = (path: Path, text: string) => {
    const { site } = parseRef(text)
    return site === undefined ? [] : [{ path, text, site }]
  }
  const each = (path: Path, texts: string[], one: typeof key) =>
    texts.flatMap((text, i) => one([...path, i], text))
  return [
    ...(safety.runsIn ? key(['safety', 'runsIn'], safety.runsIn) : []),
    ...Object.entries(safety.roles).flatMap(([role, keys]) =>
      each(['safety', 'roles', role], keys, key),
    ),
    ...each(['containers', 'hosts'], containers.hosts, host),
    ...Object.keys(projects.hosts).flatMap((name) => host(['projects', 'hosts', name], name)),
    ...each(
      ['projects', 'backedUp'],
      projects.backedUp.map((folder) => folder.split(':/')[0]!),
      host,
    ),
    ...projects.contextFiles.flatMap(({ hosts }, i) =>
      each(['projects', 'contextFiles', i, 'hosts'], hosts, host),
    ),
    ...projects.placement.flatMap(({ belongsOn }, i) =>
      each(['projects', 'placement', i, 'belongsOn'], belongsOn, host),
    ),
  ]
}

/** A protection that names no site would silently protect nothing. */
export const unknownSites = (shape: FileShape, where: Where): Mistake[] => {
  const ids = siteEntries(shape).map(({ site }) => site.id)
  const names = ids.map((id) => id ?? DEFAULT_SITE)
  return siteReferences(shape)
    .filter(({ site }) => ids.length > 0 && !ids.includes(site))
    .map(({ path, text, site }) => ({
      line: where(path),
      path: path.join('.'),
      ...(site === undefined
        ? { text: `${text} names no site`, good: text.replace('/', `/${ids[0]}:`) }
        : { text: `there is no site ${site}${didYouMean(site, names)}` }),
    }))
}
