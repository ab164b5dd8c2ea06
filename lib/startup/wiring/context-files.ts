import { AppError } from '../../base/errors.ts'
import { updateContext } from '../../tools/projects/update-context.ts'
import { createContextFiles } from '../../workspaces/projects/context/context-files.ts'
import type { ProjectStore } from '../../workspaces/projects/store.ts'
import type { Needs } from './services.ts'

/** Undefined without an SSH key. */
export const openContextFiles = (
  { config, ssh, hasSshKey }: Needs<'config' | 'ssh' | 'hasSshKey'>,
  projects: Pick<ProjectStore, 'list' | 'scans'>,
) => (hasSshKey ? createContextFiles({ settings: config.projects, projects, ssh }) : undefined)

/** Ends each scan with an update of the context files, with the rights of its requester. */
export const publishAfterScans = (
  services: Needs<'config' | 'projects' | 'contextFiles' | 'tools'>,
): void => {
  const { config, projects } = services
  if (config.projects.contextFiles.length === 0) return
  projects.onScanned(async ({ isScanOnly, by, log }) => {
    const job = projects.runningScan()
    if (isScanOnly || !job) return
    const { state, text } = await updateContext(services, {
      caller: by,
      context: `job/${job.id}`,
      job: job.id,
    })
    log(`Context files: ${text}\n`)
    if (state === 'failed') throw new AppError('failed', text)
  })
}
