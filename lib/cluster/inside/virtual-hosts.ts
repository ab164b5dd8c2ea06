/** The sites that the web servers of a guest serve by name. They are read only when a page, a job or an outage needs them. */

import { type Clock, isWithin, minutes, seconds } from '../../base/clock.ts'
import { guestScript, type Machine, machineKey, runOn } from '../machine.ts'
import type { Ssh } from '../ssh/ssh.ts'
import type { Inside, ServiceOwner } from './types.ts'
import { type ProxyUpstream, parseUpstreams, UPSTREAM_FILTERS } from './upstreams.ts'

/** `ports` are those of the guest on which it may be served, the most likely first. */
export type VirtualHost = { name: string; ports: number[]; upstream?: ProxyUpstream }

export type VirtualHosts = {
  of(key: string): readonly VirtualHost[]
  /** Reads them unless that was done lately. Never rejects. */
  read(guest: Machine): Promise<void>
}

/**
 * Takes the Docker containers to read too. Only names and ports leave the guest, because these files hold passwords.
 * Caddy saves the configuration that it runs, with all imports, as autosave.json.
 */
export const LIST_VIRTUAL_HOSTS = guestScript(
  'virtual-hosts',
  String.raw`show() { for file; do [ -f "$file" ] && head -c 4000000 "$file" && echo; done 2>/dev/null; }
caddy_files() { show "$1"/var/lib/caddy/.config/caddy/autosave.json "$1"/root/.config/caddy/autosave.json "$1"/config/caddy/autosave.json; }
nginx_files() {
  show "$1"/etc/nginx/nginx.conf "$1"/etc/nginx/sites-enabled/* "$1"/etc/nginx/conf.d/*.conf "$1"/etc/nginx/http.d/*.conf "$1"/data/nginx/proxy_host/*.conf |
    sed 's/#.*//' | tr '\t\r\n;{}' '   \n\n\n'
}
apache_files() { show "$1"/etc/apache2/sites-enabled/* "$1"/etc/apache2/conf.d/*.conf "$1"/etc/httpd/conf.d/*.conf; }
${UPSTREAM_FILTERS}
list() {
  caddy_files "$1" | grep -oE '"(listen|host)": *\[("[^"]*",? *)*\]'
  nginx_files "$1" | grep -E '^ *(server *$|listen |server_name )'
  apache_files "$1" | grep -iE '^[[:space:]]*(</?VirtualHost|ServerName)'
  caddy_files "$1" | of_caddy; nginx_files "$1" | of_nginx; apache_files "$1" | of_apache
}
echo source host; list ''
for name; do
  facts=$(timeout 5 docker inspect -f '{{.State.Pid}} {{.Config.Image}} {{.HostConfig.NetworkMode}}{{range $port, $to := .NetworkSettings.Ports}}{{range $to}} {{$port}}={{.HostPort}}{{end}}{{end}}' -- "$name") || continue
  echo "source $facts"; list "/proc/$(echo "$facts" | cut -d' ' -f1)/root"
  case $facts in *traefik*)
    timeout 5 docker ps --format '{{.Labels}}' | grep -v traefik.enable=false | grep -oE 'Host\([^)]*\)'
    timeout 5 docker ps --format '{{.Names}} {{.Labels}}' | grep -v traefik.enable=false | of_traefik ;;
  esac
done
exit 0`,
)

const MOST_HOSTS = 1000
/** Wildcards, patterns, variables and IP addresses name no site. */
const HOST_NAME = /^(?!localhost$|[\d.]+$)[a-z\d][a-z\d.-]{0,119}$/
const WEB_PORTS = [443, 80]
const ROUTE = /^route (.*)$/gm

type Block = { names: string[]; ports: number[] }

const listPorts = (line: string): number[] =>
  [...line.matchAll(/[\s:](\d{1,5})(?=[\s">]|$)/g)].map(([, port]) => Number(port))

/** Further names on a line are aliases of the same site. */
const findName = (line: string): string[] =>
  line
    .split(/[\s"`,:()[\]]+/)
    .filter(Boolean)
    .slice(1)
    .filter((word) => HOST_NAME.test(word) && !/^https?$/.test(word))
    .slice(0, 1)

const parseBlocks = (lines: readonly string[]): Block[] => {
  const blocks: Block[] = []
  let block: Block | undefined
  for (const line of lines) {
    if (/^(?:server$|"listen"|<virtualhost)/.test(line)) {
      block = { names: [], ports: listPorts(line) }
      blocks.push(block)
    } else if (line.startsWith('</')) block = undefined
    else if (line.startsWith('host(')) blocks.push({ names: findName(line), ports: WEB_PORTS })
    else if (line.startsWith('listen')) block?.ports.push(...listPorts(line))
    else block?.names.push(...findName(line))
  }
  return blocks
}

export const parseVirtualHosts = (output: string): VirtualHost[] => {
  const hosts = new Map<string, number[]>()
  const text = output.toLowerCase()
  const upstreams = parseUpstreams([...text.matchAll(ROUTE)].map(([, line = '']) => line.trim()))
  for (const source of text.replace(ROUTE, '').split(/^source /m)) {
    const [head = '', ...lines] = source.split('\n').map((line) => line.trim())
    const findPublished = (port: number): number =>
      /(?:^| )host$/.test(head) ? port : Number(new RegExp(` ${port}/tcp=(\\d+)`).exec(head)?.[1])
    for (const { names, ports } of parseBlocks(lines))
      for (const port of ports.length > 0 ? ports : [80]) {
        const published = findPublished(port)
        if (!published) continue
        for (const name of names) {
          const others = (hosts.get(name) ?? []).filter((one) => one !== published).slice(0, 2)
          // Port 80 often only redirects.
          hosts.set(name, port === 80 ? [...others, published] : [published, ...others])
        }
      }
  }
  return [...hosts].slice(0, MOST_HOSTS).map(([name, ports]) => {
    const upstream = upstreams.get(name)
    return upstream ? { name, ports, upstream } : { name, ports }
  })
}

const FRESH_MS = minutes(5)

export const createVirtualHosts = (
  ssh: Pick<Ssh, 'exec'>,
  clock: Pick<Clock, 'now'>,
  insideOf: (key: string) => Inside | undefined,
  isWebServer: (owner: ServiceOwner) => boolean,
): VirtualHosts => {
  const known = new Map<string, VirtualHost[]>()
  const reads = new Map<string, { at: number; done: Promise<void> }>()
  /** Each node reads one guest at a time, so that looks and repairs still get through. */
  const queues = new Map<string, Promise<void>>()

  const readNow = async (guest: Machine, servers: readonly ServiceOwner[]): Promise<void> => {
    const args = [
      ...new Set(servers.filter(({ kind }) => kind === 'container').map(({ name }) => name)),
    ]
    const call = { script: LIST_VIRTUAL_HOSTS, args, timeoutMs: seconds(20), maxBytes: 1024 * 1024 }
    // A guest that does not answer keeps its sites, and its regular look reports the silence.
    const result = await runOn(ssh, guest, call).catch(() => undefined)
    if (result?.code === 0) known.set(machineKey(guest), parseVirtualHosts(result.stdout))
  }

  return {
    of: (key) => known.get(key) ?? [],
    async read(guest) {
      const servers = (insideOf(machineKey(guest))?.ports ?? []).flatMap(({ port, owner }) =>
        owner && (WEB_PORTS.includes(port) || isWebServer(owner)) ? owner : [],
      )
      if (servers.length === 0) return void known.delete(machineKey(guest))
      const last = reads.get(machineKey(guest))
      if (last && isWithin(last.at, FRESH_MS, clock.now())) return last.done
      const done = Promise.resolve(queues.get(guest.node)).then(() => readNow(guest, servers))
      queues.set(guest.node, done)
      reads.set(machineKey(guest), { at: clock.now(), done })
      return done
    },
  }
}
