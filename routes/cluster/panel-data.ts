/** The data of the panels: cluster snapshot, time, load history, running actions. */

import { days } from '../../lib/base/clock.ts'
import { hideCommand } from '../../lib/base/hidden-commands.ts'
import { keyOf } from '../../lib/base/keys.ts'
import { lazy } from '../../lib/base/lazy.ts'
import { valueWithoutSecrets } from '../../lib/base/mask/mask.ts'
import type { LiveName } from '../../lib/base/urls.ts'
import { whyNot } from '../../lib/cluster/proxmox/guest-actions.ts'
import { clusterOf } from '../../lib/cluster/sites/rows.ts'
import type { ClusterSnapshot, GuestState } from '../../lib/cluster/state/types.ts'
import type { Caller } from '../../lib/safety/accounts/auth.ts'
import type { Approval } from '../../lib/safety/approvals.ts'
import { isOpenQuestion } from '../../lib/safety/questions.ts'
import { riskOf } from '../../lib/safety/risk.ts'
import type { Safety } from '../../lib/safety/safety.ts'
import { roleToApprove } from '../../lib/tools/approvers.ts'
import { runForViewers } from '../../lib/workspaces/agents/for-viewers.ts'
import { OWN_TAG } from '../../lib/workspaces/environments/build/ownership.ts'
import { selectDown } from '../../views/checks/down.ts'
import type {
  GuestQuery,
  PanelData,
  PendingApproval,
  RowVerb,
  Wake,
} from '../../views/panels/types.ts'
import type { AppContext } from '../context.ts'
import { rowsOf } from '../environments/rows.ts'
import { formIn } from '../http/page-formats.ts'
import { siteIn } from '../http/request.ts'
import type { Ctx } from '../http/respond.ts'
import { repairOffers } from '../incidents/fixes.ts'
import { measureProgress } from '../jobs/repair-of.ts'
import { safetyNow } from '../safety/status.ts'
import { copiesIn, readFeed } from './history.ts'
import { curvesOf } from './load-history.ts'
import { versionOf } from './node-versions.ts'
import { midnightOf, todayOf } from './today.ts'

const SHOWN_ENDED = 5
const MOST_REPAIRS = 50
const SHOWN_RUNS = 2

export type PanelContext = Pick<
  AppContext,
  | 'safety'
  | 'clock'
  | 'config'
  | 'events'
  | 'incidents'
  | 'cluster'
  | 'tools'
  | 'stop'
  | 'failure'
  | 'macOf'
  | 'sites'
  | 'hasSshKey'
  | 'llm'
  | 'claude'
  | 'environments'
  | 'runbooks'
  | 'checks'
  | 'applications'
  | 'jobs'
  | 'records'
  | 'investigations'
>

/** What panels show besides the cluster snapshot; `viewer` decides which events and commands. */
export const extraOf = (
  app: PanelContext,
  withEvents: boolean,
  viewer?: Pick<Caller, 'scope'>,
): PanelData => {
  const { clock, config, cluster, tools, safety, stop } = app
  const now = clock.now()
  const openOnly = viewer?.scope === 'view'
  const snapshot = cluster.snapshot()
  const state = stop.state()
  return {
    now,
    timeZone: config.timeZone,
    events: withEvents ? readFeed(app, openOnly) : [],
    thresholds: app.incidents.thresholds.of,
    problems: app.incidents.problems(),
    incidents: {
      open: app.incidents.active(),
      ended: app.incidents.ended({ endedSince: now - days(1), limit: SHOWN_ENDED }),
    },
    resolvedToday: () =>
      app.incidents
        .endedCounts(midnightOf(now, config.timeZone))
        .reduce((sum, { count }) => sum + count, 0),
    repairedToday: () =>
      app.incidents
        .ended({ endedSince: midnightOf(now, config.timeZone), limit: MOST_REPAIRS })
        .filter(({ end }) => end?.cause.is === 'action'),
    clearing: app.incidents.clearing(),
    hasSshKey: app.hasSshKey,
    past: curvesOf(cluster, snapshot, now, config.timeZone),
    underWay: tools.running().map(({ tool, target, who, startedAt }) => ({
      tool,
      target,
      who,
      since: startedAt,
    })),
    stopped: state.pressed ? { by: state.by, at: state.at } : undefined,
    safety: safetyNow(app),
    whyProtected: whyProtected(safety),
    isEnvironment: ({ tags }) => tags.includes(OWN_TAG),
    isCopy: copiesIn(app),
    addressOf: ({ site, vmid }) => app.sites.find(site)?.guestAddresses.of(vmid),
    fileSystemsOf: ({ site, vmid }) =>
      app.sites.find(site)?.insides?.of(keyOf('guest', vmid))?.fileSystems,
    updatesOf: ({ site, vmid }) => app.sites.find(site)?.guestUpdates?.of(vmid),
    softwareOf(node) {
      const updates = cluster.probes.node('updates', node)
      return { version: versionOf(app, node), updates: updates.isKnown ? updates.value : undefined }
    },
    wakes: wakesOf(app, snapshot),
    failure: app.failure(),
    whyNot: refusals(snapshot, state.pressed),
    today: withEvents ? todayOf(app, now, openOnly) : undefined,
    costs: app.llm.costs(),
    environments: () => rowsOf(app),
    claude: () => claudeOf(app),
    applications: lazy(app.applications.list),
    downChecks: selectDown(app.checks.list(), app.incidents.isTurnedOff),
    checks: lazy(() =>
      app.checks.list().map((one) => ({ ...one, day: app.checks.day(one.check.name) })),
    ),
    repairOf: repairOffers(app),
    progressOf: (incident) => measureProgress(app.runbooks.jobOf(incident)),
    isInvestigated: (incident) => app.investigations.of(incident)?.job.state === 'running',
    approvalOf(incident) {
      const id = app.runbooks.approvalOf(incident)
      const approval = id === undefined ? undefined : safety.approvals.current(id)
      return approval?.state === 'open' ? approval.id : undefined
    },
    ...listRequests(app, openOnly),
  }
}

const listRequests = (
  { safety, clock }: PanelContext,
  openOnly: boolean,
): Pick<PanelData, 'waiting' | 'requests'> => {
  const open = safety.approvals.waiting()
  const lines = open.map(lineOf)
  const requests = openOnly ? lines.map(hideCommand) : valueWithoutSecrets(lines)
  return { requests, waiting: requests.filter((_, i) => !isOpenQuestion(open[i]!, clock.now())) }
}

const claudeOf = ({ claude }: PanelContext) => ({
  logins: claude.targets().map((one) => ({ ...one, login: claude.login.lastStatus(one.name) })),
  runs: claude.list({ limit: SHOWN_RUNS }).map(runForViewers),
})

/** Oldest first, with only the fields that a page shows. */
export const waitingOf = ({ approvals }: Pick<Safety, 'approvals'>): PendingApproval[] =>
  approvals.waiting().map(lineOf)

export const lineOf = (a: Approval): PendingApproval => ({
  id: a.id,
  card: a.card,
  tool: a.tool,
  args: a.args,
  target: a.target,
  label: a.label,
  tier: a.tier,
  risk: riskOf(a),
  isForAdmins: roleToApprove(a) === 'admin',
  plan: { title: a.plan.title, goes: a.plan.goes, expected: a.plan.expected },
  by: a.askedBy,
  kind: a.askedKind,
  since: a.askedAt,
  expires: a.expiresAt,
})

/** Builds the graph when the first row asks: most panels show no guests. */
const whyProtected = (safety: Pick<Safety, 'protection'>) => {
  const by = lazy(
    () => new Map(safety.protection()?.protectedObjects.map((s) => [s.key, s.why[0]])),
  )
  return (key: string) => by().get(key)
}

/** The last wake-up attempt of each node that is not online. */
const wakesOf = ({ tools, macOf }: PanelContext, { nodes }: ClusterSnapshot): Map<string, Wake> =>
  new Map(
    nodes.map(({ name, reach, mac }) => {
      const action = reach === 'online' ? undefined : tools.last(keyOf('node', name))
      const ended =
        action?.tool === 'wake_node' && action.endedAt !== undefined ? action : undefined
      const last = ended && {
        at: ended.endedAt!,
        tookS: (ended.endedAt! - ended.startedAt) / 1000,
        woken: ended.state === 'done' || ended.state === 'warnings',
      }
      return [name, { mac: mac ?? macOf(name), last }]
    }),
  )

/** `?q=home&sort=cpu` of a page or a fragment. */
export const askedOf = (c: Ctx): GuestQuery => ({
  q: (c.req.query('q') ?? '').slice(0, 100),
  sort: c.req.query('sort') ?? '',
  only: c.req.query('only'),
  site: siteIn(c),
})

/**
 * The id of the last update that a page contains if it is rendered right after this call; its
 * stream begins there. Undefined if the page differs from the stream: searched, sorted, or not
 * HTML.
 */
export const lastUpdate = (
  c: Ctx,
  { live }: Pick<AppContext, 'live'>,
  panels: readonly LiveName[],
): string | undefined => {
  const { q, sort, only, site } = askedOf(c)
  return formIn(c) === 'html' && !q && !sort && !only && !site
    ? live.upTo(['sentence', ...panels])
    : undefined
}

/** Why the tool executor would refuse, so that pages disable such buttons. */
const refusals = (snapshot: ClusterSnapshot, stopped: boolean) => {
  const online = new Map(snapshot.nodes.map((n) => [n.name, n.reach === 'online']))
  return (guest: GuestState, verb: RowVerb): string | undefined => {
    if (stopped) return 'STOP is pressed.'
    if (clusterOf(snapshot, guest.site).quorate === false) return 'The cluster has no quorum.'
    const { vmid, kind, name, word: status, lock, template, node } = guest
    return whyNot(verb, { vmid, kind, name, status, lock, template, nodeOnline: online.get(node) })
  }
}
