/** Which model may run scripts without an approval of each. */

import type { Fixer } from '../../base/tools/model-permissions.ts'
import type { Llm } from './llm.ts'

type Sources = {
  llm: Pick<Llm, 'paidForPrivate' | 'status'>
  safety: { settings: { get(): { localFixer?: string | undefined } } }
}

export const nameLocalModel = (llm: Sources['llm']): string | undefined =>
  llm.status().providers.find(({ provider }) => provider === 'local')?.model

/** Small models rarely find a cure, so the local one counts only while it has the name that an admin has chosen. */
export const chooseFixer = ({ llm, safety }: Sources): Fixer | undefined => {
  const { localFixer } = safety.settings.get()
  if (localFixer && localFixer === nameLocalModel(llm))
    return { id: `local ${localFixer}`, title: localFixer, side: 'local' }
  const paid = llm.paidForPrivate()
  return paid && { id: paid.provider, title: paid.title, side: 'paid' }
}
