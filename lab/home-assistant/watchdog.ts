/** The Supervisor's two watchdogs for Core: one follows its container, and the other asks its API. */
import { type Clock, seconds } from '../../lib/base/clock.ts'
import { type Job, type LabSupervisor, start } from './supervisor.ts'

/** These numbers are those of supervisor/homeassistant/const.py and supervisor/misc/tasks.py. */
const RETRY_MS = seconds(10)
const MOST_ATTEMPTS = 5
const PROBE_MS = seconds(120)
/** A Core that crashes at its start runs for this long. */
const START_MS = seconds(20)

/** Returns the function to call after each change of Core. */
export const watchCore = (
  supervisor: LabSupervisor,
  after: Clock['after'],
  isAnswering: () => boolean,
): (() => void) => {
  const { core } = supervisor
  let job: Job | undefined
  let misses = 0

  const attempt = (own: Job, attempts: number): void => {
    own.child_jobs = []
    if (core.state !== 'error' || attempts === MOST_ATTEMPTS || supervisor.isSilent) {
      supervisor.jobs = supervisor.jobs.filter((one) => one !== own)
      job = undefined
    } else if (supervisor.hasStartFailed && !supervisor.retriesFailedStart)
      after(RETRY_MS, () => attempt(own, attempts))
    else {
      own.child_jobs = [{ name: 'home_assistant_core_start', reference: null, done: false }]
      after(START_MS, () => {
        own.child_jobs = []
        start(supervisor, core)
        after(RETRY_MS, () => attempt(own, attempts + 1))
      })
    }
  }

  const probe = (): void => {
    const isWatched = core.state === 'started' && !supervisor.hasStartFailed && !supervisor.isSilent
    misses = isWatched && !isAnswering() ? misses + 1 : 0
    if (misses === 2) start(supervisor, core)
    after(PROBE_MS, probe)
  }
  after(PROBE_MS, probe)

  return () => {
    misses = 0
    if (core.state === 'started' && !isAnswering()) supervisor.hasStartFailed = true
    if (core.state !== 'error' || job) return
    job = { name: 'home_assistant_core_restart_after_problem', reference: null, done: false }
    supervisor.jobs.push(job)
    attempt(job, 0)
  }
}
