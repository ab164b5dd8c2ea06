/** What has changed on the guests and nodes of one site: configurations, packages, and the files of services. */

import { isDeepStrictEqual } from 'node:util'
import { type Clock, days, isWithin, minutes } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import { messageOf } from '../../base/errors.ts'
import type { Bus } from '../../base/event-bus.ts'
import type { Events } from '../../base/events/types.ts'
import { keyOf } from '../../base/keys.ts'
import type { Log } from '../../base/log.ts'
import { keyIn, type SiteId } from '../../base/sites.ts'
import type { ConfigReading, GuestInventory } from '../guest-inventory.ts'
import type { Guests } from '../proxmox/guests.ts'
import type { Ssh } from '../ssh/ssh.ts'
import type { ClusterSnapshot } from '../state/types.ts'
import { createStartComparisons, type StartComparisons } from './baseline/failed-starts.ts'
import type { FileCopies } from './copies.ts'
import { RUN_GAP_MS } from './dpkg-log.ts'
import { createGuestPast, type GuestPast } from './guest-past.ts'
import { findArea } from './node-files.ts'
import { type KernelReadings, watchNodes } from './node-watch.ts'
import { createPackageReader, nodeIn } from './package-reader.ts'
import { createSurveyor, type FindRejection, type Surveyor } from './services/surveyor.ts'
import type { OwnPaths, Survey } from './services/types.ts'
import { changedSettings, type HashedSettings, isRevertible, readingOf } from './settings.ts'
import { createChangeStore, KEPT_MS } from './store.ts'
import type { Change, PackageRun, Revert } from './types.ts'
import { createVersionStore, type VersionStore } from './version-store.ts'

/** Objects are keys without the site, such as `guest/303`; the `object` of a change has it. */
export type Changes = Pick<GuestPast, 'snapshotsOf' | 'startsOf'> & {
  /** The newest first. */
  of(object: string): Change[]
  /**
   * The changes of the week before `at` (ms) on an object and its node, the newest first, and the keys of
   * those whose package log could not be read. Undefined for objects that are on no node.
   */
  before(object: string, at: number): { changes: Change[]; unread: string[] } | undefined
  /** Undefined unless `id` is a configuration change of this guest. */
  revertOf(vmid: number, id: number): Revert | undefined
  /** What Jarvis knows of the services of a machine and of their files. */
  surveyOf(key: string): Survey | undefined
  /** Surveys the node of a failing object, once for each failure that began at `since` (ms). */
  surveyAround(object: string, since: number): void
  /** Tells whether a survey or a comparison of the node of this object is under way. */
  isSurveyingAround(object: string): boolean
  ownPathsOf(key: string): OwnPaths
  setOwnPaths(key: string, paths: OwnPaths): void
  copies: FileCopies
  versions: VersionStore
  /** Undefined without SSH. */
  surveyor: Surveyor | undefined
  startComparisons: StartComparisons | undefined
  /** Deletes what is too old, of all sites. Returns the number of rows. */
  sweep(): number
  close(): void
}

export type ChangesOptions = {
  site: SiteId
  db: Db
  copies: FileCopies
  clock: Pick<Clock, 'now' | 'monotonic' | 'after'>
  log: Pick<Log, 'debug' | 'warn'>
  bus: Pick<Bus<Events>, 'on'>
  inventory: Pick<GuestInventory, 'onRead'>
  cluster: KernelReadings
  findRejection: FindRejection
  source: Pick<Guests, 'snapshots'>
  /** Without it, no package logs are read. */
  ssh: Pick<Ssh, 'exec'> | undefined
  snapshot(): Pick<ClusterSnapshot, 'guests' | 'nodes' | 'storages' | 'tasks'>
}

const BEFORE_MS = days(7)
/** A crash in between only makes the time span of the next change longer. */
const SAVE_TIMES_MS = minutes(10)
/** The configuration is incomplete under these locks. */
const UNFINISHED = ['create', 'clone', 'destroyed']

export const createChanges = (options: ChangesOptions): Changes => {
  const { site, clock, log, bus, ssh, snapshot, copies } = options
  const store = createChangeStore(options.db)
  const versions = createVersionStore(options.db, site)
  const past = createGuestPast(options)
  const hashes = new Map<string, HashedSettings['hashes']>()
  /** Times of readings without a change, which are stored together. */
  const readTimes = new Map<string, number>()
  let savedAt = clock.now()
  const unread = new Set<string>()
  const of: Changes['of'] = (object) => store.of(keyIn(site, object))

  const tryToStore = (work: () => void) => {
    try {
      work()
    } catch (error) {
      log.warn('changes: not stored', { reason: messageOf(error) })
    }
  }
  const saveReadTimes = () => {
    if (readTimes.size > 0) store.saveReadTimes(readTimes)
    readTimes.clear()
    savedAt = clock.now()
  }
  /** The next guest with this number is another guest. */
  const forget = (vmid: number): void => {
    const object = keyOf('guest', vmid)
    hashes.delete(keyIn(site, object))
    readTimes.delete(keyIn(site, object))
    unread.delete(object)
    past.forget(vmid)
    surveyor?.forget(object)
    tryToStore(() => versions.save(object, []))
    tryToStore(() => versions.saveInspection(object, undefined))
    tryToStore(() => versions.saveData(object, {}))
    tryToStore(() => versions.saveServers(object, []))
    tryToStore(() => store.forget(keyIn(site, object)))
  }
  /** A guest that is deleted and created between two polls never vanishes from the list. */
  const isMadeAnew = (vmid: number, readAt = Infinity): boolean =>
    snapshot().tasks.some(
      ({ type, object, end = 0, outcome }) =>
        /^(?:qm|vz)destroy$/.test(type) &&
        object === `${vmid}` &&
        outcome !== 'failed' &&
        end > readAt,
    )
  const recordConfig = ({ vmid, config, askedAt }: ConfigReading) => {
    if (UNFINISHED.includes(config.lock ?? '')) return
    const object = keyIn(site, keyOf('guest', vmid))
    if (isMadeAnew(vmid, readTimes.get(object) ?? store.settingsOf(object)?.readAt)) forget(vmid)
    const [last, now] = [store.settingsOf(object), readingOf(config)]
    const items = last ? changedSettings({ ...last, hashes: hashes.get(object) }, now) : []
    if (last && items.length === 0 && isDeepStrictEqual(last.settings, now.settings)) {
      readTimes.set(object, askedAt)
    } else {
      const earliest = readTimes.get(object) ?? last?.readAt ?? askedAt
      const change = items.length > 0 ? { earliest, latest: clock.now(), items } : undefined
      store.saveSettings(object, now.settings, askedAt, change)
      readTimes.delete(object)
    }
    hashes.set(object, now.hashes)
    if (!isWithin(savedAt, SAVE_TIMES_MS, clock.now())) saveReadTimes()
  }
  /** A mark of the changes of each node for which its boot checks, and the check of its jobs, were last asked. */
  const bootChecked = new Map<string, string>()
  const checkBoot = (object: string): void => {
    const node = nodeIn(object)
    if (node === undefined) return
    const own = of(object).filter((one) =>
      one.kind === 'files' ? one.items.some(({ path }) => findArea(path)) : one.kind === 'packages',
    )
    // Each reading of the log stores its runs anew, so their ids and times tell nothing.
    const mark = own
      .map(({ id, kind, items, latest }) => (kind === 'files' ? `${id} ${latest}` : items.length))
      .join()
    if (mark !== (bootChecked.get(node) ?? ''))
      for (const probe of ['boot', 'jobErrors']) options.cluster.probeAgain(node, probe)
    bootChecked.set(node, mark)
  }
  const recordPackages = (object: string, runs: PackageRun[] | undefined) => {
    if (!runs) return void unread.add(object)
    unread.delete(object)
    const recent = runs.filter(({ latest }) => latest > clock.now() - KEPT_MS)
    if (recent.length === 0) return
    const since = Math.min(...recent.map(({ earliest }) => earliest)) - RUN_GAP_MS
    tryToStore(() => store.replacePackages(keyIn(site, object), since, recent))
    checkBoot(object)
  }
  const packages = ssh && createPackageReader({ ...options, ssh, onRead: recordPackages })
  const surveyor =
    packages &&
    createSurveyor({
      ...options,
      ssh,
      store,
      versions,
      readPackages: packages.readNow,
      onRecorded: checkBoot,
    })
  const nodes = surveyor && watchNodes(surveyor, options)

  const startComparisons =
    ssh &&
    createStartComparisons({
      ...options,
      ssh,
      hasBaseline: (node) => versions.inspectionOf(keyOf('node', node))?.baseline?.exists === true,
      onCompared: () => options.cluster.lookSoon(),
    })

  const findNodeOf = (object: string): string | undefined => {
    const { guests, storages } = snapshot()
    return (
      nodeIn(object) ??
      guests.find(({ vmid }) => keyOf('guest', vmid) === object)?.node ??
      storages.find(({ id }) => keyOf('storage', id) === object)?.nodes[0]
    )
  }
  const surveyedAt = new Map<string, number>()
  const surveyAround: Changes['surveyAround'] = (object, since) => {
    const node = findNodeOf(object)
    if (node === undefined || (surveyedAt.get(node) ?? 0) >= since) return
    surveyedAt.set(node, clock.now())
    nodes?.survey(node)
  }

  options.inventory.onRead((reading) => tryToStore(() => recordConfig(reading)))
  options.inventory.onRead(past.follow)
  const stopListening = [
    bus.on('incident.opened', ({ target, severity }) => {
      // Advice, such as a missing backup, comes for hundreds of guests at once.
      if (severity === 'info') return
      packages?.readFor(target)
      surveyAround(target, clock.now())
    }),
    bus.on('cluster.polled', () => nodes?.survey()),
    bus.on('task.finished', ({ node, outcome }) => {
      if (outcome === 'failed') nodes?.survey(node)
    }),
    bus.on('guest.vanished', ({ vmid }) => forget(vmid)),
  ]

  const configChanges = (vmid: number) =>
    of(keyOf('guest', vmid)).filter((change) => change.kind === 'configuration')
  const revertOf: Changes['revertOf'] = (vmid, id) => {
    const all = configChanges(vmid)
    const items = all.find((change) => change.id === id)?.items
    if (!items) return undefined
    const later = all.flatMap((change) => (change.id > id ? change.items : []))
    const settings = items.filter(
      ({ key, isHidden }) => !isHidden && isRevertible(key) && !later.some((s) => s.key === key),
    )
    return { settings, left: items.filter((s) => !settings.includes(s)).map(({ key }) => key) }
  }

  return {
    of,
    before(object, at) {
      const guest = snapshot().guests.find(({ vmid }) => keyOf('guest', vmid) === object)
      const node = guest?.node ?? nodeIn(object)
      if (node === undefined) return undefined
      const objects = [...(guest ? [object] : []), keyOf('node', node)]
      const changes = objects
        .flatMap(of)
        .filter(({ earliest, latest }) => earliest < at && latest > at - BEFORE_MS)
        .sort((a, b) => b.latest - a.latest)
      const missing = objects.filter((key) => !packages || unread.has(key))
      return { changes, unread: missing.map((key) => keyIn(site, key)) }
    },
    revertOf,
    surveyAround,
    isSurveyingAround(object) {
      const node = findNodeOf(object) ?? ''
      return nodes?.isSurveying(node) === true || startComparisons?.isRunning(node) === true
    },
    startComparisons,
    snapshotsOf: past.snapshotsOf,
    startsOf: past.startsOf,
    copies,
    versions,
    surveyor,
    surveyOf: (key) => store.surveyOf(keyIn(site, key)),
    ownPathsOf: (key) => store.ownPathsOf(keyIn(site, key)),
    setOwnPaths: (key, paths) => store.saveOwnPaths(keyIn(site, key), paths),
    sweep() {
      // A survey that is under way has made copies that no row names yet.
      copies.sweep(store.listContents(), clock.now() - days(1))
      return store.deleteBefore(clock.now() - KEPT_MS)
    },
    close() {
      tryToStore(saveReadTimes)
      packages?.close()
      for (const stop of stopListening) stop()
    },
  }
}
