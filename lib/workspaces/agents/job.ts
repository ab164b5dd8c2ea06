/** The life of a run as a job: check, start, follow, end. */

import { agentOf } from '../../base/agents.ts'
import { type Clock, seconds } from '../../base/clock.ts'
import { AppError, messageOf } from '../../base/errors.ts'
import type { JobRequester } from '../../base/job.ts'
import { keyOf } from '../../base/keys.ts'
import type { Log } from '../../base/log.ts'
import { createMask } from '../../base/mask/mask.ts'
import type { Ssh } from '../../cluster/ssh/ssh.ts'
import type { Jobs } from '../../jobs/jobs.ts'
import { defineJob, type StepContext } from '../../jobs/types.ts'
import type { ClaudeAccess, OwnUrl } from './access.ts'
import { createChangeTools } from './changes.ts'
import { driverOf, requireSupport } from './drivers/driver.ts'
import { checkVersion, ownAddressIn, readNotes } from './launch.ts'
import { type ClaudeLimits, LONGEST_RUN_MS } from './limits.ts'
import { type ClaudeLogin, loginWarning } from './login.ts'
import type { Questions } from './questions.ts'
import type { Relay } from './relay.ts'
import type { Review } from './review.ts'
import type { ProcessRef, Runner } from './runner.ts'
import type { RunStore } from './store.ts'
import type { ClaudeRun, ClaudeTargets } from './types.ts'
import { requireDone, type WatchEnd, type Watcher, watchRun } from './watch.ts'

export type RunJobsOptions = {
  clock: Clock
  log: Log
  jobs: Pick<Jobs, 'register' | 'start' | 'openOn'>
  ssh: Pick<Ssh, 'exec'>
  targets: ClaudeTargets
  access: ClaudeAccess
  /** Whether Proxmox says that an environment is stopped, or it is deleted. */
  isOff(environment: string): boolean
}

type Parts = {
  store: RunStore
  runner: Runner
  limits: ClaudeLimits
  relay: Relay
  login: ClaudeLogin
  questions: Questions
  review: Review
  refOf(run: number): ProcessRef
  /** The URL of Jarvis for an environment that sees it under this IP address. */
  urlFor(address: string): Promise<OwnUrl>
  onEnd(run: ClaudeRun): void
  /** The run is done, and its folder is free for the next one. */
  onDone(run: ClaudeRun): void
}

type Input = { run: number }
type ClaudeStepContext = StepContext<Input>

/** After a run was cancelled, its costs may take a moment. */
const LAST_RESULT_MS = seconds(30)

export const createRunJobs = (options: RunJobsOptions, parts: Parts) => {
  const { clock, log, jobs, ssh, targets, access } = options
  const { store, runner, limits, relay, login, questions, review, refOf } = parts
  const closing = new AbortController()
  /** Runs that were told to stop, perhaps before they had a token. */
  const stopping = new Set<number>()

  const endAccess = (id: number) => {
    relay.cut(id)
    store.tx(() => {
      access.revoke(store.require(id))
      store.setToken(id, undefined)
    })
  }
  const finish = (id: number, { outcome, text }: WatchEnd) => {
    endAccess(id)
    stopping.delete(id)
    if (!store.end(id, outcome, text.slice(0, 2000), clock.now())) return
    questions.drop(id)
    parts.onEnd(store.require(id))
  }
  const watch = (run: ClaudeRun, signal: AbortSignal, report: Watcher['report']) => {
    const watcher: Watcher = {
      clock,
      runner,
      store,
      report,
      mask: createMask(access.secretsOf(targets.named(run.environment))),
      isOff: () => options.isOff(run.environment),
      onQuestion: questions.take,
      onWithdrawn: questions.settle,
      onCosts(usage) {
        // The relay has counted already, and does not depend on what the environment says.
        if (run.options.isRelayed || run.options.isSubscription) return
        const tookMs = clock.now() - run.startedAt
        for (const one of usage) limits.chargeReported(run.id, { ...one, exact: true, tookMs })
      },
    }
    return watchRun(watcher, { run, ref: refOf(run.id) }, signal)
  }

  const stopAndWait = async (run: ClaudeRun): Promise<WatchEnd> => {
    const limit = new AbortController()
    const cancel = clock.after(LAST_RESULT_MS, () => limit.abort(new Error('too late')))
    try {
      await runner.stop(refOf(run.id))
      return await watch(run, AbortSignal.any([limit.signal, closing.signal]), () => {})
    } catch (error) {
      log.info('claude: the end of a run is unknown', { run: run.id, reason: messageOf(error) })
      return {
        outcome: 'interrupted',
        text: 'It was told to stop; its environment did not confirm the end.',
      }
    } finally {
      cancel()
    }
  }
  /** Its job has ended before the run: no process may go on unseen. `failure`: why the job failed. */
  const abandon = (run: ClaudeRun, failure?: string) => {
    const end = async () => {
      const stopped = stopAndWait(run)
      endAccess(run.id)
      const last = await stopped
      if (!closing.signal.aborted) await review.keep(run.id)
      if (closing.signal.aborted) return
      finish(run.id, failure === undefined ? last : { outcome: 'failed', text: failure })
    }
    end().catch((error) =>
      log.error('claude: the end of a run was not stored', {
        run: run.id,
        reason: messageOf(error),
      }),
    )
  }

  const requireOpen = ({ input }: ClaudeStepContext) => {
    const run = store.require(input.run)
    if (run.endedAt) throw new AppError('conflict', 'This run has ended. Resume it on its page.')
    return { run, target: targets.named(run.environment) }
  }
  const prepare = async (step: ClaudeStepContext) => {
    const { run, target } = requireOpen(step)
    const { version, warning } = await checkVersion(ssh, target)
    const { auth, workdir } = target.settings
    const expiry = auth === 'login' && loginWarning(await login.status(target), target, clock.now())
    for (const text of [warning, expiry]) if (text) store.addWarning(run.id, text)
    if (run.options.ownCopy)
      await createChangeTools(ssh).addWorktree(
        { host: target.host, folder: workdir },
        { folder: run.options.folder, branch: `jarvis/${run.session.slice(0, 8)}` },
      )
    await review
      .begin(run)
      .catch((error) =>
        store.addWarning(run.id, `Its review may include earlier changes. ${messageOf(error)}`),
      )
    return `${agentOf(run.options).name} ${version}`
  }
  const launch = async (step: ClaudeStepContext) => {
    const { run, target } = requireOpen(step)
    if (step.attempt > 1 && (await runner.hasStarted(refOf(run.id)))) return
    requireSupport(run.options, target)
    const { url, authority } = await parts.urlFor(await ownAddressIn(ssh, target))
    const notes = await readNotes(ssh, target.host, run.options.folder)
    step.signal.throwIfAborted()
    const grant = store.tx(() => {
      access.revoke(run)
      const granted = access.grant(run, target, url, step.by.continuedBy ?? step.by)
      store.setToken(run.id, granted.token)
      return granted
    })
    if (stopping.has(run.id)) endAccess(run.id)
    const launched = driverOf(run.options).launch(run, target, grant, notes)
    await runner.start(refOf(run.id), { ...launched, authority })
    if (run.options.inTerminal) store.change(run.id, { state: 'working' })
  }
  const work = async (step: ClaudeStepContext) => {
    const { run } = requireOpen(step)
    const end = await watch(run, step.signal, step.report)
    endAccess(run.id)
    if (!options.isOff(run.environment)) await review.keep(run.id)
    finish(run.id, end)
    return requireDone(end)
  }

  const agentIn = (run: number) => agentOf(store.find(run)?.options)
  const kind = defineJob<Input>({
    kind: 'claude',
    continuesAfterAbsence: true,
    target: ({ run }) => targetOf(store.require(run)),
    title: ({ run }) => `${agentIn(run).shortName} in ${store.require(run).environment}`,
    steps: ({ run }) => [
      { name: `Check ${agentIn(run).name}`, run: prepare, isDone: () => false },
      { name: 'Start', run: launch, isDone: () => false },
      {
        name: 'Work',
        run: work,
        isDone: () => false,
        timeoutMs: LONGEST_RUN_MS,
        isOpenEnded: true,
      },
    ],
    // Somebody has stopped it, or has seen it end in their terminal.
    reportsItself({ input }) {
      const run = store.find((input as Input).run)
      return run?.state === 'interrupted' || run?.options.inTerminal === true
    },
    onEnd({ input, state, text = '' }) {
      const run = store.find((input as Input).run)
      if (run && !run.endedAt) abandon(run, state === 'failed' ? text : undefined)
      if (run && state === 'done') parts.onDone(run)
    },
  })
  jobs.register(kind)

  return {
    /** Throws like `Jobs.start`. */
    start: (run: number, by: JobRequester) => void jobs.start(kind, { run }, by),
    /** The token ends whatever the environment does; after the signal, or it would look like a bad login. */
    stop(run: number) {
      stopping.add(run)
      return runner.stop(refOf(run)).finally(() => endAccess(run))
    },
    /** Ends runs whose job was cancelled just before the server ended. */
    recover() {
      for (const run of store.open()) if (!jobs.openOn(targetOf(run))) abandon(run)
    },
    close: () => closing.abort(new Error('closing')),
  }
}

/** One run at a time works in a folder, and so in a session, which never changes its folder. */
const targetOf = ({ environment, options }: ClaudeRun) =>
  keyOf('claude', environment, options.folder)
