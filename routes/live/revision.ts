/** Counts the changes of state, after each of which open pages fetch themselves again (static/follow.js). */
import { seconds } from '../../lib/base/clock.ts'
import type { Hub } from '../../lib/base/live/hub.ts'
import type { LiveContext } from './panel-feed.ts'
import { isWallKey } from './streams.ts'

export type Revision = {
  /** Pages compare it only for equality. It differs after a restart too. */
  read(): string
  /** For a change that has no event on the bus. */
  raise(): void
  close(): void
}

/** A poll publishes one event per change; they are collected for this long. */
const COLLECT_MS = 200
/** The runs of coding agents publish nothing while they write. */
const RUNS_MS = seconds(2)
/** These come also when nothing has changed, or for each word of a model. */
const NO_CHANGES: ReadonlySet<string> = new Set([
  'cluster.polled',
  'problems.found',
  'chat.changed',
])

/** States that change without an event. Figures are left out, because each poll brings new ones. */
const describeStates = ({ cluster, applications }: LiveContext): string => {
  const { guests, backups } = cluster.snapshot()
  return [
    guests.map(({ lock }) => lock),
    backups.map(({ count, last }) => count + (last?.at ?? 0)),
    applications.list().map(({ id, parts }) => [id, parts.map(({ state }) => state)]),
  ].join()
}

const describeRuns = ({ claude }: LiveContext): string =>
  (['starting', 'working', 'waiting', 'stuck'] as const)
    .flatMap((state) => claude.list({ state }))
    .map(({ id, state, readBytes, usd }) => [
      id,
      state,
      readBytes,
      usd,
      claude.questions(id).length,
    ])
    .join()

export const createRevision = (app: LiveContext, hub: Hub): Revision => {
  const { bus, clock } = app
  let count = clock.now()
  let cancelTelling: (() => void) | undefined
  let cancelRuns: (() => void) | undefined
  let knownStates: string | undefined
  let knownRuns = ''

  const read = () => count.toString(36)
  const raise = () => {
    count += 1
    if (!hub.isWatched()) return
    cancelTelling ??= clock.after(COLLECT_MS, () => {
      cancelTelling = undefined
      hub.tell('changed', read(), { form: 'html', except: isWallKey })
    })
  }

  /** Goes on while a run is open and somebody has a stream. */
  const compareRuns = () => {
    cancelRuns = undefined
    if (!hub.isWatched()) return
    const runs = describeRuns(app)
    if (runs !== knownRuns) raise()
    knownRuns = runs
    if (runs) cancelRuns = clock.after(RUNS_MS, compareRuns)
  }

  /** Work that is under way makes progress between any two polls. */
  const compareStates = () => {
    const states = describeStates(app)
    const isBusy = app.tools.running().length > 0 || app.jobs.open().some(isRunning)
    if (isBusy || states !== (knownStates ?? states)) raise()
    knownStates = states
  }

  const stopListening = bus.onAny(({ kind }) => {
    if (!NO_CHANGES.has(kind)) raise()
    if (!hub.isWatched()) return
    if (kind === 'cluster.polled') compareStates()
    if (!cancelRuns && (kind === 'cluster.polled' || kind === 'job.started')) compareRuns()
  })

  return {
    read,
    raise,
    close() {
      stopListening?.()
      cancelRuns?.()
      cancelTelling?.()
    },
  }
}

const isRunning = ({ state }: { state: string }): boolean => state === 'running'
