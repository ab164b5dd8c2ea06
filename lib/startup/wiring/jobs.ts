import type { OnStop } from '../../base/cleanup.ts'
import { forgetRestored, isRestored } from '../../base/db/restored-mark.ts'
import { createJobs, type Jobs } from '../../jobs/jobs.ts'
import type { Needs } from './services.ts'

export const openJobs = (
  needs: Needs<'db' | 'clock' | 'log' | 'bus' | 'schedule' | 'auditLog' | 'stop' | 'rights'>,
  onStop: OnStop,
): Jobs => {
  const { db, clock, log, bus, schedule, auditLog, stop, rights } = needs
  const jobs = createJobs({ db, clock, log, bus, auditLog, stop, rights })
  onStop(() => jobs.close())
  schedule.at('jobs: delete old ones', '52 3 * * *', () => jobs.sweep())
  return jobs
}

export const recoverJobs = ({ db, jobs }: Needs<'db' | 'jobs'>): void => {
  jobs.recover({ isRestored: isRestored(db.file) })
  forgetRestored(db.file)
}
