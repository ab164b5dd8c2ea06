/** Breaks the application, and watches Jarvis until the run has a verdict. */

import { setTimeout as sleep } from 'node:timers/promises'
import { followButtons } from './buttons.ts'
import type { Container } from './container.ts'
import type { Fault } from './fault-files.ts'
import { inviteModel } from './model.ts'
import type { Result } from './plan.ts'
import type { Session } from './session.ts'
import type { Steps } from './steps.ts'
import type { Trace } from './trace.ts'
import { type Action, judge, type Seen } from './verdict.ts'

const ROUND_MS = 3000
/** A proof costs CPU time, so it is rare while its outcome is not expected to change. */
const PROOF_S = 5
const RARE_PROOF_S = 30

type Watch = {
  fault: Fault
  containers: Container[]
  steps: Steps
  session: Session
  trace: Trace
  mcp: boolean
}

const toAction = (row: { tool: string; args: string }, containers: Container[]): Action => {
  const args = JSON.parse(row.args)
  return {
    tool: row.tool,
    args,
    guest: containers.find(({ vmid, role }) =>
      args.vmid ? vmid === Number(args.vmid) : role === 'node' && args.node,
    )?.guest.name,
  }
}

export const breakAndWatch = async ({
  fault,
  containers,
  steps,
  session,
  trace,
  mcp,
}: Watch): Promise<Result> => {
  const { records, ordered } = session
  const buttons = followButtons(session.owner, fault.clicks, trace)
  const model = mcp ? await inviteModel(fault, session) : undefined
  const earlier = records.read()
  const seen: Seen = {
    now: 0,
    alerts: [],
    actions: [],
    buttons: [],
    newsAt: 0,
    hasFailed: false,
    worksSince: 0,
    falselyResolved: false,
  }
  let brokenAt = Infinity
  const now = (): number => Math.max(0, performance.now() - brokenAt) / 1000
  let provedAt = 0
  let downtimeS = 0

  const prove = async (): Promise<void> => {
    const { ok, output } = await steps.prove()
    const hasWorked = seen.worksSince !== undefined
    if (ok !== hasWorked) trace(ok ? 'PROOF passes.' : `PROOF fails. ${output.slice(-300)}`)
    if (!ok || !hasWorked) downtimeS += now() - provedAt
    provedAt = now()
    seen.hasFailed ||= !ok
    seen.worksSince = ok ? (seen.worksSince ?? provedAt) : undefined
  }
  const isProofDue = (): boolean => {
    const isSteady =
      seen.worksSince === undefined
        ? fault.want === 'told' || fault.want === 'left-off'
        : now() - seen.worksSince > RARE_PROOF_S
    return now() >= fault.withinS || now() - provedAt >= (isSteady ? RARE_PROOF_S : PROOF_S)
  }
  /** One proof may time out on a busy machine, so it takes two to contradict Jarvis. */
  const verifyRecovery = async (): Promise<void> => {
    if ((await steps.prove()).ok) return
    await sleep(ROUND_MS)
    if (!(await steps.prove()).ok) seen.falselyResolved = true
  }
  const verifications: Promise<void>[] = []
  session.alerts.on('alert', (alert) => {
    seen.alerts.push(alert)
    seen.newsAt = now()
    if (alert.topic === 'over' && !alert.closed) verifications.push(verifyRecovery())
  })
  const readJarvis = async (): Promise<void> => {
    if (session.hasEnded()) throw new Error('Jarvis has ended. The trace has its log.')
    const { open, actions } = records.read()
    const incidents = open
      .map(({ id }) => id)
      .filter((id) => !earlier.open.some((old) => old.id === id))
    seen.actions = actions
      .slice(earlier.actions.length)
      .filter(({ id }) => !ordered.has(id))
      .map((row) => toAction(row, containers))
    for (const button of await buttons.read(incidents, now())) {
      if (!seen.buttons.some(({ url }) => url === button.url)) seen.newsAt = now()
      seen.buttons.push(button)
    }
  }

  trace('BREAK')
  await steps.run('break')
  brokenAt = performance.now()
  await prove()
  for (;;) {
    await sleep(ROUND_MS)
    seen.now = now()
    if (isProofDue()) await prove()
    await readJarvis()
    await Promise.all(verifications)
    // The last proof may be half a minute old, and would hide a relapse.
    if (judge(fault, seen)?.length === 0) await prove()
    const mistakes = judge(fault, seen)
    if (mistakes)
      return {
        right: mistakes.length === 0,
        clicks: model ? model.countApprovals() : buttons.countClicks(),
        downtimeS: Math.round(downtimeS),
        falselyResolved: seen.falselyResolved,
        why: mistakes.map(({ text }) => text),
      }
    if (model) await model.serve(seen)
    // The owner comes to the page only after an alert.
    else if (fault.want === 'buttons' && seen.worksSince === undefined && seen.alerts.length > 0)
      await buttons.pressNext(now())
  }
}
