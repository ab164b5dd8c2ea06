/**
 * Runs an action once, follows its task, cancels it on STOP, verifies the target and records the
 * outcome. Also finishes actions that were running when the server restarted.
 */

import { findVariant } from '../base/action-names.ts'
import { minutes, sleep } from '../base/clock.ts'
import { type AppError, errorText, messageOf, toAppError } from '../base/errors.ts'
import { parseKey } from '../base/keys.ts'
import { splitKey, textIn } from '../base/sites.ts'
import { findOwnTask } from '../cluster/proxmox/tasks/own-tasks.ts'
import type { Upid, Write, WriteOutcome } from '../cluster/proxmox/types.ts'
import type { Action, ActionStore } from './action-store.ts'
import { runningResult } from './approval-flow.ts'
import type { ActionTool, PreparedAction, ReadBack } from './define-tool.ts'
import { type ActionEnding, describeEnding, describeFailedStart, INTERRUPTED } from './outcome.ts'
import type { Outputs } from './outputs.ts'
import { toolNamed } from './registry.ts'
import { siteOfArgs } from './site-arguments.ts'
import type { SiteScopes } from './site-scopes.ts'
import type { ExecutorResult, ToolExecutorOptions, ToolSite } from './types.ts'

type Options = ToolExecutorOptions & {
  actions: ActionStore
  outputs: Outputs
  scopes: SiteScopes
  /** Called when the action has ended and its row is closed. */
  onEnd(action: number, ending: ActionEnding): void
}

/** A busy node may miss the first request to cancel. */
const CANCEL_TRIES = 3
const CANCEL_RETRY_MS = 500
/** Retry interval while the database cannot be written, such as on a full disk. */
const WRITE_RETRY_MS = 5000
/** The task of an action this much earlier can look like a lost one, because clocks differ. */
const EARLIER_MS = minutes(5)

export const createRunner = (options: Options) => {
  const { scopes, stop, actions, clock, log, bus } = options
  const closing = new AbortController()

  /**
   * Starts the action, once. An error before there is a task is an outcome too, so it is returned.
   */
  const start = async (action: Action, prepared: PreparedAction, stopped: AbortSignal) => {
    try {
      const write = await prepared.run({ stopped, closing: closing.signal })
      if (write.upid) writeWithRetry(action.id, () => actions.setUpid(action.id, write.upid!))
      return { write }
    } catch (thrown) {
      return { failed: toAppError(thrown) }
    }
  }

  /** Waits until the task ends, also after STOP: only its end tells what really happened. */
  const followTask = async (
    { proxmox }: ToolSite,
    { upid, outcome }: Write,
    signal: AbortSignal,
  ): Promise<WriteOutcome> => {
    const onStop = () => void (upid && cancelTask({ proxmox, clock, log }, upid, closing.signal))
    if (signal.aborted) onStop()
    else signal.addEventListener('abort', onStop, { once: true })
    try {
      return await outcome
    } finally {
      signal.removeEventListener('abort', onStop)
    }
  }

  /** Writes to our own database and retries on failure, because the action has already happened. */
  const writeWithRetry = (id: number, work: () => void): void => {
    if (closing.signal.aborted) return
    try {
      work()
    } catch (error) {
      log.error('tools: cannot record an action yet, will retry', {
        action: id,
        reason: messageOf(error),
      })
      clock.after(WRITE_RETRY_MS, () => writeWithRetry(id, work))
    }
  }

  const finishAction = (
    action: Action,
    tool: ActionTool,
    ending: ActionEnding,
    back: ReadBack | undefined,
  ): ExecutorResult => {
    const { state, isInDoubt, hasNotBegun, error: appError } = ending
    const { job, data, output } = back ?? {}
    if (output) options.outputs.keep(action.id, output)
    const seen = job ? undefined : back?.text
    const text = textIn(siteOfArgs(action.args), ending.text)
    const took = (clock.now() - action.startedAt) / 1000
    if (!closing.signal.aborted) {
      writeWithRetry(action.id, () =>
        actions.end(action.id, state, text, { job, seen, isInDoubt, hasNotBegun }),
      )
      options.onEnd(action.id, ending)
      const { id, target, label, who: by, askedBy } = action
      if (!tool.isQuiet)
        bus.emit('action.finished', {
          id,
          tool: tool.name,
          target,
          label,
          by,
          askedBy,
          state,
          text,
          tookS: took,
          service: serviceIn(action),
          variant: findVariant(action),
          job,
          isInDoubt,
        })
    }
    const resultState = state === 'done' || state === 'warnings' ? state : 'failed'
    return {
      state: resultState,
      id: action.id,
      text,
      data,
      took,
      ...(appError && { error: appError }),
    }
  }

  const followToEnd = async (
    tool: ActionTool,
    action: Action,
    prepared: PreparedAction | undefined,
    write: Write,
    signal: AbortSignal,
    isUnwitnessed = false,
  ) => {
    const outcome = await followTask(scopes.of(tool, action.args), write, signal)
    if (closing.signal.aborted) return runningResult(tool, action, clock.now())
    const back = await prepared?.readBack(action.startedAt, outcome.result !== 'failed')
    return finishAction(
      action,
      tool,
      describeEnding({ tool, action, outcome, back, stop: signal, isUnwitnessed }),
      back,
    )
  }

  const startAndFollow = async (
    tool: ActionTool,
    action: Action,
    prepared: PreparedAction,
  ): Promise<ExecutorResult> => {
    const signal = stop.signal()
    const endFastPolling = tool.isQuiet
      ? undefined
      : scopes.of(tool, action.args).cluster.pollFast()
    try {
      const { write, failed } = await start(action, prepared, signal)
      if (write) return await followToEnd(tool, action, prepared, write, signal)
      const back = await prepared.readBack(action.startedAt, false)
      return finishAction(action, tool, describeFailedStart(tool, action, failed, back), back)
    } catch (thrown) {
      return finishAction(action, tool, internalError(tool, action, toAppError(thrown)), undefined)
    } finally {
      endFastPolling?.()
    }
  }

  const runAction = async (
    tool: ActionTool,
    action: Action,
    prepared: PreparedAction,
    waitMs: number,
  ) => {
    const { id, target, label, who: by, askedBy, approval } = action
    if (!tool.isQuiet)
      bus.emit('action.started', {
        id,
        tool: tool.name,
        target,
        label,
        by,
        askedBy,
        approval,
        service: serviceIn(action),
        variant: findVariant(action),
      })
    const end = startAndFollow(tool, action, prepared)
    const wait = new AbortController()
    const stillRunning = sleep(clock, waitMs, wait.signal).then(
      () => runningResult(tool, action, clock.now()),
      () => end,
    )
    return Promise.race([end, stillRunning]).finally(() => wait.abort())
  }

  /** Finds out how an action ended that was running when the server stopped. */
  const resume = async (action: Action): Promise<void> => {
    const tool = toolNamed(action.tool)
    if (tool?.kind !== 'action')
      return actions.end(action.id, 'unknown', 'This version has no such tool.')
    let endFastPolling: (() => void) | undefined
    try {
      const site = scopes.of(tool, action.args)
      endFastPolling = site.cluster.pollFast()
      const prepared = await site.prepare(tool, action.args).catch(() => undefined)
      const write = await findRunningWrite(tool, action, prepared)
      await followToEnd(tool, action, prepared, write, stop.signal(), write.upid === undefined)
    } catch (thrown) {
      finishAction(action, tool, internalError(tool, action, toAppError(thrown)), undefined)
    } finally {
      endFastPolling?.()
    }
  }

  /** What to wait for after a restart: the task of the action, or its own `resume`. */
  const findRunningWrite = async (
    tool: ActionTool,
    action: Action,
    prepared: PreparedAction | undefined,
  ): Promise<Write> => {
    if (prepared?.resume) {
      const signals = { stopped: stop.signal(), closing: closing.signal }
      return { outcome: prepared.resume(action.startedAt, signals) }
    }
    const site = scopes.of(tool, action.args)
    const upid = action.upid ?? (await findLostTask(site, tool, action, actions))
    if (!upid) return { outcome: Promise.resolve(INTERRUPTED) }
    writeWithRetry(action.id, () => actions.setUpid(action.id, upid))
    return {
      upid,
      outcome: site.proxmox.tasks.follow(upid, { role: 'operate', signal: closing.signal }),
    }
  }

  return {
    /** Aborted when the server shuts down. */
    closing: closing.signal,
    runAction,
    recover: async () => void (await Promise.all(actions.running().map(resume))),
    close: () => closing.abort(),
  }
}

const serviceIn = ({ args: { unit, container, application } }: Action): string | undefined => {
  const name = unit ?? container ?? application
  return typeof name === 'string' ? name : undefined
}

const internalError = (tool: ActionTool, action: Action, appError: AppError): ActionEnding => ({
  state: 'unknown',
  text: `${tool.words.noun} of ${action.label}: outcome unknown. ${errorText(appError)}`,
  error: appError,
})

/** Asks Proxmox to cancel a task. Logs failures and never throws. */
const cancelTask = async (
  { proxmox, clock, log }: Pick<Options, 'clock' | 'log'> & Pick<ToolSite, 'proxmox'>,
  upid: Upid,
  closing: AbortSignal,
): Promise<void> => {
  for (let n = 1; n <= CANCEL_TRIES; n++) {
    try {
      return await proxmox.tasks.stop(upid)
    } catch (error) {
      log.warn('tools: cannot cancel a task', { upid, reason: messageOf(error) })
      await sleep(clock, CANCEL_RETRY_MS, closing).catch(() => undefined)
    }
  }
}

/**
 * Finds the task if the server stopped between the request and the response, by our own API
 * token.
 */
const findLostTask = async (
  { proxmox, ownToken }: ToolSite,
  tool: ActionTool,
  action: Action,
  actions: ActionStore,
): Promise<Upid | undefined> => {
  // `guest/303`, or with a node: `service/pve/pveproxy`.
  const place = parseKey(splitKey(action.target).key).ref.split('/')
  const node = place.length > 1 ? place[0] : undefined
  const rows = await proxmox.cluster.tasks().catch(() => [])
  const taken = actions.startedSince(action.startedAt - EARLIER_MS).map(({ upid }) => upid)
  return findOwnTask(
    rows.filter((row) => (node === undefined || row.node === node) && !taken.includes(row.upid)),
    { types: tool.tasks, id: place.at(-1), starters: [ownToken()], after: action.startedAt },
  )
}
