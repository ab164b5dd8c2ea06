/** Commands that cut a node off the network. In a guest they are not forbidden: its node still reaches it. */
import { unitName } from '../../tiers.ts'
import { FIREWALL_CUTS } from './firewall.ts'
import { operandsOf } from './helpers.ts'
import { type Cuts, isSideDevice } from './network-devices.ts'
import { readOptions } from './options.ts'

/** A command that names no device may concern all of them. */
const concernsNode = (devices: readonly string[]) =>
  devices.length === 0 || !devices.every(isSideDevice)

const after = (words: readonly string[], key: string) =>
  words.filter((_, at) => words[at - 1] === key)

/** iproute2 accepts every beginning of a word: `ip l d`. */
const begins = (typed: string, ...words: string[]) =>
  typed !== '' && words.some((word) => word.startsWith(typed))

const DEFAULT_ROUTE = /^(?:default|all|any|[\d.:]+\/[01]|0\.0\.0\.0)$/
const DEAD_END = /^(?:blackhole|unreachable|prohibit)$/

const link = (verb: string, words: readonly string[]) => {
  const named = after(words, 'dev')
  if (!concernsNode(named.length > 0 ? named : words.slice(0, 1))) return false
  if (begins(verb, 'delete')) return true
  const isCut = words.some((word) => /^(?:down|nomaster|netns)$/.test(word))
  return begins(verb, 'set', 'change') && (isCut || after(words, 'arp').includes('off'))
}

/** An address without a network around it is an additional one, such as that of a service. */
const address = (verb: string, words: readonly string[]) =>
  begins(verb, 'flush', 'delete') &&
  !words.some((word) => isSideDevice(word) || /\/(?:32|128)$/.test(word))

const route = (verb: string, words: readonly string[]) => {
  if (after(words, 'table').some((table) => !/^(?:main|local|all|0|25[45])$/.test(table)))
    return false
  if (!concernsNode(after(words, 'dev'))) return false
  const isDefault = words.some((word) => DEFAULT_ROUTE.test(word))
  if (begins(verb, 'flush'))
    return isDefault || !words.some((word) => word === 'cache' || /^[\da-f]*[.:]/.test(word))
  return isDefault && (begins(verb, 'delete') || words.some((word) => DEAD_END.test(word)))
}

const rule = (verb: string, words: readonly string[]) => {
  if (begins(verb, 'flush')) return true
  const addresses = [...after(words, 'from'), ...after(words, 'to')]
  if (words.includes('fwmark') || !addresses.every((one) => DEFAULT_ROUTE.test(one))) return false
  return begins(verb, 'delete')
    ? words.some((word) => /^(?:main|local|0|32766)$/.test(word))
    : words.some((word) => DEAD_END.test(word))
}

const ip: Cuts = (args) => {
  const start = args.findIndex(
    (word, at) =>
      !word.startsWith('-') && !/^--?(?:f|family|l|loops|rc\w*)$/.test(args[at - 1] ?? ''),
  )
  // With a namespace it changes another network than that of the node.
  if (start < 0 || args.slice(0, start).some((flag) => /^--?n(?:e\w*)?$/.test(flag))) return false
  const [object = '', verb = '', ...words] = args.slice(start)
  const [, cuts] =
    Object.entries({ address, route, rule, link }).find(([name]) => begins(object, name)) ?? []
  return cuts?.(verb, words) ?? false
}

/** `del-port` and `delif` name the bridge first and the ports after it. */
const bridge: Cuts = (args) => {
  const [verb = '', ...names] = operandsOf(args)
  if (/^(?:delif|del-port|del-bond-iface)$/.test(verb))
    return concernsNode(names.slice(0, 1)) && concernsNode(names.slice(names.length > 1 ? 1 : 0))
  return /^(?:delbr|del-br|del-dp|emer-reset)$/.test(verb) && concernsNode(names)
}

/** `--` separates the commands of ovs-vsctl. */
const ovs: Cuts = (args) =>
  args
    .join(' ')
    .split(' -- ')
    .some((one) => bridge(one.split(' ')))

const nmcli: Cuts = (args) => {
  const [object = '', verb = '', ...names] = operandsOf(args)
  if (begins(object, 'networking')) return verb === 'off'
  return /^(?:down|disconnect|del(?:ete)?)$/.test(verb) && concernsNode(names)
}

/** Bridges, bonds, VLANs, and the drivers of common network cards. */
const MODULE =
  /^(?:bridge|bonding|8021q|openvswitch|e1000e?|ig[bc]|ixgbe|i40e|ice|r81\d\d|tg3|bnx\w+|mlx\w+|atlantic|virtio[-_]net|vmxnet3)$/
const unloads: Cuts = (args) => operandsOf(args).some((name) => MODULE.test(name))

const UNIT =
  /^(?:network(?:ing|manager)?|net\w*\*|systemd-networkd|openvswitch-switch|ovs-vswitchd|ifup@.*)$/
/** A restart brings the network back, so it is not among them. */
const ENDING = /^(?:stop|disable|mask|kill|freeze|remove)$/
const endsUnit: Cuts = (args) =>
  args.some((word) => ENDING.test(word)) && args.some((word) => UNIT.test(unitName(word)))

const CUTS: Readonly<Record<string, Cuts>> = {
  ...FIREWALL_CUTS,
  ip,
  ifdown: (args) => {
    const { operands, has } = readOptions(args, '-i --interfaces -X --exclude')
    return !has('-n', '--no-act', '-h', '--help', '-V', '--version') && concernsNode(operands)
  },
  ifconfig: ([device = '', ...words]) =>
    !isSideDevice(device) && words.some((word) => /^(?:down|0|0\.0\.0\.0|-arp)$/.test(word)),
  ifenslave: (args) => readOptions(args).has('-d', '--detach'),
  route: (args) => {
    const [verb = '', target = ''] = operandsOf(args)
    return /^del/.test(verb) && DEFAULT_ROUTE.test(target)
  },
  dhclient: (args) => args.includes('-r') && concernsNode(operandsOf(args)),
  brctl: bridge,
  'ovs-vsctl': ovs,
  'ovs-dpctl': bridge,
  'ovs-ofctl': (args) => args.at(-2) === 'del-flows',
  nmcli,
  networkctl: (args) => {
    const [verb = '', ...devices] = operandsOf(args)
    return /^(?:down|delete)$/.test(verb) && concernsNode(devices)
  },
  tc: (args) => /\bloss (?:random )?100\b/.test(args.join(' ')) && concernsNode(after(args, 'dev')),
  rmmod: unloads,
  modprobe: (args) => readOptions(args).has('-r', '--remove') && unloads(args),
  systemctl: endsUnit,
  service: endsUnit,
  'invoke-rc.d': endsUnit,
  'update-rc.d': endsUnit,
}

/** Why a command is forbidden on a node. Ignores the path of the program. */
export const harmToNetwork = (program: string, args: readonly string[]): string | undefined => {
  const name = program.replace(/^.*\//, '').replace(/-(?:legacy|nft)$/, '')
  const isCut = program.startsWith('/etc/init.d/')
    ? endsUnit([name, ...args])
    : Object.hasOwn(CUTS, name) && CUTS[name]!(args)
  return isCut ? 'it cuts the node off the network' : undefined
}
