/** Says in one sentence how a job stands. */

import { isRepair } from '../../lib/assistant/runbooks/job.ts'
import type { Job, StepRow } from '../../lib/base/job.ts'
import { describeRecovery, incidentSentence } from '../../lib/base/sentences/incidents.ts'
import { hasPlainResult, jobSentence } from '../../lib/base/sentences/jobs.ts'
import { recordOfJob } from '../../lib/base/sentences/record.ts'
import { inputOf } from '../../lib/incidents/repairs/plan.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import { type JobVerdict, nameStep, type Standing } from '../../views/jobs/progress.ts'

const tellRecovery = (incident: Incident): string =>
  incident.end && !incident.end.isOneOff
    ? `${describeRecovery(incident, incident.end).headline}.`
    : 'Jarvis has checked, and the problem is over.'

const describeRunning = (steps: readonly StepRow[]): JobVerdict => {
  const at = steps.findIndex(({ state }) => state === 'running')
  const step = steps[at]
  if (!step) return { sign: 'working', text: 'Jarvis is working on it.' }
  return { sign: 'working', text: `Step ${at + 1} of ${steps.length}: ${nameStep(step)}` }
}

/** A repair whose steps have all run is a success only if Jarvis has seen its problem end. */
const judgeRepair = (job: Job, standing: Standing | undefined): JobVerdict => {
  const text = job.text ?? ''
  if (job.state === 'cancelled') return { sign: 'off', text }
  if (job.state === 'failed') return { sign: 'failed', text }
  if (standing?.incident.end?.awaitsData)
    return { sign: 'working', text: incidentSentence(standing.incident) }
  if (standing && !standing.isPresent && standing.incident.end?.cause.is !== 'moot')
    return { sign: 'proven', text: tellRecovery(standing.incident) }
  const { isPreparation, fault } = inputOf(job)
  if (isPreparation || fault?.reason === 'reported-broken' || fault?.reason === 'flapping')
    return { sign: 'attention', text }
  return {
    sign: 'attention',
    text: 'All steps have run, but Jarvis has not seen the problem end.',
  }
}

const judgeEnd = (job: Job, standing: Standing | undefined): JobVerdict => {
  if (isRepair(job)) return judgeRepair(job, standing)
  if (job.state === 'done') {
    if (recordOfJob(job).outcome === 'done') return { sign: 'proven', text: jobSentence(job) }
    return { sign: 'attention', text: (hasPlainResult(job) && job.text) || jobSentence(job) }
  }
  return { sign: job.state === 'failed' ? 'failed' : 'off', text: job.text ?? jobSentence(job) }
}

export const judgeJob = (job: Job, standing: Standing | undefined): JobVerdict =>
  job.state === 'running' ? describeRunning(job.steps) : judgeEnd(job, standing)
