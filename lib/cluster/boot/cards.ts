/** Judges whether an interface will have a working network card behind it after the next boot. Pure. */
import { nameOf } from '../../base/sanitize.ts'
import {
  type InterfaceMember,
  type Link,
  listPresentCards,
  listSettings,
  listStack,
  PORTS,
  type Stanza,
} from './interfaces.ts'
import { type BootRemark, listRows } from './types.ts'

/** `link` has the address of the node now, and `stanza` will have it. `stanzas` are those that the boot starts. */
type Question = {
  output: string
  kernel: string | undefined
  link: Link
  links: readonly Link[]
  stanza: Stanza
  stanzas: readonly Stanza[]
}

/** ifupdown2 creates these kinds, so one that exists now proves nothing. */
export const isCard = ({ kind = '' }: Link): boolean =>
  !/^(?:bridge|bond|vlan|openvswitch)$/.test(kind)

const findCard = ({ name }: InterfaceMember, { output, links }: Question): Link | undefined => {
  const mac = listRows(output, 'rename').find((words) => words[2] === name)?.[3]
  return links
    .filter(isCard)
    .find((one) => one.name === name || one.altnames.includes(name) || (mac && one.mac === mac))
}

const findObstacle = (
  member: InterfaceMember,
  question: Question,
): Omit<BootRemark, 'is'> | undefined => {
  const { output, kernel, stanzas } = question
  const card = findCard(member, question)!
  const name = nameOf(member.name)
  const rename = listRows(output, 'rename').find((words) => words[3] && words[3] === card.mac)
  if (rename && rename[2] !== member.name && rename[2] !== card.name)
    return {
      clause: `its card ${name} will get another name`,
      at: { path: rename[0]!, line: Number(rename[1]) },
    }
  if (!rename && name.startsWith('en') && listRows(output, 'naming').length > 0)
    return {
      clause: `net.ifnames will give its card ${name} another name`,
      at: { path: '/etc/default/grub' },
    }
  const [, path, line] = listRows(output, 'blocked').find(([one]) => one === card.name) ?? []
  if (path)
    return { clause: `its card ${name} will not get its driver`, at: { path, line: Number(line) } }
  if (
    listRows(output, 'no-driver').some(([one, lacking]) => one === card.name && lacking === kernel)
  )
    return {
      clause: `kernel ${nameOf(kernel)} has no driver for its card ${name}`,
      remedy:
        'Build the driver for that kernel, or pin the running one with "proxmox-boot-tool kernel pin".',
    }
  const [down] = listSettings(
    stanzas.find((one) => one.name === member.name),
    'link-down',
  )
  if (down?.values[0] === 'yes') return { clause: `its card ${name} will stay down`, at: down.at }
  return card.lacksCable ? { clause: `its card ${name} has no link`, at: member.at } : undefined
}

/** A port has only one master, and the last one that claims it gets it. A second card may still carry the node. */
function* findRivals(stack: readonly InterfaceMember[], question: Question): Generator<BootRemark> {
  const { stanzas, links, stanza } = question
  const own = stanzas.filter(({ name }) => stack.some((one) => one.name === name))
  const cards = stack.filter((one) => findCard(one, question)).map(({ name }) => name)
  const ports = own
    .flatMap((one) => listSettings(one, ...PORTS))
    .flatMap(({ values }) => values)
    .filter((name) => cards.includes(name) || own.some((one) => one.name === name))
  for (const rival of stanzas.filter((one) => !own.includes(one)))
    for (const { key, values, at } of listSettings(rival, ...PORTS)) {
      const port = values.find((name) => name === stanza.name || ports.includes(name))
      if (!port || links.some(({ name, master }) => name === port && master === rival.name))
        continue
      // ovs_ports only starts a port, which joins by its own ovs_bridge (addons/openvswitch_port.py).
      if (key === 'ovs-ports') continue
      const isLost = port === stanza.name || stanzas.indexOf(rival) > stanzas.indexOf(stanza)
      const hasSpare = cards.includes(port) && cards.length > 1
      const clause = `${nameOf(rival.name)} claims ${nameOf(port)}, which connects the node`
      yield { is: isLost && !hasSpare ? 'fault' : 'hazard', clause, at }
    }
}

const isAmong = (tag: number, ranges: readonly string[]): boolean =>
  ranges
    .flatMap((word) => word.split(','))
    .map((range) => range.split('-').map(Number))
    .some(([from = 0, to = from]) => tag >= from && tag <= to)

function* judgeVlan(
  [top, below]: readonly InterfaceMember[],
  { stanzas }: Question,
): Generator<BootRemark> {
  const tag = Number(/(?:\.|^vlan)(\d+)$/.exec(top!.name)?.[1])
  const bridge = stanzas.find(({ name }) => name === below?.name)
  const [vids] = listSettings(bridge, 'bridge-vids')
  if (!(tag > 1) || !vids || listSettings(bridge, 'bridge-vlan-aware')[0]?.values[0] !== 'yes')
    return
  const allowed = stanzas.flatMap((one) =>
    listSettings(one, 'bridge-vids', 'bridge-pvid', 'bridge-access'),
  )
  if (
    !isAmong(
      tag,
      allowed.flatMap(({ values }) => values),
    )
  )
    yield {
      is: 'fault',
      clause: `${nameOf(bridge!.name)} will not carry VLAN ${tag}, which has its address`,
      at: vids.at,
    }
}

export function* judgeCards(question: Question): Generator<BootRemark> {
  const { output, link, links, stanza, stanzas } = question
  const present = listPresentCards(link, links)
  const stack = listStack(stanza, stanzas)
  const name = nameOf(stanza.name)
  const members = stack.filter((one) => findCard(one, question))
  if (members.length === 0) {
    const isOpaque = ({ name }: InterfaceMember): boolean =>
      /^(?:regex|glob|all)$|[[$]/.test(name) ||
      listRows(output, 'rename').some(([, , next, mac]) => next === name && !mac) ||
      listSettings(
        stanzas.find((one) => one.name === name),
        'hook',
        'link-type',
        'vxlan-id',
      ).length > 0
    if (present.length === 0 || stack.some(isOpaque))
      return yield { is: 'gap', clause: `the cards behind ${name}` }
    const last = stack.at(-1)!
    const clause =
      stack.length === 1 || last.name === 'none'
        ? `${name} will have no network card`
        : `${name} needs ${nameOf(last.name)}, which will not exist`
    return yield { is: 'fault', clause, at: last.at }
  }
  const obstacles = members.flatMap((one) => findObstacle(one, question) ?? [])
  if (obstacles.length === members.length) yield { is: 'fault', ...obstacles[0]! }
  yield* findRivals(stack, question)
  yield* judgeVlan(stack, question)
  const keepsCard = members.some((one) => present.includes(findCard(one, question)!))
  const untried = keepsCard
    ? stack.find(
        (one) =>
          /^(?:bond|vlan)|\.\d+$/.test(one.name) && !links.some((own) => own.name === one.name),
      )
    : members[0]
  // A bond of Open vSwitch is no interface of the kernel.
  if (untried && link.kind !== 'openvswitch')
    yield {
      is: 'hazard',
      clause: `its address will depend on ${nameOf(untried.name)}, which has not carried it yet`,
      at: untried.at,
    }
}
