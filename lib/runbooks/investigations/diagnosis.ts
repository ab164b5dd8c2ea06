/** What a model found out about an incident, and the checks that its report has to pass. */
import * as z from 'zod'
import { AppError } from '../../base/errors.ts'
import { disarmed } from '../../base/sanitize.ts'
import type { SiteId } from '../../base/sites.ts'
import type { Tool } from '../../tools/define-tool.ts'
import { canUse, tools } from '../../tools/registry.ts'
import { stepIn } from '../step-in-site.ts'
import type { ToolStep } from '../types.ts'

/** A call of a read-only tool and its result, as Jarvis recorded them. Numbers start at 1. */
export type Reading = ToolStep & { number: number; text: string }

export type Diagnosis = {
  /** The words of the model: untrusted. */
  text: string
  /** The readings that it names. */
  evidence: Reading[]
  /** Runs only when a person starts it. */
  plan: ToolStep[]
  model: string
}

const TOPICS = new Set(['cluster', 'nodes', 'guests', 'storage', 'containers'])

/** What an account that may only look can read too: it sees the evidence. */
export const readingTools = (): Tool[] =>
  tools.filter(
    (t) =>
      t.kind === 'read' &&
      TOPICS.has(t.topic) &&
      t.name !== 'find_tools' &&
      canUse(t, { kind: 'machine', scope: 'view' }),
  )

export const planTools = (): Tool[] =>
  tools.filter((t) => t.kind === 'action' && TOPICS.has(t.topic) && t.rules.proposable)

export const reportShape = z.object({
  diagnosis: z.string().trim().min(1).max(2000),
  evidence: z.array(z.int()).min(1).max(12).describe('Numbers of the readings that show it.'),
  plan: z
    .array(z.object({ tool: z.string(), args: z.record(z.string(), z.unknown()) }))
    .max(5)
    .default([]),
})

/** Throws `invalid` with what the model has to correct. */
export const parseReport = (
  args: unknown,
  readings: readonly Reading[],
  site?: SiteId,
): Omit<Diagnosis, 'model'> => {
  const { data, error } = reportShape.safeParse(args)
  if (error) throw new AppError('invalid', z.prettifyError(error))
  const invented = data.evidence.find((number) => !readings.some((r) => r.number === number))
  if (invented !== undefined) throw new AppError('invalid', `There is no reading ${invented}.`)
  return {
    text: disarmed(data.diagnosis),
    evidence: readings.filter((r) => data.evidence.includes(r.number)),
    plan: data.plan.map((step) => parseStep(stepIn(site, step))),
  }
}

const parseStep = ({ tool: name, args }: ToolStep): ToolStep => {
  const tool = planTools().find((t) => t.name === name)
  if (!tool) throw new AppError('invalid', 'The plan has a tool that is not in the list.')
  return { tool: name, args: tool.parse(args).args }
}
