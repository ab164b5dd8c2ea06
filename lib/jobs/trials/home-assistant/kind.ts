/** Goes back to the former Core, or to the backup of one add-on, through Home Assistant's Supervisor. */

import { AppError } from '../../../base/errors.ts'
import { dateTime } from '../../../base/format.ts'
import {
  findUsableBackup,
  parseBackups,
  readTagVersion,
} from '../../../cluster/changes/services/supervised.ts'
import type { AddOnBackup } from '../../../cluster/changes/services/types.ts'
import { findSupervised } from '../../../cluster/inside/home-assistant.ts'
import type { Supervisor } from '../../../cluster/inside/types.ts'
import { memoryOf, recall } from '../../steps/step.ts'
import { refuse, runScript } from '../run.ts'
import {
  CHANGE,
  KEEP,
  type PlannedPart,
  type TrialKind,
  type TrialPlace,
  type TrialRequest,
  type TrialRun,
} from '../types.ts'
import { versionsKind } from '../versions/kind.ts'
import type { Versions } from '../versions/plan.ts'
import { explainUnmet, READ_CONDITIONS } from './conditions.ts'
import { listBackUp, READ_BACKUPS } from './scripts.ts'
import { awaitTurn, isSupervised, order, readSupervisor, SILENT } from './supervisor.ts'

/** `from` is the installed version. `backup` is the slug of the backup that has the add-on in the version `to`. */
type FormerVersion = {
  container: string
  title: string
  from: string
  to: string
  addOn?: { slug: string; backup: string }
  secured?: Versions
}

const OWN_BACKUP = 'backup of the add-on'
const HAS_ORDERED = 'has ordered the former version'

const readBackups = async (place: TrialPlace, slug: string): Promise<AddOnBackup[]> => {
  const backups = parseBackups(await runScript(place, READ_BACKUPS, [slug]), slug)
  if (!backups) throw refuse('supervisor', SILENT)
  return backups
}

const nameBackup = ({ step }: TrialRun): string => `Before_Jarvis_job_${step.job}`

/** Without `--app`, the Supervisor would restore everything. */
export const listRestore = (slug: string, backup: string): string[] => [
  `backups restore ${backup} --app ${slug} --homeassistant=false`,
  `finally addons start ${slug}`,
]

/** Core is stopped first, because the Supervisor calls the update of a running Core a failure if its last start had failed. */
export const listInstall = (version: string): string[] => [
  'core stop',
  `core update --version ${version}`,
  'finally core start',
]

const toCall = (command: string): string => `ha ${command.replace(/^finally /, '')}`

type Card = Omit<PlannedPart<FormerVersion>, 'title' | 'starts'>

/** The Supervisor cannot back up a Core that does not answer, so Proxmox secures its data. */
const planCore = async (request: TrialRequest, part: FormerVersion): Promise<Card> => {
  const { title: name, from, to } = part
  const { losses, ...way } = await request.planReturn([])
  const updates = [{ name, from, to }]
  const secured = {
    ...way,
    updates,
    held: [],
    apt: undefined,
    compose: undefined,
    composeUndo: undefined,
  }
  const first = way.isUnsecured
    ? ''
    : ` first takes ${way.saveTo ? `a backup to ${way.saveTo}` : 'a snapshot'}, and`
  return {
    part: { ...part, secured },
    summary: `Your settings and history stay as they are. Jarvis${first} has the Supervisor stop Home Assistant and download ${to}.`,
    calls: listInstall(to).map(toCall),
    warnings: [`${to} may not be able to read data that ${from} has migrated`],
    goes: losses.join('. ') || undefined,
    takesBack: losses.length === 0 ? [`${name} ${from}`] : undefined,
  }
}

const planAddOn = async (
  request: TrialRequest,
  part: FormerVersion,
  slug: string,
): Promise<Card> => {
  const { title, from, to } = part
  const backups = await readBackups(request, slug)
  const backup = findUsableBackup(backups, to)
  if (!backup) {
    const text = backups.some(({ version }) => version === to)
      ? `The backup of ${title} ${to} is encrypted, and Jarvis does not have its key. Restore it in Home Assistant, under Settings > System > Backups.`
      : `Home Assistant has no backup of ${title} ${to}, and cannot install a former version of an add-on without one.`
    throw refuse('gone', text)
  }
  const time = dateTime(backup.at, request.services.timeZone).slice(0, -3)
  return {
    part: { ...part, addOn: { slug, backup: backup.slug } },
    summary: `Jarvis first backs ${title} up, and then restores only this add-on from Home Assistant's backup of ${time}.`,
    calls: [`backups new --app ${slug}`, ...listRestore(slug, backup.slug)].map(toCall),
    warnings: [
      `If the add-on has "Auto update" switched on, Home Assistant will install ${from} again`,
    ],
    goes: `${title} loses the data and options that it has saved since ${time}`,
  }
}

const plan = async (request: TrialRequest): Promise<PlannedPart<FormerVersion> | undefined> => {
  const [first, ...others] = request.changes
    .flatMap((one) => (one.kind === 'image' ? one.items : []))
    .filter(({ name }) => isSupervised(request, name))
  if (!first) return undefined
  if (others.length + 1 < request.changes.length || others.some(({ name }) => name !== first.name))
    throw refuse('kind', 'Revert an update of Home Assistant or an add-on without other changes.')
  const supervisor = await readSupervisor(request)
  if (supervisor.isSilent) throw refuse('supervisor', SILENT)
  const { slug, title, version: from } = findSupervised(supervisor, first.name) ?? {}
  if (!title || !from) throw refuse('gone', `${first.name} is no longer installed.`)
  const to = readTagVersion(first.formerTag)
  if (!to || to === 'landingpage')
    throw refuse('gone', `Jarvis knows no former version of ${title}.`)
  if (to === from) return undefined
  const part = { container: first.name, title, from, to }
  const card = slug ? await planAddOn(request, part, slug) : await planCore(request, part)
  const conditions = await runScript(request, READ_CONDITIONS, [])
  const obstacle = explainUnmet(conditions, slug ? 'restore' : 'update')
  if (obstacle) throw refuse('supervisor', obstacle)
  return {
    ...card,
    title: `Go back to ${title} ${to}`,
    starts: [{ kind: 'container', name: first.name, how: 'none' }],
  }
}

const findVersion = (supervisor: Supervisor, { container }: FormerVersion): string | undefined =>
  findSupervised(supervisor, container)?.version

const requireVersion = async (
  run: TrialRun,
  part: FormerVersion,
  wanted: string,
): Promise<void> => {
  const seen = await readSupervisor(run)
  const supervisor = seen.isSilent ? await awaitTurn(run, part.container, run.step) : seen
  if (findVersion(supervisor, part) !== wanted)
    throw new AppError('failed', `The Supervisor has not installed ${part.title} ${wanted}.`)
}

/** The Supervisor also reports success for a backup that lacks the add-on, so Jarvis reads the backup back. */
const keep = async (
  run: TrialRun,
  { container, title, addOn, secured }: FormerVersion,
): Promise<string> => {
  if (!addOn) return versionsKind.keep!(run, secured!)
  await order(run, container, () => listBackUp(addOn.slug, nameBackup(run)))
  const own = (await readBackups(run, addOn.slug)).find(({ name }) => name === nameBackup(run))
  if (!own) throw refuse('no-copy', `The Supervisor could not back ${title} up.`)
  memoryOf(run.step, OWN_BACKUP).set(own.slug)
  return `The state that Jarvis found is in Home Assistant's backup ${nameBackup(run)}.`
}

const change = async (run: TrialRun, part: FormerVersion): Promise<void> => {
  const { container, title, from, to, addOn } = part
  await order(run, container, (supervisor) => {
    if (findVersion(supervisor, part) !== from)
      throw refuse('changed', `${title} has got another version in the meantime.`)
    memoryOf(run.step, HAS_ORDERED).set(true)
    if (addOn) return listRestore(addOn.slug, addOn.backup)
    return listInstall(to)
  })
  await requireVersion(run, part, to)
}

const undo = async (run: TrialRun, part: FormerVersion): Promise<undefined> => {
  const { container, title, from, to, addOn } = part
  if (!recall(run.step, CHANGE, HAS_ORDERED)) return
  await order(run, container, (supervisor) => {
    const version = findVersion(supervisor, part)
    // A restore that fails can leave its add-on uninstalled.
    const isLost = !version && recall(run.step, CHANGE, 'fault')
    if (!isLost && version !== from && version !== to)
      throw refuse('changed', `${title} has got another version in the meantime.`)
    if (addOn) return listRestore(addOn.slug, recall<string>(run.step, KEEP, OWN_BACKUP)!)
    return version === from ? ['finally core start'] : listInstall(from)
  })
  await requireVersion(run, part, from)
}

export const homeAssistantKind: TrialKind<FormerVersion> = {
  plan,
  keep,
  change,
  undo,
}
