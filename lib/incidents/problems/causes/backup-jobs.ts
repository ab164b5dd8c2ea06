/** A job that Proxmox cannot read explains the guests that have dropped out of their job since. Pure. */
import { someOf } from '../../../base/format.ts'
import type { Problem } from '../problems.ts'
import { sentenceLine } from '../words.ts'
import type { CauseLink, FindLinks } from './graph.ts'

const tell = (cause: Problem, effects: readonly Problem[]): Problem => {
  if (effects.length === 0) return cause
  const line = sentenceLine('Effect', `Nothing backs up ${someOf(effects.map(({ name }) => name))}`)
  return { ...cause, evidence: [...cause.evidence, line] }
}

export const linkBrokenJobs: FindLinks = (problems, { sinceOf, now }) =>
  problems
    .filter(({ kind }) => kind === 'backup.job-broken')
    .map((cause): CauseLink => {
      const effects = problems.filter(
        ({ kind, id }) =>
          kind === 'backup.no-job' && (sinceOf?.(id) ?? now) >= (sinceOf?.(cause.id) ?? now),
      )
      return { causes: [cause], effects, tell }
    })
