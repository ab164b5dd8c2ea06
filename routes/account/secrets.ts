/** `/settings/secrets`: sets and removes secrets. No answer contains a value. */

import * as z from 'zod'
import { paths } from '../../lib/base/urls.ts'
import { secretJson, secretsText } from '../../lib/safety/secrets/describe.ts'
import { LONGEST_SECRET } from '../../lib/safety/secrets/secrets.ts'
import { toPart } from '../../views/account/parts.ts'
import { type SecretsPage, secretsPage } from '../../views/account/secrets.ts'
import type { AppContext } from '../context.ts'
import { record } from '../http/audit-log.ts'
import { noFields, text } from '../http/fields.ts'
import type { JsonOf } from '../http/respond.ts'
import { type Done, pageTypes, route } from '../http/route.ts'
import * as schemas from './schemas.ts'

const doneMessages: Record<string, string> = {
  set: 'The secret is stored.',
  removed: 'The secret is removed.',
}

const person = 'Only a person changes secrets.'

const done = (what: string): [next: string, answer: Done<JsonOf<typeof schemas.done>>] => [
  paths.secrets(),
  { says: doneMessages[what], json: () => ({ done: true }) },
]

const modelOf = (app: AppContext): SecretsPage => ({
  now: app.clock.now(),
  timeZone: app.config.timeZone,
  secrets: app.secrets.list(),
})

export const secretsPart = (app: AppContext) => secretsPage(modelOf(app))

export const showSecrets = route(
  {
    method: 'get',
    path: paths.secrets(),
    scope: 'admin',
    summary: 'The names of the stored secrets, when each was set and last used. Never a value.',
    response: schemas.secrets,
    types: pageTypes,
    movedTo: toPart('secrets'),
  },
  ({ send }, app) => {
    const model = modelOf(app)
    return send({
      text: () => secretsText(model.secrets, model.now),
      json: () => ({ secrets: model.secrets.map(secretJson) }),
    })
  },
)

export const setSecret = route(
  {
    method: 'post',
    path: paths.secrets(),
    scope: 'admin',
    person,
    summary: 'Stores a secret, or replaces it.',
    secrets: ['value'],
    body: () =>
      z.strictObject({ name: text(200).default(''), value: text(LONGEST_SECRET).default('') }),
    response: schemas.done,
    outcomes: { 409: 'The file of the secret store is damaged.' },
  },
  ({ c, caller, body: { name, value }, done: answer }, app) => {
    app.secrets.set(name, value, caller.name)
    record(c, app, 'secret.set', 'done', { name })
    return answer(...done('set'))
  },
)

export const removeSecret = route(
  {
    method: ['post', 'delete'],
    path: paths.secret(':name'),
    scope: 'admin',
    person,
    summary: 'Removes a stored secret.',
    params: { name: 'Its name.' },
    body: noFields,
    response: schemas.done,
  },
  ({ c, params: { name }, done: answer }, app) => {
    app.secrets.remove(name)
    record(c, app, 'secret.remove', 'done', { name })
    return answer(...done('removed'))
  },
)
