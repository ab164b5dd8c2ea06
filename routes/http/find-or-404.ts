/** Finds the object of a page in the cluster snapshot. Errors suggest the most similar name. */

import { AppError } from '../../lib/base/errors.ts'
import { guestRef, parseRef, refIn } from '../../lib/base/sites.ts'
import { nearest } from '../../lib/base/suggest.ts'
import { paths } from '../../lib/base/urls.ts'
import { guestByRef, onlySite } from '../../lib/cluster/sites/rows.ts'
import type {
  ClusterSnapshot,
  GuestState,
  NodeState,
  StorageState,
} from '../../lib/cluster/state/types.ts'
import type { Guarded } from '../../views/cluster/protected-badge.ts'
import { shown } from '../../views/components/safe-text.ts'
import type { AppContext } from '../context.ts'

const LONGEST = 60

/** Throws `not-found`, or `unreachable` if there is no snapshot yet. */
export const guestIn = (snapshot: ClusterSnapshot, asked: string): GuestState => {
  const found = guestByRef(snapshot, asked)
  if (found) return found
  demandSeen(snapshot, asked)
  // URLs use ids, because two guests may have the same name. A matching name becomes a suggestion.
  const named = snapshot.guests.find((g) => g.name.toLowerCase() === asked.toLowerCase())
  const meant =
    named ??
    snapshot.guests.find((g) => String(g.vmid) === asked) ??
    guestByRef(snapshot, nearest(asked, snapshot.guests.map(guestRef)) ?? '')
  throw missing(
    `There is no guest ${cut(asked)}.`,
    meant && {
      words: `${guestRef(meant)} ${shown(meant.name, '')}`.trim(),
      href: paths.guest(guestRef(meant)),
    },
  )
}

/** For a page that only reads: a name will do as well, if just one guest has it. */
export const findGuestToShow = (snapshot: ClusterSnapshot, asked: string): GuestState => {
  const named = snapshot.guests.filter(({ name }) => name.toLowerCase() === asked.toLowerCase())
  if (named.length === 0 || /^\d+$/.test(asked)) return guestIn(snapshot, asked)
  if (named.length === 1) return named[0]!
  throw new AppError('not-found', `Several guests are called ${cut(asked)}.`, {
    next: `Use one of their IDs: ${named.map(guestRef).join(', ')}.`,
  })
}

/** By name or alias, ignoring case. */
export const nodeIn = (snapshot: ClusterSnapshot, asked: string): NodeState => {
  const { site, name } = parseRef(asked.toLowerCase())
  const wanted = refIn(site, name)
  const found =
    snapshot.nodes.find((n) => n.name.toLowerCase() === wanted) ??
    snapshot.nodes.find((n) => n.aliases.some((a) => a.toLowerCase() === wanted))
  if (found) return found
  demandSeen(snapshot, asked)
  const names = snapshot.nodes.map((n) => n.name)
  const near =
    names.find((ref) => parseRef(ref).name.toLowerCase() === name) ?? nearest(asked, names)
  throw missing(
    `There is no node ${cut(asked)}.`,
    near === undefined ? undefined : { words: shown(near), href: paths.node(near) },
  )
}

export const storageIn = (snapshot: ClusterSnapshot, asked: string): StorageState => {
  const found = snapshot.storages.find((s) => s.id === asked)
  if (found) return found
  demandSeen(snapshot, asked)
  const near =
    snapshot.storages.find((s) => s.storage === asked)?.id ??
    nearest(
      asked,
      snapshot.storages.map((s) => s.id),
    )
  throw missing(
    `There is no storage ${cut(asked)}.`,
    near === undefined ? undefined : { words: shown(near), href: paths.storage(near) },
  )
}

const cut = (text: string) => shown(text).slice(0, LONGEST)

/** `near` in the details becomes a link on the error page. */
const missing = (message: string, near: { words: string; href: string } | undefined) =>
  new AppError('not-found', message, {
    ...(near && { next: `Did you mean ${near.words}?`, details: { near: near.href } }),
  })

const demandSeen = (snapshot: ClusterSnapshot, asked: string): void => {
  const { resources } = onlySite(snapshot, parseRef(asked).site).parts
  if (resources.at !== undefined) return
  throw new AppError('unreachable', 'No data from the cluster yet.', {
    next: resources.failure?.text ?? 'Waiting for the first reading.',
  })
}

/** Why an object is protected, as far as that is known. */
export const protectedObjectOf = (
  { safety }: Pick<AppContext, 'safety'>,
  target: { kind: 'guest' | 'node'; id: string },
): Guarded => {
  const { site, name } = parseRef(target.id)
  const protection = safety.protectionIn(site)
  return protection ? protection.of({ kind: target.kind, id: name }) : 'unknown'
}

/** The node with its MAC address, including addresses that Jarvis found itself. */
export const wakeable = ({ macOf }: Pick<AppContext, 'macOf'>, node: NodeState): NodeState => ({
  ...node,
  mac: node.mac ?? macOf(node.name),
})
