/** Presses a button of an incident for the caller of `incident_repair`. */

import { stepIn } from '../../lib/assistant/runbooks/step-in-site.ts'
import { sleep } from '../../lib/base/clock.ts'
import { AppError } from '../../lib/base/errors.ts'
import { asOuter, type Job } from '../../lib/base/job.ts'
import { DEFAULT_SITE } from '../../lib/base/sites.ts'
import { paths } from '../../lib/base/urls.ts'
import { inputOf } from '../../lib/incidents/repairs/plan.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import { REPORT_OUTCOME_MS } from '../../lib/tools/approval-flow.ts'
import { refusal, type ToolCall } from '../../lib/tools/define-tool.ts'
import type { Pages } from '../../lib/tools/pages/pages.ts'
import { taintContextOf } from '../../lib/tools/policy-input.ts'
import { type ExecutorResult, MAX_WAIT_MS, type ToolRequest } from '../../lib/tools/types.ts'
import type { RouteServices } from '../context.ts'
import { find } from '../incidents/incidents.ts'
import { type IncidentStep, listOffer } from '../incidents/steps.ts'
import { listSteps } from './incident.ts'

const LOOK_EVERY_MS = 100

type Outcome = Omit<ExecutorResult, 'took'>

const findStep = (app: RouteServices, incident: Incident, name: string): IncidentStep => {
  const { id, endedAt, nextStep } = incident
  if (endedAt !== undefined)
    throw refusal('state', 'conflict', `Incident ${id} is resolved, so nothing was changed.`)
  app.runbooks.reviewStep(id)
  const { steps } = listOffer(app, incident)
  const step = steps.find((one) => one.name === name)
  if (step) return step
  const next =
    steps.length > 0
      ? ['It offers these steps now:', ...listSteps({ steps })].join('\n')
      : `${nextStep ?? ''} See ${paths.incident(id)}.`.trim()
  throw refusal('state', 'conflict', `Incident ${id} does not offer this step now.`, next)
}

/** With several sites, the chat would otherwise ask which one is meant. */
const nameSite = ({ sites }: RouteServices, call: ToolCall): ToolCall =>
  sites.all.length > 1 ? stepIn(DEFAULT_SITE, call) : call

const describeJob = (app: RouteServices, job: Job): Outcome => {
  const { incident, action, title, steps } = inputOf(job)
  const data = { incident, job: job.id }
  const name = `"${action ?? title}"`
  const pending = job.state === 'running' && app.runbooks.approvalOf(incident)
  const asked = pending ? app.safety.approvals.current(pending) : undefined
  if (asked) {
    const text = `${name} is waiting for approval. ${asked.plan.whyAsked ?? ''}`.trim()
    return { state: 'needs-approval', text, approval: { id: asked.id, expires: asked.expiresAt } }
  }
  const seen = asOuter(job)
    .steps.slice(0, steps.length)
    .flatMap(({ state, text }) => (state === 'done' && text ? text : []))
  if (job.state === 'running') {
    const rest = `The repair ${name} goes on as job ${job.id}, and has not yet been seen to help.`
    return { state: 'done', text: [...seen, rest].join(' '), data }
  }
  const text = [...new Set([...seen, job.text])].join(' ')
  if (job.state === 'done') return { state: 'done', text, data }
  const next = app.incidents.find(incident)?.nextStep
  return { state: 'failed', text, data, error: new AppError('failed', text, next ? { next } : {}) }
}

export const createRepairs = (app: RouteServices): Pick<Pages, 'resolveStep' | 'requestStep'> => {
  const { runbooks, jobs, clock } = app
  /** By caller and step: the job whose outcome that machine gets when it repeats its call. */
  const untold = new Map<string, number>()

  /** By the same key: a call that waits for its approval. Once it has worked, the incident no longer offers its step. */
  const awaited = new Map<string, { call: ToolCall; approval: number }>()

  const makeCall = async (
    key: string,
    call: ToolCall,
    from: ToolRequest,
  ): Promise<ExecutorResult> => {
    const result = await app.tools.call({ ...from, ...call })
    if (result.approval && from.caller.kind === 'machine' && !from.context)
      awaited.set(key, { call, approval: result.approval.id })
    else if (result.state !== 'running') awaited.delete(key)
    return result
  }

  const findUntold = (key: string): ToolCall | undefined => {
    const { call, approval = 0 } = awaited.get(key) ?? {}
    const { action, toldAt, endedAt = 0 } = app.safety.approvals.current(approval) ?? {}
    return action && !toldAt && clock.now() - endedAt < REPORT_OUTCOME_MS ? call : undefined
  }

  const follow = async (
    id: number,
    { waitMs = MAX_WAIT_MS }: ToolRequest,
  ): Promise<ExecutorResult> => {
    const since = clock.monotonic()
    for (; ; await sleep(clock, LOOK_EVERY_MS)) {
      const job = jobs.find(id)!
      const outcome = describeJob(app, job)
      const waited = clock.monotonic() - since
      if (job.state !== 'running' || outcome.approval || waited >= waitMs)
        return { ...outcome, took: waited / 1000 }
    }
  }

  const start = (incident: Incident, step: IncidentStep, from: ToolRequest): number => {
    if (!('plan' in step)) return runbooks.jobOf(incident.id)!.id
    const context = from.caller.kind === 'person' ? undefined : taintContextOf(from)
    return runbooks.start(incident.id, from.caller, step.plan, context).id
  }

  return {
    resolveStep(id, name) {
      const step = findStep(app, find(app, String(id)), name)
      if ('approval' in step) return app.safety.approvals.current(step.approval)!
      return nameSite(app, 'call' in step ? step.call : step.plan.steps[0]!)
    },
    async requestStep(id, name, from) {
      const incident = find(app, String(id))
      const key = JSON.stringify([from.caller.name, id, name])
      const earlier = findUntold(key)
      if (earlier) return makeCall(key, earlier, from)
      const newest = runbooks.jobOf(id)
      const isRunning = newest?.state === 'running' && inputOf(newest).runbook === name
      let job = untold.get(key) ?? (isRunning ? newest.id : undefined)
      if (job === undefined) {
        const step = findStep(app, incident, name)
        if ('call' in step) return makeCall(key, nameSite(app, step.call), from)
        job = start(incident, step, from)
      }
      const result = await follow(job, from)
      const isOver = jobs.find(job)?.state !== 'running'
      // A conversation is told of the end by itself.
      if (!isOver && from.caller.kind === 'machine' && !from.context) untold.set(key, job)
      else untold.delete(key)
      return result
    },
  }
}
