/** An admin renames, hides, joins and splits applications. */
import * as z from 'zod'
import { AppError } from '../../lib/base/errors.ts'
import { keyOf } from '../../lib/base/keys.ts'
import { paths } from '../../lib/base/urls.ts'
import { toWebAddress } from '../../lib/cluster/applications/address.ts'
import type { ApplicationChoice } from '../../lib/cluster/applications/choices.ts'
import type { JudgedApplication } from '../../lib/cluster/applications/types.ts'
import { shown } from '../../views/components/safe-text.ts'
import type { AppContext } from '../context.ts'
import { record } from '../http/audit-log.ts'
import { maybe, text } from '../http/fields.ts'
import { type Route, route } from '../http/route.ts'
import { APP_PARAMS, findApplication, NO_SUCH_APP } from './find.ts'

const LONGEST_NAME = 60

/** A mute names an application by its id, so a part that moves to another id would be repaired again. */
const requireNoMute = (
  { incidents }: AppContext,
  { id }: JudgedApplication,
  choice: ApplicationChoice,
): void => {
  if (choice.is === 'settings') return
  const keys = [id, choice.is === 'join' ? choice.other : id].map((one) =>
    keyOf('application', one),
  )
  if (incidents.mutes.list().some(({ object }) => keys.includes(object)))
    throw new AppError('conflict', 'End "Leave it alone" for these applications first.')
}

const choose = <Body extends Record<string, string | boolean | undefined>>(
  verb: ApplicationChoice['is'],
  summary: string,
  body: () => z.ZodType<Body>,
  toChoice: (body: Body, application: JudgedApplication) => ApplicationChoice,
): Route =>
  route(
    {
      method: 'post',
      path: paths.appAction(':id', verb),
      scope: 'admin',
      // A join widens what a restart interrupts, and an address is a link that the owner trusts.
      person: 'Only a person decides what an application is called, and what belongs to it.',
      summary,
      params: APP_PARAMS,
      body,
      response: () => z.strictObject({ id: z.string(), name: z.string() }),
      outcomes: NO_SUCH_APP,
    },
    ({ c, params, body, done }, app) => {
      const application = findApplication(app, params.id)
      const choice = toChoice(body, application)
      requireNoMute(app, application, choice)
      const { id, name } = app.applications.choose(application, choice)
      const told = Object.entries(body).map(([field, value]) => [
        field,
        String(value).replace(/\?.*/, ''),
      ])
      const what = verb === 'settings' ? 'change' : verb
      record(c, app, `application.${what}`, 'done', {
        application: id,
        ...Object.fromEntries(told),
      })
      return done(paths.app(id), { json: () => ({ id, name }), says: 'Your change is saved.' })
    },
  )

const readAddress = (typed = ''): string | undefined => {
  if (!typed.trim()) return undefined
  const address = toWebAddress(typed.trim())
  if (address) return address
  throw new AppError(
    'invalid',
    'The address must begin with http:// or https://, and must hold no login.',
  )
}

export const changeApp = choose(
  'settings',
  'Sets the name and the address of an application, and hides or shows it. Empty fields mean what Jarvis finds.',
  () =>
    z.strictObject({
      name: text(LONGEST_NAME, `expected at most ${LONGEST_NAME} characters`).optional(),
      address: maybe(500),
      hidden: z.union([z.boolean(), z.literal('on')]).optional(),
    }),
  (body, { name, foundName = name }) => {
    const wanted = shown(body.name, foundName)
    const settings = {
      name: wanted === foundName ? undefined : wanted,
      address: readAddress(body.address),
      isHidden: body.hidden ? true : undefined,
    }
    return { is: 'settings', settings }
  },
)

export const joinApps = choose(
  'join',
  'Makes another application of the same machine a part of this application.',
  () => z.strictObject({ other: text(200).meta({ description: 'Its id' }) }),
  ({ other }) => ({ is: 'join', other }),
)

export const splitApp = choose(
  'split',
  'Makes a part an application of its own.',
  () => z.strictObject({ part: text(300).meta({ example: 'container:immich_redis' }) }),
  ({ part }) => ({ is: 'split', part }),
)
