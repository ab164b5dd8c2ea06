/** Finds the object of a page in the cluster snapshot. Errors suggest the most similar name. */

import { AppError } from '../../lib/base/errors.ts'
import { nearest } from '../../lib/base/suggest.ts'
import { paths } from '../../lib/base/urls.ts'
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
  const found = /^[1-9]\d{2,8}$/.test(asked)
    ? snapshot.guests.find((g) => g.vmid === Number(asked))
    : undefined
  if (found) return found
  demandSeen(snapshot)
  // URLs use ids, because two guests may have the same name. A matching name becomes a suggestion.
  const named = snapshot.guests.find((g) => g.name.toLowerCase() === asked.toLowerCase())
  const near =
    named?.vmid ??
    nearest(
      asked,
      snapshot.guests.map((g) => String(g.vmid)),
    )
  const meant = snapshot.guests.find((g) => String(g.vmid) === String(near))
  throw missing(
    `There is no guest ${cut(asked)}.`,
    meant && {
      words: `${meant.vmid} ${shown(meant.name, '')}`.trim(),
      href: paths.guest(meant.vmid),
    },
  )
}

/** By name or alias, ignoring case. */
export const nodeIn = (snapshot: ClusterSnapshot, asked: string): NodeState => {
  const wanted = asked.toLowerCase()
  const found =
    snapshot.nodes.find((n) => n.name.toLowerCase() === wanted) ??
    snapshot.nodes.find((n) => n.aliases.some((a) => a.toLowerCase() === wanted))
  if (found) return found
  demandSeen(snapshot)
  const near = nearest(
    asked,
    snapshot.nodes.map((n) => n.name),
  )
  throw missing(
    `There is no node ${cut(asked)}.`,
    near === undefined ? undefined : { words: shown(near), href: paths.node(near) },
  )
}

export const storageIn = (snapshot: ClusterSnapshot, asked: string): StorageState => {
  const found = snapshot.storages.find((s) => s.id === asked)
  if (found) return found
  demandSeen(snapshot)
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

const demandSeen = ({ parts: { resources } }: ClusterSnapshot): void => {
  if (resources.at !== undefined) return
  throw new AppError('unreachable', 'I have not seen the cluster yet.', {
    next: resources.failure?.text ?? 'Waiting for the first reading.',
  })
}

/** Why an object is protected, as far as that is known. */
export const protectedObjectOf = (
  { safety }: Pick<AppContext, 'safety'>,
  target: { kind: 'guest' | 'node'; id: string },
): Guarded => {
  const protection = safety.protection()
  return protection ? protection.of(target) : 'unknown'
}

/** The node with its MAC address, including addresses that Jarvis found itself. */
export const wakeable = ({ macOf }: Pick<AppContext, 'macOf'>, node: NodeState): NodeState => ({
  ...node,
  mac: node.mac ?? macOf(node.name),
})
