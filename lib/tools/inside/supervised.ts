import { minutes, seconds } from '../../base/clock.ts'
import { toAppError } from '../../base/errors.ts'
import { count } from '../../base/format.ts'
import {
  CORE,
  findMode,
  findSlug,
  findSupervised,
  findWork,
} from '../../cluster/inside/home-assistant.ts'
import type { GuestContainer, Supervisor } from '../../cluster/inside/types.ts'
import { machineKey } from '../../cluster/machine.ts'
import type { WriteOutcome } from '../../cluster/proxmox/types.ts'
import { ORDER, READ_LOG } from '../../jobs/trials/home-assistant/scripts.ts'
import {
  awaitTurn,
  isSupervised,
  listCommands,
  readSupervisor,
  SILENT,
  whyNotNow,
} from '../../jobs/trials/home-assistant/supervisor.ts'
import { outcomeOf } from '../containers/engine.ts'
import { type PreparedAction, refusal, type ToolContext } from '../define-tool.ts'
import { DEFAULT_LINES } from '../find-target.ts'
import { clusterJobsOf } from '../start-job.ts'
import { renderLog } from '../text-table.ts'
import { readUntilExpected } from '../verify.ts'
import type { ReachedMachine } from './reach.ts'

type Request = {
  verb: 'start' | 'stop' | 'restart'
  container: string
  safeMode?: boolean | undefined
}
type Seen = { supervisor: Supervisor; found: GuestContainer | undefined }

/** `ha` waits ten minutes for a check, and ten for a start. */
const ORDER_MS = minutes(21)

export const belongsToSupervisor = (
  { clusterJobs, site }: ToolContext,
  guest: ReachedMachine,
  container: string,
): boolean =>
  clusterJobs !== undefined && isSupervised({ site: clusterJobs.siteOf(site), guest }, container)

const see = async (
  context: ToolContext,
  { ref }: ReachedMachine,
  container: string,
): Promise<Seen> => {
  const { site } = clusterJobsOf(context)
  await site.lookAgain(machineKey(ref))
  const { supervisor, containers } = site.insideOf(machineKey(ref)) ?? {}
  if (!supervisor || !containers) throw refusal('state', 'conflict', SILENT)
  const found = containers.find(({ name }) => name === container)
  return { supervisor, found }
}

/** A restart needs a container, while a rebuild also creates one. */
const chooseCommands = (
  { verb, container, safeMode }: Request,
  { supervisor, found }: Seen,
): string[] => {
  if (safeMode) return [`core ${found?.id ? 'restart' : 'rebuild'} --safe-mode`]
  return listCommands(verb === 'restart' && !found?.id ? 'start' : verb, container, supervisor)
}

const carryOut = async (
  context: ToolContext,
  guest: ReachedMachine,
  container: string,
  args: string[],
  signal: AbortSignal,
): Promise<WriteOutcome> => {
  try {
    await awaitTurn({ site: clusterJobsOf(context).site, guest }, container, { signal })
  } catch (thrown) {
    return { result: 'failed', text: toAppError(thrown).message }
  }
  const done = await guest.run({ script: ORDER, args, timeoutMs: ORDER_MS, signal })
  return outcomeOf({ ...done, stderr: done.stdout.replace(/\.\n$/, '') })
}

const describeState = ({ supervisor, found }: Seen): string => {
  if (found?.state !== 'running') return 'stopped'
  const mode = findMode(found.name, { supervisor })
  return mode === 'safe' || mode === 'recovery' ? `running in ${mode} mode` : 'running'
}

const isAsRequested = ({ verb, container, safeMode }: Request, seen: Seen): boolean => {
  if (seen.found?.state !== 'running') return verb === 'stop'
  const mode = findMode(container, seen) ?? 'normal'
  return verb !== 'stop' && mode === (safeMode ? 'safe' : 'normal')
}

const EFFECTS = {
  start: { state: 'running', undo: 'guest_docker_stop', goes: 'Nothing' },
  stop: {
    state: 'stopped',
    undo: 'guest_docker_start',
    goes: 'Downtime until it is started again',
  },
  restart: {
    state: 'running',
    undo: 'none; it runs as before',
    goes: 'Brief downtime; open connections drop',
  },
  safe: {
    state: 'running in safe mode',
    undo: 'guest_docker_restart',
    goes: 'Custom integrations and cards are off until the next restart',
  },
}

export const prepareSupervised = async (
  context: ToolContext,
  guest: ReachedMachine,
  request: Request,
): Promise<PreparedAction> => {
  const { verb, container, safeMode } = request
  const supervisor = await readSupervisor({ site: clusterJobsOf(context).site, guest })
  const obstacle = whyNotNow(supervisor, container)
  // The watchdog keeps restarting a Core that does not come up, so safe mode waits for a gap.
  if (obstacle && !(safeMode && findWork(supervisor, CORE) === 'start'))
    throw refusal('state', 'conflict', obstacle, 'Try again in a few minutes.')
  const before = await see(context, guest, container)
  const { found } = before
  const { title } = findSupervised(supervisor, container) ?? {}
  if (!title || !found)
    throw refusal('state', 'not-found', `${guest.label} has no add-on ${container}.`)
  const label = `${title} in ${guest.label}`
  const isRunning = found.state === 'running'
  const commands = chooseCommands(request, before)
  const { state, undo, goes } = EFFECTS[safeMode ? 'safe' : verb]
  return {
    label,
    targets: guest.targets,
    fingerprint: safeMode ? 'safe mode' : `${found.id} ${isRunning}`,
    plan: {
      before: `${label} is ${describeState(before)}.`,
      calls: commands.map((command) => `${guest.via} ha ${command}`),
      expected: `${label} is ${state}.`,
      undo,
      goes,
    },
    whyNot: verb === (isRunning ? 'start' : 'stop') ? `${label} is already ${state}.` : undefined,
    interruptsNothing: verb !== 'stop' && !isRunning,
    run: async ({ stopped }) => ({
      outcome: carryOut(context, guest, container, commands, stopped),
    }),
    resume: async () => ({ result: 'ok' }),
    readBack: (_since, retry) =>
      readUntilExpected({ clock: context.clock, label, retry }, async () => {
        const now = await see(context, guest, container)
        return {
          asExpected: isAsRequested(request, now),
          text: `${label} is ${describeState(now)}.`,
          data: { host: guest.label, container, state: now.found?.state ?? 'exited' },
        }
      }),
  }
}

/** The Supervisor reads the journal, which also has the log of a container that it has deleted. */
export const readSupervisedLog = async (
  { run, label }: ReachedMachine,
  container: string,
  lines = DEFAULT_LINES,
): Promise<ReturnType<typeof renderLog>> => {
  const slug = findSlug(container)
  const args = [...(slug ? ['addons', 'logs', slug] : ['core', 'logs']), '--lines', `${lines}`]
  const { code, stdout } = await run({ script: READ_LOG, args, timeoutMs: seconds(15) })
  if (code !== 0)
    throw refusal('state', 'conflict', `The Supervisor has not sent a log of ${container}.`)
  const rows = stdout.split('\n').filter(Boolean).slice(-lines)
  return renderLog(
    `Log of ${container} on ${label} (stopped): ${count(rows.length, 'line')}, newest last.`,
    rows,
    { host: label, container, state: 'exited' },
  )
}
