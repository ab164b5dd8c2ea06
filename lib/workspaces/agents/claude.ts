/**
 * Runs Claude Code in environments. Each run is a job; its process does not depend on this server, so
 * after a restart the job continues where its output was read last.
 */

import { randomUUID } from 'node:crypto'
import { agentOf } from '../../base/agents.ts'
import { days } from '../../base/clock.ts'
import type { Db } from '../../base/db/db.ts'
import { AppError, messageOf } from '../../base/errors.ts'
import type { Job, JobRequester } from '../../base/job.ts'
import { keyOf } from '../../base/keys.ts'
import { createMask } from '../../base/mask/mask.ts'
import type { AlertMessage } from '../../incidents/alerts/types.ts'
import type { CommandPolicy } from '../../safety/commands/command-policy.ts'
import type { KillSwitch } from '../../safety/kill-switch.ts'
import type { OwnUrl } from './access.ts'
import { createRunAlerts } from './alerts.ts'
import { createChangeTools } from './changes.ts'
import { driverOf, requireSupport } from './drivers/driver.ts'
import { createRunJobs, type RunJobsOptions } from './job.ts'
import { type ClaudeLimits, createLimits, type LimitsOptions, requireRest } from './limits.ts'
import { type ClaudeLogin, createClaudeLogin } from './login.ts'
import { createQuestions, type Questions } from './questions.ts'
import { createRelay, type Relay, type RelayOptions } from './relay.ts'
import { createReview, type Review } from './review.ts'
import { createRunner } from './runner.ts'
import { createRunStore, type RunQuery, type RunStore } from './store.ts'
import type { ClaudeQuestion, ClaudeRun, ClaudeTargets, RunOptions } from './types.ts'

/**
 * What a person or a tool asks for; the file of the environment fills in the rest. `isApproved`: a person
 * has approved the changes of that file.
 */
export type Dispatch = { environment: string; prompt: string } & { isApproved?: boolean } & Partial<
    Pick<RunOptions, 'model' | 'mode' | 'budgetUsd' | 'maxTurns' | 'ownCopy' | 'inTerminal'>
  >

export type Claude = {
  /**
   * Starts a run. Throws `not-found`, `invalid`, `busy` if a limit is reached, and `conflict` while another
   * run works in the same folder.
   */
  dispatch(wanted: Dispatch, by: JobRequester): ClaudeRun
  /** Goes on with the session of an ended run, by default with the rest of its budget. Throws like `dispatch`. */
  resume(run: number, wanted: Partial<Dispatch>, by: JobRequester): ClaudeRun
  /** Throws `not-found`. */
  run(id: number): ClaudeRun
  list(query?: RunQuery): ClaudeRun[]
  /** Throws `not-found`, and `conflict` if the environment is not ready. */
  target: ClaudeTargets['named']
  targets: ClaudeTargets['list']
  /** Logs environments in with a subscription. */
  login: ClaudeLogin
  relay: Relay['forward']
  /** Whether the token with this id belongs to a run whose file lets it use Jarvis' MCP. */
  mayUseMcp(token: string): boolean
  spentToday: ClaudeLimits['today']
  /** The run that works in the folder of this one now; it may be the same. */
  writerOf(run: ClaudeRun): ClaudeRun | undefined
  /** The paragraphs that Claude has written, the newest last. */
  said(run: number): string[]
  review: Review
  /** Masks the secrets that a run knows. */
  mask(run: number, text: string): string
  /** Keeps a message until the run is done, and then resumes the run with it. */
  queue(run: number, text: string, by: JobRequester): void
  allowForRun: RunStore['allowForRun']
  output: RunStore['lines']
  charges: RunStore['charges']
  chargesSince: RunStore['chargesSince']
  questions: RunStore['questions']
  openQuestions: RunStore['openQuestions']
  answer: Questions['answer']
  /** Ends a run, and keeps what it has done. Throws `conflict` if it has ended. */
  stop(run: number): Promise<void>
  /** Deletes an ended run here and in its environment; its changes to files stay. Throws `halted` under STOP. */
  remove(run: number): Promise<void>
  /** Once the server listens: takes up what a restart has interrupted. Call it before `Jobs.recover`. */
  recover(server: Listening): void
  /** Undefined if the run was deleted. */
  runOfJob(job: Pick<Job, 'input'>): ClaudeRun | undefined
  /** Sends an alert about a question that did not become an approval. */
  announce(question: ClaudeQuestion): void
  /** Whether a new question may cause an alert or an approval. */
  admitAlert(question: ClaudeQuestion): boolean
  /** Calls back when a question waits for a person, and when any was answered. */
  onQuestion(listener: (question: ClaudeQuestion) => void): () => void
  sweep(): number
  close(): void
}

/** `url`: as people open it. */
type Listening = { url: string; port: number }

export type ClaudeOptions = RunJobsOptions &
  LimitsOptions &
  RelayOptions & {
    db: Db
    stop: Pick<KillSwitch, 'state' | 'signal'>
    shell: Pick<CommandPolicy, 'judge'>
    tell(message: AlertMessage): unknown
    /** Takes the settings of the agent from the file. Throws `conflict` if they need an approval. */
    rereadFile(environment: string, isApproved: boolean): void
    /** The URL of Jarvis for an environment that sees it under this IP address. */
    urlFor(address: string, port: number | undefined): Promise<OwnUrl>
  }

const LONGEST_PROMPT = 1_000_000
/** Each run holds one of the five SSH sessions of its host; one stays free for answers and STOP. */
const MOST_RUNS_AT_ONCE = 4
const KEEP_MS = days(90)

export const createClaude = (options: ClaudeOptions): Claude => {
  const { db, clock, log, ssh, targets } = options
  let server: Listening | undefined
  const store = createRunStore(db)
  const find = store.require
  const findTarget = (name: string | undefined) =>
    targets.list().find((target) => target.name === name)
  const targetOf = (id: number) => targets.named(find(id).environment)
  const refOf = (id: number) => ({ host: targetOf(id).host, name: String(id) })
  const place = (id: number) => ({ host: targetOf(id).host, folder: find(id).options.folder })
  const secretsOf = (id: number) => options.access.secretsOf(targetOf(id))
  const eventsOf = (id: number) => {
    const { readEvents } = driverOf(find(id).options)
    return store.lines(id).flatMap(({ line }) => readEvents(line))
  }
  const agentSessionOf = ({ id, options }: ClaudeRun) =>
    options.agentSession ?? eventsOf(id).find((event) => event.type === 'session')?.id

  const runner = createRunner(ssh)
  const review = createReview({ db, log, tools: createChangeTools(ssh), placeOf: place, secretsOf })
  const alerts = createRunAlerts(
    options.tell,
    (path) => (server?.url ?? '').replace(/\/+$/, '') + path,
  )
  const login = createClaudeLogin({ ...options, onExpiry: alerts.loginEnds })
  const limits = createLimits(options, { store, clock, findTarget, onWarning: alerts.nearLimit })
  const relay = createRelay(options, { store, limits })
  const questionListeners = new Set<(question: ClaudeQuestion) => void>()
  const questions = createQuestions({
    ...options,
    store,
    runner,
    refOf,
    folderOf: (id) => eventsOf(id).find((event) => event.type === 'start')?.folder,
    onChange(question) {
      for (const listener of questionListeners) listener(question)
    },
  })
  const runJobs = createRunJobs(options, {
    ...{ store, runner, limits, relay, login, questions, review, refOf },
    urlFor: (address) => options.urlFor(address, server?.port),
    onEnd: alerts.ended,
    onDone: (run) => deliverQueued(run),
  })

  const writerOf = ({
    environment,
    options: { folder },
  }: Pick<ClaudeRun, 'environment' | 'options'>) =>
    store.open().find((run) => run.environment === environment && run.options.folder === folder)

  const requireRoom = (run: Pick<ClaudeRun, 'environment' | 'options'>) => {
    const writer = writerOf(run)
    if (writer)
      throw new AppError('conflict', `Run ${writer.id} is still running in this folder.`, {
        next: 'Wait for its end, or work in a copy of the repository.',
      })
    const others = store.open().filter(({ environment }) => environment === run.environment)
    if (others.length >= MOST_RUNS_AT_ONCE)
      throw new AppError('busy', `${others.length} runs work in ${run.environment} already.`, {
        next: 'Wait for the end of one, or use another environment.',
      })
  }

  const start = (wanted: Dispatch, by: JobRequester, earlier?: ClaudeRun): ClaudeRun => {
    options.rereadFile(wanted.environment, wanted.isApproved === true)
    const target = targets.named(wanted.environment)
    const { settings } = target
    if (options.jobs.openOn(keyOf('environment', target.name))?.kind === 'environment-apply')
      throw new AppError('conflict', `${target.name} is being changed.`, {
        next: 'Wait for the end of its job.',
      })
    if (options.isOff(target.name))
      throw new AppError('conflict', `${target.name} is stopped.`, { next: 'Start it first.' })
    const isSubscription = options.access.isSubscription(target)
    const budget = wanted.budgetUsd ?? settings.budget_usd
    const { budgetUsd, warning } = isSubscription
      ? { budgetUsd: budget }
      : limits.budgetFor(target, budget)
    const session = earlier?.session ?? randomUUID()
    const ownCopy = earlier?.options.ownCopy ?? wanted.ownCopy ?? false
    const agent = agentOf(earlier?.options ?? settings)
    const mode = wanted.mode ?? settings.permission_mode
    const run = {
      environment: wanted.environment,
      session,
      startedBy: by.name,
      startedAt: clock.now(),
      options: {
        agent: agent.id,
        prompt: checkedPrompt(wanted.prompt),
        folder: earlier?.options.folder ?? (ownCopy ? copyOf(session) : settings.workdir),
        ownCopy,
        model: wanted.model ?? settings.model,
        mode: mode === 'manual' && !agent.isInteractive ? 'dontAsk' : mode,
        budgetUsd,
        maxTurns: wanted.maxTurns ?? settings.max_turns,
        resumes: earlier?.id,
        agentSession: earlier && agentSessionOf(earlier),
        isRelayed: settings.auth === 'relay',
        inTerminal: wanted.inTerminal,
        isSubscription,
        isModeChosen: wanted.mode !== undefined,
      },
    }
    requireSupport(run.options, target)
    requireRoom(run)
    return db.tx(() => {
      const id = store.insert(run)
      if (warning) store.addWarning(id, warning)
      runJobs.start(id, by)
      return find(id)
    })
  }

  const resume: Claude['resume'] = (id, wanted, by) => {
    const earlier = find(id)
    if (!earlier.endedAt) throw new AppError('conflict', 'This run has not ended yet.')
    const { environment, options: before } = earlier
    const { model, maxTurns, ownCopy } = before
    const mode = before.isModeChosen || before.mode === 'plan' ? before.mode : undefined
    const hasSession = before.resumes !== undefined || eventsOf(id).length > 0
    if (!hasSession && wanted.inTerminal)
      throw new AppError('conflict', 'This run ended before it began a session.')
    // A new session has not read the task yet.
    const prompt = `${hasSession ? '' : before.prompt}\n\n${wanted.prompt || 'Go on.'}`
    const budgetUsd = wanted.budgetUsd ?? requireRest(earlier)
    const next = { model, mode, maxTurns, ownCopy, ...wanted, environment, prompt, budgetUsd }
    const run = start(next, by, hasSession ? earlier : undefined)
    store.setQueued(id, undefined)
    return run
  }

  /** A message that cannot be delivered stays in the form of its run. */
  const deliverQueued = ({ id, queued }: ClaudeRun): void => {
    try {
      if (queued) resume(id, { prompt: queued.text }, queued.by)
    } catch (error) {
      store.addWarning(id, `Your message was not delivered. ${messageOf(error)}`)
    }
  }

  return {
    target: targets.named,
    targets: targets.list,
    login,
    relay: relay.forward,
    mayUseMcp(token) {
      const target = findTarget(store.withToken(token)?.environment)
      return target !== undefined && target.settings.jarvis !== 'none'
    },
    spentToday: limits.today,
    writerOf,
    said: (id) => eventsOf(id).flatMap((event) => (event.type === 'text' ? [event.text] : [])),
    review,
    mask: (id, text) => createMask(secretsOf(id))(text),
    dispatch: (wanted, by) => start(wanted, by),
    resume,
    queue(id, text, by) {
      const { queued, endedAt, options } = find(id)
      if (endedAt || options.inTerminal)
        throw new AppError('conflict', 'This run takes no messages now.')
      store.setQueued(id, { text: checkedPrompt(`${queued?.text ?? ''}\n\n${text}`), by })
    },
    allowForRun: store.allowForRun,
    run: find,
    list: store.list,
    output: store.lines,
    charges: store.charges,
    chargesSince: store.chargesSince,
    questions: store.questions,
    openQuestions: store.openQuestions,
    answer: questions.answer,
    async stop(id) {
      const run = find(id)
      if (run.endedAt) throw new AppError('conflict', 'This run has ended already.')
      await runJobs.stop(id)
    },
    async remove(id) {
      const run = find(id)
      if (!run.endedAt) throw new AppError('conflict', 'Stop this run first.')
      if (options.stop.state().pressed) throw options.stop.signal().reason
      try {
        await runner.remove(refOf(id))
      } catch (error) {
        log.info('claude: the files of a run stay', { run: id, reason: messageOf(error) })
      }
      store.remove(id)
    },
    recover(listening) {
      server = listening
      relay.recover()
      questions.recover()
      runJobs.recover()
    },
    runOfJob: ({ input }) => store.find((input as { run: number }).run),
    announce: ({ run }) => alerts.asks(find(run)),
    admitAlert: (asked) => alerts.admit(find(asked.run), asked, store.questions(asked.run)),
    onQuestion(listener) {
      questionListeners.add(listener)
      return () => void questionListeners.delete(listener)
    },
    sweep: () => store.sweep(clock.now() - KEEP_MS),
    close() {
      runJobs.close()
      relay.cut()
      questions.close()
      login.close()
    },
  }
}

const copyOf = (session: string) => `~/.jarvis/copies/${session}`

const checkedPrompt = (typed: string): string => {
  const prompt = typed.trim()
  if (!prompt) throw new AppError('invalid', 'Say what Claude should do.')
  if (prompt.length <= LONGEST_PROMPT) return prompt
  throw new AppError('invalid', 'The prompt is longer than a million characters.', {
    next: 'Put the text into a file of the environment and name it in the prompt.',
  })
}
