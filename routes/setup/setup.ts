import * as z from 'zod'
import { AppError, toAppError } from '../../lib/base/errors.ts'
import { DEFAULT_SITE } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import { placesFrom, roles, rolesFrom, tokensFrom } from '../../lib/setup/options.ts'
import { labelFrom } from '../../lib/setup/site-file.ts'
import { loginFrom } from '../../lib/setup/ssh-key.ts'
import { isStage, type Stage, stages, type Target } from '../../lib/setup/wizard/state.ts'
import type { Wizard } from '../../lib/setup/wizard/wizard.ts'
import { setupPage, writtenPage } from '../../views/setup/setup.ts'
import { connectPage } from '../../views/setup/status.ts'
import { neverCompress } from '../compress.ts'
import type { AppContext as Options } from '../context.ts'
import { record } from '../http/audit-log.ts'
import { statusOf } from '../http/errors.ts'
import { maybe, text } from '../http/fields.ts'
import { personIn } from '../http/request.ts'
import { type Ctx, sendPage } from '../http/respond.ts'
import { route } from '../http/route.ts'
import type { Fields } from '../http/validate.ts'
import { demandIdle } from './sites.ts'
import { showChecks, showConnection } from './status.ts'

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
    if (app.config.mode === 'lab') return sendPage(c, app, connectPage())
    if (app.config.mode === 'real') return showConnection(c, app)
    return c.redirect(paths.setup(stages[0]), 303)
  },
)

const stage = { stage: `One of ${stages.join(', ')}.` }

export const showStage = route(
  {
    method: 'get',
    path: paths.setup(':stage'),
    scope: 'admin',
    duringSetup: true,
    summary: 'One step of the set-up wizard; `checks` is the report of `jarvis doctor`.',
    params: stage,
    query: () =>
      z.object({ renew: maybe(30).meta({ description: 'The id of the site to renew.' }) }),
    types: ['text/html'],
    outcomes: { 409: 'Another person is setting up.' },
  },
  ({ c, params, query }, app) => {
    neverCompress(c)
    if (app.config.mode === 'lab') return c.redirect(paths.setup(), 303)
    if (params.stage === 'checks' && app.config.mode === 'real') return showChecks(c, app)
    const wizard = wizards(app).of(ownerIn(c))
    const stage = stageOf(params.stage)
    const reached = wizard.reached()
    // A link to a later step leads to the step that was reached.
    if (!reached.includes(stage)) return c.redirect(paths.setup(reached.at(-1)), 303)
    return show(c, app, wizard, stage, query.renew ? { fields: { renew: query.renew } } : {})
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

const stageOf = (word: string): Stage => {
  if (isStage(word)) return word
  throw new AppError('not-found', 'The set-up has no such page.', { next: paths.setup() })
}

type Shown = { fault?: AppError | undefined; fields?: Fields | undefined }

const show = (
  c: Ctx,
  app: Options,
  wizard: Wizard,
  stage: Stage,
  { fault, fields }: Shown = {},
) => {
  const { file } = wizards(app)
  const model = {
    stage,
    reached: wizard.reached(),
    agreed: wizard.values(),
    file,
    hasSharedKey: stage === 'ssh' && wizard.hasSharedKey(),
    before: wizard.existingFileError(),
    fault,
    typed: fields ?? {},
  }
  return sendPage(c, app, {
    ...setupPage(model),
    ...(fault && { status: statusOf[fault.kind] }),
  })
}

/** Runs a step and redirects to the next. Errors are shown on the page of the step. */
const answer = async (c: Ctx, app: Options, stage: Stage, fields: Fields) => {
  const owner = ownerIn(c)
  const all = wizards(app)
  try {
    const next = await all.runStep(owner, (wizard) => actions[stage]({ c, app, wizard, fields }))
    if (next) return c.redirect(paths.setup(next), 303)
  } catch (thrown) {
    const fault = toAppError(thrown)
    if (fault.kind === 'broken' || fault.kind === 'busy') throw thrown
    const wizard = all.of(owner)
    const reached = wizard.reached()
    const where = reached.includes(stage) ? stage : reached.at(-1)!
    return show(c, app, wizard, where, { fault, fields })
  }
  all.end(owner)
  const willStart = app.restart !== undefined
  // A header, because this page has no script and no meta element.
  if (willStart) c.header('Refresh', `3; url=${paths.hud()}`)
  app.restart?.()
  return sendPage(c, app, writtenPage({ file: all.file, willStart }))
}

type Action = (it: {
  c: Ctx
  app: Options
  wizard: Wizard
  fields: Fields
}) => Promise<Stage | undefined>

const actions: Record<Stage, Action> = {
  async address({ wizard, fields }) {
    await wizard.readCertificate(fields.address ?? '', targetIn(fields))
    return 'certificate'
  },
  async certificate({ wizard, fields }) {
    if (fields.agree !== 'yes')
      throw new AppError(
        'invalid',
        'The set-up continues only after you have confirmed the fingerprint.',
        {
          next: 'Compare the two, then tick the box. If they differ, somebody may be in between.',
        },
      )
    wizard.confirmCertificate(fields.fingerprint ?? '')
    return 'access'
  },
  async access({ wizard, fields }) {
    const request = requestIn(fields)
    if (fields.way === 'hand') wizard.planByHand(fields.release === '8' ? 8 : 9, request)
    else await wizard.logIn(loginIn(fields), request)
    return 'plan'
  },
  async plan({ c, app, wizard, fields }) {
    if (fields.way === 'do') {
      const lines = wizard.values().steps?.map((s) => s.command) ?? []
      const details = { lines: lines.join('\n'), ...siteOf(wizard) }
      try {
        await wizard.applyPlan()
        record(c, app, 'setup.carry-out', 'done', details)
      } catch (error) {
        record(c, app, 'setup.carry-out', 'refused', details)
        throw error
      }
    } else await wizard.useTokens(tokensFrom(given(fields)))
    return 'check'
  },
  async check({ wizard, fields }) {
    if (fields.way === 'again') await wizard.check()
    else await wizard.findNodes()
    return fields.way === 'again' ? 'check' : 'nodes'
  },
  async nodes({ wizard, fields }) {
    const names = wizard.values().cluster?.nodes.map((n) => n.name) ?? []
    const edit = (name: string) => ({
      address: (fields[`address.${name}`] ?? '').trim(),
      aliases: words(fields[`aliases.${name}`]),
      mac: (fields[`mac.${name}`] ?? '').trim(),
    })
    await wizard.editNodes(new Map(names.map((name) => [name, edit(name)])))
    return 'ssh'
  },
  async ssh({ wizard, fields }) {
    const { way, keyFile = '', user = 'root', port = '22' } = fields
    if (way === 'none') wizard.withoutSsh()
    else if (way === 'agree')
      await wizard.confirmHostKeys(ticked(fields), Boolean(fields.crashEvidence))
    else {
      if (way === 'file' && keyFile.trim() === '')
        throw new AppError('invalid', 'Which file?', {
          next: 'Name a key, or let Jarvis create one.',
        })
      const before = way === 'again' ? wizard.values().ssh?.keyFile : undefined
      const named = way === 'file' ? keyFile.trim() : before
      await wizard.chooseSshKey(named, loginFrom(user.trim(), port.trim()))
      return 'ssh'
    }
    return 'write'
  },
  async write({ c, app, wizard, fields }) {
    const by = ownerIn(c)
    const keys = [...(wizard.values().ssh?.confirmed ?? [])].map(
      ([n, k]) => `${n} ${k.fingerprint}`,
    )
    const { site } = wizard.values()
    if (site) demandIdle(app)
    wizard.write({ overwrite: fields.overwrite === 'yes', by })
    record(c, app, site?.isNew ? 'site.add' : 'setup.write', 'done', {
      ...siteOf(wizard),
      file: wizards(app).file,
      ...(keys.length > 0 && { hostKeys: keys.join(', ') }),
    })
    return undefined
  },
}

/** Every address form names its site, so that a forgotten or expired wizard cannot change another. */
const targetIn = ({ site, name, renew }: Fields): Target | undefined => {
  if (site !== undefined) return { ...labelFrom(site, name), isNew: true }
  return renew && renew !== DEFAULT_SITE ? { ...labelFrom(renew), isNew: false } : undefined
}

const siteOf = (wizard: Wizard): { site?: string } => {
  const { site } = wizard.values()
  return site ? { site: site.id ?? DEFAULT_SITE } : {}
}

/** `agree.pve` = the fingerprint that was shown beside the check box. */
const ticked = (fields: Fields) =>
  new Map(
    Object.entries(fields).flatMap(([name, value]): [string, string][] =>
      name.startsWith('agree.') && value ? [[name.slice('agree.'.length), value]] : [],
    ),
  )

const words = (text: string | undefined) => (text ?? '').split(/[,\s]+/).filter(Boolean)

const requestIn = (fields: Fields) => ({
  roles: rolesFrom(roles.filter((role) => fields[`role.${role}`] === 'yes')),
  places: placesFrom(fields.pool?.trim(), words(fields.storages)),
})

const loginIn = ({ user = '', password = '', otp = '' }: Fields) => {
  if (password === '')
    throw new AppError('invalid', 'The password is missing.', {
      next: 'Enter it, or choose to run the commands yourself.',
    })
  return { user: user.trim() || 'root@pam', password, otp: otp.trim() || undefined }
}

const given = (fields: Fields) =>
  roles.map((role) => ({
    role,
    id: (fields[`id.${role}`] ?? '').trim(),
    secret: (fields[`secret.${role}`] ?? '').trim(),
  }))
