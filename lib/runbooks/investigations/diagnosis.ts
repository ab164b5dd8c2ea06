/** What a model found out about an incident, and the checks that its report has to pass. */
import * as z from 'zod'
import { AppError } from '../../base/errors.ts'
import { disarmed } from '../../base/sanitize.ts'
import type { SiteId } from '../../base/sites.ts'
import type { ToolName } from '../../base/tools/generated.ts'
import type { ToolStep } from '../../outages/plan.ts'
import type { Tool } from '../../tools/define-tool.ts'
import { tools } from '../../tools/registry.ts'
import { stepIn } from '../step-in-site.ts'

/** A call of a read-only tool and its result, as Jarvis recorded them. Numbers start at 1. */
export type Reading = ToolStep & { number: number; text: string }

export type Diagnosis = {
  /** The words of the model: untrusted. */
  text: string
  /** The line of a reading that it rests on, as Jarvis has read that line. */
  line?: string | undefined
  /** The readings that it names. */
  evidence: Reading[]
  /** Runs only when a person starts it. */
  plan: ToolStep[]
  model: string
}

const TOPICS = new Set(['cluster', 'nodes', 'guests', 'storage', 'containers'])

/** Each tool costs about 80 tokens in every request, and a window may have only 4,096. */
const READINGS = new Set<string>([
  'cluster_status',
  'node_status',
  'node_health',
  'guest_status',
  'guest_config',
  'guest_inside',
  'guest_log',
  'guest_docker_logs',
  'docker_logs',
  'space_usage',
  'storage_status',
  'recent_tasks',
  'task_log',
  'read_log',
  'load_history',
] satisfies ToolName[])

export const readingTools = (): Tool[] => tools.filter(({ name }) => READINGS.has(name))

export const planTools = (): Tool[] =>
  tools.filter((t) => t.kind === 'action' && TOPICS.has(t.topic) && t.rules.proposable)

export const reportShape = z.object({
  diagnosis: z.string().trim().min(1).max(2000),
  evidence: z.array(z.int()).min(1).max(12).describe('Numbers of the readings that show it.'),
  line: z.string().max(500).optional().describe('The log line that shows it, copied exactly.'),
  plan: z
    .array(z.object({ tool: z.string(), args: z.record(z.string(), z.unknown()) }))
    .max(5)
    .default([]),
})

/** A shorter text would be found in almost any log. */
const LEAST_QUOTED = 8
/** Quotation marks around this much text claim that it was read. Names and single words are shorter. */
const QUOTATION = /["“`]([^"“”`\n]{25,})["”`]/g

const squeeze = (text: string): string =>
  text
    .replace(/^\s*\| /, '')
    .replace(/\s+/g, ' ')
    .trim()

/** Throws `invalid` unless a reading has a line with this text. */
const findLine = (quoted: string, readings: readonly Reading[]): string => {
  const wanted = squeeze(quoted).replace(/\.$/, '')
  const lines = readings.flatMap(({ text }) => text.split('\n').map(squeeze))
  const found = wanted.length >= LEAST_QUOTED && lines.find((line) => line.includes(wanted))
  if (found) return found
  throw new AppError('invalid', 'No reading has a line that you quote. Copy it exactly.')
}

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
  for (const [, quoted = ''] of data.diagnosis.matchAll(QUOTATION)) findLine(quoted, readings)
  return {
    text: disarmed(data.diagnosis),
    line: data.line?.trim() ? findLine(data.line, readings) : undefined,
    evidence: readings.filter((r) => data.evidence.includes(r.number)),
    plan: data.plan.map((step) => parseStep(stepIn(site, step))),
  }
}

const parseStep = ({ tool: name, args }: ToolStep): ToolStep => {
  const tool = planTools().find((t) => t.name === name)
  if (!tool) throw new AppError('invalid', 'The plan has a tool that is not in the list.')
  return { tool: name, args: tool.parse(args).args }
}
