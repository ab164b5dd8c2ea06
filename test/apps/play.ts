/** Plays a fault with Jarvis. */

import type { Server } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { callAsRoot } from '../../lab/proxmox/as-root.ts'
import { defaultsOf } from '../../lab/proxmox/endpoints/guests.ts'
import { messageOf } from '../../lib/base/errors.ts'
import { paths } from '../../lib/base/urls.ts'
import type { Container } from './container.ts'
import type { Fault } from './fault-files.ts'
import { serveModel } from './fixing-model.ts'
import { NODE, startNode } from './node.ts'
import { type Result, toResult } from './plan.ts'
import { openSession, type Session } from './session.ts'
import { type Act, createSteps } from './steps.ts'
import type { Trace } from './trace.ts'
import { breakAndWatch } from './watch.ts'

/** Jarvis watches the healthy guests for this long after its checks were added. */
const SETTLE_MS = 15_000
/** A fault that waits in `before` keeps other beds from starting for at most this long. */
const LONGEST_START_MS = 90_000

type Play = {
  fault: Fault
  containers: Container[]
  trace: Trace
  listener: Server | undefined
  mcp: boolean
  answers: string | undefined
  onStarted(): void
}

export const playFault = async ({
  fault,
  containers,
  trace,
  listener,
  mcp,
  answers,
  onStarted,
}: Play): Promise<Result> => {
  trace(
    `${fault.title} (wanted: ${fault.want})\n${containers.map(({ vmid, guest }) => `${vmid} ${guest.name}`).join(', ')}`,
  )
  setTimeout(onStarted, LONGEST_START_MS)
  const node = await startNode(containers, trace)
  let session: Session | undefined
  /** Jarvis starts as late as possible, so that its first look finds the applications at work. */
  const ensureSession = async (): Promise<Session> => {
    if (session) return session
    await steps.waitForProof()
    const model = answers || fault.model ? await serveModel(fault, trace, answers) : undefined
    session = await openSession(fault, node, trace, { listener, model })
    await session.waitForKeeping()
    return session
  }
  const act: Act = async (step, { vmid, role, stop, isRunning, waitForBoot }) => {
    trace(`STEP ${JSON.stringify(step)}`)
    const post = (path: string, values = {}) =>
      callAsRoot(node.lab.world, 'POST', `/nodes/${NODE}/${path}`, values)
    if (step.snapshot) await post(`lxc/${vmid}/snapshot`, { snapname: step.snapshot })
    if (step.backup) await post('vzdump', { vmid: `${vmid}`, storage: 'local' })
    if (step.reboot && role === 'node') {
      await stop()
      while (!isRunning()) await sleep(1000)
    } else if (step.reboot)
      await post(`lxc/${vmid}/status/reboot`).catch((error) => trace(messageOf(error)))
    if (step.settings) {
      const guest = node.lab.world.guest(vmid)!
      guest.own = { ...(guest.own ?? defaultsOf(guest)), ...step.settings }
    }
    if (step.look) {
      const { owner } = await ensureSession()
      await owner.ask(paths.guestFiles(role === 'node' ? NODE : `${vmid}`), {})
      await sleep(SETTLE_MS)
    }
    if (step.tool) {
      const { vmid: target = vmid, ...rest } = step.args ?? {}
      if (role === 'node' && target === vmid) rest.node ??= NODE
      const { runTool, records } = await ensureSession()
      if (rest.changes === 'last update')
        rest.changes = [records.findLastUpdate(role === 'node' ? `node/${NODE}` : `guest/${vmid}`)]
      await runTool(step.tool, { vmid: target || undefined, ...rest })
    }
    await node.settle()
    if (isRunning()) await waitForBoot()
  }
  const steps = createSteps(fault, containers, act)
  const play = async (): Promise<Result> => {
    await steps.run('before')
    const session = await ensureSession()
    onStarted()
    await sleep(SETTLE_MS)
    await session.waitForKeeping()
    await steps.waitForProof()
    return breakAndWatch({ fault, containers, steps, session, trace, mcp })
  }
  const result = await play().catch((error) => toResult([`The bed failed: ${messageOf(error)}`]))
  session?.records.isKeeping()
  session?.records.traceOutages()
  result.usd = session?.records.sumCosts() ?? 0
  trace(result.right ? 'RIGHT' : `WRONG ${result.why.join('\n')}`)
  return result
}
