/** Proves that a script has a way back in its guest, and words its card. */

import { count, someOf } from '../../../base/format.ts'
import { harmless, isBelow, isPlainPath } from '../../../base/sanitize.ts'
import { findByService } from '../../../cluster/applications/find.ts'
import type { ServiceOwner } from '../../../cluster/inside/types.ts'
import { machineKey } from '../../../cluster/machine.ts'
import { hasFailedIn, runsIn } from '../../judge/goal.ts'
import { readSettings } from '../../steps/settings.ts'
import { locateKept } from '../home-assistant/supervisor.ts'
import { refuse, requireGuest } from '../run.ts'
import type { InGuest, PlannedPart, TrialRequest, WayOfReturn } from '../types.ts'
import { resolvePaths } from './in-guest.ts'
import { listScriptJobs, recallSecured } from './record.ts'
import type { ScriptPart } from './types.ts'

export const USUAL_MINUTES = 5

/** The system works in these while it runs, so they cannot be exchanged. */
const OF_THE_SYSTEM =
  /^\/(?:(?:proc|sys|dev|run|boot)(?:\/.*)?|s?bin|lib\w*|etc|usr(?:\/(?:s?bin|lib\w*|share))?|var(?:\/(?:lib|log|lib\/docker|lib\/containerd))?)$/

/** The files of a database keep their size when its rows go, so no comparison would show this loss. */
const EMPTIES_DATABASE =
  /\bflush(?:all|db)\b|\bdrop\s+(?:database|schema|table)\b|\bdrop(?:db\b|Database\()|\btruncate\s+(?:table\b|["`]?[a-z_])|\bdelete\s+from\s+(?![^;]*\bwhere\b)/i

/** Root in a privileged container is root on its node. */
export const requireIsolated = async (at: InGuest): Promise<void> => {
  const { ref, label } = requireGuest(at)
  const settings = await readSettings(at.site, ref)
  if (ref.kind === 'lxc' && settings.unprivileged !== '1')
    throw refuse(
      'privileged',
      `${label} is a privileged container, in which a script could reach its node. Use guest_command.`,
    )
}

export const listShares = ({ site, guest }: InGuest): string[] => {
  const { services = [] } = site.changes.surveyOf(machineKey(guest.ref)) ?? {}
  return [...new Set(services.flatMap(({ shares = [] }) => shares))]
}

export const planWholeGuest = async (
  request: InGuest & Pick<TrialRequest, 'planReturn'>,
): Promise<WayOfReturn> => {
  await requireIsolated(request)
  const way = await request.planReturn([])
  if (way.isUnsecured)
    throw refuse('no-way-back', `A script runs only behind a snapshot or backup. ${way.why}`)
  const shares = listShares(request)
  if (shares.length > 0)
    way.losses.push(`A rollback does not reach what is on the share ${harmless(someOf(shares))}`)
  return way
}

const planPaths = async (request: TrialRequest, wanted: string[]): Promise<string[]> => {
  const keptIn = locateKept(request)
  const all = [...new Set(await resolvePaths(request, keptIn, wanted))]
  const wrong = all.find(
    (path) =>
      !isPlainPath(path) ||
      OF_THE_SYSTEM.test(path) ||
      isBelow(path, keptIn) ||
      isBelow(keptIn, path),
  )
  if (wrong !== undefined)
    throw refuse(
      'path',
      `Jarvis cannot keep ${harmless(wrong)} as a whole. Name the folder or file in it that the script changes.`,
    )
  return all.filter((path) => !all.some((other) => other !== path && isBelow(path, other)))
}

const listServices = ({ site, guest, service }: TrialRequest): ServiceOwner[] => {
  if (!service) return []
  const key = machineKey(guest.ref)
  const inside = site.insideOf(key)
  const { services = [service] } = findByService(site.applicationsOf(key), service) ?? {}
  return services
    .filter(
      (one) =>
        one.name === service.name || (inside && (runsIn(inside, one) || hasFailedIn(inside, one))),
    )
    .map(({ kind, name }) => ({ kind, name }))
}

const describeWork = ({ paths, way, sharedWay, minutes = USUAL_MINUTES }: ScriptPart): string => {
  const fresh = way.saveTo ? `backs the guest up to ${way.saveTo}` : 'takes a snapshot of the guest'
  const whole = sharedWay ? 'uses the way back of the first script' : fresh
  const copies = paths.length > 0 ? ` and copies ${someOf(paths, 10)}` : ''
  return `Jarvis ${whole}${copies}, and runs the script as root for at most ${count(minutes, 'minute')}.`
}

const describeUncovered = ({ paths, way }: ScriptPart): string[] => [
  paths.length > 0
    ? 'What the script changes outside the copied folders stays, unless you roll the whole guest back.'
    : 'No folder is copied, so only a rollback of the whole guest undoes the script.',
  'Nothing undoes what the script does over the network.',
  ...way.losses.map((loss) => `${loss}.`),
]

export const planScript = async (
  request: TrialRequest,
): Promise<PlannedPart<ScriptPart> | undefined> => {
  const { script, jobs } = request
  if (!script) return undefined
  if (EMPTIES_DATABASE.test(script.script.replace(/^\s*#.*$/gm, '')) && !script.mayLoseData)
    throw refuse(
      'empties',
      'This script empties a database or a table. Narrow it, or set mayLoseData, which an admin must approve.',
    )
  const way = await planWholeGuest(request)
  const sharedWay = listScriptJobs(jobs, request)
    .filter(({ part }) => script.mandate !== undefined && part.mandate === script.mandate)
    .map(({ job }) => recallSecured(jobs, job.id))
    .find(Boolean)
  const paths = await planPaths(request, script.keep ?? [])
  const part = { ...script, paths, services: listServices(request), way, sharedWay }
  return {
    part,
    title: 'Run a script',
    button: 'Run the script',
    summary: describeWork(part),
    calls: [...paths.map((path) => `copy ${path}`), 'run the script'],
    starts: [],
    warnings: describeUncovered(part),
    goes: script.mayLoseData
      ? 'The script may delete or replace data, and Jarvis does not undo it for that reason'
      : undefined,
    listings: [
      { title: 'Purpose, as its author states it', lines: [script.purpose], isScript: true },
      { title: 'Script', lines: script.script.trimEnd().split('\n'), isScript: true },
    ],
  }
}
