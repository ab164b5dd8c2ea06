/** The thresholds of problems: defaults, changed by people for all objects or for one. */
import type { Clock } from '../base/clock.ts'
import type { Db } from '../base/db/db.ts'
import { AppError } from '../base/errors.ts'
import { type ThresholdName, thresholds } from './problems/registry.ts'

export type Thresholds = Record<ThresholdName, number>

/** The thresholds of an object by its key, such as `storage/berlin:pve/local`. */
export type ThresholdsOf = (object: string) => Thresholds

export const DEFAULTS = Object.fromEntries(
  Object.entries(thresholds).map(([name, { usual }]) => [name, usual]),
) as Thresholds

/** Applies to every object without a value of its own. */
export const ALL = '*'

export const isThreshold = (name: string): name is ThresholdName => Object.hasOwn(DEFAULTS, name)

export type ThresholdChange = { object: string; name: ThresholdName; value: number; madeBy: string }

export type ThresholdSettings = {
  of: ThresholdsOf
  changes(): ThresholdChange[]
  /** Throws `invalid`. */
  set(change: ThresholdChange): void
  /** Back to the value for all objects, or to the default. */
  reset(object: string, name: ThresholdName): void
}

export const createThresholds = ({
  db,
  clock,
}: {
  db: Db
  clock: Pick<Clock, 'now'>
}): ThresholdSettings => {
  const read = () =>
    db.all<ThresholdChange>(
      'select object, name, value, made_by as madeBy from incident_thresholds order by object, name',
    )
  let changes = read()
  let byObject = mapOf(changes)

  const update = () => {
    changes = read()
    byObject = mapOf(changes)
  }
  return {
    of: (object) => byObject.get(object) ?? byObject.get(ALL) ?? DEFAULTS,
    changes: () => changes,
    set({ object, name, value, madeBy }) {
      demandUsable(name, value)
      db.run('insert or replace into incident_thresholds values (?, ?, ?, ?, ?)', [
        object,
        name,
        value,
        madeBy,
        clock.now(),
      ])
      update()
    },
    reset(object, name) {
      db.run('delete from incident_thresholds where object = ? and name = ?', [object, name])
      update()
    },
  }
}

/** One object per key, so that rules can ask for 800 guests without building anything. */
const mapOf = (changes: readonly ThresholdChange[]): Map<string, Thresholds> => {
  const all = { ...DEFAULTS }
  for (const { object, name, value } of changes) if (object === ALL) all[name] = value
  const found = new Map<string, Thresholds>([[ALL, all]])
  for (const { object, name, value } of changes)
    if (object !== ALL) found.set(object, { ...(found.get(object) ?? all), [name]: value })
  return found
}

const demandUsable = (name: ThresholdName, value: number) => {
  const isDays = thresholds[name].unit === 'days'
  const most = isDays ? 365 : 1
  if (value > 0 && value <= most) return
  throw new AppError(
    'invalid',
    isDays ? 'Choose between 1 and 365 days.' : 'Choose between 1 and 100 %.',
    { details: { field: name } },
  )
}
