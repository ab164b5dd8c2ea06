/**
 * Approvals over HTTP. All callers can read them, but only a person with a session can open or approve
 * one, by a POST from a page of this site.
 */

import * as z from 'zod'
import { seconds } from '../../lib/base/clock.ts'
import { AppError, errorText, toAppError } from '../../lib/base/errors.ts'
import { dateTime } from '../../lib/base/format.ts'
import { visibleTo } from '../../lib/base/hidden-commands.ts'
import { parseKey } from '../../lib/base/keys.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Approval, OpenedCard } from '../../lib/safety/approvals.ts'
import { hasRoleToApprove, whyNotApprove } from '../../lib/tools/approvers.ts'
import type { ExecutorResult } from '../../lib/tools/types.ts'
import { actionWords } from '../../views/components/action-labels.ts'
import { stillThere } from '../../views/components/approval-card.ts'
import { nearestPage, approvals as panel, questionList } from '../../views/panels/approvals.ts'
import {
  type ApprovalPage,
  approvalJson,
  approvalPage,
  approvalText,
} from '../../views/safety/approval.ts'
import {
  type ApprovalsPage,
  approvalsJson,
  approvalsPage,
  approvalsText,
  type EndedApproval,
} from '../../views/safety/approvals.ts'
import { actionOutcomes, asFailure, resultJson, statusFor } from '../cluster/actions.ts'
import { extraOf, lineOf, waitingOf } from '../cluster/panel-data.ts'
import { actionDone } from '../cluster/schemas.ts'
import { neverCompress } from '../compress.ts'
import type { AppContext } from '../context.ts'
import { statusOf } from '../http/errors.ts'
import { approverIn, backTo, callerIn, idFrom, isNavigation, isPerson } from '../http/request.ts'
import { type Ctx, formOf, sendJson, sendPage, sendText } from '../http/respond.ts'
import { pageTypes, route } from '../http/route.ts'
import { isInPlace } from '../jobs/progress.ts'
import { findWaitingJob, readStanding } from '../jobs/repair-of.ts'
import { evidenceOf, loadEvidence } from './approval-evidence.ts'
import { factsOf, isForSeveral, listDifferences } from './approval-facts.ts'
import { actionOf, jobOf, outcomeOf } from './approval-outcome.ts'
import * as schemas from './schemas.ts'

/** Most decided approvals in the list. */
const SHOWN_ENDED = 50
/** How long a page waits for the action. After that the page shows its progress. */
const PATIENCE_MS = seconds(2)

export const list = route(
  {
    method: 'get',
    path: paths.approvals(),
    scope: 'view',
    summary: 'Pending approvals, oldest first, and the results of earlier ones.',
    query: () =>
      z.object({
        page: z.coerce
          .number()
          .int()
          .min(1)
          .default(1)
          .meta({ description: 'HTML only: the page, of 20 approvals each.' }),
      }),
    response: schemas.approvals,
    types: pageTypes,
  },
  ({ c, query, send }, app) => {
    const page = listOf(c, app, query.page)
    return send({
      html: () => approvalsPage(page),
      text: () => approvalsText(page),
      json: () => approvalsJson(page),
    })
  },
)

export const listText = route(
  {
    method: 'get',
    path: paths.approvalsAs('txt'),
    scope: 'view',
    summary: 'The same approvals as text.',
    types: ['text/plain'],
  },
  ({ c }, app) => sendText(c, approvalsText(listOf(c, app))),
)

export const listJson = route(
  {
    method: 'get',
    path: paths.approvalsAs('json'),
    scope: 'view',
    summary: 'The same approvals as JSON.',
    response: schemas.approvals,
  },
  ({ c }, app) => sendJson(c, approvalsJson(listOf(c, app))),
)

const listOf = (c: Ctx, app: AppContext, wantedPage = 1): ApprovalsPage => {
  const { safety, clock, config } = app
  const caller = callerIn(c)
  const waiting = waitingOf(safety).map((a) => visibleTo(caller, a))
  const page = nearestPage(wantedPage, waiting.length)
  const model = () => panel.model(app.cluster.snapshot(), extraOf(app, false, caller))
  return {
    now: clock.now(),
    timeZone: config.timeZone,
    panel: {
      html: () => panel.html({ ...model(), page }),
      questions: () => questionList(model()),
      text: () => panel.text(model()),
    },
    page,
    waiting,
    ended: listEnded(c, app, SHOWN_ENDED),
  }
}

export const listEnded = (c: Ctx, app: AppContext, most: number): EndedApproval[] =>
  app.safety.approvals
    .ended(most)
    .map((a) => visibleTo(callerIn(c), a))
    .map((a) => ({
      ...lineOf(a),
      state: a.state,
      endedBy: a.endedBy,
      endedAt: a.endedAt,
      endedWhy: a.endedWhy,
      action: actionOf(c, app, a),
    }))

const id = { id: 'The number of the approval.' }

export const show = route(
  {
    method: 'get',
    path: paths.approval(':id'),
    scope: 'view',
    summary: 'One approval: the planned action, or the result.',
    params: id,
    response: schemas.approval,
    types: pageTypes,
  },
  async ({ c, params, send }, app) => {
    if (formOf(c) === 'html' && !isInPlace(c)) await loadEvidence(app, find(app, params.id))
    const page = pageOf(c, app, find(app, params.id))
    return send({
      html: () => approvalPage(page),
      text: () => approvalText(page),
      json: () => approvalJson(page),
    })
  },
)

export const reopen = route(
  {
    method: 'get',
    path: paths.approvalOpen(':id'),
    scope: 'view',
    summary: 'Redirects to the approval, because only a POST opens it.',
    params: id,
    status: 303,
  },
  ({ c, params }, app) => c.redirect(paths.approval(find(app, params.id).id), 303),
)

/** Tokens and the command line count as machines, whatever their scope. */
const person = {
  message: 'Only a person decides about requests, not a token.',
  next: 'Log in with a browser to approve it. On the host: jarvis approvals approve ID, which asks for the password.',
}

export const open = route(
  {
    method: 'post',
    path: paths.approvalOpen(':id'),
    scope: 'operate',
    person,
    summary:
      'Checks the request again and returns its confirmation. For the risky request of somebody else, its form is valid for two minutes in this session.',
    params: id,
    // The button of an action is redirected here with 307, so its fields are included.
    body: () =>
      z.looseObject({
        typed: z.string().optional().meta({ description: 'Text that was typed before' }),
      }),
    types: ['text/html'],
    outcomes: { 409: 'It is decided already, or not possible now.' },
  },
  ({ c, params, body: { typed } }, app) => {
    const asked = find(app, params.id)
    // An operator may ask for what only an admin approves. That request has not failed, but waits.
    const waits =
      isNavigation(c) && asked.askedBy === callerIn(c).name && !hasRoleToApprove(asked, callerIn(c))
    return waits ? c.redirect(paths.approval(asked.id), 303) : armed(c, app, asked, { typed })
  },
)

const openCard = (c: Ctx, app: AppContext, asked: Approval): Promise<OpenedCard> => {
  const { caller, session } = approverIn(c)
  const whyNot = whyNotApprove(asked, caller)
  if (whyNot) throw whyNot
  return app.tools.open(asked.id, { account: caller.name, session })
}

type Typed = { typed?: string | undefined; mistake?: string | undefined }

const armed = async (
  c: Ctx,
  app: AppContext,
  asked: Approval,
  { typed, mistake }: Typed,
  status: 200 | 409 | 422 = 200,
) => {
  const { id } = asked
  demandPage(c, id)
  neverCompress(c)
  try {
    if (!isOwnClick(c, asked) && !isInPlace(c)) await loadEvidence(app, asked)
    const { approval, nonce, expiresAt } = await openCard(c, app, asked)
    const page = pageOf(c, app, approval)
    if (page.back) {
      const fault = mistake && approval.id === id ? { message: mistake, typed } : undefined
      return sendPage(c, app, { ...approvalPage({ ...page, fault }), status })
    }
    // A low risk gets no countdown.
    if (page.facts.risk === 'LOW' && approval.typed === undefined)
      return sendPage(c, app, { ...approvalPage(page), status })
    const { hash } = approval
    // What was typed for another plan confirms nothing.
    const entered = approval.id === id ? { given: typed, mistake } : {}
    const arming = { nonce, hash, now: app.clock.now(), until: expiresAt, ...entered }
    return sendPage(c, app, { ...approvalPage({ ...page, arming }), status })
  } catch (thrown) {
    return refused(c, app, id, thrown, typed)
  }
}

/** The closed approval again, with the error. */
const refused = (c: Ctx, app: AppContext, id: number, thrown: unknown, typed?: string) => {
  const error = toAppError(thrown)
  const approval = app.safety.approvals.find(id)
  if (!approval || error.kind === 'broken' || formOf(c) !== 'html') throw thrown
  const page = pageOf(c, app, approval)
  // An approval that is decided shows its outcome instead of the next step.
  const words = page.outcome ? error.message : `${errorText(error)} ${stillThere(page.facts)}`
  return sendPage(c, app, {
    ...approvalPage({ ...page, fault: { message: words, typed } }),
    status: statusOf[error.kind],
  })
}

export const confirm = route(
  {
    method: 'post',
    path: paths.approvalConfirm(':id'),
    scope: 'operate',
    person,
    summary: 'Confirms an approval and runs its action once.',
    params: id,
    body: () =>
      z.strictObject({
        nonce: z.string().default('').meta({ description: 'From the form' }),
        hash: z.string().default('').meta({ description: 'From the form' }),
        typed: typedField(),
        ...optionFields(),
      }),
    response: actionDone,
    outcomes: {
      202: actionOutcomes[202],
      409: 'Expired, used, replaced by a new plan, or its tier has risen.',
    },
  },
  async ({ c, params, body, done }, app) => {
    const asked = find(app, params.id)
    const { id } = asked
    if (isOptionChanged(body)) return showOtherPlan(c, app, asked, body)
    const isPage = formOf(c) === 'html'
    const confirming = { ...approverIn(c), ...(isPage && { waitMs: PATIENCE_MS }) }
    let result: ExecutorResult
    try {
      result = await app.tools.confirm(id, confirming, body)
    } catch (thrown) {
      if (!isPage) throw thrown
      return notConfirmed(c, app, asked, thrown, body.typed)
    }
    if (!isPage && result.error) throw asFailure(result)
    return done(landingOf(c, app, id), {
      // That page tells how the action ends, which may be a failure.
      says: '',
      json: () => resultJson(result),
      status: statusFor(result),
    })
  },
)

export const approve = route(
  {
    method: 'post',
    path: paths.approvalApprove(':id'),
    scope: 'operate',
    person,
    summary:
      'Opens and confirms an approval in one step, if its plan is still that of its page. Redirects to its job.',
    params: id,
    body: () => z.strictObject({ typed: typedField(), ...optionFields() }),
    status: 303,
    outcomes: { 409: 'It is over, not possible now, or replaced by a new plan.' },
  },
  ({ c, params, body }, app) => {
    const asked = find(app, params.id)
    const { id } = asked
    demandPage(c, id)
    if (isOptionChanged(body)) return showOtherPlan(c, app, asked, body)
    return inTurn(app, id, () => approveNow(c, app, find(app, params.id), body.typed))
  },
)

/** The newest click on each request, until it is answered. */
const clicks = new WeakMap<object, Map<number, Promise<Response>>>()

/** Opening a card spoils the one that another click has just opened, so each waits for the one before. */
const inTurn = async (
  { safety }: AppContext,
  id: number,
  answer: () => Promise<Response>,
): Promise<Response> => {
  const newest = clicks.get(safety) ?? new Map<number, Promise<Response>>()
  const own = newest.get(id)?.then(answer, answer) ?? answer()
  clicks.set(safety, newest.set(id, own))
  return own.finally(() => newest.get(id) === own && newest.delete(id))
}

const approveNow = async (
  c: Ctx,
  app: AppContext,
  asked: Approval,
  typed: string | undefined,
): Promise<Response> => {
  const { id } = asked
  // A second click, or a second person, follows the first.
  if (asked.state === 'approved' || asked.state === 'used')
    return c.redirect(landingOf(c, app, id), 303)
  try {
    const { approval, nonce } = await openCard(c, app, asked)
    // The plan of a request never changes, so the same id proves that its page showed this plan.
    if (approval.id !== id) return armed(c, app, asked, {}, 409)
    const confirming = { ...approverIn(c), waitMs: PATIENCE_MS }
    await app.tools.confirm(id, confirming, { nonce, hash: approval.hash, typed })
  } catch (thrown) {
    return notConfirmed(c, app, asked, thrown, typed)
  }
  return c.redirect(landingOf(c, app, id), 303)
}

const typedField = () =>
  z.string().optional().meta({ description: 'The number of the target, if the form asks for it' })

const optionFields = () => ({
  option: z
    .string()
    .optional()
    .meta({ description: 'Present if the checkbox of the confirmation is ticked' }),
  optionWas: z.enum(['on', 'off']).optional().meta({ description: 'From the form' }),
})

type Ticked = { option?: string | undefined; optionWas?: 'on' | 'off' | undefined }

const isOptionChanged = ({ option, optionWas }: Ticked): boolean =>
  optionWas !== undefined && (optionWas === 'on') !== (option !== undefined)

/** The tick changes what is lost, so nothing runs before the person has seen the new card. */
const showOtherPlan = async (c: Ctx, app: AppContext, asked: Approval, { option }: Ticked) => {
  demandPage(c, asked.id)
  try {
    await app.tools.setOption(asked.id, approverIn(c).caller, option !== undefined)
  } catch (thrown) {
    return refused(c, app, asked.id, thrown)
  }
  return armed(c, app, asked, {})
}

/** After a typing mistake, the approval is opened again with the typed text. */
const notConfirmed = (
  c: Ctx,
  app: AppContext,
  asked: Approval,
  thrown: unknown,
  typed?: string,
) => {
  const { kind, message, code } = toAppError(thrown)
  if (kind === 'invalid') return armed(c, app, asked, { typed, mistake: message }, 422)
  if (code === 'plan-changed') return armed(c, app, asked, {}, 409)
  return refused(c, app, asked.id, thrown, typed)
}

const landingOf = (c: Ctx, app: AppContext, id: number): string => {
  const approval = app.safety.approvals.find(id)!
  if (isInPlace(c) && approval.action !== undefined) {
    // The job that has waited goes on after this action, and verifies the result.
    const waiting = findWaitingJob(app, approval)
    return waiting ? paths.job(waiting.id) : paths.action(approval.action)
  }
  const job = jobOf(app, approval)
  return job === undefined ? paths.approval(id) : paths.job(job)
}

export const deny = route(
  {
    method: 'post',
    path: paths.approvalDeny(':id'),
    scope: 'operate',
    person,
    summary: 'Denies an approval.',
    params: id,
    // The button is in the form that opens or confirms, so its fields are included.
    body: () =>
      z.strictObject({
        nonce: z.string().optional(),
        hash: z.string().optional(),
        typed: z.string().optional(),
        ...optionFields(),
        next: z.string().optional().meta({ description: 'The page to return to' }),
      }),
    response: schemas.approval,
    outcomes: { 409: 'It is over.' },
  },
  ({ c, caller, params, body, done }, app) => {
    const { id } = find(app, params.id)
    try {
      app.tools.deny(id, caller)
    } catch (thrown) {
      return refused(c, app, id, thrown)
    }
    const json = () => approvalJson(pageOf(c, app, find(app, params.id)))
    return done(backTo(c, body.next ?? paths.approvals()), { json })
  },
)

const find = ({ safety }: AppContext, id: string): Approval => {
  const approval = safety.approvals.find(idFrom(id))
  if (approval) return approval
  throw new AppError('not-found', 'There is no such request.', {
    next: `See ${paths.approvals()}.`,
  })
}

/** A request that follows text of others always gets the full card. */
const isOwnClick = (c: Ctx, approval: Approval): boolean => {
  const { askedKind, askedBy, plan } = approval
  if (!isPerson(c) || askedKind !== 'person' || plan.tainted) return false
  const { caller } = approverIn(c)
  return askedBy === caller.name && !whyNotApprove(approval, caller)
}

/** A card that is shown again has itself as its Referer, and no page to return to. */
const findPageOfClick = (c: Ctx, { id, tool, target, args }: Approval): string => {
  const page = backTo(c, undefined)
  const { ref } = parseKey(target)
  // The editor takes the typed text back from the request.
  if (tool === 'guest_file_edit' && page.startsWith(paths.fileEditor(ref))) {
    const query = Object.fromEntries(new URLSearchParams(page.split('?')[1]))
    return paths.fileEditor(ref, { ...query, path: String(args.path), draft: id })
  }
  return page.startsWith(`${paths.approvals()}/`) ? paths.hud() : page
}

const pageOf = (c: Ctx, app: AppContext, approval: Approval): ApprovalPage => {
  const a = visibleTo(callerIn(c), approval)
  const { safety, clock, config } = app
  const now = clock.now()
  // An expired approval is closed, even if its state is not updated yet.
  const isOpen = a.state === 'open' && a.expiresAt > now
  const isQuestion = isOpen && isOwnClick(c, approval)
  const mayApprove = (one: Approval): boolean => isPerson(c) && hasRoleToApprove(one, callerIn(c))
  const facts = factsOf(app, a)
  if (isOpen && isPerson(c) && callerIn(c).scope === 'admin' && formOf(c) === 'html')
    facts.listings.push(...listDifferences(app, a))
  return {
    now,
    timeZone: config.timeZone,
    facts,
    waiting: lineOf(a),
    state: a.state === 'open' && !isOpen ? 'expired' : a.state,
    rule: a.rule,
    until: dateTime(a.expiresAt, config.timeZone),
    may: mayApprove(approval),
    mayDeny: isPerson(c) && callerIn(c).scope !== 'view',
    incident: readStanding(app, a.target, findWaitingJob(app, approval), approval.args)?.incident
      .id,
    back: isQuestion ? findPageOfClick(c, a) : undefined,
    ...(isOpen
      ? {
          evidence:
            isQuestion || isInPlace(c) || isForSeveral(a)
              ? undefined
              : evidenceOf(app, a.target, callerIn(c)),
        }
      : { outcome: outcomeOf(c, app, a) }),
    ended: a.endedAt === undefined ? undefined : { by: a.endedBy, at: a.endedAt },
    others: safety.approvals
      .waiting()
      .filter((other) => other.card === a.card && other.id !== a.id)
      .map((other) => ({
        id: other.id,
        action: actionWords(visibleTo(callerIn(c), other)),
        may: mayApprove(other),
      })),
  }
}

/** The nonce is only in the HTML form, never in responses for scripts. */
const demandPage = (c: Ctx, id: number) => {
  if (formOf(c) === 'html') return
  throw new AppError(
    'invalid',
    'A request is opened in a browser, to be read before it is confirmed.',
    {
      next: `As JSON it can be read at ${paths.approval(id)}.`,
    },
  )
}
