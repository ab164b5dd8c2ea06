import type { OnStop } from '../base/cleanup.ts'
import { tokenFor } from '../config/cluster.ts'
import { connectQuestions } from '../tools/claude/question-approvals.ts'
import { createToolExecutor } from '../tools/execute.ts'
import { withdrawFulfilled } from '../tools/fulfilled-approvals.ts'
import type { ToolExecutor, ToolExecutorOptions } from '../tools/types.ts'
import { createWaker } from '../wake-on-lan/wake.ts'
import type { Needs } from './services.ts'

type ForAccess = Needs<'config' | 'machines' | 'place' | 'proxmox' | 'macs' | 'ssh' | 'hasSshKey'>
type ForTools = ForAccess &
  Needs<'db' | 'clock' | 'log' | 'bus' | 'schedule' | 'auditLog' | 'events' | 'rights'> &
  Needs<'cluster' | 'incidents' | 'stop' | 'safety' | 'memory' | 'alerts' | 'claude'> &
  Needs<'projects' | 'contextFiles' | 'environments' | 'environmentFiles'>

/** The executor, and the approvals that other services request or end. */
export const openTools = (
  needs: ForTools,
  tell: ToolExecutorOptions['tell'],
  onStop: OnStop,
): ToolExecutor => {
  const { db, clock, log, bus, schedule, auditLog, events, rights, proxmox } = needs
  const { cluster, incidents, stop, safety, memory, alerts, claude } = needs
  const { projects, contextFiles, environments, environmentFiles } = needs
  const tools = createToolExecutor({
    ...{ db, clock, log, bus, auditLog, events, rights, proxmox, cluster, incidents, stop, safety },
    ...{ memory, claude, projects, contextFiles, environments, environmentFiles, tell },
    ...machineAccess(needs),
    mail: alerts.mail,
  })
  const { approvals } = safety
  onStop(connectQuestions({ claude, tools, approvals, bus, log }))
  onStop(withdrawFulfilled({ approvals, bus }))
  schedule.at('actions: delete old ones', '47 3 * * *', () => tools.sweep())
  return tools
}

/** How tools reach the machines: by SSH, with the tokens of each role, by wake-on-LAN. */
export const machineAccess = (needs: ForAccess) => {
  const { config, machines, place, proxmox, macs, ssh, hasSshKey } = needs
  return {
    ssh: hasSshKey ? ssh : undefined,
    ownToken: () => tokenFor(place, 'operate')?.id,
    hasRole: (role: Parameters<typeof tokenFor>[1]) => tokenFor(place, role) !== undefined,
    containerHosts: machines.containerHosts,
    wake: createWaker({
      macs,
      askNode: (node) => proxmox.nodes.wake(node),
      wol: machines.wol,
      nodes: place.nodes,
      settings: config.wake,
    }),
  }
}
