/** Surveys a machine when its look shows a difference, and notes when a service has proved its state. */

import { type Clock, isWithin, minutes, seconds } from '../../../base/clock.ts'
import { messageOf } from '../../../base/errors.ts'
import { keyOf } from '../../../base/keys.ts'
import type { Log } from '../../../base/log.ts'
import { isBelow } from '../../../base/sanitize.ts'
import { keyIn, type SiteId } from '../../../base/sites.ts'
import type { Inside } from '../../inside/types.ts'
import { hasEnded, type Machine, machineKey, nodeMachine, runOn } from '../../machine.ts'
import type { Ssh } from '../../ssh/ssh.ts'
import { type Comparisons, compareForServices, createComparisons } from '../baseline/comparisons.ts'
import { isBehindClosedFolder } from '../bound-folders.ts'
import type { FileCopies } from '../copies.ts'
import { createDataProof, type DataProof } from '../data/proof.ts'
import { RENEWS_MS, recordData } from '../data/recorder.ts'
import { isRoutine } from '../node-files.ts'
import type { ChangeStore } from '../store.ts'
import type { Change, FileVersion, TimeSpan } from '../types.ts'
import type { VersionStore } from '../version-store.ts'
import { compareSurveys, isFileOf } from './compare.ts'
import { createMasker, type Masker } from './masker.ts'
import { findLostData } from './moved-data.ts'
import { listMentions } from './named-files.ts'
import {
  listRoots,
  type Surveyed,
  type Surveying,
  surveyFiles,
  takeSurvey,
  toArguments,
} from './survey.ts'
import type { Rejection, ServiceState, Survey } from './types.ts'

/** `isOutdated`: the service has started again, and that start is not judged yet. */
type Rejecting = { name: string; rejection: Rejection; loadedAt: number; isOutdated: boolean }

/** Jarvis has made these folders of a service again, the topmost first. One without `version` is gone once more. */
export type Remade = { name: string; folders: { path: string; version: FileVersion | undefined }[] }

/** A survey with the look that has led to it. Until `sameAt` (ms), the machine still matched the survey before. */
export type SurveySighting = { survey: Survey; inside: Inside; sameAt: number }

/** Each `key` is that of a machine. */
export type Surveyor = Masker & {
  comparisons: Pick<Comparisons, 'of' | 'expire'>
  data: Omit<DataProof, 'forget'>
  listRejecting(key: string): readonly Rejecting[]
  listRemade(key: string): readonly Remade[]
  /** Tells whether a service that rejected a file has started again, and is too young to be judged at `at`, or a survey is to be repeated. */
  awaitsProof(key: string, at: number): boolean
  /** The arguments with which a look takes the digest of the files. */
  listRoots(key: string): string[]
  /** Never rejects. */
  follow(machine: Machine, inside: Inside): Promise<void>
  /** Surveys the kernel and the files of a node, also without looks. `bootedAt` is in ms. Never rejects. */
  followNode(node: string, kernel: string, bootedAt: number): Promise<void>
  /** The listener hears of a guest after its first look, and after each survey or proof. */
  onSighting(listener: (key: string, sighting: SurveySighting) => void): void
}

/** Judges the last start of a service that runs. `now` is in ms. */
export type FindRejection = (start: {
  service: ServiceState
  survey: Survey
  changes: readonly Change[]
  copies: FileCopies
  run: Surveying['run']
  now: number
}) => Promise<Rejection | undefined>

export type SurveyorOptions = {
  findRejection: FindRejection
  site: SiteId
  clock: Pick<Clock, 'now' | 'monotonic'>
  log: Pick<Log, 'debug'>
  ssh: Pick<Ssh, 'exec'>
  store: ChangeStore
  versions: VersionStore
  copies: FileCopies
  /** It hears of each stored survey, with or without changes. */
  onRecorded?(key: string): void
  /** Reads and stores the package log of a machine, and returns its runs. */
  readPackages(key: string): Promise<readonly TimeSpan[]>
}

/** A service has proved its files once it has worked for this long after loading them. */
const PROVES_MS = minutes(3)
const LIMIT_MS = seconds(20)
/** Describing a service takes 0.6 s of processor time (measured), and a busy machine needs ten times as long. */
const PER_SERVICE_MS = seconds(6)
const LONGEST_MS = minutes(2)
const MOST_BYTES = 1_500_000
const MOST_SERVICES = 50
/** A stored survey of another format lacks fields, and is taken again. */
const FORMAT = 5
/** A service in a crash loop has a new run at each look, and a slow guest would fail each survey. */
const REST_MS = minutes(2)
/** After a survey has failed, the looks come sooner for this long. */
const CATCHES_UP_MS = minutes(5)

/** Data that could not be noted is listed again after this time. */
const RETRIES_MS = minutes(10)

/** The files of a guest would take too much memory, so only this part of its survey stays there. */
type Followed = Pick<Survey, 'digest' | 'runs'> & {
  roots: string[]
  hasUnproved: boolean
  rejecting: Rejecting[]
  remade: Remade[]
  sameAt: number
  restsSince?: number
  hasFailed?: boolean
  isAnnounced?: boolean
  dataNotedAt?: number
}

/** Tells whether the last start still has to be judged. Its time varies by seconds between surveys. */
export const isUnproved = ({ loadedAt = 0, provedAt = 0, rejection }: ServiceState): boolean =>
  loadedAt > (rejection ? rejection.foundAt - minutes(1) : provedAt + seconds(5))

const listRejecting = (services: readonly ServiceState[]): Rejecting[] =>
  services.flatMap((one) => {
    const { name, rejection, loadedAt = 0 } = one
    return rejection ? { name, rejection, loadedAt, isOutdated: isUnproved(one) } : []
  })

const listRemade = ({ services, files }: Survey): Remade[] =>
  services
    .map(({ name, remade = [] }) => ({
      name,
      folders: remade.map((path) => ({ path, version: files[path] })),
    }))
    .filter(({ folders }) => folders.length > 0)

const describeRuns = (starts: readonly string[], inside: Inside): string => {
  const { containers = [], servers = [], examined } = inside
  return [
    ...starts,
    ...servers.map(({ name }) => name).sort(),
    ...containers.map(({ id, isYoung }) => `${id?.slice(0, 12)}${isYoung ? '+' : ''}`),
    examined ? 'failing' : '',
    ...(inside.supervisor ? [inside.supervisor.backupStamp, inside.supervisor.isSilent] : []),
    ...listMentions(inside).map(({ path }) => path),
  ].join()
}

export const isWorking = ({ name }: { name: string }, { servers, examined }: Inside): boolean =>
  servers?.some((one) => one.name === name && !one.goneAt) === true &&
  !examined?.services.some((one) => one.name === name)

const isFollowedIn = (key: string, survey: Survey | undefined, path: string): boolean =>
  survey !== undefined &&
  isFileOf({ roots: listRoots(key, survey.services, survey.own) }, path) &&
  !survey.own.excluded.some((one) => isBelow(path, one)) &&
  !isBehindClosedFolder(survey.files, path) &&
  !survey.services.some((one) => one.isCut && isFileOf(one, path))

/** A newer Jarvis or a new root lists more files, which nobody has added. */
const hasComeIntoView = (path: string, before: Survey, now: Survey): boolean => {
  const listAround = ({ services }: Survey): string[] =>
    services
      .flatMap(({ roots }) => roots.map((one) => one.path))
      .filter((one) => isBelow(path, one))
  const known = listAround(before)
  return (
    !before.digest.startsWith(`[${FORMAT},`) || listAround(now).some((one) => !known.includes(one))
  )
}

export const createSurveyor = (options: SurveyorOptions): Surveyor => {
  const { clock, ssh, store, copies, findRejection } = options
  const masker = createMasker(options)
  const comparisons = createComparisons(ssh, clock)
  const followed = new Map<string, Followed>()
  /** Since when the surveys of a machine have failed or been partial (ms). */
  const behindSince = new Map<string, number>()
  const queues = new Map<string, Promise<void>>()
  const listeners: Parameters<Surveyor['onSighting']>[0][] = []
  const toObject = (key: string): string => keyIn(options.site, key)
  /** The consent to copies and the paths of the owner lead to a survey too. */
  const extendDigest = (key: string, digest = ''): string =>
    JSON.stringify([FORMAT, digest, copies.isOn(), store.ownPathsOf(toObject(key))])

  const remember = (key: string, survey: Survey | undefined): Followed => {
    const { digest = '', runs = '', at = 0, services = [] } = survey ?? {}
    const roots = survey ? toArguments(key, services, survey.own) : []
    masker.forget(key)
    followed.set(key, {
      digest,
      runs,
      roots,
      hasUnproved: services.some(isUnproved),
      rejecting: listRejecting(services),
      remade: survey ? listRemade(survey) : [],
      sameAt: at,
    })
    return followed.get(key)!
  }
  const recall = (key: string): Followed =>
    followed.get(key) ?? remember(key, store.surveyOf(toObject(key)))

  const prepare = (machine: Machine, timeoutMs = LIMIT_MS): Surveying => ({
    key: machineKey(machine),
    now: () => clock.now(),
    copies,
    own: store.ownPathsOf(toObject(machineKey(machine))),
    before: store.surveyOf(toObject(machineKey(machine))),
    async run(script, args) {
      const call = { script, args, timeoutMs, maxBytes: MOST_BYTES }
      const { stdout } = await runOn(ssh, machine, call)
      if (!hasEnded(stdout)) throw new Error('a script has not ended')
      return stdout
    },
  })

  /** Stores a survey with its differences to the one before. `seen` is what its files do not tell. */
  const record = async (
    { key, before, own, lagMs }: Surveying,
    { services, listed, digest, named }: Surveyed,
    seen: Pick<Survey, 'runs' | 'kernel' | 'bootedAt'>,
  ): Promise<Followed> => {
    const files = Object.fromEntries([...listed].map(([path, { file }]) => [path, file]))
    const at = clock.now()
    const now: Survey = { at, digest: extendDigest(key, digest[0]), own, services, files, ...seen }
    for (const service of services) service.lostData = findLostData(service.name, before, now)
    now.lagMs = lagMs
    const isOld = (path: string): boolean => (listed.get(path)?.changedAt ?? at) < (before?.at ?? 0)
    const changes = compareSurveys({
      before,
      now,
      listed,
      named,
      since: recall(key).sameAt,
      packageRuns: await options.readPackages(key),
      wasFollowed: (path) =>
        isFollowedIn(key, before, path) && !(isOld(path) && hasComeIntoView(path, before!, now)),
      isRoutine: (item) => isRoutine(item, copies),
      isFollowed: (path) => isFollowedIn(key, now, path),
    })
    store.saveSurvey(toObject(key), now, changes)
    options.onRecorded?.(key)
    return remember(key, now)
  }

  const survey = async (machine: Machine, inside: Inside): Promise<void> => {
    const asked = (inside.servers ?? []).slice(0, MOST_SERVICES)
    const neededMs = Math.min(asked.length * PER_SERVICE_MS, LONGEST_MS)
    const surveying = prepare(machine, Math.max(LIMIT_MS, neededMs))
    const found = await takeSurvey(asked, listMentions(inside), surveying).catch(async (error) => {
      // The boot checks must hear of an edit of the node's own files, whatever its applications do.
      const { kernel, bootedAt } = surveying.before ?? {}
      if (kernel && bootedAt) await surveyNode(machine.node, kernel, bootedAt)
      throw error
    })
    // What came before the first sight of a service that works is no suspect.
    for (const service of found.services.filter((one) => isWorking(one, inside)))
      service.provedAt ??= service.loadedAt
    // No look matches these runs, so a partial survey is taken again.
    const runs = found.isPartial ? 'partial' : describeRuns(found.digest.slice(1), inside)
    const state = await record(surveying, found, {
      runs,
      bootedAt: found.bootedAt ?? surveying.before?.bootedAt,
      kernel: surveying.before?.kernel,
    })
    if (inside.examined) state.restsSince = state.sameAt
  }

  const surveyNode = async (node: string, kernel: string, bootedAt: number): Promise<void> => {
    const [surveying, at] = [prepare(nodeMachine(node)), clock.now()]
    const { key, before } = surveying
    const found = await surveyFiles(structuredClone(before?.services ?? []), surveying)
    if (extendDigest(key, found.digest[0]) !== before?.digest || kernel !== before.kernel)
      await record(surveying, found, { runs: '', kernel, bootedAt })
    // Only a look can tell that the programs and images of its applications are the same too.
    else if (before.services.length === 0) recall(key).sameAt = at
  }

  const noteBehind = (key: string): void => {
    if (!behindSince.has(key)) behindSince.set(key, clock.now())
  }

  const noteFailure = (key: string, error: unknown): void => {
    noteBehind(key)
    Object.assign(followed.get(key) ?? {}, { hasFailed: true, restsSince: clock.now() })
    options.log.debug('changes: a machine was not surveyed', { key, reason: messageOf(error) })
  }

  /** A look and the reading of a kernel may both ask for the survey of a node, and would record a change twice. */
  const enqueue = (key: string, work: () => Promise<void>): Promise<void> => {
    const done = (queues.get(key)?.then(work) ?? work())
      .catch((error) => noteFailure(key, error))
      .then(() => {
        if (queues.get(key) === done) queues.delete(key)
      })
    queues.set(key, done)
    return done
  }

  const data = createDataProof({
    ...options,
    surveyOf: (key) => store.surveyOf(toObject(key)),
    async listDifferences(machine, service) {
      const key = machineKey(machine)
      const known = store.surveyOf(toObject(key))
      if (!known || !options.versions.inspectionOf(key)?.baseline?.exists) return []
      return (await compareForServices(options, machine, known, [service]))?.files ?? []
    },
    enqueue: (key, work) => enqueue(`data of ${key}`, work),
  })

  const prove = async (machine: Machine, inside: Inside): Promise<void> => {
    const { key, run, before: known } = prepare(machine)
    const due = (known?.services ?? [])
      .filter((one) => isUnproved(one) && isWorking(one, inside))
      .filter(({ loadedAt = 0 }) => inside.at - loadedAt >= PROVES_MS)
      // A proof would give up the baseline that knows where the data belongs.
      .filter(({ name }) => !data.listLacking(key).some((one) => one.name === name && one.moves[0]))
    if (!known || due.length === 0) return
    const changes = store.of(toObject(key))
    for (const service of due) {
      const now = clock.now()
      service.rejection = await findRejection({ service, survey: known, changes, copies, run, now })
      if (service.rejection) continue
      service.provedAt = service.loadedAt
      service.lostData = undefined
    }
    store.saveSurvey(toObject(key), known, [])
    recall(key).hasUnproved = known.services.some(isUnproved)
    recall(key).isAnnounced = false
    recall(key).rejecting = listRejecting(known.services)
  }

  const announce = (key: string, inside: Inside, sameAt: number): void => {
    const survey = recall(key).isAnnounced ? undefined : store.surveyOf(toObject(key))
    if (!survey) return
    recall(key).isAnnounced = true
    for (const listener of listeners) listener(key, { survey, inside, sameAt })
  }

  /** No look waits for this work, so it has a queue of its own. */
  const noteData = (machine: Machine, inside: Inside): void => {
    const key = machineKey(machine)
    const state = recall(key)
    if (state.isAnnounced && isWithin(state.dataNotedAt ?? 0, RENEWS_MS, inside.at)) return
    state.dataNotedAt = inside.at
    const known = store.surveyOf(toObject(key))
    if (!known) return
    const working = known.services
      .filter((one) => isWorking(one, inside))
      .map((service) => ({ service, isProved: !isUnproved(service) }))
    void enqueue(`data of ${key}`, async () => {
      await recordData({ ssh, machine }, options, known, working, inside.at).catch((error) => {
        state.dataNotedAt = inside.at - RENEWS_MS + RETRIES_MS
        options.log.debug('changes: the data was not noted', { key, reason: messageOf(error) })
      })
      data.forget(key)
      // A moved folder may have been deleted since, and is then no longer a way back.
      if (data.listLacking(key).some(({ moves }) => moves[0])) void data.compareAgain(machine)
    })
  }

  const follow = async (machine: Machine, inside: Inside): Promise<void> => {
    const state = recall(machineKey(machine))
    const { sameAt } = state
    const [digest, ...starts] = inside.fileDigest ?? []
    const hasSameFiles = extendDigest(machineKey(machine), digest) === state.digest
    if (hasSameFiles && describeRuns(starts, inside) === state.runs) state.sameAt = inside.at
    else if (
      (hasSameFiles || state.hasFailed) &&
      isWithin(state.restsSince ?? 0, REST_MS, clock.now())
    )
      return
    else await survey(machine, inside)
    if (recall(machineKey(machine)).hasUnproved) await prove(machine, inside)
    if (recall(machineKey(machine)).runs === 'partial') noteBehind(machineKey(machine))
    else behindSince.delete(machineKey(machine))
    noteData(machine, inside)
    announce(machineKey(machine), inside, sameAt)
  }

  const compare = async (machine: Machine, inside: Inside): Promise<void> => {
    const key = machineKey(machine)
    const hasBaseline = inside.examined && options.versions.inspectionOf(key)?.baseline?.exists
    await comparisons
      .follow(machine, inside, hasBaseline ? store.surveyOf(toObject(key)) : undefined)
      .catch((error) =>
        options.log.debug('changes: not compared', { key, reason: messageOf(error) }),
      )
  }

  return {
    comparisons,
    data,
    mask: masker.mask,
    maskLogs: masker.maskLogs,
    removeFileLines: masker.removeFileLines,
    listRemade: (key) => recall(key).remade,
    listRejecting: (key) => recall(key).rejecting,
    awaitsProof: (key, at) =>
      at - (behindSince.get(key) ?? 0) < CATCHES_UP_MS ||
      recall(key).rejecting.some(({ loadedAt }) => at - loadedAt < PROVES_MS),
    listRoots: (key) => recall(key).roots,
    async follow(machine, inside) {
      const surveying = enqueue(machineKey(machine), () => follow(machine, inside))
      await Promise.all([surveying, compare(machine, inside)])
    },
    followNode: (node, kernel, bootedAt) =>
      enqueue(keyOf('node', node), () => surveyNode(node, kernel, bootedAt)),
    onSighting: (listener) => void listeners.push(listener),
    forget(key) {
      followed.delete(key)
      data.forget(key)
      masker.forget(key)
    },
  }
}
