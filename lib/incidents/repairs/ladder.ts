/** The restarts between that of a failed service and the reboot of its guest: its whole application, and Docker. */

import { minutes } from '../../base/clock.ts'
import { harmless } from '../../base/sanitize.ts'
import { findByService } from '../../cluster/applications/find.ts'
import type { Application } from '../../cluster/applications/types.ts'
import { listDiagnoses } from '../diagnosis/record.ts'
import type { Finding } from '../problems/types.ts'
import { type Repair, type RepairScene, toMachineArgs } from './repair.ts'

const findFailed = (problem: Finding, { applications }: RepairScene): Application | undefined =>
  findByService(applications, listDiagnoses(problem)[0]?.service)

const RUNG = {
  tools: ['application_restart'],
  needsClick: true,
  isTriedOnce: true,
  overWithinMs: minutes(3),
  onRealNode: 'in part: with real applications, without Proxmox',
} as const

export const restartApplication: Repair = {
  ...RUNG,
  name: 'restart-application',
  title: 'Restart application',
  when: 'The restart of one part has not helped, and the application has further parts. It waits for a click.',
  does: 'application',
  steps(problem, scene) {
    const { id, services = [] } = findFailed(problem, scene) ?? {}
    const args = { ...toMachineArgs(problem.object), application: id }
    return services.length > 1 ? [{ tool: 'application_restart', args }] : undefined
  },
  words(problem, scene) {
    const all = `all parts of ${harmless(findFailed(problem, scene)!.name)}`
    return { action: `Restart ${all}`, phrase: [['restart', all]] }
  },
}

export const restartDocker: Repair = {
  ...RUNG,
  name: 'restart-docker',
  title: 'Restart Docker',
  phrase: [['restart', 'Docker']],
  when: 'The restart of a Docker container has not helped, or a network of Docker differs from the baseline. It waits for a click.',
  does: 'docker',
  steps(problem, scene) {
    // Home Assistant OS restarts Docker only with a reboot.
    if (scene.survey?.services.some(({ supervised }) => supervised)) return undefined
    const { id } = findFailed(problem, scene) ?? {}
    const args = { ...toMachineArgs(problem.object), application: id, docker: true }
    return id ? [{ tool: 'application_restart', args }] : undefined
  },
}
