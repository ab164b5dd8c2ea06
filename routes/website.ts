import { createVoice } from '../lib/assistant/voice/voice.ts'
import type { OnStop } from '../lib/base/cleanup.ts'
import { createAppLogs } from '../lib/cluster/applications/logs/logs.ts'
import { createWizardLock } from '../lib/startup/setup/wizard/session-lock.ts'
import type { Services } from '../lib/startup/wiring/services.ts'
import { createConsoles } from '../lib/workspaces/terminals/consoles/consoles.ts'
import { createMcpEndpoint } from './chat/mcp.ts'
import type { AppContext, LabControl } from './context.ts'
import { createRefusalLog } from './http/refusals.ts'
import { createSite } from './index.ts'
import { createLive } from './live/live.ts'
import { createBots } from './telegram/bots.ts'

export type WebsiteExtras = {
  restart?: AppContext['restart']
  lab?: LabControl | undefined
}

/** The website with its streams and MCP, without a port; tests call its `request`. */
export const createWebsite = (
  services: Services,
  around: WebsiteExtras & Pick<AppContext, 'address'>,
  onStop: OnStop,
) => {
  const { config, clock, db, bus } = services
  const refusals = createRefusalLog(services)
  onStop(() => refusals.close())
  const setup = createWizardLock({
    root: config.root,
    file: config.file ?? '',
    env: process.env,
    port: config.server.port,
    clock,
    db,
  })
  onStop(() => setup.close())
  const { address, restart, lab } = around
  const base = { ...services, refusals, setup, address, restart, lab }
  const live = createLive(base)
  // Sent at once, so that a page shows the new state before the request that caused it is answered.
  for (const kind of ['action.finished', 'approval.requested', 'approval.ended'] as const)
    bus.on(kind, () => live.flush())
  const mcp = createMcpEndpoint(base)
  const consoles = createConsoles(services)
  const appLogs = createAppLogs(services)
  // Clients get a last word: a call that still runs is answered "running", streams end with an event.
  for (const part of [live, mcp, consoles, appLogs, services.terminals, services.tools])
    onStop(() => part.close())
  const voice = config.voice.enabled ? createVoice(services) : undefined
  onStop(() => voice?.close())
  const backupFiles: AppContext['backupFiles'] = (site) => services.sites.of(site).proxmox.files
  const bots = createBots(() => context)
  onStop(() => bots.close())
  // One object, so that routes, streams and MCP see the same services.
  const context: AppContext = Object.assign(base, {
    live,
    mcp,
    consoles,
    appLogs,
    voice,
    backupFiles,
    bots,
  })
  return { site: createSite(context), live, mcp, context }
}
