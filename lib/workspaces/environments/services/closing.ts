/**
 * Closes, without being asked, the ports that let people around the login of a built environment. It only decides;
 * tools act, after the checks that every action has.
 */

import { type Clock, hours, isWithin, minutes } from '../../../base/clock.ts'
import { errorText, toAppError } from '../../../base/errors.ts'
import { withStop } from '../../../base/format.ts'
import type { Job } from '../../../base/job.ts'
import type { Log } from '../../../base/log.ts'
import type { AlertMessage } from '../../../incidents/alerts/types.ts'
import type { ApplyInput } from '../build/apply-steps.ts'
import type { Environment } from '../build/store.ts'
import { describePorts, hasClosedPorts, listOpenPorts } from './closed-ports.ts'

export const CLOSING_JOB = 'environment-close-ports'
/** An environment that runs is shut down after this many failures. */
const TRIES_BEFORE_STOP = 3
/** A stranger's connection to the open port counts as use too, so use delays the shutdown only this long, about 3 hours. */
const TRIES_WHILE_IN_USE = 6
/** The pause after a failure doubles from the first to the longest. */
const [FIRST_PAUSE_MS, LONGEST_PAUSE_MS] = [minutes(5), hours(6)]
/** Each refusal is written to the audit log, so a call is not repeated every minute. */
const CALL_EVERY_MS = minutes(5)
/** A container may delete its rules continually, so that pause also follows a success from this many jobs in an hour on. */
const QUICK_JOBS = 3
/** A visit through Jarvis shows as no connection in the container, so it counts as use for this long. */
const VISIT_LASTS_MS = minutes(10)

export type ClosingInput = ApplyInput & { wasRunning: boolean }

/** Takes the closing jobs of its name, the newest first. They are stored, so a restart grants no new tries. */
export const listFailedTries = ({ id }: Environment, jobs: readonly Job[]): Job[] => {
  const own = jobs.filter(({ input, endedAt }) => (input as ApplyInput).id === id && endedAt)
  const success = own.findIndex(({ state }) => state === 'done')
  return success < 0 ? own : own.slice(0, success)
}

/** Failed readings empty the record, and only a reading can end that doubt if the closing fails or is not allowed. */
const mayHaveRules = ({ settings, whyPortsUnread }: Environment): boolean =>
  hasClosedPorts(settings) || (whyPortsUnread !== undefined && listOpenPorts(settings).length > 0)

export type ClosingOptions = {
  clock: Clock
  log: Log
  list(): Environment[]
  /** No job works on it, and its file leaves a port to close. */
  canClose(environment: Environment): boolean
  isRunning(environment: Environment): boolean
  /** A shutdown would end a terminal, an agent or a connection. Throws if the container does not tell. */
  isInUse(environment: Environment): Promise<boolean>
  /** Reads the loaded rules, and records their ports as closed only if they are those of Jarvis. */
  measure(environment: Environment): Promise<void>
  jobsOf(environment: Environment): readonly Job[]
}

export type ClosingActions = {
  /** Whether the policy lets Jarvis do it now without a question. Otherwise the warning has the button. */
  mayClose(name: string): Promise<boolean>
  close(name: string): Promise<unknown>
  /** False if the policy does not let Jarvis shut it down without a question, or if that has failed. */
  shutDown(name: string): Promise<boolean>
  tell(message: AlertMessage, name: string): void
}

export type Closing = {
  /** Call it every minute. */
  check(actions: ClosingActions): Promise<void>
}

/** A start or a stop offers another way to close, so the tries begin anew. */
export const createClosing = (options: ClosingOptions): Closing => {
  const { clock, log, list, canClose, isRunning, isInUse, measure, jobsOf } = options
  /** `lastJob` is the id of the newest job before the call. */
  const calls = new Map<string, { at: number; lastJob: number | undefined }>()

  const isTooSoon = (key: string, jobs: readonly Job[]): boolean => {
    const call = calls.get(key)
    if (!call || clock.monotonic() - call.at >= CALL_EVERY_MS) return false
    const hasSucceeded = jobs[0]?.state === 'done' && jobs[0].id !== call.lastJob
    return !hasSucceeded || isWithin(jobs[QUICK_JOBS - 1]?.endedAt ?? 0, hours(1), clock.now())
  }

  const listPresentTries = (environment: Environment): Job[] => {
    const tries = listFailedTries(environment, jobsOf(environment))
    const other = tries.findIndex(
      ({ input }) => (input as ClosingInput).wasRunning !== isRunning(environment),
    )
    return other < 0 ? tries : tries.slice(0, other)
  }

  const isPausing = (tries: readonly Job[]): boolean => {
    const pauseMs = Math.min(FIRST_PAUSE_MS * 2 ** (tries.length - 1), LONGEST_PAUSE_MS)
    return tries[0] !== undefined && isWithin(tries[0].endedAt!, pauseMs, clock.now())
  }

  const follow = async (environment: Environment, actions: ClosingActions): Promise<void> => {
    const { name, usedAt = 0, whyPortsUnread } = environment
    const tries = listPresentTries(environment)
    if (!isPausing(tries)) return void (await actions.close(name))
    if (!isRunning(environment) || tries.length < TRIES_BEFORE_STOP) return
    // Ports whose rules cannot be read may well be closed.
    if (whyPortsUnread !== undefined) return
    const isVisited = isWithin(usedAt, VISIT_LASTS_MS, clock.now())
    if (tries.length < TRIES_WHILE_IN_USE && (isVisited || (await isInUse(environment)))) return
    if (await actions.shutDown(name)) actions.tell(describeShutdown(environment, tries[0]!), name)
  }

  const measureAll = (): Promise<unknown> => {
    const running = list().filter((one) => mayHaveRules(one) && isRunning(one))
    const logFailure = (name: string, thrown: unknown): void =>
      log.debug('environments: cannot read ports', { name, reason: errorText(toAppError(thrown)) })
    return Promise.all(
      running.map((one) => measure(one).catch((thrown) => logFailure(one.name, thrown))),
    )
  }

  return {
    async check(actions) {
      await measureAll()
      for (const environment of list()) {
        const { id, name, settings } = environment
        const key = `${id} ${isRunning(environment)}`
        if (listOpenPorts(settings).length === 0 || isTooSoon(key, jobsOf(environment))) continue
        const call = { at: clock.monotonic(), lastJob: jobsOf(environment)[0]?.id }
        try {
          if (!canClose(environment) || !(await actions.mayClose(name))) continue
          calls.delete(`${id} ${!isRunning(environment)}`)
          calls.set(key, call)
          await follow(environment, actions)
        } catch (thrown) {
          calls.set(key, call)
          const reason = errorText(toAppError(thrown))
          log.warn('environments: cannot close ports', { name, reason })
        }
      }
    },
  }
}

const describeShutdown = ({ name, settings }: Environment, { text }: Job): AlertMessage => ({
  topic: 'approval',
  severity: 'warn',
  subject: `Jarvis has shut down ${name}`,
  text: [
    `It could be reached around its login, and Jarvis could not close ${describePorts(listOpenPorts(settings))}.`,
    text && withStop(text),
    'Its files stay, and Jarvis keeps trying. To run it with open ports, give its services "expose: none" in its file, and press Apply.',
  ]
    .filter(Boolean)
    .join(' '),
})

/** Takes the closing jobs, the newest first. Something in a container may delete the rules again and again, which is told only once. */
export const isRepeatedClosing = ([newest, ...earlier]: readonly Job[]): boolean => {
  const identify = ({ input }: Job): string => {
    const { id, settings } = input as ApplyInput
    return JSON.stringify([id, settings.closed_ports])
  }
  return earlier.some(
    (job) =>
      job.state === 'done' &&
      identify(job) === identify(newest!) &&
      isWithin(job.endedAt!, hours(24), newest!.endedAt!),
  )
}

/** The message after a closing job that has succeeded. */
export const describeClosing = ({ before, settings }: ApplyInput): AlertMessage => {
  const { name, closed_ports: now = {} } = settings
  const closed = Object.keys(now).filter((port) => now[port] !== before.closed_ports?.[port])
  const [login, lan] = [
    closed.filter((port) => now[port] === 'login'),
    closed.filter((port) => now[port] === 'lan'),
  ]
  const isOne = closed.length === 1
  const sentences = [
    login.length > 0 &&
      `Anyone on its network could use ${describePorts(login)} without logging in. Now the only way in is through Jarvis.`,
    lan.length > 0 && `Only your local network can still reach ${describePorts(lan)}.`,
    `To open ${isOne ? 'it' : 'one'} again, give its service ${login.length > 0 ? '"expose: lan" or ' : ''}"expose: none" in the file of ${name}, and press Apply.`,
  ]
  return {
    // Every new channel gets this topic, unlike warnings.
    topic: 'approval',
    severity: 'warn',
    subject: `Jarvis has closed ${describePorts(closed)} of ${name}`,
    text: sentences.filter(Boolean).join(' '),
  }
}
