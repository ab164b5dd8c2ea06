/** Restarts Home Assistant's Supervisor, which leaves Core and the add-ons running. */

import { minutes } from '../../base/clock.ts'
import { SUPERVISOR_CONTAINER } from '../../cluster/inside/home-assistant.ts'
import { type Repair, vmidOf } from './repair.ts'

export const restartSupervisor: Repair = {
  name: 'restart-supervisor',
  title: 'Restart the Supervisor',
  when: 'The Supervisor of Home Assistant OS runs and does not answer, or is stuck in the start of a service that fails. It waits for a click.',
  tools: ['guest_docker_restart'],
  steps(problem) {
    const fault = problem.outage ? problem.outage.supervisorFault : problem.cause
    const args = { vmid: vmidOf(problem), container: SUPERVISOR_CONTAINER }
    return fault === 'hangs' || fault === 'stuck'
      ? [{ tool: 'guest_docker_restart', args }]
      : undefined
  },
  words: ({ outage }) => ({
    action: 'Restart the Supervisor',
    phrase: [['restart', 'the Supervisor']],
    why: outage
      ? 'The Supervisor of Home Assistant hangs, and only it can restart this application.'
      : 'Its restart leaves Home Assistant running, but would end an update or a restore.',
  }),
  // The service may still need its own restart, which the Supervisor now takes again.
  outcome: ({ outage }) => (outage && !outage.supervisorFault ? 'other-cause' : undefined),
  overWithinMs: minutes(5),
  needsClick: true,
  isTriedOnce: true,
  onRealNode: 'no',
}
