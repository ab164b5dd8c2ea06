/** Decides which model investigates, and passes on what it could not finish. */
import { AppError, toAppError } from '../../base/errors.ts'
import type { FileConsent } from '../llm/file-consent.ts'
import type { Llm } from '../llm/llm.ts'
import { type RoutingRequest, sideOf } from '../llm/router.ts'
import { type InvestigationDiagnosis, nameProposal } from './diagnosis.ts'
import { inquire } from './inquiry.ts'
import type { Context } from './readings.ts'

export type InvestigateOptions = {
  llm: Pick<Llm, 'stream' | 'choose' | 'checkLocal' | 'status'>
  fileConsent(): FileConsent | undefined
}

/** These hold where a window is unknown. Ollama loads a model with 4,096 tokens by default. */
const ASSUMED_WINDOW = { local: 4096, paid: 32_000 }

/** Throws `failed` if no model gives a diagnosis. */
export const investigate = async (
  { llm, fileConsent }: InvestigateOptions,
  context: Context,
): Promise<InvestigationDiagnosis> => {
  const { isHard, service, signal, log, work } = context
  const connected = llm.status().providers.map(({ provider }) => sideOf(provider))
  const usual = isHard ? (['paid', 'local'] as const) : (['local', 'paid'] as const)
  const order = work ? [work.side] : usual
  const findings: { local?: InvestigationDiagnosis; paid?: InvestigationDiagnosis } = {}
  const failures = new Set<string>()
  for (const [index, only] of order.filter((side) => connected.includes(side)).entries()) {
    const weight = isHard || service || index > 0 ? 'complex' : 'routine'
    const routing: RoutingRequest = {
      only,
      weight,
      isPrivate: true,
      isMandated: work !== undefined,
    }
    if (only === 'local') await llm.checkLocal(signal)
    const { choice, reason } = llm.choose(routing)
    if (!choice) {
      if (work || connected.length === 1 || only === 'local') failures.add(reason)
      continue
    }
    log(`Jarvis asks ${choice.model}.`)
    const window = choice.window ?? ASSUMED_WINDOW[only]
    const mayReadFiles = (): boolean =>
      work !== undefined || only === 'local' || fileConsent()?.isGiven === true
    const onFinding = (finding: InvestigationDiagnosis): void => {
      findings[only] = finding
    }
    try {
      const diagnosis = await inquire({ llm, routing, window, mayReadFiles, onFinding }, context)
      // An outage needs a fix, which the other model may find if it is stronger or sees more.
      const isBestEffort = only === 'paid' && (mayReadFiles() || !service?.files.length)
      if (nameProposal(diagnosis) || !service || isBestEffort) return diagnosis
    } catch (error) {
      signal.throwIfAborted()
      const { kind, message } = toAppError(error)
      if (kind === 'halted') throw error
      failures.add(message)
      log(message)
    }
  }
  const finding = findings.paid ?? findings.local
  if (finding) return finding
  throw new AppError('failed', [...failures].join(' ') || 'No model is connected.')
}
