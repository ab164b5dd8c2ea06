/**
 * The set-up wizard. Its answers are kept in memory on the server, so that they survive a closed
 * browser. The root password is never written anywhere.
 */
import type { SiteId } from '../../../base/sites.ts'
import { type Acceptance, accept } from './accept.ts'
import { propose, readDefaults, type SetupProposal, type WizardAnswers } from './proposal.ts'
import { createWizardState, type WizardOptions } from './state.ts'
import { accessSteps, fileSteps, nodeSteps, sshSteps, tokenSteps } from './steps.ts'
import { readUnfinished } from './unfinished.ts'

export type Wizard = ReturnType<typeof createWizard>

export const createWizard = (options: WizardOptions) => {
  const state = createWizardState(options)
  const { storeHostKeys, ...ssh } = sshSteps(state)
  return {
    values: () => state.values(),
    propose: (answers: WizardAnswers) => propose(state, answers),
    /** A plan whose password was refused cannot be accepted. */
    openProposal(): SetupProposal | undefined {
      const { proposal, password } = state.values()
      return proposal?.user && !password ? undefined : proposal
    },
    accept: (acceptance: Acceptance) => accept(state, acceptance),
    defaults: (site: SiteId) => readDefaults(options, site),
    wasInterrupted: (): boolean => readUnfinished(options) !== undefined,
    ...accessSteps(state),
    ...tokenSteps(state),
    ...nodeSteps(state),
    ...ssh,
    ...fileSteps(state, storeHostKeys),
    close: () => state.clear(),
  }
}
