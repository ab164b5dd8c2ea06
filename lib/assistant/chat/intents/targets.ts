/**
 * Finds what an order names. Only exact names count: `agent` and `agent1` are two nodes. A similar
 * name is only suggested.
 */
import { DEFAULT_SITE, guestRef, parseRef } from '../../../base/sites.ts'
import { nearest } from '../../../base/suggest.ts'
import type { ClusterSnapshot, GuestState, NodeState } from '../../../cluster/state/types.ts'
import type { TargetKind } from './languages/language.ts'
import { namesInSite, withSiteInFront } from './site-names.ts'
import { foldCase } from './vocabulary.ts'

export type OrderTarget = { kind: 'node'; node: NodeState } | { kind: 'guest'; guest: GuestState }

export type FoundTarget = {
  /** One is exact. Several: the name is ambiguous. */
  exact: OrderTarget[]
  /** "the desktop" for the only guest with this word in its name. */
  partial?: OrderTarget | undefined
  /** A name with a typing mistake. */
  similar?: OrderTarget | undefined
}

type Named = { name: string; target: OrderTarget }

const isKind = (target: OrderTarget, kind: TargetKind | undefined) =>
  kind === undefined ||
  target.kind === kind ||
  (target.kind === 'guest' && target.guest.kind === kind)

const isCalled = (target: OrderTarget, name: string | undefined): boolean =>
  name === undefined || (target.kind === 'guest' && foldCase(target.guest.name) === name)

export const findTarget = (
  snapshot: ClusterSnapshot,
  said: string,
  kind?: TargetKind,
): FoundTarget => {
  const { nodes, guests } = snapshot
  // Buttons say `302 (adguard)`, and then both must fit.
  const [, ref = said, called] = /^(\S+) \((.*)\)$/.exec(said) ?? []
  const typed = withSiteInFront(snapshot, ref)
  const named: Named[] = [
    ...nodes.flatMap((node) =>
      namesInSite(snapshot, node.site, [node.name, ...node.aliases]).map(
        (name): Named => ({ name, target: { kind: 'node', node } }),
      ),
    ),
    ...guests.flatMap((guest) =>
      namesInSite(snapshot, guest.site, [guest.name, String(guest.vmid)]).map(
        (name): Named => ({ name, target: { kind: 'guest', guest } }),
      ),
    ),
  ].filter(({ target }) => isKind(target, kind) && isCalled(target, called))
  const exact = distinct(named.filter(({ name }) => isSameName(typed, name)))
  if (exact.length > 0) return { exact }
  const partial = distinct(
    named.filter(({ name }) => partsOf(parseRef(name).name).includes(foldCase(typed))),
  )
  // "agent 1" is nearer to `agent1` than to `agent`.
  const similar = nearest(
    typed.replace(/ (?=\d+$)/, ''),
    named.map(({ name }) => name),
  )
  return {
    exact,
    partial: partial.length === 1 ? partial[0] : undefined,
    similar: named.find(({ name }) => name === similar)?.target,
  }
}

/** "stop my db" can mean `db` or `my-db`. `message`: folded, with single spaces. */
export const namesOtherGuest = (
  { guests }: ClusterSnapshot,
  message: string,
  { vmid, vmids, cluster: site }: Record<string, unknown>,
): boolean =>
  guests
    .filter(
      (guest) =>
        ![vmid, vmids].flat().includes(guest.vmid) &&
        (site === undefined || (guest.site ?? DEFAULT_SITE) === site),
    )
    .map(({ name }) => partsOf(name))
    .some((parts) => parts.length > 1 && ` ${message} `.includes(` ${parts.join(' ')} `))

const distinct = (named: Named[]): OrderTarget[] => [
  ...new Map(named.map(({ target }) => [keyOf(target), target])).values(),
]
const keyOf = (target: OrderTarget) =>
  target.kind === 'node' ? target.node.name : guestRef(target.guest)

const partsOf = (name: string) => foldCase(name).split(/[^\p{L}\p{N}]+/u)

/**
 * `Ubuntu Desktop` is `ubuntu-desktop`, and `home assistant` is `homeassistant`. But `agent 1` is
 * not `agent1`: a digit must stand where it stands in the name.
 */
const isSameName = (typed: string, name: string): boolean => {
  const asked = foldCase(typed)
  const known = foldCase(name)
  if (asked === known || partsOf(asked).join(' ') === partsOf(known).join(' ')) return true
  return !/\d \S|\S \d/.test(asked) && asked.replaceAll(' ', '') === known
}
