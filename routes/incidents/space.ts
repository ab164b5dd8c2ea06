/** What takes the space of the disk that an incident is about, and the button that frees it. */
import * as z from 'zod'
import { AppError } from '../../lib/base/errors.ts'
import { parseKey } from '../../lib/base/keys.ts'
import type { Requester } from '../../lib/base/requester.ts'
import { type SiteId, splitKey } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import { storagesBehind } from '../../lib/incidents/problems/causes/storages.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import { sizeOf } from '../../lib/jobs/space/parts.ts'
import type { DiskArgs, SpaceLook } from '../../lib/jobs/space/types.ts'
import { type Growing, spacePage, unreadSpacePage } from '../../views/incidents/space.ts'
import { actionOutcomes, answerAction, asFailure, patienceFor } from '../cluster/actions.ts'
import { actionDone } from '../cluster/schemas.ts'
import type { AppContext, BeforeChat } from '../context.ts'
import { maybeWhole, text } from '../http/fields.ts'
import { idFrom } from '../http/request.ts'
import { pageTypes, route } from '../http/route.ts'

const placeIn = (app: BeforeChat, incident: Incident): DiskArgs | undefined => {
  const { id, kind, object } = incident
  const { site, key } = splitKey(object)
  const { ref } = parseKey(key)
  const problem = app.incidents.problemsOf(object).find((one) => one.incident === id)
  if (!problem || problem.cause === 'inodes') return undefined
  if (problem.step?.fullStorage) return problem.step.fullStorage
  if (kind === 'guest.disk') return { vmid: Number(ref) }
  if (kind === 'guest.filesystem') return { vmid: Number(ref), mount: problem.detail }
  if (kind === 'node.disk') return { node: ref }
  if (kind === 'pool.full' || kind === 'pool.space') return { node: ref, pool: problem.detail }
  const cluster = (app.sites.find(site) ?? app.sites.all[0])?.cluster
  if (!cluster) return undefined
  const scene = {
    snapshot: cluster.snapshot(),
    probes: cluster.probes,
    backupServers: app.backupServers.list(),
  }
  const [storage] = storagesBehind(
    incident.problem.replace(object, () => key),
    scene,
  )
  const node = storage?.nodes.find((name) => cluster.node(name)?.reach === 'online')
  return storage && node ? { node, storage: storage.storage } : undefined
}

type PlaceArgs = DiskArgs & { cluster?: SiteId }

/** The arguments of the tools. Undefined unless the incident is about a disk that is full now. */
export const placeOf = (app: BeforeChat, incident: Incident): PlaceArgs | undefined => {
  const place = placeIn(app, incident)
  const { site } = splitKey(incident.object)
  return place && site ? { ...place, cluster: site } : place
}

const findPlace = (app: AppContext, id: string): { incident: Incident; place: PlaceArgs } => {
  const incident = app.incidents.find(idFrom(id))
  const place = incident && placeOf(app, incident)
  if (incident && place) return { incident, place }
  throw new AppError('not-found', 'There is no such incident about a disk that is full now.')
}

/** A disk that is still this full will soon be back. */
const STILL_FULL = 0.8

const growingOf = async (
  app: AppContext,
  place: PlaceArgs,
  { use, items }: SpaceLook,
  caller: Requester,
): Promise<Growing | undefined> => {
  const left = use.used - sizeOf(items.filter(({ caution }) => !caution))
  if (place.vmid === undefined || left / use.total < STILL_FULL) return undefined
  return app.tools.dryRun({ tool: 'guest_disk_grow', args: place, caller }).catch(() => undefined)
}

const spaceLook = () =>
  z.strictObject({
    label: z.string(),
    use: z.strictObject({ used: z.number(), total: z.number() }),
    parts: z.array(
      z.strictObject({
        name: z.string(),
        size: z.number(),
        writtenAt: z.number().optional().meta({ description: 'Milliseconds since 1970' }),
        isRest: z.boolean().optional().meta({ description: 'Other parts lie inside it' }),
        growth: z.number().optional().meta({ description: 'Bytes since comparedAt' }),
      }),
    ),
    comparedAt: z.number().optional(),
    items: z.array(
      z.strictObject({
        id: z.string(),
        kind: z.string(),
        title: z.string(),
        size: z.number().optional(),
        names: z.array(z.string()),
        caution: z.string().optional().meta({ description: 'Why it is not ticked at first' }),
      }),
    ),
    hasBackups: z.boolean(),
    notes: z.array(z.string()),
  })

const common = {
  path: paths.incidentLook(':id', 'space'),
  scope: 'operate',
  params: { id: 'The number of the incident.' },
} as const

const keepLastField = () =>
  maybeWhole(1, 1000).meta({
    description: 'Backups of each guest. Default: the retention of the storage.',
  })

export const showSpace = route(
  {
    ...common,
    method: 'get',
    types: pageTypes,
    summary:
      'The largest parts of the full disk of an incident, and what Jarvis can free. Sizes in bytes.',
    query: () => z.object({ keepLast: keepLastField() }),
    response: spaceLook,
    outcomes: { 404: 'There is no such incident, or its disk is not full.' },
  },
  async ({ caller, params, query: { keepLast }, send }, app) => {
    const { incident, place } = findPlace(app, params.id)
    const result = await app.tools.call({
      tool: 'space_usage',
      args: { ...place, keepLast },
      caller,
    })
    const host = { incident, now: app.clock.now() }
    const fail = (): never => {
      throw asFailure(result)
    }
    if (result.error)
      return send({ html: () => unreadSpacePage(host, asFailure(result)), text: fail, json: fail })
    const look = result.data as SpaceLook
    const growing = await growingOf(app, place, look, caller)
    return send({
      html: () => spacePage({ ...host, look, keepLast, growing }),
      text: () => result.text,
      json: () => look,
    })
  },
)

export const freeSpace = route(
  {
    ...common,
    method: 'post',
    summary: 'Asks to free these items on the full disk of an incident, or to enlarge it.',
    body: () =>
      z.strictObject({
        verb: z.enum(['free', 'grow']).optional(),
        item: z
          .union([text(150), z.array(text(150))])
          .optional()
          .meta({ description: 'Repeated in a form' }),
        keepLast: keepLastField(),
      }),
    response: actionDone,
    outcomes: actionOutcomes,
  },
  async ({ c, caller, params, body: { verb, item = [], keepLast } }, app) => {
    const { incident, place } = findPlace(app, params.id)
    const items = [item].flat()
    if (verb !== 'grow' && items.length === 0)
      throw new AppError('invalid', 'Select at least one item.')
    const call =
      verb === 'grow'
        ? { tool: 'guest_disk_grow', args: place }
        : { tool: 'space_free', args: { ...place, items, keepLast } }
    const result = await app.tools.call({ ...call, caller, waitMs: patienceFor(c) })
    return answerAction(c, result, () => '', paths.incident(incident.id))
  },
)
