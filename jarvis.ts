/**
 * The composition root: openStorage → connectCluster → createServices → serve. Each step returns what the
 * next one takes and registers how to undo itself. lib/wiring/ has the details of single services.
 */

import { hostname, networkInterfaces } from 'node:os'
import { join } from 'node:path'
import { listenControl } from './cli/control.ts'
import { createAlerts } from './lib/alerts/alerts.ts'
import { removeDevicesWithAccount } from './lib/alerts/devices-of-removed.ts'
import { createAuditLog } from './lib/audit/audit-log.ts'
import { createAuth } from './lib/auth/auth.ts'
import { createCleanup, type OnStop } from './lib/base/cleanup.ts'
import { type Clock, sleep, systemClock } from './lib/base/clock.ts'
import { AppError, messageOf } from './lib/base/errors.ts'
import { createBus } from './lib/base/event-bus.ts'
import { lazy } from './lib/base/lazy.ts'
import type { Log } from './lib/base/log.ts'
import { createCertificates } from './lib/certificates/certificates.ts'
import { createChat } from './lib/chat/chat.ts'
import { createSessions } from './lib/chat/sessions.ts'
import { createCluster } from './lib/cluster/cluster.ts'
import { createGuestAddresses } from './lib/cluster/guest-addresses.ts'
import { createInventory } from './lib/cluster/guest-inventory.ts'
import { createGuestUpdates } from './lib/cluster/guest-updates.ts'
import { createSelf } from './lib/cluster/own-location.ts'
import type { Config } from './lib/config/config.ts'
import { openDb } from './lib/db/db.ts'
import { createWriteFailures } from './lib/db/disk-full.ts'
import { lockFolder } from './lib/db/lock.ts'
import { logMigration, migrate, readMigrations } from './lib/db/migrate.ts'
import { createWriteBuffer } from './lib/db/write-buffer.ts'
import { createEnvironmentFiles } from './lib/environments/files/environment-files.ts'
import { addShipped } from './lib/environments/files/folder.ts'
import { createEvents } from './lib/events/events.ts'
import type { Events } from './lib/events/types.ts'
import { modelFailures } from './lib/incidents/own-health.ts'
import { createJobs } from './lib/jobs/jobs.ts'
import type { RepairStatus } from './lib/runbooks/runbooks.ts'
import { createSchedule } from './lib/schedule/schedule.ts'
import { scheduleTasks } from './lib/schedule/tasks.ts'
import { withClientSecret } from './lib/secrets/client-secret.ts'
import { createSecrets } from './lib/secrets/secrets.ts'
import { createAdmin } from './lib/setup/admin.ts'
import { checkPublicUrl } from './lib/setup/doctor/public-url.ts'
import { createTerminals } from './lib/terminals/terminals.ts'
import { connectQuestions } from './lib/tools/claude/question-approvals.ts'
import { createToolExecutor } from './lib/tools/execute.ts'
import { withdrawFulfilled } from './lib/tools/fulfilled-approvals.ts'
import { createMacs } from './lib/wake-on-lan/mac-addresses.ts'
import { createClaudeFor } from './lib/wiring/claude.ts'
import { openContextFiles, publishAfterScans } from './lib/wiring/context-files.ts'
import { openEnvironments, scheduleEnvironments } from './lib/wiring/environments.ts'
import { watchForIncidents } from './lib/wiring/incidents.ts'
import { configuredMachines, type Machines, openClients } from './lib/wiring/machines.ts'
import { openModels } from './lib/wiring/models.ts'
import { openProjects, scheduleProjects } from './lib/wiring/projects.ts'
import { endWorkWithRights } from './lib/wiring/rights.ts'
import { openRepairs } from './lib/wiring/runbooks.ts'
import { openSafety } from './lib/wiring/safety.ts'
import { scheduleSelfCare } from './lib/wiring/self-care.ts'
import { machineAccess } from './lib/wiring/tools.ts'
import { createMailHtml } from './routes/alerts/mail.ts'
import { createRules } from './routes/chat/rule-answers.ts'
import type { Env } from './routes/context.ts'
import { createGateway } from './routes/environments/gateway/gateway.ts'
import { listen } from './routes/http/listen.ts'
import { networkUrl } from './routes/http/public-url.ts'
import { createLocal, isLocal } from './routes/local/control-api.ts'
import { reportScans } from './routes/report/projects.ts'
import { scheduleReports } from './routes/report/schedule.ts'
import { createWebsite, type Surroundings } from './routes/website.ts'
import { wordsOf } from './views/panels/event-sentences.ts'

export type StartOptions = {
  config: Config
  log: Log
  version: string
  clock?: Clock
  /** scrypt parameters; tests use cheaper ones. */
  passwordCost?: Parameters<typeof createAuth>[0]['cost']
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
  fetch: (request: Request, env?: Env['Bindings']) => Response | Promise<Response>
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

const startOnce = async (options: Options, onStop: OnStop, restart: Surroundings['restart']) => {
  const storage = await openStorage(options, onStop)
  const { config, clock, log } = options
  // Before an owner makes the folder for a first file, which would then stay without them.
  addShipped(join(config.data, 'environments'))
  const lab = config.mode === 'lab' ? await import('./lab/bring-up.ts') : undefined
  const simulated = await lab?.bringUpLab({ data: config.data, clock, log })
  if (simulated) onStop(simulated.stop)
  const machines = simulated ?? configuredMachines(config, clock)
  const cluster = connectCluster(storage, machines, onStop)
  const services = createServices(cluster, onStop)
  const server = await serve(services, { restart, lab: simulated?.control }, onStop)
  return {
    ...server,
    networkUrl: networkUrl(server.url, server.port, options.config, machines.networkCards()),
    welcomeCode: storage.auth.welcome.code(),
    viewToken: lab?.giveAway(storage.auth),
  }
}

/** Locks the data folder, opens the database and everything that only needs the database. */
export const openStorage = async (options: Options, onStop: OnStop) => {
  const { config, log, clock, passwordCost } = options
  const { data, keep, sessions } = config
  const lock = await lockFolder(data, 'serve')
  onStop(() => lock.release())
  const bus = createBus<Events>((kind, error) =>
    log.error('bus: a listener failed', { kind, reason: messageOf(error) }),
  )
  const disk = createWriteFailures({ log, bus })
  const db = await openDb(join(data, 'jarvis.db'), { onFull: disk.refused, onStored: disk.stored })
  onStop(() => db.close())
  const applied = migrate(db, readMigrations(join(config.root, 'migrations')))
  logMigration(log, db, applied)
  const buffer = createWriteBuffer(db, { clock, onFailure: disk.refused })
  onStop(() => buffer.close())
  const auditLog = createAuditLog({
    db,
    clock,
    log,
    keep,
    onBroken: ({ brokenAt = 0, why = 'changed' }) =>
      bus.emit('audit.broken', { row: brokenAt, why }),
  })
  const secrets = createSecrets({ ...config.secrets, data, clock, log, auditLog })
  onStop(() => secrets.close())
  const auth = createAuth({
    db,
    clock,
    bus,
    sessions,
    provider: withClientSecret(config.login, secrets),
    ...(passwordCost && { cost: passwordCost }),
  })
  onStop(() => auth.unconfirmed.count())
  const certificates = createCertificates({
    ...options,
    ...config,
    machine: hostname(),
    networkCards: networkInterfaces,
    secret: (name) => secrets.read(name, { usedBy: 'certificate' }),
  })
  onStop(() => certificates.close())
  return {
    ...options,
    secrets,
    certificates,
    bus,
    db,
    buffer,
    auditLog,
    /** Why nothing can be stored, as a sentence for people; undefined if all is well. */
    failure: disk.failure,
    schedule: createSchedule({ clock, log, db }),
    environmentFiles: createEnvironmentFiles({ data }),
    events: createEvents({ db, bus, clock, buffer, keep }),
    auth,
    rights: auth.rights,
  }
}
export type Storage = Awaited<ReturnType<typeof openStorage>>

/** Connects to Proxmox and SSH; polling starts with `cluster.start()`. */
export const connectCluster = (storage: Storage, machines: Machines, onStop: OnStop) => {
  const { config, clock, log, db, bus, buffer } = storage
  const clients = openClients(storage, machines, onStop)
  const { proxmox, ssh, hasSshKey } = clients
  const nodes = machines.cluster?.nodes ?? []
  const cluster = createCluster({
    proxmox,
    bus,
    clock,
    log,
    db,
    nodes,
    poll: config.poll,
    buffer,
    ...(hasSshKey ? { ssh, containerHosts: machines.containerHosts } : {}),
  })
  onStop(() => cluster.stop())
  const snapshot = () => cluster.snapshot()
  const known = { clock, log, bus, snapshot }
  const macs = createMacs({
    ...known,
    db,
    nodes,
    source: proxmox.nodes,
    neighbours: machines.neighbours,
    seen: () => snapshot().nodes,
  })
  onStop(() => macs.close())
  const inventory = createInventory({ ...known, source: proxmox.guests })
  onStop(() => inventory.close())
  const guestAddresses = createGuestAddresses({ ...known, inventory, source: proxmox.guests })
  onStop(() => guestAddresses.close())
  const guestUpdates = hasSshKey ? createGuestUpdates({ ...known, ssh }) : undefined
  const self = createSelf({
    interfaces: machines.networkCards,
    inventory,
    nodes: () => snapshot().nodes,
    told: machines.marks.self,
    bus,
  })
  const connected = { ...storage, ...clients, machines, cluster, macs, inventory, guestAddresses }
  return { ...connected, self, guestUpdates, incidents: watchForIncidents(connected, onStop) }
}

export type Connected = ReturnType<typeof connectCluster>

/** STOP, safety, models, alerts, jobs, environments, tools, runbooks, terminals and chat. */
export const createServices = (connected: Connected, onStop: OnStop) => {
  const { config, clock, log, db, bus, auditLog, cluster, secrets } = connected
  const { timeZone } = config
  const { stop, safety } = openSafety(connected, onStop)
  const { llm, memory } = openModels({ ...connected, stop }, onStop)
  connected.incidents.watchOwn(() => modelFailures(llm.lastingFailures()))
  const alerts = createAlerts({
    ...connected,
    timeZone,
    findIncident: connected.incidents.find,
    problems: connected.incidents.problems,
    activeIncidents: connected.incidents.active,
    repairStatus: (incident): RepairStatus | undefined => repairs.runbooks.statusOf(incident),
    notesAbout: connected.incidents.keptNotes.about,
    isOnHold: connected.incidents.isOnHold,
    secret: (name, usedBy) => secrets.read(name, { usedBy, isUrgent: true }),
    storeSecret: secrets.set,
    mailHtml: createMailHtml(connected),
  })
  onStop(() => alerts.close())
  onStop(removeDevicesWithAccount({ ...connected, alerts }))
  const jobs = createJobs({ db, clock, log, bus, auditLog, stop, rights: connected.rights })
  onStop(() => jobs.close())
  const projects = openProjects({ ...connected, jobs })
  const contextFiles = openContextFiles(connected, projects)
  const core = { ...connected, projects, contextFiles, stop, safety, llm, memory, alerts, jobs }
  const claude = createClaudeFor(core)
  onStop(() => claude.close())
  const environments = openEnvironments(core, onStop)
  const tools = createToolExecutor({
    ...core,
    ...machineAccess(connected),
    claude,
    environments,
    mail: alerts.mail,
    tell: ({ kind, payload }) => wordsOf(kind, payload),
  })
  onStop(connectQuestions({ claude, tools, approvals: safety.approvals, bus, log }))
  onStop(withdrawFulfilled({ approvals: safety.approvals, bus }))
  reportScans(core)
  publishAfterScans({ ...core, tools })
  const terminals = createTerminals({ ...connected, clusterState: () => cluster.snapshot() })
  const repairs = openRepairs({ ...core, tools }, onStop)
  const macOf = (node: string) => connected.macs.of(node)?.mac
  const services = { ...core, claude, environments, tools, terminals, ...repairs, macOf }
  const chat = createChat({
    ...services,
    executor: tools,
    timeZone,
    snapshot: () => cluster.snapshot(),
    problems: () => connected.incidents.problems(),
    rules: createRules(services),
  })
  onStop(() => chat.close())
  // Conversations first: the end of an approval would continue the one that waits for it.
  onStop(endWorkWithRights(connected, [chat, jobs, tools]))
  return { ...services, chat, sessions: createSessions({ db, clock }) }
}
export type Services = ReturnType<typeof createServices>

/** Listens on the port and on the control socket, then starts polling and the periodic tasks. */
export const serve = async (services: Services, around: Surroundings, onStop: OnStop) => {
  const { config, clock, log, bus, certificates, cluster, tools, chat } = services
  let server: Awaited<ReturnType<typeof listen>> | undefined
  // Registered first, so that the port is closed after the streams.
  onStop(() => server?.close())
  const address = () => certificates.publicUrl(server?.url ?? '')
  const { site } = createWebsite(services, { ...around, address }, onStop)
  for (const { text, mend } of checkPublicUrl(config.server)) log.warn(`serve: ${text} ${mend}.`)
  await certificates.start()
  server = await listen(config, site.fetch, { hosts: createGateway({ ...services, address }) })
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
  const guessed = networkUrl(address(), server.port, config, services.machines.networkCards())
  services.alerts.start(config.server.url ?? guessed ?? address(), { isGuess: !config.server.url })
  if (config.mode !== 'setup') cluster.start()
  tools.recover().catch((error) => log.error('tools: recovery broke', { reason: messageOf(error) }))
  chat.recover()
  services.claude.recover({ url: config.server.url ?? address(), port: server.port })
  services.jobs.recover()
  scheduleTasks(services.schedule, config.timeZone, { ...services, history: cluster.history })
  scheduleReports(services)
  scheduleSelfCare(services)
  scheduleEnvironments(services)
  scheduleProjects(services, onStop)
  services.schedule.start()
  onStop(() => services.schedule.stop())
  bus.emit('server.started', { version: services.version, mode: config.mode })
  return { url: address(), port: server.port, fetch: site.fetch }
}
