/** Events without data, after which pages fetch themselves again (`views/live/updating.ts`). */
import { seconds } from '../../lib/base/clock.ts'
import type { Hub } from '../../lib/base/live/hub.ts'
import type { SiteId } from '../../lib/base/sites.ts'
import { versionOf } from '../../views/claude/state.ts'
import type { PageEvent } from '../../views/live/updating.ts'
import type { LiveContext } from './panel-feed.ts'
import { isWallKey } from './streams.ts'

/** A poll publishes one event per change; they are collected for this long. */
const COLLECT_MS = 200
/** Runs publish nothing while they write, and each update of their page reads their changes over SSH. */
const RUNS_MS = seconds(2)

export const createPageEvents = (app: LiveContext, hub: Hub) => {
  const { bus, clock } = app
  const pending = new Map<PageEvent, () => void>()
  let cancelRuns: (() => void) | undefined
  let knownRuns = ''

  const tell = (event: PageEvent) => {
    if (pending.has(event) || !hub.isWatched()) return
    const send = () => {
      pending.delete(event)
      hub.tell(event, '', { form: 'html', except: isWallKey })
    }
    pending.set(event, clock.after(COLLECT_MS, send))
  }

  const knownBackups = new Map<SiteId, string>()
  const hasOtherBackups = (site: SiteId): boolean => {
    const before = knownBackups.get(site)
    const { backups } = app.sites.of(site).cluster.snapshot()
    knownBackups.set(site, backups.map(({ count, last }) => count + (last?.at ?? 0)).join())
    return before !== undefined && before !== knownBackups.get(site)
  }

  /** Goes on while a run is open and somebody has a stream. */
  const compareRuns = () => {
    cancelRuns = undefined
    if (!hub.isWatched()) return
    const { claude } = app
    const runs = (['starting', 'working', 'waiting', 'stuck'] as const)
      .flatMap((state) => claude.list({ state }))
      .map((run) => `${run.id} ${versionOf(run, claude.questions(run.id), clock.now())}`)
      .join()
    if (runs !== knownRuns) tell('runs')
    knownRuns = runs
    if (runs) cancelRuns = clock.after(RUNS_MS, compareRuns)
  }

  const stopListening = bus.onAny((news) => {
    const { kind } = news
    if (!hub.isWatched()) return
    const isPoll = kind === 'cluster.polled'
    if (/^(incident|approval|action|job)\./.test(kind)) tell('incidents')
    // With each poll, because the page of an action shows its duration and the state of its guest.
    if (/^(approval|action)\./.test(kind) || (isPoll && app.tools.running().length > 0))
      tell('actions')
    if (kind === 'job.ended') tell('runs')
    if (
      kind === 'action.finished' ||
      kind === 'job.ended' ||
      (isPoll && hasOtherBackups(news.payload.site))
    )
      tell('backups')
    if (!cancelRuns && (isPoll || kind === 'job.started')) compareRuns()
  })

  return {
    tell,
    close() {
      stopListening?.()
      cancelRuns?.()
      for (const cancel of pending.values()) cancel()
    },
  }
}
