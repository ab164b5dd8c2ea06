import { someOf } from '../format.ts'
import type { Job } from '../job.ts'
import { refIn } from '../sites.ts'
import type { JobResult } from './facts.ts'

/** The worst first. `all`: the subjects that share the outcome. */
const RESULTS: Record<JobResult['outcome'], (all: string) => string> = {
  'still-broken': (all) => `Jarvis rolled back the update of ${all}, but it still does not work.`,
  'rolled-back': (all) => `The update broke ${all}, so Jarvis rolled it back. It works again.`,
  'install-rolled-back': (all) => `The update of ${all} failed, so Jarvis rolled it back.`,
  'not-updated': (all) => `The update of ${all} failed.`,
  'rehearsal-broke': (all) => `The update failed on a copy of ${all}. The original is not updated.`,
  updated: (all) => `Jarvis updated ${all}.`,
  'rehearsal-passed': (all) => `The update worked on a copy of ${all}.`,
  current: (all) => `Jarvis found nothing to install in ${all}.`,
}

/** `zigbee2mqtt in homeassistant`. The subject of a result begins with its VMID. */
export const nameUpdate = ({ subject, update }: JobResult): string =>
  `${update ? `${update.what} in ` : ''}${subject.replace(/^\d+ /, '')}`

/** A job with one guest names what it has updated. */
const describeUpdate = (result: JobResult): string | undefined => {
  const { outcome, update } = result
  if (!update) return undefined
  const what = nameUpdate(result)
  if (outcome === 'updated')
    return update.to ? `${what} was updated to ${update.to}.` : `Jarvis updated ${what}.`
  if (outcome !== 'rolled-back' && outcome !== 'install-rolled-back') return undefined
  const how = outcome === 'rolled-back' ? 'did not work' : 'could not be installed'
  return update.to && update.from
    ? `Version ${update.to} of ${what} ${how}, so Jarvis went back to ${update.from}. Everything works again.`
    : `The update of ${what} ${how}, so Jarvis rolled it back. Everything works again.`
}

const GOOD: readonly JobResult['outcome'][] = ['updated', 'rehearsal-passed', 'current']

export const hasBadResult = ({ results = [] }: Job): boolean =>
  results.some(({ outcome }) => !GOOD.includes(outcome))

const nameGuest = (input: unknown): string => {
  const { site, label } = input as { site?: string; label: string }
  return refIn(site, label)
}

/** Returns undefined if the title and the state of the job say it all. */
const describeFinding = (job: Job): string | undefined => {
  const { kind, input, title, state, code } = job
  const text = job.workEnd?.text ?? job.text
  if (state === 'running') return undefined
  if (code === 'restored') return `${title} has an unknown result.`
  if (state === 'cancelled') return undefined
  // Its last step says how much was proved, which may be no more than a start.
  if (kind === 'restore-test' && state === 'done') return `${title} is done. ${text ?? ''}`.trim()
  if (kind === 'restore-test' && code !== 'bad-backup') return `${title} could not be completed.`
  if (state === 'failed') return undefined
  if (kind === 'restore-over') return `${nameGuest(input)} was restored from its backup.`
  if (kind === 'backup-search') return `Jarvis has found a working backup of ${nameGuest(input)}.`
  // Its last step has measured what is free.
  return kind === 'space-free' && text ? text : undefined
}

const STATES: Record<Job['state'], string> = {
  running: 'is running',
  cancelled: 'was cancelled',
  failed: 'failed',
  done: 'is complete',
}

const stateOf = (job: Job): string => describeFinding(job) ?? `${job.title} ${STATES[job.state]}.`

export const hasPlainResult = (job: Job): boolean => !job.results?.length && !describeFinding(job)

/** The result of a job, in words that every role may read. Its `text` has the details. */
export const jobSentence = (job: Job): string => {
  const { state, results = [] } = job
  const ofOne = results.length === 1 && describeUpdate(results[0]!)
  if (ofOne && (state === 'done' || results[0]!.outcome !== 'updated')) return ofOne
  const sentences = Object.entries(RESULTS).flatMap(([outcome, words]) => {
    const subjects = results.filter((one) => one.outcome === outcome).map((one) => one.subject)
    return subjects.length > 0 ? words(someOf(subjects)) : []
  })
  const isExplained = results.some(({ outcome }) => state === 'done' || !GOOD.includes(outcome))
  return (isExplained ? sentences : [stateOf(job), ...sentences]).join(' ')
}
