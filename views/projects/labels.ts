import { count } from '../../lib/base/format.ts'
import type { ChangeKind, Project, ProjectHost } from '../../lib/workspaces/projects/types.ts'
import { shown } from '../components/safe-text.ts'

export const changeLabels: Record<ChangeKind, string> = {
  new: 'new',
  changed: 'changed',
  gone: 'gone',
  uncommitted: 'uncommitted work',
  unpushed: 'unpushed commits',
  'no-backup': 'not in any backup',
}

/** `pve`, or `303 homeassistant`. */
export const hostLabel = ({ name, vmid }: ProjectHost): string =>
  shown(vmid ? `${vmid} ${name}` : name)

/** What could be lost, and what is not known. */
export const warningsOf = ({ git, backup, goneAt }: Project): string[] => {
  if (goneAt !== undefined) return [changeLabels.gone]
  return [
    git?.uncommitted && count(git.uncommitted, 'uncommitted change'),
    git?.stashes && count(git.stashes, 'stash', 'stashes'),
    git?.unpushed && count(git.unpushed, 'unpushed commit'),
    git && (git.uncommitted === undefined || git.unpushed === undefined) && 'git state unknown',
    backup === 'no' && changeLabels['no-backup'],
    backup === 'outdated' && 'changed since its backup',
    backup === 'unknown' && 'backup unknown',
  ].filter((warning) => typeof warning === 'string')
}
