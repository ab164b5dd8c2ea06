/** `/settings/models`: tests, connects and disconnects language models. */

import * as z from 'zod'
import { readFileConsent } from '../../lib/assistant/llm/file-consent.ts'
import { type ConfigChanges, editConfigFile } from '../../lib/base/config/edit-file.ts'
import { AppError } from '../../lib/base/errors.ts'
import { paths } from '../../lib/base/urls.ts'
import { withStoredKeys } from '../../lib/safety/secrets/model-keys.ts'
import type { Secrets } from '../../lib/safety/secrets/secrets.ts'
import { type ModelsPage, modelsPage, modelsText } from '../../views/chat/models.ts'
import { demandPassword } from '../account/demand-password.ts'
import { done as doneSchema } from '../account/schemas.ts'
import type { AppContext } from '../context.ts'
import { record } from '../http/audit-log.ts'
import { noFields } from '../http/fields.ts'
import type { Ctx } from '../http/respond.ts'
import { pageTypes, route } from '../http/route.ts'
import { saveFileConsent } from '../safety/file-consent.ts'
import { readPermissions } from '../safety/model-permissions.ts'
import { connectionOf, modelForm, presets } from './model-form.ts'

const changing = {
  method: 'post',
  scope: 'admin',
  person: 'Only a person changes models.',
} as const
const isDone = { json: () => ({ done: true }) }

const pageOf = (app: AppContext, account: string, preset: string | undefined): ModelsPage => {
  const { llm } = app
  return {
    account,
    presets,
    preset: presets.find(({ name }) => name === preset) ?? presets[0]!,
    settings: llm.settings(),
    connected: llm.status().providers,
    fileConsent: readFileConsent(app),
    keepsFilesLocal: app.config.llm.private === 'local',
    permissions: readPermissions(app),
    hasFile: app.config.file !== undefined,
  }
}

export const show = route(
  {
    method: 'get',
    path: paths.modelSettings(),
    scope: 'admin',
    summary: 'The connected language models.',
    query: () =>
      z.object({
        preset: z.string().optional().meta({ description: 'The provider whose form is shown.' }),
      }),
    response: () =>
      z.object({ models: z.array(z.object({ provider: z.string(), model: z.string() })) }),
    types: pageTypes,
  },
  async ({ c, caller, query, send }, app) => {
    await app.live.reuse(c, 'local model', () => app.llm.checkLocal())
    const page = pageOf(app, caller.name, query.preset)
    return send({
      html: () => modelsPage(page),
      text: () => modelsText(page),
      json: () => ({ models: page.connected.map(({ provider, model }) => ({ provider, model })) }),
    })
  },
)

/**
 * The connection of a form, and the key that was typed. A stored key must not go to a new address.
 * Throws `invalid`.
 */
const readForm = (app: AppContext, form: Parameters<typeof connectionOf>[0]) => {
  const { llm, secrets } = app
  const connection = connectionOf(form, llm.settings())
  const key = form.key?.trim() || undefined
  if (!key && !connection.settings().local && !secrets.has(connection.secret))
    throw new AppError('invalid', 'Enter the API key.', { details: { field: 'key' } })
  const { local } = connection.settings()
  return { ...connection, key, isNewAddress: local && local.url !== llm.settings().local?.url }
}

export const test = route(
  {
    ...changing,
    path: paths.modelTest(),
    summary: 'Sends one short request to a model, without connecting it.',
    body: modelForm,
    secrets: ['key'],
    response: () =>
      z.object({ findings: z.array(z.object({ isGood: z.boolean(), text: z.string() })) }),
  },
  async ({ c, caller, body, send }, app) => {
    const { llm, secrets } = app
    const { settings, key, isNewAddress } = readForm(app, body)
    const candidate = settings(key)
    const findings = await llm.test(isNewAddress ? candidate : withStoredKeys(candidate, secrets))
    record(c, app, 'model.test', 'done', { preset: body.preset, url: candidate.local?.url })
    return send({
      html: () => modelsPage({ ...pageOf(app, caller.name, body.preset), typed: body, findings }),
      text: () => findings.map(({ text }) => `${text}\n`).join(''),
      json: () => ({ findings }),
    })
  },
)

/** Demo mode has no file. */
const save = ({ config: { file } }: AppContext, changes: ConfigChanges) => {
  if (file && Object.keys(changes).length > 0) editConfigFile(file, changes)
}

/** A key from a variable or the file wins over a typed one, and would be sent in its place. */
const refuseOutsideKey = (secrets: Secrets, secret: string) => {
  const source = secrets.list().find(({ name }) => name === secret)?.source
  if (source)
    throw new AppError('invalid', `The key comes from ${source}, which this form cannot replace.`, {
      next: `Remove ${source} and restart Jarvis, or change the model in jarvis.yaml.`,
    })
}

export const connect = route(
  {
    ...changing,
    path: paths.modelSettings(),
    summary: 'Connects a model at once, and writes it into the configuration file.',
    body: modelForm,
    secrets: ['key'],
    response: doneSchema,
    outcomes: { 409: 'The configuration file cannot be changed.' },
  },
  async ({ c, caller, body, done }, app) => {
    const { llm, secrets } = app
    await demandPassword(c, app, body.password)
    const { settings, changes, secret, key, isNewAddress } = readForm(app, body)
    if (key || isNewAddress) refuseOutsideKey(secrets, secret)
    if (isNewAddress && !key && secrets.has(secret))
      throw new AppError('invalid', 'The stored key is not sent to a new address.', {
        next: `Enter the key of this server, or remove ${secret} at ${paths.secrets()}.`,
      })
    save(app, changes)
    const before = readFileConsent(app)
    if (key) secrets.set(secret, key, caller.name)
    llm.connect(withStoredKeys(settings(), secrets))
    record(c, app, 'model.connect', 'done', { preset: body.preset, ...changes })
    const consent = readFileConsent(app)
    const wasAsked = before?.provider !== body.preset || !before.isGiven
    // An empty box also withdraws a consent from an earlier connection to this provider.
    if (consent?.provider === body.preset && wasAsked)
      saveFileConsent(c, app, consent.provider, {
        logs: Boolean(body.logs),
        files: Boolean(body.files),
      })
    return done(`${paths.modelSettings()}?preset=${body.preset}`, {
      ...isDone,
      says: 'The model is connected.',
    })
  },
)

export const disconnect = route(
  {
    ...changing,
    path: paths.modelDisconnect(':kind'),
    summary: 'Disconnects a model. Its key stays in the secret store.',
    params: { kind: '`local` or `cloud`.' },
    body: noFields,
    response: doneSchema,
    outcomes: { 409: 'The configuration file cannot be changed.' },
  },
  ({ c, params: { kind }, done }, app) => {
    if (kind !== 'local' && kind !== 'cloud')
      throw new AppError('not-found', 'There is no such model.')
    save(app, { [`llm.${kind}`]: undefined })
    app.llm.connect({ [kind]: undefined })
    record(c, app, 'model.disconnect', 'done', { kind })
    return done(paths.modelSettings(), { ...isDone, says: 'The model is disconnected.' })
  },
)

export const modelsPart = (c: Ctx, app: AppContext) =>
  modelsPage(pageOf(app, c.get('caller')!.name, undefined))
