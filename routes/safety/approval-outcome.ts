import { visibleTo } from '../../lib/base/hidden-commands.ts'
import { keyOf } from '../../lib/base/keys.ts'
import { nameRefusal } from '../../lib/base/sentences/actions.ts'
import { jobSentence } from '../../lib/base/sentences/jobs.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Approval } from '../../lib/safety/approvals.ts'
import type { Action } from '../../lib/tools/action-store.ts'
import { stillThere } from '../../views/components/approval-card.ts'
import { shown } from '../../views/components/safe-text.ts'
import type { ApprovalOutcome } from '../../views/safety/approval.ts'
import type { AppContext } from '../context.ts'
import { formIn } from '../http/page-formats.ts'
import { callerIn } from '../http/request.ts'
import type { Ctx } from '../http/respond.ts'

/** Most decided approvals in the list. */
/** A page tells how the job of an action went. Scripts follow that job themselves. */
export const actionOf = (
  c: Ctx,
  { tools, jobs }: AppContext,
  approval: Approval,
): Action | undefined => {
  const action = approval.action === undefined ? undefined : tools.action(approval.action)
  if (!action) return undefined
  const job = action.job && action.state === 'done' && formIn(c) === 'html' && jobs.find(action.job)
  if (!job) return visibleTo(callerIn(c), action)
  const state = job.state === 'cancelled' ? 'stopped' : job.state
  return visibleTo(callerIn(c), { ...action, state, text: jobSentence(job) })
}

/** The job that the approved action has started, or else the job that has waited for it. */
export const jobOf = ({ tools }: AppContext, { action, plan }: Approval): number | undefined => {
  if (action === undefined) return undefined
  return Number(tools.action(action)?.job ?? plan.job) || undefined
}

export const outcomeOf = (c: Ctx, app: AppContext, a: Approval): ApprovalOutcome => {
  const { clock } = app
  const current = app.safety.approvals.current(a.id) ?? a
  if (current.id !== a.id)
    return {
      is: 'gone',
      text: `Closed: its plan has changed. Request ${current.id} has taken its place.`,
      link: { href: paths.approval(current.id), text: 'View the new plan' },
      action: current.action,
      replacedBy: current.id,
    }
  const action = actionOf(c, app, a)
  const job = jobOf(app, a)
  const link = job ? { href: paths.job(job), text: 'View job' } : linkTo(a.target)
  const environment = app.environments
    ?.list()
    .find(({ name }) => keyOf('environment', name) === a.target)?.name
  const left = stillThere({ label: shown(a.label), typed: a.typed })
  if (action?.state === 'running') {
    const since = Math.max(0, Math.round((clock.now() - action.startedAt) / 1000))
    return { is: 'running', action: action.id, text: `Running for ${since} s.`, link, environment }
  }
  if (action) {
    const is = action.state === 'done' || action.state === 'warnings' ? action.state : 'failed'
    const output = app.tools.action(action.id, { caller: callerIn(c) })?.output
    const seen = is === 'done' && formIn(c) === 'html' ? action.seen : undefined
    return {
      is,
      ...(action.state === 'stopped' && { title: 'Cancelled', sign: 'off' }),
      action: action.id,
      text: shown(seen ?? action.text, action.state),
      link,
      environment,
      output,
    }
  }
  if (a.state === 'approved') return { is: 'running', text: 'Starting.', link }
  if (a.state === 'denied') {
    const title = nameRefusal(a)
    return { is: 'refused', title, text: `${title}. ${left}`, link }
  }
  if (a.state === 'void')
    return {
      is: 'gone',
      text: `Closed: ${shown(a.endedWhy, 'no longer needed').replace(/\.$/, '')}.`,
      link,
    }
  return { is: 'gone', text: `Expired after a day without a decision. ${left}`, link }
}

const linkTo = (target: string): ApprovalOutcome['link'] => {
  const [, kind, id = ''] = /^(guest|node)\/(.+)$/.exec(target) ?? []
  if (kind === 'guest') return { href: paths.guest(id), text: `View ${id}` }
  if (kind === 'node') return { href: paths.node(id), text: `View ${id}` }
  return undefined
}
