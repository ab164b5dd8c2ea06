/** JSON of the routes for alerts. */
import * as z from 'zod'
import { moment } from '../../lib/base/output/encode.ts'
import { channelKinds, channelTypes } from '../../lib/incidents/alerts/channels/registry.ts'
import { topics } from '../../lib/incidents/alerts/types.ts'
import { maybe, text } from '../http/fields.ts'

/** One field for each name; its description says what it is in each kind of channel. */
const settingFields = () => {
  const all = channelTypes.flatMap(({ kind, fields }) => fields.map((one) => ({ ...one, kind })))
  return Object.fromEntries(
    all.map(({ name }) => {
      const uses = all.filter((one) => one.name === name)
      const description = uses.map(({ kind, label }) => `${kind}: ${label}`).join('; ')
      const max = Math.max(...uses.map(({ maxLength = 200 }) => maxLength))
      return [name, maybe(max).meta({ description })]
    }),
  )
}

/** The fields of every kind of channel; each takes its own. */
export const channelFields = () => ({
  kind: z.enum(channelKinds),
  ...settingFields(),
  secret: maybe(2000).meta({
    description: channelTypes
      .flatMap(({ kind, secret }) => (secret ? [`${kind}: ${secret.label}`] : []))
      .join('; '),
  }),
  password: text(1024),
})

export const alerts = () =>
  z.strictObject({
    channels: z.array(
      z.strictObject({
        id: z.number(),
        kind: z
          .enum(channelKinds)
          .or(z.string().meta({ description: 'Stored by another version' })),
        name: z.string(),
        topics: z.array(z.enum(topics)),
        failing: moment().nullable().meta({ description: 'Since when nothing arrives' }),
        error: z.string().nullable(),
        paired: z.array(z.string()).meta({ description: 'The accounts that act through its bot' }),
      }),
    ),
    quiet: z.strictObject({ from: z.string(), until: z.string() }).nullable(),
    latest: z.array(
      z.strictObject({ subject: z.string(), state: z.string(), at: moment(), channel: z.number() }),
    ),
  })
