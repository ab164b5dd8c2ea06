/** Brings Home Assistant back without its custom integrations. */

import { CORE } from '../../cluster/inside/home-assistant.ts'
import { liesElsewhere } from '../diagnosis/causes.ts'
import { listDiagnoses } from '../diagnosis/record.ts'
import { canRuleOutIntegrations } from '../diagnosis/suspects/supervised.ts'
import { type Repair, vmidOf } from './repair.ts'

export const startInSafeMode: Repair = {
  name: 'start-in-safe-mode',
  title: 'Start in safe mode',
  phrase: [['start', 'Home Assistant in safe mode']],
  when: 'Core fails in Home Assistant OS and has custom integrations, and one of them has changed or a restart has not helped. The incident stays open while safe mode lasts.',
  tools: ['guest_docker_restart'],
  steps(problem, { survey, tried = [], toRevert = [], keepsRelapsing }) {
    const [first] = listDiagnoses(problem)
    if (first?.service?.name !== CORE || !canRuleOutIntegrations(survey)) return undefined
    if (problem.outage?.supervisorFault) return undefined
    const { reason, cause, flaw } = first
    if (reason === 'safe-mode' || reason === 'supervisor-busy' || reason === 'on-trial')
      return undefined
    if (liesElsewhere(cause) || flaw?.kind === 'bad-config') return undefined
    const isSuspected = toRevert.some(({ kind, canRevert }) => kind === 'version' && !canRevert)
    if (!isSuspected && tried.length === 0 && !keepsRelapsing) return undefined
    return [
      {
        tool: 'guest_docker_restart',
        args: { vmid: vmidOf(problem), container: CORE, safeMode: true },
      },
    ]
  },
  needsClick: true,
  leads: true,
  isTriedOnce: true,
  onRealNode: 'no',
}
