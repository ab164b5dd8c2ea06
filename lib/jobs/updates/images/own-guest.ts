/** The guest in which Jarvis runs: what must stay up there, and the way back without a rollback. */
import { hostname } from 'node:os'
import { posix } from 'node:path'
import { readOwnContainer } from '../../../cluster/own-container.ts'
import { holdsDatabase } from '../../versions/packages/databases.ts'
import { isSameTag, partsOf } from './registry.ts'
import type { DockerContainer } from './types.ts'

const ownId = (): string => readOwnContainer()?.id?.slice(0, 12) ?? hostname()

/** Proxies, tunnels, name servers and login providers. */
const ON_THE_WAY =
  /socket-proxy|crowdsec|traefik|caddy|proxy-manager|nginx-proxy|npmplus|swag|haproxy|zoraxy|pangolin|newt|cloudflared|tailscale|headscale|wireguard|wg-easy|openvpn|twingate|netbird|zerotier|pihole|adguard|unbound|technitium|authelia|authentik|keycloak|pocket-id|oauth2-proxy/
const PORTS = [53, 80, 443]

/** Compose puts the name of the project before that of each service, and other applications may share that project. */
export const isJarvis = ({
  id,
  name,
  project,
  image,
}: Pick<DockerContainer, 'id' | 'name' | 'project' | 'image'>): boolean => {
  const ownName = project && name.startsWith(`${project}-`) ? name.slice(project.length) : name
  return id.slice(0, 12) === ownId() || /jarvis/i.test(`${ownName} ${image}`)
}

const isOnTheWay = ({ image, ports, networks }: DockerContainer): boolean =>
  ON_THE_WAY.test(partsOf(image).path) ||
  ports.some((port) => PORTS.includes(port)) ||
  (networks.includes('host') && /nginx|httpd/.test(image))

/** A proxy or a login provider may keep its settings in any database of its project. */
export const isNeeded = (all: readonly DockerContainer[], one: DockerContainer): boolean =>
  isJarvis(one) ||
  isOnTheWay(one) ||
  all.some((other) => isJarvis(other) && [one.id, one.name].includes(other.networkOf ?? '')) ||
  (holdsDatabase(posix.basename(partsOf(one.image).path)) &&
    all.some((other) => other.project === one.project && isOnTheWay(other)))

/** Follows the name of the container. Undefined if it may be updated. */
export const whyNeeded = (
  all: readonly DockerContainer[],
  one: DockerContainer,
): string | undefined => {
  const project = all.filter((other) => other.project === one.project)
  if (isJarvis(one)) return 'is Jarvis itself. Update it in a terminal.'
  if (isNeeded(all, one)) return 'may be needed to reach Jarvis. Update it in a terminal.'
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
