/** The state and the record of applications, as their pages show them. */

import {
  type ApplicationScope,
  type IntentContext,
  inFull,
  type NamedService,
  plainText,
} from '../../../lib/assistant/chat/lookups/saying.ts'
import { someOf } from '../../../lib/base/format.ts'
import { describeRecord } from '../../../lib/base/sentences/record.ts'
import { guestRef, keyIn } from '../../../lib/base/sites.ts'
import { findByService } from '../../../lib/cluster/applications/find.ts'
import { machineKey } from '../../../lib/cluster/machine.ts'
import type { GuestState } from '../../../lib/cluster/state/types.ts'
import { describeStates, listTiles, type Tile } from '../../../views/applications/tiles.ts'
import { listWorks } from '../../applications/history.ts'
import { extraOf, type PanelContext } from '../../cluster/panel-data.ts'
import type { BeforeChat } from '../../context.ts'

const readTiles = (app: PanelContext): Tile[] =>
  listTiles(app.cluster.snapshot(), extraOf(app, false))

const describeUnwell = (app: PanelContext, isMeant: (tile: Tile) => boolean | undefined): string =>
  describeStates(
    readTiles(app)
      .filter((tile) => !tile.isHidden && isMeant(tile))
      .map(({ name, state }) => ({ name: plainText(name), state })),
    ['down', 'degraded', 'stopped'],
  )

/** Returns an empty text if no application is down, degraded or stopped. */
export const describeApplications = (
  app: PanelContext,
  { isInSite, node }: ApplicationScope,
): string =>
  describeUnwell(
    app,
    ({ application, node: host }) =>
      application &&
      isInSite(keyIn(application.site, application.machine ?? '')) &&
      (!node || host?.name === node.name),
  )

/** The state of a guest that does not run says all about its applications. */
export const describeApplicationsIn = (app: PanelContext, guest: GuestState): string =>
  guest.condition === 'running'
    ? describeUnwell(
        app,
        (tile) => tile.application && tile.guest && guestRef(tile.guest) === guestRef(guest),
      )
    : ''

export const findTile = (app: PanelContext, { applicationId }: NamedService): Tile | undefined =>
  applicationId
    ? readTiles(app).find(({ application }) => application?.id === applicationId)
    : undefined

/** Returns `Immich is degraded: immich-redis-1 is stopped.` */
export const describeTile = ({ name, state, application }: Tile): string => {
  if (state === 'unknown') return `The state of ${plainText(name)} is not known.`
  const services = application?.parts.filter(({ kind }) => kind !== 'check') ?? []
  const namesParts = services.length > 1 && (state === 'degraded' || state === 'down')
  const faults = (namesParts ? services : [])
    .filter((part) => part.state !== 'up' && part.state !== 'unknown')
    .map((part) => `${plainText(part.name)} is ${part.state}`)
  return `${plainText(name)} is ${state}${faults.length > 0 ? `: ${someOf(faults, 6)}` : ''}.`
}

/** A unit or a container has the record of its application. */
export const listWorksOf = (
  app: BeforeChat,
  { guest, node, owner }: NamedService,
): ReturnType<NonNullable<IntentContext['listWorks']>> => {
  const machine = guest ?? node
  const found =
    machine && findByService(app.applications.of(machine.site, machineKey(machine)), owner)
  const application = app.applications.list().find(({ id }) => id === found?.id)
  return (application ? listWorks(app, application) : [])
    .toSorted((a, b) => b.at - a.at)
    .map(({ at, record }) => ({
      at,
      text: inFull(describeRecord(record)),
      verbs: (record.phrase ?? []).map(([verb]) => verb),
    }))
}
