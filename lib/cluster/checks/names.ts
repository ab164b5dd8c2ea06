/** Names of checks as people say them: the application, and its part in brackets. `AdGuard Home (DNS)`. */
import { nameOf } from '../../base/sanitize.ts'
import type { ServiceOwner } from '../inside/types.ts'

/** Popular applications in their own spelling, each with its other names. Any other is named as its unit or container is. */
const APPLICATIONS = `AdGuard Home, Alertmanager, Apache=apache2=httpd, Audiobookshelf, Authelia, authentik=goauthentik, Bazarr,
  Caddy, cAdvisor, cloudflared, CrowdSec, Deluge=deluged, Emby=embyserver, ESPHome, FlareSolverr, Forgejo, Frigate,
  Gitea, Gluetun, Grafana, Home Assistant, Homepage, Immich, InfluxDB, Jackett, Jellyfin, Jellyseerr, Lidarr, Loki,
  MariaDB, Miniflux, MongoDB=mongo=mongod, Mosquitto=eclipse-mosquitto, MySQL, Navidrome, Nextcloud,
  Nginx Proxy Manager, Node exporter=prometheus-node-exporter, Node-RED, Ollama, Open WebUI, Overseerr,
  Paperless, Paperless-ngx, Pi-hole=pihole-FTL, Plex=plexmediaserver=pms, Portainer, PostgreSQL=postgres, Prometheus,
  Promtail, Prowlarr, qBittorrent, Radarr, Redis, SABnzbd, Samba=smb=smbd, Sonarr, Syncthing, Tailscale=tailscaled, Tautulli,
  Telegraf, Traefik, Transmission=transmission-openvpn, Unbound, UniFi=unifi-network=unifi-controller, Uptime Kuma, Vaultwarden, Watchtower,
  WireGuard, WordPress, Zigbee2MQTT`
/** They serve another application, after which their guest is usually named. */
const WEB_SERVER = /^(?:nginx|apache2|httpd|caddy|lighttpd|openresty|docker)$/

/** It may pass requests on to an application, and wait for that. */
export const isWebServer = ({ name }: ServiceOwner): boolean =>
  name
    .split(/[^a-z\d]+/)
    .some((word) => WEB_SERVER.test(word) || /^(?:traefik|haproxy|proxy)$/.test(word))

const PARTS: Record<number, string> = {
  ...{ 53: 'DNS', 80: 'web', 8080: 'web', 443: 'HTTPS', 8443: 'HTTPS', 853: 'DNS over TLS' },
  ...{ 25: 'SMTP', 143: 'IMAP', 993: 'IMAPS', 445: 'SMB', 2049: 'NFS', 1883: 'MQTT' },
}

export const squeeze = (name: string): string => name.toLowerCase().replace(/[^\p{L}\d]/gu, '')

const SPELLINGS = new Map(
  APPLICATIONS.split(/,\s+/)
    .map((entry) => entry.split('='))
    .flatMap((names) => names.map((name) => [squeeze(name), names[0]!] as const)),
)

export const findSpelling = (name: string): string | undefined => SPELLINGS.get(squeeze(name))

export const isNodeExporter = (name = ''): boolean => /node[-_]?exporter/i.test(name)

/** Compose puts the project first, so the last application counts: `immich_redis` is Redis. */
export const knownAs = (name: string): string | undefined => {
  if (isNodeExporter(name)) return 'Node exporter'
  const words = name.split(/[^a-z\d]+/i)
  const candidates = words.flatMap((word, i) => [word, word + (words[i + 1] ?? '')])
  return candidates.map(findSpelling).findLast(Boolean)
}

/** Fits into the name of a check. Empty if nothing of it does. */
export const plainName = (name: string): string =>
  nameOf(name.replaceAll('/', '-'), 20).replace(/^[\W_]+|…/g, '')

/** `isAlone`: nothing else listens in the guest, so it is what the guest is for. */
export const applicationOf = (
  owner: ServiceOwner | undefined,
  guest: string,
  isAlone: boolean,
): string => {
  const bare = owner?.name.replace(/(?:@.*)?\.service$|[-_]\d+$/, '') ?? ''
  // Compose names a container after its project and its service, which are often the same word.
  const program = bare.replace(/^(.+)[-_]\1$/, '$1')
  // A guest that is named after Docker runs many applications, and its name tells of none.
  const servesGuest = (isAlone || WEB_SERVER.test(program)) && !/docker/i.test(guest)
  const isGuest = servesGuest || !plainName(program)
  const ofGuest = findSpelling(guest) ?? guest
  const known = isGuest && WEB_SERVER.test(program) ? undefined : knownAs(program)
  return known ?? (isGuest ? ofGuest : plainName(program))
}

export const partOf = (port: number): string => PARTS[port] ?? `port ${port}`

export const withParts = (application: string, parts: readonly string[]): string =>
  parts.length === 0 ? application : `${application} (${parts.join(', ')})`

export const splitCheckName = (name: string): { application: string; part: string | undefined } => {
  const [, application = name, part] = /^(.+) \(([^()]+)\)$/.exec(name) ?? []
  return { application, part }
}

/** Joins the checks of one application: `shop (web)` and `shop (DNS)` are `shop` with two parts. */
export const byApplication = (names: readonly string[]): Map<string, string[]> => {
  const applications = new Map<string, string[]>()
  for (const name of names) {
    const { application, part } = splitCheckName(name)
    applications.set(application, [
      ...(applications.get(application) ?? []),
      ...(part ? [part] : []),
    ])
  }
  return applications
}
