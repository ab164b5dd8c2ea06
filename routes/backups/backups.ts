/** `/backups` and `/backups/:vmid`. */

import * as z from 'zod'
import { days } from '../../lib/base/clock.ts'
import { AppError } from '../../lib/base/errors.ts'
import { keyOf } from '../../lib/base/keys.ts'
import { guestRef, siteOfKey } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import { areBackupsListed } from '../../lib/cluster/backups/condition.ts'
import { listLeftOut } from '../../lib/cluster/backups/restorable.ts'
import { canTake } from '../../lib/cluster/proxmox/backup-jobs.ts'
import { isUnfinished } from '../../lib/cluster/proxmox/storage.ts'
import type { BackupJob } from '../../lib/cluster/proxmox/types.ts'
import { partsOf } from '../../lib/cluster/sites/rows.ts'
import type { BackupState, GuestState } from '../../lib/cluster/state/types.ts'
import { coveredBy, proposeHour } from '../../lib/jobs/backups/due-tests.ts'
import type { TestStore } from '../../lib/jobs/backups/test-store.ts'
import { FIRST_VMID } from '../../lib/jobs/backups/vmids.ts'
import { covers, type Scope } from '../../lib/safety/accounts/auth.ts'
import { whyTestsPause } from '../../lib/tools/backups/scheduled.ts'
import { serversFold } from '../../views/backup-servers/servers.ts'
import type { DeletedRow } from '../../views/backups/deleted.ts'
import {
  type GuestBackupsPage,
  guestBackupsJson,
  guestBackupsPage,
  guestBackupsText,
  type ListedBackup,
} from '../../views/backups/guest.ts'
import type { Scheduled } from '../../views/backups/model.ts'
import { NIGHTS } from '../../views/backups/nights.ts'
import {
  type BackupsPage,
  backupsJson,
  backupsPage,
  backupsText,
} from '../../views/backups/overview.ts'
import { judged } from '../../views/checks/state.ts'
import type { GuestBackupRow } from '../../views/cluster/guest.ts'
import { readServers } from '../backup-servers/servers.ts'
import { guestArgs } from '../cluster/actions.ts'
import { backupsOf } from '../cluster/guest.ts'
import { createReader } from '../cluster/live-reads.ts'
import { extraOf } from '../cluster/panel-data.ts'
import type { AppContext, RouteServices } from '../context.ts'
import { maybe, maybeWhole } from '../http/fields.ts'
import { callerIn } from '../http/request.ts'
import type { Ctx } from '../http/respond.ts'
import { pageTypes, route } from '../http/route.ts'
import { createJudge } from './judge.ts'
import * as schemas from './schemas.ts'

type Site = AppContext['sites']['home']

const jobsIn = async (app: RouteServices, { proxmox, cluster }: Site): Promise<BackupJob[]> =>
  cluster.snapshot().parts.resources.failure
    ? []
    : (
        (await createReader(app)((options) => proxmox.cluster.backupJobs(options))).value ?? []
      ).filter(({ enabled }) => enabled)

/** The keys of the guests that are being backed up. */
const runningIn = ({ tools }: RouteServices): Set<string> =>
  new Set(tools.running().flatMap(({ tool, target }) => (tool === 'guest_backup' ? target : [])))

const scheduledOf = (
  running: Set<string>,
  site: Site,
  guest: GuestState | undefined,
  state: BackupState | undefined,
  tests: TestStore,
): Scheduled => {
  const isTested = state && tests.latest(state.site).has(state.vmid)
  const own = isTested ? tests.of(state.site, state.vmid) : []
  const volumes = guest && site.inventory.of(guest.vmid)?.leftOut
  return {
    isRunning: guest !== undefined && running.has(keyOf('guest', guestRef(guest))),
    leftOut: state ? listLeftOut(state, volumes, state.points?.[0], own) : volumes,
  }
}

const diskStoragesIn = ({ cluster }: Site): string[] => [
  ...new Set(
    cluster
      .snapshot()
      .storages.filter(({ content }) => content.includes('rootdir') || content.includes('images'))
      .map(({ storage }) => storage),
  ),
]

/** Restore tests and drills number their guests from FIRST_VMID, and stay below a million. */
const isTemporary = (vmid: number): boolean => vmid >= FIRST_VMID && vmid < 1_000_000

const deletedIn = ({ id: site, cluster }: Site): DeletedRow[] => {
  const { parts, deletedGuests = [] } = cluster.snapshot()
  // A guest that cannot be read is not deleted.
  if (parts.guests.failure || parts.guests.at === undefined) return []
  return deletedGuests
    .filter(({ vmid }) => !isTemporary(vmid))
    .map((guest) => ({ ...guest, ref: guestRef({ site, vmid: guest.vmid }) }))
}

const checkNames = ({ clusterJobs }: RouteServices, { id }: Site, vmids: number[]): string[] => {
  const refs = new Set(vmids.map((vmid) => guestRef({ site: id, vmid })))
  const checks = clusterJobs.siteOf(id).allChecks()
  return checks.flatMap(({ check }) => (refs.has(check.guest ?? '') ? check.name : []))
}

const may = (c: Ctx, scope: 'operate' | 'admin'): boolean => covers(callerIn(c).scope, scope)

export const overviewOf = async (c: Ctx, app: AppContext, from = 0): Promise<BackupsPage> => {
  const { sites, records, clock } = app
  const snapshot = app.cluster.snapshot()
  const judge = createJudge(app)
  const running = runningIn(app)
  const guests = new Map(snapshot.guests.map((guest) => [guestRef(guest), guest]))
  const shownSites = sites.all.filter(
    ({ id }) => snapshot.sites?.some((shown) => shown.id === id) ?? true,
  )
  const failures = app.incidents.backupFailures.since(clock.now() - days(NIGHTS))
  const failing = judged(snapshot, extraOf(app, false)).filter(({ is }) => is === 'down')
  return {
    now: clock.now(),
    timeZone: app.config.timeZone,
    mayAct: may(c, 'operate'),
    from,
    isUnread: shownSites.some(({ cluster }) => cluster.snapshot().parts.backups.at === undefined),
    guests: snapshot.backups
      .filter(({ site, vmid }) => !records.copies.has(site, vmid))
      .map((state) => {
        const guest = guests.get(guestRef(state))
        const key = keyOf('guest', guestRef(state))
        const test = records.tests.latest(state.site).get(state.vmid)
        const problem = app.incidents.problemsOf(key).find(({ severity }) => severity === 'crit')
        const isDown =
          failing.some((one) => one.guest === guest) || (problem && guest?.condition !== 'running')
        return {
          ...scheduledOf(running, sites.of(state.site), guest, state, app.records.tests),
          state,
          isSure: areBackupsListed(partsOf(snapshot, state.site).backups),
          test,
          tests: test ? records.tests.of(state.site, state.vmid) : [],
          failures: failures.filter(({ object }) => object === key).map(({ at }) => at),
          outage: guest && isDown ? { incident: problem?.incident } : undefined,
          restorable: judge(state),
        }
      }),
    deleted: shownSites.flatMap(deletedIn).sort((a, b) => b.last.at - a.last.at),
    schedules: sites.all.map((site) => ({
      ...{ site: site.id, name: site.name },
      plan: records.tests.planOf(site.id),
      whyPaused: whyTestsPause(app.clusterJobs, site.id),
      proposedHour: proposeHour(site.cluster.snapshot(), app.config.timeZone),
      storages: diskStoragesIn(site),
      guests: site.cluster
        .snapshot()
        .guests.filter(({ vmid, template }) => !template && !records.copies.has(site.id, vmid))
        .map(({ vmid, name }) => ({ value: String(vmid), text: `${vmid} ${name}` })),
      checks: checkNames(app, site, coveredBy({}, site.cluster.snapshot())),
    })),
  }
}

export const list = route(
  {
    method: 'get',
    path: paths.backups(),
    bySite: true,
    scope: 'view',
    summary:
      'For each guest: its last complete backup, restore test, left-out volumes and next run.',
    query: () =>
      z.object({
        from: maybeWhole(0, 1_000_000).meta({ description: 'The first row of the page' }),
        guest: maybe(40).meta({ description: 'Redirects to the backups of this guest' }),
      }),
    response: schemas.overview,
    types: pageTypes,
  },
  async ({ c, caller, query: { from, guest }, send }, app) => {
    if (guest?.trim()) return c.redirect(paths.guestBackups(guest.trim()), 303)
    const page = await overviewOf(c, app, from)
    return send({
      html: () => backupsPage(page, serversFold(readServers(app, caller))),
      text: () => backupsText(page),
      json: () => backupsJson(page),
    })
  },
)

const listed = (one: GuestBackupRow): ListedBackup => {
  const state = one.verified === 'failed' ? 'corrupt' : one.verified ? 'verified' : 'complete'
  return {
    ...{
      volid: one.volid,
      storage: one.volid.split(':')[0]!,
      at: (one.ctime ?? 0) * 1000,
      size: one.size,
    },
    state: isUnfinished(one) ? 'unfinished' : state,
    isProtected: one.protected,
    isSavedState: one.isSavedState === true,
    isForeign: one.owner === 'foreign',
    hasFiles: one.format?.startsWith('pbs-') === true,
  }
}

const readBackups = async (
  app: RouteServices,
  { id, cluster }: Site,
  vmid: number,
): Promise<GuestBackupsPage['backups']> => {
  const { storages, backups, deletedGuests = [] } = cluster.snapshot()
  const unread = storages
    .filter(({ content, condition }) => content.includes('backup') && condition !== 'available')
    .map((storage) => storage.id)
  unread.push(...(backups.find((one) => one.vmid === vmid)?.disabledStorages ?? []))
  // The kept listing of a disabled storage can hold the last backup of a deleted guest.
  const kept = deletedGuests.find((one) => one.vmid === vmid)?.last.storage
  if (kept && !storages.some(({ id }) => id === kept)) unread.push(kept)
  const got = await backupsOf(app, createReader(app), { site: id, vmid }, (one) => unread.push(one))
  return got.error ? got : { value: { found: got.value.map(listed), unread } }
}

export const pageOf = (c: Ctx, app: AppContext, ref: string): Promise<GuestBackupsPage> =>
  buildGuestBackups(app, ref, callerIn(c).scope)

export const buildGuestBackups = async (
  app: RouteServices,
  ref: string,
  scope: Scope,
): Promise<GuestBackupsPage> => {
  const { vmid, cluster: id } = guestArgs(ref)
  const site = app.sites.of(id)
  const guest = site.cluster.guest(vmid)
  const [jobs, backups] = await Promise.all([jobsIn(app, site), readBackups(app, site, vmid)])
  if (!guest && backups.value?.found.length === 0 && backups.value.unread.length === 0)
    throw new AppError('not-found', `There is no guest ${ref}, and no backup of one.`)
  const state = app.cluster.snapshot().backups.find((one) => one.site === id && one.vmid === vmid)
  return {
    ...{ now: app.clock.now(), timeZone: app.config.timeZone, ref, name: guest?.name, backups },
    ...scheduledOf(runningIn(app), site, guest, state, app.records.tests),
    state,
    restorable: state && createJudge(app)(state),
    tests: app.records.tests.of(id, vmid),
    jobs: jobs.filter((job) => guest && canTake(job, guest)),
    jobsIncident: app.incidents
      .active()
      .find(({ kind, object }) => kind === 'backup.job-broken' && siteOfKey(object) === id)?.id,
    storages: diskStoragesIn(site),
    mayAct: covers(scope, 'operate'),
    checks: checkNames(app, site, guest ? [vmid] : []),
    isAdmin: covers(scope, 'admin'),
  }
}

export const params = { vmid: 'The number of the guest, which may have been deleted.' }

export const show = route(
  {
    method: 'get',
    path: paths.guestBackups(':vmid'),
    scope: 'view',
    params,
    summary: 'The backups of a guest, with the results of their restore tests.',
    response: schemas.ofGuest,
    types: pageTypes,
    outcomes: { 404: 'There is no such guest, and no backup of one.' },
  },
  async ({ c, params: { vmid }, send }, app) => {
    const page = await pageOf(c, app, vmid)
    return send({
      html: () => guestBackupsPage(page),
      text: () => guestBackupsText(page),
      json: () => guestBackupsJson(page),
    })
  },
)
