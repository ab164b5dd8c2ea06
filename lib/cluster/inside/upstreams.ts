/** Reads where a reverse proxy sends the requests for the front page of each site. Pure. */

/** `host` is an address, a host name or a container. */
export type ProxyUpstream = { host: string; port: number }

/** Compose names a container PROJECT-SERVICE-1, and its neighbours reach it as SERVICE. */
export const namesContainer = (host: string, name: string): boolean =>
  name.toLowerCase() === host || name.replace(/[-_]\d+$/, '').endsWith(`-${host}`)

/** `isLocal`: the proxy runs on that machine. */
export const namesMachine = (
  host: string,
  machine: { address: string | undefined; name: string | undefined; isLocal: boolean },
): boolean =>
  host === machine.address ||
  host.split('.')[0] === machine.name?.toLowerCase() ||
  (machine.isLocal &&
    /^(?:localhost|127\.0\.0\.1|host\.docker\.internal|172\.17\.0\.1)$/.test(host))

/**
 * These shell filters take the files of one kind of server. Of an upstream, only its host and port leave the guest,
 * because its URL may hold a login. The braces of Caddy's JSON tell which matcher belongs to which handler.
 */
export const UPSTREAM_FILTERS = String.raw`without_path() { sed -E 's,://[^/]*@,://,; s,(://[^/?" ]*).*,\1,; s/^/route /'; }
of_caddy() { grep -oE '"host": *\[("[^"]*",? *)*\]|"path(_regexp)?":|"dial": *"[^"]*"|[{}]' | without_path; }
of_nginx() { grep -E '^ *(server|server_name|upstream|location|proxy_pass|set +.(server|port))( |$)' | without_path; }
of_apache() { grep -iE '^[[:space:]]*(<VirtualHost|ServerName|ProxyPass[[:space:]]+"?/"?[[:space:]])' | without_path; }
of_traefik() { sed -nE 's/^([^ ]+) .*rule=(Host\([^)]*\))(,.*| *\|\|.*)?$/route traefik \1 \2/p'; }`

const TARGET = /^(?:(https?):\/\/)?([\w.-]{1,120})(?::(\d{1,5}))?$/

const toUpstream = (target = ''): ProxyUpstream | undefined => {
  const [, scheme, host, port] = TARGET.exec(target) ?? []
  return host ? { host, port: Number(port ?? (scheme === 'https' ? 443 : 80)) } : undefined
}

type Targets = Map<string, string | undefined>
type CaddyObject = { hosts?: string[]; hasPath?: boolean; target?: string | undefined }

const listQuoted = (line: string): string[] =>
  [...line.matchAll(/"([^"]*)"/g)].slice(1).map(([, word = '']) => word)

/** The last handler of a route answers; an earlier one, such as `forward_auth`, only asks another server. */
const readCaddy = (lines: readonly string[], targets: Targets): void => {
  const open: CaddyObject[] = []
  for (const line of lines) {
    const [route = {}, inner = {}] = [open.at(-2), open.at(-1)]
    if (line === '{') open.push({})
    else if (line.startsWith('"host"')) route.hosts = listQuoted(line)
    else if (line.startsWith('"path')) route.hasPath = true
    else if (line.startsWith('"dial"')) inner.target = listQuoted(line)[0]
    else if (line === '}') {
      open.pop()
      if (inner.hasPath || !inner.target) continue
      if (!inner.hosts) route.target = inner.target
      for (const host of inner.hosts ?? []) targets.set(host, inner.target)
    }
  }
}

type Site = { names: string[]; location?: string; target?: string; host?: string; port?: string }

/** Nginx Proxy Manager puts its upstream into the variables `$server` and `$port`. */
const readOthers = (lines: readonly string[], targets: Targets): void => {
  const sites: Site[] = []
  const groups = new Map<string, string>()
  let group = ''
  for (const line of lines) {
    const [word, ...values] = line.replace(/["'`]/g, '').split(/\s+/)
    const [first = '', second = ''] = values
    const site = sites.at(-1) ?? { names: [] }
    if (line === 'server' || word === '<virtualhost') sites.push({ names: [] })
    else if (word === 'upstream') group = `://${first}`
    else if (word === 'server' && !groups.has(group)) groups.set(group, first)
    else if (word === 'server_name' || word === 'servername') site.names = values
    else if (word === 'location') site.location = values.at(-1)!
    else if (word === 'proxy_pass' && site.location === '/') site.target = first
    else if (word === 'proxypass') site.target = second
    else if (word === 'set') site[first === '$server' ? 'host' : 'port'] ??= second
    else if (word === 'traefik') targets.set(second.replace(/^host\(|[,)].*/g, ''), first)
  }
  for (const { names, target, host, port } of sites) {
    const found = host && port ? `${host}:${port}` : target
    if (!found) continue
    for (const name of names) targets.set(name, groups.get(found.replace(/^https?/, '')) ?? found)
  }
}

/** Takes the lines of the filters in lower case, and returns the upstreams by the names of their sites. */
export const parseUpstreams = (
  lines: readonly string[],
): Map<string, ProxyUpstream | undefined> => {
  const targets: Targets = new Map()
  readCaddy(lines, targets)
  readOthers(lines, targets)
  return new Map([...targets].map(([name, target]) => [name, toUpstream(target)]))
}
