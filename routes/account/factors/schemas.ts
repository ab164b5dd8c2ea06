/** JSON responses of the routes for second factors and passkeys. */
import * as z from 'zod'
import { moment } from '../../../lib/base/output/encode.ts'

export const loginSettings = () =>
  z.strictObject({
    account: z.string(),
    secondFactor: z
      .strictObject({ app: moment().nullable(), passkey: moment().nullable() })
      .meta({ description: 'Since when each is asked for after the password' }),
    recoveryCodes: z.number().meta({ description: 'How many are left' }),
    passkeys: z.array(
      z.strictObject({
        id: z.string(),
        name: z.string(),
        host: z.string().meta({ description: 'The host name under which it works' }),
        made: moment(),
        used: moment().nullable(),
      }),
    ),
    provider: z.strictObject({ name: z.string(), person: z.string().nullable() }).nullable(),
  })

export const passkeyOptions = () =>
  z
    .looseObject({ challenge: z.string() })
    .meta({ description: 'The options of WebAuthn as JSON, for the browser' })

export const recoveryCodes = () => z.strictObject({ codes: z.array(z.string()) })

export const appSecret = () =>
  z.strictObject({ secret: z.string().meta({ description: 'In base32' }), link: z.string() })
