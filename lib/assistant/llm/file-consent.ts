/** Whether the paid model may get the logs and files of guests unasked. */
import type { Llm } from './llm.ts'
import type { ModelProviderName } from './types.ts'

/** `isGiven` is the consent to files, which includes that to logs. */
export type FileConsent = {
  provider: ModelProviderName
  title: string
  isGiven: boolean
  coversLogs: boolean
}

export type Consents = {
  filesGoTo?: ModelProviderName | undefined
  logsGoTo?: ModelProviderName | undefined
}

export const mayReadLogs = (
  { filesGoTo, logsGoTo }: Consents,
  provider: ModelProviderName,
): boolean => provider === logsGoTo || provider === filesGoTo

type Sources = {
  llm: Pick<Llm, 'paidForPrivate'>
  safety: { settings: { get(): Consents } }
}

/** Returns undefined if no file can reach a paid model. A consent holds for one provider only. */
export const readFileConsent = ({ llm, safety }: Sources): FileConsent | undefined => {
  const paid = llm.paidForPrivate()
  if (!paid) return undefined
  const { provider, title } = paid
  const consents = safety.settings.get()
  const coversLogs = mayReadLogs(consents, provider)
  return { provider, title, isGiven: consents.filesGoTo === provider, coversLogs }
}
