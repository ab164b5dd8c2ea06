/** Runs the package manager of a guest or node. It is detached, so nothing here can interrupt it. */
import { randomBytes } from 'node:crypto'
import { minutes, seconds, sleep } from '../base/clock.ts'
import { AppError, toAppError } from '../base/errors.ts'
import { harmless } from '../base/sanitize.ts'
import { runInside } from '../cluster/inside/run.ts'
import { isRunning } from '../job-steps/power.ts'
import { memoryOf, once, recall } from '../job-steps/step.ts'
import type { JobSite, Step } from '../job-steps/types.ts'
import type { GuestRef } from '../proxmox/guests.ts'
import type { ExecResult } from '../ssh/exec.ts'
import { isSamePlan, type Package, parsePlan, pinsOf, whyNoUpdate } from './packages.ts'
import { CANNOT_WRITE, FOLDER, LOG_BYTES, NO_MANAGER, RUN, UNCHANGED, WAITING } from './scripts.ts'

/** A guest, or a node by its name. */
export type Machine = GuestRef | string

const COMMAND_MS = seconds(45)
/** An update of sshd, of the guest agent or of the network can cut the connection this long. */
const SILENCE_MS = minutes(10)

export const newRunName = (): string => randomBytes(8).toString('hex')

export const runOn = (
  { ssh }: JobSite,
  machine: Machine,
  script: string,
  args: readonly string[],
  signal?: AbortSignal,
): Promise<ExecResult> => {
  if (!ssh)
    throw new AppError('conflict', 'Updates need SSH, and no SSH key is configured.', {
      next: 'Connect SSH at /settings/ssh.',
    })
  const options = { timeoutMs: COMMAND_MS, ...(signal && { signal }) }
  return typeof machine === 'string'
    ? ssh.exec(machine, ['sh', '-c', script, 'sh', ...args], options)
    : runInside(ssh, machine, { script, args, ...options })
}

/** The lines that name the cause. */
const causeIn = (log: string): string => {
  const lines = log.split('\n').filter((line) => line.trim())
  const errors = lines.filter((line) =>
    /^(?:E: |ERROR: |WARNING: updating |dpkg: error)/.test(line),
  )
  const cause = errors.length > 0 ? errors.slice(0, 2) : lines.slice(-1)
  return cause.map((line) => harmless(line, 200)).join(' ') || 'no answer'
}

export type Waiting = { manager: 'apt' | 'apk'; packages: Package[] }

/** From the lists that it has. Throws `conflict` if it cannot be updated. */
export const readWaiting = async (
  site: JobSite,
  machine: Machine,
  label: string,
): Promise<Waiting> => {
  const isNode = typeof machine === 'string'
  const { code, stdout, stderr } = await runOn(site, machine, WAITING, [isNode ? 'node' : 'guest'])
  const manager = /^manager (apt|apk)$/m.exec(stdout)?.[1] as Waiting['manager'] | undefined
  if (code === 0 && manager) return { manager, packages: parsePlan(stdout) }
  if (code === NO_MANAGER) throw new AppError('conflict', `${label} has neither apt nor apk.`)
  const needsAgent = !manager && !isNode && machine.kind === 'qemu'
  throw new AppError('conflict', `The packages of ${label} cannot be read: ${causeIn(stderr)}`, {
    ...(needsAgent && {
      next: 'A virtual machine needs Linux and a running QEMU guest agent that allows commands.',
    }),
  })
}

/** No `code`: it died, as in a reboot. */
type Ended = { code: number | undefined; cause: string; plan: string }

/** Starts the run unless it has begun, and copies its log to that of the job until it ends. */
const follow = async (
  site: JobSite,
  step: Step,
  machine: Machine,
  name: string,
  args: string[],
  onAnswer?: () => void,
): Promise<Ended> => {
  const { clock } = site
  const began = clock.monotonic()
  let [known, heardAt, end] = [0, began, '']
  for (;;) {
    const ran = await runOn(site, machine, RUN, [name, `${known}`, ...args], step.signal).catch(
      (thrown) => ({ code: null, stdout: '', stderr: toAppError(thrown).message }),
    )
    step.signal.throwIfAborted()
    const [head, state, code, more = ''] =
      /^(running|died|exit (\d+))\n(\S*)\n/.exec(ran.stdout) ?? []
    if (ran.code === CANNOT_WRITE)
      return { code: UNCHANGED, cause: `${FOLDER} cannot be written. Is the disk full?`, plan: '' }
    if (ran.code === 0 && head) {
      onAnswer?.()
      const bytes = Buffer.from(more, 'base64')
      if (bytes.length > 0) step.log(bytes.toString())
      end = (end + bytes.toString()).slice(-LOG_BYTES)
      known += bytes.length
      heardAt = clock.monotonic()
      if (bytes.length === LOG_BYTES) continue
      if (state === 'died') return { code: undefined, cause: 'it was killed', plan: '' }
      if (code) return { code: +code, cause: causeIn(end), plan: ran.stdout.slice(head.length) }
    } else if (typeof machine !== 'string' && !(await isRunning(site, machine).catch(() => true)))
      return { code: undefined, cause: 'the guest has stopped', plan: '' }
    else if (clock.monotonic() - heardAt > SILENCE_MS)
      throw new AppError('failed', `It no longer answers: ${causeIn(ran.stderr)}`, {
        next: `The package manager may still run; its log is ${FOLDER}/${name}/log. Retry this step to follow it again.`,
      })
    await sleep(clock, clock.monotonic() - began < seconds(10) ? 500 : seconds(2), step.signal)
  }
}

/**
 * Downloads exactly `wanted`, or else refreshes the lists and downloads what is new. The step keeps the
 * plan for `downloadedBy`. Throws before anything is installed.
 */
export const download = async (
  site: JobSite,
  step: Step,
  machine: Machine,
  label: string,
  wanted?: readonly Package[],
): Promise<Package[]> => {
  const name = await once(step, 'run', async () => newRunName())
  const args = ['download', ...pinsOf(wanted ?? [])]
  const { code, cause, plan } = await follow(site, step, machine, name, args)
  const refuse = (why: string) => new AppError('conflict', `${label} is unchanged: ${why}`)
  if (code !== 0) throw refuse(`the download failed. ${cause}`)
  const packages = parsePlan(plan)
  const refusal = whyNoUpdate(packages)
  if (refusal) throw refuse(refusal)
  if (wanted && !isSamePlan(packages, wanted))
    throw refuse('apt now plans other changes than those that were approved.')
  memoryOf<Package[]>(step, 'packages').set(packages)
  return packages
}

export const downloadedBy = (step: Pick<Step, 'savedBy'>, name: string): Package[] =>
  recall<Package[]>(step, name, 'packages') ?? []

export type Failure = { text: string; isUnchanged: boolean }

/**
 * Once per `run`, however often it is called. `prove` throws if it must not begin; it is called again
 * until the machine has confirmed the begin. Undefined: it worked.
 */
export const install = async (
  site: JobSite,
  step: Step,
  machine: Machine,
  { run, packages }: { run: string; packages: readonly Package[] },
  prove: () => Promise<void>,
): Promise<Failure | undefined> => {
  const isConfirmed = memoryOf<boolean>(step, 'is confirmed')
  if (!isConfirmed.get()) {
    await prove()
    isConfirmed.set(false)
  }
  const confirm = (): void => {
    if (!isConfirmed.get()) isConfirmed.set(true)
  }
  const args = ['install', ...pinsOf(packages)]
  const { code, cause } = await follow(site, step, machine, run, args, confirm)
  if (code === 0) return undefined
  return { text: `the installation failed (${cause})`, isUnchanged: code === UNCHANGED }
}
