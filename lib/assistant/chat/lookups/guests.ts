/** What the snapshot tells about guests: their states, places, addresses and tags. */

import { reasonWords } from '../../../base/display-names.ts'
import { age, bytes, count, duration } from '../../../base/format.ts'
import { guestRef } from '../../../base/sites.ts'
import { paths } from '../../../base/urls.ts'
import type { GuestState } from '../../../cluster/state/types.ts'
import { type Asked, forEach, type Lookup } from './lookup.ts'
import { type IntentContext, joinNames, plainText, withAge } from './saying.ts'

/** `303 homeassistant`. */
export const guestLabel = (g: GuestState): string => `${guestRef(g)} ${plainText(g.name)}`

export const realGuests = ({ snapshot }: IntentContext): GuestState[] =>
  snapshot.guests.filter(({ template }) => !template)

const withGuestAge = ({ snapshot: { parts, now } }: IntentContext, says: string): string =>
  withAge(parts.guests, now, says)

const stateOf = (g: GuestState): string =>
  g.condition === 'other' ? plainText(g.word) : g.condition

export const describeGuest = (g: GuestState, now: number): string => {
  const lock = g.lock ? `, locked (${plainText(g.lock)})` : ''
  if (g.condition === 'unknown')
    return `${guestLabel(g)} cannot be seen${g.why ? ` (${plainText(reasonWords(g.why))})` : ''}, so its state is unknown.`
  if (g.template) return `${guestLabel(g)} is a template on ${plainText(g.node)}.`
  const since =
    g.condition === 'running' && g.uptime
      ? `for ${duration(g.uptime)}`
      : `for at least ${age(g.since, now)}`
  return `${guestLabel(g)} is ${stateOf(g)} on ${plainText(g.node)}, ${since}${lock}.`
}

const sizeOf = ({ cores, memory }: GuestState): string => {
  const known = [
    cores && count(cores, 'core'),
    memory && `${bytes(memory.total)} of memory`,
  ].filter(Boolean)
  return known.length > 0 ? ` It has ${known.join(' and ')}.` : ''
}

/** Shows a figure only while the guest is running; otherwise its state. */
export const whileRunning = (asked: Asked, g: GuestState, says: () => string): string =>
  withGuestAge(
    asked,
    g.condition === 'running' ? `${says()}.` : describeGuest(g, asked.snapshot.now) + sizeOf(g),
  )

const nouns = { qemu: 'VM', lxc: 'container' } as const

/** All, or those in the state that was asked for, with a note about those whose state is unknown. */
const listGuests = (asked: Asked): string => {
  const { kind, node, has } = asked
  const all = realGuests(asked)
  const counted = `${count(all.length, kind ? nouns[kind] : 'guest')}${node ? ` on ${plainText(node.name)}` : ''}`
  const withState = (some: GuestState[]) =>
    joinNames(some.map((g) => `${guestLabel(g)} (${stateOf(g)})`))
  if (has('on') === has('off') || all.length === 0)
    return `${counted}${all.length > 0 ? `: ${withState(all)}` : ''}.`
  const running = all.filter(({ condition }) => condition === 'running')
  const rest = all.filter((g) => !running.includes(g))
  if (has('not') || (has('all') && has('on') && asked.says('is are')))
    return `${running.length} of ${counted} run.${rest.length > 0 ? ` The others: ${withState(rest)}.` : ''}`
  const word = has('on') ? 'running' : 'stopped'
  const some = all.filter(({ condition }) => condition === word)
  const unseen = all.filter(({ condition }) => condition === 'unknown')
  const names = some.length > 0 ? `: ${joinNames(some.map(guestLabel))}` : ''
  const but =
    unseen.length > 0 ? ` The state of ${joinNames(unseen.map(guestLabel))} is unknown.` : ''
  return `${some.length} of ${counted} ${some.length === 1 ? 'is' : 'are'} ${word}${names}.${but}`
}

/** "Is anything down?" names no kind of object, so it asks about applications too. */
const listAnything = (asked: Asked): string => {
  const isOpen = asked.has('on', 'off') && !asked.has('guest', 'vm', 'ct', 'machine')
  const applications = isOpen && asked.describeApplications?.(asked)
  return withGuestAge(asked, [applications, listGuests(asked)].filter(Boolean).join(' '))
}

/** A fact of one guest, and of all that have it. */
const fact = (
  say: (guest: GuestState, asked: Asked) => string | undefined,
  none: string,
): Pick<Lookup, 'page' | 'guest' | 'all' | 'isByKind'> => ({
  isByKind: true,
  page: paths.guests(),
  guest: (asked, g) => withGuestAge(asked, `${guestLabel(g)}: ${say(g, asked) ?? none}.`),
  all(asked) {
    const some = asked.snapshot.guests.filter((g) => say(g, asked) !== undefined)
    const lines = forEach(some, (g) => `${guestLabel(g)}: ${say(g, asked)}`)
    return withGuestAge(asked, `${lines}${some.length > 1 ? '\n\n' : ''}`)
  },
})

const addresses = fact((g, { addressOf }) => {
  const address = addressOf?.(g)
  return address ? plainText(address) : 'its IP address is not known'
}, '')

const WHAT_IS_ON = 'what_is_on what_is_running_on what_running_on what_live_on hosting'

export const guestLookups: Lookup[] = [
  {
    title: 'Guests',
    covers: ['guest_list'],
    words: WHAT_IS_ON,
    weak: 'guest vm container machine running up down stopped paused inside',
    beside: 'status ok all what doing',
    isGeneral: true,
    isByKind: true,
    page: paths.guests(),
    all: (asked) =>
      asked.has('node') && !asked.has('guest', 'vm', 'ct') ? undefined : listAnything(asked),
    node: (asked) =>
      asked.has('guest', 'vm', 'ct', 'machine') || asked.says(`${WHAT_IS_ON} anything inside`)
        ? listAnything(asked)
        : undefined,
  },
  {
    title: 'Location',
    words: 'location located hosted',
    weak: 'where live which_node what_node which_host what_host which_server what_server which_box which_vm what_vm which_guest which_container',
    beside: 'running up run',
    service: (_, { name, guest: g }) =>
      g && `${plainText(name)} is in ${guestLabel(g)}, on ${plainText(g.node)}.`,
    ...fact((g) => `on ${plainText(g.node)}, ${stateOf(g)}`, ''),
    all: (asked) =>
      asked.says('location located hosted where') && asked.has('guest', 'vm', 'ct', 'all')
        ? fact((g) => `on ${plainText(g.node)}`, '').all!(asked)
        : undefined,
  },
  {
    title: 'ID and type',
    words: 'id vmid ctid vm_or_container container_or_vm',
    weak: 'number type kind name called',
    ...fact((g) => `${nouns[g.kind]} on ${plainText(g.node)}`, ''),
  },
  {
    title: 'IP address',
    words: 'ip ipv4 address addr',
    beside: 'network',
    ...addresses,
    node: (_, n) =>
      `${plainText(n.name)}: ${n.address ? plainText(n.address) : 'its IP address is not known'}.`,
    all: (asked) =>
      asked.has('node') && !asked.has('guest', 'vm', 'ct')
        ? forEach(
            asked.snapshot.nodes,
            (n) => `${plainText(n.name)}: ${plainText(n.address ?? 'not known')}`,
          )
        : addresses.all!(asked),
  },
  {
    title: 'Tags',
    words: 'tag tagged label',
    ...fact((g) => (g.tags.length > 0 ? joinNames(g.tags.map(plainText)) : undefined), 'no tags'),
  },
  {
    title: 'Locks',
    words: 'lock locked',
    ...fact((g) => g.lock && `locked (${plainText(g.lock)})`, 'not locked'),
  },
  {
    title: 'High availability',
    words: 'high_availability ha_managed ha_enabled ha_resource',
    ...fact((g) => g.ha && `HA state ${plainText(g.ha)}`, 'not managed by HA'),
  },
]
