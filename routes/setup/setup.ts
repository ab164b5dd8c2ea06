import { join } from 'node:path'
import * as z from 'zod'
import { minutes } from '../../lib/base/clock.ts'
import { readMigrations } from '../../lib/base/db/migrate.ts'
import { AppError, toAppError } from '../../lib/base/errors.ts'
import { siteNamed } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import { createConsent } from '../../lib/jobs/versions/consent.ts'
import { levels } from '../../lib/safety/levels.ts'
import { newestBackup, runChecks, runtime } from '../../lib/startup/setup/doctor/doctor.ts'
import type { Shortfalls } from '../../lib/startup/setup/wizard/accept.ts'
import { isStage, stages, type WizardStage } from '../../lib/startup/setup/wizard/state.ts'
import type { Wizard } from '../../lib/startup/setup/wizard/wizard.ts'
import { addressPage } from '../../views/setup/address.ts'
import { planPage } from '../../views/setup/plan.ts'
import { savedPage } from '../../views/setup/saved.ts'
import { checksPage, connectionPage, connectPage } from '../../views/setup/status.ts'
import { neverCompress } from '../compress.ts'
import type { AppContext, AppContext as Options } from '../context.ts'
import { statusOf } from '../http/errors.ts'
import { maybe, text } from '../http/fields.ts'
import { personIn } from '../http/request.ts'
import { type Ctx, formOf, sendPage, sendUndeclaredJson, varies } from '../http/respond.ts'
import { route } from '../http/route.ts'
import type { FormFields } from '../http/validate.ts'
import { briefSafety } from '../safety/status.ts'
import { canEnterDemo, canLeaveDemo } from './demo.ts'
import { answersIn, tokensIn } from './fields.ts'
import { recordCommands, recordWrite } from './record.ts'
import { sendRestarting } from './restarting.ts'
import { singleSteps } from './single-steps.ts'
import { demandIdle } from './sites.ts'

/** `GET /setup` if a cluster is connected. Changes nothing. */
const showConnection = (c: Ctx, app: AppContext) => {
  const { cluster, clusters, file } = app.config
  if (clusters.some(({ id }) => id !== undefined)) return c.redirect(paths.sites(), 303)
  return sendPage(
    c,
    app,
    connectionPage({
      file,
      name: app.cluster.snapshot().cluster.name,
      nodes: (cluster?.nodes ?? []).map((n) => ({ ...n, mac: n.mac ?? app.macOf?.(n.name) })),
      ca: cluster?.ca !== undefined,
      tokens: (cluster?.tokens ?? []).map(({ id, roles }) => ({ id, roles })),
    }),
  )
}

/**
 * `GET /setup/checks`: the report of `jarvis doctor`. It reads from every node, so it may take
 * seconds.
 */
const showChecks = async (c: Ctx, app: AppContext) => {
  const { config, clock, auditLog } = app
  const findings = await runChecks({
    config: () => config,
    clock,
    runtime: runtime(),
    server: async () => ({ pid: process.pid, safety: briefSafety(app) }),
    safety: async () => undefined,
    levels,
    newest: readMigrations(join(config.root, 'migrations')).length,
    verifyAuditLog: async () => (await auditLog.check(c.get('caller')?.name ?? 'somebody')).verdict,
    lastBackup: async () => newestBackup(auditLog),
  })
  varies(c)
  if (formOf(c) !== 'html') return sendUndeclaredJson(c, { findings })
  return sendPage(c, app, checksPage(findings))
}

export const showSetup = route(
  {
    method: 'get',
    path: paths.setup(),
    scope: 'admin',
    duringSetup: true,
    summary: 'What is connected, or how to connect a cluster.',
    types: ['text/html'],
  },
  ({ c }, app) => {
    neverCompress(c)
    if (app.config.mode === 'lab') return sendPage(c, app, connectPage(canLeaveDemo(app)))
    if (app.config.mode === 'real') return showConnection(c, app)
    return c.redirect(paths.setup('address'), 303)
  },
)

const stage = { stage: `One of ${stages.join(', ')}.` }

export const showStage = route(
  {
    method: 'get',
    path: paths.setup(':stage'),
    scope: 'admin',
    duringSetup: true,
    summary:
      'A screen of the set-up, `address` or `plan`, to which the other steps lead; `checks` is the report of `jarvis doctor`.',
    params: stage,
    query: () =>
      z.object({
        renew: maybe(30).meta({ description: 'The id of the site to renew.' }),
        site: maybe(200).meta({ description: 'The id of a site to add.' }),
        name: maybe(200).meta({ description: 'The name of that site.' }),
      }),
    types: ['text/html'],
    outcomes: { 409: 'Another person is setting up.' },
  },
  ({ c, params, query }, app) => {
    neverCompress(c)
    if (app.config.mode === 'lab') return c.redirect(paths.setup(), 303)
    if (params.stage === 'checks' && app.config.mode === 'real') return showChecks(c, app)
    const wizard = wizards(app).of(ownerIn(c))
    const stage = stageOf(params.stage)
    const screen = screenFor(wizard, stage)
    if (screen !== stage) return c.redirect(paths.setup(screen), 303)
    const { renew, site, name = '' } = query
    if (site) return show(c, app, wizard, screen, { fields: { site, name } })
    return show(c, app, wizard, screen, renew ? { fields: { renew } } : {})
  },
)

export const takeStep = route(
  {
    method: 'post',
    path: paths.setup(':stage'),
    scope: 'admin',
    duringSetup: true,
    person: {
      message: 'Only a person who has logged in with a browser can use the set-up.',
      next: 'On the host there is jarvis setup.',
    },
    limits: { ms: minutes(3) },
    summary: 'Submits one step of the set-up. The fields are those of its page.',
    params: stage,
    // Each step has its own fields, some of them named after nodes and roles.
    body: () => z.record(z.string(), text(LONGEST)),
    types: ['text/html'],
    outcomes: { 409: 'Another person is setting up.' },
  },
  ({ c, params, body }, app) => {
    neverCompress(c)
    return answer(c, app, stageOf(params.stage), body)
  },
)

/** Longest field, characters; it may hold a key or a certificate. */
const LONGEST = 64_000

const wizards = ({ setup, config }: Options) => {
  if (setup && config.mode !== 'lab') return setup
  throw new AppError('not-found', 'A simulated cluster needs no set-up.', {
    next: `How a real one is connected: ${paths.setup()}`,
  })
}

const ownerIn = (c: Ctx): string => personIn(c).name

const stageOf = (word: string): WizardStage => {
  if (isStage(word)) return word
  throw new AppError('not-found', 'The set-up has no such page.', { next: paths.setup() })
}

type Shown = { fault?: AppError | undefined; fields?: FormFields | undefined }

type Screen = 'address' | 'plan'

const screenFor = (wizard: Wizard, stage: WizardStage): Screen =>
  stage !== 'address' && wizard.openProposal() ? 'plan' : 'address'

const show = (c: Ctx, app: Options, wizard: Wizard, screen: Screen, { fault, fields }: Shown) => {
  const { proposal, certificate } = wizard.values()
  const shared = { file: wizards(app).file, before: wizard.existingFileError(), fault }
  const status = fault ? statusOf[fault.kind] : 200
  if (screen === 'plan' && proposal && certificate)
    return sendPage(c, app, {
      ...planPage({ ...shared, proposal, certificate, typed: fields }),
      status,
    })
  const typed = fields ?? proposal?.form ?? {}
  const site = typed.site ?? typed.renew
  const page = addressPage({
    ...shared,
    typed,
    defaults: wizard.defaults(site ? siteNamed(site) : undefined),
    isFirst: app.config.mode === 'setup',
    offersDemo: canEnterDemo(app),
    wasInterrupted: wizard.wasInterrupted(),
  })
  return sendPage(c, app, { ...page, status })
}

/** Runs a step. Its error is shown on the screen where it can be corrected. */
const answer = async (c: Ctx, app: Options, stage: WizardStage, fields: FormFields) => {
  const owner = ownerIn(c)
  try {
    return await wizards(app).runStep(owner, async (wizard) => {
      if (stage === 'address' && fields.way !== undefined) {
        await wizard.propose(answersIn(fields))
        return c.redirect(paths.setup('plan'), 303)
      }
      if (stage === 'plan' && fields.plan !== undefined)
        return finish(c, app, await acceptPlan(c, app, wizard, fields))
      const next = await singleSteps[stage]({ c, app, wizard, fields })
      return next
        ? c.redirect(paths.setup(next), 303)
        : finish(c, app, { nodes: [], ssh: [], missing: [] })
    })
  } catch (thrown) {
    const fault = toAppError(thrown)
    if (fault.kind === 'broken' || fault.kind === 'busy') throw thrown
    const wizard = wizards(app).of(owner)
    const screen = screenFor(wizard, stage)
    // An expired plan still names its site, so that the next attempt cannot replace another one.
    const typed = screen === stage ? fields : (wizard.values().proposal?.form ?? fields)
    return show(c, app, wizard, screen, { fault, fields: typed })
  }
}

const acceptPlan = async (
  c: Ctx,
  app: Options,
  wizard: Wizard,
  fields: FormFields,
): Promise<Shortfalls> => {
  const proposal = wizard.openProposal()
  if (!proposal)
    throw new AppError('conflict', 'That plan is no longer open.', {
      next: 'Jarvis forgets the password when it restarts, and after 30 minutes. Enter the login again.',
    })
  demandIdle(app)
  const consents = ['ssh', 'crashEvidence', 'keepCopies', 'keepVersions', 'fixesWhenAway'].filter(
    (name) => fields[name] === 'yes',
  )
  const shortfalls = await wizard.accept({
    plan: fields.plan ?? '',
    by: ownerIn(c),
    otp: fields.otp?.trim() || undefined,
    tokens: proposal.user ? undefined : tokensIn(fields),
    withSsh: consents.includes('ssh'),
    crashEvidence: consents.includes('crashEvidence'),
    onCommands: (steps, isDone) => recordCommands(c, app, wizard, steps, isDone),
  })
  if (consents.includes('keepCopies')) app.sites.home.changes.copies.setOn(true)
  if (consents.includes('ssh') && app.config.mode === 'setup')
    createConsent(app.config.data).save(consents.includes('keepVersions'))
  if (consents.includes('fixesWhenAway'))
    app.safety.settings.set({ fixesWhenAway: true }, c.get('caller')!.name)
  recordWrite(c, app, wizard, consents)
  return shortfalls
}

const finish = (c: Ctx, app: Options, shortfalls: Shortfalls) => {
  wizards(app).end(ownerIn(c))
  app.restart?.()
  const isComplete = Object.values(shortfalls).every((list) => list.length === 0)
  if (isComplete && app.restart) return sendRestarting(c, app, 'The configuration is saved.')
  return sendPage(c, app, savedPage(shortfalls, app.restart !== undefined))
}
