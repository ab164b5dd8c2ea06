import type { ChangeKind, Project, ProjectFacts, ProjectRisk } from './types.ts'

/** The ways in which work in this project could be lost. */
export const risksOf = ({ git, backup }: ProjectFacts): ProjectRisk[] => [
  ...(git?.uncommitted || git?.stashes ? (['uncommitted'] as const) : []),
  ...(git?.unpushed ? (['unpushed'] as const) : []),
  ...(backup === 'no' ? (['no-backup'] as const) : []),
]

/** What the history records when a scan finds `now` where the registry has `before`. */
export const changesBetween = (before: Project | undefined, now: ProjectFacts): ChangeKind[] => {
  if (!before || before.goneAt !== undefined) return ['new']
  const begun = risksOf(now).filter((risk) => !before.risks.includes(risk))
  return hasChanged(before, now) ? ['changed', ...begun] : begun
}

const hasChanged = (before: ProjectFacts, now: ProjectFacts) =>
  before.modifiedAt !== now.modifiedAt ||
  before.markers.join() !== now.markers.join() ||
  Boolean(before.git?.commit && now.git?.commit && before.git.commit !== now.git.commit)
