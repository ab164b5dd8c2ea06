/**
 * The safety settings: level, read-only mode, night hours, limits, overrides and protected objects.
 * Only a logged-in person can change them.
 */

import type { Clock } from '../base/clock.ts'
import type { Db } from '../base/db/db.ts'
import type { ModelPermissions } from '../base/tools/model-permissions.ts'
import type { GuestException } from './exceptions.ts'
import type { AutomationLevel } from './levels.ts'
import { LIMITS, type SafetyLimits } from './limits.ts'
import type { RepairChoices } from './repair-choices.ts'
import type { Override } from './tiers.ts'

export type SafetySettings = {
  level: AutomationLevel
  /** Blocks all changes, also by people. */
  readOnly: boolean
  /** Hours in which level 4 asks first. */
  night?: readonly [from: number, until: number] | undefined
  limits: SafetyLimits
  overrides: readonly Override[]
  exceptions: readonly GuestException[]
  repairs: RepairChoices
  /** Jarvis reverts a proved cause that can be undone, if nobody answers its alert in time. */
  fixesWhenAway: boolean
  /** Protected by a person: `guest/303` → reason. */
  marked: Readonly<Record<string, string>>
  /** No longer protected by name or tag. */
  unmarked: readonly string[]
  /** The paid provider whose models may read the files of services unasked. */
  filesGoTo?: string | undefined
  /** The paid provider whose models may read logs. It is `none` once the owner has been asked, and has not agreed. */
  logsGoTo?: string | undefined
  /** The name of the local model, if an admin has chosen it to fix outages. */
  localFixer?: string | undefined
  modelPermissions: ModelPermissions
}

export type SafetySettingsStore = {
  get(): SafetySettings
  /** Stores the change at once. `by`: the account. */
  set(change: Partial<SafetySettings>, by: string): SafetySettings
}

/** Level 3 after the set-up. Demo mode starts at 4. */
export const DEFAULTS: SafetySettings = {
  level: 3,
  readOnly: false,
  limits: LIMITS,
  overrides: [],
  exceptions: [],
  repairs: {},
  fixesWhenAway: false,
  marked: {},
  unmarked: [],
  modelPermissions: {},
}

type Options = { db: Db; clock: Pick<Clock, 'now'>; defaults?: Partial<SafetySettings> | undefined }

export const createSettings = ({ db, clock, defaults }: Options): SafetySettingsStore => {
  const base = { ...DEFAULTS, ...defaults }
  const stored = () => {
    const rows = db.all<{ key: string; value: string }>('select key, value from safety_settings')
    return Object.fromEntries(rows.map(({ key, value }) => [key, JSON.parse(value) as unknown]))
  }
  let current = merge(base, stored())
  return {
    get: () => current,
    set(change, by) {
      db.tx(() => {
        for (const [key, value] of Object.entries(change))
          db.run(
            `insert into safety_settings (key, value, at, by) values (?, ?, ?, ?)
             on conflict (key) do update set value = excluded.value, at = excluded.at, by = excluded.by`,
            [key, JSON.stringify(value ?? null), clock.now(), by],
          )
      })
      current = merge(base, stored())
      return current
    },
  }
}

/** An invalid stored level becomes 1, the safest one. */
const merge = (base: SafetySettings, stored: Record<string, unknown>): SafetySettings => {
  const all = { ...base, ...stored } as SafetySettings
  return {
    ...all,
    level: [1, 2, 3, 4, 5].includes(all.level) ? all.level : 1,
    night: all.night ?? undefined,
    limits: { ...base.limits, ...all.limits },
  }
}
