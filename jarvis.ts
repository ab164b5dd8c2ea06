/**
 * The composition root: openStorage → connectCluster → createServices → serve. Each step returns what the
 * next one takes and registers how to undo itself. lib/startup/wiring/ has the details of single services.
 */

import { join } from 'node:path'
import { listenControl } from './cli/control.ts'
import { createCleanup, type OnStop } from './lib/base/cleanup.ts'
import { type Clock, sleep, systemClock } from './lib/base/clock.ts'
import { versionWithCommit } from './lib/base/config/build.ts'
import type { Config } from './lib/base/config/config.ts'
import { lockFolder } from './lib/base/db/lock.ts'
import { AppError, messageOf } from './lib/base/errors.ts'
import type { EventRow } from './lib/base/events/events.ts'
import { lazy } from './lib/base/lazy.ts'
import type { Log } from './lib/base/log.ts'
import type { AlertsOptions } from './lib/incidents/alerts/alerts.ts'
import { createRecords } from './lib/jobs/backups/records.ts'
import { createProbationStore } from './lib/jobs/updates/probation/store.ts'
import { createAdmin } from './lib/startup/setup/admin.ts'
import { checkPublicUrl } from './lib/startup/setup/doctor/public-url.ts'
import { openAccess, type PasswordCost } from './lib/startup/wiring/access.ts'
import { openAlerts } from './lib/startup/wiring/alerts.ts'
import { openApplications } from './lib/startup/wiring/applications.ts'
import { openBackupServers } from './lib/startup/wiring/backup-servers.ts'
import { openChat } from './lib/startup/wiring/chat.ts'
import { openChecks } from './lib/startup/wiring/checks.ts'
import { createClaudeFor } from './lib/startup/wiring/claude.ts'
import { openClusterJobs, scheduleClusterJobs } from './lib/startup/wiring/cluster-jobs.ts'
import { openContextFiles, publishAfterScans } from './lib/startup/wiring/context-files.ts'
import { storeDemoPast } from './lib/startup/wiring/demo.ts'
import { openEnvironments, scheduleEnvironments } from './lib/startup/wiring/environments.ts'
import { watchFailedJobs } from './lib/startup/wiring/failed-jobs.ts'
import { watchForIncidents } from './lib/startup/wiring/incidents.ts'
import { openJobs, recoverJobs } from './lib/startup/wiring/jobs.ts'
import { configuredMachines, openSsh, type WiredMachines } from './lib/startup/wiring/machines.ts'
import { openModels, scheduleModelQuestion } from './lib/startup/wiring/models.ts'
import { openPresence } from './lib/startup/wiring/presence.ts'
import { openProjects, scheduleProjects } from './lib/startup/wiring/projects.ts'
import { endWorkWithRights } from './lib/startup/wiring/rights.ts'
import { openRepairs } from './lib/startup/wiring/runbooks.ts'
import { openSafety } from './lib/startup/wiring/safety.ts'
import { scheduleSelfCare } from './lib/startup/wiring/self-care.ts'
import type { Services } from './lib/startup/wiring/services.ts'
import { openSites } from './lib/startup/wiring/sites.ts'
import { openDatabase, openLogs } from './lib/startup/wiring/storage.ts'
import { openTerminals } from './lib/startup/wiring/terminals.ts'
import { openTools } from './lib/startup/wiring/tools.ts'
import { openVersionWatch, scheduleVersionQuestion } from './lib/startup/wiring/versions.ts'
import type { Pages } from './lib/tools/pages/pages.ts'
import { createEnvironmentFiles } from './lib/workspaces/environments/files/environment-files.ts'
import { addShipped } from './lib/workspaces/environments/files/folder.ts'
import { createMailHtml } from './routes/alerts/mail.ts'
import { createRules } from './routes/chat/rule-answers.ts'
import type { HttpEnv } from './routes/context.ts'
import { createGateway } from './routes/environments/gateway/gateway.ts'
import { listen } from './routes/http/listen.ts'
import { networkHost, networkUrl } from './routes/http/public-url.ts'
import { createLocal, isLocal } from './routes/local/control-api.ts'
import { reportScans } from './routes/report/projects.ts'
import { scheduleReports } from './routes/report/schedule.ts'
import { createWebsite, type WebsiteExtras } from './routes/website.ts'
import { wordsOf } from './views/panels/event-sentences.ts'

export type StartOptions = {
  config: Config
  log: Log
  version: string
  clock?: Clock
  passwordCost?: PasswordCost
  /** Reads the configuration again after the set-up wizard has written it. */
  reload?: () => Config
  /** Called when the server cannot continue and has to be stopped from outside. */
  onFatal?: (error: unknown) => void
}

export type Jarvis = {
  /** The address to open, as people type it. */
  url: string
  /** The address for other devices; undefined if there is none. */
  networkUrl: string | undefined
  /** The SHA-256 fingerprint of its own certificate, of which browsers warn. */
  fingerprint: string | undefined
  fetch: (request: Request, env?: HttpEnv['Bindings']) => Response | Promise<Response>
  /** The one-time code of a server without an account. */
  welcomeCode: string | undefined
  /** A read-only token; only demo mode gives one away. */
  viewToken: string | undefined
  /** Ends streams, writes buffered rows, closes the database. Safe to call twice. */
  stop(): Promise<void>
}

/** Starts the server. If a step fails, the steps before it are undone before the error is thrown. */
export const startJarvis = async (options: StartOptions): Promise<Jarvis> => {
  const { log, reload, clock = systemClock } = options
  const cleanup = createCleanup(log)
  let stopping = false
  let restarting: Promise<void> | undefined

  const start = async (config: Config) => {
    try {
      return await startOnce({ ...options, clock, config }, cleanup.add, reload && restartSoon)
    } catch (error) {
      await cleanup.run()
      throw error
    }
  }
  /** Restarts in this process and on the same port: a container that exits would start in set-up mode again. */
  const restart = async (before: Config, meanwhile?: () => Promise<unknown>) => {
    await cleanup.run()
    const config = meanwhile ? await changeData(before, meanwhile) : before
    if (stopping) return
    running = await start({ ...config, server: { ...config.server, port: running.port } })
    log.info('serve: restarted', { mode: config.mode, url: running.url })
  }
  /** After a failure, Jarvis starts again with the configuration that it had. */
  const changeData = async (before: Config, work: () => Promise<unknown>): Promise<Config> => {
    const lock = await lockFolder(before.data, 'restore')
    try {
      await work()
      return reload!()
    } catch (error) {
      log.error('serve: the restore failed', { reason: messageOf(error) })
      return before
    } finally {
      lock.release()
    }
  }
  /** Waits 300 ms, so that the response is sent. Throws, and runs on, if the file has mistakes. */
  const restartSoon = (meanwhile?: () => Promise<unknown>) => {
    if (meanwhile && (restarting || stopping)) throw new AppError('busy', 'Jarvis is restarting.')
    if (restarting || stopping) return
    const config = reload!()
    restarting = sleep(clock, 300)
      .then(() => restart(config, meanwhile))
      .catch((error) => options.onFatal?.(error))
      .finally(() => {
        restarting = undefined
      })
  }

  let running = await start(options.config)
  return {
    url: running.url,
    networkUrl: running.networkUrl,
    fingerprint: running.fingerprint,
    fetch: (request, env) => running.fetch(request, env),
    welcomeCode: running.welcomeCode,
    viewToken: running.viewToken,
    async stop() {
      stopping = true
      await restarting
      await cleanup.run()
    },
  }
}

type Options = Omit<StartOptions, 'reload' | 'onFatal'> & { clock: Clock }

const startOnce = async (options: Options, onStop: OnStop, restart: WebsiteExtras['restart']) => {
  const storage = await openStorage(options, onStop)
  const { config, clock, log } = options
  // Before an owner makes the folder for a first file, which would then stay without them.
  addShipped(join(config.data, 'environments'))
  const lab = config.mode === 'lab' ? await import('./lab/bring-up.ts') : undefined
  const simulated = await lab?.bringUpLab({
    data: config.data,
    clock,
    log,
    isDemo: true,
    hasFiles: true,
    hasApplications: true,
  })
  if (simulated) onStop(simulated.stop)
  if (simulated) storeDemoPast(storage, simulated.past())
  const machines = simulated ?? configuredMachines(config, clock)
  const cluster = connectCluster(storage, machines, onStop)
  const services = createServices(cluster, onStop)
  const server = await serve(services, { restart, lab: simulated?.control }, onStop)
  return {
    ...server,
    welcomeCode: storage.auth.welcome.code(),
    viewToken: lab?.giveAway(storage.auth),
  }
}

/** Locks the data folder, opens the database and everything that only needs the database. */
export const openStorage = async (options: Options, onStop: OnStop) => {
  const { config, clock, log, version, passwordCost } = options
  const base = { config, clock, log, version, ...(await openDatabase(options, onStop)) }
  const recorded = {
    ...base,
    records: createRecords(base.db),
    probations: createProbationStore(base.db),
  }
  const logged = { ...recorded, ...openLogs(recorded) }
  const environmentFiles = createEnvironmentFiles({ data: config.data })
  return { ...logged, ...openAccess(logged, passwordCost, onStop), environmentFiles }
}
export type Storage = Awaited<ReturnType<typeof openStorage>>

/** Connects to Proxmox and SSH; polling starts with `cluster.start()`. */
export const connectCluster = (storage: Storage, machines: WiredMachines, onStop: OnStop) => {
  const reached = { ...storage, machines, ...openSsh(storage, machines, onStop) }
  const polled = { ...reached, ...openSites(reached, onStop) }
  const checked = {
    ...polled,
    backupServers: openBackupServers(polled, onStop),
    checks: openChecks(polled, onStop),
    presence: openPresence(polled, onStop),
  }
  const read = { ...checked, applications: openApplications(checked, onStop) }
  return { ...read, incidents: watchForIncidents(read, onStop) }
}
export type Connected = ReturnType<typeof connectCluster>

/** STOP, safety, models, alerts, jobs, environments, tools, runbooks, terminals and chat. */
export const createServices = (connected: Connected, onStop: OnStop): Services => {
  const guarded = { ...connected, ...openSafety(connected, onStop) }
  const models = openModels(guarded, onStop)
  const repairStatus: AlertsOptions['repairStatus'] = (incident) =>
    repairs.runbooks.statusOf(incident)
  const opinionOf: AlertsOptions['opinionOf'] = (incident) =>
    repairs.investigations.of(incident)?.diagnosis
  const alerts = openAlerts(
    connected,
    { repairStatus, opinionOf, mailHtml: (...mail) => createMailHtml(all)(...mail) },
    onStop,
  )
  const core = { ...guarded, ...models, alerts, jobs: openJobs(guarded, onStop) }
  const projects = openProjects(core)
  const contextFiles = openContextFiles(core, projects)
  const claude = createClaudeFor(core)
  onStop(() => claude.close())
  const clusterJobs = openClusterJobs(core, onStop)
  const environments = openEnvironments({ ...core, clusterJobs }, onStop)
  const features = {
    ...core,
    projects,
    contextFiles,
    claude,
    environments,
    clusterJobs,
  }
  const pages = lazy(
    async (): Promise<Pages> => (await import('./routes/tool-pages/pages.ts')).createPages(all),
  )
  const tell = ({ kind, payload }: EventRow): string => wordsOf(kind, payload)
  const tools = openTools(features, { tell, pages }, onStop)
  const acting = { ...features, tools, terminals: openTerminals(core) }
  reportScans(acting)
  publishAfterScans(acting)
  const repairs = openRepairs(acting, onStop)
  const services = { ...acting, ...repairs, versionWatch: openVersionWatch(acting, onStop) }
  watchFailedJobs(services, onStop)
  const { chat, sessions } = openChat(services, createRules(services), onStop)
  // Conversations first: the end of an approval would continue the one that waits for it.
  onStop(endWorkWithRights(connected, [chat, core.jobs, tools]))
  const all: Services = { ...services, chat, sessions }
  return all
}
export type { Services }

/** Listens on the port and on the control socket, then starts polling and the periodic tasks. */
export const serve = async (services: Services, around: WebsiteExtras, onStop: OnStop) => {
  const { config, clock, log, bus, certificates, cluster, tools, chat } = services
  let server: Awaited<ReturnType<typeof listen>> | undefined
  // Registered first, so that the port is closed after the streams.
  onStop(() => server?.close())
  const address = () => certificates.publicUrl(server?.url ?? '')
  const { site, context } = createWebsite(services, { ...around, address }, onStop)
  for (const { text, mend } of checkPublicUrl(config.server)) log.warn(`serve: ${text} ${mend}.`)
  await certificates.start()
  const cards = services.machines.networkCards()
  server = await listen(config, site.fetch, {
    hosts: createGateway({ ...services, address }),
    address: networkHost(config, cards),
  })
  server.secureWith(certificates.current())
  certificates.onChange(server.secureWith)
  const startedAt = clock.now()
  const local = lazy(() =>
    createLocal({ ...services, address, admin: createAdmin(services), startedAt }),
  )
  const control = await listenControl({
    data: config.data,
    fetch: (request, env) => (isLocal(request) ? local() : site).fetch(request, env),
  })
  onStop(() => control.close())
  const remote = networkUrl(address(), server.port, config, cards)
  const forOthers = remote && certificates.publicUrl(remote)
  context.bots.start()
  services.alerts.start(forOthers ?? address(), { isGuess: !config.server.url })
  if (config.mode !== 'setup') cluster.start()
  services.checks.start()
  services.backupServers.start()
  tools.recover().catch((error) => log.error('tools: recovery broke', { reason: messageOf(error) }))
  chat.recover()
  services.claude.recover({ url: config.server.url ?? address(), port: server.port })
  recoverJobs(services)
  scheduleReports(services)
  scheduleSelfCare(services)
  scheduleEnvironments(services)
  scheduleModelQuestion(services)
  scheduleClusterJobs(services, onStop)
  scheduleVersionQuestion(services)
  scheduleProjects(services, onStop)
  services.schedule.start()
  onStop(() => services.schedule.stop())
  log.info('serve: started', { version: versionWithCommit(services.version, config.root) })
  bus.emit('server.started', { version: services.version, mode: config.mode })
  const fingerprint = certificates.isOwn()
    ? certificates.state().certificate?.fingerprint
    : undefined
  return {
    url: address(),
    networkUrl: forOthers,
    fingerprint,
    port: server.port,
    fetch: site.fetch,
  }
}
