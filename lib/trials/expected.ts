/** Decides, before a change, which services are started and what must work afterwards. */

import type { CheckState } from '../checks/types.ts'
import { machineKey } from '../cluster/machine.ts'
import { canJudge } from '../judge/health.ts'
import { relatedChecks } from '../judge/related-checks.ts'
import { serviceOf } from '../outages/evidence/target.ts'
import { refuse } from './run.ts'
import { readRuns } from './services.ts'
import type { Start, TrialInput, TrialRequest } from './types.ts'

/** Ports from this one on are chosen anew at each start. */
const FIRST_RANDOM_PORT = 32_768

const nameOf = ({ check }: CheckState): string => check.name

/** `blaming`: the failed checks of the outages that blame the change or the service. */
export const planStarts = async (
  request: TrialRequest,
  ofKinds: readonly Start[],
  blaming: readonly string[],
): Promise<Pick<TrialInput, 'starts' | 'expected'>> => {
  const { site, guest, service } = request
  const wanted: Start[] = service ? [...ofKinds, { ...service, how: 'restart' }] : [...ofKinds]
  const owners = [...new Map(wanted.map(({ kind, name }) => [name, { kind, name }])).values()]
  const runs = await readRuns(request, owners)
  const areAllOff = runs.every(({ is }) => is === 'off')
  // A service beside the failing one may be off on purpose, or may fail for a reason of its own.
  const started = runs.filter(
    ({ name, is }) => is !== 'off' || (service ? name === service.name : areAllOff),
  )
  const judged = started.filter(
    ({ name, is }) => !service || name === service.name || is === 'running',
  )

  const ofGuest = site.checksOf(guest.ref.vmid).filter(canJudge)
  const meant = (service ? [service] : judged).map(({ name }) => name)
  const own = ofGuest.filter(
    (one) => meant.length === 0 || meant.includes(serviceOf(one)?.name ?? ''),
  )
  const checks = ofGuest.filter(
    (one) => one.last?.code === 'ok' || (one.hasPassed && own.includes(one)),
  )
  const declared = relatedChecks(site.allChecks(), own).dependants.map(nameOf)
  const dependants = site
    .allChecks()
    .filter((one) => canJudge(one) && one.status === 'down')
    .map(nameOf)
    .filter((name) => blaming.includes(name) || declared.includes(name))
  if (judged.length + checks.length + dependants.length === 0)
    throw refuse('unjudged', 'Jarvis could not tell whether this helps. Name the failing service.')

  const listPorts = (name: string): number[] | undefined => {
    if (checks.some((one) => serviceOf(one)?.name === name)) return undefined
    const server = site.insideOf(machineKey(guest.ref))?.servers?.find((one) => one.name === name)
    return (server?.ports ?? []).filter((port) => port < FIRST_RANDOM_PORT)
  }
  return {
    starts: wanted.filter(({ name }) => started.some((one) => one.name === name)),
    expected: {
      services: owners
        .filter(({ name }) => judged.some((one) => one.name === name))
        .map((owner) => ({ ...owner, ports: listPorts(owner.name) })),
      checks: checks.map(nameOf),
      dependants,
      wasDown: judged.some(({ is }) => is !== 'running'),
    },
  }
}
