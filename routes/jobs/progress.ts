import { isRepair } from '../../lib/assistant/runbooks/job.ts'
import { visibleTo } from '../../lib/base/hidden-commands.ts'
import type { Job } from '../../lib/base/job.ts'
import { paths } from '../../lib/base/urls.ts'
import { inputOf } from '../../lib/incidents/repairs/plan.ts'
import { buttonOf } from '../../lib/jobs/next-step.ts'
import { readNewError } from '../../lib/jobs/trials/new-error.ts'
import type { Action } from '../../lib/tools/action-store.ts'
import { actionWords } from '../../views/components/action-labels.ts'
import { type JobProgressView, progressCard } from '../../views/jobs/progress.ts'
import type { AppContext } from '../context.ts'
import { callerIn, isPerson } from '../http/request.ts'
import { type Ctx, sendHtml } from '../http/respond.ts'
import { readCourse, readStanding } from './repair-of.ts'
import { judgeJob } from './verdict.ts'

const IN_PLACE = 'X-In-Place'

/** The dialog sends this header, and a browser repeats it after each redirect. */
export const isInPlace = (c: Ctx): boolean => c.req.header(IN_PLACE) !== undefined && isPerson(c)

const sendProgress = (c: Ctx, progress: JobProgressView) => {
  c.header('Vary', IN_PLACE, { append: true })
  return sendHtml(c, progressCard(progress))
}

export const sendJobProgress = (c: Ctx, app: AppContext, job: Job) => {
  const course = readCourse(app, job, callerIn(c))
  const standing = readStanding(app, job.target, job)
  const repair = isRepair(job) ? inputOf(job) : undefined
  const progress: JobProgressView = {
    ...judgeJob(job, standing),
    title: repair?.action ?? repair?.title ?? job.title,
    href: paths.job(job.id),
    job: job.id,
    steps: course.steps,
    undo: course.undo,
    standing,
  }
  const asked = course.steps.find(
    ({ state, approval }) => state === 'running' && approval,
  )?.approval
  const awaited = app.safety.approvals.current(asked ?? 0)
  if (awaited?.state === 'open') {
    progress.text = `This step needs an approval: ${actionWords(visibleTo(callerIn(c), awaited))}`
    progress.button = { text: 'Review', path: paths.approval(awaited.id), isPage: true }
  }
  if (callerIn(c).scope === 'admin' && job.state === 'failed')
    progress.output = readNewError(app.jobs, job.id).join('\n')
  // After a repair, its incident knows better than "Try again" what comes next.
  if (job.needsAttention && (!standing?.isPresent || app.jobs.followUp(job)))
    progress.button = buttonOf(app.jobs, job)
  return sendProgress(c, progress)
}

const SIGNS: Record<Action['state'], JobProgressView['sign']> = {
  running: 'working',
  done: 'proven',
  warnings: 'attention',
  unknown: 'attention',
  failed: 'failed',
  stopped: 'off',
}

/** An action that has only started a job has no result of its own. */
export const sendActionProgress = (c: Ctx, app: AppContext, action: Action) => {
  const job = app.jobs.find(action.job ?? 0)
  if (job) return sendJobProgress(c, app, job)
  const { id, state, seen, text, output, target, approval } = action
  const { plan } = app.safety.approvals.find(approval ?? 0) ?? {}
  const result = (state === 'done' && seen) || text || state
  return sendProgress(c, {
    title: actionWords(visibleTo(callerIn(c), { ...action, plan })),
    href: paths.action(id),
    sign: SIGNS[state],
    text: state === 'running' ? 'Jarvis is working on it.' : result,
    steps: [],
    output,
    standing: readStanding(app, target, undefined, action.args),
  })
}
