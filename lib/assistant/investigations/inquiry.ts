/** Lets one model read the cluster until it reports a diagnosis. Only under a mandate can it change anything. */
import * as z from 'zod'
import { AppError, toAppError } from '../../base/errors.ts'
import { scriptShape } from '../../tools/trials/script.ts'
import { WAS_CUT } from '../llm/answer.ts'
import type { Llm } from '../llm/llm.ts'
import type { RoutingRequest } from '../llm/router.ts'
import type { LlmRequest, ModelFailure, ModelStopReason, ModelToolCall } from '../llm/types.ts'
import {
  type InvestigationDiagnosis,
  isFile,
  type ProposedScript,
  type RepairProposal,
  RUN_SCRIPT,
  toEditCall,
  toScriptCall,
} from './diagnosis.ts'
import { buildPrompt, type InvestigationProgress, REPORT, type Round } from './prompts.ts'
import { type Context, type InvestigationReadings, openReadings, toRequest } from './readings.ts'
import { parseFinding, parseProposal, placeScript } from './report.ts'
import { areSameEdits } from './tries.ts'

export type ModelInquiry = {
  llm: Pick<Llm, 'stream'>
  routing: RoutingRequest
  window: number
  mayReadFiles(): boolean
  /** Gets each valid diagnosis before its proposal is checked, because it is worth keeping without one. */
  onFinding(diagnosis: InvestigationDiagnosis): void
}

type Answer = {
  text: string
  calls: ModelToolCall[]
  model: string
  stop?: ModelStopReason
  failure?: ModelFailure
}

const MAX_ROUNDS = 10
const MAX_ROUNDS_UNDER_MANDATE = 30
const MAX_REFUSALS = 3
const LONGEST_ERROR = 400
/** So much of the window is used after the server has found a request too long. */
const SHRINK = 0.7

const ask = async ({ llm }: ModelInquiry, request: LlmRequest): Promise<Answer> => {
  let answer: Answer = { text: '', calls: [], model: '' }
  for await (const part of llm.stream(request)) {
    if (part.type === 'chosen') answer = { text: '', calls: [], model: part.choice.model }
    if (part.type === 'again') answer = { ...answer, text: '', calls: [] }
    if (part.type === 'text') answer.text += part.text
    if (part.type === 'tool') answer.calls.push(part)
    if (part.type === 'done') answer.stop = part.stop
    if (part.type === 'failed') answer.failure = part
  }
  return answer
}

/** A server that ignores the schema may put words around the JSON. */
const toReportCall = ({ text, isCut }: Round, { all }: InvestigationReadings): ModelToolCall => {
  const raw = text.slice(text.indexOf('{'), text.lastIndexOf('}') + 1)
  const call = { id: REPORT, name: REPORT, raw }
  try {
    return { ...call, args: { ...JSON.parse(raw), evidence: all.map(({ number }) => number) } }
  } catch {
    return isCut ? { ...call, isCut } : call
  }
}

/** A dry run tells the model of a wrong passage before anybody is asked. */
const checkProposal = async (
  args: unknown,
  { all, steps }: InvestigationReadings,
  context: Context,
): Promise<RepairProposal> => {
  const { site, service, tries, tools } = context
  const proposal = parseProposal(args, all, steps, site, service)
  const { edit, cure } = proposal
  if (cure && tries.some(({ diagnosis }) => diagnosis.cure?.script === cure.script))
    throw new AppError('invalid', 'This script has been tried, and has not helped.')
  if (cure) await tools.dryRun(toRequest(toScriptCall(cure), context))
  if (!edit) return proposal
  if (tries.some(({ diagnosis }) => areSameEdits(diagnosis.edit?.edits ?? [], edit.edits)))
    throw new AppError('invalid', 'This edit has been tried, and has not helped.')
  if (edit.site === site && edit.vmid === service?.vmid) edit.service = service.name
  await tools.dryRun(toRequest(toEditCall(edit), context))
  return proposal
}

const describeError = (error: unknown): string => {
  const { message, details } = toAppError(error)
  return `${message} ${JSON.stringify(details) ?? ''}`.slice(0, LONGEST_ERROR)
}

const parseScript = (args: unknown, { site, service }: Context): ProposedScript => {
  const { data, error } = z.strictObject(scriptShape()).safeParse(args)
  if (error) throw new AppError('invalid', z.prettifyError(error))
  return placeScript(data, site, service)
}

/** Returns the diagnosis if the script has ended the outage, and else the number of the reading with its result. */
const tryScript = async (
  cure: ProposedScript,
  model: string,
  readings: InvestigationReadings,
  { work }: Context,
): Promise<InvestigationDiagnosis | number> => {
  const { hasWorked, text } = await work!.runScript(cure)
  if (hasWorked)
    return { text: cure.purpose, model, cure, plan: [], evidence: [], hasReadFiles: true }
  return readings.keep({ tool: RUN_SCRIPT, args: { purpose: cure.purpose } }, text).number
}

/** Returns the diagnosis that ends the inquiry, or the number of a reading. Throws what the model is to be told. */
const answerCall = async (
  { name, args = {}, isCut }: ModelToolCall,
  model: string,
  {
    inquiry,
    readings,
    context,
  }: { inquiry: ModelInquiry; readings: InvestigationReadings; context: Context },
): Promise<InvestigationDiagnosis | number> => {
  const { work } = context
  if (isCut) throw new AppError('invalid', WAS_CUT)
  if (name === RUN_SCRIPT && work)
    return tryScript(parseScript(args, context), model, readings, context)
  if (name !== REPORT) return (await readings.add({ tool: name, args })).number
  const finding = { ...parseFinding(args, readings.all), model, plan: [] }
  // A script and its output can hold any file.
  if (work || context.tries.some(({ diagnosis }) => diagnosis.cure)) finding.hasReadFiles = true
  inquiry.onFinding(finding)
  const proposal = await checkProposal(args, readings, context)
  if (work && proposal.cure && !proposal.cure.mayLoseData)
    return tryScript(proposal.cure, model, readings, context)
  return { ...finding, ...proposal }
}

/** Throws `failed` if the model does not answer, declines, or gives no valid report in time, and `halted` if its mandate ends. */
export const inquire = async (
  inquiry: ModelInquiry,
  context: Context,
): Promise<InvestigationDiagnosis> => {
  const { work, job } = context
  const mostRounds = work ? MAX_ROUNDS_UNDER_MANDATE : MAX_ROUNDS
  const readings = await openReadings(context, inquiry.mayReadFiles())
  const progress: InvestigationProgress = { readings, rounds: [], refusals: [] }
  let { window } = inquiry
  for (let count = 1; count <= mostRounds && progress.refusals.length < MAX_REFUSALS; count++) {
    if (readings.all.some(isFile) && !inquiry.mayReadFiles())
      throw new AppError('failed', 'The paid model may no longer read files.')
    await work?.requireBounds()
    const prompt = buildPrompt(progress, window, count === mostRounds)
    const { text, calls, model, stop, failure } = await ask(inquiry, {
      ...prompt,
      ...inquiry.routing,
      purpose: 'incident',
      conversation: `job/${job}`,
      background: 'an investigation',
      signal: context.signal,
    })
    if (failure?.kind === 'too-long') {
      window *= SHRINK
      continue
    }
    if (failure) throw new AppError('failed', failure.message)
    // A request that holds the refused answer would be refused again.
    if (stop === 'declined') throw new AppError('failed', 'The model has declined to answer.')
    const round: Round = { text, calls, results: [], isCut: stop === 'length' }
    if (prompt.answerSchema) round.calls = [toReportCall(round, readings)]
    for (const call of round.calls) {
      const { id, name } = call
      context.signal.throwIfAborted()
      try {
        const result = await answerCall(call, model, { inquiry, readings, context })
        if (typeof result !== 'number') return result
        round.results.push({ id, reading: result })
      } catch (error) {
        if (toAppError(error).kind === 'halted') throw error
        round.results.push({ id, error: describeError(error) })
        if (name === REPORT) progress.refusals.push(describeError(error))
      }
    }
    progress.rounds.push(round)
  }
  throw new AppError('failed', 'The model has given no valid report.')
}
