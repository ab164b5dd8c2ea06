/** One run of live drills: prepares the cluster and a Jarvis, runs the drills, and removes both again. */
import { exec } from 'node:child_process'
import { promisify } from 'node:util'
import { type Clock, seconds, sleep } from '../../lib/base/clock.ts'
import { AppError, messageOf } from '../../lib/base/errors.ts'
import { paths } from '../../lib/base/urls.ts'
import { updatesTarget } from '../../lib/jobs/updates/results.ts'
import type { Child } from './child.ts'
import { readEvidence, type Site } from './discover.ts'
import { allowRepairs, createFence, runbooksOff } from './fence.ts'
import { findTrespasses, type LiveResult } from './judge.ts'
import { type Observed, observe } from './observer.ts'
import { NAME } from './ownership.ts'
import { addStorage, closePool, emptyPool, openPool } from './pool.ts'
import { runDrills } from './schedule.ts'
import type { Target } from './target.ts'
import type { LiveDrill, Queue, Stage } from './trial.ts'

export type RunOptions = {
  target: Target
  site: Site
  child: Child
  clock: Clock
  signal: AbortSignal
  drills: readonly LiveDrill[]
  isDisposable: boolean
  resetCommand: string | undefined
  atOnce: number
  onResult(result: LiveResult): void
  say(text: string): void
}

/** `problems`: what went wrong outside the drills, and what could not be removed. */
export type Outcome = { problems: string[]; seen?: Observed }

/** Touched while a run lasts, so that a second one does not take its guests for leftovers. */
const ALIVE = `/run/${NAME}.alive`
const ALIVE_EVERY_MS = seconds(20)

export const runLive = async (options: RunOptions): Promise<Outcome> => {
  const { target, clock, signal, say } = options
  if (await target.holds(`find ${ALIVE} -mmin -1 | grep -q .`))
    throw new AppError(
      'conflict',
      `Another drill runs on ${target.node}, or was killed just now.`,
      {
        next: 'Try again a minute after its end.',
      },
    )
  const outcome: Outcome = { problems: [] }
  const note = (error: unknown): void => void outcome.problems.push(messageOf(error))
  const ended = new AbortController()
  const alive = (async () => {
    for (;;) {
      await target.holds(`touch ${ALIVE}`).catch(() => false)
      await sleep(clock, ALIVE_EVERY_MS, ended.signal)
    }
  })().catch(() => target.holds(`rm -f ${ALIVE}`).catch(() => false))
  try {
    await openPool(target, clock.now())
    try {
      const [leftover] = await emptyPool(target)
      if (leftover) throw new AppError('failed', `An earlier drill left ${leftover}`)
      await addStorage(target, NAME, 'images,backup')
      await withJarvis(options, outcome)
    } catch (error) {
      if (!signal.aborted) note(error)
    }
    say('Removing what the drill has made.')
    await emptyPool(target).then((left) => left.forEach(note), note)
    await closePool(target).catch(note)
    return outcome
  } finally {
    ended.abort()
    await alive
  }
}

const withJarvis = async (options: RunOptions, outcome: Outcome): Promise<void> => {
  const { target, site, child, clock, signal, isDisposable, resetCommand } = options
  const { node } = target
  const own = new Set([updatesTarget({}), ...(isDisposable ? [`node/${node}`, 'cluster'] : [])])
  const undo: (() => Promise<unknown>)[] = [child.kill]
  try {
    // It starts with all repairs off, until the guests of the owner are fenced.
    await child.start()
    const { seen, close } = await observe(child, clock, createFence(child, node, own))
    outcome.seen = seen
    undo.push(close)
    for (let tries = 0; seen.cluster.nodes.length === 0; tries++) {
      if (tries > 120) throw new AppError('unreachable', 'The Jarvis of the drill sees no node.')
      await sleep(clock, 1000, signal)
    }
    await allowRepairs(child)
    if (isDisposable && site.evidence !== 'on') {
      undo.push(() => setEvidence(options, 'off'))
      await setEvidence(options, 'on')
    }
    await child.kill()
    await child.start({ off: runbooksOff(isDisposable) })

    let nextVmid = site.firstVmid
    const stage: Stage = {
      ...{ target, child, seen, clock, signal },
      site: isDisposable ? { ...site, evidence: 'on' } : site,
      reset: resetCommand ? async () => void (await promisify(exec)(resetCommand)) : undefined,
      takeVmid(isOwn = true) {
        if (isOwn) own.add(`guest/${nextVmid}`).add(`backup/${nextVmid}`)
        return nextVmid++
      },
      timed: createQueue(signal),
      heavy: createQueue(signal),
    }
    await runDrills(stage, options.drills, options)

    for (const title of findTrespasses(seen.jobs.values(), own))
      outcome.problems.push(`A repair outside the drill: ${title}`)
    for (const error of child.errors) outcome.problems.push(`Jarvis has logged an error: ${error}`)
    const { breaker } = await child.json<{ breaker: { reason: string } | null }>(paths.machines())
    if (breaker) outcome.problems.push(`The circuit breaker opened: ${breaker.reason}`)
  } finally {
    for (const step of undo.reverse())
      await step().catch((error: unknown) => outcome.problems.push(messageOf(error)))
  }
}

/** With the product's own tool. On a protected node it asks for a confirmation. */
const setEvidence = async (
  { child, target, clock }: RunOptions,
  state: 'on' | 'off',
): Promise<void> => {
  const request = { tool: 'crash_evidence', args: { node: target.node, state } }
  const { approval } = await child.json<{ approval?: { id: number } }>(paths.execute(), request)
  if (approval) await child.approve(approval.id)
  for (let tries = 0; (await readEvidence(target)) !== state; tries++) {
    if (tries > 60) throw new AppError('failed', `Crash evidence was not switched ${state}.`)
    await sleep(clock, 2000)
  }
}

const createQueue = (signal: AbortSignal): Queue => {
  let last: Promise<unknown> = Promise.resolve()
  return (work) => {
    const done = last.then(() => signal.throwIfAborted()).then(work)
    last = done.catch(() => undefined)
    return done
  }
}
