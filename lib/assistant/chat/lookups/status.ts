/** How things are: the cluster, its nodes, one object, and the quorum. */

import { isFresh } from '../../../base/clock.ts'
import { age, count } from '../../../base/format.ts'
import { keyOf } from '../../../base/keys.ts'
import { guestRef } from '../../../base/sites.ts'
import { paths } from '../../../base/urls.ts'
import { eachSite } from '../../../cluster/sites/rows.ts'
import type { ClusterSnapshot } from '../../../cluster/state/types.ts'
import { listUrgentButtons } from '../intents/incidents.ts'
import { describeGuest } from './guests.ts'
import type { Asked, Lookup } from './lookup.ts'
import { describeNode, describeOffline, nodesUp } from './nodes.ts'
import { type IntentContext, joinNames, plainText, withAge } from './saying.ts'
import { describeStores } from './stores.ts'

/** State of the cluster. Always includes problems, so that "online" is not read as "healthy". */
const overall = (world: Asked): string => {
  const { snapshot } = world
  const { nodes, guests, parts, now } = snapshot
  if (nodes.length === 0) return withAge(parts.resources, now, 'I see no nodes.')
  const offline = nodes.filter((n) => n.reach !== 'online')
  const real = guests.filter((g) => !g.template)
  const up = real.filter((g) => g.condition === 'running').length
  const lost = offline.map((n) => describeOffline(n, now))
  const says = [
    offline.length > 0
      ? `${joinNames(lost)}; ${nodes.length - offline.length} of ${count(nodes.length, 'node')} online.`
      : `${nodes.length > 1 ? `All ${nodes.length} nodes are` : `${count(nodes.length, 'node')} is`} online.`,
    ofEachSite(snapshot, describeQuorum),
    `${up} of ${count(real.length, 'guest')} run${up === 1 ? 's' : ''}.`,
    world.describeApplications?.(world),
    describeProblems(world),
  ]
  return withAge(parts.resources, now, says.filter(Boolean).join(' '))
}

const describeQuorum = ({
  cluster: { quorate, votes: v, standalone },
  parts,
  now,
}: ClusterSnapshot): string => {
  if (standalone) return 'It is a single node, so it needs no quorum.'
  if (quorate === undefined || !isFresh(parts.status, now))
    return 'Whether the cluster has quorum is not known.'
  const of = v ? ` with ${v.online} of ${v.total} votes` : ''
  return quorate
    ? `The cluster has quorum${of}.`
    : `The cluster has no quorum${of}, so nothing can be changed.`
}

/** What needs attention, including data that could not be read. */
const describeProblems = ({ snapshot, problems = [] }: IntentContext): string => {
  const { parts, now } = snapshot
  const said = problems.map(({ name, says }) => `${plainText(name)} ${plainText(says)}`)
  const unknownParts = (['storages', 'tasks', 'backups'] as const).filter(
    (p) => !isFresh(parts[p], now),
  )
  const but = unknownParts.length > 0 ? ` Not known: ${joinNames([...unknownParts])}.` : ''
  return `${said.length > 0 ? `Open problems: ${joinNames(said, 8)}.` : 'No open problems.'}${but}`
}

const ofEachSite = (snapshot: ClusterSnapshot, say: (site: ClusterSnapshot) => string): string =>
  eachSite(snapshot)
    .map((one) => (one.sites ? `${plainText(one.sites[0]!.name)}: ${say(one)}` : say(one)))
    .join(' ')

const quorum = ({ snapshot }: IntentContext): string => ofEachSite(snapshot, quorumOfSite)

const quorumOfSite = (snapshot: ClusterSnapshot): string => {
  const { parts, now, cluster } = snapshot
  const { at } = parts.status
  if (at !== undefined && !isFresh(parts.status, now))
    return `Stale, last updated ${age(at, now)} ago. Whether the cluster has quorum now is not known.`
  const need = cluster.votes && !cluster.standalone ? ` ${cluster.votes.needed} are needed.` : ''
  return withAge(parts.status, now, `${describeQuorum(snapshot)}${need}`)
}

/** More urgent problems of one object lead the answer. */
const describeAdvice = ({ problems = [] }: Asked, keys: string[], isLed = true): string => {
  const said = problems
    .filter(({ object, severity }) => keys.includes(object) && (!isLed || severity === 'info'))
    .map(({ name, says }) => `${plainText(name)} ${plainText(says)}`)
  return said.length > 0
    ? ` ${isLed ? 'Worth knowing' : 'Open problems'}: ${joinNames(said, 8)}.`
    : ''
}

const ABOUT_ALL =
  'cluster how_is_everything status overview problem error health attention worry what_is_up homelab lab on_fire'
const STATES = 'up down running stopped ok status'

export const statusLookups: Lookup[] = [
  {
    title: 'Status',
    covers: ['cluster_status', 'node_status', 'guest_status'],
    words: '',
    weak: `${ABOUT_ALL} ${STATES} paused back doing going_on work`,
    page: paths.hud(),
    beside: 'all everything',
    tellsState: true,
    offers: (asked, subject) => (subject ? [] : listUrgentButtons(asked)),
    isGeneral: true,
    all: (asked) =>
      (!asked.has('node', 'guest', 'vm', 'ct', 'machine') || asked.says('everything')) &&
      (asked.says(ABOUT_ALL) || (asked.has('all') && asked.says('ok doing up')))
        ? overall(asked)
        : undefined,
    node(asked, n) {
      const { parts, now } = asked.snapshot
      const problems = describeAdvice(asked, [keyOf('node', n.name)])
      return withAge(parts.resources, now, describeNode(n, now) + problems)
    },
    guest(asked, g) {
      const { parts, now } = asked.snapshot
      const problems = describeAdvice(asked, [keyOf('guest', guestRef(g))])
      const own = withAge(parts.guests, now, describeGuest(g, now) + problems)
      return [own, ...(asked.describeServicesIn?.(asked, g) ?? [])].join('\n\n')
    },
    service: (asked, service) => asked.describeService?.(asked, service),
    store(asked, stores) {
      const { parts, now } = asked.snapshot
      const keys = stores.map(({ id }) => keyOf('storage', id))
      return withAge(parts.storages, now, describeStores(stores) + describeAdvice(asked, keys))
    },
  },
  {
    title: 'Nodes',
    words: '',
    weak: 'node host server box hypervisor',
    beside: `${STATES} problem all cluster doing`,
    page: paths.nodes(),
    isGeneral: true,
    all(asked) {
      if (asked.says('everything')) return undefined
      const keys = asked.snapshot.nodes.map(({ name }) => keyOf('node', name))
      return nodesUp(asked) + describeAdvice(asked, keys, false)
    },
  },
  {
    title: 'Quorum',
    words: 'quorum quorate vote qdevice split_brain can_i_lose can_we_lose',
    beside: `corosync ${STATES}`,
    page: paths.panel('quorum'),
    isOnlyOnPage: true,
    all: quorum,
    node: quorum,
  },
]
