/**
 * Compares the panels 100 ms after an event and sends changed rows to all viewers. Skips panels
 * without viewers.
 */

import { messageOf } from '../../lib/base/errors.ts'
import { isOpenEvent } from '../../lib/base/events/open-events.ts'
import { isAboutCopy } from '../../lib/base/events/severity.ts'
import { hideCommand } from '../../lib/base/hidden-commands.ts'
import { createHub, type Hub } from '../../lib/base/live/hub.ts'
import { DEFAULT_SITE, type SiteId } from '../../lib/base/sites.ts'
import type { HudBlock, PanelName } from '../../lib/base/urls.ts'
import { appsSummary } from '../../views/applications/summary.ts'
import { headlineOf, sentenceOf } from '../../views/cluster/headline.ts'
import { headline } from '../../views/components/navigation.ts'
import { drawRing } from '../../views/jarvis/ring.ts'
import { approvals } from '../../views/panels/approvals.ts'
import { backups } from '../../views/panels/backups.ts'
import { checks } from '../../views/panels/checks.ts'
import { costs } from '../../views/panels/costs.ts'
import { environments } from '../../views/panels/environments.ts'
import { events } from '../../views/panels/events.ts'
import { guests } from '../../views/panels/guests.ts'
import { hudGuests } from '../../views/panels/hud-guests.ts'
import { incidents } from '../../views/panels/incidents.ts'
import { jarvis } from '../../views/panels/jarvis.ts'
import { nodes } from '../../views/panels/nodes.ts'
import { noticed, noticedText } from '../../views/panels/noticed.ts'
import { power } from '../../views/panels/power.ts'
import { quorum } from '../../views/panels/quorum.ts'
import { storage } from '../../views/panels/storage.ts'
import { tasks } from '../../views/panels/tasks.ts'
import { temperatures } from '../../views/panels/temperatures.ts'
import { workspaces } from '../../views/panels/workspaces.ts'
import { extraOf } from '../cluster/panel-data.ts'
import { todayForEverybody } from '../cluster/today.ts'
import { wallSources } from '../cluster/wall.ts'
import type { AppContext, RouteServices } from '../context.ts'
import { atSite } from '../http/one-site.ts'
import { countOpenIncidents } from '../http/respond.ts'
import { buildOf } from '../http/static-files.ts'
import { announcement } from './announcements.ts'
import { withFiguresInTurn } from './figures-in-turn.ts'
import { type LiveSource, livePanel, liveWords } from './panel-source.ts'
import { isWallKey } from './streams.ts'

export type Feed = {
  hub: Hub
  /** Sends pending changes now, so that the row of an action is updated before its response. */
  flush(): void
  /** Updates these panels for a new stream or page, if needed. */
  prepare(names: readonly string[]): void
  /** The name under which a panel shows only one site. */
  ofSite(name: string, site: SiteId): string
  /** Whether this is a panel that everybody may follow. */
  has(name: string): boolean
  close(): Promise<void>
}

export type LiveContext = RouteServices & Pick<AppContext, 'refusals'>

/** A poll publishes one event per change; they are collected for this long. */
const BEAT_MS = 100
/** These events come also when nothing has changed. */
const OF_EACH_POLL: ReadonlySet<string> = new Set(['cluster.polled', 'problems.found'])

type Sources = Record<string, LiveSource>

/** The panels that callers with the scope view get in place of others. */
export const OPEN_PANELS: ReadonlyMap<string, string> = new Map([
  ['events', 'open-events'],
  ['approvals', 'open-approvals'],
  ['jarvis', 'open-jarvis'],
])

/** The same panel without logins, tokens and commands. */
const forEverybody = (name: PanelName, { look, ...source }: LiveSource): LiveSource => ({
  ...source,
  panel: { ...source.panel, shownAs: name },
  look: (snapshot, { events, today, waiting, ...extra }) =>
    look(snapshot, {
      ...extra,
      events: events.filter(isOpenEvent),
      today: today && todayForEverybody(today),
      waiting: waiting?.map(hideCommand),
    }),
})

const sourcesOf = (): Record<PanelName | HudBlock | 'sentence' | `open-${string}`, LiveSource> => ({
  'open-events': forEverybody('events', livePanel(events)),
  'open-approvals': forEverybody('approvals', livePanel(approvals)),
  'open-jarvis': forEverybody('jarvis', livePanel(jarvis)),
  sentence: liveWords('sentence', (snapshot, extra) => ({
    html: headline(headlineOf(snapshot, extra)),
    text: sentenceOf(snapshot, extra).first,
  })),
  noticed: liveWords('noticed', (_, extra) => ({
    html: noticed(extra),
    text: noticedText(extra),
  })),
  workspaces: liveWords('workspaces', (_, extra) => workspaces(extra)),
  'hud-checks': liveWords('hud-checks', appsSummary),
  'hud-ring': liveWords('ring', (snapshot, extra) => drawRing(snapshot, extra, 'panel')),
  ring: liveWords('ring', (snapshot, extra) => drawRing(snapshot, extra, 'screen')),
  'hud-guests': livePanel(withFiguresInTurn(hudGuests)),
  nodes: livePanel(nodes),
  guests: livePanel(guests),
  storage: livePanel(storage),
  quorum: livePanel(quorum),
  tasks: livePanel(tasks),
  temperatures: livePanel(temperatures),
  backups: livePanel(backups),
  power: livePanel(power),
  events: livePanel(events),
  incidents: livePanel(incidents),
  jarvis: livePanel(jarvis),
  costs: livePanel(costs),
  environments: livePanel(environments),
  approvals: livePanel(approvals),
  checks: livePanel(checks),
})

export const createFeed = (app: LiveContext, readRevision: () => string): Feed => {
  const { clock, log, bus } = app
  const newSources = (): Sources => ({ ...sourcesOf(), ...wallSources(app.version) })
  const sources = newSources()
  /** The site of each panel that shows only one, by its name: `nodes@berlin`. */
  const sitesOf = new Map<string, LiveContext>()
  const hub = createHub({
    clock,
    log,
    most: app.config.server.viewers,
    beat: () => beatOf(app, watched(), readRevision()),
  })
  for (const [name, { panel }] of Object.entries(sources)) hub.panel(name, panel)
  const watched = () =>
    Object.keys(sources)
      .filter(hub.isWatched)
      .map((name) => sources[name]!)
  let cancel: (() => void) | undefined
  let cancelPoll: (() => void) | undefined
  // Each comparison reads all sites, so one for each poll would grow with their square.
  const pollMs = BEAT_MS * app.sites.all.length
  let wasGood = true
  let waited = 0
  let wereOpen = 0

  /** If a panel fails, it keeps its last state and the others are still updated. */
  const looked = <T>(panel: string, work: () => T): T | undefined => {
    try {
      return work()
    } catch (error) {
      log.error('live: a panel could not be drawn', { panel, why: messageOf(error) })
      return undefined
    }
  }

  /** Also compares `others`, which have no viewers yet. */
  const look = (others: readonly string[] = []) => {
    const read = (seen: LiveContext) => [seen.cluster.snapshot(), extraOf(seen, true)] as const
    const data = new Map([[app, read(app)]])
    const [, extra] = data.get(app)!
    for (const [name, source] of Object.entries(sources)) {
      if (!hub.isWatched(name) && !others.includes(name)) continue
      const seen = sitesOf.get(name) ?? app
      if (!data.has(seen)) data.set(seen, read(seen))
      const change = looked(name, () => source.look(...data.get(seen)!))
      if (change) hub.changed(name, change)
    }
    const waits = extra.waiting?.length ?? 0
    if (waits !== waited) hub.tell('waits', String(waits), { form: 'html', except: isWallKey })
    waited = waits
    const open = countOpenIncidents(app)
    if (open !== wereOpen)
      hub.tell('open-incidents', String(open), { form: 'html', except: isWallKey })
    wereOpen = open
    const good = isGood(app)
    if (good !== wasGood) hub.tell('beat', beatOf(app, watched(), readRevision()))
    wasGood = good
  }

  const flush = (others?: readonly string[]) => {
    cancel?.()
    cancelPoll?.()
    cancel = undefined
    cancelPoll = undefined
    look(others)
    hub.flush()
  }

  const ofSite: Feed['ofSite'] = (name, site) => {
    const suffix = `@${site ?? DEFAULT_SITE}`
    if (`${name}${suffix}` in sources) return `${name}${suffix}`
    const seen = atSite(app, site)
    // Search forms and filters keep the site.
    const asked = { q: '', sort: '', site: site ?? DEFAULT_SITE }
    for (const [plain, source] of Object.entries(newSources())) {
      sources[`${plain}${suffix}`] = {
        ...source,
        look: (snapshot, extra) => source.look(snapshot, { ...extra, asked }),
      }
      sitesOf.set(`${plain}${suffix}`, seen)
      hub.panel(`${plain}${suffix}`, { shownAs: plain, ...source.panel })
    }
    return `${name}${suffix}`
  }

  const stopListening = bus.onAny((news) => {
    // These panels show no conversations, and a model publishes an event for each word.
    if (!hub.isWatched() || news.kind === 'chat.changed') return
    const said = isAboutCopy(news, app.records.copies) ? undefined : announcement(news)
    const isPrivate = news.kind.startsWith('approval.')
    const except = isPrivate ? { except: isWallKey } : {}
    if (said) hub.tell('say', JSON.stringify(said), { form: 'html', ...except })
    // STOP and the warnings depend on the user, so each page requests its own.
    if (/^(stop|account|disk)\./.test(news.kind)) hub.tell('frame', '', { form: 'html' })
    if (OF_EACH_POLL.has(news.kind)) cancelPoll ??= clock.after(pollMs, () => flush())
    else cancel ??= clock.after(BEAT_MS, () => flush())
  })

  return {
    hub,
    flush: () => flush(),
    ofSite,
    // `approvals@berlin` must not pass the checks that know only `approvals`.
    has: (name) => Object.hasOwn(sources, name) && !sitesOf.has(name),
    // With viewers, changes are rendered within 100 ms anyway. Rendering for each new stream as
    // well blocks the server for seconds when all pages reconnect after a restart.
    prepare(names) {
      if (cancel || cancelPoll || names.some((name) => !hub.isWatched(name))) flush(names)
    },
    close() {
      stopListening?.()
      cancel?.()
      cancelPoll?.()
      return hub.close()
    },
  }
}

/**
 * The data of the heartbeat, from which pages show ages although unchanged panels send nothing:
 * server time, time of the last reading of each panel, and whether polls succeed. While they do,
 * the browser counts the ages up by itself.
 */
const beatOf = (app: LiveContext, sources: readonly LiveSource[], revision: string): string => {
  const { clock, cluster, config } = app
  const { resources } = cluster.snapshot().parts
  const at: Record<string, number | undefined> = { live: resources.at }
  for (const source of sources) {
    const read = source.readAt?.()
    if (read?.at) at[read.id] = read.at
  }
  return JSON.stringify({
    now: clock.now(),
    version: buildOf(app),
    revision,
    stopped: app.stop.state().pressed,
    good: isGood(app),
    every: config.poll.seconds * 1000,
    limit: resources.limit,
    at,
  })
}

/** A token with limited rights still gives a valid reading of the rest. */
const isGood = ({ cluster }: LiveContext): boolean => {
  const { resources, status, tasks } = cluster.snapshot().parts
  return [resources, status, tasks].every((p) => !p.failure || p.failure.kind === 'forbidden')
}
