/** Recognises a cluster that is connected already. New tokens for it would replace those of its site. */

import type { SiteConfig } from '../../base/config/cluster.ts'
import { type Identifiable, sharedSign } from '../../base/config/sites.ts'
import { AppError } from '../../base/errors.ts'
import { DEFAULT_SITE, type SiteId } from '../../base/sites.ts'
import { formatPlace, type Learned } from '../../cluster/proxmox/tls.ts'
import { type FoundCluster, isSignedBy } from './nodes.ts'

const signOfCertificate = (site: SiteConfig, { place, leaf }: Learned): string | undefined => {
  const node = { name: '', address: formatPlace(place), fingerprint: leaf.fingerprint }
  const isSigned = site.ca !== undefined && isSignedBy(leaf.pem, site.ca)
  return sharedSign(site, { nodes: [node] }) ?? (isSigned ? 'CA' : undefined)
}

/** Another machine answers at the address of a `foreign` node, so only its certificate counts. */
const signOfCluster = (site: Identifiable, { ca, nodes }: FoundCluster): string | undefined =>
  sharedSign(site, {
    ca,
    nodes: nodes.map((n) => (n.foreign ? { ...n, address: '', fingerprint: n.foreign } : n)),
  })

/**
 * Throws `conflict` if `seen` belongs to another site than `id`. The certificate of a node shows most
 * cases before any login; the list of nodes shows the rest.
 */
export const demandNotConnected = (
  sites: readonly SiteConfig[],
  id: SiteId,
  seen: Learned | FoundCluster,
): void => {
  for (const site of sites.filter((one) => one.id !== id)) {
    const sign = 'leaf' in seen ? signOfCertificate(site, seen) : signOfCluster(site, seen)
    if (!sign) continue
    const name = site.id ?? DEFAULT_SITE
    const twins =
      sign === 'CA'
        ? ` If one CA signs two clusters, give the nodes of ${name} fingerprints in place of ca.`
        : ''
    throw new AppError(
      'conflict',
      `This cluster is already connected as the site ${name}: it has the same ${sign}.`,
      {
        next: `One site covers all nodes of a cluster. To renew it: jarvis setup --site ${name}.${twins}`,
      },
    )
  }
}

export const isSameCluster = (site: Identifiable, found: FoundCluster): boolean =>
  signOfCluster(site, found) !== undefined
