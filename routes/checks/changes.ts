/** Adds, changes, imports and deletes checks. Jarvis connects to their addresses, so only an admin does. */

import { isIPv4 } from 'node:net'
import * as z from 'zod'
import { minutes } from '../../lib/base/clock.ts'
import { AppError } from '../../lib/base/errors.ts'
import { limits } from '../../lib/base/limits.ts'
import { percentDecoded } from '../../lib/base/mask/forms.ts'
import { parseRef } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { NewCheck } from '../../lib/cluster/checks/checks.ts'
import { checksOf } from '../../lib/cluster/checks/kuma/import.ts'
import { readMonitors } from '../../lib/cluster/checks/kuma/read.ts'
import { isMovable, moveCheck } from '../../lib/cluster/checks/move.ts'
import type { CheckProposal } from '../../lib/cluster/checks/proposals.ts'
import { definitionFor, improveCheck } from '../../lib/cluster/checks/try-proposal.ts'
import { newCheckPage } from '../../views/checks/form.ts'
import type { AppContext } from '../context.ts'
import { record } from '../http/audit-log.ts'
import { maybe, next, noFields } from '../http/fields.ts'
import { backTo, callerIn } from '../http/request.ts'
import { type Ctx, formOf, sendJson, sendPage } from '../http/respond.ts'
import { route } from '../http/route.ts'
import { auditDetailsOf } from './audit-details.ts'
import { MOST_PROPOSALS, params, proposalsOf } from './checks.ts'
import { addressOf, checkFields, definitionIn, formFor, toFormError, withGuest } from './form.ts'
import { briefly } from './patience.ts'
import * as schemas from './schemas.ts'

const change = {
  method: 'post',
  scope: 'admin',
  person:
    'Only a person decides which addresses Jarvis checks. Scripts can write them into jarvis.yaml.',
  response: schemas.changed,
} as const

const audit = (
  c: Ctx,
  app: AppContext,
  what: 'add' | 'change' | 'remove' | 'pause' | 'resume',
  name: string,
): void => {
  record(c, app, `check.${what}`, 'done', auditDetailsOf(app.checks.find(name).check))
}

const addAll = (c: Ctx, app: AppContext, checks: readonly NewCheck[]): string[] => {
  app.checks.add(checks, callerIn(c).name)
  const names = checks.map(({ definition }) => definition.name)
  for (const name of names) audit(c, app, 'add', name)
  return names
}

const tryOut = ({ checks, clock }: AppContext, names: readonly string[]) =>
  briefly(clock, names.map(checks.runNow))

const readDefinition = (c: Ctx, app: AppContext, body: Parameters<typeof definitionIn>[1]) =>
  definitionIn(app, body).catch((thrown) => {
    throw thrown instanceof AppError && formOf(c) === 'html' ? toFormError(thrown, body) : thrown
  })

export const showForm = route(
  {
    method: 'get',
    path: paths.newCheck(),
    scope: 'admin',
    summary: 'The forms that add a check, and import those of Uptime Kuma.',
    query: () => z.object({ guest: maybe(100).meta({ description: 'Preselects this guest.' }) }),
    types: ['text/html'],
  },
  ({ c, query }, app) => sendPage(c, app, newCheckPage({ ...formFor(app), values: query })),
)

const SECRETS = ['login', 'headers', 'body']

export const add = route(
  {
    ...change,
    path: paths.services(),
    summary: 'Adds a check.',
    body: checkFields,
    secrets: SECRETS,
    outcomes: { 409: 'The name is taken.' },
  },
  async ({ c, body, done }, app) => {
    const definition = await readDefinition(c, app, body)
    const names = addAll(c, app, [{ definition }])
    await tryOut(app, names)
    return done(paths.check(definition.name), { json: () => ({ names }) })
  },
)

export const save = route(
  {
    ...change,
    path: paths.check(':name'),
    params,
    summary: 'Changes a check that was added on the page.',
    body: checkFields,
    secrets: SECRETS,
    outcomes: { 409: 'The name is taken, or the check is defined in a file.' },
  },
  async ({ c, params: { name }, body, done }, app) => {
    const definition = await readDefinition(c, app, body)
    app.checks.change(name, definition)
    audit(c, app, 'change', definition.name)
    await tryOut(app, [definition.name])
    return done(paths.check(definition.name), {
      json: () => ({ names: [definition.name] }),
      says: 'The check is saved.',
    })
  },
)

export const pause = route(
  {
    ...change,
    person: 'Only a person decides which services Jarvis does not watch.',
    path: paths.checkAction(':name', 'pause'),
    params,
    summary: 'Pauses or resumes a check.',
    body: () => z.strictObject({ paused: z.boolean() }),
    outcomes: { 404: 'There is no such check.' },
  },
  async ({ c, params: { name }, body: { paused }, done }, app) => {
    app.checks.setPaused(name, paused)
    audit(c, app, paused ? 'pause' : 'resume', name)
    await tryOut(app, [name])
    return done(paths.check(name), { json: () => ({ names: [name] }) })
  },
)

export const move = route(
  {
    ...change,
    path: paths.checkAction(':name', 'move'),
    params,
    summary:
      'Gives a check the present address of its guest, together with the other checks of that guest at the same address.',
    body: noFields,
    outcomes: { 409: 'The check does not use a former address of its guest.' },
  },
  async ({ c, params: { name }, done }, app) => {
    const { check, guestAddress: from } = app.checks.find(name)
    const { site, name: vmid } = parseRef(check.guest ?? '')
    const to = addressOf(app, { site, vmid: Number(vmid) })
    if (!isMovable(check, from) || !to || to === from || !isIPv4(to))
      throw new AppError('conflict', 'This check does not use a former address of its guest.')
    const alike = app.checks
      .list()
      .map((state) => state.check)
      .filter((one) => one.guest === check.guest && isMovable(one, from))
    for (const one of alike) {
      app.checks.change(one.name, moveCheck(one, to))
      audit(c, app, 'change', one.name)
    }
    const names = alike.map((one) => one.name)
    await tryOut(app, names)
    return done(paths.check(name), { json: () => ({ names }) })
  },
)

export const chooseListed = route(
  {
    ...change,
    person: 'Only a person decides what the household sees.',
    path: paths.statusPageChecks(),
    summary:
      'Lists these checks on the status page, and no others. Their names are percent-encoded.',
    body: () =>
      z.strictObject({
        name: z.array(z.string().max(1000)).default([]),
        title: z.string().trim().max(80).optional().meta({ description: 'Of the page.' }),
        note: z.string().trim().max(1000).optional().meta({ description: 'Shown at its top.' }),
      }),
    outcomes: { 404: 'There is no such check.' },
  },
  ({ c, body, done }, app) => {
    const names = body.name.map(percentDecoded)
    app.checks.setListed(names)
    app.checks.setStatusTexts(body)
    record(c, app, 'check.status-page', 'done', { names: names.join(', ') })
    return done(`${paths.services()}#status-page`, { json: () => ({ names }) })
  },
)

export const remove = route(
  {
    ...change,
    path: paths.checkAction(':name', 'delete'),
    params,
    summary: 'Deletes a check that was added on the page, with its history.',
    body: noFields,
    outcomes: { 409: 'The check is defined in a file.' },
  },
  ({ c, params: { name }, done }, app) => {
    const { check } = app.checks.find(name)
    if (check.origin === 'added') {
      audit(c, app, 'remove', name)
      app.applications.forgetCheck(check.name)
    }
    app.checks.remove(name)
    return done(paths.services(), {
      json: () => ({ names: [name] }),
      says: 'The check is deleted.',
    })
  },
)

/** Returns false if the check is unchanged. */
const improve = async (c: Ctx, app: AppContext, proposal: CheckProposal): Promise<boolean> => {
  const { check } = app.checks.find(proposal.name)
  const definition = await improveCheck(check, proposal, app.checks.attempt)
  // Somebody may have saved the check while its server was asked.
  if (!definition || app.checks.find(check.name).check !== check) return false
  app.checks.change(check.name, definition)
  audit(c, app, 'change', check.name)
  return true
}

export const accept = route(
  {
    ...change,
    path: paths.checkProposals(),
    summary: 'Adds or improves checks as Jarvis has proposed.',
    body: () =>
      z.strictObject({
        id: z.array(z.string().max(200)).max(MOST_PROPOSALS).default([]),
        next: next(),
      }),
    outcomes: { 409: 'None of them is proposed any more, or none could be improved.' },
  },
  async ({ c, body, done }, app) => {
    const chosen = proposalsOf(app).filter(({ id }) => body.id.includes(id))
    if (chosen.length === 0 && body.id.length > 0)
      throw new AppError('conflict', 'These checks are no longer proposed.', {
        next: 'Reload the page.',
      })
    const definitions = await Promise.all(
      chosen.filter((one) => !one.improvement).map((one) => definitionFor(one, app.checks.attempt)),
    )
    const names = addAll(
      c,
      app,
      definitions.map((definition) => ({ definition, isProposed: true })),
    )
    const stored = chosen.filter((one) => one.improvement)
    const outcomes = await Promise.all(stored.map((one) => improve(c, app, one)))
    names.push(...stored.filter((_, i) => outcomes[i]).map(({ name }) => name))
    if (names.length === 0 && stored.length > 0)
      throw new AppError('conflict', 'The better checks do not pass now, so nothing was changed.', {
        next: 'Try again when the services work. A port that begins with TLS, or a resolver without an upstream, keeps its check.',
      })
    await tryOut(app, names)
    return done(backTo(c, body.next ?? paths.services()), { json: () => ({ names }) })
  },
)

export const importKuma = route(
  {
    ...change,
    path: paths.checkImport(),
    limits: { body: limits.monitors, ms: minutes(2) },
    summary: 'Adds the monitors of Uptime Kuma, from its database or backup (multipart/form-data).',
    body: () => z.strictObject({ file: z.file({ error: 'expected a file' }) }),
  },
  async ({ c, body }, app) => {
    const monitors = await readMonitors(Buffer.from(await body.file.arrayBuffer()))
    const { checks, skipped, differences } = checksOf(
      monitors,
      app.checks.list().map(({ check }) => check.name),
    )
    const names = addAll(
      c,
      app,
      checks.map((one) => ({ ...one, definition: withGuest(app, one.definition) })),
    )
    if (formOf(c) !== 'html') return sendJson(c, { names, skipped, differences })
    return sendPage(
      c,
      app,
      newCheckPage({ ...formFor(app), imported: { added: names.length, skipped, differences } }),
    )
  },
)
