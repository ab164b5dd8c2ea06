/** What pages offer against an incident: its runbook, and the commands for a person. */
import { createHash } from 'node:crypto'
import { stepIn } from '../../lib/assistant/runbooks/step-in-site.ts'
import { list } from '../../lib/base/format.ts'
import { siteOfKey } from '../../lib/base/sites.ts'
import { asItsSiteSees } from '../../lib/incidents/in-site.ts'
import { placeInProxmox, targetOf } from '../../lib/incidents/problems/manual.ts'
import { kindInfo } from '../../lib/incidents/problems/registry.ts'
import type { Incident } from '../../lib/incidents/store.ts'
import type { ManualCommand, ManualFix } from '../../views/incidents/manual-fix.ts'
import type { RepairOffers } from '../../views/incidents/remedy.ts'
import { findProxmoxAddress } from '../cluster/proxmox-address.ts'
import type { RouteServices } from '../context.ts'
import { callFor } from './command-calls.ts'

export const repairOffers =
  ({ incidents }: Pick<RouteServices, 'incidents'>): RepairOffers =>
  (incident, object) =>
    incidents.problemsOf(object).find((p) => p.incident === incident)?.step?.button

export const manualFix = (
  { incidents, runbooks, sites, safety }: RouteServices,
  { id, object }: Incident,
  withButtons: boolean,
): ManualFix | undefined => {
  const problem = incidents.problemsOf(object).find((p) => p.incident === id)
  const snapshot = (sites.find(siteOfKey(object)) ?? sites.all[0])?.cluster.snapshot()
  if (!problem || problem.button || !snapshot) return undefined
  const target = targetOf(asItsSiteSees(problem), snapshot)
  const { why, commands, on, tab } = kindInfo(problem.kind).manual(target)
  const address = findProxmoxAddress(snapshot)
  const place = tab && placeInProxmox(tab, target)
  const callOf = (command: string): ManualCommand['call'] => {
    const host = on ?? (list(target.problem.nodes ?? []) || target.node)
    const found = withButtons ? callFor(command, host, target, safety.shell) : undefined
    // What Jarvis cannot see now may have been fixed or replaced meanwhile.
    if (!found || (problem.isUncertain && !found.isReading)) return undefined
    const { tool, args } = stepIn(siteOfKey(object), found)
    const key = createHash('sha256')
      .update(JSON.stringify([tool, args]))
      .digest('base64url')
    return { tool, args, key, isReading: found.isReading }
  }
  return {
    why: runbooks.planFor(problem) ? undefined : why,
    on: on ?? (list(problem.nodes ?? []) || target.node),
    commands: commands.map(([does, command]) => ({
      does,
      command: command.trim(),
      call: callOf(command.trim()),
    })),
    proxmox: place && address ? { title: place.title, url: address + place.hash } : undefined,
  }
}
