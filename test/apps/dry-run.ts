/** Plays a fault without Jarvis, to test the fault itself. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Container } from './container.ts'
import type { Fault } from './fault-files.ts'
import { type Result, toResult } from './plan.ts'
import { createSteps } from './steps.ts'

const BREAKS_WITHIN_S = 60

export const playDry = async (fault: Fault, containers: Container[]): Promise<Result> => {
  const steps = createSteps(fault, containers, async ({ reboot }, container) => {
    if (!reboot) return
    await container.stop()
    // The guests end with their node.
    for (const one of container.role === 'node' ? containers : [container]) {
      await one.start()
      await one.waitForBoot()
    }
  })
  await steps.run('before')
  await steps.waitForProof()
  await steps.run('break')
  const recovers = ['silent', 'left-alone', 'meant'].includes(fault.want)
  const end = performance.now() + 1000 * (recovers ? fault.withinS : BREAKS_WITHIN_S)
  while (performance.now() < end) {
    await sleep(3000)
    if ((await steps.prove()).ok === recovers) return toResult([])
  }
  return toResult([`The proof still ${recovers ? 'fails' : 'passes'} after the break.`])
}
