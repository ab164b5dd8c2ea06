/** The kind that runs a script. Its undo puts the kept folders back; a rollback of the guest is left to a person. */
import { minutes, seconds, sleep } from '../../../base/clock.ts'
import { AppError, toAppError } from '../../../base/errors.ts'
import { count, someOf } from '../../../base/format.ts'
import type { Left } from '../../../base/job.ts'
import { maskOutput } from '../../../base/mask/file.ts'
import { disarmed, isBelow } from '../../../base/sanitize.ts'
import { machineKey } from '../../../cluster/machine.ts'
import { newRunName } from '../../steps/detached.ts'
import { isRunning, startGuest } from '../../steps/power.ts'
import { recall } from '../../steps/step.ts'
import { nameOfWay, offerRollback } from '../../steps/way-back.ts'
import { USUAL_HOURS } from '../../updates/probation/store.ts'
import { requireGuest } from '../run.ts'
import { listComposeFiles, readRuns, startServices, toWord } from '../services.ts'
import {
  CHANGE,
  CHECK,
  type EndedRun,
  KEEP,
  RETURN,
  type ServiceStart,
  type TrialKind,
  type TrialRun,
} from '../types.ts'
import { AS_REPAIR, listWayBack, requireUntouched, secureGuest } from '../whole-guest.ts'
import {
  compareFiles,
  deliverScript,
  endScript,
  type KeptFiles,
  listAfter,
  workDetached,
} from './in-guest.ts'
import { planScript, USUAL_MINUTES } from './plan.ts'
import { MOST_OUTPUT_BYTES, TIMED_OUT } from './process-scripts.ts'
import { recallComparison, record, type ScriptRecord } from './record.ts'
import type { FileComparison, ScriptPart, Secured } from './types.ts'
import { describeLoss, summariseFiles } from './words.ts'

/** The guest ends a script at its limit. Jarvis does so this much later, because a script can stop that watch. */
const GRACE_MS = seconds(40)
/** A guest that reboots is off, or runs no command, for up to this long. */
const REBOOTS_MS = seconds(20)

const recallKept = ({ step, earlier = step }: Pick<EndedRun, 'step' | 'earlier'>) => {
  const kept = record.of(earlier, KEEP)
  return {
    name: kept['name of the run']!,
    secured: kept['kept guest']!,
    files: kept['kept files']!,
  }
}

const keep = async (run: TrialRun, part: ScriptPart): Promise<string> => {
  const { step, folder } = run
  const name = await record.once(step, 'name of the run', async () => newRunName())
  const secured = await record.once(step, 'kept guest', async (): Promise<Secured> => {
    return part.sharedWay ?? { name, way: (await secureGuest(run, part.way, name))! }
  })
  listWayBack(run, secured.way, part.way.room, {
    ...AS_REPAIR,
    run: secured.name,
    packages: [],
    what: 'a script',
    hours: USUAL_HOURS,
    isKept: false,
    hasWorked: true,
    isScript: true,
  })
  await record.once(step, 'kept files', async (): Promise<KeptFiles> => {
    await deliverScript(run, part.script)
    const output = await workDetached(run, { verb: 'keep', name, args: part.paths })
    const [[list], [copies]] = [listAfter('list', output), listAfter('copies', output)]
    if (!list || !copies) throw new AppError('failed', 'Jarvis could not keep the present state.')
    const isPartial = output.split('\n').includes('partial')
    return { list, copies, writers: listAfter('writer', output), isPartial }
  })
  const copies = part.paths.length > 0 ? ` The copies are in ${folder}/folders.` : ''
  return `The state that Jarvis found is in ${nameOfWay(secured.way)}.${copies}`
}

const maskLines = ({ site, guest }: TrialRun, encoded = ''): string[] => {
  const output = Buffer.from(encoded, 'base64')
  const cut = output.length < MOST_OUTPUT_BYTES ? '' : '[The start of the output is left out.]\n'
  const text = cut + maskOutput(disarmed(output.toString()))
  const masked = site.changes.surveyor?.mask(machineKey(guest.ref), text) ?? text
  return masked.trim() ? masked.trimEnd().split('\n') : []
}

const runToItsEnd = async (run: TrialRun, part: ScriptPart): Promise<ScriptRecord> => {
  const { site, step } = run
  const limitMs = minutes(part.minutes ?? USUAL_MINUTES)
  const late = new AbortController()
  const cancel = site.clock.after(limitMs + GRACE_MS, () => late.abort())
  const watched = { ...run, step: { ...step, signal: AbortSignal.any([step.signal, late.signal]) } }
  const work = { verb: 'run', name: recallKept(run).name, args: [`${limitMs / 1000}`] } as const
  const output = await workDetached(watched, work)
    .catch(() => '')
    .finally(cancel)
  step.signal.throwIfAborted()
  const [code = TIMED_OUT] = listAfter('code', output)
  const lines = maskLines(run, listAfter('output', output)[0])
  return { code: code === TIMED_OUT ? undefined : Number(code), lines, isScript: true }
}

/** A guest that its owner has shut down stays off, because the guard refuses. */
const awaitGuest = async (run: TrialRun): Promise<void> => {
  const { site, step } = run
  const { ref } = requireGuest(run)
  if (await isRunning(site, ref)) return
  await sleep(site.clock, REBOOTS_MS, step.signal)
  await requireUntouched(run, [], recallKept(run).secured.way)
  await startGuest(site, step, ref)
}

const compare = (run: TrialRun): Promise<FileComparison> =>
  record.once(run.step, 'comparison', () => compareFiles(run, run.folder, recallKept(run).files))

const findHarm = (comparison: FileComparison, { mayLoseData }: ScriptPart): string | undefined =>
  mayLoseData ? undefined : describeLoss(comparison)

const change = async (run: TrialRun, part: ScriptPart): Promise<void> => {
  const { step, folder } = run
  const { name, secured } = recallKept(run)
  await record.once(step, 'has begun', async () => {
    await requireUntouched(run, [], secured.way)
    return true
  })
  const { code } = await record.once(step, 'ran', () => runToItsEnd(run, part))
  if (code === undefined) {
    await awaitGuest(run)
    await endScript(run, name, folder)
  }
  // The application must not start with emptied data. It may also empty that itself, so the judge compares once more.
  const harm = findHarm(await compare(run), part)
  if (harm) throw new AppError('failed', `After the script, ${harm}.`)
  if (code !== undefined) return
  const limit = count(part.minutes ?? USUAL_MINUTES, 'minute')
  throw new AppError(
    'failed',
    `The script did not end within ${limit}, or was cut off, as by a reboot.`,
  )
}

/** A service that the script has started may be migrating its data, so it is not restarted. */
const startIdle = async (run: TrialRun, { services, onlyLooks }: ScriptPart): Promise<void> => {
  if (onlyLooks) return
  const idle = (await readRuns(run, services)).filter(
    ({ is }) => is !== 'running' && is !== 'starting',
  )
  // An application lists its databases last, and they must come up first.
  await startServices(
    run,
    idle.toReversed().map(({ kind, name }) => ({ kind, name, how: 'restart' })),
  )
}

/** Other applications would lose what they have written meanwhile, which is worth it only if data is gone. */
const listOtherWriters = (run: TrialRun, { services }: ScriptPart): string[] => {
  if (run.earlier || recallComparison(run.step)?.lost.length) return []
  const own = services.map(toWord)
  return recallKept(run).files.writers.filter((word) => !own.includes(word))
}

const undo = async (run: TrialRun, part: ScriptPart): Promise<string | undefined> => {
  const { name, files } = recallKept(run)
  const { step, earlier = step } = run
  if (!record.of(earlier, CHANGE)['has begun']) return undefined
  const args = [files.copies, part.services.map(toWord).join(' '), ...part.paths]
  await record.once(step, 'is moving', async () => true)
  const fault = await workDetached(run, { verb: 'back', name, args }).then(
    () => undefined,
    toAppError,
  )
  // Every other refusal comes before the first move.
  if (!fault || (fault.details?.rule ?? 'half-back') !== 'half-back')
    await record.once(step, 'is whole', async () => true)
  if (fault) throw fault
  const outside = recallComparison(earlier)?.totals.outside
  const rest = outside ? ' What has changed outside the copied folders stays.' : ''
  return `What it has replaced is in ${run.folder}/folders/replaced.${rest}`
}

/** A container keeps the settings of a Compose file that has been put back until it is created anew. */
const startAgain = async (run: TrialRun, { services, paths }: ScriptPart): Promise<void> => {
  const isPutBack = (file: string): boolean => paths.some((path) => isBelow(file, path))
  const starts = services
    .filter(({ name }) => listComposeFiles(run, name).some(isPutBack))
    .map((one): ServiceStart => ({ ...one, how: 'compose' }))
  await startServices(run, starts.toReversed())
}

const holdData = (run: EndedRun, notes: readonly string[]): Left => {
  const { services, site, guest } = run
  const { name, way } = recallKept(run).secured
  services.probations.change(name, { isKept: true })
  return {
    text: [...notes, `The state from before the script is in ${nameOfWay(way)}.`].join(' '),
    mayLackData: true,
    followUp: offerRollback(site.id, guest.ref.vmid!, way),
  }
}

/** An undo that has ended halfway may have set the data aside, and not yet put its copy back. */
const isHalfMoved = ({ step }: EndedRun, within: string): boolean => {
  const { 'is moving': isMoving = false, 'is whole': isWhole } = record.of(step, within)
  return isMoving && !isWhole
}

const windUpUndo = (run: EndedRun): Left | undefined => {
  if (!isHalfMoved(run, CHANGE)) return undefined
  return holdData(run, [
    `The folders may be only partly back. Their copies are in ${run.folder}/folders.`,
  ])
}

/** Ends the script, also during STOP. Offers the rollback unless the data is known to be whole. */
const windUp = async (run: EndedRun, part: ScriptPart): Promise<Left | undefined> => {
  if (run.earlier) return windUpUndo(run)
  const { step, guest, folder } = run
  if (!record.of(step, CHANGE)['has begun']) return undefined
  const { name, files } = recallKept(run)
  const notes: string[] = []
  const isJudged = recall(step, CHANGE, 'fault') || record.of(step, CHECK).comparison
  let comparison = isJudged ? recallComparison(step) : undefined
  if (!comparison)
    try {
      await endScript(run, name, folder)
      notes.push('The script no longer runs.')
      comparison = await compareFiles(run, folder, files)
      notes.push(summariseFiles(comparison))
    } catch (thrown) {
      const unknown = notes.length > 0 ? 'what it has changed' : 'whether the script still runs'
      notes.push(`Jarvis cannot tell ${unknown}: ${toAppError(thrown).message}`)
    }
  const isPutBack = recall(step, RETURN, 'returned') !== undefined
  const isHalfBack = isHalfMoved(run, RETURN)
  const lost = comparison?.lost.filter(({ isKept }) => !isKept || !isPutBack) ?? []
  const harm = comparison && findHarm({ ...comparison, lost }, part)
  if (comparison && !harm && !isHalfBack) {
    if (notes.length === 0) return undefined
    return { text: `${notes.join(' ')} What it has done is still in place.` }
  }
  if (harm && notes.length > 0) notes.push(`In ${guest.label}, ${harm}.`)
  else if (harm) notes.push('That data is not back.')
  return holdData(run, notes)
}

export const scriptKind: TrialKind<ScriptPart> = {
  plan: planScript,
  keep,
  change,
  start: startIdle,
  async confirm(run, verdict, part) {
    const harm = findHarm(await compare(run), part)
    return harm ? { is: 'broken', text: harm } : verdict
  },
  undo,
  whyStays(run, part) {
    if (part.paths.length === 0) return 'The script names no folder that Jarvis could put back.'
    const others = listOtherWriters(run, part).map((word) => word.replace(/^\w+:/, ''))
    if (others.length === 0) return undefined
    return `Jarvis has not put the folders back, because that would lose what ${someOf(others)} has written.`
  },
  startAgain,
  windUp,
  async finish({ step }) {
    const { code } = record.of(step, CHANGE).ran!
    const end = code === 0 ? '' : `The script ended with the code ${code}. `
    const comparison = recallComparison(step)!
    const loss = describeLoss(comparison)
    return `${end}${summariseFiles(comparison)}${loss ? ` As approved, ${loss}.` : ''}`
  },
}
