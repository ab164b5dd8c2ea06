/** Figures that nodes and guests both have: of one, of all, and who has the highest. */
import { reasonWords } from '../../../base/display-names.ts'
import { bytes, count, duration, percent, rate } from '../../../base/format.ts'
import { paths } from '../../../base/urls.ts'
import type { GuestState, NodeState, Use } from '../../../cluster/state/types.ts'
import { guestLabel, realGuests, whileRunning } from './guests.ts'
import type { Asked, Lookup } from './lookup.ts'
import { ifOnline, offlineState } from './nodes.ts'
import { asLines, formatShare, formatUsage, joinNames, plainText, withAge } from './saying.ts'

type Machine = Partial<Pick<NodeState, 'root'> & Pick<GuestState, 'disk'>> &
  Pick<NodeState, 'cpu' | 'cores' | 'memory' | 'uptime' | 'net'>

type Figure = Pick<Lookup, 'title' | 'words' | 'weak' | 'beside' | 'knowsPast'> & {
  /** For the ranking. Undefined if it is not known. */
  value(machine: Machine, asked: Asked): number | undefined
  /** After the name. Both get only machines with a value. */
  long(machine: Machine): string
  short(machine: Machine): string
  total?(machines: Machine[]): string
  /** `uses the most memory`, `uses the least memory` */
  ranks: [most: string, least: string]
}

type Row = { name: string; machine: Machine; why?: string | undefined }

const rowsOf = (asked: Asked, isOfGuests: boolean): Row[] =>
  isOfGuests
    ? realGuests(asked)
        .filter(({ condition }) => condition !== 'stopped')
        .map((g) => ({ name: guestLabel(g), machine: g.condition === 'running' ? g : {} }))
    : asked.snapshot.nodes.map((n) => ({
        name: plainText(n.name),
        machine: n.reach === 'online' ? n : {},
        why: n.reach === 'online' ? undefined : offlineState(n),
      }))

const RUNNERS_UP = 4

const ofAll = (figure: Figure, asked: Asked): string => {
  const { parts, now } = asked.snapshot
  const isRanking = asked.has('most', 'least')
  const isOfGuests =
    !asked.says('enough room') &&
    (asked.has('guest', 'vm', 'ct') || (isRanking && !asked.has('node', 'machine')))
  const part = isOfGuests ? parts.guests : parts.resources
  const rows = rowsOf(asked, isOfGuests)
  const value = ({ machine }: Row) => figure.value(machine, asked)
  const brief = (row: Row) =>
    `${row.name} ${value(row) === undefined ? `${row.why ? `${reasonWords(row.why)}, ` : ''}not known` : figure.short(row.machine)}`
  const known = rows.filter((row) => value(row) !== undefined)
  if (!isRanking && rows.length > 0) {
    const total = known.length > 1 && figure.total?.(known.map(({ machine }) => machine))
    const list = `${figure.title}: ${joinNames(rows.map(brief))}.`
    return withAge(part, now, total ? `${list} Together: ${total}.` : list)
  }
  const sign = asked.has('least') ? -1 : 1
  const [first, ...next] = known.sort((a, b) => sign * (value(b)! - value(a)!))
  const noun = isOfGuests ? 'guest' : 'node'
  if (!first) return withAge(part, now, `That is not known of any ${noun}.`)
  const missing = rows.length - known.length
  const sentences = [
    `${first.name} ${asked.says('free') ? `has the ${sign > 0 ? 'most' : 'least'} free` : figure.ranks[sign > 0 ? 0 : 1]}: ${figure.short(first.machine)}.`,
    next.length > 0 && `Then: ${joinNames(next.slice(0, RUNNERS_UP).map(brief))}.`,
    missing > 0 && `Of ${count(missing, noun)} it is not known.`,
  ]
  return withAge(part, now, sentences.filter(Boolean).join(' '))
}

const lookupOf = (figure: Figure): Lookup => {
  // "how long was pve down?" asks for an incident.
  const isAboutNow = (asked: Asked) => !(asked.has('past') && asked.says('down stopped out'))
  const ofOne = (name: string, machine: Machine, asked: Asked) =>
    `${name}: ${figure.value(machine, asked) === undefined ? `${figure.title} not known` : figure.long(machine)}`
  return {
    ...figure,
    isByKind: true,
    page: paths.hud(),
    all: (asked) => ofAll(figure, asked),
    node: (asked, n) =>
      isAboutNow(asked) ? ifOnline(asked, n, () => ofOne(plainText(n.name), n, asked)) : undefined,
    guest: (asked, g) =>
      isAboutNow(asked) ? whileRunning(asked, g, () => ofOne(guestLabel(g), g, asked)) : undefined,
  }
}

/** Proxmox reports 0 used bytes for the disks of a virtual machine. */
const diskOf = ({ root, disk }: Machine): Use | undefined => root ?? (disk?.used ? disk : undefined)
const amount = (use: Use | undefined, asked: Asked): number | undefined =>
  use && (asked.says('free') ? use.total - use.used : use.used)
const sum = (numbers: number[]): number => numbers.reduce((all, one) => all + one, 0)
const withFree = (use: Use): string => `${formatShare(use)} (${bytes(use.total - use.used)} free)`
const traffic = ({ net }: Machine): string => `${rate(net?.in)} in, ${rate(net?.out)} out`

const figures: Figure[] = [
  {
    title: 'CPU',
    words: 'cpu cpus vcpu core thread cpu_load busiest overloaded maxed',
    weak: 'load busy processor proc hardest slow idle resource usage',
    value: ({ cpu }) => cpu,
    long: ({ cpu, cores }) => `CPU ${percent(cpu)}${cores ? ` of ${count(cores, 'core')}` : ''}`,
    short: ({ cpu, cores }) => `${percent(cpu)}${cores ? ` of ${count(cores, 'core')}` : ''}`,
    total: (machines) => count(sum(machines.map(({ cores }) => cores ?? 0)), 'core'),
    ranks: ['is the busiest', 'is the least busy'],
  },
  {
    title: 'Memory',
    words: 'memory ram mem',
    weak: 'usage resource has_room room_for there_room',
    beside: 'free full limit space room',
    value: ({ memory }, asked) => amount(memory, asked),
    long: ({ memory }) => `memory ${formatUsage(memory)}`,
    short: ({ memory }) =>
      `${bytes(memory!.used)} of ${bytes(memory!.total)}, ${withFree(memory!)}`,
    total: (machines) =>
      formatUsage({
        used: sum(machines.map(({ memory }) => memory!.used)),
        total: sum(machines.map(({ memory }) => memory!.total)),
      }),
    ranks: ['uses the most memory', 'uses the least memory'],
  },
  {
    title: 'Uptime',
    words: 'uptime up_time last_reboot last_restart last_boot up_since running_since on_since',
    weak: 'how_long longest since_when reboot restart boot start rebooted restarted booted started',
    beside: 'up running',
    knowsPast: true,
    value: ({ uptime }) => uptime,
    long: ({ uptime }) => `up for ${duration(uptime)}`,
    short: ({ uptime }) => duration(uptime),
    ranks: ['has been up the longest', 'was started last'],
  },
  {
    title: 'Traffic',
    words:
      'traffic bandwidth throughput network_usage network_load net_in netin netout download upload',
    weak: 'network net usage most_network',
    value: ({ net }) => net && net.in + net.out,
    long: (machine) => `traffic ${traffic(machine)}`,
    short: traffic,
    ranks: ['has the most traffic', 'has the least traffic'],
  },
]

const ROOT = 'root_disk rootfs root_fs root root_partition root_filesystem system_disk boot_disk'

const rootDisk = lookupOf({
  title: 'Root disk',
  words: ROOT,
  weak: 'disk storage space disk_space disk_usage full free room',
  beside: 'disks drive usage',
  value: (machine, asked) => amount(diskOf(machine), asked),
  long: (machine) => `root disk ${formatUsage(diskOf(machine))}`,
  short: (machine) => withFree(diskOf(machine)!),
  ranks: ['uses the most disk space', 'uses the least disk space'],
})

export const figureLookups: Lookup[] = [
  ...figures.map(
    (figure): Lookup => ({
      ...lookupOf(figure),
      service: (asked, service) =>
        figure.knowsPast || asked.says('slow')
          ? asked.describeService?.(asked, service)
          : undefined,
    }),
  ),
  {
    ...rootDisk,
    guest(asked, g) {
      const inside = asked.fileSystemsOf?.(g) ?? []
      const isUnseen = g.kind === 'qemu' && g.condition === 'running' && !g.disk?.used
      const lines = inside.map(({ mount, bytes }) => `${plainText(mount)}: ${formatUsage(bytes)}`)
      if (lines.length > (isUnseen ? 0 : 1)) return asLines(`Disks of ${guestLabel(g)}`, lines)
      return isUnseen
        ? `Proxmox does not see how full the disks of ${guestLabel(g)} are, because it is a VM.`
        : rootDisk.guest!(asked, g)
    },
    // The space of a node or of the cluster is mostly in its storages.
    node: (asked, node) => (asked.says(ROOT) ? rootDisk.node!(asked, node) : undefined),
    all: (asked) =>
      asked.says(ROOT) || asked.has('guest', 'vm', 'ct') ? rootDisk.all!(asked) : undefined,
  },
  {
    title: 'IO wait',
    words: 'iowait io_delay io disk_latency',
    beside: 'disk cpu',
    page: paths.nodes(),
    node: (asked, n) =>
      ifOnline(asked, n, () => `${plainText(n.name)}: IO wait ${percent(n.ioWait)}`),
  },
]
