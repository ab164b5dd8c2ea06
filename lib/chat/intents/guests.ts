/** Answers questions about guests. */

import { age, count, duration, percent } from '../../base/format.ts'
import { guestRef } from '../../base/sites.ts'
import type { ClusterSnapshot, GuestState, NodeState } from '../../cluster/state/types.ts'
import { formatUsage, type IntentContext, joinNames, plainText, withAge } from './saying.ts'

type GuestAnswer = (world: IntentContext, guest: GuestState) => string

/** `303 homeassistant`. */
const labelOf = (g: GuestState) => `${guestRef(g)} ${plainText(g.name)}`

const withGuestAge = ({ parts, now }: ClusterSnapshot, says: string) =>
  withAge(parts.guests, now, says)

const unknownState = (g: GuestState) =>
  `${labelOf(g)} cannot be seen${g.why ? ` (${plainText(g.why)})` : ''}, so its state is unknown`

const describeState = (g: GuestState, now: number): string => {
  const lock = g.lock ? `, locked (${plainText(g.lock)})` : ''
  if (g.condition === 'unknown') return `${unknownState(g)}.`
  if (g.template) return `${labelOf(g)} is a template on ${plainText(g.node)}.`
  const word = g.condition === 'other' ? plainText(g.word) : g.condition
  const since =
    g.condition === 'running' && g.uptime
      ? `for ${duration(g.uptime)}`
      : `for at least ${age(g.since, now)}`
  return `${labelOf(g)} is ${word} on ${plainText(g.node)}, ${since}${lock}.`
}

export const guestState: GuestAnswer = ({ snapshot }, g) =>
  withGuestAge(snapshot, describeState(g, snapshot.now))

/** Shows a figure only while the guest is running; otherwise its state. */
const whileRunning =
  (says: (g: GuestState) => string): GuestAnswer =>
  ({ snapshot }, g) =>
    withGuestAge(
      snapshot,
      g.condition === 'running' ? `${says(g)}.` : describeState(g, snapshot.now),
    )

export const guestCpu = whileRunning((g) =>
  g.cpu === undefined
    ? `The CPU of ${labelOf(g)} is not known`
    : `${labelOf(g)}: CPU ${percent(g.cpu)}${g.cores ? ` of ${count(g.cores, 'core')}` : ''}`,
)
export const guestMemory = whileRunning((g) => `${labelOf(g)}: memory ${formatUsage(g.memory)}`)
export const guestUptime = whileRunning((g) =>
  g.uptime === undefined
    ? `The uptime of ${labelOf(g)} is not known`
    : `${labelOf(g)} has been running for ${duration(g.uptime)}`,
)
export const guestPlace: GuestAnswer = ({ snapshot }, g) => {
  const at = `${labelOf(g)} is on ${plainText(g.node)}`
  return withGuestAge(
    snapshot,
    g.condition === 'unknown'
      ? `${at}, but cannot be seen there.`
      : `${at}, ${g.condition === 'other' ? plainText(g.word) : g.condition}.`,
  )
}
export const guestId: GuestAnswer = ({ snapshot }, g) =>
  withGuestAge(snapshot, `${plainText(g.name)} is ${guestRef(g)}.`)

export type GuestFilter = { kind?: GuestState['kind'] | undefined; node?: NodeState | undefined }

const nouns = { qemu: 'VM', lxc: 'container' } as const
const matchingGuests = ({ guests }: ClusterSnapshot, { kind, node }: GuestFilter) =>
  guests.filter((g) => !g.template && (!kind || g.kind === kind) && (!node || g.node === node.name))

const countGuests = (n: number, { kind, node }: GuestFilter) =>
  `${count(n, kind ? nouns[kind] : 'guest')}${node ? ` on ${plainText(node.name)}` : ''}`

/** Guests in a state, with a note about guests whose state is unknown. */
const inState = (
  { snapshot }: IntentContext,
  filter: GuestFilter,
  is: GuestState['condition'],
  word: string,
): string => {
  const all = matchingGuests(snapshot, filter)
  const some = all.filter((g) => g.condition === is)
  const unseen = all.filter((g) => g.condition === 'unknown')
  const names = some.length > 0 ? `: ${joinNames(some.map(labelOf))}` : ''
  const says = `${some.length} of ${countGuests(all.length, filter)} ${some.length === 1 ? 'is' : 'are'} ${word}${names}.`
  const but = unseen.length > 0 ? ` The state of ${joinNames(unseen.map(labelOf))} is unknown.` : ''
  return withGuestAge(snapshot, `${says}${but}`)
}

export const guestsRunning = (world: IntentContext, filter: GuestFilter): string =>
  inState(world, filter, 'running', 'running')
export const guestsOff = (world: IntentContext, filter: GuestFilter): string =>
  inState(world, filter, 'stopped', 'stopped')

/** Names the guests that are not running. */
export const guestsAllRunning = (world: IntentContext, filter: GuestFilter): string => {
  const { snapshot } = world
  const all = matchingGuests(snapshot, filter)
  const rest = all.filter((g) => g.condition !== 'running')
  const first = `${all.length - rest.length} of ${countGuests(all.length, filter)} run.`
  const words = rest.map(
    (g) => `${labelOf(g)} (${g.condition === 'other' ? plainText(g.word) : g.condition})`,
  )
  return withGuestAge(
    snapshot,
    rest.length > 0 ? `${first} The others: ${joinNames(words)}.` : first,
  )
}

export const guestsListed = ({ snapshot }: IntentContext, filter: GuestFilter): string => {
  const all = matchingGuests(snapshot, filter)
  const words = all.map(
    (g) => `${labelOf(g)} (${g.condition === 'other' ? plainText(g.word) : g.condition})`,
  )
  return withGuestAge(
    snapshot,
    `${countGuests(all.length, filter)}${words.length > 0 ? `: ${joinNames(words)}` : ''}.`,
  )
}

const highest = (
  { snapshot }: IntentContext,
  filter: GuestFilter,
  of: (g: GuestState) => number | undefined,
  says: (g: GuestState) => string,
) => {
  const all = matchingGuests(snapshot, filter)
  const known = all.filter((g) => g.condition === 'running' && of(g) !== undefined)
  const [first] = known.sort((a, b) => of(b)! - of(a)!)
  if (!first) return withGuestAge(snapshot, 'That is not known of any guest.')
  const unseen = all.filter((g) => g.condition === 'unknown').length
  const but = unseen > 0 ? ` Of ${countGuests(unseen, {})} it is not known.` : ''
  return withGuestAge(snapshot, `${says(first)}.${but}`)
}

export const fullestGuest = (world: IntentContext, filter: GuestFilter): string =>
  highest(
    world,
    filter,
    (g) => g.memory?.used,
    (g) => `${labelOf(g)} uses the most memory: ${formatUsage(g.memory)}`,
  )
export const busiestGuest = (world: IntentContext, filter: GuestFilter): string =>
  highest(
    world,
    filter,
    (g) => g.cpu,
    (g) =>
      `${labelOf(g)} is the busiest: CPU ${percent(g.cpu)}${g.cores ? ` of ${count(g.cores, 'core')}` : ''}`,
  )
