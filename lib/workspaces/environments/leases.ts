/**
 * Ends leases, and stops environments that nobody uses. It only decides; the tool `environment_expire`
 * acts, after the checks that every action has.
 */

import { type Clock, days, minutes } from '../../base/clock.ts'
import { errorText, toAppError } from '../../base/errors.ts'
import { duration } from '../../base/format.ts'
import { parseDuration } from '../../base/input/values.ts'
import type { Log } from '../../base/log.ts'
import { paths } from '../../base/urls.ts'
import type { AlertMessage } from '../../incidents/alerts/types.ts'
import type { EnvironmentUse } from './build/find-use.ts'
import type { Environment, EnvironmentStore } from './build/store.ts'

export type LeasesOptions = {
  store: EnvironmentStore
  clock: Clock
  log: Log
  /** Undefined: unknown, because its node does not answer. */
  isRunning(environment: Environment): boolean | undefined
  /** A build, a start or a deletion is under way. */
  isBusy(environment: Environment): boolean
  findUse(environment: Environment): Promise<EnvironmentUse>
  /** Somebody has put another guest in its place. */
  wasReplaced(environment: Environment): Promise<boolean>
}

export type LeaseActions = {
  /** Stops or deletes it. Resolves with why not; undefined if it is done. */
  expire(name: string): Promise<string | undefined>
  start(name: string): Promise<string | undefined>
  tell(message: AlertMessage): unknown
  /** The full address of a page; undefined if Jarvis does not know its own. */
  link(path: string): string | undefined
}

export type Leases = {
  /** Call it every minute. */
  check(actions: LeaseActions): Promise<void>
  /** Why the end of the lease, or the idle stop, is not due. Undefined: it may end now. */
  whyNotEnded(environment: Environment): Promise<string | undefined>
}

/** People hear of the end this long before, or after half of a shorter lease. */
const WARN_MS = days(1)
/** Looking for use costs the container some processes. */
const LOOK_EVERY_MS = minutes(5)

/** Why an environment goes on. `isLasting`: waiting does not change it. */
type Hold = { reason: string; isLasting?: boolean }

export const createLeases = (options: LeasesOptions): Leases => {
  const { store, clock, log, isRunning, isBusy, findUse, wasReplaced } = options
  /** When each was last looked at, by id. */
  const looked = new Map<string, number>()

  const findHold = async (environment: Environment): Promise<Hold | undefined> => {
    const { endsAt, deletesAtEnd } = environment
    if (endsAt !== undefined && endsAt <= clock.now())
      return deletesAtEnd ? holdOnDeletion(environment) : undefined
    const reason = await idleReason(environment)
    return reason === undefined ? undefined : { reason }
  }

  const holdOnDeletion = async (environment: Environment): Promise<Hold | undefined> => {
    const { name, warnedAt, readyAt } = environment
    const lasting = (reason: string) => ({ reason, isLasting: true })
    if (warnedAt === undefined) return { reason: `Nobody was warned of the end of ${name}.` }
    if (readyAt === undefined) return lasting(`The build of ${name} is not complete.`)
    if (await wasReplaced(environment))
      return lasting(
        `The container of ${name} was created or restored anew, which its approval does not cover.`,
      )
    if (isRunning(environment) !== true)
      return { reason: `${name} must run, so that unpushed work in it is found.` }
    const { now, unsaved } = await findUse(environment)
    if (now.length > 0) return { reason: `${name} is in use: ${now.join(', ')}.` }
    return unsaved.length > 0
      ? lasting(`${name} has unpushed work in ${unsaved.join(', ')}.`)
      : undefined
  }

  const idleReason = async (environment: Environment): Promise<string | undefined> => {
    const { name, settings, usedAt = 0, readyAt = 0 } = environment
    const limit = settings.idle_stop && parseDuration(settings.idle_stop)
    if (!limit) return `The lease of ${name} has not ended.`
    if (isRunning(environment) !== true) return `${name} does not run.`
    const use = await findUse(environment)
    const now = clock.now()
    if (use.now.length > 0) store.change(environment.id, { usedAt: now })
    const idle = use.now.length > 0 ? 0 : now - Math.max(usedAt, readyAt)
    return idle >= limit ? undefined : `${name} was used ${duration(idle / 1000)} ago.`
  }

  const warn = (environment: Environment, { tell, link }: LeaseActions) => {
    const { id, name, endsAt: planned = 0, createdAt, deletesAtEnd } = environment
    const now = clock.now()
    const leadMs = Math.min(WARN_MS, (planned - createdAt) / 2)
    if (now < planned - leadMs) return
    // If the server was off when the warning was due, people still get their time before a deletion.
    const isLate = now > planned - leadMs + LOOK_EVERY_MS
    const endsAt = deletesAtEnd && isLate ? Math.round(now + leadMs) : planned
    const what = deletesAtEnd ? 'deleted' : 'stopped'
    tell({
      // Every new channel gets this topic, unlike warnings.
      topic: 'approval',
      severity: 'warn',
      subject: `The environment ${name} is ${what} in ${duration(Math.max(0, endsAt - now) / 1000)}`,
      text: `To keep it, choose "Extend by 1 day" on its page, or tell Jarvis: keep ${name} one more day`,
      url: link(paths.environment(name)),
    })
    store.change(id, { warnedAt: now, endsAt })
  }

  /** The lease then ends with a stop. */
  const dropDeletion = (
    { id, name }: Environment,
    reason: string,
    { tell, link }: LeaseActions,
  ) => {
    store.change(id, { deletesAtEnd: false })
    tell({
      topic: 'approval',
      severity: 'warn',
      subject: `The environment ${name} is stopped instead of deleted`,
      text: `${reason} Delete it yourself when you no longer need it.`,
      url: link(paths.environment(name)),
    })
  }

  const checkOne = async (environment: Environment, actions: LeaseActions) => {
    const { id, name, endsAt, warnedAt, deletesAtEnd, settings } = environment
    const now = clock.now()
    const hasEnded = endsAt !== undefined && endsAt <= now
    if (endsAt !== undefined && warnedAt === undefined) {
      warn(environment, actions)
      if (hasEnded) return
    }
    const runs = isRunning(environment)
    if (runs === undefined || !(hasEnded || (runs && settings.idle_stop))) return
    if (hasEnded && !deletesAtEnd && !runs) return
    if (now - (looked.get(id) ?? 0) < LOOK_EVERY_MS) return
    looked.set(id, now)
    const hold = await findHold(environment)
    if (hold?.isLasting) return dropDeletion(environment, hold.reason, actions)
    const reason = runs ? (hold?.reason ?? (await actions.expire(name))) : await actions.start(name)
    if (reason && hasEnded) log.info('environments: a lease goes on', { name, reason })
  }

  return {
    whyNotEnded: async (environment) => (await findHold(environment))?.reason,
    async check(actions) {
      for (const { id } of store.list()) {
        // Read again: somebody may have extended it while the one before was checked.
        const environment = store.find(id)
        if (!environment || isBusy(environment)) continue
        try {
          await checkOne(environment, actions)
        } catch (thrown) {
          const reason = errorText(toAppError(thrown))
          log.warn('environments: cannot check a lease', { name: environment.name, reason })
        }
      }
    },
  }
}
