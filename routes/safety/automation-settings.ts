/** What Jarvis may do: visible to admins, changed by people who have logged in. */

import { createHash } from 'node:crypto'
import * as z from 'zod'
import { AppError } from '../../lib/base/errors.ts'
import { repairChoices } from '../../lib/base/requester.ts'
import { guestRef } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import { guestByRef } from '../../lib/cluster/sites/rows.ts'
import { type AutomationLevel, levels } from '../../lib/safety/levels.ts'
import { LIMITS } from '../../lib/safety/limits.ts'
import { findChoice } from '../../lib/safety/repair-choices.ts'
import type { SafetySettings } from '../../lib/safety/settings.ts'
import type { Override } from '../../lib/safety/tiers.ts'
import { joinParts } from '../../views/account/parts.ts'
import { barWords } from '../../views/runbooks/repairs.ts'
import {
  allowsWords,
  type MachinesForm,
  type MachinesPage,
  machinesPage,
} from '../../views/safety/automation.ts'
import { machinesJson, machinesText } from '../../views/safety/automation-text.ts'
import { exceptionText } from '../../views/safety/exceptions.ts'
import { nightWords } from '../../views/safety/hours.ts'
import { overrideText } from '../../views/safety/stricter-rules.ts'
import type { AppContext } from '../context.ts'
import { noFields } from '../http/fields.ts'
import { isPerson } from '../http/request.ts'
import { type Ctx, formOf, type JsonOf, sendPage } from '../http/respond.ts'
import { type Done, pageTypes, route } from '../http/route.ts'
import { ownOf, tryOwnRunbook } from '../runbooks/own.ts'
import { listRepairs } from '../runbooks/repair-rows.ts'
import {
  exceptionForm,
  exceptionFrom,
  exceptionId,
  hoursIn,
  levelForm,
  limitsForm,
  nightForm,
  overrideForm,
  overrideFrom,
  strictTools,
} from './automation-fields.ts'
import { abilitiesOf, lastWeekOf } from './level-effects.ts'
import { protectionPart } from './protection.ts'
import { changed } from './record-change.ts'
import * as schemas from './schemas.ts'

const doneMessages: Record<string, string> = {
  level: 'The level is set.',
  away: 'Your choice is saved.',
  reading: 'The read-only mode is changed.',
  night: 'The night hours are saved.',
  limits: 'The limits are saved.',
  raises: 'The overrides are saved.',
  exceptions: 'The exceptions are saved.',
  mend: 'The circuit breaker is reset.',
}

export const show = route(
  {
    method: 'get',
    path: paths.machines(),
    scope: 'admin',
    summary:
      'What Jarvis may do: level, repairs, circuit breaker, read-only mode, night hours, limits, overrides.',
    query: () =>
      z.object({
        repair: z.string().optional().meta({ description: 'The repair whose group is open.' }),
      }),
    response: schemas.machines,
    types: pageTypes,
  },
  async ({ c, caller, query, send }, app) => {
    const model = modelOf(c, app, {
      openRepair: query.repair,
      dryRun: await app.live.reuse(c, `try ${query.repair}`, () =>
        tryOwnRunbook(app, query.repair, caller),
      ),
    })
    return send({
      html: () => joinParts([machinesPage(model), protectionPart(c, app)]),
      text: () => machinesText(model),
      json: () => machinesJson(model),
    })
  },
)

const person = 'Only a person can change what Jarvis may do.'

/** Common options of the routes of these forms. */
const change = (form: MachinesForm) =>
  ({
    method: 'post',
    path: paths.machinesAction(form),
    scope: 'admin',
    person,
    response: schemas.machines,
    outcomes: { 409: 'The settings have changed.' },
  }) as const

/** Redirects to the page, which shows the result. */
const redirectBack = (
  c: Ctx,
  app: AppContext,
  what: MachinesForm,
): [string, Done<JsonOf<typeof schemas.machines>>] => {
  const json = () => machinesJson(modelOf(c, app))
  const text = () => machinesText(modelOf(c, app))
  return [paths.machines(), { says: doneMessages[what], json, text }]
}

/** Changes settings and records the previous values. */
const set = (c: Ctx, app: AppContext, change: Partial<SafetySettings>, words: Words) => {
  const [key, tell] = words
  const before = tell(app.safety.settings.get())
  const after = tell(app.safety.settings.set(change, c.get('caller')!.name))
  changed(c, app, { key, before, after })
}
type Words = readonly [key: string, tell: (settings: SafetySettings) => string]

const asLevel: Words = ['level', ({ level }) => `${level} ${levels[level].name}`]
const asReading: Words = ['reading only', ({ readOnly }) => (readOnly ? 'on' : 'off')]
const asAway: Words = ['fix when away', ({ fixesWhenAway }) => (fixesWhenAway ? 'on' : 'off')]
const asNight: Words = ['night', ({ night }) => (night ? nightWords(night) : 'none')]
const asLimits: Words = [
  'limits',
  ({ limits }) =>
    Object.entries(limits)
      .map(([name, n]) => `${name} ${n}`)
      .join(', '),
]
const asOverrides: Words = [
  'stricter lines',
  ({ overrides }) => overrides.map((r) => `${r.tier} ${overrideText(r)}`).join('; ') || 'none',
]

/** A lower level applies at once; a higher one only after the person has read what it allows. */
export const setLevel = route(
  {
    ...change('level'),
    summary:
      'Sets the automation level. To raise it, confirm with `agreed`; without it the response is 409 and lists what the level allows.',
    body: levelForm,
  },
  ({ c, body: { level, agreed }, done }, app) => {
    const model = modelOf(c, app)
    if (level > model.level && agreed !== level) return tellFirst(c, app, model, level)
    set(c, app, { level }, asLevel)
    return done(...redirectBack(c, app, 'level'))
  },
)

const tellFirst = (c: Ctx, app: AppContext, model: MachinesPage, wanted: AutomationLevel) => {
  if (formOf(c) === 'html') return sendPage(c, app, machinesPage({ ...model, wanted }))
  throw new AppError('conflict', allowsWords(model, wanted), {
    next: `If that is what you want, send agreed=${wanted} too.`,
  })
}

export const setAway = route(
  {
    ...change('away'),
    summary: 'Sets whether Jarvis fixes what can be undone when nobody answers its alert.',
    body: () => z.strictObject({ fixesWhenAway: z.enum(['on', 'off']) }),
  },
  ({ c, body, done }, app) => {
    set(c, app, { fixesWhenAway: body.fixesWhenAway === 'on' }, asAway)
    return done(...redirectBack(c, app, 'away'))
  },
)

export const setReading = route(
  {
    ...change('reading'),
    summary: 'Switches the read-only mode, in which nobody can change anything.',
    body: () => z.strictObject({ readOnly: z.enum(['on', 'off']) }),
  },
  ({ c, body, done }, app) => {
    set(c, app, { readOnly: body.readOnly === 'on' }, asReading)
    return done(...redirectBack(c, app, 'reading'))
  },
)

export const setNight = route(
  {
    ...change('night'),
    summary: 'Sets the night hours, in which level 4 needs approvals.',
    body: nightForm,
  },
  ({ c, body, done }, app) => {
    set(c, app, { night: body.off ? undefined : hoursIn(body) }, asNight)
    return done(...redirectBack(c, app, 'night'))
  },
)

export const setLimits = route(
  {
    ...change('limits'),
    summary: 'Sets the limits per hour. Limits that are not sent stay unchanged.',
    body: limitsForm,
  },
  ({ c, body, done }, app) => {
    const given = Object.entries(body).filter(([, limit]) => limit !== undefined)
    const { limits } = app.safety.settings.get()
    set(c, app, { limits: { ...limits, ...Object.fromEntries(given) } }, asLimits)
    return done(...redirectBack(c, app, 'limits'))
  },
)

const MOST_OVERRIDES = 100

export const addOverride = route(
  {
    ...change('raises'),
    summary: 'Adds an override that raises the tier of a tool.',
    body: overrideForm,
  },
  ({ c, body, done }, app) => {
    const override = overrideFrom(body)
    const { overrides } = app.safety.settings.get()
    if (overrides.some((r) => idOf(r) === idOf(override)))
      throw new AppError('conflict', 'This override exists already.')
    if (overrides.length >= MOST_OVERRIDES)
      throw new AppError('conflict', `There are ${MOST_OVERRIDES} overrides; remove one first.`)
    set(c, app, { overrides: [...overrides, override] }, asOverrides)
    return done(...redirectBack(c, app, 'raises'))
  },
)

export const removeOverride = route(
  {
    ...change('raises'),
    method: ['post', 'delete'],
    path: paths.override(':id'),
    summary: 'Removes an override.',
    params: { id: 'The id of the override.' },
    body: noFields,
  },
  ({ c, params: { id }, done }, app) => {
    const { overrides } = app.safety.settings.get()
    const rest = overrides.filter((r) => idOf(r) !== id)
    if (rest.length === overrides.length)
      throw new AppError('not-found', 'This override no longer exists.')
    set(c, app, { overrides: rest }, asOverrides)
    return done(...redirectBack(c, app, 'raises'))
  },
)

const asExceptions: Words = [
  'exceptions',
  ({ exceptions }) =>
    exceptions.map((e) => `${guestRef(e)} ${exceptionText(e)}`).join('; ') || 'none',
]

export const addException = route(
  {
    ...change('exceptions'),
    summary: 'Sets what machines may do with one guest. Replaces its exception for the same hours.',
    body: exceptionForm,
  },
  ({ c, body, done }, app) => {
    const added = exceptionFrom(body)
    if (!guestByRef(app.cluster.snapshot(), guestRef(added)))
      throw new AppError('conflict', `There is no guest ${guestRef(added)}.`)
    const { exceptions } = app.safety.settings.get()
    const others = exceptions.filter((e) => exceptionId(e) !== exceptionId(added))
    set(c, app, { exceptions: [...others, added] }, asExceptions)
    return done(...redirectBack(c, app, 'exceptions'))
  },
)

export const removeException = route(
  {
    ...change('exceptions'),
    path: paths.exception(':id'),
    summary: 'Removes an exception.',
    params: { id: 'The id of the exception.' },
    body: noFields,
  },
  ({ c, params: { id }, done }, app) => {
    const { exceptions } = app.safety.settings.get()
    const rest = exceptions.filter((e) => exceptionId(e) !== id)
    if (rest.length === exceptions.length)
      throw new AppError('not-found', 'This exception no longer exists.')
    set(c, app, { exceptions: rest }, asExceptions)
    return done(...redirectBack(c, app, 'exceptions'))
  },
)

export const setRepair = route(
  {
    ...change('repairs'),
    summary:
      'Sets whether one repair runs by itself, asks first, is never used, or follows the level.',
    body: () =>
      z.strictObject({
        repair: z.string().max(200).meta({ description: 'The name of its runbook.' }),
        choice: z.enum([...repairChoices, 'level']),
      }),
  },
  ({ c, body: { repair: name, choice }, done }, app) => {
    const repair = listRepairs(app).find((one) => one.name === name)
    if (!repair) throw new AppError('not-found', 'There is no such repair.')
    if (choice === 'by-itself' && repair.bar)
      throw new AppError(
        'conflict',
        `"${repair.title}" cannot run by itself. ${barWords[repair.bar]}`,
      )
    const { [name]: _, ...others } = app.safety.settings.get().repairs
    const repairs = choice === 'level' ? others : { ...others, [name]: choice }
    set(c, app, { repairs }, [`repair ${name}`, (now) => findChoice(now.repairs, name) ?? 'level'])
    const [, answer] = redirectBack(c, app, 'repairs')
    return done(paths.repair(name), answer)
  },
)

export const mend = route(
  {
    ...change('mend'),
    summary: 'Resets the circuit breaker, so that machines may act again.',
    body: noFields,
  },
  ({ c, done }, app) => {
    const { limits } = app.safety
    const down = limits.breaker()
    if (!down) throw new AppError('conflict', 'The circuit breaker is not open.')
    limits.closeBreaker()
    changed(c, app, { key: 'breaker', before: `down: ${down.reason}`, after: 'holds' })
    return done(...redirectBack(c, app, 'mend'))
  },
)

/** Overrides have no id, so it is a hash of their content. */
const idOf = ({ tool, target, hours, tier, why }: Override): string =>
  createHash('sha256')
    .update(JSON.stringify([tool, target, hours, tier, why]))
    .digest('hex')
    .slice(0, 12)

const modelOf = (c: Ctx, app: AppContext, more: Partial<MachinesPage> = {}) => {
  const { safety, clock, config, cluster } = app
  const { level, readOnly, fixesWhenAway, night, limits, overrides, exceptions } =
    safety.settings.get()
  return {
    now: clock.now(),
    timeZone: config.timeZone,
    may: isPerson(c),
    level,
    levels,
    breaker: safety.limits.breaker(),
    readOnly,
    fixesWhenAway,
    hasSsh: app.sites.home.hasSsh,
    keepsCopies: app.sites.home.changes.copies.isOn(),
    night,
    limits,
    usage: safety.limits.usage(),
    usual: LIMITS,
    overrides: overrides.map((r) => ({ ...r, id: idOf(r), words: overrideText(r) })),
    exceptions: exceptions.map((e) => ({ ...e, id: exceptionId(e) })),
    guests: cluster.snapshot().guests.filter((guest) => !guest.template),
    repairs: listRepairs(app),
    faultyRunbooks: ownOf(app).filter(({ runbook }) => !runbook),
    abilities: abilitiesOf(app),
    lastWeek: lastWeekOf(app),
    tools: strictTools,
    ...more,
  } satisfies MachinesPage
}

export const automationPart = (c: Ctx, app: AppContext) => machinesPage(modelOf(c, app))
