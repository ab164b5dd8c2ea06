/** The guest in which Jarvis runs: what must stay up there, and the way back without a rollback. */
import { hostname } from 'node:os'
import { readOwnContainer } from '../../cluster/own-container.ts'
import { isSameTag, partsOf } from './registry.ts'
import type { Container } from './types.ts'

const ownId = (): string => readOwnContainer()?.id?.slice(0, 12) ?? hostname()

/** Proxies, tunnels, name servers and login providers. */
const ON_THE_WAY =
  /traefik|caddy|proxy-manager|nginx-proxy|npmplus|swag|haproxy|zoraxy|pangolin|newt|cloudflared|tailscale|headscale|wireguard|wg-easy|openvpn|twingate|netbird|zerotier|pihole|adguard|unbound|technitium|authelia|authentik|keycloak|pocket-id|oauth2-proxy/
const PORTS = [53, 80, 443]

const isJarvis = ({ id, name, image }: Container): boolean =>
  id.slice(0, 12) === ownId() || /jarvis/i.test(`${name} ${image}`)

const isOnTheWay = ({ image, ports, networks }: Container): boolean =>
  ON_THE_WAY.test(partsOf(image).path) ||
  ports.some((port) => PORTS.includes(port)) ||
  (networks.includes('host') && /nginx|httpd/.test(image))

/** Follows the name of the container. Undefined if its project may be updated. */
export const whyNeeded = (all: readonly Container[], one: Container): string | undefined => {
  const project = all.filter((other) => other.project === one.project)
  if (project.some(isJarvis))
    return 'belongs to the project of Jarvis itself. Update it in a terminal.'
  if (project.some(isOnTheWay))
    return 'belongs to a project that may be needed to reach Jarvis. Update it in a terminal.'
  if (project.some(({ formerImage }) => formerImage))
    return 'has a changed tag in its project, from which Jarvis could not go back in its own guest. Apply it with docker compose up -d.'
  // A tag can go back to only one image.
  if (
    all.some(
      (other) =>
        other.runs &&
        isSameTag(other.image, one.image) &&
        other.digests.join() !== one.digests.join(),
    )
  )
    return 'shares its tag with a container that runs another image, so Jarvis could not go back in its own guest. Update them in a terminal.'
  return undefined
}

export const howToRollBack = (vmid: number, snapshot: string): string =>
  `To bring back the data too, open ${vmid} in Proxmox, and roll back to ${snapshot} under Snapshots. That also takes Jarvis and everything else in this guest back to that time`
