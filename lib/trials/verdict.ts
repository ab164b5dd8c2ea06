/** Waits until it is clear whether a change has helped. */
import { minutes, seconds, sleep } from '../base/clock.ts'
import { harmless } from '../base/sanitize.ts'
import { LASTS_MS } from '../cluster/inside/types.ts'
import { look } from '../judge/health.ts'
import { readRuns } from './services.ts'
import type { Expected, TrialRun } from './types.ts'

const EVERY_MS = seconds(4)
const PASSES_MS = seconds(12)
const WAITS_MS = minutes(3)
const WAITS_FOR_START_MS = minutes(10)
/** A service may crash once because its database is still starting. */
const MOST_CRASHES_SEEN = 3

/** `text` is a sentence. */
export type Verdict = { hasHelped: boolean; text: string }

const findFailingCheck = async (
  { site }: TrialRun,
  names: readonly string[],
): Promise<string | undefined> => {
  const list = () => site.allChecks().filter(({ check }) => names.includes(check.name))
  await Promise.all(list().map(({ check }) => site.runCheck(check.name)))
  const failing = list().find(({ last }) => last?.code !== 'ok')
  return failing && `The check ${harmless(failing.check.name)} fails.`
}

const findClosedPort = async (
  { site, step, guest }: TrialRun,
  { services }: Expected,
): Promise<string | undefined> => {
  if (!services.some(({ ports }) => ports?.length)) return undefined
  const inside = await look(site, step, guest.ref)
  if (!inside) return `Jarvis cannot look into ${guest.label}.`
  for (const { name, ports = [] } of services) {
    const closed = ports.find((port) => !inside.ports.some((one) => one.port === port))
    if (closed) return `${name} does not listen on port ${closed}.`
  }
  return undefined
}

export const awaitVerdict = async (run: TrialRun, expected: Expected): Promise<Verdict> => {
  const { clock } = run.site
  const began = clock.monotonic()
  const lastsMs = expected.services.some(({ ports }) => ports) ? LASTS_MS : PASSES_MS
  const lastRuns = new Map<string, string | undefined>()
  let crashes = 0
  let wellSince: number | undefined
  for (;;) {
    await sleep(clock, EVERY_MS, run.step.signal)
    const runs = await readRuns(run, expected.services)
    const running = runs.filter(({ is }) => is === 'running')
    const crashed =
      runs.find(({ is }) => is === 'looping') ??
      running.find((one) => one.run !== (lastRuns.get(one.name) ?? one.run))
    for (const one of running) lastRuns.set(one.name, one.run)
    const ended = runs.find(({ is }) => is === 'failed' || is === 'off')
    if (ended) return { hasHelped: false, text: `${ended.name} has failed at its start.` }
    if (crashed && ++crashes >= MOST_CRASHES_SEEN)
      return { hasHelped: false, text: `${crashed.name} keeps crashing.` }

    const starting = crashed ?? runs.find(({ is }) => is === 'starting')
    let fault = starting
      ? `${starting.name} has not finished its start.`
      : await findFailingCheck(run, expected.checks)
    const now = clock.monotonic()
    wellSince = fault ? undefined : (wellSince ?? now)
    const wellMs = now - (wellSince ?? now)
    if (wellMs >= lastsMs) {
      fault = await findClosedPort(run, expected)
      const ofOthers = fault ? undefined : await findFailingCheck(run, expected.dependants)
      // A client may need a restart of its own, which is no reason to break its server again.
      if (ofOthers && expected.wasDown && wellMs >= LASTS_MS)
        return { hasHelped: true, text: `The service runs again. ${ofOthers}` }
      fault ??= ofOthers
      if (!fault) return { hasHelped: true, text: 'The service works.' }
    }
    if (fault && now - began >= (starting ? WAITS_FOR_START_MS : WAITS_MS))
      return { hasHelped: false, text: fault }
    run.step.report(fault ?? 'waits to see whether it lasts')
  }
}
