/** Gives orders to Home Assistant's Supervisor once it has finished its own work. */
import { minutes, seconds, sleep } from '../../../base/clock.ts'
import { AppError } from '../../../base/errors.ts'
import { KEPT_IN } from '../../../cluster/changes/types.ts'
import {
  findSlug,
  findWork,
  isCoreOrAddOn,
  WORK_WORDS,
} from '../../../cluster/inside/home-assistant.ts'
import { parseSupervisor } from '../../../cluster/inside/supervisor-look.ts'
import type { ServiceOwner, Supervisor } from '../../../cluster/inside/types.ts'
import { machineKey } from '../../../cluster/machine.ts'
import { follow, newRunName } from '../../steps/detached.ts'
import { requireApproval } from '../../steps/guard.ts'
import { once } from '../../steps/step.ts'
import { refuse, runScript } from '../run.ts'
import type { TrialPlace, TrialRun } from '../types.ts'
import {
  CHECK_CONFIGURATION,
  KEPT_ON_DATA_DISK,
  ORDER_DETACHED,
  READ_SUPERVISOR,
  RUNS_ON_DATA_DISK,
} from './scripts.ts'

/** The Supervisor gives a start of Core up to 25 minutes, and needs about one for its own restart. */
const WORKS_MS = minutes(30)
const SILENT_MS = minutes(3)

export const SILENT =
  'The Supervisor of Home Assistant does not answer, and Jarvis does not bypass it.'

/** The survey also knows this right after a boot, when there is no look. */
export const isHomeAssistantOs = ({ site, guest }: TrialPlace): boolean =>
  site.insideOf(machineKey(guest.ref))?.supervisor !== undefined ||
  (site.changes.surveyOf(machineKey(guest.ref))?.services ?? []).some((one) => one.supervised)

export const isSupervised = (place: TrialPlace, container: string): boolean =>
  isCoreOrAddOn(container) && isHomeAssistantOs(place)

export const locateKept = (place: TrialPlace): string =>
  isHomeAssistantOs(place) ? KEPT_ON_DATA_DISK : KEPT_IN

export const readSupervisor = async (place: TrialPlace): Promise<Supervisor> =>
  parseSupervisor(await runScript(place, READ_SUPERVISOR, []))

export const whyNotNow = (supervisor: Supervisor, container: string): string | undefined => {
  const work = findWork(supervisor, container)
  if (work) return `Home Assistant is ${WORK_WORDS[work]}, and Jarvis does not interrupt that.`
  return supervisor.isSilent ? SILENT : undefined
}

/** Throws `conflict` if the Supervisor stays busy or silent. */
export const awaitTurn = async (
  place: TrialPlace,
  container: string,
  { signal, report }: { signal: AbortSignal; report?(text: string): void },
): Promise<Supervisor> => {
  const { clock } = place.site
  const began = clock.monotonic()
  let heardAt = began
  while (true) {
    const supervisor = await readSupervisor(place)
    signal.throwIfAborted()
    const [why, now] = [whyNotNow(supervisor, container), clock.monotonic()]
    if (!why) return supervisor
    if (!supervisor.isSilent) heardAt = now
    if (now - began > WORKS_MS || now - heardAt > SILENT_MS) throw refuse('supervisor', why)
    report?.(`waits: ${why}`)
    await sleep(clock, seconds(5), signal)
  }
}

/** A Core that works is not restarted into recovery mode. */
export const listCommands = (
  verb: 'start' | 'stop' | 'restart',
  container: string,
  { mode }: Supervisor,
): string[] => {
  const slug = findSlug(container)
  if (slug) return [`addons ${verb} ${slug}`]
  const isServing = mode === 'normal' || mode === 'safe'
  return verb === 'restart' && isServing ? [CHECK_CONFIGURATION, 'core restart'] : [`core ${verb}`]
}

/** The commands run once for each step and container, and go on in the guest if Jarvis dies. */
export const order = async (
  run: TrialRun,
  container: string,
  choose: (supervisor: Supervisor) => string[],
): Promise<void> => {
  const { site, step, guest } = run
  const { name, args } = await once(step, `order for ${container}`, async () => {
    const supervisor = await awaitTurn(run, container, step)
    requireApproval(step)
    return { name: newRunName(), args: choose(supervisor) }
  })
  const detached = { script: ORDER_DETACHED, name, args, folder: RUNS_ON_DATA_DISK }
  const { code, cause } = await follow(site, step, guest.ref, detached)
  if (code !== 0) throw new AppError('failed', cause.replace(/\.?$/, '.'))
}

/**
 * Starts or restarts Core and the add-ons among the services, and returns the other services. A fallen service may
 * well crash again, which is for the judge to see and must not end the job.
 */
export const startSupervised = async (
  run: TrialRun,
  verb: 'start' | 'restart',
  services: readonly ServiceOwner[],
): Promise<ServiceOwner[]> => {
  const own = services.filter(({ name }) => isSupervised(run, name))
  for (const { name } of own)
    await order(run, name, (supervisor) => {
      const commands = listCommands(verb, name, supervisor)
      return verb === 'start' ? commands.map((one) => `finally ${one}`) : commands
    })
  return services.filter((one) => !own.includes(one))
}
