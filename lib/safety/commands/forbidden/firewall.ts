/** Firewall commands that lock everybody out of a node. Rules for one address or another port do not. */
import { type Cuts, isSideDevice } from './network-devices.ts'
import { readOptions } from './options.ts'

/** SSH and the API of Proxmox. */
const OWN_PORTS = [22, 8006]

/** `ports`: numbers, names and ranges, as in `ssh,80,8000:9000`. */
const hasOwnPort = (ports: string) =>
  ports.split(/[\s,{}]+/).some((port) => {
    const [from, to = from] = port.replace(/^ssh$/, '22').split(/[:-]/)
    return (
      port !== '' && OWN_PORTS.some((own) => own >= Number(from) && own <= Number(to || 65_535))
    )
  })

type Rule = { addresses: string[]; ports: string[]; devices: string[]; text: string }

/** Matches that leave ordinary connections alone. */
const NARROW = /\b(?:udp|icmp(?:v6)?|invalid|match-set|\w*limit|recent|mac-source|tcp.flags)\b/i

const hitsEverybody = ({ addresses, ports, devices, text }: Rule) =>
  addresses.every((address) => address.endsWith('/0')) &&
  (ports.length === 0 || ports.some(hasOwnPort)) &&
  !devices.some(isSideDevice) &&
  !NARROW.test(text)

/** FORWARD carries only what passes through, and Docker sets it to DROP. */
const OWN_CHAIN = /^(?:INPUT|OUTPUT|PREROUTING|POSTROUTING)$/
const VALUED =
  '-t --table -P --policy -A --append -I --insert -R --replace -j --jump -s --source --src -d --destination --dst -i --in-interface -o --out-interface --dport --dports --destination-port --sport --sports --source-port'

const iptables: Cuts = (args) => {
  const { valuesOf, operands } = readOptions(args, VALUED)
  const isOwn = (...flags: string[]) => valuesOf(...flags).some((chain) => OWN_CHAIN.test(chain))
  if (isOwn('-P', '--policy')) return operands.includes('DROP')
  return (
    isOwn('-A', '--append', '-I', '--insert', '-R', '--replace') &&
    valuesOf('-j', '--jump').some((target) => /^(?:DROP|REJECT)$/.test(target)) &&
    hitsEverybody({
      addresses: valuesOf('-s', '--source', '--src', '-d', '--destination', '--dst'),
      ports: valuesOf('--dports', '--destination-port', '--sports', '--source-port'),
      devices: valuesOf('-i', '--in-interface', '-o', '--out-interface'),
      text: args.join(' '),
    })
  )
}

const nft: Cuts = (args) => {
  const line = args.join(' ')
  if (/\bpolicy\s+drop\b/.test(line))
    return /\bhook\s+(?!forward\b)\w/.test(line) || !/\bforward\b/i.test(line)
  return line.split(/[;\n]/).some((text) => {
    const all = (pattern: RegExp) => [...text.matchAll(pattern)].map((found) => found[1]!)
    return (
      /\b(?:add|insert|replace)\s+rule\b/.test(text) &&
      /\b(?:drop|reject)\b/.test(text) &&
      !/\bforward\b/i.test(text) &&
      hitsEverybody({
        addresses: all(/\b[sd]addr\s+(\S+)/g),
        ports: all(/\b[sd]port\s+(\{[^{}]*\}|\S+)/g),
        devices: all(/\b[io]if(?:name)?\s+"?([^\s"]+)/g),
        text,
      })
    )
  })
}

const ufw: Cuts = (args) => {
  const [, isDefault, what = ''] = /(default )?(?:deny|reject)\b ?(.*)/.exec(args.join(' ')) ?? []
  if (isDefault) return what !== 'routed'
  return !args.includes('delete') && hasOwnPort(what.replace(/^(?:in )?(\S+?)(?:\/tcp)?$|.*/, '$1'))
}

export const FIREWALL_CUTS: Readonly<Record<string, Cuts>> = {
  iptables,
  ip6tables: iptables,
  ebtables: iptables,
  arptables: iptables,
  nft,
  ufw,
  'firewall-cmd': (args) =>
    args.some((a) => /^--(?:panic-on|set-default-zone=(?:drop|block))$/.test(a)),
}
