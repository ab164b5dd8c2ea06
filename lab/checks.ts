/** Answers the service checks of simulated guests, which have an address but no servers. */
import type { Check, Result } from '../lib/checks/types.ts'
import { DOCKER_IN, hasLink, insideOf } from './world/insides.ts'
import { isCutOff, seesEmptyShare } from './world/node-devices.ts'
import { isRunning, isUp } from './world/types.ts'
import type { World } from './world/world.ts'

/** Undefined for other addresses. */
export const simulateCheck = (
  world: World,
  { host, port, type, http }: Check,
): Result | undefined => {
  const guest = world.guests.find(({ net }) => net.ip === host)
  if (!guest) return undefined
  const node = world.node(guest.node)
  const { units, full } = insideOf(guest)
  if (!node || !isUp(node) || !isRunning(guest) || !hasLink(guest) || isCutOff(guest, node))
    return { code: 'unreachable', text: 'host unreachable' }
  const ms = 2 + (guest.vmid % 7)
  if (type === 'ping') return { code: 'ok', text: 'replies', ms }
  const listens = units.some(({ state, tcp }) => state === 'active' && tcp.includes(port ?? 0))
  const isPublished =
    guest.vmid === DOCKER_IN &&
    world.docker.containers.some(
      (one) =>
        !one.crashes && world.docker.stateOf(one).running && one.ports.some((p) => p.host === port),
    )
  if (!listens && !isPublished) return { code: 'refused', text: 'connection refused' }
  if (type === 'tcp') return { code: 'ok', text: `port ${port} is open`, ms }
  if (type === 'dns') return { code: 'ok', text: 'resolves', ms }
  if (!http?.startsWith('http:')) return { code: 'broken', text: 'TLS handshake failed' }
  return full.size > 0 || seesEmptyShare(guest, node)
    ? { code: 'server-error', text: 'HTTP 500', status: 500 }
    : { code: 'ok', text: 'HTTP 200', status: 200, ms: 5 * ms }
}
