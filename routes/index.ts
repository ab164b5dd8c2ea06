/** All routes of the site and the middleware before them. */

import { Hono } from 'hono'
import { paths } from '../lib/base/urls.ts'
import * as factors from './account/factors/change-settings.ts'
import * as passkeys from './account/factors/passkeys.ts'
import * as atProvider from './account/factors/provider-login.ts'
import * as secondStep from './account/factors/second-step.ts'
import * as loginSettings from './account/factors/settings.ts'
import { createAccount, showWelcome } from './account/first-account.ts'
import { acceptInvitation, showInvitation } from './account/invitation.ts'
import { keys } from './account/keys.ts'
import { logIn, logOut, showLogin } from './account/login.ts'
import { removeSecret, setSecret, showSecrets } from './account/secrets.ts'
import { chooseLook } from './account/set-appearance.ts'
import * as settings from './account/settings.ts'
import * as users from './account/users.ts'
import * as alerts from './alerts/settings.ts'
import { showHealth, showReady } from './api/health.ts'
import { metricsOf, showMetrics } from './api/metrics.ts'
import { showSchedule } from './api/schedule.ts'
import { showEvents, showState } from './api/state.ts'
import * as https from './certificates/https-settings.ts'
import { authorityFiles, checkTrust, showTrust } from './certificates/trust.ts'
import * as chat from './chat/chat.ts'
import { showCosts } from './chat/costs.ts'
import { mcp } from './chat/mcp.ts'
import * as memory from './chat/memory.ts'
import * as models from './chat/models.ts'
import { completeChat, showModel, showModels } from './chat/openai.ts'
import * as claudeChanges from './claude/changes.ts'
import * as claude from './claude/claude.ts'
import * as claudeLogin from './claude/login.ts'
import { claudeRelay } from './claude/relay.ts'
import * as claudeRun from './claude/run.ts'
import * as actions from './cluster/actions.ts'
import { showEventLog } from './cluster/events.ts'
import { compareGuests, showGuest } from './cluster/guest.ts'
import { showGuests, showNodes, showStorages } from './cluster/guests.ts'
import { actOnGuests, reviewGuests } from './cluster/guests-bulk.ts'
import { showHome } from './cluster/hud.ts'
import { showNode } from './cluster/node.ts'
import { panelRoutes } from './cluster/panels.ts'
import * as power from './cluster/power.ts'
import * as storage from './cluster/storage.ts'
import { showTask, showTasks } from './cluster/tasks.ts'
import { showWall, showWallPanel } from './cluster/wall.ts'
import { compress } from './compress.ts'
import * as consoles from './consoles/consoles.ts'
import type { App, AppContext, Env } from './context.ts'
import * as environments from './environments/environments.ts'
import * as environmentFiles from './environments/files.ts'
import { openService } from './environments/services.ts'
import { showLegend } from './help/legend.ts'
import { createMore } from './help/more.ts'
import { createSearch } from './help/search.ts'
import { createFailures } from './http/errors.ts'
import { guard } from './http/guard.ts'
import { sendJson } from './http/respond.ts'
import { bindRoutes, type Route, route } from './http/route.ts'
import { staticFile } from './http/serve-static.ts'
import * as incidents from './incidents/incidents.ts'
import * as investigations from './incidents/investigations.ts'
import * as objects from './incidents/objects.ts'
import * as jobs from './jobs/jobs.ts'
import * as live from './live/routes.ts'
import * as contextFiles from './projects/context-files.ts'
import * as projects from './projects/projects.ts'
import * as report from './report/report.ts'
import { send as sendSummary } from './report/session.ts'
import * as drills from './runbooks/drills.ts'
import * as runbooks from './runbooks/runbooks.ts'
import * as approvals from './safety/approvals.ts'
import * as audit from './safety/audit.ts'
import * as automation from './safety/automation-settings.ts'
import * as protection from './safety/protection.ts'
import { pressStop, releaseStop, showStop } from './safety/stop.ts'
import { showStopLink, useStopLink } from './safety/stop-link.ts'
import { taintReaders } from './safety/taint-token.ts'
import { showLab, switchScenario } from './setup/lab.ts'
import { onlySetup, showSetup, showStage, takeStep } from './setup/setup.ts'
import * as sshSettings from './setup/ssh-settings.ts'
import { socket } from './terminals/socket.ts'
import * as terminals from './terminals/terminals.ts'
import * as voice from './voice/voice.ts'

const showDescription = route(
  {
    method: 'get',
    path: paths.openapi(),
    scope: 'view',
    taints: false,
    summary: 'This description, as OpenAPI 3.1.',
  },
  async ({ c }, app) => {
    const { describeSite } = await import('./api/openapi.ts')
    return sendJson(c, describeSite(app.version, site))
  },
)

/** Every route of the site. The first that matches a request answers it. */
export const site: readonly Route[] = [
  // Login, accounts and keys
  showLogin,
  logIn,
  secondStep.showSecondStep,
  secondStep.takeCode,
  secondStep.passkeyOptions,
  secondStep.takePasskey,
  atProvider.beginAtProvider,
  atProvider.finishAtProvider,
  logOut,
  showWelcome,
  createAccount,
  showInvitation,
  acceptInvitation,
  chooseLook,
  ...settings.tabs,
  settings.endOtherSessions,
  settings.endSession,
  settings.changePassword,
  settings.changeAppearance,
  ...keys,
  users.show,
  users.changeRole,
  users.remove,
  users.confirm,
  users.refuse,
  users.invite,
  users.withdraw,
  sshSettings.show,
  sshSettings.test,
  sshSettings.connect,
  models.show,
  models.test,
  models.connect,
  models.disconnect,
  showSecrets,
  setSecret,
  removeSecret,
  https.showHttps,
  https.switchHttps,
  https.replaceAuthority,
  https.renewCertificate,
  showTrust,
  checkTrust,
  ...authorityFiles,
  loginSettings.show,
  factors.enterPassword,
  factors.changeApp,
  factors.showApp,
  factors.confirmApp,
  factors.askForPasskey,
  factors.makeCodes,
  passkeys.optionsForNew,
  passkeys.add,
  passkeys.remove,
  passkeys.changeProvider,

  // The cluster
  showHome,
  ...panelRoutes,
  showGuests,
  showGuest,
  compareGuests,
  showNodes,
  showNode,
  showStorages,
  storage.showShared,
  storage.showOfNode,
  showTasks,
  showTask,
  showEventLog,
  live.panelStream,
  showWall,
  showWallPanel,

  // Search and help
  createSearch(() => site),
  createMore(() => site),
  showLegend,

  // Actions
  reviewGuests,
  actOnGuests,
  ...actions.onGuest,
  ...actions.onNode,
  power.show,
  power.statusText,
  power.statusJson,
  power.wakeAll,
  power.wakeOne,
  actions.listTools,
  actions.execute,
  actions.plan,
  actions.show,

  // Incidents
  incidents.list,
  incidents.show,
  incidents.acceptNoticed,
  incidents.acceptOff,
  objects.quiet,
  objects.limits,
  objects.maintenance,
  incidents.dismiss,
  incidents.note,
  incidents.keepNote,
  objects.deleteNote,
  incidents.hold,
  incidents.repair,
  investigations.start,
  investigations.runPlan,
  investigations.converse,
  drills.show,
  runbooks.list,
  runbooks.show,

  // Claude Code
  claude.list,
  claude.dispatch,
  claudeLogin.show,
  claudeLogin.change,
  ...claudeRelay,
  claudeRun.show,
  claudeRun.takeOver,
  claude.answer,
  claude.resume,
  claude.stop,
  claude.remove,
  claudeChanges.show,
  claudeChanges.patch,
  claudeChanges.commit,
  claudeChanges.discard,

  // The daily report and other periodic work
  report.show,
  sendSummary,
  showSchedule,

  // Projects
  projects.list,
  projects.registry,
  projects.scan,
  contextFiles.update,
  projects.show,
  projects.openInEnvironment,

  // Jobs
  jobs.list,
  jobs.show,
  jobs.cancel,
  jobs.retry,
  jobs.skip,
  live.jobStream,

  // Environments
  environmentFiles.list,
  environmentFiles.add,
  environmentFiles.show,
  environmentFiles.save,
  environmentFiles.check,
  environmentFiles.rename,
  environmentFiles.remove,
  environments.show,
  openService,
  ...environments.actions,

  // Alerts
  alerts.show,
  alerts.add,
  alerts.quiet,
  alerts.chooseTopics,
  alerts.save,
  alerts.test,
  alerts.remove,

  // Approvals
  approvals.list,
  approvals.listText,
  approvals.listJson,
  approvals.show,
  approvals.reopen,
  approvals.open,
  approvals.confirm,
  approvals.deny,

  // STOP and what machines may do
  pressStop,
  releaseStop,
  showStopLink,
  useStopLink,
  showStop,
  automation.show,
  automation.setLevel,
  automation.setReading,
  automation.setNight,
  automation.setLimits,
  automation.addOverride,
  automation.removeOverride,
  automation.addException,
  automation.removeException,
  automation.mend,
  protection.show,
  protection.mark,
  protection.unmark,
  protection.again,

  // The audit log
  audit.showPage,
  audit.showText,
  audit.showJson,
  audit.exportCsv,
  audit.exportLines,
  audit.check,

  // Chat
  chat.list,
  chat.ask,
  chat.goToLast,
  chat.show,
  chat.askInConversation,
  chat.download,
  chat.rename,
  chat.remove,
  chat.stop,
  live.conversationStream,
  showCosts,

  // Voice
  voice.speak,
  voice.transcribe,
  voice.speakHeadline,

  // Memory
  memory.list,
  memory.add,
  memory.markdown,
  memory.asText,
  memory.asJson,
  memory.show,
  memory.edit,
  memory.pin,
  memory.verify,
  memory.forget,
  memory.restore,

  // Terminals
  terminals.list,
  terminals.open,
  terminals.installTmux,
  terminals.show,
  live.terminalScreen,
  live.terminalStream,
  terminals.makeTicket,
  terminals.rename,
  terminals.end,
  socket,

  // Consoles
  consoles.show,
  consoles.makeTicket,
  consoles.socket,

  // Set-up and the simulated cluster
  showSetup,
  showStage,
  takeStep,
  showLab,
  switchScenario,

  // Data and clients: JSON, OpenAI, MCP
  showState,
  showEvents,
  showDescription,
  showModels,
  showModel,
  completeChat,
  mcp,

  // Monitoring and files
  showHealth,
  showReady,
  showMetrics,
  staticFile,
]

export const createSite = (app: AppContext): App => {
  const router: App = new Hono<Env>()
  const failures = createFailures(app)
  router.use(metricsOf(app).count)
  router.use(compress())
  router.use(guard(app))
  router.use(taintReaders(app))
  if (app.config.mode === 'setup') router.use(onlySetup())
  // These requests may end a session or revoke a key.
  if (app.live)
    for (const path of [paths.logout(), '/settings/*']) router.use(path, app.live.recheck)
  bindRoutes(router, app, site)
  router.notFound(failures.missing)
  router.onError(failures.caught)
  return router
}
