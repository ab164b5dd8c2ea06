/** What a person says about all problems of one guest, node, storage or check: silence, and own limits. */

import * as z from 'zod'
import { hours } from '../../lib/base/clock.ts'
import { AppError } from '../../lib/base/errors.ts'
import { parseTimeOfDay } from '../../lib/base/input/values.ts'
import { keyOf, parseKey } from '../../lib/base/keys.ts'
import { paths } from '../../lib/base/urls.ts'
import { idOf } from '../../lib/cluster/checks/define.ts'
import { isAccepted } from '../../lib/incidents/acknowledged.ts'
import {
  thresholds as definitions,
  type ThresholdName,
} from '../../lib/incidents/problems/registry.ts'
import type { Thresholds } from '../../lib/incidents/thresholds.ts'
import { ALL, DEFAULTS, isThreshold } from '../../lib/incidents/thresholds.ts'
import { incidentsJson } from '../../views/incidents/incidents.ts'
import type { ObjectProblems } from '../../views/incidents/object-problems.ts'
import { objectPage } from '../../views/incidents/remedy.ts'
import type { AppContext } from '../context.ts'
import { maybe, maybeWhole, maybeWholeIn, text, wholeIn } from '../http/fields.ts'
import { callerIn, idFrom } from '../http/request.ts'
import type { Ctx } from '../http/respond.ts'
import { route } from '../http/route.ts'
import { awaitedApproval } from './awaited-approval.ts'
import { repairOffers } from './fixes.ts'
import { recoveryOf } from './guest-recovery.ts'
import { listOf, mayAct, nameOf } from './incidents.ts'
import { readLeaveAlone } from './left-alone.ts'
import { recordMute, setMute, storedKey } from './mute.ts'
import * as schemas from './schemas.ts'

/** For the page of the object. */
export const problemsOf = (c: Ctx, app: AppContext, object: string): ObjectProblems => ({
  object,
  guest: recoveryOf(app, object),
  open: app.incidents.active().filter((i) => i.object === object && !isAccepted(i)),
  approval: (incident) => awaitedApproval(callerIn(c), app, incident),
  repairOf: repairOffers(app),
  leaveAlone: readLeaveAlone(app, callerIn(c), { object }),
  notes: mayAct(c) ? app.incidents.keptNotes.on(object) : [],
  fields: fieldsOf(object),
  limits: app.incidents.thresholds.of(ALL),
  own: ownLimits(app.incidents, object),
  mayAct: mayAct(c),
})

/** Load comes first in the form. */
const fieldsOf = (object: string): ObjectProblems['fields'] =>
  [...new Set(['cpu', 'memory', ...names] as const)].flatMap((name) => {
    const { unit, labels } = definitions[name]
    const label = labels[parseKey(object).kind as keyof typeof labels]
    return label ? { name, unit, label } : []
  })

const maintenanceOf = ({ mutes }: AppContext['incidents'], object: string) =>
  mutes.list().find((hold) => hold.object === object && hold.repeats)

const ownLimits = ({ thresholds }: AppContext['incidents'], object: string): Partial<Thresholds> =>
  Object.fromEntries(
    thresholds
      .changes()
      .filter((change) => change.object === object)
      .map(({ name, value }) => [name, value]),
  )

const key = () =>
  text(200)
    .pipe(z.string().regex(/^(?:guest|node|storage)\/./, 'expected a key such as guest/303'))
    .meta({ description: 'guest/303, node/pve, storage/pve/local' })

const keyToHold = () =>
  text(200)
    .pipe(
      z
        .string()
        .regex(/^(?:guest|node|storage|check)\/./, 'expected a key such as guest/303 or check/nas'),
    )
    .meta({ description: 'guest/303, node/pve, storage/pve/local, check/NAME' })

const change = {
  method: 'post',
  scope: 'operate',
  person: 'Only a person decides what is said about an object.',
  response: schemas.incidents,
} as const

export const quiet = route(
  {
    ...change,
    path: paths.quiet(),
    summary: 'Says nothing about an object for some hours; 0 ends the silence.',
    body: () => z.strictObject({ object: keyToHold(), hours: wholeIn('hours', 0, 24 * 31) }),
  },
  ({ c, body, done }, app) => {
    const object = storedKey(app, body.object)
    setMute(
      app,
      { object },
      {
        ms: hours(body.hours),
        reason: 'asked on its page',
        by: c.get('caller')!,
      },
    )
    return done(...changed(c, app, object))
  },
)

export const maintenance = route(
  {
    ...change,
    path: paths.maintenance(),
    summary:
      'Sets the hours of each day, or of one weekday (0 = Sunday), in which an object is on hold.',
    body: () =>
      z.strictObject({
        object: keyToHold(),
        from: maybe(10),
        until: maybe(10),
        weekday: maybeWhole(0, 6),
      }),
  },
  ({ c, body, done }, app) => {
    const { from = '', until = '', weekday } = body
    const object = storedKey(app, body.object)
    const { mutes } = app.incidents
    const old = maintenanceOf(app.incidents, object)
    const repeats = from || until ? { ...parseWindow(from, until), weekday } : undefined
    const after =
      repeats && mutes.add({ object, repeats, reason: 'maintenance window', madeBy: nameOf(c) })
    if (old) mutes.remove(old.id)
    recordMute(app, c.get('caller')!, object, { before: old, after })
    return done(...changed(c, app, object))
  },
)

export const parseWindow = (...times: [string, string]) => {
  const [from, until] = times.map(parseTimeOfDay)
  if (from !== undefined && until !== undefined && from !== until) return { from, until }
  throw new AppError('invalid', 'Write two different times like 22:00, or leave both empty.')
}

const names = Object.keys(DEFAULTS).filter(isThreshold)
const limitFields = () =>
  Object.fromEntries(
    names.map((name) => [
      name,
      definitions[name].unit === 'days'
        ? maybeWholeIn('days', 1, 365)
        : maybeWholeIn('percent', 1, 100),
    ]),
  ) as Record<ThresholdName, ReturnType<typeof maybeWhole>>

export const limits = route(
  {
    ...change,
    path: paths.limits(),
    summary: 'Sets from which values on something is a problem of an object; empty = as for all.',
    body: () => z.strictObject({ object: key(), ...limitFields() }),
  },
  ({ c, body, done }, app) => {
    const { thresholds } = app.incidents
    const { object } = body
    for (const name of names) {
      const given = body[name]
      if (given === undefined) thresholds.reset(object, name)
      else {
        const value = definitions[name].unit === 'days' ? given : given / 100
        thresholds.set({ object, name, value, madeBy: nameOf(c) })
      }
    }
    app.incidents.check()
    return done(...changed(c, app, object))
  },
)

export const deleteNote = route(
  {
    ...change,
    path: paths.deleteKeptNote(':id'),
    summary: 'Deletes a note that was kept on an object.',
    params: { id: 'The number of the note.' },
    body: () => z.strictObject({ incident: maybeWhole(1, 2 ** 31) }),
    outcomes: { 404: 'There is no such note.' },
  },
  ({ c, params, body, done }, app) => {
    const { object } = app.incidents.keptNotes.remove(idFrom(params.id))
    const [page, formats] = changed(c, app, object)
    return done(body.incident ? paths.incident(body.incident) : page, formats)
  },
)

const pageOf = ({ checks }: AppContext, object: string): string => {
  const held = checks.list().find(({ check }) => idOf(keyOf('check', check.name)) === idOf(object))
  return held ? paths.check(held.check.name) : (objectPage(object) ?? paths.incidents())
}

/** Back to the page of the object. */
const changed = (c: Ctx, app: AppContext, object: string) =>
  [pageOf(app, object), { json: () => incidentsJson(listOf(c, app)) }] as const
