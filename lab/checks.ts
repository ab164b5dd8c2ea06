/** Answers the service checks of simulated guests, which have an address but no servers. */

import type { Check, CheckResult } from '../lib/cluster/checks/types.ts'
import { hasLink, insideOf, systemOf } from './world/insides.ts'
import { answerFor } from './world/listeners.ts'
import { isCutOff } from './world/node-devices.ts'
import { type Guest, haltOf, isRunning, isUp } from './world/types.ts'
import type { World } from './world/world.ts'

const resultIn = (guest: Guest, world: World, check: Check): CheckResult => {
  const { port = 0, type, http, timeoutSeconds } = check
  const node = world.node(guest.node)
  if (
    !node ||
    !isUp(node) ||
    !isRunning(guest) ||
    haltOf(guest) ||
    !hasLink(guest) ||
    isCutOff(guest, node)
  )
    return { code: 'unreachable', text: 'host unreachable' }
  const silence: CheckResult = { code: 'timeout', text: `no answer within ${timeoutSeconds} s` }
  if (insideOf(guest).firewall) return silence
  const ms = 2 + (guest.vmid % 7)
  if (type === 'ping') return { code: 'ok', text: 'replies', ms }
  const answer = answerFor(guest, port, world, http)
  if (answer === 'closed') return { code: 'refused', text: 'connection refused' }
  // The kernel accepts a connection also for a process that hangs.
  if (type === 'tcp' && !check.protocol) return { code: 'ok', text: `port ${port} is open`, ms }
  if (answer === 'silent' || answer === 'slow') return silence
  if (type === 'tcp' && answer === 503)
    return { code: 'server-error', text: 'not ready for clients' }
  if (type === 'tcp') return { code: 'ok', text: 'answers', ms }
  if (type === 'dns' && answer >= 500) return { code: 'no-record', text: 'SERVFAIL' }
  if (type === 'dns') return { code: 'ok', text: 'resolves', ms }
  const { certificateEnd: until } = insideOf(guest)
  if (until)
    return { code: 'certificate', text: 'certificate has expired', certificate: { from: 0, until } }
  if (!http?.startsWith(port === 443 ? 'http' : 'http:'))
    return { code: 'broken', text: 'TLS handshake failed' }
  const text = `HTTP ${answer}`
  if (answer >= 400)
    return { code: answer >= 500 ? 'server-error' : 'status', text, status: answer }
  return { code: 'ok', text, status: answer, ms: 5 * ms }
}

/** Undefined for other addresses. */
export const simulateCheck = (world: World, check: Check): CheckResult | undefined => {
  const node = world.nodes.find(({ ip }) => ip === check.host)
  const isOfApplication =
    node &&
    insideOf(systemOf(node)).units.some(
      ({ name, tcp }) => name !== 'ssh.service' && tcp.includes(check.port ?? 0),
    )
  const guest = isOfApplication
    ? systemOf(node)
    : world.guests.find(({ net }) => net.ip === check.host)
  if (!guest && check.host && world.guests.some(({ net }) => net.formerIp === check.host))
    return { code: 'unreachable', text: 'host unreachable', address: check.host }
  return guest && { ...resultIn(guest, world, check), address: check.host }
}
