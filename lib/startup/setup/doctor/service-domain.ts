/** Checks that the scripts of a service cannot set cookies for Jarvis. */
import { isIP } from 'node:net'
import { hostOf } from '../../../base/address.ts'
import { tokenFor } from '../../../base/config/cluster.ts'
import type { Config } from '../../../base/config/config.ts'
import { serviceDomainOf } from '../../../workspaces/environments/services/host-names.ts'
import { type DoctorFinding, warn } from './finding.ts'

/** The widest domain that a cookie can have. Of the public suffixes, it knows only those like `co.uk`. */
const siteOf = (host: string) =>
  /[^.]+\.(?:(?:ac|co|com|net|org)\.[a-z]{2}|[^.]+)$/.exec(host.toLowerCase())?.[0]

export const checkServiceDomain = ({
  server,
  cluster,
}: Pick<Config, 'server' | 'cluster'>): DoctorFinding[] => {
  const hasServices = server.serviceDomain || (cluster && tokenFor(cluster, 'environments'))
  const site = siteOf(`service.${serviceDomainOf(server)}`)
  const shared = [...(server.url ? [new URL(server.url).host] : []), ...server.hosts]
    .map(hostOf)
    .find((name) => name && !isIP(name) && siteOf(name) === site)
  if (!hasServices || !shared) return []
  return [
    warn(
      'services',
      `They share the domain ${site} with Jarvis (${shared}), so their scripts can set cookies that disturb your login.`,
      'Set server.serviceDomain to a domain of their own, such as env.home',
    ),
  ]
}
