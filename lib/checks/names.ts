/** Names of checks as people say them: the application, and its part in brackets. `AdGuard Home (DNS)`. */
import { nameOf } from '../base/sanitize.ts'
import type { Owner } from '../cluster/inside/types.ts'

/** Only for their spelling: any other application is named as its unit or container is. */
const APPLICATIONS = [
  ...['AdGuard Home', 'Pi-hole', 'Unbound', 'Home Assistant', 'Mosquitto', 'Zigbee2MQTT'],
  ...['Node-RED', 'ESPHome', 'Frigate', 'Jellyfin', 'Plex', 'Sonarr', 'Radarr', 'Prowlarr'],
  ...['qBittorrent', 'Nextcloud', 'Immich', 'Paperless', 'Syncthing', 'Vaultwarden', 'Gitea'],
  ...['Forgejo', 'Portainer', 'Grafana', 'Prometheus', 'InfluxDB', 'Uptime Kuma', 'Open WebUI'],
  ...['Ollama', 'UniFi', 'PostgreSQL', 'MariaDB', 'MySQL', 'MongoDB', 'Redis'],
]
/** They serve another application, after which their guest is usually named. */
const WEB_SERVER = /^(?:nginx|apache2|httpd|caddy|lighttpd|openresty|docker)$/

/** It may pass requests on to an application, and wait for that. */
export const isWebServer = ({ name }: Owner): boolean =>
  name
    .split(/[^a-z\d]+/)
    .some((word) => WEB_SERVER.test(word) || /^(?:traefik|haproxy|proxy)$/.test(word))

const PARTS: Record<number, string> = {
  ...{ 53: 'DNS', 80: 'web', 8080: 'web', 443: 'HTTPS', 8443: 'HTTPS', 853: 'DNS over TLS' },
  ...{ 25: 'SMTP', 143: 'IMAP', 993: 'IMAPS', 445: 'SMB', 2049: 'NFS', 1883: 'MQTT' },
}

const squeezed = (name: string): string => name.toLowerCase().replace(/[^a-z\d]/g, '')

export const isNodeExporter = (name = ''): boolean => /node[-_]?exporter/i.test(name)

/** Compose puts the project first, so the last application counts: `immich_redis` is Redis. */
const knownAs = (name: string): string | undefined => {
  if (isNodeExporter(name)) return 'Node exporter'
  if (/^(?:smbd?|samba)$/.test(name)) return 'Samba'
  const words = name.split(/[^a-z\d]+/i)
  const candidates = words.flatMap((word, i) => [word, word + (words[i + 1] ?? '')])
  return candidates
    .map((candidate) => APPLICATIONS.find((one) => squeezed(one) === squeezed(candidate)))
    .findLast(Boolean)
}

/** Fits into the name of a check. Empty if nothing of it does. */
export const plainName = (name: string): string =>
  nameOf(name.replaceAll('/', '-'), 20).replace(/^[\W_]+|…/g, '')

/** `isAlone`: nothing else listens in the guest, so it is what the guest is for. */
export const applicationOf = (
  owner: Owner | undefined,
  guest: string,
  isAlone: boolean,
): string => {
  const bare = owner?.name.replace(/(?:@.*)?\.service$|[-_]\d+$/, '') ?? ''
  // Compose names a container after its project and its service, which are often the same word.
  const program = bare.replace(/^(.+)[-_]\1$/, '$1')
  // A guest that is named after Docker runs many applications, and its name tells of none.
  const servesGuest = (isAlone || WEB_SERVER.test(program)) && !/docker/i.test(guest)
  const isGuest = servesGuest || !plainName(program)
  const ofGuest = APPLICATIONS.find((one) => squeezed(one) === squeezed(guest)) ?? guest
  return knownAs(program) ?? (isGuest ? ofGuest : plainName(program))
}

export const partOf = (port: number): string => PARTS[port] ?? `port ${port}`

export const withParts = (application: string, parts: readonly string[]): string =>
  parts.length === 0 ? application : `${application} (${parts.join(', ')})`

/** Joins the checks of one application: `shop (web)` and `shop (DNS)` are `shop` with two parts. */
export const byApplication = (names: readonly string[]): Map<string, string[]> => {
  const applications = new Map<string, string[]>()
  for (const name of names) {
    const [, application = name, part] = /^(.+) \(([^()]+)\)$/.exec(name) ?? []
    applications.set(application, [
      ...(applications.get(application) ?? []),
      ...(part ? [part] : []),
    ])
  }
  return applications
}
