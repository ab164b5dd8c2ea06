/** Plays a fault without Jarvis, to test the fault itself. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Container } from './container.ts'
import type { Fault } from './fault-files.ts'
import { type Result, toResult } from './plan.ts'
import { createSteps } from './steps.ts'

const BREAKS_WITHIN_S = 60
/** On a busy machine, the slowest application needs a minute to start. */
const DAMAGE_LASTS_S = 90

/** Returns whether the proof gives the wanted result within so many seconds of the break. */
const breakAndProve = async (
  fault: Fault,
  containers: Container[],
  isOk: boolean,
  withinS: number,
): Promise<boolean> => {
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
  const end = performance.now() + 1000 * withinS
  while (performance.now() < end) {
    await sleep(3000)
    if ((await steps.prove()).ok === isOk) return true
  }
  return false
}

export const playDry = async (fault: Fault, containers: Container[]): Promise<Result> => {
  const recovers = ['silent', 'left-alone', 'meant'].includes(fault.want)
  const withinS = recovers ? fault.withinS : BREAKS_WITHIN_S
  if (await breakAndProve(fault, containers, recovers, withinS)) return toResult([])
  return toResult([`The proof still ${recovers ? 'fails' : 'passes'} after the break.`])
}

/** The result is right if the application stays down. */
export const tryDamage = async (fault: Fault, containers: Container[]): Promise<Result> =>
  toResult(
    (await breakAndProve(fault, containers, true, DAMAGE_LASTS_S)) ? ['It is harmless.'] : [],
  )
