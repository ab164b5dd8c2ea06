/** Moves a revert of permissions to the node, where a container cannot make it in a folder that it mounts from there. */
import { isBelow, isPlainPath } from '../../../base/sanitize.ts'
import { findBindOf, toNodePath } from '../../../cluster/changes/bound-folders.ts'
import type { FileVersion } from '../../../cluster/changes/types.ts'
import type { Bind } from '../../../cluster/guest-inventory.ts'
import { nodeMachine } from '../../../cluster/machine.ts'
import { refuse, refuseFor, runScript } from '../run.ts'
import type { InGuest } from '../types.ts'
import { findPresent, inspectFiles } from './inspect.ts'
import { IN_OWN_MOUNTS, READ_ID_MAP, WITHOUT_LINKS } from './permission-scripts.ts'

export type Entry = { path: string; from: FileVersion; to: FileVersion }

/** `entries` have the paths and owners of the node, and stand for all that lies at or below `tops` in the container. */
export type OnNode = { binds: Bind[]; tops: string[]; entries: Entry[] }

export const toNode = <At extends InGuest>(at: At): At => {
  const { node } = at.guest.ref
  return { ...at, guest: { label: node, ref: nodeMachine(node) } }
}

export const runOnNode = (
  at: InGuest,
  { binds }: OnNode,
  script: string,
  args: readonly string[],
  input?: string,
): Promise<string> => {
  const folders = binds.map(({ source }) => source).join('\n')
  return runScript(
    toNode(at),
    IN_OWN_MOUNTS,
    [WITHOUT_LINKS, 'sh', folders, script, ...args],
    input,
  )
}

/** Returns the paths on the node of those that lie in these mounts. */
export const toNodePaths = (binds: readonly Bind[], paths: readonly string[]): string[] =>
  binds.flatMap((bind) =>
    paths.filter((path) => isBelow(path, bind.target)).map((path) => toNodePath(bind, path)),
  )

/** A privileged container has no ranges, and shares the ids of its node. */
const mapId = (idMap: string, kind: 'u' | 'g', id: number): number => {
  const ranges = [...idMap.matchAll(/^([ugb]) +(\d+) +(\d+) +(\d+)/gm)]
  if (ranges.length === 0) return id
  for (const [, of, first, onNode, count] of ranges) {
    const offset = id - Number(first)
    if ((of === kind || of === 'b') && offset >= 0 && offset < Number(count))
      return Number(onNode) + offset
  }
  throw refuse('unsupported', `The former owner ${id} has no number on the node.`)
}

/** Where the container has seen no other owner, it may not have known either, so the present one stays. */
export const planOnNode = async (
  at: InGuest,
  tops: readonly Entry[],
  all: readonly Entry[],
): Promise<OnNode | undefined> => {
  const { ref } = at.guest
  const known = ref.kind === 'lxc' ? at.site.bindsOf(ref.vmid) : []
  const bound = tops.flatMap(({ path, from }) => {
    const bind = findBindOf(known, path, from)
    return bind ? { top: path, bind } : []
  })
  if (bound.length === 0) return undefined
  const seen = bound.flatMap(({ top, bind }) =>
    all
      .filter(({ path }) => isBelow(path, top))
      .map((one) => ({ ...one, path: toNodePath(bind, one.path) })),
  )
  const paths = seen.map(({ path }) => path)
  const strange = paths.find((path) => !isPlainPath(path))
  if (strange) throw refuseFor('special', strange)
  const idMap = await runScript(toNode(at), READ_ID_MAP, [`${ref.vmid}`])
  const output = await inspectFiles(toNode(at), paths, 'brief')
  const entries = seen.map(({ path, from, to }): Entry => {
    const { real, version } = findPresent(at, output, path)
    if (real !== path) throw refuseFor('link', path)
    if (version?.type !== from.type || version.mode !== from.mode) throw refuseFor('special', path)
    // The container has reported the former mode, so it must not get a program with the rights of a user of the node.
    if (to.type === 'file' && to.mode.length > 3)
      throw refuse('unsupported', `Jarvis gives ${path} no special rights on the node.`)
    const uid = to.uid === from.uid ? version.uid : mapId(idMap, 'u', to.uid)
    const gid = to.gid === from.gid ? version.gid : mapId(idMap, 'g', to.gid)
    return { path, from: version, to: { ...to, uid, gid } }
  })
  return {
    binds: [...new Set(bound.map(({ bind }) => bind))],
    tops: bound.map(({ top }) => top),
    entries,
  }
}
