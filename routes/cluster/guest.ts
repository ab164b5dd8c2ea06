/** `GET /guests/:vmid`: one guest, with details that are read from its node in parallel. */

import * as z from 'zod'
import { isFresh } from '../../lib/base/clock.ts'
import { keyOf } from '../../lib/base/keys.ts'
import { guestRef } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import { hardwareOf } from '../../lib/cluster/guest-inventory.ts'
import type { GuestRef } from '../../lib/cluster/proxmox/guests.ts'
import { isSavedState } from '../../lib/cluster/proxmox/storage.ts'
import type { RrdSample, Snapshot } from '../../lib/cluster/proxmox/types.ts'
import { onlySite } from '../../lib/cluster/sites/rows.ts'
import type { GuestState, NodeState } from '../../lib/cluster/state/types.ts'
import { isOpen } from '../../lib/jobs/updates/probation/store.ts'
import type { Caller } from '../../lib/safety/accounts/auth.ts'
import { availableActions } from '../../lib/tools/available-actions.ts'
import { listTiles } from '../../views/applications/tiles.ts'
import { judged } from '../../views/checks/state.ts'
import { type GuestBackupRow, type GuestPage, guestPage } from '../../views/cluster/guest.ts'
import {
  comparisonJson,
  comparisonPage,
  comparisonText,
  type GuestComparisonView,
} from '../../views/cluster/guest-comparison.ts'
import { guestPageJson, guestText } from '../../views/cluster/guest-text.ts'
import type { Got } from '../../views/cluster/loaded.ts'
import { type RangeName, ranges } from '../../views/cluster/time-range.ts'
import { reachWords } from '../../views/components/labels.ts'
import { shown } from '../../views/components/safe-text.ts'
import { MOST_PROPOSALS, proposalsOf } from '../checks/checks.ts'
import type { AppContext, RouteServices } from '../context.ts'
import { findGuestToShow, guestIn, protectedObjectOf } from '../http/find-or-404.ts'
import { formIn, spanQuery } from '../http/page-formats.ts'
import type { Ctx } from '../http/respond.ts'
import { pageTypes, route } from '../http/route.ts'
import { undescribed } from '../http/schemas.ts'
import { listChanges } from '../incidents/changes.ts'
import { problemsOf } from '../incidents/objects.ts'
import { withDifferences } from '../incidents/watched-files.ts'
import { probationsIn } from '../updates/probations.ts'
import { updatesIn } from '../updates/waiting.ts'
import { deferring } from './deferred-reads.ts'
import { pastOf } from './graph-data.ts'
import { editOf } from './guest-edit.ts'
import { insideOf } from './guest-inside-data.ts'
import { readHistory } from './history.ts'
import { createReader, type LiveRead, notAsked } from './live-reads.ts'
import { machineQuery, readMachineUsage } from './machine-usage.ts'
import { extraOf } from './panel-data.ts'

const SHOWN_EVENTS = 12
/** Most storages that are read for backups. */
const MOST_STORES = 8

export const showGuest = route(
  {
    method: 'get',
    path: paths.guest(':vmid'),
    scope: 'view',
    summary: 'One guest: state, load history, settings, snapshots, backups, events.',
    params: { vmid: 'Its number, or its name if no other guest has it.' },
    query: machineQuery,
    response: undescribed,
    types: pageTypes,
    outcomes: {
      404: 'There is no such guest; the response suggests the most similar.',
      503: 'There is no snapshot of the cluster yet.',
    },
  },
  async ({ c, caller, params, query: { span: range, folders }, send }, app) => {
    const guest = findGuestToShow(app.cluster.snapshot(), params.vmid)
    const snapshot = onlySite(app.cluster.snapshot(), guest.site)
    formIn(c)
    const node = snapshot.nodes.find((n) => n.name === guest.node)
    // Read together with the guest: only a running action makes the page replace the state before it.
    const actions = actionsFor(app, guest, caller)
    const [asked, usage] = await Promise.all([
      ask(c, app, guest, node, range),
      readMachineUsage(c, app, guest, caller, folders),
    ])
    const now = app.clock.now()
    const subject = keyOf('guest', guestRef(guest))
    const hardware = asked.config.error ? undefined : hardwareOf(guest.kind, asked.config.value.all)
    const page: GuestPage = {
      now,
      timeZone: app.config.timeZone,
      guest,
      thresholds: app.incidents.thresholds.of(subject),
      node,
      at: snapshot.parts.resources.at,
      guests: snapshot.guests,
      storages:
        hardware &&
        snapshot.storages.filter(
          (s) => hardware.storages.includes(s.storage) && s.nodes.includes(guest.node),
        ),
      hasTerminal:
        caller.scope === 'admin' && app.terminals.targets().some(({ key }) => key === subject),
      past: historyOf(app, guest, { range, now, samples: asked.samples }),
      actions: {
        vmid: guestRef(guest),
        ...actions,
        nodes: snapshot.nodes
          .filter((n) => n.reach === 'online' && n.name !== guest.node)
          .map((n) => n.name),
        snapshots: namesOf(asked.snapshots),
      },
      usage,
      mayOpenConsole: caller.scope === 'admin' && !guest.template,
      inside: await insideOf(app, guest, caller),
      checks: judged(app.cluster.snapshot(), extraOf(app, false)).filter(
        ({ check }) => check.guest === guestRef(guest),
      ),
      apps: listTiles(app.cluster.snapshot(), extraOf(app, false)).filter(
        (one) => one.guest && guestRef(one.guest) === guestRef(guest),
      ),
      proposals:
        caller.scope === 'admin' && !guest.template
          ? proposalsOf(app, [guest]).slice(0, MOST_PROPOSALS)
          : undefined,
      config: asked.config,
      pending: asked.pending.error ? undefined : asked.pending.value,
      changes: withDifferences({ changes: listChanges(app, guest) }, app, caller, subject),
      edit:
        caller.scope === 'view' || guest.template || asked.config.error
          ? undefined
          : editOf(guest, asked.config.value),
      addresses: asked.addresses,
      snapshots: asked.snapshots,
      backups: asked.backups,
      backup: snapshot.backups.find((b) => guestRef(b) === guestRef(guest)),
      protectedObject: protectedObjectOf(app, { kind: 'guest', id: guestRef(guest) }),
      probations: probationsIn(app.clusterJobs, guest.site).filter(
        (one) => one.vmid === guest.vmid && isOpen(one),
      ),
      updates: updatesIn(app, guest)[0],
      problems: problemsOf(c, app, subject),
      events: readHistory(app, {
        subject,
        since: now - ranges[range].ms,
        limit: SHOWN_EVENTS,
        openOnly: c.get('caller')?.scope === 'view',
      }),
    }
    return send({
      // Each count of the folders loads the disk, and is audited.
      html: () => ({ ...guestPage(page), isStill: folders !== undefined }),
      text: () => guestText(page),
      json: () => guestPageJson(page),
    })
  },
)

export const compareGuests = route(
  {
    method: 'get',
    path: paths.guestComparison(':vmid'),
    scope: 'view',
    summary: 'The load history of two guests over the same time.',
    params: { vmid: 'The number of the first guest.' },
    query: () =>
      spanQuery()().extend({
        with: z.string().meta({ description: 'The number of the second guest.' }),
      }),
    response: undescribed,
    types: pageTypes,
    outcomes: { 404: 'There is no such guest.', 503: 'There is no snapshot of the cluster yet.' },
  },
  async ({ params, query: { span: range, with: other }, send }, app) => {
    const read = createReader(app)
    const snapshot = app.cluster.snapshot()
    const now = app.clock.now()
    const sideOf = async (guest: GuestState) => {
      const why = whyNotAsked(
        app,
        guest,
        snapshot.nodes.find((n) => n.name === guest.node),
      )
      const samples = why
        ? notAsked(why)
        : await read((o) => app.proxmox.guests.rrd(guest, range, o))
      return { guest, past: historyOf(app, guest, { range, now, samples }) }
    }
    const [first, second] = [guestIn(snapshot, params.vmid), guestIn(snapshot, other)]
    const sides = await Promise.all([sideOf(first), sideOf(second)])
    const page: GuestComparisonView = {
      now,
      timeZone: app.config.timeZone,
      sides,
      guests: snapshot.guests,
    }
    return send({
      html: () => comparisonPage(page),
      text: () => comparisonText(page),
      json: () => comparisonJson(page),
    })
  },
)

const historyOf = (
  app: AppContext,
  guest: GuestState,
  { range, now, samples }: { range: RangeName; now: number; samples: Got<RrdSample[]> },
) =>
  pastOf(app, {
    subject: keyOf('guest', guestRef(guest)),
    range,
    to: now,
    own: ['cpu', 'memory', 'netin', 'netout'],
    isNow: guest.condition !== 'unknown' && isFresh(app.cluster.snapshot().parts.resources, now),
    rrd: {
      cpu: 'cpu',
      memory: 'mem',
      netin: 'netin',
      netout: 'netout',
      diskread: 'diskread',
      diskwrite: 'diskwrite',
    },
    samples,
  })

/** Newest first; undefined = could not be read. */
const namesOf = ({ value }: Got<Snapshot[]>): string[] | undefined =>
  value && [...value].sort((a, b) => (b.at ?? 0) - (a.at ?? 0)).map((s) => s.name)

/** The actions of a guest with their tiers, and why some are not possible now. */
export const actionsFor = (app: AppContext, guest: GuestState, caller: Caller) =>
  availableActions(guest, {
    snapshot: app.cluster.snapshot(),
    stop: app.stop.state(),
    running: app.tools.running(),
    caller,
    isProtected: protectedNow(app),
  })

/**
 * If the protection cannot be determined, the guest counts as protected, as in the safety checks.
 */
const protectedNow = (app: AppContext) => (id: string) =>
  protectedObjectOf(app, { kind: 'guest', id }) !== undefined

const NONE_PENDING: Got<string[]> = { value: [] }

/** Skips requests to a node that is off, because they would only time out. */
const ask = async (
  c: Ctx,
  app: AppContext,
  guest: GuestState,
  node: NodeState | undefined,
  range: keyof typeof ranges,
) => {
  const { guests } = app.proxmox
  const ref: GuestRef = { node: guest.node, kind: guest.kind, vmid: guest.vmid }
  const why = whyNotAsked(app, guest, node)
  const read = createReader(app)
  const readSlow = deferring(c, read)
  const backups = app.live
    .reuse(c, 'backups', () => backupsOf(app, readSlow, guest))
    .then((got) =>
      got.error ? got : { value: got.value.filter(({ owner }) => owner !== 'foreign') },
    )
  if (why !== undefined) {
    const not = notAsked(why)
    const unread = { config: not, pending: not, addresses: not, snapshots: not, samples: not }
    return { ...unread, backups: await backups }
  }
  const [config, pending, addresses, snapshots, samples] = await Promise.all([
    read((o) => guests.config(ref, o)),
    guest.condition === 'stopped' ? NONE_PENDING : read((o) => guests.pending(ref, o)),
    guest.condition === 'running'
      ? app.live.reuse(c, 'addresses', () => readSlow((o) => guests.interfaces(ref, o)))
      : { value: [] },
    read((o) => guests.snapshots(ref, o)),
    read((o) => guests.rrd(ref, range, o)),
  ])
  return { config, pending, addresses, snapshots, samples, backups: await backups }
}

const whyNotAsked = (
  { clock, config }: AppContext,
  { node: name }: GuestState,
  node: NodeState | undefined,
): string | undefined => {
  if (!node) return `I know nothing of its node ${shown(name)}.`
  if (node.reach !== 'offline') return undefined
  const moment = { now: clock.now(), timeZone: config.timeZone }
  return `Its node ${shown(name)} is ${reachWords(node.reach, node.since, moment)}.`
}

/** Newest first, of all storages that answer. Returns an error only if none does. */
export const backupsOf = async (
  app: RouteServices,
  read: LiveRead,
  { site, vmid }: Pick<GuestState, 'site' | 'vmid'>,
  onUnread?: (storage: string) => void,
): Promise<Got<GuestBackupRow[]>> => {
  const { nodes, storages } = onlySite(app.cluster.snapshot(), site)
  const { owners, cluster } = app.sites.of(site)
  const guest = cluster.guest(vmid)
  const identity = guest && owners.identityOf(guest)
  const online = new Set(nodes.filter((n) => n.reach === 'online').map((n) => n.name))
  const places = storages.flatMap((s) => {
    const node = s.nodes.find((name) => online.has(name))
    return s.condition === 'available' && s.content.includes('backup') && node
      ? [{ id: s.id, node, storage: s.storage }]
      : []
  })
  // PVEAuditor cannot see backups (lib/cluster/state/build.ts), so use the token that creates them.
  const lists = await Promise.all(
    places
      .slice(0, MOST_STORES)
      .map(async ({ id, node, storage }): Promise<Got<GuestBackupRow[]>> => {
        const got = await read((o) =>
          app.proxmox.nodes.storageContent(node, storage, 'backup', {
            ...o,
            role: 'operate',
            vmid,
          }),
        )
        if (got.error) onUnread?.(id)
        if (got.error) return got
        const files = got.value
          .filter((f) => f.vmid === vmid)
          .map(
            (f): GuestBackupRow => ({
              ...f,
              storage: id,
              isSavedState: isSavedState(f),
              owner: owners.of(f, identity),
            }),
          )
        return { value: files }
      }),
  )
  const files = lists.flatMap((list) => list.value ?? [])
  const failure = lists.find((list) => list.error)
  if (files.length === 0 && failure?.error) return failure
  return { value: files.sort((a, b) => (b.ctime ?? 0) - (a.ctime ?? 0)) }
}
