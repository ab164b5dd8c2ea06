import type { SshHost } from '../../base/config/connections.ts'
import { parseRef, refIn, type SiteId } from '../../base/sites.ts'
import { findHost } from '../ssh/hosts.ts'
import type { Ssh } from '../ssh/ssh.ts'

export type SiteSsh = Pick<Ssh, 'exec' | 'follow' | 'host' | 'hosts' | 'publicKeys'>

/** SSH as one site sees it: only its own hosts, by their own names. Others share the connections. */
export const sshOfSite = (ssh: SiteSsh, site: SiteId): SiteSsh => {
  const bare = (ref: string): string => parseRef(ref).name
  const hosts = (): SshHost[] =>
    ssh
      .hosts()
      .filter(({ name }) => parseRef(name).site === site)
      .map((host) => ({ ...host, name: bare(host.name), aliases: host.aliases.map(bare) }))
  const host = (name: string): SshHost => findHost(hosts(), name)
  return {
    hosts,
    host,
    publicKeys: () => ssh.publicKeys(),
    exec: async (name, command, options) =>
      ssh.exec(refIn(site, host(name).name), command, options),
    follow: async (name, command, options) =>
      ssh.follow(refIn(site, host(name).name), command, options),
  }
}
