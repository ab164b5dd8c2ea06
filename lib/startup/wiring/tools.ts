import { readFileConsent } from '../../assistant/llm/file-consent.ts'
import type { OnStop } from '../../base/cleanup.ts'
import { seconds } from '../../base/clock.ts'
import { tokenFor } from '../../base/config/cluster.ts'
import { sshOfSite } from '../../cluster/sites/site-ssh.ts'
import type { Site } from '../../cluster/sites/types.ts'
import { createWaker } from '../../cluster/wake-on-lan/wake.ts'
import { connectQuestions } from '../../tools/agents/question-approvals.ts'
import { createToolExecutor } from '../../tools/execute.ts'
import { withdrawFulfilled } from '../../tools/fulfilled-approvals.ts'
import type { ToolExecutor, ToolExecutorOptions, ToolSite } from '../../tools/types.ts'
import type { Needs } from './services.ts'

type ForAccess = Needs<'config' | 'machines' | 'ssh' | 'hasSshKey'>
type ForTools = ForAccess &
  Needs<'db' | 'clock' | 'log' | 'bus' | 'schedule' | 'auditLog' | 'events' | 'rights' | 'llm'> &
  Needs<
    'sites' | 'incidents' | 'stop' | 'safety' | 'memory' | 'alerts' | 'claude' | 'backupServers'
  > &
  Needs<
    | 'applications'
    | 'checks'
    | 'projects'
    | 'contextFiles'
    | 'environments'
    | 'environmentFiles'
    | 'clusterJobs'
  >

/** The executor, and the approvals that other services request or end. */
export const openTools = (
  needs: ForTools,
  { tell, pages }: Pick<ToolExecutorOptions, 'tell' | 'pages'>,
  onStop: OnStop,
): ToolExecutor => {
  const { db, clock, log, bus, schedule, auditLog, events, rights } = needs
  const { sites, incidents, stop, safety, memory, alerts, claude } = needs
  const { projects, contextFiles, environments, environmentFiles } = needs
  const tools = createToolExecutor({
    ...{ db, clock, log, bus, auditLog, events, rights, incidents, stop, safety },
    ...{ memory, claude, projects, contextFiles, environments, environmentFiles, tell },
    home: accessTo(sites.home, needs),
    sites: sites.all.map((site) => accessTo(site, needs)),
    pages,
    lacksFileConsent: () => readFileConsent(needs)?.isGiven === false,
    mail: alerts.mail,
    applications: needs.applications,
    checks: needs.checks,
    backupServers: needs.backupServers,
    clusterJobs: needs.clusterJobs,
  })
  const { approvals } = safety
  onStop(connectQuestions({ claude, tools, approvals, bus, log }))
  onStop(withdrawFulfilled({ approvals, bus }))
  schedule.at('actions: delete old ones', '47 3 * * *', () => tools.sweep())
  return tools
}

/** How tools reach a site: by SSH, with the tokens of each role, by wake-on-LAN. */
const accessTo = (site: Site, { config, machines, ssh, hasSshKey }: ForAccess): ToolSite => {
  const { id, place, proxmox, cluster, macs, containerHosts } = site
  const shell = hasSshKey ? sshOfSite(ssh, id) : undefined
  return {
    ...{ id, proxmox, cluster, containerHosts },
    changes: site.changes,
    ssh: shell,
    ownToken: () => tokenFor(place, 'operate')?.id,
    hasRole: (role) => tokenFor(place, role) !== undefined,
    wake: createWaker({
      macs,
      askNode: (node) => proxmox.nodes.wake(node),
      async runOn(node, command) {
        const result = await shell?.exec(shell.host(node).name, command, { timeoutMs: seconds(10) })
        return result?.code === 0
      },
      wol: machines.wol,
      nodes: place.nodes,
      settings: config.wake,
    }),
  }
}
