/**
 * The STOP switch. Once pressed, nothing is changed until a person releases it. The state is kept
 * in memory, in the database and in a file; each of them is enough.
 */
import { readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import type { Clock } from '../base/clock.ts'
import type { Db } from '../base/db/db.ts'
import { AppError, messageOf } from '../base/errors.ts'
import type { Bus } from '../base/event-bus.ts'
import type { Events } from '../base/events/types.ts'
import { clean, type Log } from '../base/log.ts'

export type StopState =
  | { pressed: false }
  | { pressed: true; at: number; by: string; reason?: string | undefined }

/** `by`: who changed it. */
export type StopChange = {
  state: StopState
  by: string
  /** The address, `local` for the control socket, or `file`. */
  from: string
  reason?: string | undefined
}

export type KillSwitch = {
  /** Checks the file first, so that a new one takes effect at once. */
  state(): StopState
  /** Aborted when STOP is pressed. After a release there is a new signal. */
  signal(): AbortSignal
  /** Never throws or waits. Pressing it again changes nothing. */
  press(who: { by: string; from: string; reason?: string | undefined }): StopState
  /** Throws `forbidden` unless a person calls it, `conflict` if the file cannot be removed. */
  release(who: { by: string; from: string; kind: 'person' | 'machine' | 'wall' }): void
  onChange(listener: (change: StopChange) => void): () => void
  /** Starts watching the file. */
  start(): void
  close(): void
}

type Options = {
  db: Db
  clock: Clock
  log: Log
  bus?: Pick<Bus<Events>, 'emit'> | undefined
  /**
   * `data/STOP`. Its first line says who pressed it. Removing only the file does not release STOP.
   */
  file?: string | undefined
  /** Another STOP file, which is only read: in demo mode, that of the real cluster. */
  alsoObey?: string | undefined
}

type Pressed = Extract<StopState, { pressed: true }>
type Row = { pressed_at: number; pressed_by: string; reason: string | null }

/** The file must take effect within a second. A check costs 10 µs. */
const CHECK_INTERVAL_MS = 500

export const createKillSwitch = ({ db, clock, log, bus, file, alsoObey }: Options): KillSwitch => {
  const listeners = new Set<(change: StopChange) => void>()
  let current: Pressed | undefined = readRow(db)
  let controller = new AbortController()
  let cancelTimer: (() => void) | undefined
  if (current) controller.abort(stopError(current))

  const tryTo = (what: string, work: () => unknown) => {
    try {
      work()
    } catch (error) {
      log.error(`stop: ${what}`, { reason: messageOf(error) })
    }
  }
  const notify = (change: StopChange) => {
    for (const listener of listeners) tryTo('a listener failed', () => listener(change))
  }

  const press: KillSwitch['press'] = ({ by, from, reason }) => {
    if (current) return current
    // Set the state in memory first, so that STOP works even with a full disk or a broken database.
    const state: Pressed = { pressed: true, at: clock.now(), by, ...(reason && { reason }) }
    current = state
    controller.abort(stopError(state))
    log.warn('stop: pressed', { by, reason })
    tryTo('cannot write to the database', () =>
      db.run(
        'insert or replace into stop (id, pressed_at, pressed_by, reason) values (1, ?, ?, ?)',
        [state.at, by, reason],
      ),
    )
    if (file && !exists(file))
      tryTo('cannot write the file', () => writeFileSync(file, fileText(by, reason)))
    bus?.emit('stop.pressed', { by, reason })
    notify({ state, by, from, reason })
    return state
  }

  const checkFile = () => {
    const there = current ? undefined : [file, alsoObey].find((f) => f !== undefined && exists(f))
    if (there) press({ ...readFile(there), from: 'file' })
  }
  const watchFile = () => {
    cancelTimer = clock.after(CHECK_INTERVAL_MS, () => {
      checkFile()
      watchFile()
    })
  }

  return {
    state() {
      checkFile()
      return current ?? { pressed: false }
    },
    signal: () => controller.signal,
    press,
    release({ by, from, kind }) {
      if (kind !== 'person') throw onlyPeople()
      if (!current) return
      if (alsoObey && exists(alsoObey)) throw fileRemains(alsoObey)
      if (file) removeFile(file)
      db.run('delete from stop')
      const afterMs = clock.now() - current.at
      current = undefined
      controller = new AbortController()
      log.warn('stop: released', { by })
      bus?.emit('stop.released', { by, afterMs })
      notify({ state: { pressed: false }, by, from })
    },
    onChange(listener) {
      listeners.add(listener)
      return () => void listeners.delete(listener)
    },
    start() {
      checkFile()
      watchFile()
    },
    close: () => cancelTimer?.(),
  }
}

/** The error for everything that STOP cancels or refuses. */
export const stopError = ({ by, reason }: Pressed): AppError =>
  new AppError('halted', `${clean(by)} pressed STOP${reason ? `: ${clean(reason)}` : ''}.`, {
    next: 'Nothing can be changed until a person releases STOP, in the browser or with jarvis resume.',
    details: { rule: 'stop' },
  })

const onlyPeople = () =>
  new AppError('forbidden', 'Only a person can release STOP.', {
    next: 'Use the button in the browser, or jarvis resume in a terminal on the server.',
    details: { rule: 'stop' },
  })

const readRow = (db: Db): Pressed | undefined => {
  const row = db.first<Row>('select pressed_at, pressed_by, reason from stop')
  if (!row) return undefined
  const { pressed_at: at, pressed_by: by, reason } = row
  return { pressed: true, at, by, ...(reason !== null && { reason }) }
}

/** Any object with this name counts, even a folder or an unreadable file. */
const exists = (file: string): boolean => {
  try {
    return statSync(file, { throwIfNoEntry: false }) !== undefined
  } catch {
    return true
  }
}

const UNKNOWN_PERSON = 'the file STOP'

/** The first line says who, the second why. A file made with `touch` is empty. */
export const fileText = (by: string, reason?: string | undefined) => `${by}\n${reason ?? ''}\n`

const readFile = (file: string): { by: string; reason?: string | undefined } => {
  try {
    const lines = readFileSync(file, 'utf8').slice(0, 1000).split('\n')
    const [by = '', reason = ''] = lines.map((line) => clean(line).trim().slice(0, 200))
    return { by: by || UNKNOWN_PERSON, ...(reason && { reason }) }
  } catch {
    return { by: UNKNOWN_PERSON }
  }
}

const removeFile = (file: string) => {
  try {
    rmSync(file, { force: true })
  } catch (cause) {
    throw fileRemains(file, cause)
  }
}

const fileRemains = (file: string, cause?: unknown) =>
  new AppError('conflict', `The file ${file} exists, so STOP stays pressed.`, {
    ...(cause !== undefined && { cause }),
    next: 'Delete it, then release STOP again.',
  })
