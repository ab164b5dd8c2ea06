import { someOf } from '../../base/format.ts'
import { describePlace } from '../../cluster/machine.ts'
import type { Outage } from '../../incidents/diagnosis/record.ts'
import type { InGuest, PlannedTrialPart, ServiceStart } from '../../jobs/trials/types.ts'
import type { Plan } from '../define-tool.ts'
import { hasCrashed } from './outages.ts'

export const toPlan = (
  guest: InGuest['guest'],
  parts: readonly PlannedTrialPart[],
  starts: readonly ServiceStart[],
  outages: readonly Outage[],
  isLook: boolean,
): Plan => {
  const started = parts[0]?.kind === 'rules' ? starts.filter(({ how }) => how !== 'none') : starts
  const names = someOf([...new Set(started.map(({ name }) => name))], 6)
  const losses = parts.flatMap(({ goes }) => goes ?? [])
  const then = names
    ? `It then starts ${names} and what has failed with it, checks the whole application`
    : `${guest.ref.kind === 'node' ? 'Jarvis' : 'It'} then runs the checks`
  const isUndo = parts[0]?.kind === 'undo'
  const isGuarded = parts.some(({ kind }) => kind === 'guard')
  const isReinstall = parts[0]?.kind === 'reinstall'
  const stays = parts.some((one) => one.stays)
  const wayBack = parts.every(({ kind }) => kind === 'edits')
    ? 'Only the files can be put back, and not the data that a service changes with them, as in a migration'
    : 'Jarvis keeps the present state, and the job says where'
  const summaries = parts
    .map(({ summary }) => summary)
    .filter(Boolean)
    .join(' ')
  const running = started.filter((one) => !hasCrashed(one, outages)).map(({ name }) => name)
  const dropping = isGuarded ? guest.label : someOf([...new Set(running)], 6)
  const isOfNode = guest.ref.kind === 'node' && starts.length === 0
  const works = isOfNode ? 'All that works now still works.' : 'The service works again.'
  const ending =
    isUndo || isReinstall || parts[0]?.kind === 'deleted' || stays
      ? 'and leaves that version in place even if it fails'
      : `and undoes its change if this has ${isOfNode ? 'broken an application' : 'not helped'}. If Jarvis cannot tell, it undoes nothing`
  return {
    title: `${(parts.find(({ goes }) => goes) ?? parts[0]!).title} ${describePlace(guest)}`,
    button: isUndo ? 'Undo' : parts.find(({ button }) => button)?.button,
    before: `${guest.label} is running.`,
    summary: isGuarded || isLook ? summaries : `${summaries} ${then}, ${ending}.`,
    calls: parts.flatMap(({ calls }) => calls),
    expected: isUndo ? 'The replaced version is back.' : works,
    undo: isReinstall || stays ? 'none' : wayBack,
    goes:
      losses.concat(dropping ? `Open connections to ${dropping} may drop` : []).join('. ') ||
      'Nothing',
    keepsData: losses.length === 0,
    warnings: [...new Set(parts.flatMap(({ warnings = [] }) => warnings))],
    listings: parts.flatMap(({ listings = [] }) => listings),
    differences: parts.flatMap(({ differences = [] }) => differences),
  }
}
