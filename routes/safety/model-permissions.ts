/** An admin decides in which guests a model fixes outages unasked, and whether the local model may do that work. */
import * as z from 'zod'
import { chooseFixer, nameLocalModel } from '../../lib/assistant/llm/fixer.ts'
import { AppError } from '../../lib/base/errors.ts'
import { keyOf } from '../../lib/base/keys.ts'
import { guestRef } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import type { ShownPermissions } from '../../views/safety/model-permissions.ts'
import { demandPassword, ownPassword } from '../account/demand-password.ts'
import type { AppContext } from '../context.ts'
import { text } from '../http/fields.ts'
import { guestIn } from '../http/find-or-404.ts'
import { route } from '../http/route.ts'
import { changed } from './record-change.ts'

const common = {
  method: 'post',
  scope: 'admin',
  person: 'Only a person decides what a model may do unasked.',
  response: () => z.strictObject({ url: z.string() }),
} as const

const PAGE = `${paths.modelSettings()}#model-permissions-title`
const BACK = [PAGE, { json: () => ({ url: PAGE }) }] as const
const guestField = () => text(40).meta({ description: 'The VMID, such as 303 or berlin:303.' })

export const readPermissions = (app: AppContext): ShownPermissions => {
  const { modelPermissions, localFixer } = app.safety.settings.get()
  const fixer = chooseFixer(app)
  const guests = app.cluster
    .snapshot()
    .guests.filter(({ template }) => !template)
    .map((guest) => ({ ref: guestRef(guest), label: `${guestRef(guest)} ${guest.name}` }))
  const allowed = Object.entries(modelPermissions).map(([key, { model, by }]) => {
    const ref = key.slice('guest/'.length)
    const label = guests.find((one) => one.ref === ref)?.label ?? ref
    return { ref, label, by, isOfOtherModel: model !== fixer?.id }
  })
  const local = nameLocalModel(app.llm)
  return {
    fixer: fixer?.title,
    local: local === undefined ? undefined : { name: local, isChosen: local === localFixer },
    allowed,
    others: guests.filter(
      ({ ref }) => !allowed.some((one) => one.ref === ref && !one.isOfOtherModel),
    ),
  }
}

export const grantPermission = route(
  {
    ...common,
    path: paths.modelPermissions(),
    summary: 'Lets the model run scripts as root in one guest during its outages, without asking.',
    body: () => z.strictObject({ guest: guestField(), ...ownPassword() }),
    outcomes: {
      404: 'There is no such guest.',
      409: 'No model may fix outages, or the guest is excluded.',
    },
  },
  async ({ c, caller, body, done }, app) => {
    const { safety, investigations } = app
    await demandPassword(c, app, body.password)
    const guest = guestIn(app.cluster.snapshot(), body.guest)
    const { id: model, title } = investigations.fixes.requireFixer()
    const fitness = await investigations.checkFitness(guest.site, guest.vmid)
    if (fitness.whyNot !== undefined)
      throw new AppError(
        'conflict',
        `${title} may not fix ${guestRef(guest)} unasked. ${fitness.whyNot}`,
      )
    const target = keyOf('guest', guestRef(guest))
    const all = safety.settings.get().modelPermissions
    const permission = { model, identity: fitness.identity, by: caller.name, at: app.clock.now() }
    safety.settings.set({ modelPermissions: { ...all, [target]: permission } }, caller.name)
    changed(c, app, {
      key: `model that fixes ${target}`,
      before: all[target]?.model ?? 'none',
      after: model,
      target,
    })
    return done(...BACK)
  },
)

export const withdrawPermission = route(
  {
    ...common,
    path: paths.modelPermissions('withdraw'),
    summary:
      'Withdraws the permission of a guest. A model that is at work there runs no further script.',
    body: () => z.strictObject({ guest: guestField() }),
  },
  ({ c, caller, body, done }, app) => {
    const target = keyOf('guest', body.guest)
    const { [target]: former, ...modelPermissions } = app.safety.settings.get().modelPermissions
    app.safety.settings.set({ modelPermissions }, caller.name)
    changed(c, app, {
      key: `model that fixes ${target}`,
      before: former?.model ?? 'none',
      after: 'none',
      target,
    })
    return done(...BACK)
  },
)

export const chooseLocalFixer = route(
  {
    ...common,
    path: paths.modelPermissions('local'),
    summary: 'Chooses the local model by its name to fix outages. An empty name withdraws that.',
    body: () => z.strictObject({ model: z.string().max(500) }),
    outcomes: { 409: 'The local model has another name.' },
  },
  ({ c, caller, body: { model }, done }, app) => {
    if (model && model !== nameLocalModel(app.llm))
      throw new AppError('conflict', 'No local model with this name is connected.')
    const before = app.safety.settings.get().localFixer ?? 'none'
    app.safety.settings.set({ localFixer: model || undefined }, caller.name)
    changed(c, app, { key: 'local model that fixes outages', before, after: model || 'none' })
    return done(...BACK)
  },
)
