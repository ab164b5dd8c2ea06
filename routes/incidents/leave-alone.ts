/** "Leave it alone" sets a mute on an incident, an application, a guest, a node, a storage or a check. */
import * as z from 'zod'
import { hours } from '../../lib/base/clock.ts'
import { AppError } from '../../lib/base/errors.ts'
import { keyOf, parseKey } from '../../lib/base/keys.ts'
import { guestRef } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import { isoOr } from '../../views/components/panel-frame.ts'
import type { AppContext } from '../context.ts'
import { maybe, maybeWhole, maybeWholeIn, next, text, whole } from '../http/fields.ts'
import { guestIn, nodeIn, storageIn } from '../http/find-or-404.ts'
import { backTo } from '../http/request.ts'
import { route } from '../http/route.ts'
import { find } from './incidents.ts'
import { findScope, type MuteScope } from './left-alone.ts'
import { recordLeaveAlone, storedKey } from './mute.ts'
import { parseWindow } from './objects.ts'

const EXAMPLES = 'incident/12, application/ID, guest/303, node/pve, storage/pve/local or check/NAME'

/** A mute of something that does not exist would protect nothing, so it is refused. */
const parseScope = (app: AppContext, object: string): MuteScope => {
  const { kind, ref } = parseKey(object)
  const snapshot = app.cluster.snapshot()
  if (kind === 'incident') return findScope(app, find(app, ref))
  if (kind === 'guest') return { object: keyOf(kind, guestRef(guestIn(snapshot, ref))) }
  if (kind === 'node') return { object: keyOf(kind, nodeIn(snapshot, ref).name) }
  if (kind === 'storage') return { object: keyOf(kind, storageIn(snapshot, ref).id) }
  if (kind === 'check') return { object: storedKey(app, object) }
  if (kind !== 'application') throw new AppError('invalid', `Give an object such as ${EXAMPLES}.`)
  if (app.applications.list().some(({ id }) => id === ref)) return { object }
  throw new AppError('not-found', 'There is no such application.')
}

const common = {
  method: 'post',
  scope: 'operate',
  person: 'Only a person decides what Jarvis leaves alone.',
} as const

const body = () =>
  z.strictObject({
    object: text(200).meta({ description: `A key such as ${EXAMPLES}.` }),
    hours: maybeWholeIn('hours', 1, 24 * 31),
    endless: z.union([z.boolean(), z.stringbool()], { error: 'expected true or false' }).optional(),
    from: maybe(10).meta({ description: 'With `until`, the regular times, such as 22:00.' }),
    until: maybe(10),
    weekday: maybeWhole(0, 6).meta({ description: '0 is Sunday. By default, every day.' }),
    next: next(),
  })

export const setLeaveAlone = route(
  {
    ...common,
    path: paths.leaveAlone(),
    summary:
      'Stops repairs and alerts for an object: for some hours, until it is ended, or at regular times.',
    body,
    response: () =>
      z.strictObject({ id: z.int(), object: z.string(), until: z.string().nullable() }),
    outcomes: { 404: 'There is no such object.' },
  },
  ({ c, caller, body, done }, app) => {
    const { from = '', until = '', weekday } = body
    const isRegular = from !== '' || until !== ''
    if ([body.hours, body.endless, isRegular].filter(Boolean).length !== 1)
      throw new AppError(
        'invalid',
        'Choose one duration, or give two times such as 22:00 and 23:30.',
      )
    const scope = parseScope(app, body.object)
    const { mutes } = app.incidents
    const replaced = mutes
      .list()
      .filter(({ object, kind }) => object === scope.object && kind === scope.kind)
      .filter(({ repeats }) => (repeats !== undefined) === isRegular)
    const mute = mutes.add({
      ...scope,
      until: body.hours && app.clock.now() + hours(body.hours),
      repeats: isRegular ? { ...parseWindow(from, until), weekday } : undefined,
      reason: 'left alone',
      madeBy: caller.name,
    })
    for (const { id } of replaced) mutes.remove(id)
    recordLeaveAlone(app, c.get('caller')!, mute.object, { before: replaced[0], after: mute })
    return done(backTo(c, body.next), {
      json: () => ({ id: mute.id, object: mute.object, until: isoOr(mute.until) }),
    })
  },
)

export const endLeaveAlone = route(
  {
    ...common,
    path: paths.endLeaveAlone(),
    summary: 'Lets Jarvis repair and report an object again.',
    body: () =>
      z.strictObject({ object: text(200), id: whole(1, Number.MAX_SAFE_INTEGER), next: next() }),
    response: () => z.strictObject({ ended: z.boolean() }),
  },
  ({ c, body, done }, app) => {
    const { mutes } = app.incidents
    // The database uses numbers again, and the page of the button may be old.
    const mute = mutes.list().find(({ id, object }) => id === body.id && object === body.object)
    if (mute) {
      mutes.remove(mute.id)
      recordLeaveAlone(app, c.get('caller')!, mute.object, { before: mute })
    }
    return done(backTo(c, body.next), { json: () => ({ ended: mute !== undefined }) })
  },
)
