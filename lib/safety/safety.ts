/** Combines policy, limits, taint tracking and approvals for the tool executor. */
import { type Clock, hours } from '../base/clock.ts'
import type { Db } from '../base/db/db.ts'
import type { SiteId } from '../base/sites.ts'
import { type Approvals, createApprovals } from './approvals.ts'
import { type CommandPolicy, createCommandPolicy } from './commands/command-policy.ts'
import {
  buildProtection,
  type ClusterObjects,
  type Protection,
  type ProtectionSettings,
} from './dependencies.ts'
import type { AutomationLevel } from './levels.ts'
import { createLimits, type LimitStore } from './limits.ts'
import { createPolicy, type Policy, type PolicyContext } from './policy.ts'
import { createSettings, type SafetySettings, type SafetySettingsStore } from './settings.ts'
import { marksOfSite, overridesOfSite, protectionAcross } from './sites.ts'
import { createTaintStore, type TaintStore } from './taint.ts'

export type Safety = {
  judge: Policy
  shell: CommandPolicy
  settings: SafetySettingsStore
  limits: LimitStore
  taint: TaintStore
  approvals: Approvals
  /** The dependency graphs of all known sites as one, with refs. Undefined while none is known. */
  protection(): Protection | undefined
  /** The graph of one site, in its own names. Undefined while that site is unknown. */
  protectionIn(site: SiteId): Protection | undefined
  /** The current level: 1 while the circuit breaker is open. */
  level(): AutomationLevel
  /** The local hour of a time in ms, 0 to 23. */
  hourOf(at: number): number
  /** The part of the policy context that comes from settings, time and the site, in its own names. */
  policyContext(
    site?: SiteId,
  ): Pick<
    PolicyContext,
    'level' | 'protection' | 'readOnly' | 'hour' | 'night' | 'overrides' | 'exceptions'
  >
  sweep(): void
}

type Options = {
  db: Db
  clock: Pick<Clock, 'now'>
  canonical(value: unknown): string
  /** Undefined while the cluster snapshot is missing or stale. */
  clusterObjects(site: SiteId): ClusterObjects | undefined
  /** Default: only the one without an id. */
  sites?: readonly SiteId[] | undefined
  /** From the configuration: where Jarvis runs, and which guest has which role. */
  protectionSettings?: ((site: SiteId) => ProtectionSettings) | undefined
  /** The local hour of a time. Default: UTC. */
  hour?: ((at: number) => number) | undefined
  defaults?: Partial<SafetySettings> | undefined
  onTrip?: ((reason: string) => void) | undefined
  shell?: CommandPolicy | undefined
}

export const createSafety = (options: Options): Safety => {
  const { db, clock, canonical, clusterObjects, shell = createCommandPolicy() } = options
  const hour = options.hour ?? ((at) => Math.floor((at % hours(24)) / hours(1)))
  const settings = createSettings(options)
  const limits = createLimits({
    db,
    clock,
    limits: () => settings.get().limits,
    onTrip: options.onTrip,
  })
  const approvals = createApprovals({ db, clock, canonical })
  const taint = createTaintStore({ db, clock })
  const protectionIn = (site: SiteId) => {
    const { marked, unmarked } = settings.get()
    const protectionSettings = options.protectionSettings?.(site) ?? {}
    const marks = {
      ...protectionSettings,
      marked: { ...protectionSettings.marked, ...marked },
      unmarked: [...(protectionSettings.unmarked ?? []), ...unmarked],
    }
    return buildProtection(clusterObjects(site), marksOfSite(marks, site))
  }
  const level = (): AutomationLevel => (limits.breaker() ? 1 : settings.get().level)
  return {
    judge: createPolicy({ shell }),
    shell,
    settings,
    limits,
    taint,
    approvals,
    protection: () => protectionAcross(options.sites ?? [undefined], protectionIn),
    protectionIn,
    level,
    hourOf: hour,
    policyContext(site) {
      const { readOnly, night, overrides, exceptions } = settings.get()
      return {
        level: level(),
        protection: protectionIn(site),
        readOnly,
        hour: hour(clock.now()),
        night,
        overrides: overridesOfSite(overrides, site),
        exceptions: exceptions.filter((exception) => exception.site === site),
      }
    },
    sweep() {
      limits.sweep()
      taint.sweep()
      approvals.sweep()
    },
  }
}
