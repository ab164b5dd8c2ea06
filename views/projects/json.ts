/** Projects as JSON, with ISO dates. What is not known is left out. */
import type { HostScan, Project, ProjectChange } from '../../lib/workspaces/projects/types.ts'

const dateOf = (at: number) => new Date(at).toISOString()
const dateOr = (at: number | undefined) => (at === undefined ? undefined : dateOf(at))

export const projectJson = (project: Project) => ({
  ...project,
  git: project.git && { ...project.git, committedAt: dateOr(project.git.committedAt) },
  modifiedAt: dateOf(project.modifiedAt),
  firstSeen: dateOf(project.firstSeen),
  lastSeen: dateOf(project.lastSeen),
  goneAt: dateOr(project.goneAt),
})

export const changeJson = ({ at, kind, project }: ProjectChange) => ({
  at: dateOf(at),
  kind,
  project: project.id,
})

export const registryJson = (m: {
  projects: Project[]
  changes: ProjectChange[]
  scans: HostScan[]
  adviceFor(project: Project): string | undefined
}) => ({
  projects: m.projects.map((project) => ({
    ...projectJson(project),
    advice: m.adviceFor(project),
  })),
  changes: m.changes.map(changeJson),
  scans: m.scans.map((scan) => ({ ...scan, at: dateOf(scan.at) })),
})
