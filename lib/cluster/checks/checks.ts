/** All service checks: those of jarvis.yaml, those that admins add, and those of environments. */

import { createHash, randomBytes } from 'node:crypto'
import { isIP } from 'node:net'
import { isDeepStrictEqual } from 'node:util'
import { type Clock, days, hours, isWithin, minutes, seconds } from '../../base/clock.ts'
import { type CheckDefinition, MOST_CHECKS } from '../../base/config/checks.ts'
import type { Db } from '../../base/db/db.ts'
import { AppError, messageOf } from '../../base/errors.ts'
import type { Log } from '../../base/log.ts'
import { checkOf, idOf, machineOf } from './define.ts'
import { type CheckMutes, createMaintenance } from './maintenance.ts'
import { acceptsNotFound } from './not-found.ts'
import { createCheckStore } from './store.ts'
import { correctProposed, requirePage, showsService } from './try-proposal.ts'
import type {
  Check,
  CheckHour,
  CheckMemory,
  CheckOutage,
  CheckState,
  GuestSighting,
  PastResult,
  PushReport,
  RunCheck,
  StatusTexts,
} from './types.ts'
import { type CheckWatch, createWatch, DAY_HOURS } from './watch.ts'

export type NewCheck = {
  definition: CheckDefinition
  /** A push check keeps its URL with this token. */
  token?: string | undefined
  /** Jarvis has chosen its question, and may correct it until the owner edits the check. */
  isProposed?: boolean
}
export type ProvidedCheck = { definition: CheckDefinition; run: RunCheck }

export type Checks = {
  /** By name. */
  list(): CheckState[]
  /** Takes the key of a guest or node, or undefined for the checks that have none. */
  ofMachine(machine: string | undefined): CheckState[]
  /** Throws `not-found`. */
  find(name: string): CheckState
  /** The last 24 hours, from memory. Hours without a result are absent. */
  day(name: string): readonly CheckHour[]
  /** The same for all that is kept. */
  history(name: string): CheckHour[]
  /** The same, with the stored hours summed up for each day. */
  historyByDay(name: string): CheckHour[]
  /** The last 50, the oldest first. */
  results(name: string): readonly PastResult[]
  /** The newest first, with the one that lasts. */
  outages(name: string): CheckOutage[]
  /** Adds all or none. Throws `conflict`. */
  add(checks: readonly NewCheck[], by: string): void
  /** Both throw `not-found`, and `conflict` for a check that was not added. */
  change(name: string, definition: CheckDefinition): void
  remove(name: string): void
  /** Throws `not-found`. The pause survives a restart. */
  /** With `awaitsStart`, it resumes for a service that is starting, so its first failures are no outage. */
  setPaused(name: string, isPaused: boolean, options?: { awaitsStart: boolean }): void
  /** Puts these on the status page, and no others. Throws `not-found`. */
  setListed(names: readonly string[]): void
  statusTexts(): StatusTexts
  /** A text that is undefined is not changed. */
  setStatusTexts(texts: { title?: string | undefined; note?: string | undefined }): void
  /** From now on, a check is in maintenance while it has a hold. */
  followMutes(mutes: CheckMutes): void
  /** Replaces the checks of environments. */
  provide(checks: readonly ProvidedCheck[]): void
  runNow(name: string): Promise<void>
  /** Runs a check that is not stored. */
  attempt: RunCheck
  /** Runs the checks of a guest or node, by its key, after an action on it. */
  afterAction(machine: string): void
  /** The present outage of this check is no sign of flapping. */
  excuseOutage(name: string): void
  /** Its failures from this time on (ms) are no outage, until it passes or the time is undefined again. */
  setOffSince(name: string, since: number | undefined): void
  tokenOf(name: string): string | undefined
  /** It also accepts a URL from before a restore, which cannot be shown any more. */
  hasFormerToken(name: string): boolean
  /** False for an unknown token. */
  push(token: string, report: PushReport): boolean
  start(): void
  /** Writes hours and memory. Never throws. */
  save(): void
  sweep(): number
  close(): void
}

export type ChecksOptions = {
  db: Db
  clock: Clock
  timeZone: string
  log: Pick<Log, 'warn'>
  configured: readonly CheckDefinition[]
  run: RunCheck
  guestOf(check: Check): GuestSighting
  onDown(state: CheckState): void
  /** It was down, and passes again. */
  onBack(state: CheckState): void
  /** The check of a guest passes for the first time. */
  onNew(state: CheckState): void
  onCorrected?(check: Check): void
  onChange(): void
}

export const KEEP_DAYS = 90
/** Checks that share a cause with a failed one run early, but not more often than this. */
const EARLY_MS = seconds(10)
const EARLY_SPREAD_MS = 10
/** At the start, checks are spread over their interval, at this distance at most. */
const SPREAD_MS = 200

/** Outages that begin or end within this time share one write, because hundreds can come at once. */
const COLLECT_MS = seconds(1)
const MOST_OUTAGES = 500

/** What is worth a write. The last results change with every run, and go along with the rest. */
const essenceOf = (memory: CheckMemory): string => JSON.stringify({ ...memory, results: undefined })
const digestOf = (token: string): string => createHash('sha256').update(token).digest('hex')
const digestsOf = ({ token, formerDigests = [] }: CheckMemory): string[] =>
  token === undefined ? formerDigests : [digestOf(token), ...formerDigests]
const isByName = ({ host }: Check): boolean => host !== undefined && !isIP(host)
const isSilent = ({ last }: CheckState): boolean =>
  last?.code === 'timeout' || last?.code === 'unreachable'

/** Silence may come from a firewall or a bridge, and hosts outside the cluster share the line to them. */
const mayBeWidespread = (failed: CheckState, check: Check): boolean =>
  !failed.isFlapping &&
  (isSilent(failed) ||
    (!machineOf(failed.check) && !machineOf(check) && failed.check.type !== 'push'))

const mayShareCause = (failed: CheckState, { check, last }: CheckState): boolean =>
  (machineOf(failed.check) !== undefined && machineOf(check) === machineOf(failed.check)) ||
  (failed.check.host !== undefined && check.host === failed.check.host) ||
  (failed.last?.address !== undefined && last?.address === failed.last.address) ||
  (check.host !== undefined && mayBeWidespread(failed, check)) ||
  (failed.last?.code === 'no-resolver' && (check.type === 'dns' || isByName(check)))

const indexByMachine = (watches: readonly CheckWatch[]): Map<string | undefined, CheckWatch[]> => {
  const index = new Map(
    watches.map(({ check }): [string | undefined, CheckWatch[]] => [machineOf(check), []]),
  )
  for (const watch of watches) index.get(machineOf(watch.check))?.push(watch)
  return index
}

/** An application that has no page may still show one while it starts. */
const PAGE_STAYS_MS = minutes(5)

export const createChecks = (options: ChecksOptions): Checks => {
  const { db, clock, timeZone, log, guestOf } = options
  const startedAt = clock.now()
  const store = createCheckStore(db)
  const watches = new Map<string, CheckWatch>()
  /** What the database holds of each. */
  const saved = new WeakMap<CheckWatch, { memory: string | undefined; at: number }>()
  let sorted: CheckWatch[] | undefined
  let byMachine: Map<string | undefined, CheckWatch[]> | undefined
  /** Push checks by the digests of their tokens, so that the time of a search tells nothing about a token. */
  let byDigest: Map<string, CheckWatch> | undefined
  const unsaved = new Set<CheckWatch>()
  let cancelSave: (() => void) | undefined
  let isStarted = false
  /** How the checks of environments run. */
  let runs = new Map<string, RunCheck>()
  let isClosed = false
  /**
   * These were proposed, and are corrected as soon as their service answers. One that accepts 404 stays here
   * until its port has a page.
   */
  const provisional = new WeakMap<Check, { isCorrected?: true; pageSince?: number | undefined }>()
  const runProvisional: RunCheck = async (check) => {
    const result = await options.run(check)
    const watch = watches.get(idOf(check.name))
    const seen = provisional.get(check)
    if (watch?.check !== check || !seen) return result
    const now = clock.monotonic()
    seen.pageSince = result.status === 200 ? (seen.pageSince ?? now) : undefined
    if (acceptsNotFound(check) && now - (seen.pageSince ?? now) >= PAGE_STAYS_MS) {
      provisional.delete(check)
      void correct(watch, async () => requirePage(check))
    } else if (!seen.isCorrected && showsService(watch.state(), result)) {
      seen.isCorrected = true
      if (!acceptsNotFound(check)) provisional.delete(check)
      void correct(watch, () => correctProposed(watch.state(), result, options.run))
    }
    return result
  }
  const run: RunCheck = (check) => {
    if (check.origin === 'environment') return runs.get(idOf(check.name))!(check)
    return provisional.has(check) ? runProvisional(check) : options.run(check)
  }

  const all = (): CheckWatch[] => {
    sorted ??= [...watches].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, watch]) => watch)
    return sorted
  }

  const maintenance = createMaintenance(clock, () => {
    for (const watch of all()) watch.setMaintenance(maintenance.covers(watch.check.name))
  })

  const saveOne = (watch: CheckWatch): void => {
    const { check, memory, day } = watch
    const before = saved.get(watch)!
    const now = { memory: essenceOf(memory), at: watch.state().last?.at ?? 0 }
    if (now.memory !== before.memory) store.remember(check.name, memory)
    if (now.at !== before.at)
      for (const hour of day) if (hour.at + hours(1) > before.at) store.saveHour(check.name, hour)
    for (const outage of watch.endedOutages) store.saveOutage(check.name, outage)
    saved.set(watch, now)
  }
  const save = (some: readonly CheckWatch[]): void => {
    try {
      if (some.length > 0) db.tx(() => some.forEach(saveOne))
      for (const { endedOutages } of some) endedOutages.length = 0
    } catch (error) {
      for (const watch of some) saved.set(watch, { memory: undefined, at: 0 })
      log.warn('checks: results could not be stored', { why: messageOf(error) })
    }
  }

  const saveSoon = (watch: CheckWatch): void => {
    unsaved.add(watch)
    cancelSave ??= clock.after(COLLECT_MS, () => {
      cancelSave = undefined
      save([...unsaved])
      unsaved.clear()
    })
  }
  /** Also writes the last results. */
  const saveAtEnd = (some: readonly CheckWatch[]): void => {
    for (const watch of some) saved.get(watch)!.memory = undefined
    save(some)
  }

  /** One after the other, because hundreds at once could time out for that alone. */
  const runEarly = (which: (state: CheckState) => boolean): void => {
    const due = all().filter((watch) => {
      const state = watch.state()
      return which(state) && !isWithin(state.last?.at ?? 0, EARLY_MS, clock.now())
    })
    for (const [i, watch] of due.entries()) watch.runIn(i * EARLY_SPREAD_MS)
  }

  const onChange = (before: CheckState, now: CheckState): void => {
    const watch = watches.get(idOf(now.check.name))
    const isFirstPass = now.hasPassed && !before.hasPassed
    if (watch && (isFirstPass || now.status === 'down' || watch.endedOutages.length > 0))
      saveSoon(watch)
    if (now.status === 'down' && before.status !== 'down') {
      options.onDown(now)
      runEarly((other) => mayShareCause(now, other))
      // The failure is not reported before the check that it depends on has run again.
      void watches.get(idOf(now.check.dependsOn ?? ''))?.runNow()
    }
    if (isFirstPass && machineOf(now.check)) options.onNew(now)
    if (now.status === 'up' && before.status === 'down') {
      options.onBack(now)
      // Those that run rarely would outlast their cause, and get an incident of their own.
      runEarly(({ status }) => status === 'down')
    }
    options.onChange()
  }

  const open = (check: Check, given: CheckMemory = {}): CheckWatch => {
    const stored: CheckMemory = JSON.parse(store.memoryOf(check.name) ?? '{}')
    const memory: CheckMemory = { ...stored, ...given }
    if (check.type === 'push') {
      // The next backup without secrets overwrites `tokenDigest`.
      if (memory.tokenDigest)
        memory.formerDigests = [...(memory.formerDigests ?? []), memory.tokenDigest]
      memory.tokenDigest = undefined
      memory.token ??= randomBytes(24).toString('base64url')
      // A new schedule says nothing about the runs before it.
      if (memory.pushedAt !== undefined && memory.schedule !== check.schedule) {
        memory.excusedAt = clock.now()
        memory.lateAfterMs = undefined
      }
      memory.schedule = check.schedule
      memory.pushedAt ??= clock.now()
    }
    const day = store.hours(check.name, clock.now() - hours(DAY_HOURS))
    const watch = createWatch({
      check,
      memory,
      day,
      clock,
      timeZone,
      startedAt,
      run,
      guestOf,
      onChange,
    })
    watches.set(idOf(check.name), watch)
    byDigest = undefined
    saved.set(watch, { memory: essenceOf(stored), at: 0 })
    sorted = undefined
    byMachine = undefined
    return watch
  }
  const begin = (some: readonly CheckWatch[]): void => {
    for (const watch of some) watch.setMaintenance(maintenance.covers(watch.check.name))
    save(some.filter(({ check }) => check.type === 'push'))
    if (isStarted)
      for (const [i, watch] of some.entries())
        watch.runIn(i * Math.min(SPREAD_MS, seconds(watch.check.everySeconds) / some.length))
    if (some.length > 0) options.onChange()
  }
  const drop = (watch: CheckWatch): void => {
    watch.stop()
    unsaved.delete(watch)
    watches.delete(idOf(watch.check.name))
    byDigest = undefined
    sorted = undefined
    byMachine = undefined
    options.onChange()
  }

  const watchOf = (name: string): CheckWatch => {
    const watch = watches.get(idOf(name))
    if (watch) return watch
    throw new AppError('not-found', 'There is no check of this name.')
  }
  const pushWatchOf = (token: string): CheckWatch | undefined => {
    byDigest ??= new Map(
      all()
        .filter(({ check }) => check.type === 'push')
        .flatMap((watch) => digestsOf(watch.memory).map((digest) => [digest, watch] as const)),
    )
    return byDigest.get(digestOf(token))
  }
  const addedWatch = (name: string): CheckWatch => {
    const watch = watchOf(name)
    const { origin } = watch.check
    if (origin === 'added') return watch
    const file = origin === 'file' ? 'jarvis.yaml' : 'the file of its environment'
    throw new AppError('conflict', `This check is defined in ${file}.`, {
      next: 'Change it there.',
    })
  }
  const taken = (name: string): AppError =>
    new AppError('conflict', `There is a check named "${name}" already.`)

  const replace = (name: string, definition: CheckDefinition, isProvisional: boolean): void => {
    const watch = addedWatch(name)
    if ((watches.get(idOf(definition.name)) ?? watch) !== watch) throw taken(definition.name)
    const check = checkOf(definition, 'added')
    // What was learnt holds for the old question only.
    const isKept = check.type === 'push' && watch.check.type === 'push'
    if (!isKept) watch.endOutage()
    saveAtEnd([watch])
    const { isPaused, results } = watch.memory
    db.tx(() => {
      store.change(watch.check.name, definition, isProvisional)
      if (!isKept) store.remember(check.name, { isPaused, results })
    })
    drop(watch)
    maintenance.rename(watch.check.name, check.name)
    if (isProvisional) provisional.set(check, { isCorrected: true })
    const changed = open(check, { isListed: definition.statusPage ?? watch.state().isListed })
    save([changed])
    begin([changed])
  }

  /** Never rejects. A check that is not changed gets another try after the next start of Jarvis. */
  const correct = async (
    watch: CheckWatch,
    choose: () => Promise<CheckDefinition>,
  ): Promise<void> => {
    const { type, host, port, origin, lacksSecrets, ...before } = watch.check
    try {
      const definition = await choose()
      // The owner may have saved or deleted it while its server was asked.
      if (isClosed || watches.get(idOf(before.name)) !== watch) return
      if (isDeepStrictEqual(definition, before)) return
      replace(before.name, definition, acceptsNotFound(definition))
      options.onCorrected?.(watchOf(before.name).check)
    } catch (error) {
      log.warn('checks: a proposed check could not be corrected', { why: messageOf(error) })
    }
  }

  for (const definition of options.configured) open(checkOf(definition, 'file'))
  // jarvis.yaml wins over an added check of the same name.
  for (const definition of store.definitions())
    if (!watches.has(idOf(definition.name))) open(checkOf(definition, 'added'))
  for (const { check } of store.listProvisional().map(watchOf))
    if (check.origin === 'added') provisional.set(check, {})

  return {
    list: () => all().map((watch) => watch.state()),
    ofMachine(machine) {
      byMachine ??= indexByMachine(all())
      return (byMachine.get(machine) ?? []).map((watch) => watch.state())
    },
    find: (name) => watchOf(name).state(),
    day: (name) => watchOf(name).day,
    history(name) {
      const { check, day } = watchOf(name)
      const stored = store.hours(check.name, clock.now() - days(KEEP_DAYS))
      return [...stored.filter(({ at }) => at < (day[0]?.at ?? Number.POSITIVE_INFINITY)), ...day]
    },
    historyByDay(name) {
      const { check, day } = watchOf(name)
      return [...store.days(check.name, day[0]?.at ?? clock.now()), ...day]
    },
    results: (name) => watchOf(name).memory.results ?? [],
    outages(name) {
      const { check, memory, endedOutages } = watchOf(name)
      const { downSince: from, downReason: reason = 'unknown' } = memory
      const lasting = from === undefined || memory.isOff ? [] : [{ from, until: undefined, reason }]
      return [...lasting, ...endedOutages.toReversed(), ...store.outages(check.name, MOST_OUTAGES)]
    },
    add(checks, by) {
      if (watches.size + checks.length > MOST_CHECKS)
        throw new AppError('conflict', `There can be at most ${MOST_CHECKS} checks.`)
      const names = new Set(watches.keys())
      db.tx(() => {
        for (const { definition, isProposed = false } of checks) {
          if (names.has(idOf(definition.name))) throw taken(definition.name)
          names.add(idOf(definition.name))
          store.remove(definition.name)
          store.add(definition, by, clock.now(), isProposed)
        }
      })
      const opened = checks.map(({ definition, token, isProposed }) => {
        const check = checkOf(definition, 'added')
        if (isProposed) provisional.set(check, {})
        return open(check, { token })
      })
      begin(opened)
    },
    change: (name, definition) => replace(name, definition, false),
    remove(name) {
      const watch = addedWatch(name)
      db.tx(() => store.remove(watch.check.name))
      drop(watch)
      maintenance.forget(watch.check.name)
    },
    setPaused(name, isPaused, { awaitsStart } = { awaitsStart: false }) {
      const watch = watchOf(name)
      watch.setPaused(isPaused, awaitsStart)
      save([watch])
      options.onChange()
    },
    setListed(names) {
      const listed = new Set(names.map(watchOf))
      for (const watch of all()) watch.setListed(listed.has(watch))
      save(all())
    },
    statusTexts: store.statusTexts,
    setStatusTexts(texts) {
      const before = store.statusTexts()
      const { title = before.title, note = before.note } = texts
      store.saveStatusTexts({
        title,
        note,
        notedAt: note === before.note ? before.notedAt : clock.now(),
      })
    },
    followMutes: maintenance.follow,
    provide(checks) {
      runs = new Map(checks.map(({ definition, run }) => [idOf(definition.name), run]))
      const wanted = new Set(
        checks.map(({ definition }) => JSON.stringify(checkOf(definition, 'environment'))),
      )
      const gone = all().filter(
        ({ check }) => check.origin === 'environment' && !wanted.has(JSON.stringify(check)),
      )
      saveAtEnd(gone)
      gone.forEach(drop)
      const fresh = checks.filter(({ definition }) => !watches.has(idOf(definition.name)))
      begin(fresh.map(({ definition }) => open(checkOf(definition, 'environment'))))
    },
    runNow: (name) => watchOf(name).runNow(),
    attempt: options.run,
    excuseOutage: (name) => watches.get(idOf(name))?.excuseOutage(),
    setOffSince(name, since) {
      const watch = watches.get(idOf(name))
      if (!watch?.setOffSince(since)) return
      // An hour that is stored already may have lost some of its failures.
      saved.get(watch)!.at = 0
      saveSoon(watch)
    },
    afterAction(machine) {
      for (const watch of all().filter(({ check }) => machineOf(check) === machine)) {
        watch.expectChange()
        if (watch.state().status === 'down') void watch.runNow()
      }
    },
    tokenOf: (name) => watchOf(name).memory.token,
    hasFormerToken: (name) => watchOf(name).memory.formerDigests !== undefined,
    push(token, report) {
      const watch = pushWatchOf(token)
      if (!watch) return false
      if (report === 'progress') return true
      watch.push(report === 'success')
      // A job that runs rarely cannot make up for a call that a power cut has lost.
      if (!watch.isFrequent && !isWithin(saved.get(watch)!.at, seconds(1), clock.now()))
        save([watch])
      return true
    },
    start() {
      isStarted = true
      begin(all())
    },
    save: () => save(all()),
    sweep() {
      // The memory of a check without stored hours counts as left over.
      save(all())
      return store.sweep(clock.now() - days(KEEP_DAYS))
    },
    close() {
      isClosed = true
      maintenance.stop()
      for (const watch of all()) watch.stop()
      cancelSave?.()
      saveAtEnd(all())
    },
  }
}
