/** Which site a call is for: the argument `cluster`, or a ref such as `berlin:303` as its target. */
import { AppError } from '../base/errors.ts'
import { DEFAULT_SITE, SITE_ID, type SiteId, siteNamed } from '../base/sites.ts'

type Args = Record<string, unknown>

/** Arguments that name something in a site. The first one of a call is its target. */
const NAMES = ['vmid', 'upid', 'node', 'host', 'storage', 'target'] as const
/** Only a UPID has colons of its own, so an IPv6 address is not taken for a ref. */
const REF = /^([a-z][a-z0-9-]{0,23}):([^:]+|UPID:.+)$/i

export type SiteArguments = {
  /** Undefined if the call names no site. */
  named: { site: SiteId } | undefined
  /** Without `cluster`, and with the names of Proxmox. */
  own: unknown
}

const invalid = (message: string, next: string): AppError =>
  new AppError('invalid', message, { next, details: { rule: 'site' } })

const siteOf = (word: string): string => {
  if (SITE_ID.test(word.toLowerCase())) return word.toLowerCase()
  throw invalid('The argument cluster is not the id of a site.', 'Write it like cluster: berlin.')
}

/** Throws `invalid` if the arguments name different sites. */
export const takeSite = (raw: unknown): SiteArguments => {
  if (typeof raw !== 'object' || raw === null || Array.isArray(raw))
    return { named: undefined, own: raw }
  const { cluster, ...own } = raw as Args
  // An empty one is refused: a script with an unset variable would act in the wrong site.
  let word = cluster === undefined ? undefined : siteOf(typeof cluster === 'string' ? cluster : '')
  for (const [i, name] of NAMES.filter((name) => own[name] !== undefined).entries()) {
    const [, prefix, bare] = (typeof own[name] === 'string' && REF.exec(own[name])) || []
    if (prefix === undefined || bare === undefined || prefix === 'UPID') continue
    const site = siteOf(prefix)
    // `303` with the target `berlin:pve` must not move another guest, the 303 of Berlin.
    if (i > 0 || word !== undefined) requireSame(word ?? DEFAULT_SITE, site, name)
    word = site
    own[name] = name === 'vmid' && /^\d+$/.test(bare) ? Number(bare) : bare
  }
  return { named: word === undefined ? undefined : { site: siteNamed(word) }, own }
}

const requireSame = (site: string, other: string, argument: string): void => {
  if (site !== other)
    throw invalid(
      `The call is for the site ${site}, but ${argument} is in ${other}.`,
      'One call stays in one site; guests cannot move between sites.',
    )
}

/** The site of arguments that `parse` has returned. */
export const siteOfArgs = ({ cluster }: Args): SiteId => cluster as SiteId

export const withoutSite = ({ cluster: _, ...own }: Args): Args => own

/** The schema of a tool where there are several sites. */
export const withSiteArgument = (schema: object, sites: readonly { id?: SiteId }[]): object => ({
  ...schema,
  properties: {
    ...(schema as { properties?: object }).properties,
    cluster: {
      type: 'string',
      enum: sites.map(({ id }) => id ?? DEFAULT_SITE),
      description: 'The site. berlin:303 is guest 303 with cluster berlin.',
    },
  },
})
