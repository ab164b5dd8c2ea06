/** Changes of projects, for the daily report and for the message after a scan. */

import { nameOf } from '../../lib/base/sanitize.ts'
import type { AlertMessage } from '../../lib/incidents/alerts/types.ts'
import type { ChangeKind, ProjectChange } from '../../lib/workspaces/projects/types.ts'

const WORDS: Record<ChangeKind, string> = {
  gone: 'gone',
  new: 'new',
  'no-backup': 'in no backup',
  unpushed: 'with unpushed commits',
  uncommitted: 'with uncommitted work',
  changed: 'changed',
}
const MOST_IN_REPORT = 3
const MOST_IN_MESSAGE = 10

/** `Projects: 1 gone (blog), 2 new (api, shop).` Empty without changes. */
export const projectLines = (changes: readonly ProjectChange[]): string[] => {
  const parts = groupsOf(changes).map(({ title, projects }) => {
    const names = projects.map(({ name }) => nameOf(name, 40))
    return `${title} (${firstOf(names, MOST_IN_REPORT).join(', ')})`
  })
  return parts.length === 0 ? [] : [`Projects: ${parts.join(', ')}.`]
}

/** Undefined if the changes are only everyday work, which the daily report has. */
export const projectsMessage = (changes: readonly ProjectChange[]): AlertMessage | undefined => {
  if (!changes.some(({ kind }) => ['new', 'gone', 'no-backup'].includes(kind))) return undefined
  const groups = groupsOf(changes)
  const lines = groups.flatMap(({ title, projects }) => {
    const places = projects.map(({ host, path }) => `${nameOf(path, 80)} on ${nameOf(host.name)}`)
    return [`${title}:`, ...firstOf(places, MOST_IN_MESSAGE).map((place) => `- ${place}`)]
  })
  const subject = `Projects: ${groups.map(({ title }) => title).join(', ')}`
  return { topic: 'projects', severity: 'info', subject, text: lines.join('\n') }
}

/** A project counts once for each kind, however many scans saw it change. */
const groupsOf = (changes: readonly ProjectChange[]) =>
  Object.entries(WORDS).flatMap(([kind, words]) => {
    const byId = new Map(
      changes.filter((c) => c.kind === kind).map((c) => [c.project.id, c.project]),
    )
    return byId.size === 0 ? [] : [{ title: `${byId.size} ${words}`, projects: [...byId.values()] }]
  })

const firstOf = (all: string[], most: number): string[] =>
  all.length <= most ? all : [...all.slice(0, most), `${all.length - most} more`]
