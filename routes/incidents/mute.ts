/** Sets and ends the mute of an object, for its page and for the chat. */
import { isKeyOf, parseKey } from '../../lib/base/keys.ts'
import type { Mute } from '../../lib/incidents/mutes.ts'
import { describeSpan } from '../../views/incidents/leave-alone.ts'
import { maintenanceOf } from '../checks/maintenance.ts'
import type { AppContext } from '../context.ts'
import { recordSafetyChange } from '../safety/record-change.ts'

type App = Pick<AppContext, 'incidents' | 'checks' | 'clock'>

/** Names of checks ignore case, so their mutes are stored under one spelling. */
export const storedKey = (app: App, object: string): string =>
  isKeyOf('check', object) ? maintenanceOf(app, parseKey(object).ref).object : object

/** Replaces earlier mutes, and returns whether there were any. With `ms` 0 it only ends them. */
export const setMute = (
  app: App,
  key: string,
  { ms, ...by }: { ms: number; reason: string; madeBy: string },
): boolean => {
  const { mutes } = app.incidents
  const object = storedKey(app, key)
  const old = mutes.list().filter((mute) => mute.object === object && !mute.repeats)
  if (ms > 0) mutes.add({ object, until: app.clock.now() + ms, ...by })
  for (const { id } of old) mutes.remove(id)
  return old.length > 0
}

/** Writes the audit log after "Leave it alone" or its end, and shows the result at once. */
export const recordLeaveAlone = (
  app: AppContext,
  by: { name: string; from: string },
  object: string,
  { before, after }: { before?: Mute | undefined; after?: Mute },
): void => {
  const moment = { now: app.clock.now(), timeZone: app.config.timeZone }
  const describe = (mute?: Mute): string => (mute ? describeSpan(mute, moment) : 'none')
  const key = `leave ${object} alone`
  recordSafetyChange(app, by, {
    key,
    before: describe(before),
    after: describe(after),
    target: object,
  })
  app.incidents.check()
  app.live.tell('incidents')
}
