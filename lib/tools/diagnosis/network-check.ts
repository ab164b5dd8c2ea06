/**
 * Tests the way from a node to something that the cluster knows. Callers cannot name an address or a
 * DNS name of their own, because a request to it could carry data out of the network.
 */
import { isIP } from 'node:net'
import * as z from 'zod'
import { seconds } from '../../base/clock.ts'
import { nameOf } from '../../base/sanitize.ts'
import { paths } from '../../base/urls.ts'
import { argumentType } from '../../safety/commands/argument-types.ts'
import { servicesOf } from '../../workspaces/environments/services/hosted-services.ts'
import { defineReadOnlyTool, refusal, type ToolContext } from '../define-tool.ts'
import { findAnsweringNode, findNode, nodeInput } from '../find-target.ts'
import { guestTarget } from '../guests/target.ts'
import { joinLines } from '../text-table.ts'
import {
  createNetworkTests,
  type NetworkRoute,
  type NetworkTests,
  type Ping,
} from './network-tests.ts'

/** Every node gets its list of container templates from there. */
const INTERNET = { name: 'download.proxmox.com', port: 80 }

export const networkCheck = defineReadOnlyTool({
  name: 'network_check',
  title: 'Test a connection',
  description:
    'Tests DNS, route, ping and a TCP port from a node to the internet, its gateway, another node or a guest, and HTTP of the services of an environment.',
  topic: 'nodes',
  rules: {
    tier: {
      lowest: 'GREEN',
      highest: 'GREEN',
      reason: 'sends a few packets to a machine that the cluster knows',
    },
    taint: 'if suspicious',
  },
  scope: 'operate',
  asked: [
    {
      title: 'Internet',
      words: 'internet wan',
      beside: 'up down ok connection problem reach',
      of: ['node'],
      args: { to: 'internet' },
      page: paths.nodes(),
    },
  ],
  input: () =>
    z.strictObject({
      node: nodeInput,
      to: nodeInput.meta({ description: 'internet, gateway, the name of a node, or a VMID.' }),
      port: z
        .int()
        .min(1)
        .max(65_535)
        .optional()
        .meta({ description: 'TCP port; not for internet.' }),
    }),
  read: async (context, { node, to, port: wanted }) => {
    const { ssh, snapshot, clock } = context
    if (!ssh)
      throw refusal(
        'ssh',
        'conflict',
        'This test needs an SSH key.',
        'Connect SSH at /settings/ssh.',
      )
    const { name } = findAnsweringNode(snapshot(), node, clock.now())
    const tests = createNetworkTests(ssh, ssh.host(name).name)
    const services = await checkServices(context, to)
    const { address, line, port = wanted } = await findDestination(context, tests, to)
    const title = `From ${nameOf(name)} to ${to}, tested just now.`
    if (!address)
      return {
        text: joinLines([title, line, ...services]),
        data: { node: name, to, address: null },
      }
    const [route, ping, tcp] = await Promise.all([
      tests.route(address),
      tests.ping(address),
      port === undefined ? undefined : tests.connect(address, port),
    ])
    const results = [describeRoute(route), describePing(ping), tcp && `TCP port ${port}: ${tcp}`]
    return {
      text: joinLines([title, line, ...results, ...services]),
      data: { node: name, to, address, route: route ?? null, ping, tcp: tcp ?? null },
    }
  },
})

/** HTTP goes only to services that the file of an environment declares. */
const checkServices = async ({ environments }: ToolContext, to: string): Promise<string[]> => {
  const environment = environments?.list().find(({ vmid }) => String(vmid) === to)
  if (!environments || !environment) return []
  await environments.services.check(environment)
  return servicesOf(environment).map((service) => {
    const health = environments.services.healthOf(service)
    return `Service ${nameOf(service.name)}: ${health ? (health.isUp ? 'up' : 'down') : 'unknown'}`
  })
}

/** `line` says how the address was found, or why there is none. */
type Destination = { address: string | undefined; line: string; port?: number }

const findDestination = async (
  context: ToolContext,
  tests: NetworkTests,
  to: string,
): Promise<Destination> => {
  if (to === 'internet') return { ...(await lookUp(tests, INTERNET.name)), port: INTERNET.port }
  if (to === 'gateway') {
    const address = await tests.gateway()
    return { address, line: `Gateway: ${address ?? 'none for IPv4'}` }
  }
  if (/^\d{3,9}$/.test(to)) return findGuestAddress(context, Number(to))
  const { name, address = '' } = findNode(context.snapshot(), to)
  const named = await lookUp(tests, name)
  return isIP(address)
    ? { address, line: `${named.line}\nAddress in the cluster: ${address}` }
    : named
}

const lookUp = async (tests: NetworkTests, name: string): Promise<Destination> => {
  const address = await tests.resolve(name)
  return { address, line: `DNS: ${nameOf(name)} ${address ? `is ${address}` : 'is not found'}` }
}

const findGuestAddress = async (context: ToolContext, vmid: number): Promise<Destination> => {
  const { ref, label, state } = await guestTarget(context, vmid)
  if (state !== 'running') return { address: undefined, line: `${label} is ${state}.` }
  const cards = await context.proxmox.guests
    .interfaces(ref, { timeout: seconds(8) })
    .catch(() => [])
  const address = cards.flatMap((card) => card.addresses.map((a) => a.split('/')[0]!)).find(isInLan)
  return { address, line: `${label} reports ${address ?? 'no private address'}.` }
}

/** A guest chooses what it reports, so it must not lead the node out of the network. */
const isInLan = (address: string): boolean =>
  isIP(address) !== 0 &&
  argumentType('address')(address) &&
  !/^(?:127\.0\.0\.|169\.254\.|::1$|fe)/i.test(address)

const describeRoute = (route: NetworkRoute | undefined) =>
  `Route: ${route ? `${route.device}, ${route.via ? `through ${route.via}` : 'direct'}` : 'none'}`

const describePing = ({ sent, received, averageMs }: Ping) =>
  `Ping: ${received} of ${sent} answered${averageMs === undefined ? '' : `, ${averageMs} ms on average`}`
