/** STOP: everybody who may act can press it; only a person can release it. */
import * as z from 'zod'
import { paths } from '../../lib/base/urls.ts'
import { unconfirmedLogin } from '../../lib/safety/accounts/login.ts'
import type { StopState } from '../../lib/safety/kill-switch.ts'
import { isoOr } from '../../views/components/panel-frame.ts'
import { shown } from '../../views/components/safe-text.ts'
import type { AppContext } from '../context.ts'
import { onlyNext } from '../http/fields.ts'
import { backTo } from '../http/request.ts'
import { type Ctx, type JsonOf, sendJson } from '../http/respond.ts'
import { type Done, route } from '../http/route.ts'
import * as schemas from './schemas.ts'

export const showStop = route(
  {
    method: 'get',
    path: paths.stopState(),
    scope: 'view',
    summary: 'Whether STOP is pressed, by whom and since when.',
    response: schemas.stop,
  },
  ({ c }, { stop }) => sendJson(c, stopJson(stop.state())),
)

/** Characters of the reason that are kept. */
const LONGEST_REASON = 200

export const pressStop = route(
  {
    method: 'post',
    path: paths.stop(),
    scope: 'operate',
    duringSetup: true,
    summary: 'Presses STOP: every action is refused, running ones are cancelled.',
    // Accepts any other field, because nothing may keep STOP from being pressed.
    body: () =>
      z.looseObject({
        reason: z.string().optional().catch(undefined),
        next: z.string().optional().catch(undefined),
      }),
    response: schemas.stop,
    types: ['text/plain'],
  },
  ({ c, caller: { name, from }, body, done }, app) => {
    const reason = shown(body.reason ?? '', '')
      .trim()
      .slice(0, LONGEST_REASON)
    app.stop.press({ by: name, from, ...(reason && { reason }) })
    return done(...stateAfter(c, app, body.next))
  },
)

export const releaseStop = route(
  {
    method: 'post',
    path: paths.stopRelease(),
    scope: 'operate',
    duringSetup: true,
    summary: 'Releases STOP. Only a person can do this, not a token.',
    body: onlyNext,
    response: schemas.stop,
    types: ['text/plain'],
  },
  ({ c, caller: { name, from, kind, approvesAfter }, body, done }, app) => {
    if (kind === 'person' && approvesAfter === undefined) throw unconfirmedLogin()
    app.stop.release({ by: name, from, kind })
    return done(...stateAfter(c, app, body.next))
  },
)

const stateAfter = (
  c: Ctx,
  { stop }: AppContext,
  next: string | undefined,
): [string, Done<JsonOf<typeof schemas.stop>>] => [
  backTo(c, next),
  {
    says: stop.state().pressed ? 'STOP is pressed.' : 'STOP is released.',
    json: () => stopJson(stop.state()),
    text: () => stopWords(stop.state()),
  },
]

export const stopJson = (state: StopState) =>
  state.pressed
    ? { pressed: true, by: state.by, at: isoOr(state.at), reason: state.reason ?? null }
    : { pressed: false, by: null, at: null, reason: null }

export const stopWords = (state: StopState): string =>
  state.pressed
    ? `pressed by ${shown(state.by)} at ${isoOr(state.at)}${state.reason ? `: ${shown(state.reason)}` : ''}`
    : 'not pressed.'
