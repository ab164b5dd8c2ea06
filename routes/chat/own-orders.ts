/** The orders that are no tools: mutes, and pauses of checks. Their rules are those of their routes. */

import type { OrderCall } from '../../lib/assistant/chat/intents/order-calls.ts'
import { joinNames, plainText } from '../../lib/assistant/chat/lookups/saying.ts'
import { hours } from '../../lib/base/clock.ts'
import { dateTime } from '../../lib/base/format.ts'
import { isKeyOf, keyOf } from '../../lib/base/keys.ts'
import type { Requester } from '../../lib/base/requester.ts'
import { covers, type Scope } from '../../lib/safety/accounts/auth.ts'
import { auditDetailsOf } from '../checks/audit-details.ts'
import type { RouteServices } from '../context.ts'
import { findScope, type MuteScope, readLeaveAlone } from '../incidents/left-alone.ts'
import { setMute, storedKey } from '../incidents/mute.ts'
import { nameObject } from './lookups/by-key.ts'

type App = Pick<
  RouteServices,
  | 'incidents'
  | 'checks'
  | 'clock'
  | 'config'
  | 'auditLog'
  | 'cluster'
  | 'bus'
  | 'applications'
  | 'presence'
>
type Perform = (by: Requester) => string

const USUAL_MUTE_MS = hours(1)

const only =
  (scope: Scope, perform: Perform): Perform =>
  (by) =>
    by.kind === 'person' && by.session && covers(by.scope, scope)
      ? perform(by)
      : `Nothing was changed. Only ${scope === 'admin' ? 'an admin' : 'a person who may operate'} can give this order, typed on the page of Jarvis.`

/** The mute of its guest or node still silences an application whose own has ended. */
const listHolds = (app: App, objects: readonly string[], by: Requester): string[] =>
  app.applications
    .list()
    .filter(({ id }) => objects.includes(keyOf('application', id)))
    .flatMap((application) => readLeaveAlone(app, by, { application }).inForce)
    .map(({ text }) => plainText(text))

const mute = (app: App, { tool, args, timing }: OrderCall, by: Requester): string => {
  const objects = args.objects as string[]
  const incident = typeof args.incident === 'number' ? app.incidents.find(args.incident) : undefined
  const scopes = incident ? [findScope(app, incident)] : objects.map((object) => ({ object }))
  const names = incident
    ? `incident ${incident.id}`
    : joinNames(objects.map((key) => nameObject(app, key)))
  const ms = tool === 'unmute' ? 0 : timing?.kind === 'for' ? timing.ms : USUAL_MUTE_MS
  const lastsLonger = ({ object, kind }: MuteScope): boolean =>
    app.incidents.mutes
      .list()
      .some(
        (one) =>
          one.object === storedKey(app, object) &&
          (!one.kind || one.kind === kind) &&
          !one.repeats &&
          (one.until ?? Infinity) > app.clock.now() + ms,
      )
  // The usual time is no choice of the owner, so it must not cut one short.
  if (tool === 'mute' && timing?.kind !== 'for' && scopes.every(lastsLonger))
    return `Nothing was changed: a longer mute of ${names} is in force.`
  const ended = scopes.map((scope) => setMute(app, scope, { ms, reason: 'asked in the chat', by }))
  const reach =
    !incident && objects.some((key) => isKeyOf('guest', key)) ? ' with all its applications' : ''
  if (ms > 0)
    return `I have muted ${names}${reach} until ${dateTime(app.clock.now() + ms, app.config.timeZone).slice(0, 16)}.`
  const freed = objects.filter((_, at) => ended[at]).map((key) => nameObject(app, key))
  const holds = listHolds(app, objects, by)
  const answer = ended.includes(true)
    ? `I have ended the mute of ${joinNames(freed)}.`
    : `Nothing was changed${holds.length > 0 ? '' : `: there is no mute of ${names}`}.`
  return [answer, ...holds].join(' ')
}

const pause = (
  { checks, auditLog }: App,
  { tool, args }: OrderCall,
  { name: who, kind, from }: Requester,
): string => {
  const names = args.checks as string[]
  for (const name of names) {
    checks.setPaused(name, tool === 'pause')
    const details = auditDetailsOf(checks.find(name).check)
    auditLog.write({
      who,
      kind,
      from,
      what: `check.${tool}`,
      args: details,
      verdict: 'run',
      outcome: 'done',
    })
    void checks.runNow(name)
  }
  return `I have ${tool}d the ${names.length > 1 ? 'checks' : 'check'} ${joinNames(names.map(plainText))}.`
}

/** Undefined for the call of a tool. */
export const ownOrderOf = (app: App, call: OrderCall): Perform | undefined => {
  if (call.tool === 'mute' || call.tool === 'unmute')
    return only('operate', (by) => mute(app, call, by))
  if (call.tool === 'pause' || call.tool === 'resume')
    return only('admin', (by) => pause(app, call, by))
  return undefined
}
