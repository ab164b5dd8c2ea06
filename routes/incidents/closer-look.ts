/** Slow reads that help with an incident. Nothing of them is stored or sent. */
import * as z from 'zod'
import { AppError } from '../../lib/base/errors.ts'
import { parseKey } from '../../lib/base/keys.ts'
import { refIn, splitKey } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { StorageState } from '../../lib/cluster/state/types.ts'
import { storagesBehind } from '../../lib/incidents/problems/causes/storages.ts'
import { failedServiceOf } from '../../lib/incidents/problems/failed-service.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import type { ToolCall } from '../../lib/tools/define-tool.ts'
import type { Got } from '../../views/cluster/loaded.ts'
import {
  type CloserLook,
  type LoggingService,
  logPage,
  offerLine,
  type PruneOffer,
  prunePage,
} from '../../views/incidents/closer-look.ts'
import { asFailure, guestArgs } from '../cluster/actions.ts'
import { createReader } from '../cluster/live-reads.ts'
import type { AppContext, BeforeChat } from '../context.ts'
import { idFrom } from '../http/request.ts'
import { pageTypes, route } from '../http/route.ts'
import { placeOf } from './space.ts'

const LOG_LINES = 15

type Logging = LoggingService & { host?: string | undefined }

const serviceOf = ({ incidents }: BeforeChat, incident: Incident): Logging | undefined => {
  const { id, kind, object, problem } = incident
  const { site, key } = splitKey(object)
  const { kind: what, ref } = parseKey(key)
  if (what === 'container') {
    const [host, name = ''] = ref.split('/')
    return { kind: 'container', host, name }
  }
  if (what !== 'guest') return undefined
  const outage = incidents.problemsOf(object).find((one) => one.incident === id)?.outage
  const service = failedServiceOf({ kind, detail: problem.split(' ')[2], outage })
  return service && { ...service, guest: refIn(site, ref) }
}

type Place = { site: BeforeChat['sites']['all'][number]; storage: StorageState }

const fullBackupStorages = ({ sites, backupServers }: BeforeChat, incident: Incident): Place[] => {
  const { site: id, key } = splitKey(incident.object)
  const site = sites.find(id) ?? sites.all[0]
  if (!site) return []
  const { probes } = site.cluster
  const scene = { snapshot: site.cluster.snapshot(), probes, backupServers: backupServers.list() }
  return storagesBehind(
    incident.problem.replace(incident.object, () => key),
    scene,
  )
    .filter(({ content, condition }) => content.includes('backup') && condition === 'available')
    .map((storage) => ({ site, storage }))
}

/** For those who may operate: both reads need that scope. */
export const closerLookAt = (app: BeforeChat, incident: Incident): CloserLook | undefined => {
  if (incident.endedAt !== undefined) return undefined
  if (serviceOf(app, incident)) return 'log'
  return placeOf(app, incident) ? 'space' : undefined
}

const readOffers = async (
  app: AppContext,
  { site, storage }: Place,
): Promise<Got<PruneOffer[]>> => {
  const { cluster } = site
  const node = storage.nodes.find((name) => cluster.node(name)?.reach === 'online') ?? ''
  // PVEAuditor cannot see backups (lib/cluster/state/build.ts).
  const got = await createReader(app)((options) =>
    app.proxmox.nodes.storageContent(refIn(site.id, node), storage.storage, 'backup', {
      ...options,
      role: 'operate',
    }),
  )
  if (got.error) return got
  const offers = new Map<number, PruneOffer>()
  for (const { vmid, size = 0 } of got.value) {
    const guest = vmid === undefined ? undefined : cluster.guest(vmid)
    if (!guest) continue
    const offer = offers.get(guest.vmid) ?? {
      guest: refIn(site.id, guest.vmid),
      name: guest.name,
      storage: storage.storage,
      node: storage.shared ? undefined : node,
      count: 0,
      size: 0,
    }
    offer.count += 1
    offer.size += size
    offers.set(guest.vmid, offer)
  }
  return { value: [...offers.values()].filter(({ count }) => count > 1) }
}

const reading = {
  method: 'get',
  scope: 'operate',
  params: { id: 'The number of the incident.' },
  types: pageTypes,
} as const

/** For text and JSON. A page shows the error in its panel. */
const required = <T>(got: Got<T>): T => {
  if (got.error) throw got.error
  return got.value
}

const logCallFor = ({ kind, name, guest, host }: Logging, { object }: Incident) => {
  const lines = LOG_LINES
  if (guest && kind === 'unit')
    return { tool: 'guest_log', args: { ...guestArgs(guest), unit: name, lines } }
  if (guest)
    return { tool: 'guest_docker_logs', args: { ...guestArgs(guest), container: name, lines } }
  const { site } = splitKey(object)
  const onHost = site ? { host, cluster: site } : { host }
  return { tool: 'docker_logs', args: { ...onHost, container: name, lines } }
}

/** Returns the call that reads the log or the use of space, if the incident has such a panel. */
export const findCloserCall = (app: BeforeChat, incident: Incident): ToolCall | undefined => {
  if (incident.endedAt !== undefined) return undefined
  const service = serviceOf(app, incident)
  if (service) return logCallFor(service, incident)
  const place = placeOf(app, incident)
  return place && { tool: 'space_usage', args: place }
}

export const showLog = route(
  {
    ...reading,
    path: paths.incidentLook(':id', 'log'),
    summary: 'The last log lines of the Docker container or the unit that an incident is about.',
    response: () =>
      z.strictObject({
        container: z.string().meta({ description: 'The name of the container or of the unit' }),
        lines: z.array(z.string()),
      }),
    outcomes: { 404: 'There is no such incident, or it is about neither.' },
  },
  async ({ caller, params, send }, app) => {
    const incident = app.incidents.find(idFrom(params.id))
    const service = incident && serviceOf(app, incident)
    if (!incident || !service)
      throw new AppError(
        'not-found',
        'There is no such incident about a Docker container or a unit.',
      )
    const result = await app.tools.call({ ...logCallFor(service, incident), caller })
    const log: Got<string[]> = result.error
      ? { error: asFailure(result) }
      : { value: result.data?.lines as string[] }
    return send({
      html: () => logPage({ incident, now: app.clock.now() }, service, log),
      text: () => required(log).join('\n'),
      json: () => ({ container: service.name, lines: required(log) }),
    })
  },
)

const pruneOffers = () =>
  z.strictObject({
    guests: z.array(
      z.strictObject({
        guest: z.string(),
        name: z.string(),
        storage: z.string(),
        node: z.string().optional().meta({ description: 'Of a storage that is not shared' }),
        count: z.int(),
        size: z.number().meta({ description: 'Bytes, before deduplication' }),
      }),
    ),
  })

export const showPrune = route(
  {
    ...reading,
    path: paths.incidentLook(':id', 'prune'),
    summary:
      'The guests with several backups on the full storage of an incident, the largest first.',
    response: pruneOffers,
    outcomes: {
      404: 'There is no such incident, or it is not about a full backup storage.',
    },
  },
  async ({ params, send }, app) => {
    const incident = app.incidents.find(idFrom(params.id))
    const places = incident ? fullBackupStorages(app, incident) : []
    if (!incident || places.length === 0)
      throw new AppError('not-found', 'There is no such incident about a full backup storage.')
    const lists = await Promise.all(places.map((place) => readOffers(app, place)))
    const found = lists.flatMap(({ value = [] }) => value).sort((a, b) => b.size - a.size)
    const failure = found.length === 0 ? lists.find(({ error }) => error) : undefined
    const offers = failure ?? { value: found }
    return send({
      html: () => prunePage({ incident, now: app.clock.now() }, required(offers)),
      text: () => required(offers).map(offerLine).join('\n'),
      json: () => ({ guests: required(offers) }),
    })
  },
)
