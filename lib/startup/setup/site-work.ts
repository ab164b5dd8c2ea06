/** A site cannot be removed while Jarvis still has work there: nobody would finish it. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Config } from '../../base/config/config.ts'
import { openDb } from '../../base/db/db.ts'
import { schemaVersion } from '../../base/db/migrate.ts'
import { AppError } from '../../base/errors.ts'
import type { Job } from '../../base/job.ts'
import { parseKey } from '../../base/keys.ts'
import { clean } from '../../base/log.ts'
import { DEFAULT_SITE, type SiteId, siteNamed, siteOfKey } from '../../base/sites.ts'
import { paths } from '../../base/urls.ts'
import { type Copy, createCopyStore } from '../../jobs/backups/copies/store.ts'
import { createJobStore } from '../../jobs/store.ts'

/** The open jobs and copies of all sites. */
export type OpenWork = { jobs: readonly Job[]; copies: readonly Copy[] }

const OF_NO_SITE = ['incident', 'projects', 'check', 'backup-server', 'jarvis']

/** From the stored job alone, because the command line also asks while no server runs. */
const worksIn = (site: SiteId, { target, input }: Job): boolean => {
  // A runbook may have its problem as its target.
  const key = (input as { object?: string } | null)?.object ?? target
  const { kind, ref } = parseKey(key)
  if (kind === 'updates') return siteNamed(ref) === site
  // Keys without a site, such as those of environments, belong to the site without an id.
  return !OF_NO_SITE.includes(kind) && siteOfKey(key) === site
}

/** The migration that adds the table of copies. Older databases have no restores or updates. */
const FIRST_WITH_COPIES = 44

/** Reads the database, also beside a running server. */
export const readOpenWork = async ({ data }: Config): Promise<OpenWork> => {
  const none = { jobs: [], copies: [] }
  const file = join(data, 'jarvis.db')
  if (!existsSync(file)) return none
  const db = await openDb(file)
  try {
    if (schemaVersion(db) < FIRST_WITH_COPIES) return none
    return { jobs: createJobStore(db).open(), copies: createCopyStore(db).open() }
  } finally {
    db.close()
  }
}

/** Throws `conflict`, and names the job. */
export const demandNoWork = (site: SiteId, { jobs, copies }: OpenWork): void => {
  const refusal = `${site ?? DEFAULT_SITE} was not removed`
  const job = jobs.find((one) => worksIn(site, one))
  if (job)
    throw new AppError('conflict', `${refusal}: ${clean(job.title)} is still running there.`, {
      next: `Wait for its end, or cancel it. See ${paths.job(job.id)}.`,
    })
  const copy = copies.find((one) => one.site === site)
  if (copy)
    throw new AppError(
      'conflict',
      `${refusal}: guest ${copy.vmid} on ${clean(copy.node)}, a copy that job ${copy.job} made, is still there.`,
      {
        next: 'Jarvis tries to delete it every two minutes. If the site is gone for good, take it out of jarvis.yaml by hand.',
      },
    )
}
