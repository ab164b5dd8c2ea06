/** The checks that the report of a model has to pass. */

import * as z from 'zod'
import { AppError } from '../../base/errors.ts'
import { disarmed } from '../../base/sanitize.ts'
import type { SiteId } from '../../base/sites.ts'
import type { ToolStep } from '../../incidents/repairs/plan.ts'
import type { TrialScript } from '../../jobs/trials/script/types.ts'
import type { Tool } from '../../tools/define-tool.ts'
import { tools } from '../../tools/registry.ts'
import { siteOfArgs } from '../../tools/site-arguments.ts'
import { scriptShape } from '../../tools/trials/script.ts'
import { stepIn } from '../runbooks/step-in-site.ts'
import type { FailedService } from './briefing.ts'
import {
  EDIT_FILE,
  type InvestigationDiagnosis,
  isFile,
  type OfferedStep,
  type ProposedEdit,
  type ProposedScript,
  type RepairProposal,
  type ToolReading,
} from './diagnosis.ts'

const TOPICS = new Set(['cluster', 'nodes', 'guests', 'storage', 'containers'])

/** An edit has its own field in the report, because only admins may see it. */
export const planTools = (): Tool[] =>
  tools.filter(
    (t) =>
      t.kind === 'action' &&
      t.name !== EDIT_FILE &&
      (t.name === 'backup_find_working' || (TOPICS.has(t.topic) && t.rules.proposable)),
  )

export const reportShape = z.object({
  diagnosis: z.string().trim().min(1).max(2000),
  evidence: z.array(z.int()).min(1).max(12).describe('Numbers of the readings that show it.'),
  line: z.string().max(500).optional().describe('The log line that shows it, copied exactly.'),
  step: z.string().optional().describe('The name of a step of the incident.'),
  edits: z
    .array(z.object({ path: z.string(), passage: z.string(), replacement: z.string() }))
    .max(4)
    .default([]),
  cure: z.object(scriptShape()).omit({ onlyLooks: true }).optional(),
  plan: z
    .array(z.object({ tool: z.string(), args: z.record(z.string(), z.unknown()) }))
    .max(5)
    .default([]),
})

/** A shorter text would be found in almost any log. */
const LEAST_QUOTED = 8
/** Quotation marks around this much text claim that it was read. Names are shorter, and backticks hold commands. */
const QUOTATION = /["“]([^"“”\n]{25,})["”]/g

const squeeze = (text: string): string =>
  text
    .replace(/^\s*\| /, '')
    .replace(/\s+/g, ' ')
    .trim()

/** Throws `invalid` unless a reading has a line with this text. */
const findLine = (quoted: string, readings: readonly ToolReading[]): string => {
  const wanted = squeeze(quoted).replace(/\.$/, '')
  const lines = readings.flatMap(({ text }) => text.split('\n').map(squeeze))
  const found = wanted.length >= LEAST_QUOTED && lines.find((line) => line.includes(wanted))
  if (found) return found
  throw new AppError('invalid', 'No reading has a line that you quote. Copy it exactly.')
}

type Report = z.output<typeof reportShape>

/** A model that answers by a schema fills in every field. */
const withoutEmptyCure = (args: unknown): unknown => {
  const { cure, ...rest } = (args ?? {}) as { cure?: { script?: unknown } }
  return cure?.script ? args : rest
}

const parseShape = (args: unknown): Report => {
  const { data, error } = reportShape.safeParse(withoutEmptyCure(args))
  if (error) throw new AppError('invalid', z.prettifyError(error))
  return data
}

/** Throws `invalid` with what the model has to correct. */
export const parseFinding = (
  args: unknown,
  readings: readonly ToolReading[],
): Pick<InvestigationDiagnosis, 'text' | 'line' | 'evidence' | 'hasReadFiles'> => {
  const { diagnosis, evidence, line, edits } = parseShape(args)
  const invented = evidence.find((number) => !readings.some((r) => r.number === number))
  if (invented !== undefined) throw new AppError('invalid', `There is no reading ${invented}.`)
  for (const [, quoted = ''] of diagnosis.replace(/`[^`]*`/g, '').matchAll(QUOTATION))
    if (!edits.some(({ replacement }) => replacement.includes(quoted))) findLine(quoted, readings)
  return {
    text: disarmed(diagnosis),
    line: line?.trim() ? findLine(line, readings) : undefined,
    evidence: readings.filter((r) => evidence.includes(r.number)),
    hasReadFiles: readings.some(isFile),
  }
}

/** An edit goes before a script, a script before a step, and a step before a plan. Throws like `parseFinding`. */
export const parseProposal = (
  args: unknown,
  readings: readonly ToolReading[],
  offered: readonly OfferedStep[],
  site?: SiteId,
  service?: FailedService,
): RepairProposal => {
  const { edits, cure, step: name, plan } = parseShape(args)
  if (edits.length > 0) return { plan: [], edit: parseEdit(edits, readings) }
  if (cure) return { plan: [], cure: placeScript(cure, site, service) }
  if (!name) return { plan: plan.map((step) => parseStep(stepIn(site, step))) }
  const step = offered.find((one) => one.step === name)
  if (!step) throw new AppError('invalid', 'The incident does not offer this step.')
  return { plan: [], step }
}

/** The model names neither the guest nor the service, so no log can send its script elsewhere. */
export const placeScript = (
  script: TrialScript,
  site: SiteId,
  service: FailedService | undefined,
): ProposedScript => {
  if (!service) throw new AppError('invalid', 'A script can only cure a service in a guest.')
  return { ...script, site, vmid: service.vmid, service: service.name }
}

/** Whether a passage is found tells what a file contains, so a model edits only what it has read. */
const parseEdit = (edits: Report['edits'], readings: readonly ToolReading[]): ProposedEdit => {
  const [first, ...others] = edits.map(
    ({ path }) => readings.findLast((one) => isFile(one) && one.args.path === path)?.args,
  )
  const isInSameGuest = (one: ToolReading['args'] | undefined): boolean =>
    one?.vmid === first?.vmid && one?.cluster === first?.cluster
  if (!first?.vmid || !others.every(isInSameGuest))
    throw new AppError('invalid', 'Edit only files that you have read, and only in one guest.')
  return { site: siteOfArgs(first), vmid: Number(first.vmid), edits }
}

const parseStep = ({ tool: name, args }: ToolStep): ToolStep => {
  const tool = planTools().find((t) => t.name === name)
  if (!tool) throw new AppError('invalid', 'The plan has a tool that is not in the list.')
  return { tool: name, args: tool.parse(args).args }
}
