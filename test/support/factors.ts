/** Alice sets up second factors through the pages, as a browser does. */
import * as assert from 'uvu/assert'
import { paths } from '../../lib/base/urls.ts'
import { codeAt, stepAt } from '../../lib/safety/accounts/factors/totp.ts'
import * as factors from '../../routes/account/factors/change-settings.ts'
import * as passkeys from '../../routes/account/factors/passkeys.ts'
import * as atProvider from '../../routes/account/factors/provider-login.ts'
import * as secondStep from '../../routes/account/factors/second-step.ts'
import * as settings from '../../routes/account/factors/settings.ts'
import type { Route } from '../../routes/http/route.ts'
import { type Ask, type AuthSite, cookieOf } from './auth-site.ts'
import { alice } from './cast.ts'

/** For `openAuthSite`. */
export const factorRoutes: readonly Route[] = [
  settings.show,
  ...[factors, passkeys, atProvider, secondStep].flatMap((file) =>
    Object.values<unknown>(file).filter(isRoute),
  ),
]

function isRoute(value: unknown): value is Route {
  return typeof value === 'object' && value !== null && 'run' in value
}

/** The code that an app shows now, or `later` steps of 30 s from now. */
export const codeOf = (secret: Buffer, now: number, later = 0): string =>
  codeAt(secret, stepAt(now) + later)

/** Bytes of a secret in base32. */
export const fromBase32 = (text: string): Buffer => {
  const bits = [...text]
    .map((c) => 'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567'.indexOf(c).toString(2).padStart(5, '0'))
    .join('')
  return Buffer.from(bits.match(/.{8}/g)!.map((byte) => Number.parseInt(byte, 2)))
}

/** Alice is logged in and has entered her password once more; the answer is her cookie. */
export const aliceMayChange = async (t: AuthSite): Promise<string> => {
  const cookie = await t.aliceIsIn()
  const answer = await t.ask(paths.loginSetting('password'), {
    form: { password: alice.password },
    headers: { cookie },
  })
  assert.is(answer.status, 303)
  return cookie
}

/** The step of an unfinished login or set-up, beside other cookies. */
export const stepOf = (answer: Response): string => cookieOf(answer, 'jv_step')!

/** She sets up an app. Returns its secret, her recovery codes and her cookie. */
export const setUpApp = async (t: AuthSite) => {
  const session = await aliceMayChange(t)
  const post = (path: string, form: Record<string, string>, cookie = session): Promise<Response> =>
    t.ask(path, { form, headers: { cookie } } satisfies Ask)
  const cookie = `${session}; ${stepOf(await post(paths.loginSetting('app'), { ask: 'on' }))}`
  const page = await (await t.ask(paths.loginSetting('app'), { headers: { cookie } })).text()
  const secret = fromBase32(/secret=([A-Z2-7]{32})/.exec(page)![1]!)
  const code = codeOf(secret, t.clock.now())
  const done = await post(paths.loginSetting('app/confirm'), { code }, cookie)
  assert.is(done.status, 201)
  const codes = [...(await done.text()).matchAll(/<code>([\w-]{14})<\/code>/g)].map((m) => m[1]!)
  return { secret, codes, session }
}
