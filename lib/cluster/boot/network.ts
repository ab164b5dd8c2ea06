/**
 * Judges whether the address at which a node works now will lead to a card after its next boot. What only its
 * guests use is left alone. Pure.
 */
import { BlockList, isIP } from 'node:net'
import { nameOf } from '../../base/sanitize.ts'
import { isCard, judgeCards } from './cards.ts'
import {
  type InterfaceAddress,
  type InterfaceSetting,
  type Link,
  listSettings,
  listStack,
  PORTS,
  parseLinks,
  parseStanzas,
  type Stanza,
} from './interfaces.ts'
import { type BootRemark, listRows } from './types.ts'

const MAIN_FILE = '/etc/network/interfaces'

type Uplink = { link: Link; address: InterfaceAddress }

const isInSubnet = (ip: string, base: string, prefix?: number): boolean => {
  if (!isIP(ip) || isIP(ip) !== isIP(base)) return false
  const [family, bits] = isIP(ip) === 4 ? (['ipv4', 32] as const) : (['ipv6', 128] as const)
  const subnet = new BlockList()
  subnet.addSubnet(base, Math.min(prefix ?? bits, bits), family)
  return subnet.check(ip, family)
}

const findAddress = (stanza: Stanza, ip: string): InterfaceSetting | undefined =>
  listSettings(stanza, 'address').find(({ values }) =>
    values.some((one) => isInSubnet(ip, one.split('/')[0]!)),
  )

const usesDhcp = (stanza: Stanza, ip: string): boolean =>
  listSettings(stanza, 'iface').some(
    ({ values: [, family, method] }) =>
      method === 'dhcp' && (family === 'inet') === (isIP(ip) === 4),
  )

const isManual = (stanza: Stanza): boolean =>
  listSettings(stanza, 'iface').every(({ values }) => values[2] === 'manual')

/** Prefers the address of Jarvis' connection, and then that of the host name. Tunnels and floating addresses come from elsewhere. */
const findUplink = (output: string, links: readonly Link[]): Uplink | undefined => {
  const all = links
    .filter(({ name, kind }) => name !== 'lo' && kind !== 'tun' && kind !== 'wireguard')
    .flatMap((link) => link.addresses.map((address) => ({ link, address })))
    .filter(({ address }) => !address.isSecondary && !(address.isDynamic && isIP(address.ip) === 6))
  const wanted = [listRows(output, 'connection')[0]?.[2], ...listRows(output, 'resolves').flat()]
  const [named] = wanted.flatMap((ip) => all.filter(({ address }) => address.ip === ip))
  return named ?? all.find(({ link }) => listRows(output, 'route')[0]?.includes(link.name))
}

/** Returns undefined for a mask that is not valid. */
const readPrefix = (
  stanza: Stanza,
  { values: [first = ''] }: InterfaceSetting,
): number | undefined => {
  const mask = first.split('/')[1] ?? listSettings(stanza, 'netmask')[0]?.values[0] ?? '32'
  if (/^\d+$/.test(mask)) return Number(mask) <= 32 ? Number(mask) : undefined
  const bits = mask
    .split('.')
    .map((byte) => Number(byte).toString(2).padStart(8, '0'))
    .join('')
  return isIP(mask) === 4 ? /^(1*)0*$/.exec(bits)?.[1]?.length : undefined
}

function* judgeRoutes(
  output: string,
  stanza: Stanza,
  { link, address }: Uplink,
): Generator<BootRemark> {
  const setting = findAddress(stanza, address.ip)
  if (!setting || isIP(address.ip) !== 4) return
  const [{ at }, name, prefix] = [setting, nameOf(stanza.name), readPrefix(stanza, setting)]
  if (setting.values.some((word) => !isIP(word.split('/')[0]!)))
    return yield {
      is: 'fault',
      clause: `ifupdown2 cannot read what follows the address of ${name}`,
      at,
    }
  if (prefix === undefined)
    return yield { is: 'fault', clause: `the address of ${name} has no valid netmask`, at }
  const router = listRows(output, 'route').find((words) => words.includes(link.name))?.[2] ?? ''
  if (isInSubnet(router, address.ip, address.prefix) && !isInSubnet(router, address.ip, prefix))
    return yield {
      is: 'hazard',
      clause: `the netmask of ${name} leaves out its present network`,
      at,
    }
  const gateways = listSettings(stanza, 'gateway').filter(({ values }) => !values[0]?.includes(':'))
  if (!isIP(router) || gateways.some(({ values }) => values[0] === router)) return
  // A hook or a routing daemon may set the route, and a new router in the subnet may be right.
  const [gateway] = gateways
  const isUnreachable = gateway && !isInSubnet(gateway.values[0] ?? '', address.ip, prefix)
  const client = listRows(output, 'connection')[0]?.[0]
  const isRouted = client && !isInSubnet(client, address.ip, prefix)
  yield {
    is: isUnreachable && isRouted ? 'fault' : 'hazard',
    clause: `the configuration of ${name} lacks its present gateway ${router}`,
    at: gateway?.at ?? at,
  }
}

/** Of two interfaces in one subnet, the earlier gets the route. ifupdown2 starts nothing if ports form a loop. */
function* judgeNeighbours(
  own: Stanza,
  started: readonly Stanza[],
  { address }: Uplink,
  links: readonly Link[],
): Generator<BootRemark> {
  const listPorts = (name: string): string[] =>
    listSettings(
      started.find((one) => one.name === name),
      ...PORTS,
    ).flatMap(({ values }) => values)
  for (const [index, stanza] of started.entries()) {
    const name = nameOf(stanza.name)
    const below = new Set(listPorts(stanza.name))
    for (const port of below) for (const lower of listPorts(port)) below.add(lower)
    if (below.has(stanza.name))
      yield {
        is: 'fault',
        clause: `${name} is among its own ports`,
        at: listSettings(stanza, ...PORTS)[0]?.at,
      }
    if (
      index >= started.indexOf(own) ||
      listStack(own, started).some((one) => one.name === stanza.name)
    )
      continue
    const rival = listSettings(stanza, 'address').find(
      (one) =>
        readPrefix(stanza, one) === address.prefix &&
        isInSubnet(one.values[0]?.split('/')[0] ?? '', address.ip, address.prefix),
    )
    const mayCarry = listStack(stanza, started).some((member) =>
      links.some((one) => one.name === member.name && one.kind !== 'bridge' && !one.lacksCable),
    )
    const isInUse = links.some((one) => one.name === stanza.name && one.addresses.length > 0)
    if (rival && !(mayCarry && isInUse))
      yield {
        is: mayCarry ? 'hazard' : 'fault',
        clause: `${name} will take the route to its network`,
        at: rival.at,
      }
  }
}

function* judgeUplink(
  output: string,
  main: string,
  kernel: string | undefined,
): Generator<BootRemark> {
  const [links, stanzas] = [parseLinks(output), parseStanzas(output)]
  const uplink = findUplink(output, links)
  if (!uplink) return yield { is: 'gap', clause: 'which interface connects it to the network' }
  const { link, address } = uplink
  const ip = nameOf(address.ip)
  const started = stanzas.filter(({ isAuto }) => isAuto).flatMap((one) => listStack(one, stanzas))
  const isStarted = ({ name }: Stanza): boolean => started.some((one) => one.name === name)
  const namesake = stanzas.find(({ name }) => name === link.name || link.altnames.includes(name))
  const rank = (one: Stanza): number => 2 * Number(isStarted(one)) + Number(one === namesake)
  const ranked = stanzas.toSorted((a, b) => rank(b) - rank(a))
  const same =
    ranked.find((one) => findAddress(one, ip)) ??
    ranked.find((one) => address.isDynamic && usesDhcp(one, ip))
  // An owner who has put a new address into /etc/hosts too moves the node on purpose.
  const planned = listRows(output, 'resolves')
    .flat()
    .filter((one) => !links.some(({ addresses }) => addresses.some((own) => own.ip === one)))
  const moved = ranked.find(
    (one) =>
      planned.some((next) => findAddress(one, next)) || (one === namesake && usesDhcp(one, ip)),
  )
  const stanza = same ?? moved
  const elsewhere: BootRemark = {
    is: 'gap',
    clause: `the address ${ip}, which ifupdown2 does not set itself`,
  }
  // Another program, as for Wi-Fi, starts a card that the file calls manual and does not start.
  if (stanza && !isStarted(stanza) && isCard(link) && stanza === namesake && isManual(stanza))
    return yield elsewhere
  if (!stanza) {
    if (listRows(output, 'foreign').length > 0 || listSettings(namesake, 'hook').length > 0)
      return yield elsewhere
    const at = (listSettings(namesake, 'address')[0] ?? namesake?.settings[0])?.at ?? { path: main }
    return yield { is: 'fault', clause: `no interface will get its address ${ip}`, at }
  }
  const { at } = stanza.settings[0]!
  if (!same || (usesDhcp(stanza, ip) && !link.addresses.some(({ isDynamic }) => isDynamic)))
    yield { is: 'hazard', clause: `its address may no longer be ${ip} after the boot`, at }
  if (!isStarted(stanza))
    yield {
      is: 'fault',
      clause: `no "auto" line starts ${nameOf(stanza.name)}, which has its address`,
      at,
    }
  yield* judgeNeighbours(stanza, stanzas.filter(isStarted), uplink, links)
  yield* judgeCards({
    output,
    kernel,
    link,
    links,
    stanza,
    stanzas: stanzas.filter((one) => one === stanza || isStarted(one)),
  })
  yield* judgeRoutes(output, stanza, uplink)
  const [verdict] = listRows(output, 'ifquery').flat()
  if (verdict === 'rejects')
    yield {
      is: 'fault',
      clause: 'ifupdown2 gives up on the network configuration',
      at: { path: main },
    }
  if (verdict === 'broken')
    yield {
      is: 'fault',
      clause: 'ifupdown2, which starts the network, does not run',
      remedy: 'Reinstall ifupdown2 and python3.',
    }
}

export const judgeNetwork = (output: string, kernel: string | undefined): BootRemark[] => {
  const files = listRows(output, 'file').flat()
  const main = files[0] ?? MAIN_FILE
  const isBooted = listRows(output, 'booted').length > 0
  return [...judgeUplink(output, main, kernel)].map((one) => {
    // The node has booted with these very files, so something that Jarvis does not see may correct them.
    if (isBooted && one.is === 'fault' && files.includes(one.at?.path ?? '')) one.is = 'hazard'
    // A fault without a line may lie in any file that the main one includes.
    if (one.at?.path === main && !one.at.line) one.otherFiles = files.slice(1)
    return one
  })
}
