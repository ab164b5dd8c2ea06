/** What a model found out about an incident, and how much of it those may see who are no admins. */
import { someOf } from '../../base/format.ts'
import type { SiteId } from '../../base/sites.ts'
import type { ToolStep } from '../../incidents/repairs/plan.ts'
import type { TrialScript } from '../../jobs/trials/script/types.ts'
import type { Edit } from '../../jobs/trials/types.ts'

export const READ_FILE = 'guest_file_read'
export const EDIT_FILE = 'guest_file_edit'
export const RUN_SCRIPT = 'guest_script'

/** A call of a read-only tool and its result, as Jarvis recorded them. Numbers start at 1. */
export type ToolReading = ToolStep & { number: number; text: string }

/** A button of the incident. `step` is the argument of `incident_repair`. */
export type OfferedStep = { step: string; text: string }

export type ProposedEdit = {
  site: SiteId
  vmid: number
  service?: string | undefined
  edits: Edit[]
}

export type ProposedScript = TrialScript & { site: SiteId; vmid: number }

/** At most one of these is filled, and it runs only when a person starts it. */
export type RepairProposal = {
  plan: ToolStep[]
  step?: OfferedStep | undefined
  edit?: ProposedEdit | undefined
  cure?: ProposedScript | undefined
}

export type InvestigationDiagnosis = RepairProposal & {
  /** The words of the model: untrusted. */
  text: string
  /** The line of a reading that it rests on, as Jarvis has read that line. */
  line?: string | undefined
  /** The readings that it names. */
  evidence: ToolReading[]
  model: string
  hasReadFiles?: boolean | undefined
  /** No model was asked: the same script has ended the same error at this time (ms). */
  workedAt?: number | undefined
}

export const isFile = ({ tool, args }: ToolStep): boolean =>
  tool === READ_FILE && args.path !== undefined

export const toEditCall = ({ site, vmid, service, edits }: ProposedEdit): ToolStep => {
  const [first, ...more] = edits
  const args: ToolStep['args'] = { vmid, ...first }
  if (more.length > 0) args.more = more
  if (service) args.service = service
  if (site) args.cluster = site
  return { tool: EDIT_FILE, args }
}

export const toScriptCall = ({ site, ...args }: ProposedScript): ToolStep => ({
  tool: RUN_SCRIPT,
  args: site ? { ...args, cluster: site } : args,
})

/** Quotes neither a file nor the model. Returns undefined if nothing is proposed. */
export const nameProposal = ({ edit, cure, step, plan }: RepairProposal): string | undefined => {
  if (cure) return 'a script'
  if (edit) return `an edit of ${someOf([...new Set(edit.edits.map(({ path }) => path))])}`
  if (step) return `the step "${step.text}"`
  return plan.length > 0 ? `a plan with ${someOf(plan.map(({ tool }) => tool))}` : undefined
}

/** A model that has read a file can quote it anywhere, also in the arguments of a call. A script is always for admins. */
export const withoutFiles = (diagnosis: InvestigationDiagnosis): InvestigationDiagnosis => {
  const { hasReadFiles, model, step } = diagnosis
  if (!hasReadFiles) return { ...diagnosis, cure: undefined }
  const text = `It proposes ${nameProposal(diagnosis) ?? 'no change'}. Its reasons may quote a file, so only admins see them, on the incident.`
  return { text, model, step, hasReadFiles, evidence: [], plan: [] }
}
