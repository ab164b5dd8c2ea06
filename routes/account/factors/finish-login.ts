/** Ends every login in the same way, whatever was proven: audit row, new cookie, the page that was asked for. */
import * as z from 'zod'
import { unlessFull } from '../../../lib/base/db/disk-full.ts'
import { paths } from '../../../lib/base/urls.ts'
import type { Finished } from '../../../lib/safety/accounts/factors/login-steps.ts'
import { STEP_LASTS } from '../../../lib/safety/accounts/factors/sealed-steps.ts'
import { browserName } from '../../../lib/safety/accounts/sessions.ts'
import type { AppContext } from '../../context.ts'
import { record } from '../../http/audit-log.ts'
import { dropCookie, keepCookie, readCookies } from '../../http/cookies.ts'
import type { Ctx } from '../../http/respond.ts'
import { safeNext } from '../../http/safe-redirect.ts'

/** Opens the page that was asked for, or that of the second factor. */
export const continueLogin = (c: Ctx, app: AppContext, progress: Finished | { step: string }) => {
  if ('session' in progress) return finishLogin(c, app, progress)
  keepStep(c, progress.step)
  return c.redirect(paths.secondStep(), 303)
}

export const finishLogin = (c: Ctx, app: AppContext, login: Finished) => {
  const { name: who } = login.account
  unlessFull(
    () => record(c, app, 'login', 'done', { who, with: login.with }),
    () => app.log.warn('login: not in the audit log, because the disk is full', { who }),
  )
  forgetStep(c)
  enter(c, app, login.session.secret)
  return c.redirect(safeNext(login.next) ?? paths.hud(), 303)
}

/** Every login creates a new session and ends the previous session of this browser. */
const enter = (c: Ctx, { auth }: AppContext, secret: string) => {
  for (const old of readCookies(c, 'session')) {
    const before = auth.sessions.find(old, c.get('client').from)
    if (before) auth.sessions.end(before.id)
  }
  keepCookie(c, 'session', secret, auth.sessions.maxAgeS)
}

export const rememberField = () =>
  z
    .enum(['on', 'off'])
    .optional()
    .meta({ description: 'With on, the session lasts 30 days, even if it is not used' })

/** Where a login comes from. */
export const placeOf = (c: Ctx) => ({
  from: c.get('client').from,
  browser: browserName(c.req.header('user-agent') ?? ''),
})

/** The unfinished step that this browser keeps, sealed by the server. */
export const stepIn = (c: Ctx): string | undefined => readCookies(c, 'step')[0]

export const keepStep = (c: Ctx, step: string): void =>
  keepCookie(c, 'step', step, STEP_LASTS / 1000)

export const forgetStep = (c: Ctx): void => {
  if (stepIn(c) !== undefined) dropCookie(c, 'step')
}
