/** Keeps the incident of an outage from ending until its services are seen to have their data. */
import { minutes } from '../base/clock.ts'
import { isKeyOf, keyOf } from '../base/keys.ts'
import { isServiceOutage } from '../base/sentences/problem.ts'
import { splitKey } from '../base/sites.ts'
import { findByCheck, findByService } from '../cluster/applications/find.ts'
import { machineKey } from '../cluster/machine.ts'
import { findMachine } from '../cluster/state/machines.ts'
import { isUnderWork } from './diagnosis/scene.ts'
import { failedServiceOf } from './problems/failed-service.ts'
import type { Problem } from './problems/problems.ts'
import { identityOf, type SiteWatch } from './site-watch.ts'
import type { Tracked } from './track.ts'

/** A guest gets this long to start its services and to be looked into. */
const BOOTS_MS = minutes(3)

const nameKind = (key: string): Problem['kind'] =>
  isKeyOf('node', key) ? 'node.data-missing' : 'guest.data-missing'

export const isAboutData = ({ kind, object }: Pick<Problem, 'kind' | 'object'>): boolean =>
  kind === nameKind(splitKey(object).key)

/** A problem of a whole guest, such as its crash, takes the place of the outages of these checks. */
const listCovered = ({ object, affected = [], outage }: Problem): readonly string[] =>
  isKeyOf('guest', splitKey(object).key) && !isServiceOutage({ outage }) ? affected : []

export const hasInterrupted = (problem: Problem): boolean =>
  isServiceOutage(problem) || listCovered(problem).length > 0

/** Returns the services of the failed applications and of what they have failed for, by the key of their machine. */
const listServices = (problem: Problem, watch: SiteWatch): Map<string, string[]> => {
  const all = new Map<string, string[]>()
  const add = (key: string, services: readonly { name: string }[] = []): void =>
    void all.set(
      key,
      [...new Set([...(all.get(key) ?? []), ...services.map(({ name }) => name)])].sort(),
    )
  const own = splitKey(problem.object).key
  const applicationsOf = (key: string) => watch.diagnosis?.applicationsOf?.(key)
  for (const part of [problem, ...(problem.parts ?? []).map((one) => one.problem)]) {
    const failed = failedServiceOf(identityOf(part))
    if (failed) add(own, findByService(applicationsOf(own), failed)?.services ?? [failed])
    for (const check of [...(part.outage?.checks ?? []), ...listCovered(part)])
      add(own, findByCheck(applicationsOf(own), check)?.services)
    for (const { errorIn } of part.outage?.diagnoses ?? [])
      if (errorIn) add(errorIn.machine, [errorIn.service])
  }
  return all
}

/** `successor` is the id of the problem with which the incident goes on. Undefined: nothing is in the way of its end. */
export const judgeRecoveredData = (
  { problem, phase, phaseSince, since }: Tracked,
  watch: SiteWatch,
  monotonic: number,
): { successor?: string } | undefined => {
  const proof = watch.diagnosis?.changes?.surveyor?.data
  if (!proof) return undefined
  const covered = listCovered(problem)
  const isStarting = watch
    .checks?.()
    ?.some(({ check, status }) => covered.includes(check.name) && status === 'down')
  let isPending = false
  for (const [key, services] of listServices(problem, watch)) {
    const machine = findMachine(watch.snapshot(), key)
    if (!machine || !proof.knowsData(key, services)) continue
    if (isStarting || !watch.inside?.(key)) {
      isPending ||= phase !== 'clearing' || monotonic - phaseSince < BOOTS_MS
      continue
    }
    if (
      phase !== 'clearing' ||
      isUnderWork(key, watch) ||
      !proof.hasCompared({ machine, services, since, backSince: phaseSince })
    ) {
      isPending = true
      continue
    }
    const lacking = proof.listLacking(key).find(({ name }) => services.includes(name))
    if (lacking) return { successor: `${nameKind(key)} ${key} ${lacking.name}` }
  }
  return isPending ? {} : undefined
}

const OF_MACHINES: readonly Problem['kind'][] = ['guest.crashed', 'node.lost', 'node.restarted']

/** Such an incident ends when its machine is back, and that may be long before each service has started. */
export const suspectInterrupted = (watch: SiteWatch): void => {
  const proof = watch.diagnosis?.changes?.surveyor?.data
  const sinces = new Map<string, number>()
  for (const { problem, since } of watch.tracked.values()) {
    if (!OF_MACHINES.includes(problem.kind)) continue
    const { key } = splitKey(problem.object)
    const guests = watch.snapshot().guests.filter(({ node }) => keyOf('node', node) === key)
    for (const one of [key, ...guests.map(machineKey)])
      sinces.set(one, Math.min(sinces.get(one) ?? since, problem.since ?? since))
  }
  for (const [key, since] of sinces) proof?.suspect(key, since)
}
