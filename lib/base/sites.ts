/**
 * Names across sites. Inside a site (its poller, rules, runbooks and tools) names are those of
 * Proxmox: `303`, `pve`. Everywhere else they are refs: `berlin:303`, with the key
 * `guest/berlin:303`. The site without an id has no prefix, so its stored rows and links never change.
 */
import { AppError } from './errors.ts'
import { parseKey } from './keys.ts'
import { nameOf } from './sanitize.ts'

/** Undefined: the site without an id. */
export type SiteId = string | undefined

export const SITE_ID = /^[a-z][a-z0-9-]{0,23}$/
/** Names the site without an id in arguments, filters and answers. */
export const DEFAULT_SITE = 'default'

export const GUEST_REF = /^(?:[a-z][a-z0-9-]{0,23}:)?[1-9]\d{2,8}$/

/** Not `UPID:`, and no address with a port, which has dots. */
const PREFIX = /^([a-z][a-z0-9-]{0,23}):(.+)$/s

export const refIn = (site: SiteId, name: string | number): string =>
  site === undefined ? String(name) : `${site}:${name}`

/** `berlin:303` → `berlin`, `303`. */
export const parseRef = (ref: string): { site: SiteId; name: string } => {
  const [, site, name = ref] = PREFIX.exec(ref) ?? []
  return { site: siteNamed(site), name }
}

/** The id for what a person calls a site. */
export const siteNamed = (word: string | undefined): SiteId =>
  word === DEFAULT_SITE ? undefined : word

export const guestRef = ({ site, vmid }: { site?: SiteId; vmid: number }): string =>
  refIn(site, vmid)

/** Kinds of keys whose object lies in a site. */
const IN_A_SITE: ReadonlySet<string> = new Set(
  'guest node storage host service container compose task backup'.split(' '),
)

/** `guest/303` → `guest/berlin:303`, `cluster` → `cluster/berlin`. Keys of Jarvis itself stay. */
export const keyIn = (site: SiteId, key: string): string => {
  if (site === undefined) return key
  if (key === 'cluster') return `cluster/${site}`
  const { kind, ref } = parseKey(key)
  return IN_A_SITE.has(kind) ? `${kind}/${refIn(site, ref)}` : key
}

/** The reverse of `keyIn`. */
export const splitKey = (key: string): { site: SiteId; key: string } => {
  const { kind, ref } = parseKey(key)
  if (kind === 'cluster' && ref) return { site: siteNamed(ref), key: kind }
  if (!IN_A_SITE.has(kind) || !ref.includes(':')) return { site: undefined, key }
  const { site, name } = parseRef(ref)
  return { site, key: `${kind}/${name}` }
}

export const siteOfKey = (key: string): SiteId => splitKey(key).site

/** The keys of one site, as that site names them. */
export const keysOf = (site: SiteId, keys: readonly string[]): string[] =>
  keys.map(splitKey).flatMap((found) => (found.site === site ? [found.key] : []))

/** `303 web` → `berlin:303 web`; a label that does not begin with the name of its object gets `(berlin)`. */
export const labelIn = (site: SiteId, key: string, label: string): string => {
  if (site === undefined) return label
  const name = parseKey(splitKey(key).key).ref
  const beginsWithName = name !== '' && `${label} `.startsWith(`${name} `)
  return beginsWithName ? refIn(site, label) : `${label} (${site})`
}

/** The rows of one site from a table whose column `node` holds refs, with the names of that site. */
export const rowsOfSite = <Row extends { node: string }>(site: SiteId, rows: Row[]): Row[] =>
  rows.flatMap((row) => {
    const ref = parseRef(row.node)
    return ref.site === site ? [{ ...row, node: ref.name }] : []
  })

/** A sentence from inside a site, for readers outside of it. */
export const textIn = (site: SiteId, text: string): string =>
  site === undefined || text.includes(`${site}:`) || text.includes(`(${site})`)
    ? text
    : `${site}: ${text}`

/** `default, berlin` */
export const listSites = (sites: readonly { id?: SiteId }[]): string =>
  sites.map(({ id }) => id ?? DEFAULT_SITE).join(', ')

export const unknownSite = (site: SiteId, known: readonly { id?: SiteId }[]): AppError =>
  new AppError(
    'not-found',
    site === undefined
      ? `Name the site, as in ${refIn(known[0]?.id, 303)}: every site has an id here.`
      : `There is no site ${nameOf(site)}.`,
    { next: `Sites: ${listSites(known)}.`, details: { rule: 'site' } },
  )

/** For JSON. Rows have the key `site` only in the snapshot of all sites, so one site answers without it. */
export const siteField = (row: { site?: SiteId }): { site?: string } =>
  'site' in row ? { site: row.site ?? DEFAULT_SITE } : {}

/** The same for a guest, whose `vmid` stays a number. */
export const guestFields = (row: {
  site?: SiteId
  vmid: number
}): { site?: string; ref?: string } =>
  'site' in row ? { ...siteField(row), ref: guestRef(row) } : {}
