/**
 * `GET /storage/:storage` (shared) and `GET /storage/:node/:storage`: one storage and its contents.
 */

import { isFresh } from '../../lib/base/clock.ts'
import { AppError } from '../../lib/base/errors.ts'
import { keyOf } from '../../lib/base/keys.ts'
import type { StorageContent } from '../../lib/cluster/proxmox/types.ts'
import { onlySite } from '../../lib/cluster/sites/rows.ts'
import type { StorageState } from '../../lib/cluster/state/types.ts'
import type { Got } from '../../views/cluster/loaded.ts'
import {
  type StoragePage,
  storagePage,
  storagePageJson,
  storageRanges,
  storageText,
} from '../../views/cluster/storage.ts'
import { type RangeName, ranges } from '../../views/cluster/time-range.ts'
import { shown } from '../../views/components/safe-text.ts'
import type { AppContext } from '../context.ts'
import { storageIn } from '../http/find-or-404.ts'
import { formIn } from '../http/page-formats.ts'
import type { Ctx } from '../http/respond.ts'
import { pageTypes, route } from '../http/route.ts'
import { undescribed } from '../http/schemas.ts'
import { problemsOf } from '../incidents/objects.ts'
import { deferring, deferringQuery } from './deferred-reads.ts'
import { pastOf } from './graph-data.ts'
import { readHistory } from './history.ts'
import { createReader, type LiveRead, notAsked } from './live-reads.ts'

const SHOWN_EVENTS = 12
const none: Got<StorageContent[]> = { value: [] }

const described = {
  method: 'get',
  scope: 'view',
  query: deferringQuery(storageRanges),
  response: undescribed,
  types: pageTypes,
  outcomes: {
    404: 'There is no such storage; the response suggests the most similar.',
    503: 'There is no snapshot of the cluster yet.',
  },
} as const

export const showShared = route(
  {
    ...described,
    path: '/storage/:storage',
    summary: 'One shared storage: use, growth, content.',
    params: { storage: 'Its name.' },
  },
  async ({ c, params, query, send }, app) => {
    formIn(c)
    const page = await pageOf(c, app, params.storage, query.span)
    return send(formsOf(page))
  },
)

export const showOfNode = route(
  {
    ...described,
    path: '/storage/:node/:storage',
    summary: 'One storage of a node: use, growth, content.',
    params: { node: 'The node.', storage: 'Its name there.' },
  },
  async ({ c, params, query, send }, app) => {
    formIn(c)
    const page = await pageOf(c, app, `${params.node}/${params.storage}`, query.span)
    return send(formsOf(page))
  },
)

const formsOf = (page: StoragePage) => ({
  html: () => storagePage(page),
  text: () => storageText(page),
  json: () => storagePageJson(page),
})

const pageOf = async (
  c: Ctx,
  app: AppContext,
  id: string,
  range: RangeName,
): Promise<StoragePage> => {
  const storage = storageIn(app.cluster.snapshot(), id)
  const snapshot = onlySite(app.cluster.snapshot(), storage.site)
  const read = createReader(app)
  const node = storage.nodes.find((name) =>
    snapshot.nodes.some((n) => n.name === name && n.reach === 'online'),
  )
  const [asked, samples] = await Promise.all([
    app.live.reuse(c, 'content', () => ask(app, deferring(c, read), storage, node)),
    node ? read((o) => app.proxmox.nodes.storageRrd(node, storage.storage, range, o)) : undefined,
  ])
  const now = app.clock.now()
  const subject = keyOf('storage', storage.id)
  return {
    now,
    timeZone: app.config.timeZone,
    storage,
    problems: problemsOf(c, app, subject),
    thresholds: app.incidents.thresholds.of(subject),
    at: snapshot.parts.resources.at,
    past: pastOf(app, {
      subject,
      range,
      own: ['used'],
      rrd: { used: 'used' },
      samples,
      isNow: storage.condition === 'available' && isFresh(snapshot.parts.resources, now),
    }),
    ...asked,
    events: readHistory(app, { subject, since: now - ranges[range].ms, limit: SHOWN_EVENTS }),
  }
}

/**
 * Reads through a node that is online. Backups are read with the token that creates them, because
 * PVEAuditor cannot see them (lib/cluster/state/build.ts).
 */
const ask = async (
  { proxmox }: AppContext,
  read: LiveRead,
  s: StorageState,
  node: string | undefined,
): Promise<{ content: Got<StorageContent[]>; narrow?: string | undefined }> => {
  if (node === undefined)
    return { content: notAsked(`No node that has ${shown(s.storage)} answers now.`) }
  if (s.condition === 'inactive')
    return { content: { error: new AppError('conflict', 'What is not active cannot be listed.') } }
  const wantsBackups = s.content.includes('backup')
  const [content, backups] = await Promise.all([
    read((o) => proxmox.nodes.storageContent(node, s.storage, undefined, o)),
    wantsBackups
      ? read((o) =>
          proxmox.nodes.storageContent(node, s.storage, 'backup', { ...o, role: 'operate' }),
        )
      : none,
  ])
  if (content.error) return { content }
  const known = new Map(content.value.map((row) => [row.volid, row]))
  for (const row of backups.value ?? []) known.set(row.volid, row)
  return {
    content: { value: [...known.values()] },
    narrow: backups.error && `Backups may be missing: ${backups.error.message}`,
  }
}
