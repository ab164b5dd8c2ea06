/**
 * Topics of a hub that exist only while they have viewers: one conversation, terminal or job. A
 * topic is read again after `touch`, or every few seconds.
 */
import { type Clock, seconds } from '../clock.ts'
import { messageOf } from '../errors.ts'
import type { Log } from '../log.ts'
import type { Hub, PanelChange } from './hub.ts'
import type { LivePanel } from './render.ts'

export type LiveTopic = {
  panel: LivePanel
  /** Reads the current data and returns what changed. */
  look(): PanelChange | undefined | Promise<PanelChange | undefined>
  /** Milliseconds until it is read again; without it, only after `touch`. */
  every?(): number
  /** Whether it is complete. Its streams are ended then. */
  isOver?(): boolean
  /** Called when the topic is removed. */
  gone?(): void
}

export type Topics = {
  /** Creates the topic unless it exists, and updates it for a new stream. */
  open(name: string, make: () => LiveTopic): void | Promise<void>
  /** Schedules a reading of the topic. Several calls share one reading. */
  touch(name: string): void
  close(): void
}

export type TopicsOptions = {
  hub: Hub
  clock: Clock
  log: Log
  /** Least time between two readings after `touch`, milliseconds. */
  paceMs?: number
  /** The event that ends the streams of a complete topic. */
  ended?: string
}

/** Reading a topic takes at most a tenth of the time. */
const SHARE = 10
/** How long a topic without viewers is kept for clients that reconnect. */
const KEEP_MS = seconds(60)

type Entry = {
  topic: LiveTopic
  restMs: number
  isTouched: boolean
  /** True until the first reading. */
  isNew: boolean
  reading?: Promise<void> | undefined
  cancel?: (() => void) | undefined
}

export const createTopics = (options: TopicsOptions): Topics => {
  const { hub, clock, log, paceMs = 200, ended = 'ended' } = options
  const entries = new Map<string, Entry>()
  let cancelSweep: (() => void) | undefined

  const forget = (name: string) => {
    const entry = entries.get(name)
    entry?.cancel?.()
    entries.delete(name)
    entry?.topic.gone?.()
    hub.drop(name, ended)
  }

  const sweep = () => {
    cancelSweep = undefined
    for (const name of entries.keys()) if (!hub.isWatched(name)) forget(name)
    if (entries.size > 0) cancelSweep = clock.after(KEEP_MS, sweep)
  }

  const failed = (name: string, entry: Entry, error: unknown) => {
    entry.isTouched = true
    log.error('live: a topic could not be read', { name, why: messageOf(error) })
  }

  const plan = (name: string, entry: Entry, ms: number) => {
    entry.cancel ??= clock.after(ms, () => {
      entry.cancel = undefined
      if (hub.isWatched(name)) void read(name, entry)
      else forget(name)
    })
  }

  const show = (name: string, entry: Entry, change: PanelChange | undefined) => {
    if (entries.get(name) !== entry) return
    // The earlier state of a removed topic is unknown, so a client that returns gets all of it.
    if (entry.isNew) hub.changed(name, { whole: true })
    else if (change) hub.changed(name, change)
    entry.isNew = false
    const every = entry.topic.every?.()
    if (!entry.topic.isOver?.()) {
      if (every !== undefined) plan(name, entry, every)
    } else if (hub.isWatched(name)) forget(name)
    // The first stream is about to open.
    else plan(name, entry, 0)
  }

  const read = (name: string, entry: Entry): void | Promise<void> => {
    entry.isTouched = false
    const began = clock.monotonic()
    try {
      const change = entry.topic.look()
      if (change instanceof Promise) {
        entry.reading = change
          .then((found) => show(name, entry, found))
          .catch((error) => failed(name, entry, error))
          .finally(() => {
            entry.reading = undefined
          })
        return entry.reading
      }
      show(name, entry, change)
      hub.flush()
    } catch (error) {
      failed(name, entry, error)
    }
    entry.restMs = Math.max(paceMs, (clock.monotonic() - began) * SHARE)
  }

  return {
    open(name, make) {
      const known = entries.get(name)
      if (known) return known.reading ?? (known.isTouched ? read(name, known) : undefined)
      const entry: Entry = { topic: make(), restMs: paceMs, isTouched: false, isNew: true }
      entries.set(name, entry)
      cancelSweep ??= clock.after(KEEP_MS, sweep)
      hub.panel(name, { ...entry.topic.panel, isPrivate: true })
      return read(name, entry)
    },
    touch(name) {
      const entry = entries.get(name)
      if (!entry) return
      entry.isTouched = true
      plan(name, entry, entry.restMs)
    },
    close() {
      cancelSweep?.()
      for (const { cancel } of entries.values()) cancel?.()
      entries.clear()
    },
  }
}
