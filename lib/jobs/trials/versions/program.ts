/** Plans how a program goes back to the version that Jarvis has kept, or that a backup has. It changes nothing. */

import { minutes } from '../../../base/clock.ts'
import { dateTime, someOf } from '../../../base/format.ts'
import { harmless } from '../../../base/sanitize.ts'
import { identifyProgram } from '../../../cluster/changes/programs/program.ts'
import { KEPT_IN } from '../../../cluster/changes/types.ts'
import { machineKey } from '../../../cluster/machine.ts'
import { linesAfter } from '../../updates/images/projects.ts'
import type { Package } from '../../updates/packages.ts'
import type { HeldVersion } from '../../versions/packages/holds.ts'
import { INSPECT } from '../../versions/program/scripts.ts'
import { locateVersion } from '../../versions/types.ts'
import { refuse, runScript } from '../run.ts'
import type { TrialRequest } from '../types.ts'
import { findProgramBackup, type ProgramBackup } from './program-backup.ts'

export type FormerProgram = {
  id: string
  update: Package
  units: string[]
  /** What was written before this time, in seconds by the clock of the guest, did not come with the update. */
  since: number
  /** An updater that has died has left the data in these paths. */
  parked: string[]
  /** The application has written these files among its code, so they stay. */
  own: string[]
  held: HeldVersion[]
  backup: ProgramBackup | undefined
}

/** A look sees only the top of a program, so an update may have begun before the last look that saw no change. */
const UNSEEN_MS = minutes(10)
export const UNNAMED_VERSION = 'the present version'

export const planProgram = async (request: TrialRequest): Promise<FormerProgram | undefined> => {
  const { site, guest, services } = request
  const [change, ...later] = request.changes.filter((one) => one.kind === 'version')
  if (!change) return undefined
  if (later.some((one) => `${one.services}` !== `${change.services}`))
    throw refuse('unsupported', 'Go back with one application at a time.')
  const { name, before, from } = change.items[0]!
  const survey = site.changes.surveyOf(machineKey(guest.ref))
  const former = site.changes.versions.of(machineKey(guest.ref)).find(({ id }) => id === from)
  if (!former) throw refuse('no-copy', `Jarvis has not kept the former version of ${name}.`)
  if (site.runsIn(machineKey(guest.ref)) && /jarvis/i.test(former.subject))
    throw refuse('unsupported', 'Jarvis does not replace its own program.')
  const present = survey?.services.find((one) => change.services?.includes(one.name))?.program
  if (present && identifyProgram(present) === from) return undefined

  const since = Math.floor((change.earliest - (survey?.lagMs ?? 0) - UNSEEN_MS) / 1000)
  const args = [locateVersion(former.id), former.subject, `${since}`, former.services[0] ?? '']
  const output = await runScript(request, INSPECT, args)
  if (linesAfter(output, 'updater').length > 0)
    throw refuse('state', `The updater of ${name} is still running.`)
  const [lost] = linesAfter(output, 'lost')
  const parked = linesAfter(output, 'parked').map((path) => harmless(path, 200))
  const hint = parked.length > 0 ? ` The updater has left data in ${someOf(parked)}.` : ''
  if (lost)
    throw refuse(
      'moved-data',
      `The update has removed ${harmless(lost, 200)}, so the former version would start without its data.${hint}`,
    )
  const isKept = linesAfter(output, 'copy').length > 0
  const workers = linesAfter(output, 'unit').filter((one) => /^\w[\w.-]*\.service$/.test(one))
  const { vmid } = guest.ref
  const updated = vmid ? services.looks.of({ site: site.id, vmid }, 'application') : undefined
  const [listed, version] = [updated?.found?.application?.name, present?.version]
  return {
    id: former.id,
    update: { name, from: version ?? UNNAMED_VERSION, to: before ?? 'the former version' },
    units: [...new Set([...former.services, ...workers])],
    since,
    own: linesAfter(output, 'own').sort(),
    parked,
    held: listed && version && version !== before ? [{ name: listed, version }] : [],
    backup: isKept ? undefined : await findProgramBackup(request, former, change.latest),
  }
}

export const describeProgram = (
  { backup, parked, own }: FormerProgram,
  timeZone: string,
): string => {
  const source = backup ? `the backup of ${dateTime(backup.at, timeZone)}` : 'its kept copy'
  const names = own.map((path) => harmless(path, 200))
  const data = names.length > 0 ? `the data alone, including ${someOf(names)}` : 'the data alone'
  const text = `Jarvis puts the program back from ${source}, and leaves ${data}. The newer program files stay in ${KEPT_IN} for a week.`
  return parked.length > 0
    ? `${text} The updater has left data in ${someOf(parked)}, which Jarvis copies back.`
    : text
}
