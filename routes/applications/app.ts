/** `GET /apps/:id`: one application. */
import * as z from 'zod'
import { days } from '../../lib/base/clock.ts'
import { parseKey } from '../../lib/base/keys.ts'
import { isBelow } from '../../lib/base/sanitize.ts'
import { keyIn, refIn } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import { toApplicationJson } from '../../lib/cluster/applications/json.ts'
import type { JudgedApplication } from '../../lib/cluster/applications/types.ts'
import { isFileOf } from '../../lib/cluster/changes/services/compare.ts'
import type { ServiceState } from '../../lib/cluster/changes/services/types.ts'
import { findMachine } from '../../lib/cluster/state/machines.ts'
import type { TrialInput } from '../../lib/jobs/trials/types.ts'
import { listWaysBack } from '../../lib/jobs/versions/ways-back.ts'
import type { Caller } from '../../lib/safety/accounts/auth.ts'
import { type AppPage, type AppState, appPage, appText } from '../../views/applications/app.ts'
import { measureAvailability, SHOWN_DAYS } from '../../views/applications/availability.ts'
import { listEntries } from '../../views/applications/history.ts'
import { listAssurances, type ProtectionView } from '../../views/applications/protection.ts'
import { listTiles } from '../../views/applications/tiles.ts'
import { hasUpdate } from '../../views/applications/update.ts'
import { usageJson } from '../../views/applications/usage.ts'
import { judged } from '../../views/checks/state.ts'
import { iso } from '../../views/components/panel-frame.ts'
import { application as applicationSchema } from '../api/applications.ts'
import { createJudge } from '../backups/judge.ts'
import { proposalsOf } from '../checks/checks.ts'
import { extraOf } from '../cluster/panel-data.ts'
import type { AppContext } from '../context.ts'
import { pageTypes, route } from '../http/route.ts'
import { readLead } from '../incidents/lead.ts'
import { readLeaveAlone } from '../incidents/left-alone.ts'
import { createAddressFinder, readAddresses } from './addresses.ts'
import { APP_PARAMS, findApplication, NO_SUCH_APP } from './find.ts'
import { isIncidentOf, readPast } from './history.ts'
import { appRow, toAppRow, usage } from './schemas.ts'
import { createUpdateFinder } from './updates.ts'
import { readUsage } from './usage.ts'

/** A VM has a terminal only if it is a host of jarvis.yaml, but it always has a console. */
const findShell = (
  { terminals }: AppContext,
  { site, machine }: JudgedApplication,
): AppState['shell'] => {
  if (!machine) return undefined
  const { kind, ref } = parseKey(machine)
  const target = terminals.targets().find(({ key }) => key === keyIn(site, machine))
  if (target) {
    // The link leads to the terminal that is open there, or to the reason why none can be opened.
    const isNew = !target.whyNot && !terminals.list().some((one) => one.target === target.key)
    return {
      text: 'Terminal',
      href: paths.terminals(target.key),
      opens: isNew ? target.key : undefined,
    }
  }
  return kind === 'guest' ? { text: 'Console', href: paths.console(refIn(site, ref)) } : undefined
}

const findRestart = (
  { jobs }: AppContext,
  { id, site, machine }: JudgedApplication,
): number | undefined => {
  const job = machine ? jobs.openOn(keyIn(site, machine)) : undefined
  if (job?.kind !== 'application-restart' || job.state !== 'running') return undefined
  return (job.input as TrialInput).parts[0]?.part === id ? job.id : undefined
}

const readState = (app: AppContext, caller: Caller, application: JudgedApplication): AppState => {
  const { id, site, machine = '', services, checks, needs } = application
  const [snapshot, extra] = [app.cluster.snapshot(), extraOf(app, false, caller)]
  const tile = listTiles(snapshot, extra).find((one) => one.application?.id === id)
  const { cluster, hasSsh, insides } = app.sites.find(site) ?? {}
  const host = cluster && findMachine(cluster.snapshot(), machine)
  const isAdmin = caller.scope === 'admin'
  const proposals = isAdmin && host ? proposalsOf(app, [{ ...host, site }]) : []
  return {
    now: extra.now,
    timeZone: extra.timeZone,
    application,
    state: tile?.state ?? application.state,
    address: createAddressFinder(app)(application),
    shell: isAdmin ? findShell(app, application) : undefined,
    restart: findRestart(app, application),
    leads: app.incidents
      .active()
      .filter((one) => one.id === tile?.incident || isIncidentOf(application, one))
      .map((incident) => readLead(app, caller, incident)),
    leftAlone: readLeaveAlone(app, caller, { application }),
    checks: judged(snapshot, extra).filter(({ check }) => checks.includes(check.name)),
    needs: app.applications
      .listOn(site, application.machine)
      .filter((one) => needs.includes(one.id)),
    containers: insides?.of(machine)?.containers ?? [],
    usage: readUsage(app, application),
    canAct: caller.scope !== 'view' && hasSsh === true && host?.condition === 'running',
    proposals: proposals.filter(
      ({ owner, site }) => !site && services.some(({ name }) => name === owner),
    ),
  }
}

/** The files that an owner is most likely to edit come first. */
const listFiles = (
  { sites }: AppContext,
  { site, machine = '', services }: JudgedApplication,
): string[] => {
  const survey = sites.find(site)?.changes.surveyOf(machine)
  const own = survey?.services.filter(({ name }) => services.some((one) => one.name === name)) ?? []
  const rank = (path: string): number => {
    if (/compose[^/]*\.ya?ml$/.test(path)) return 0
    return /\.(?:ya?ml|env|conf|toml|ini|json|cfg)$|file$/.test(path) ? 1 : 2
  }
  return Object.entries(survey?.files ?? {})
    .filter(
      ([path, { type, id }]) => type === 'file' && id && own.some((one) => isFileOf(one, path)),
    )
    .map(([path]) => path)
    .sort(
      (a, b) => rank(a) - rank(b) || a.split('/').length - b.split('/').length || (a < b ? -1 : 1),
    )
}

/** Jarvis copies each text, so a file without a copy is binary or holds a key. Without copies, only the editor can tell. */
const mayBeText = ({ sites }: AppContext, { site, machine = '' }: JudgedApplication) => {
  const { copies, surveyOf } = sites.find(site)?.changes ?? {}
  const files = copies?.isOn() ? surveyOf?.(machine)?.files : undefined
  return (path: string): boolean =>
    !files || files[path]?.size === 0 || copies!.has(files[path]?.id)
}

const MOST_FOLDERS = 8

/** A container sees only its volumes. A unit may use any mount of its machine, so all count for it. */
const selectUsed = (mounts: readonly string[], services: readonly ServiceState[]): string[] => {
  if (services.length === 0 || services.some(({ volumes }) => !volumes)) return [...mounts]
  const volumes = services.flatMap((one) => one.volumes ?? [])
  return mounts.flatMap((mount) =>
    volumes.some((one) => isBelow(mount, one))
      ? mount
      : volumes.filter((one) => isBelow(one, mount)),
  )
}

/** Gathers what Jarvis could put back for an application, and which of its data no backup covers. */
const readProtection = (
  app: AppContext,
  application: JudgedApplication,
): ProtectionView | undefined => {
  const { site, machine } = application
  if (!machine) return undefined
  const { changes, inventory } = app.sites.of(site)
  const { kind, ref } = parseKey(machine)
  const vmid = Number(ref)
  const services = (changes.surveyOf(machine)?.services ?? []).filter(({ name }) =>
    application.services.some((one) => one.name === name),
  )
  const { leftOut = [], mountPoints = {} } = inventory.of(vmid) ?? {}
  const mounts = [
    ...leftOut.flatMap((key) => mountPoints[key] ?? []),
    ...services.flatMap(({ shares = [] }) => shares),
  ]
  const backup = app.cluster
    .snapshot()
    .backups.find((one) => one.site === site && one.vmid === vmid)
  return {
    ref: refIn(site, ref),
    isOnNode: kind === 'node',
    waysBack: listWaysBack(app.clusterJobs, application),
    isSurveyed: services.length > 0,
    keepsCopies: changes.copies.isOn(),
    keepsVersions: app.clusterJobs.versionConsent.read() === true,
    backup: backup && createJudge(app)(backup),
    isVital: kind === 'guest' && app.clusterJobs.isVital(site, vmid),
    folders: [...new Set(selectUsed(mounts, services))].slice(0, MOST_FOLDERS),
    disks: leftOut.filter((key) => !mountPoints[key]),
  }
}

const readPage = (app: AppContext, caller: Caller, application: JudgedApplication): AppPage => {
  const { id, site, machine, checks } = application
  const state = readState(app, caller, application)
  const protection = readProtection(app, application)
  const isAdmin = caller.scope === 'admin'
  const isText = mayBeText(app, application)
  const since = state.now - days(SHOWN_DAYS)
  const outages = checks.map(
    (name) => app.checks.outages(name).filter(({ from }) => from > since).length,
  )
  return {
    ...state,
    availability: measureAvailability(checks.map(app.checks.historyByDay), state.now),
    outages: Math.max(0, ...outages),
    assurances: protection ? listAssurances(protection, state) : [],
    updates: createUpdateFinder(app)(application),
    files: listFiles(app, application),
    editor:
      isAdmin && protection
        ? (path) => (isText(path) ? paths.fileEditor(protection.ref, { path }) : undefined)
        : undefined,
    history: listEntries(readPast(app, application)),
    mayAct: caller.scope !== 'view',
    settings: isAdmin
      ? {
          application,
          neighbours: app.applications.listOn(site, machine).filter((one) => one.id !== id),
        }
      : undefined,
  }
}

export const showApp = route(
  {
    method: 'get',
    path: paths.app(':id'),
    scope: 'view',
    // A guest chooses the names of its units, containers and files.
    taints: (c) => c.req.path,
    summary: 'One application: its state, parts, ways back, update, files and history.',
    params: APP_PARAMS,
    response: () =>
      applicationSchema()
        .extend(appRow().shape)
        .extend({
          usage: usage(),
          incidents: z.array(z.int()).meta({ description: 'The ids of its open incidents' }),
          ifItBreaks: z.array(z.strictObject({ isGood: z.boolean(), text: z.string() })),
          history: z.array(z.strictObject({ at: z.string(), text: z.string(), page: z.string() })),
        }),
    types: pageTypes,
    outcomes: NO_SUCH_APP,
  },
  async ({ caller, params, send }, app) => {
    await readAddresses(app)
    const application = findApplication(app, params.id)
    const page = readPage(app, caller, application)
    const { name, id } = application
    return send({
      html: () => appPage(page),
      text: () => appText(page),
      json: () => ({
        ...toApplicationJson(application, listWaysBack(app.clusterJobs, application)),
        ...toAppRow({
          ...page,
          name,
          href: paths.app(id),
          hasUpdate: !!page.updates && hasUpdate(page.updates),
        }),
        usage: usageJson(page.usage),
        incidents: page.leads.map(({ incident }) => incident.id),
        ifItBreaks: page.assurances.map(({ isGood, text }) => ({ isGood, text })),
        history: page.history.map(({ at, text, href }) => ({ at: iso(at), text, page: href })),
      }),
    })
  },
)
