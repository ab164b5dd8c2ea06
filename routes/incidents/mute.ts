/** Sets and ends the mute of an object, for its page and for the chat. */
import { isKeyOf, keyOf, parseKey } from '../../lib/base/keys.ts'
import type { Mute } from '../../lib/incidents/mutes.ts'
import { describeSpan } from '../../views/incidents/leave-alone.ts'
import { maintenanceOf } from '../checks/maintenance.ts'
import type { AppContext } from '../context.ts'
import { recordSafetyChange } from '../safety/record-change.ts'
import type { MuteScope } from './left-alone.ts'

type App = Pick<
  AppContext,
  'incidents' | 'checks' | 'clock' | 'config' | 'auditLog' | 'bus' | 'applications'
>
type Person = { name: string; from: string }

/** Names of checks ignore case, so their mutes are stored under one spelling. */
export const storedKey = (
  app: Pick<App, 'incidents' | 'checks' | 'clock'>,
  object: string,
): string => (isKeyOf('check', object) ? maintenanceOf(app, parseKey(object).ref).object : object)

/** Replaces earlier mutes of that scope, and returns whether there were any. With `ms` 0 it ends them, and the narrower ones too. */
export const setMute = (
  app: App,
  { object: key, ...scope }: MuteScope,
  { ms, reason, by }: { ms: number; reason: string; by: Person },
): boolean => {
  const { mutes } = app.incidents
  const object = storedKey(app, key)
  const old = mutes
    .list()
    .filter((mute) => mute.object === object && !mute.repeats)
    .filter(({ kind }) => kind === scope.kind || (ms === 0 && !scope.kind))
  const until = app.clock.now() + ms
  const after = ms > 0 ? mutes.add({ ...scope, object, until, reason, madeBy: by.name }) : undefined
  for (const { id } of old) mutes.remove(id)
  recordMute(app, by, object, { before: old[0], after })
  return old.length > 0
}

type MuteChange = { before?: Mute | undefined; after?: Mute | undefined }

/** Writes the start or the end of a mute into the audit log and into Activity. */
export const recordMute = (
  app: App,
  by: Person,
  object: string,
  { before, after }: MuteChange,
): void => {
  const moment = { now: app.clock.now(), timeZone: app.config.timeZone }
  const describe = (mute?: Mute): string => (mute ? describeSpan(mute, moment) : 'none')
  const key = `leave ${object} alone`
  const name = app.applications.list().find(({ id }) => keyOf('application', id) === object)?.name
  recordSafetyChange(app, by, {
    key,
    before: describe(before),
    after: describe(after),
    target: object,
    leftAlone: { object, name, span: after && describe(after) },
  })
}

/** Records "Leave it alone" or its end, and shows the result at once. */
export const recordLeaveAlone = (
  app: AppContext,
  by: Person,
  object: string,
  change: MuteChange,
): void => {
  recordMute(app, by, object, change)
  app.incidents.check()
}
