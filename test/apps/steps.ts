/** Runs the steps of a fault. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Container, Ran } from './container.ts'
import type { Fault, Step } from './fault-files.ts'

/** Takes a step that goes through Proxmox or Jarvis. */
export type Act = (step: Step, container: Container) => Promise<void>
export type Steps = ReturnType<typeof createSteps>

const STEP_LIMIT_S = 600
const PROOF_LIMIT_S = 20
const HEALTHY_WITHIN_MS = 240_000

export const createSteps = (
  fault: Pick<Fault, 'guests' | 'before' | 'break' | 'proof'>,
  containers: Container[],
  act: Act,
) => {
  const runAll = async (steps: Step[], limitS: number): Promise<Ran> => {
    for (const step of steps) {
      const container = containers.find(({ guest }) => guest.name === (step.in ?? fault.guests[0]))!
      if (step.waitS) await sleep(step.waitS * 1000)
      else if (step.run === undefined) await act(step, container)
      else {
        const ran = await container.run(step.run, limitS)
        if (!ran.ok) return ran
      }
    }
    return { ok: true, output: '' }
  }
  const prove = (): Promise<Ran> => runAll(fault.proof, PROOF_LIMIT_S)
  return {
    prove,
    async run(part: 'before' | 'break'): Promise<void> {
      const { ok, output } = await runAll(fault[part], STEP_LIMIT_S)
      if (!ok) throw new Error(`A command of "${part}" failed. ${output}`)
    },
    async waitForProof(): Promise<void> {
      const end = performance.now() + HEALTHY_WITHIN_MS
      for (let ran = await prove(); !ran.ok; ran = await prove()) {
        if (performance.now() > end)
          throw new Error(`The proof fails before the break. ${ran.output}`)
        await sleep(2000)
      }
    },
  }
}
