/** Reads what "Leave it alone" would cover on a page, and what is in force there. */

import { isKeyOf, keyOf, parseKey } from '../../lib/base/keys.ts'
import type { Requester } from '../../lib/base/requester.ts'
import { nameSubject } from '../../lib/base/sentences/problem.ts'
import { keyIn, splitKey } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { JudgedApplication } from '../../lib/cluster/applications/types.ts'
import { machineOf } from '../../lib/cluster/checks/define.ts'
import { guestByRef } from '../../lib/cluster/sites/rows.ts'
import { isMachineKey } from '../../lib/cluster/state/machines.ts'
import { isOfOneCheck, type Mute } from '../../lib/incidents/mutes.ts'
import { kindInfo } from '../../lib/incidents/problems/registry.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import { covers } from '../../lib/safety/accounts/auth.ts'
import { shown } from '../../views/components/safe-text.ts'
import { describeMute, type InForce, type LeaveAlone } from '../../views/incidents/leave-alone.ts'
import { workText } from '../../views/incidents/work.ts'
import type { RouteServices } from '../context.ts'
import { readWork } from './announce-work.ts'

type App = Pick<
  RouteServices,
  'applications' | 'checks' | 'clock' | 'cluster' | 'config' | 'incidents' | 'presence'
>

/** `object` is the key of a guest, node, storage or check. */
export type MuteSubject =
  | { incident: Incident }
  | { application: JudgedApplication }
  | { object: string }

/** What a new mute covers. */
export type MuteScope = Pick<Mute, 'object' | 'kind' | 'incident'>

const listApplications = (app: Pick<App, 'incidents'>, incident: Incident) =>
  app.incidents.applicationsOf({ ...incident, id: incident.problem })

/** An incident covers as little as keeps it quiet: a failing disk must not silence the guests of its node. */
export const findScope = (app: Pick<App, 'incidents'>, incident: Incident): MuteScope => {
  const { id, kind, object, severity } = incident
  const [application, other] = listApplications(app, incident)
  if (application && !other) return { object: keyOf('application', application.id), incident: id }
  const isDown = kind === 'node.lost' || (isKeyOf('guest', object) && severity === 'crit')
  return { object, kind: isDown ? undefined : kind, incident: id }
}

const nameObject = (app: App, object: string): string => {
  const { kind, ref } = parseKey(object)
  if (kind === 'application')
    return app.applications.list().find(({ id }) => id === ref)?.name ?? ref
  if (kind === 'guest') return `the guest ${guestByRef(app.cluster.snapshot(), ref)?.name ?? ref}`
  return `the ${kind.replace('-', ' ')} ${ref}`.trim()
}

const nameScope = (app: App, { object, kind, incident }: MuteScope): string => {
  if (!kind) return `${nameObject(app, object)}${isKeyOf('node', object) ? ' with its guests' : ''}`
  const found = app.incidents.find(incident ?? 0)
  return `“${kindInfo(kind).title}” of ${found ? nameSubject(found) : nameObject(app, object)}`
}

/** A mute of a node includes its guests and its local storages. */
const withNode = (app: App, object: string): string[] => {
  const { site, key } = splitKey(object)
  const { kind, ref } = parseKey(key)
  const guest = kind === 'guest' && guestByRef(app.cluster.snapshot(), parseKey(object).ref)
  if (guest) return [object, keyOf('node', guest.node)]
  const isLocal = kind === 'storage' && ref.includes('/')
  return isLocal ? [object, keyIn(site, keyOf('node', ref.split('/')[0]!))] : [object]
}

const toCheckKey = (name: string): string => keyOf('check', name)

/** Lists the keys whose mutes have a bearing on the subject. */
const listKeys = (app: App, subject: MuteSubject): string[] => {
  if ('incident' in subject) {
    const { object, outage } = subject.incident
    const own = listApplications(app, subject.incident).map(({ id }) => keyOf('application', id))
    return [...own, ...withNode(app, object), ...(outage?.checks ?? []).map(toCheckKey)]
  }
  if ('application' in subject) {
    const { id, site, machine, checks } = subject.application
    const hosts = machine ? withNode(app, keyIn(site, machine)) : []
    return [keyOf('application', id), ...hosts, ...checks.map(toCheckKey)]
  }
  const { object } = subject
  if (!isKeyOf('check', object)) {
    const { site, key } = splitKey(object)
    const hosted = isMachineKey(key) ? app.applications.of(site, key) : []
    return [...withNode(app, object), ...hosted.map(({ id }) => keyOf('application', id))]
  }
  const { check } = app.checks.find(parseKey(object).ref)
  const owners = app.applications.list().filter(({ checks }) => checks.includes(check.name))
  const machine = machineOf(check)
  return [
    object,
    ...owners.map(({ id }) => keyOf('application', id)),
    ...(machine ? withNode(app, machine) : []),
  ]
}

const toInForce = (app: App, reader: Requester, mute: Mute): InForce => {
  const moment = { now: app.clock.now(), timeZone: app.config.timeZone }
  const isHost = isKeyOf('check', mute.object) && !isOfOneCheck(mute) && !mute.kind
  const name = isHost ? parseKey(mute.object).ref : nameScope(app, mute)
  const fields = { object: mute.object, id: String(mute.id) }
  return {
    text: describeMute(mute, name, moment),
    end: covers(reader.scope, 'operate') ? { action: paths.endLeaveAlone(), fields } : undefined,
  }
}

/** Scripts and the chat can also announce work on a guest, or pause a check. */
const listOtherHolds = (
  app: App,
  reader: Requester,
  keys: readonly string[],
  subject: MuteSubject,
): InForce[] => {
  const incident = 'incident' in subject ? subject.incident.id : undefined
  const application = 'application' in subject ? subject.application : undefined
  const stopped = application ? app.applications.listPausedChecks(application) : []
  const announced = keys
    .filter((key) => isKeyOf('guest', key))
    .map((key) => readWork(app, parseKey(key).ref))
    .filter((work) => work.announced)
    .map((work) => ({
      text: workText(work, app.config.timeZone),
      end: covers(reader.scope, 'operate')
        ? { action: paths.guestWork(work.vmid, incident), fields: { hours: '0' } }
        : undefined,
    }))
  const paused = app.checks
    .list()
    .filter(({ check, isPaused }) => isPaused && keys.includes(toCheckKey(check.name)))
    .map(({ check: { name } }): InForce => {
      const isPaused = `The check ${shown(name)} is paused`
      if (stopped.includes(name))
        return { text: `${isPaused} until ${shown(application?.name)} runs again.` }
      const action = paths.checkAction(name, 'pause')
      return {
        text: `${isPaused}, so it does not run at all.`,
        end: covers(reader.scope, 'admin')
          ? { action, fields: { paused: 'false' }, text: 'Resume the check' }
          : undefined,
      }
    })
  return [...announced, ...paused]
}

export const listMutes = (app: App, reader: Requester): InForce[] =>
  app.incidents.mutes.list().map((mute) => toInForce(app, reader, mute))

const findTarget = (app: App, subject: MuteSubject): Pick<LeaveAlone, 'object' | 'name'> => {
  if ('object' in subject) return { object: subject.object, name: nameScope(app, subject) }
  if ('application' in subject)
    return { object: keyOf('application', subject.application.id), name: subject.application.name }
  const scope = findScope(app, subject.incident)
  const name = scope.kind ? 'this problem' : nameScope(app, scope)
  return { object: `incident/${subject.incident.id}`, name }
}

export const readLeaveAlone = (app: App, reader: Requester, subject: MuteSubject): LeaveAlone => {
  const keys = listKeys(app, subject)
  const folded = keys.map((key) => key.toLowerCase())
  const isShown = ({ object, kind }: Mute): boolean => {
    if (!kind) return folded.includes(object.toLowerCase())
    if ('incident' in subject) return kind === subject.incident.kind && keys.includes(object)
    return object === keys[0]
  }
  const mutes = app.incidents.mutes.list().filter(isShown)
  return {
    ...findTarget(app, subject),
    timeZone: app.config.timeZone,
    mayAct: covers(reader.scope, 'operate'),
    inForce: [
      ...mutes.map((mute) => toInForce(app, reader, mute)),
      ...listOtherHolds(app, reader, keys, subject),
    ],
  }
}
