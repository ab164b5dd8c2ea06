/** Answers questions about the registry of projects. */
import { age, count } from '../../../base/format.ts'
import { paths } from '../../../base/urls.ts'
import type { ProjectStore } from '../../../workspaces/projects/store.ts'
import type { Project, ProjectRisk } from '../../../workspaces/projects/types.ts'
import type { Lookup } from './lookup.ts'
import { plainText } from './saying.ts'

const MAX_LISTED = 20

const HAVING: Record<ProjectRisk, string> = {
  uncommitted: ' with uncommitted work',
  unpushed: ' with unpushed commits',
  'no-backup': ' without a backup',
}

const isUnknown = ({ git, backup }: Project, risk: ProjectRisk) =>
  risk === 'no-backup' ? backup === 'unknown' : git && git[risk] === undefined

/** As Markdown. Says what the scan could not see, so that "0 projects" is not read as "all safe". */
export const listProjects = (store: ProjectStore, now: number, risk?: ProjectRisk): string => {
  const scans = store.scans()
  if (scans.length === 0) return 'No host was scanned yet. Start a scan at /projects.'
  const all = store.list()
  const found = all.filter(({ risks }) => !risk || risks.includes(risk))
  const unknown = all.filter((project) => risk && isUnknown(project, risk)).length
  const missed = scans.filter(({ outcome }) => outcome !== 'complete').length
  const scannedAt = Math.min(...scans.map(({ at }) => at))
  const summary = [
    `${count(found.length, 'project')}${risk ? HAVING[risk] : ''}, as of ${age(scannedAt, now)} ago.`,
    unknown > 0 && `Not known for ${count(unknown, 'project')}.`,
    missed > 0 && `The scan did not cover ${count(missed, 'host')} completely.`,
    found.length > MAX_LISTED && `These are the first ${MAX_LISTED}; /projects has all.`,
  ]
  const lines = found
    .slice(0, MAX_LISTED)
    .map(({ name, host, path }) => `- ${plainText(`${name} on ${host.name}: ${path}`)}`)
  return [summary.filter(Boolean).join(' '), ...lines].join('\n')
}

export const projectLookup: Lookup = {
  title: 'Projects',
  covers: ['project_search'],
  words: 'project repo repository repositories git unpushed uncommitted',
  beside: 'backup backed_up commit changes branch pushed',
  page: paths.projects(),
  tainted: true,
  all({ says, has, listProjects }) {
    if (says('backup backed_up')) return has('not') ? listProjects?.('no-backup') : undefined
    if (has('not')) return says('pushed') ? listProjects?.('unpushed') : undefined
    return listProjects?.((['unpushed', 'uncommitted'] as const).find(says))
  },
}
