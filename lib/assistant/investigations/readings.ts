/** Makes the readings of one model. Each model gets its own, so that none sees a file that was read for another. */
import { AppError, toAppError } from '../../base/errors.ts'
import { disarmed } from '../../base/sanitize.ts'
import type { ToolName } from '../../base/tools/generated.ts'
import type { ToolStep } from '../../incidents/repairs/plan.ts'
import type { StepContext } from '../../jobs/types.ts'
import type { Tool } from '../../tools/define-tool.ts'
import { tools as allTools, toolNamed } from '../../tools/registry.ts'
import type { ExecutorResult, ToolExecutor, ToolRequest } from '../../tools/types.ts'
import { stepIn } from '../runbooks/step-in-site.ts'
import type { FailedTry, InvestigationBriefing } from './briefing.ts'
import {
  EDIT_FILE,
  nameProposal,
  type OfferedStep,
  type ProposedScript,
  READ_FILE,
  RUN_SCRIPT,
  type ToolReading,
} from './diagnosis.ts'

/** `hasWorked`: the judge has seen the application work. `text` is for the model. */
export type TrialAnswer = { hasWorked: boolean; text: string }

/** What a model may do under a mandate. */
export type MandatedWork = {
  side: 'local' | 'paid'
  /** The mandate is a consent to the files of its own guest only. */
  mayRead(args: ToolStep['args']): boolean
  /** Throws `halted` once the time or the money is spent, or the mandate has ended otherwise. */
  requireBounds(): Promise<void>
  /** Throws `halted` if the work must end, and any other error for the model. */
  runScript(script: ProposedScript): Promise<TrialAnswer>
}

export type Context = Pick<StepContext<unknown>, 'job' | 'by' | 'signal' | 'log'> &
  InvestigationBriefing & {
    tools: Pick<ToolExecutor, 'call' | 'dryRun'>
    work?: MandatedWork | undefined
  }

export type InvestigationReadings = {
  all: ToolReading[]
  /** Jarvis has made so many of them before the first request. */
  given: number
  steps: OfferedStep[]
  tools: Tool[]
  /** Whether the model may run scripts, propose one, or neither. */
  scripts: 'run' | 'propose' | 'none'
  most: number
  keep(call: ToolStep, text: string): ToolReading
  /** Throws what the model is to be told. */
  add(call: ToolStep): Promise<ToolReading>
}

const MOST_OWN_READINGS = 12
const MOST_UNDER_MANDATE = 40

/** Each tool costs about 80 tokens in every request. */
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
  'guest_command',
  'run_command',
] satisfies ToolName[])

/** The logs of guests need the scope `operate`, so only those who have it see a diagnosis. */
export const toRequest = (call: ToolStep, { job, by, site }: Context): ToolRequest => ({
  ...stepIn(site, call),
  context: `job/${job}`,
  caller: {
    kind: 'machine',
    name: 'Jarvis',
    scope: [READ_FILE, EDIT_FILE, RUN_SCRIPT].includes(call.tool) ? 'admin' : 'operate',
    from: 'investigation',
    via: 'job',
    asked: by.kind === 'person',
  },
})

const describeRefusal = ({ tool }: ToolStep, { work }: Context): string => {
  const what =
    tool === READ_FILE ? 'This file needs' : 'This is not one read-only command, and needs'
  const instead = work ? ` Use ${RUN_SCRIPT} with onlyLooks.` : ''
  return `${what} an approval, which you cannot request.${instead}`
}

const read = async (call: ToolStep, context: Context): Promise<ExecutorResult> => {
  const request = toRequest(call, context)
  const isOfFile = call.tool === READ_FILE
  if (isOfFile && context.work?.mayRead(request.args as ToolStep['args']) === false)
    throw new AppError('forbidden', 'You may read only the files of the failing guest.')
  // A dry run counts for no circuit breaker, and opens no approval.
  if (toolNamed(call.tool)?.kind !== 'read') {
    const { tier } = (await context.tools.dryRun(request)).verdict
    if (tier !== 'GREEN') throw new AppError('forbidden', describeRefusal(call, context))
  }
  const result = await context.tools.call(request)
  if (result.error) throw result.error
  // The text of a file is masked already, and a passage must match it exactly.
  return isOfFile ? result : { ...result, text: disarmed(result.text) }
}

const describeTry = (
  { diagnosis, outcome }: FailedTry,
  showsFiles: boolean,
  mayReadFiles: boolean,
): string => {
  const lines = [`Jarvis has tried ${nameProposal(diagnosis)} in vain.`, disarmed(outcome)]
  if (showsFiles && diagnosis.edit) lines.push(`It was: ${JSON.stringify(diagnosis.edit.edits)}`)
  // A script from memory may be an admin's own, or that of a model that has read files.
  if (diagnosis.cure && (mayReadFiles || !(diagnosis.hasReadFiles || diagnosis.workedAt)))
    lines.push(`It was:\n${diagnosis.cure.script}`)
  return lines.join('\n')
}

/** Right after an edit was undone, the outage may not name its file again yet. */
const listFirstFiles = ({ site, service, tries }: InvestigationBriefing): ToolStep['args'][] => {
  const files = service?.files.map((file) => ({ vmid: service.vmid, ...file })) ?? []
  const edit = tries[0]?.diagnosis.edit
  if (!edit || edit.site !== site) return files
  for (const { path } of edit.edits)
    if (!files.some((one) => one.path === path)) files.push({ vmid: edit.vmid, path })
  return files
}

/** Begins with the incident, the files of its service, and the proposals that have not helped. */
export const openReadings = async (
  context: Context,
  mayReadFiles: boolean,
): Promise<InvestigationReadings> => {
  const { incident, site, service, tries, log, work, canScript } = context
  const tools = allTools.filter(
    ({ name }) => READINGS.has(name) || (mayReadFiles && name === READ_FILE),
  )
  const all: ToolReading[] = []
  const keep = (call: ToolStep, text: string): ToolReading => {
    const reading = { ...call, number: all.length + 1, text }
    all.push(reading)
    log(`Reading ${reading.number}: ${call.tool}`)
    return reading
  }
  const make = async (call: ToolStep): Promise<ToolReading> => {
    const tool = tools.find(({ name }) => name === call.tool)
    if (!tool) throw new AppError('forbidden', 'Use only your tools. Put changes into your report.')
    const { text } = await read(call, context)
    return keep({ tool: tool.name, args: tool.parse(stepIn(site, call).args).args }, text)
  }

  const status = { tool: 'incident_status', args: { incident } }
  const { text, data } = await read(status, context)
  const failing = service?.name
    ? `The failing service is ${service.name} in guest ${service.vmid}.`
    : ''
  keep(status, `${disarmed(`${failing} ${service?.error ?? ''}`)}\n${text}`.trim())
  for (const args of mayReadFiles ? listFirstFiles(context) : [])
    await make({ tool: READ_FILE, args }).catch((error) =>
      log(`A file was not read: ${toAppError(error).message}`),
    )
  for (const one of tries) {
    const showsFiles = all.some(({ tool }) => tool === READ_FILE)
    keep({ tool: 'job_status', args: { job: one.job } }, describeTry(one, showsFiles, mayReadFiles))
  }
  const given = all.length
  const most = work ? MOST_UNDER_MANDATE : MOST_OWN_READINGS
  return {
    all,
    given,
    tools,
    scripts: work ? 'run' : canScript ? 'propose' : 'none',
    most,
    keep,
    steps: data?.steps as OfferedStep[],
    async add(call) {
      if (all.length < given + most) return make(call)
      throw new AppError('busy', 'These are enough readings. Report now.')
    },
  }
}
