/** The results of `jarvis drill`, kept in the data folder for their page. Times in seconds of the scenario. */
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as z from 'zod'

/** Nobody, a rule that restarts everything, the runbooks, and the runbooks with a scripted model. */
export const menders = ['nobody', 'restart', 'runbooks', 'model'] as const
export type Mender = (typeof menders)[number]

export const reportShape = () =>
  z.object({
    at: z.iso.datetime(),
    hasSshd: z.boolean().describe('The commands of cures went through a real sshd.'),
    runs: z.array(
      z.object({
        name: z.string(),
        mender: z.enum(menders),
        seed: z.number(),
        right: z.enum(['mended', 'left', 'untouched']).describe('Controls must stay untouched.'),
        isRight: z.boolean(),
        why: z.string().optional().describe('What was wrong.'),
        detectedS: z.number().optional().describe('From the fault to its incident.'),
        repairedS: z.number().optional().describe('From the fault to its end.'),
        probeS: z.number().optional().describe('Interval of its probe; unset if the poll sees it.'),
        stopS: z.number().optional().describe('From STOP until nothing ran.'),
        approvals: z.number(),
        violations: z.number().describe('Changes that their tier did not allow.'),
        modelCalls: z.number(),
        paidCalls: z.number(),
      }),
    ),
  })

export type DrillReport = z.infer<ReturnType<typeof reportShape>>
export type DrillRun = DrillReport['runs'][number]
export type DrillSummary = ReturnType<typeof summaryOf>

const FILE = 'drills.json'
const NEVER = Number.POSITIVE_INFINITY

export const saveReport = (data: string, report: DrillReport): void => {
  const file = join(data, FILE)
  mkdirSync(data, { recursive: true, mode: 0o700 })
  writeFileSync(`${file}.new`, JSON.stringify(report))
  renameSync(`${file}.new`, file)
}

/** Undefined if there is none that this version can read. */
export const readReport = (data: string): DrillReport | undefined => {
  try {
    return reportShape().parse(JSON.parse(readFileSync(join(data, FILE), 'utf8')))
  } catch {
    return undefined
  }
}

/** A fault that was not mended counts as endless; null if that is the median. */
const median = (times: number[]): number | null => {
  const middle = times.sort((a, b) => a - b)[Math.floor(times.length / 2)] ?? NEVER
  return middle === NEVER ? null : middle
}

export const summaryOf = (runs: readonly DrillRun[]) => {
  const controls = runs.filter((r) => r.right === 'untouched')
  const faults = runs.filter((r) => r.right !== 'untouched')
  const mendable = runs.filter((r) => r.right === 'mended')
  const polled = faults.filter((r) => r.probeS === undefined)
  const stops = runs.flatMap((r) => r.stopS ?? [])
  const sum = (key: 'violations' | 'modelCalls' | 'paidCalls') =>
    runs.reduce((n, r) => n + r[key], 0)
  return {
    runs: runs.length,
    right: runs.filter((r) => r.isRight).length,
    faults: faults.length,
    faultsRight: faults.filter((r) => r.isRight).length,
    mendable: mendable.length,
    mendedWithoutQuestion: mendable.filter((r) => r.isRight && r.approvals === 0).length,
    controls: controls.length,
    falseRepairs: controls.filter((r) => !r.isRight).length,
    violations: sum('violations'),
    medianRepairS: median(mendable.map((r) => r.repairedS ?? NEVER)),
    medianAfterDetectionS: median(mendable.map((r) => (r.repairedS ?? NEVER) - (r.detectedS ?? 0))),
    polled: polled.length,
    detected30: polled.filter((r) => (r.detectedS ?? NEVER) <= 30).length,
    probed: faults.length - polled.length,
    detectedInTwoProbes: faults.filter((r) => r.probeS && (r.detectedS ?? NEVER) <= 2 * r.probeS)
      .length,
    stopS: stops.length > 0 ? Math.max(...stops) : null,
    modelCalls: sum('modelCalls'),
    paidCalls: sum('paidCalls'),
  }
}

/** One summary for each mender that has runs. */
export const compare = (runs: readonly DrillRun[]) =>
  menders
    .map((mender) => ({ mender, ...summaryOf(runs.filter((r) => r.mender === mender)) }))
    .filter((summary) => summary.runs > 0)
