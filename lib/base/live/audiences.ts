/** Groups viewers of the same panels in the same format, which share each rendered frame. */
import { AppError } from '../errors.ts'
import type { StreamFormat } from './messages.ts'
import type { LivePanel } from './render.ts'
import type { Parcel } from './shared-buffer.ts'
import type { Viewer } from './viewer.ts'

export type ViewerGroup = {
  key: string
  form: StreamFormat
  names: string[]
  viewers: Set<Viewer>
  /** The last sent text did not end its line. */
  isMidLine?: boolean
  /** The complete frame, cached for a moment (see `WHOLE_MS` in hub.ts). */
  whole?: { at: number; parcel: Parcel } | undefined
}

export type GroupCounts = {
  viewers: number
  stalled: number
  byForm: Record<StreamFormat, number>
  byPanel: Record<string, number>
}

export type Groups = {
  /** The group of viewers for a request, created if it does not exist. Throws `not-found`. */
  of(request: { panels: readonly string[]; form: StreamFormat }): ViewerGroup
  enter(group: ViewerGroup, viewer: Viewer): void
  leave(group: ViewerGroup, viewer: Viewer): void
  all(): Iterable<ViewerGroup>
  /** A copy, so that streams can end while it is iterated. */
  viewers(): Viewer[]
  /** Whether this panel, or any panel, has viewers. */
  isWatched(name?: string): boolean
  size(): number
  counts(): GroupCounts
}

export const createGroups = (panels: ReadonlyMap<string, LivePanel>): Groups => {
  const groups = new Map<string, ViewerGroup>()
  const viewers = () => [...groups.values()].flatMap((group) => [...group.viewers])
  let size = 0
  let watched = new Set<string>()

  return {
    of({ panels: wished, form }) {
      const names = [...panels.keys()].filter((name) => wished.includes(name))
      const unknown = wished.find((name) => !panels.get(name)?.[form])
      if (unknown !== undefined || names.length === 0)
        throw new AppError('not-found', `There is no live panel "${unknown ?? ''}" as ${form}.`, {
          next: `Panels: ${[...panels].flatMap(([name, p]) => (p.isPrivate ? [] : name)).join(', ')}.`,
        })
      const key = `${form} ${names.join()}`
      return groups.get(key) ?? { key, form, names, viewers: new Set() }
    },
    enter(group, viewer) {
      groups.set(group.key, group)
      group.viewers.add(viewer)
      for (const name of group.names) watched.add(name)
      size += 1
    },
    leave(group, viewer) {
      if (group.viewers.delete(viewer)) size -= 1
      if (group.viewers.size > 0 || groups.get(group.key) !== group) return
      groups.delete(group.key)
      watched = new Set([...groups.values()].flatMap(({ names }) => names))
    },
    all: () => groups.values(),
    viewers,
    isWatched: (name) => (name === undefined ? size > 0 : watched.has(name)),
    size: () => size,
    counts() {
      const byForm: GroupCounts['byForm'] = { html: 0, wall: 0, json: 0, text: 0 }
      const byPanel = Object.fromEntries([...panels.keys()].map((name) => [name, 0]))
      for (const { form, names, viewers: here } of groups.values()) {
        byForm[form] += here.size
        for (const name of names) byPanel[name] = (byPanel[name] ?? 0) + here.size
      }
      const stalled = viewers().filter((viewer) => viewer.isStale()).length
      return { viewers: size, stalled, byForm, byPanel }
    },
  }
}
