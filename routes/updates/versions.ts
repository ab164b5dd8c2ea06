/** The kept versions: their page, the consent to them, and the buttons that free one or go back to it. */

import * as z from 'zod'
import { AppError } from '../../lib/base/errors.ts'
import { isNodeRef } from '../../lib/base/keys.ts'
import { keyIn } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { WorkingVersion } from '../../lib/cluster/changes/working-version.ts'
import { findGoingBack } from '../../lib/jobs/versions/going-back.ts'
import { wantAgain } from '../../lib/jobs/versions/record.ts'
import {
  type GuestVersions,
  type KeptVersions,
  type VersionRow,
  versionsText,
} from '../../views/updates/versions.ts'
import { actionOutcomes, answerAction, patienceFor } from '../cluster/actions.ts'
import {
  describeGuest,
  describeNode,
  type FoundMachine,
  machineArgs,
  machineIn,
} from '../cluster/machines.ts'
import { actionDone } from '../cluster/schemas.ts'
import type { AppContext } from '../context.ts'
import { pageTypes, route } from '../http/route.ts'
import { changed } from '../safety/record-change.ts'

const readMachine = (app: AppContext, guest: FoundMachine): GuestVersions => {
  const { changes } = app.sites.of(guest.site)
  const { key } = guest
  const known = changes.versions
    .of(key)
    .filter(({ state, replacedAt }) => state === 'kept' || replacedAt === undefined)
  const mayGoBack = guest.isUp && known.some(({ replacedAt }) => replacedAt)
  const record = mayGoBack ? changes.of(key) : []
  const findOwner = ({ services }: WorkingVersion): string | undefined =>
    app.applications
      .of(guest.site, key)
      .find((one) => services.includes(one.services[0]?.name ?? ''))?.name
  const toRow = (one: WorkingVersion): VersionRow => ({
    id: one.id,
    kind: one.kind,
    name: one.kind === 'package' ? one.subject : (findOwner(one) ?? one.subject),
    version: one.label ?? null,
    state: one.state,
    bytes: one.bytes,
    isInstalled: one.replacedAt === undefined,
    canGoBack: findGoingBack(one, record) !== undefined,
  })
  const { setAsideBytes = 0 } = changes.versions.inspectionOf(key) ?? {}
  return {
    guest: guest.ref,
    name: guest.name,
    bytes: known.reduce((sum, { bytes }) => sum + bytes, setAsideBytes),
    setAsideBytes,
    whyWaiting: app.versionWatch.whyWaiting(keyIn(guest.site, key)) ?? null,
    versions: known.map(toRow).sort((a, b) => a.name.localeCompare(b.name)),
  }
}

const listAll = ({ cluster }: AppContext): FoundMachine[] => [
  ...cluster.snapshot().nodes.map(describeNode),
  ...cluster.snapshot().guests.map(describeGuest),
]

export const readKept = (app: AppContext): KeptVersions => {
  const all = listAll(app)
    .map((guest) => readMachine(app, guest))
    .filter(({ versions, bytes }) => versions.length > 0 || bytes > 0)
  const isOn = app.clusterJobs.versionConsent.read() ?? null
  return {
    isOn,
    bytes: all.reduce((sum, { bytes }) => sum + bytes, 0),
    guests: all.filter((one) => !isNodeRef(one.guest)),
    nodes: all.filter((one) => isNodeRef(one.guest)),
  }
}

const machinesField = () =>
  z.array(
    z.strictObject({
      guest: z.string(),
      name: z.string(),
      bytes: z.number(),
      setAsideBytes: z.number().meta({ description: 'The programs that going back has replaced' }),
      whyWaiting: z.string().nullable(),
      versions: z.array(
        z.strictObject({
          id: z.string(),
          kind: z.enum(['program', 'package', 'image', 'add-on']),
          name: z.string(),
          version: z.string().nullable(),
          state: z.enum(['kept', 'waiting', 'no-room', 'would-stop', 'failed', 'freed']),
          bytes: z.number(),
          isInstalled: z.boolean(),
          canGoBack: z.boolean(),
        }),
      ),
    }),
  )

const response = () =>
  z.strictObject({
    isOn: z.boolean().nullable().meta({ description: 'Null until an admin has answered' }),
    bytes: z.number(),
    guests: machinesField(),
    nodes: machinesField().meta({ description: 'Here, guest is the name of the node' }),
  })

export const showVersions = route(
  {
    method: 'get',
    path: paths.versions(),
    scope: 'view',
    // A guest chooses the names of its programs and versions.
    taints: (c) => c.req.path,
    summary: 'The versions that Jarvis keeps in each guest, and the space that they take.',
    response,
    types: pageTypes,
    movedTo: paths.keptVersions,
  },
  ({ send }, app) => {
    const kept = readKept(app)
    return send({
      text: () => versionsText(kept),
      json: () => kept,
    })
  },
)

export const setVersionConsent = route(
  {
    method: 'post',
    path: paths.versions(),
    scope: 'admin',
    person: 'Only a person decides whether Jarvis keeps versions.',
    summary:
      'With yes, Jarvis keeps each installed version that has no copy. With no, it deletes all copies.',
    body: () => z.strictObject({ keep: z.enum(['yes', 'no']) }),
    response,
  },
  ({ c, body: { keep }, done }, app) => {
    const consent = app.clusterJobs.versionConsent
    const before = consent.read() ? 'yes' : 'no'
    consent.save(keep === 'yes')
    changed(c, app, { key: 'kept versions', before, after: keep })
    for (const guest of listAll(app)) {
      const { versions } = app.sites.of(guest.site).changes
      const { key } = guest
      if (keep === 'yes') versions.save(key, versions.of(key).map(wantAgain))
      app.versionWatch.wake(keyIn(guest.site, key))
    }
    return done(paths.keptVersions(), { json: () => readKept(app) })
  },
)

const guestField = () => z.string().max(40).meta({ example: '303' })
const asksTool = {
  method: 'post',
  scope: 'operate',
  response: actionDone,
  outcomes: actionOutcomes,
} as const

export const freeVersions = route(
  {
    ...asksTool,
    path: paths.versionAction('free'),
    summary: 'Asks to delete the kept versions of a guest.',
    body: () => z.strictObject({ guest: guestField() }),
  },
  async ({ c, caller, body }, { tools, cluster }) => {
    const args = machineArgs(machineIn(cluster.snapshot(), body.guest).ref)
    const result = await tools.call({ tool: 'version_free', args, caller, waitMs: patienceFor(c) })
    return answerAction(c, result, () => '', paths.keptVersions())
  },
)

export const goBackToVersion = route(
  {
    ...asksTool,
    path: paths.versionAction('go-back'),
    summary: 'Asks to go back to a replaced version that is still kept.',
    body: () => z.strictObject({ guest: guestField(), id: z.string().max(250) }),
  },
  async ({ c, caller, body }, { tools, cluster, sites }) => {
    const guest = machineIn(cluster.snapshot(), body.guest)
    const { changes } = sites.of(guest.site)
    const version = changes.versions.of(guest.key).find(({ id }) => id === body.id)
    const way = version && findGoingBack(version, changes.of(guest.key))
    if (!way)
      throw new AppError('conflict', 'This version is installed, or is no longer kept.', {
        next: `See ${paths.versions()}.`,
      })
    const args = { ...machineArgs(guest.ref), ...way }
    const result = await tools.call({ tool: 'change_revert', args, caller, waitMs: patienceFor(c) })
    return answerAction(c, result, () => '', paths.keptVersions())
  },
)
