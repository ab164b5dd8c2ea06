/** `/updates`: what waits in guests and on nodes, and the buttons that install it. */

import * as z from 'zod'
import { seconds, sleep } from '../../lib/base/clock.ts'
import { siteNamed } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import { WEEKDAYS } from '../../lib/jobs/schedules/window.ts'
import { flagsOf } from '../../lib/jobs/updates/guest-input.ts'
import type { ExecutorResult } from '../../lib/tools/types.ts'
import { guidedHint } from '../../views/setup/lab.ts'
import {
  type SiteUpdates,
  updatesJson,
  updatesPage,
  updatesText,
} from '../../views/updates/updates.ts'
import { versionsFold } from '../../views/updates/versions.ts'
import { actionOutcomes, answerAction, patienceFor } from '../cluster/actions.ts'
import { createReader } from '../cluster/live-reads.ts'
import { actionDone } from '../cluster/schemas.ts'
import type { AppContext } from '../context.ts'
import { maybe, maybeWhole } from '../http/fields.ts'
import { siteIn } from '../http/request.ts'
import { formOf } from '../http/respond.ts'
import { pageTypes, route } from '../http/route.ts'
import { refreshStaleLists } from './fresh-lists.ts'
import { holdSchema } from './holds.ts'
import { probationSchema } from './probations.ts'
import { scheduleSchema } from './schedule.ts'
import { readKept } from './versions.ts'
import { updatesIn } from './waiting.ts'

const counted = () => z.int().nullable().meta({ description: 'Packages; null = not counted' })
const last = () =>
  z.strictObject({ outcome: z.string(), job: z.int(), at: z.string(), text: z.string() }).nullable()
const images = () =>
  z
    .strictObject({
      at: z.string(),
      error: z.string().nullable(),
      current: z.int(),
      waiting: z.array(z.strictObject({ image: z.string(), from: z.string(), to: z.string() })),
      newerTags: z.array(
        z.strictObject({
          image: z.string(),
          tag: z.string(),
          major: z.boolean(),
          changes: z.array(z.strictObject({ file: z.string(), line: z.int(), text: z.string() })),
        }),
      ),
      leftAlone: z.array(
        z.strictObject({
          image: z.string(),
          reason: z.string(),
          text: z.string(),
          outdated: z.boolean(),
        }),
      ),
    })
    .nullable()
    .meta({ description: 'null = no Docker, or not asked yet' })
const application = () => {
  const maybeText = z.string().nullable()
  return z
    .strictObject({
      name: z.string(),
      updater: z.string(),
      version: maybeText,
      latest: maybeText,
      error: maybeText,
    })
    .nullable()
    .meta({ description: 'Of a container from the community scripts' })
}
const leftOut = () => {
  const named = z.strictObject({ name: z.string(), reason: z.string(), text: z.string() })
  return z
    .strictObject({
      at: z.string(),
      packages: z.array(named.extend({ from: z.string(), to: z.string(), security: z.boolean() })),
      repositories: z.array(named),
    })
    .nullable()
    .meta({ description: 'What an update leaves; null = nothing, or not asked yet' })
}
const response = () =>
  z.strictObject({
    sites: z.array(
      z.strictObject({
        site: z.string().nullable(),
        job: z.int().nullable().meta({ description: 'The update or rehearsal that runs' }),
        schedule: scheduleSchema(),
        probations: z.array(probationSchema()),
        holds: z.array(holdSchema()),
        guests: z.array(
          z.strictObject({
            ...{ vmid: z.int(), name: z.string(), waiting: counted(), checks: z.int() },
            images: images(),
            application: application(),
            leftOut: leftOut(),
            needsReboot: z.string().nullable().meta({ description: 'Why' }),
            last: last(),
          }),
        ),
        nodes: z.array(
          z.strictObject({
            name: z.string(),
            waiting: counted(),
            security: counted(),
            leftOut: leftOut(),
            kernel: z
              .strictObject({
                running: z.string(),
                next: z.string().nullable(),
                pinned: z.boolean(),
                rebootRequired: z.boolean(),
              })
              .nullable()
              .meta({ description: 'null = not read; that needs SSH' }),
            last: last(),
          }),
        ),
      }),
    ),
  })

export const show = route(
  {
    method: 'get',
    path: paths.updates(),
    bySite: true,
    scope: 'view',
    summary:
      'Waiting packages and images of guests and nodes, the schedule, and how the last updates ended.',
    response,
    types: pageTypes,
  },
  async ({ c, caller, send }, app) => {
    const mayAct = caller.scope !== 'view'
    let isCounting = false
    // Counting runs a program of the container as root.
    if (caller.session && mayAct && !app.stop.state().pressed) {
      const rounds = app.sites.all.map((site) => site.guestUpdates?.readDue(Infinity))
      isCounting = !(await Promise.race([Promise.all(rounds), sleep(app.clock, COUNT_MS)]))
    }
    const form = (['guests', 'nodes'] as const).find((one) => one === c.req.query('all'))
    const all = form && { form, site: c.req.query('cluster') || undefined }
    const chosenSite = siteIn(c)
    const sites = updatesIn(app).filter(({ site }) => !chosenSite || site === siteNamed(chosenSite))
    const wanted = Number.parseInt(c.req.query('page') ?? '', 10) || undefined
    const from = Math.max(0, Number.parseInt(c.req.query('from') ?? '', 10) || 0)
    const hint = app.lab && guidedHint(app.lab.list(), paths.updates())
    const page = { now: app.clock.now(), mayAct, isCounting, all, sites, chosenSite, page: wanted }
    const asksForConsent =
      caller.scope === 'admin' &&
      sites.some(({ hasSsh }) => hasSsh) &&
      app.clusterJobs.versionConsent.read() === undefined
    if (formOf(c) === 'html') await nameNodePackages(app, sites)
    return send({
      html: () =>
        updatesPage({
          ...page,
          from,
          hint,
          asksForConsent,
          versions: versionsFold(
            readKept(app),
            { mayAct, mayDecide: caller.scope === 'admin' },
            c.req.query('versions') === 'open',
          ),
        }),
      text: () => updatesText(page),
      json: () => updatesJson(page),
    })
  },
)

/** How long the page waits for counts. The others are there at the next visit. */
const COUNT_MS = seconds(1.5)

/** The poll keeps only their number. A node that answers late is shown with that. */
const nameNodePackages = async (app: AppContext, sites: SiteUpdates[]): Promise<void> => {
  const read = createReader(app)
  const reads = sites.flatMap(({ site, nodes }) =>
    nodes.map(async (node) => {
      if (node.waiting === 0) return
      const { proxmox } = app.sites.of(site)
      node.packages = (await read((options) => proxmox.nodes.updates(node.name, options))).value
    }),
  )
  await Promise.race([Promise.all(reads), sleep(app.clock, COUNT_MS)])
}

const several = <T>(one: z.ZodType<T>, what: string) =>
  z
    .preprocess((given) => [given ?? []].flat(), z.array(one).min(1, `Select at least one ${what}`))
    .meta({ description: 'Repeated in a form' })
const ticked = () => z.union([z.literal('yes'), z.boolean()]).optional()

const action = {
  method: 'post',
  scope: 'operate',
  response: actionDone,
  outcomes: actionOutcomes,
} as const

const pageAfter = ({ data }: ExecutorResult): string =>
  typeof data?.url === 'string' ? data.url : paths.updates()

export const updateGuests = route(
  {
    ...action,
    path: paths.updatesOf('guests'),
    summary: 'Updates the packages or images of guests, or rehearses their update in a copy.',
    body: () =>
      z.strictObject({
        verb: z.enum(['update', 'images', 'application', 'release', 'rehearse']),
        vmid: several(z.coerce.number(), 'guest'),
        keepSnapshot: ticked(),
        leaveOut: ticked(),
        image: maybe(400),
        tag: maybe(128),
        cluster: maybe(24),
      }),
  },
  async ({ c, caller, body }, app) => {
    const { verb, vmid: vmids, keepSnapshot, leaveOut, image, tag, cluster } = body
    const isUpdate = verb !== 'rehearse'
    if (verb === 'update') await refreshStaleLists(app, { caller, vmids, cluster })
    const kind = verb === 'images' || verb === 'application' ? verb : 'packages'
    const args: Record<string, unknown> = { vmids, ...flagsOf(kind) }
    if (verb === 'release') args.release = true
    if (image || tag) args.newTag = { image, tag }
    if (isUpdate && leaveOut) args.leaveOut = true
    if (isUpdate && keepSnapshot) args.keepSnapshot = true
    if (cluster) args.cluster = cluster
    const tool = isUpdate ? 'guest_update' : 'guest_update_rehearse'
    const result = await app.tools.call({ caller, waitMs: patienceFor(c), tool, args })
    return answerAction(c, result, () => '', pageAfter(result))
  },
)

export const updateNodes = route(
  {
    ...action,
    path: paths.updatesOf('nodes'),
    summary: 'Updates or reboots nodes, one at a time.',
    body: () =>
      z.strictObject({
        verb: z.enum(['update', 'reboot']).optional(),
        node: several(z.string(), 'node'),
        noReboot: ticked(),
        migrate: ticked(),
        cluster: maybe(24),
      }),
  },
  async ({ c, caller, body: { verb, node: nodes, noReboot, migrate, cluster } }, app) => {
    const args = { nodes, migrate: Boolean(migrate), ...(cluster && { cluster }) }
    const result = await app.tools.call({
      caller,
      waitMs: patienceFor(c),
      tool: verb === 'reboot' ? 'node_rolling_reboot' : 'node_update',
      args: verb === 'reboot' ? args : { ...args, reboot: !noReboot },
    })
    return answerAction(c, result, () => '', pageAfter(result))
  },
)

export const saveSchedule = route(
  {
    ...action,
    path: paths.updatesOf('schedule'),
    summary: 'Asks to change the schedule of updates.',
    body: () =>
      z.strictObject({
        day: z.enum([...WEEKDAYS, 'daily', 'off'], 'expected a weekday, daily or off'),
        hour: maybeWhole(0, 23),
        hours: maybeWhole(1, 12),
        tag: maybe(100),
        packages: z.enum(['all', 'security', 'none'], 'expected all, security or none').optional(),
        images: ticked(),
        applications: ticked(),
        waitDays: maybeWhole(0, 90),
        probationHours: maybeWhole(0, 720),
        reboot: ticked(),
        cluster: maybe(24),
      }),
  },
  async ({ c, caller, body }, { tools }) => {
    const given = Object.entries({
      ...body,
      images: Boolean(body.images),
      applications: Boolean(body.applications),
      reboot: Boolean(body.reboot),
    })
    const args = Object.fromEntries(
      given.filter(([, value]) => value !== '' && value !== undefined),
    )
    const result = await tools.call({
      tool: 'guest_update_schedule',
      args,
      caller,
      waitMs: patienceFor(c),
    })
    return answerAction(c, result, () => '', paths.updates())
  },
)
