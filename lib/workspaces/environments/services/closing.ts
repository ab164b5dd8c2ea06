/**
 * Closes, without being asked, the ports that let people around the login of a built environment. It only decides;
 * the tool `environment_close_ports` acts, after the checks that every action has.
 */

import { type Clock, isWithin, minutes } from '../../../base/clock.ts'
import { errorText, toAppError } from '../../../base/errors.ts'
import type { Job } from '../../../base/job.ts'
import type { Log } from '../../../base/log.ts'
import type { AlertMessage } from '../../../incidents/alerts/types.ts'
import type { ApplyInput } from '../build/apply-steps.ts'
import type { Environment } from '../build/store.ts'
import { describePorts, listOpenPorts } from './closed-ports.ts'

export const CLOSING_JOB = 'environment-close-ports'
export const MAX_TRIES = 3
/** A package mirror that was down, or another package manager, gets this long. */
const PAUSE_MS = minutes(10)
/** Each refusal is written to the audit log, so a call is not repeated every minute. */
const CALL_EVERY_MS = minutes(5)

/** Takes the closing jobs of its name, the newest first. They are stored, so a restart grants no new tries. */
export const listFailedTries = ({ id }: Environment, jobs: readonly Job[]): Job[] => {
  const own = jobs.filter(({ input, endedAt }) => (input as ApplyInput).id === id && endedAt)
  const success = own.findIndex(({ state }) => state === 'done')
  return success < 0 ? own : own.slice(0, success)
}

export type ClosingOptions = {
  clock: Clock
  log: Log
  list(): Environment[]
  /** It runs, no job works on it, and its file leaves a port to close. */
  canClose(environment: Environment): boolean
  jobsOf(environment: Environment): readonly Job[]
}

export type ClosingActions = {
  /** Whether the policy lets Jarvis do it now without a question. Otherwise the warning has the button. */
  mayClose(name: string): Promise<boolean>
  close(name: string): Promise<unknown>
}

export type Closing = {
  /** Call it every minute. */
  check(actions: ClosingActions): Promise<void>
}

export const createClosing = ({ clock, log, list, canClose, jobsOf }: ClosingOptions): Closing => {
  const calledAt = new Map<string, number>()

  const isDue = (environment: Environment): boolean => {
    if (listOpenPorts(environment.settings).length === 0) return false
    const tries = listFailedTries(environment, jobsOf(environment))
    if (tries.length >= MAX_TRIES) return false
    if (tries[0] && isWithin(tries[0].endedAt!, PAUSE_MS, clock.now())) return false
    const since = clock.monotonic() - (calledAt.get(environment.id) ?? -Infinity)
    return since >= CALL_EVERY_MS && canClose(environment)
  }

  return {
    async check({ mayClose, close }) {
      for (const environment of list()) {
        const { id, name } = environment
        try {
          if (!isDue(environment) || !(await mayClose(name))) continue
          calledAt.set(id, clock.monotonic())
          await close(name)
        } catch (thrown) {
          calledAt.set(id, clock.monotonic())
          const reason = errorText(toAppError(thrown))
          log.warn('environments: cannot close ports', { name, reason })
        }
      }
    },
  }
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
