/** What the newest job did to each guest and node, also if it ended before it had a result. */

import type { Job, StepRow } from '../../lib/base/job.ts'
import type { SiteId } from '../../lib/base/sites.ts'
import type { Jobs } from '../../lib/jobs/jobs.ts'
import { type GuestsInput, kindIn } from '../../lib/jobs/updates/guest-input.ts'
import { isUpToDate, type UpdateLeftovers } from '../../lib/jobs/updates/leftovers.ts'
import { leftBy } from '../../lib/jobs/updates/manager.ts'
import type { NodesInput } from '../../lib/jobs/updates/node-job.ts'
import { MOST_JOBS, resultIn, resultStep, updatesTarget } from '../../lib/jobs/updates/results.ts'
import type { LastRun } from '../../views/updates/last-run.ts'

const stepsIn = ({ steps }: Job, phase: string): StepRow[] =>
  steps.filter((step) => step.phase === phase)

/** Undefined if the job ended before it came to these steps. */
const withoutResult = (job: Job, steps: readonly StepRow[]): LastRun | undefined => {
  const run = { job: job.id, at: job.endedAt ?? job.startedAt, text: job.text ?? '' }
  if (job.state === 'running') return { ...run, outcome: 'running' }
  const begun = steps.filter(({ attempt }) => attempt > 0)
  if (begun.length === 0) return undefined
  const isVerified = begun.some(({ name, state }) => name.startsWith('Verify ') && state === 'done')
  // Its own text says what the check has found, and what waits for the owner.
  const isJudged =
    job.state === 'failed' && begun.some(({ name }) => name.startsWith('Check after '))
  const mayHaveInstalled =
    !isJudged &&
    job.kind !== 'update-rehearsal' &&
    !(job.kind === 'node-update' && isVerified) &&
    begun.some(({ name }) => name.startsWith('Install '))
  // Without `left`, nobody has looked at what the job left, so its lack of attention proves nothing.
  const isSettled = job.left !== undefined && !job.needsAttention
  return { ...run, outcome: mayHaveInstalled ? 'interrupted' : 'unfinished', isSettled }
}

const ofNode = (job: Job, node: string): LastRun | undefined => {
  const steps = stepsIn(job, node)
  const last = steps.at(-1)
  const outcome = steps.some(({ name }) => name.startsWith('Install ')) ? 'updated' : 'rebooted'
  return last?.state === 'done'
    ? { outcome, job: job.id, at: last.endedAt!, text: last.text ?? '' }
    : withoutResult(job, steps)
}

export const lastRuns = (jobs: Pick<Jobs, 'list' | 'saved'>, site: SiteId) => {
  const guests = new Map<number, LastRun | undefined>()
  const nodes = new Map<string, LastRun | undefined>()
  const leftOnNodes = new Map<string, UpdateLeftovers & { at: number }>()
  for (const job of jobs.list({ target: updatesTarget({ site }), limit: MOST_JOBS })) {
    const input = job.input as Partial<GuestsInput & NodesInput>
    const savedBy = (step: string) => jobs.saved(job.id, step)
    for (const { node, kept } of input.nodes ?? []) {
      nodes.set(node, nodes.get(node) ?? ofNode(job, node))
      if (kept && !leftOnNodes.has(node)) leftOnNodes.set(node, { at: job.startedAt, kept })
    }
    for (const { label, ref, wanted } of input.guests ?? []) {
      if (guests.get(ref.vmid)) continue
      const run = resultIn(savedBy(resultStep(ref.vmid))) ?? withoutResult(job, stepsIn(job, label))
      const isUnproven =
        run?.outcome === 'current' &&
        (input.images ||
          input.application ||
          input.window ||
          !isUpToDate(leftBy({ savedBy }, `Download ${ref.vmid}`)))
      if (!run) continue
      const outcome = isUnproven ? 'unchanged' : run.outcome
      const kind = input.release ? 'release' : kindIn(input)
      guests.set(ref.vmid, { ...run, outcome, kind, names: wanted?.map(({ name }) => name) })
    }
  }
  return { guests, nodes, leftOnNodes }
}
