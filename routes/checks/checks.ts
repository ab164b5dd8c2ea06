/** `/services` and `/checks/:name`: the pages of service checks. */

import { keyOf } from '../../lib/base/keys.ts'
import { refIn } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import { findByService } from '../../lib/cluster/applications/find.ts'
import { idOf } from '../../lib/cluster/checks/define.ts'
import { type CheckProposal, proposalsFor } from '../../lib/cluster/checks/proposals.ts'
import type { ServiceOwner } from '../../lib/cluster/inside/types.ts'
import { machineKey } from '../../lib/cluster/machine.ts'
import { listMachines, type MachineState } from '../../lib/cluster/state/machines.ts'
import { covers } from '../../lib/safety/accounts/auth.ts'
import { type CheckPage, checkPage, checkPageJson, checkText } from '../../views/checks/check.ts'
import { type ServicesAdmin, servicesPage } from '../../views/checks/services.ts'
import { judged } from '../../views/checks/state.ts'
import { shownPanels } from '../../views/panels/index.ts'
import { askedOf, extraOf } from '../cluster/panel-data.ts'
import { panelShapes } from '../cluster/schemas.ts'
import type { AppContext } from '../context.ts'
import { noFields } from '../http/fields.ts'
import { baseForOtherDevices, baseOf, toPlainBase } from '../http/public-url.ts'
import { callerIn } from '../http/request.ts'
import type { Ctx } from '../http/respond.ts'
import { pageTypes, route } from '../http/route.ts'
import { readLeaveAlone } from '../incidents/left-alone.ts'
import { containersOf } from './containers.ts'
import { addressOf, formFor } from './form.ts'
import { maintenanceOf } from './maintenance.ts'
import { briefly } from './patience.ts'
import * as schemas from './schemas.ts'

/** As many as one click can try. */
export const MOST_PROPOSALS = 100

const isAdmin = (c: Ctx): boolean => covers(callerIn(c).scope, 'admin')

export const proposalsOf = (
  app: AppContext,
  among: readonly MachineState[] = listMachines(app.cluster.snapshot()),
): CheckProposal[] => {
  const guests = among.flatMap((guest) => {
    const inside = app.sites.find(guest.site)?.insides?.of(machineKey(guest))
    const address = inside && (guest.kind === 'node' ? guest.address : addressOf(app, guest))
    const sites = app.sites.find(guest.site)?.virtualHosts?.of(machineKey(guest))
    const applications = app.applications.of(guest.site, machineKey(guest))
    const nameApplication = (owner: ServiceOwner | undefined) =>
      findByService(applications, owner)?.name
    return inside && address
      ? {
          ref: refIn(guest.site, guest.vmid ?? guest.name),
          isNode: guest.kind === 'node',
          name: guest.name,
          address,
          inside,
          sites,
          nameApplication,
        }
      : []
  })
  const checks = app.checks.list().map(({ check }) => check)
  return proposalsFor(guests, checks)
}

const readVirtualHosts = (app: AppContext, guests: readonly MachineState[]): Promise<void>[] =>
  guests.flatMap((guest) => app.sites.find(guest.site)?.virtualHosts?.read(guest) ?? [])

const adminPartOf = (app: AppContext): ServicesAdmin => {
  const taken = new Set(app.auth.wallKeys.list().map(({ name }) => name))
  let number = 1
  while (taken.has(`status page ${number}`)) number += 1
  return {
    proposals: proposalsOf(app).slice(0, MOST_PROPOSALS),
    keyName: `status page ${number}`,
    texts: app.checks.statusTexts(),
  }
}

export const list = route(
  {
    method: 'get',
    path: paths.services(),
    bySite: true,
    scope: 'view',
    summary: 'All service checks with their status, uptime and response time.',
    query: schemas.listQuery,
    response: () => panelShapes().checks,
    types: pageTypes,
  },
  async ({ c, caller, query, send }, app) => {
    // Guests with DHCP are asked for their address only once somebody needs it.
    if (isAdmin(c))
      await briefly(app.clock, [
        ...app.sites.all.map((site) => site.guestAddresses.watch()),
        ...readVirtualHosts(app, listMachines(app.cluster.snapshot())),
      ])
    const snapshot = app.cluster.snapshot()
    const extra = { ...extraOf(app, false, caller), asked: askedOf(c) }
    const containers = containersOf(app, snapshot)
    const list = { snapshot, extra, containers, query: { ...extra.asked, page: query.page } }
    return send({
      html: () => servicesPage(list, isAdmin(c) ? adminPartOf(app) : undefined),
      text: () => shownPanels.checks.text(snapshot, extra),
      json: () => shownPanels.checks.json(snapshot, extra),
    })
  },
)

export const params = { name: 'The name of the check.' }

export const pageOf = (c: Ctx, app: AppContext, name: string): CheckPage => {
  const { checks, cluster, clock, config } = app
  const state = { ...checks.find(name), day: checks.day(name) }
  const extra = { ...extraOf(app, false), checks: () => [state] }
  const token = isAdmin(c) && state.check.type === 'push' && checks.tokenOf(name)
  const shown = judged(cluster.snapshot(), extra)[0]!
  const { guest, last } = shown
  return {
    ...shown,
    now: clock.now(),
    timeZone: config.timeZone,
    history: checks.history(name),
    results: checks.results(name),
    outages: checks.outages(name),
    proposals:
      isAdmin(c) && guest && last?.advice
        ? proposalsOf(app, [guest]).filter((one) => !one.site && !one.improvement)
        : [],
    hasParent: checks
      .list()
      .some(({ check }) => idOf(check.name) === idOf(state.check.dependsOn ?? '')),
    mayRun: covers(callerIn(c).scope, 'operate'),
    maintenance: maintenanceOf(app, state.check.name),
    leaveAlone: readLeaveAlone(app, callerIn(c), { object: keyOf('check', state.check.name) }),
    form: isAdmin(c) ? formFor(app, state.check) : undefined,
    hasFormerUrl: checks.hasFormerToken(name),
    pushUrl: token
      ? `${toPlainBase(c, app, baseForOtherDevices(c, app) ?? baseOf(c, app))}${paths.checkPush(token)}`
      : undefined,
  }
}

export const show = route(
  {
    method: 'get',
    path: paths.check(':name'),
    scope: 'view',
    params,
    summary:
      'One check, with its uptime and response time by the hour, its last results and its outages.',
    response: schemas.check,
    types: pageTypes,
    outcomes: { 404: 'There is no such check.' },
  },
  ({ c, params: { name }, send }, app) => {
    const page = pageOf(c, app, name)
    return send({
      html: () => checkPage(page),
      text: () => checkText(page),
      json: () => checkPageJson(page),
    })
  },
)

export const run = route(
  {
    method: 'post',
    path: paths.checkAction(':name', 'run'),
    scope: 'operate',
    params,
    // Longer than the longest timeout of a check.
    limits: { ms: 65_000 },
    summary: 'Runs a check now.',
    body: noFields,
    response: schemas.check,
    outcomes: { 404: 'There is no such check.' },
  },
  async ({ c, params: { name }, done }, app) => {
    await app.checks.runNow(name)
    return done(paths.check(name), { json: () => checkPageJson(pageOf(c, app, name)) })
  },
)
