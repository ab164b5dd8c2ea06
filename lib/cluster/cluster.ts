/**
 * Polls the cluster and keeps its current snapshot. Readers get the snapshot at once and never wait
 * for the network; a failed poll is recorded in it.
 */

import { type Clock, isFresh, isWithin } from '../base/clock.ts'
import type { PlannedDown } from '../base/conditions.ts'
import type { Db } from '../base/db/db.ts'
import type { WriteBuffer } from '../base/db/write-buffer.ts'
import { messageOf } from '../base/errors.ts'
import type { Bus } from '../base/event-bus.ts'
import type { Events } from '../base/events/types.ts'
import { parseKey } from '../base/keys.ts'
import type { Log } from '../base/log.ts'
import type { SiteId } from '../base/sites.ts'
import type { BackupOwners } from './backup-owners.ts'
import { createHints } from './hints/hints.ts'
import { createJournalStreams } from './hints/journal-streams.ts'
import { createHistory, type History } from './history/history.ts'
import type { BackupServerState } from './pbs/types.ts'
import { noteBackupStarts } from './poll/backup-starts.ts'
import { addDirectState } from './poll/direct-states.ts'
import { createPoll } from './poll/poll.ts'
import { createPollTimer, type PollResult } from './poll/poll-timer.ts'
import type { ProxmoxSource } from './poll/proxmox-source.ts'
import { createRates } from './poll/rates.ts'
import { emptyReadings, failed, type KnownNode } from './poll/readings.ts'
import { createSleepWatch } from './poll/sleeping-storages.ts'
import { busyProcessProbe } from './probes/busy-processes.ts'
import { checkupProbe } from './probes/checkup/probe.ts'
import { clockOffsets } from './probes/clocks.ts'
import type { OwnProbe, SshAccess } from './probes/command.ts'
import { CONTAINER_PROBE, containerProbe } from './probes/containers.ts'
import { factProbes } from './probes/fact-probes.ts'
import { createProbeResults, type ProbeResults } from './probes/results.ts'
import { createScheduler, type Scheduler } from './probes/scheduler.ts'
import { snapshotReads } from './probes/snapshot-reads.ts'
import { spareKeyProbe } from './probes/spare-key.ts'
import { noSshError, temperatureProbe } from './probes/temperatures.ts'
import type { NodeFacts } from './probes/topics.ts'
import type { Vmid } from './proxmox/types.ts'
import type { Ssh } from './ssh/ssh.ts'
import { emitEvents, type StorageLimit } from './state/announce.ts'
import { rememberJobs } from './state/backup-jobs.ts'
import { emptySnapshot, readSnapshot } from './state/build.ts'
import { createListingStore } from './state/disabled-storages.ts'
import { findGuest } from './state/find-guest.ts'
import { createLastKnownWriter, expectDown, loadLastKnown } from './state/last-known.ts'
import { isBusy } from './state/load.ts'
import type { ClusterSnapshot, GuestState, NodeState } from './state/types.ts'

export type PollSettings = {
  seconds: number
  fastSeconds: number
  storageSeconds: number
  backupMinutes: number
}

export type ClusterOptions = {
  /** Under which its rows are stored. */
  site?: SiteId
  /** How many sites there are in all. */
  sites?: number
  proxmox: ProxmoxSource & { background?: ProxmoxSource }
  owners?: BackupOwners | undefined
  bus: Bus<Events>
  clock: Clock
  log: Log
  db: Db
  nodes: KnownNode[]
  poll: PollSettings
  /**
   * Writes the snapshot memory together with the events, so that no event is emitted twice after a
   * crash.
   */
  buffer?: Pick<WriteBuffer, 'add'> | undefined
  random?: (() => number) | undefined
  /** For reading temperatures. Without it the snapshot says why there are none. */
  ssh?: SshAccess | undefined
  /** For following the journals of the nodes. Without it, only the poll finds that a guest has ended. */
  follow?: Ssh['follow'] | undefined
  /** Commands that problems define; they run on each node. */
  ownProbes?: readonly OwnProbe<unknown>[] | undefined
  /** The names of the probes that run by themselves; by default all do. `readNow` reads any. */
  scheduledProbes?: readonly string[] | undefined
  /** SSH hosts with Docker or Podman. */
  containerHosts?: readonly string[] | undefined
}

export type Cluster = {
  /** Starts polling; does not wait for the first answer. */
  start(): void
  stop(): Promise<void>
  /** The current snapshot. Cheap; a returned snapshot never changes. */
  snapshot(): ClusterSnapshot
  /** Polls now. Concurrent callers share one poll. Never rejects: failures are in the snapshot. */
  refresh(why?: string): Promise<void>
  /**
   * Polls at the fast interval until the returned function is called, for example while an action
   * runs.
   */
  pollFast(): () => void
  /**
   * Reports a status that was just read from the guest's node (`status/current`). It is preferred
   * to the cluster list, which lags, until both agree, at most 15 s.
   */
  reportStatus(status: { vmid: Vmid; status: string; qmp?: string | undefined }): void
  /** The journal shows that the guest has ended, and that its node is not ready to start it yet. */
  isCleaningUp(vmid: Vmid): boolean
  /** Somebody has asked a node to go down, so that its absence is no alarm. A boot after `askedAt` (ms) ends the excuse. */
  expectDown(node: string, command: PlannedDown, askedAt?: number): void
  guest(vmid: Vmid): GuestState | undefined
  /** Finds a node by name or alias, ignoring case. */
  node(nameOrAlias: string): NodeState | undefined
  history: History
  /** Slow facts about nodes and cluster. */
  probes: ProbeResults
  probeRuns: Scheduler['list']
  /** Reads the quick probes of a node again with the next poll, and the named ones however slow. */
  probeAgain(node: string, ...topics: (keyof NodeFacts)[]): void
  /** Repeats a slow reading now, by the name that rules give it. Never rejects. */
  readNow(topic: string, node?: string): Promise<void>
  /** Has everybody look at the snapshot again, without a poll. */
  lookAgain(): void
  /** Does the same once for all calls of this moment. It is for readings that nobody awaits. */
  lookSoon(): void
  /** Does the same at once, unless it has just been done. Then one pass serves all readings that end meanwhile. */
  lookInBatch(): void
  /** Thresholds are created after the cluster. Until this call, no storage is reported as filling up. */
  reportStoragesFrom(limit: StorageLimit): void
  /** They are created after the cluster too. A storage on one that sleeps is unknown while it is off. */
  knowBackupServers(list: () => readonly BackupServerState[]): void
}

/** What a poll may take before it counts as late. */
const POLL_MS = 1000
const PROBE_OF: Record<string, string> = {
  backupLists: 'backups',
  storageStates: 'storage',
  hostContainers: CONTAINER_PROBE,
}

/** A pass of the rules takes longer with each guest, so the rest between two passes grows with them. */
const REST_PER_GUEST_MS = 10

export const createCluster = (options: ClusterOptions): Cluster => {
  const { proxmox, bus, clock, log, db, poll, site } = options
  const { background = proxmox } = proxmox
  const memory = loadLastKnown(db, site)
  const readings = emptyReadings(options.nodes, limitsOf(poll), memory)
  readings.tokens = { audit: proxmox.tokenId?.('audit'), operate: proxmox.tokenId?.('operate') }
  readings.owners = options.owners
  const rates = createRates()
  const saveMemory = createLastKnownWriter(db, options.buffer, site)
  const history = createHistory({ db, clock, log, site, sites: options.sites, source: background })
  let current = emptySnapshot(readings, clock.now())
  let stopRefresh: (() => void) | undefined
  let cancelAnnouncement: (() => void) | undefined
  let announcedAt = -Infinity
  let stopped = false
  let backupChanges = 0
  let storageLimit: StorageLimit = () => Number.POSITIVE_INFINITY
  let backupServers = (): readonly BackupServerState[] => []
  const findAsleep = createSleepWatch()
  /** On the monotonic clock. Undefined if the last poll has failed. */
  let answeredAt: number | undefined
  /** What `snapshotAt` has returned last. One pass of the rules asks for it many times in a millisecond. */
  let copy: ClusterSnapshot | undefined

  const snapshotAt = (now: number): ClusterSnapshot => {
    const { resources } = current.parts
    const isRecent = isFresh({ at: answeredAt, limit: resources.limit }, clock.monotonic())
    const hasClockJumped = isRecent && !isFresh(resources, now)
    const isSame =
      copy?.version === current.version &&
      copy.now === now &&
      copy.hasClockJumped === hasClockJumped
    if (!copy || !isSame) copy = { ...current, now, hasClockJumped }
    return copy
  }

  /** Builds a new snapshot from the readings and emits what changed. */
  const updateSnapshot = () => {
    // A reply may arrive after the stop, when the database is closed.
    if (stopped) return
    readings.clocks = clockOffsets(readings.clocks, results, online())
    const configs = results.cluster('storageConfigs')
    if (configs.isKnown)
      readings.asleep = findAsleep({
        servers: backupServers(),
        configs: configs.value,
        storage: readings.storage,
        now: clock.now(),
      })
    noteBackupStarts(readings, clock.now())
    current = readSnapshot(current, readings, clock.now())
    emitEvents(memory, snapshotAt(current.now), bus.emit, storageLimit)
    rememberJobs(memory, current.backups, current.now)
    try {
      saveMemory(memory)
    } catch (error) {
      log.error(`cluster: the last known state could not be stored: ${messageOf(error)}`)
    }
  }

  /** Has all rules judge the snapshot. This pass also serves those who have asked for one by `readSoon`. */
  const announce = (): void => {
    cancelAnnouncement?.()
    cancelAnnouncement = undefined
    announcedAt = clock.monotonic()
    if (!stopped) bus.emit('cluster.polled', { version: current.version })
  }

  /** Updates the snapshot between two polls. */
  const readAgain = () => {
    updateSnapshot()
    announce()
  }

  const measureRest = (): number =>
    Math.max(0, announcedAt + REST_PER_GUEST_MS * current.guests.length - clock.monotonic())

  /** Updates the snapshot at once, but merges the passes of the rules, because readings arrive in bursts. */
  const readSoon = (): void => {
    updateSnapshot()
    if (!stopped) cancelAnnouncement ??= clock.after(measureRest(), announce)
  }

  const lookInBatch = (): void => (measureRest() > 0 ? readSoon() : readAgain())

  const nodesWhere = (is: (node: NodeState) => boolean) => () =>
    current.nodes.filter(is).map((n) => n.name)
  const shared = { clock, readings, onRead: readSoon }
  const online = nodesWhere((n) => n.reach === 'online')
  const reachable = nodesWhere((n) => n.reach !== 'offline')
  const { results, store } = createProbeResults(clock)
  const probes: Scheduler = createScheduler({
    clock,
    log,
    scheduledNames: options.scheduledProbes,
    probes: [
      ...snapshotReads({
        ...shared,
        source: background,
        poll,
        online,
        onSilent: (node) => probes.expireOne('thinPools', node),
        isSilent: (node) => results.node('thinPools', node).failure?.kind === 'unreachable',
        backupChanges: () => backupChanges,
        listings: createListingStore(db, site),
      }),
      ...(options.ssh ? [temperatureProbe({ ...shared, ssh: options.ssh, nodes: reachable })] : []),
      ...(options.ssh
        ? [
            containerProbe({ ssh: options.ssh, hosts: options.containerHosts ?? [], store }),
            busyProcessProbe({ ssh: options.ssh, store, nodes: nodesWhere(isBusy) }),
            spareKeyProbe({ ssh: options.ssh, store, nodes: online }),
            checkupProbe({
              ...shared,
              ssh: options.ssh,
              results,
              store,
              snapshot: () => current,
              refresh: () => pollTimer.now(),
            }),
          ]
        : []),
      ...factProbes({
        health: background.health,
        clock,
        uptimeOf: (node) => current.nodes.find((n) => n.name === node && !n.isSilent)?.uptime,
        ssh: options.ssh,
        ownProbes: options.ownProbes,
        store,
        results,
        online,
        onMountsChanged() {
          backupChanges += 1
          void probes
            .readNow('storage')
            .then(() => probes.readNow('backups'))
            .then(readSoon)
        },
        hasLvmStorage: (node) =>
          current.storages.some((s) => s.plugin.startsWith('lvm') && s.nodes.includes(node)),
        isBackingUp: (node) =>
          current.tasks.some(
            (t) => t.type === 'vzdump' && t.node === node && t.outcome === 'running',
          ),
      }),
    ],
  })
  if (!options.ssh) readings.temperatures = failed(readings.temperatures, noSshError(), clock.now())

  /** `node/pve`, `service/pve/corosync`: what was mended should not look broken until the next read. */
  const stopListening = [
    bus.on('action.finished', ({ tool, target }) => {
      const node = parseKey(target).ref.split('/')[0]!
      probes.expire(node, ...(tool === 'crash_evidence' ? ['crashEvidence'] : []))
      if (tool === 'storage_require_mount') probes.expireOne('storageConfigs', '')
      if (tool === 'ssh_key_copy') probes.expireOne('lacksSpareKey', node)
      if (tool === 'ssh_passwords_off') probes.expireOne('acceptsPasswords', node)
      if (['guest_backup', 'backup_prune', 'backup_server_run'].includes(tool)) backupChanges += 1
      if (['guest_backup', 'backup_prune', 'backup_job_add'].includes(tool))
        void probes.readNow('backups').then(updateSnapshot)
    }),
    // Hints of the poll that something else on the node may have changed too.
    bus.on('task.finished', ({ node, type, outcome }) => {
      if (['vzdump', 'imgdel', 'prunebackups'].includes(type)) backupChanges += 1
      if (outcome === 'failed') probes.expire(node)
    }),
    bus.on('node.back', ({ node }) => probes.expire(node)),
    bus.on('storage.lost', ({ id }) => probes.expire(id.split('/')[0]!)),
  ]

  const hints = createHints({
    clock,
    log,
    guest: (vmid) => findGuest(current, vmid),
    readStatus: (guest) => proxmox.guests.status(guest),
    onStopped({ vmid, node }) {
      addDirectState(readings.directStates, vmid, {
        word: 'stopped',
        at: clock.now(),
        endedOn: node,
      })
      readAgain()
    },
    onCleanedUp: readAgain,
    readFailedUnits(node) {
      probes.expireOne('failedUnits', node)
      probes.readDue({ hasApi: false })
    },
  })
  const { follow } = options
  const journals = follow && createJournalStreams({ follow, clock, log, onLine: hints.take })

  const readLists = createPoll({
    source: proxmox,
    clock,
    readings,
    rates,
    permissions: () => probes.readNow('permissions'),
  })
  const pollOnce = async (): Promise<PollResult> => {
    const { verdict, rows } = await readLists()
    if (stopped) return verdict
    answeredAt = rows ? clock.monotonic() : undefined
    readings.growth = history.forecasts()
    updateSnapshot()
    if (rows) {
      history.record(current, rates.current, clock.now())
      probes.readDue({ hasApi: true })
      journals?.keep(reachable())
    }
    announce()
    return verdict
  }
  const pollTimer = createPollTimer({
    clock,
    seconds: poll.seconds,
    fastSeconds: poll.fastSeconds,
    random: options.random,
    poll: () =>
      pollOnce().catch((error) => {
        log.error(`cluster: a poll failed: ${messageOf(error)}`)
        return 'failed' as const
      }),
  })

  /** Keeps the ages in the snapshot current while a poll hangs or the interval is long. */
  const refreshAges = () => {
    stopRefresh = clock.after(poll.seconds * 1000, () => {
      const isOnTime =
        answeredAt !== undefined && clock.monotonic() - answeredAt < poll.seconds * 1000 + POLL_MS
      if (!isOnTime && !isWithin(current.now, poll.seconds * 1000, clock.now())) readAgain()
      probes.readDue({ hasApi: false })
      refreshAges()
    })
  }

  return {
    start() {
      pollTimer.start()
      history.start()
      refreshAges()
    },
    async stop() {
      // Running requests are not awaited: a dead node would delay the stop for seconds.
      stopped = true
      for (const stop of stopListening) stop()
      stopRefresh?.()
      cancelAnnouncement?.()
      pollTimer.stop()
      journals?.close()
      hints.close()
      history.stop()
    },
    snapshot: () => snapshotAt(clock.now()),
    refresh: (why) => {
      if (why) log.debug('cluster: polling now', { why })
      return pollTimer.now()
    },
    pollFast: pollTimer.pollFast,
    reportStatus({ vmid, status, qmp }) {
      const word = status === 'running' && qmp ? qmp : status
      addDirectState(readings.directStates, vmid, { word, at: clock.now() })
      readAgain()
    },
    isCleaningUp: hints.isCleaningUp,
    expectDown: (node, command, askedAt) => expectDown(memory, node, command, clock.now(), askedAt),
    guest: (vmid) => findGuest(current, vmid),
    node: (name) => findNode(current.nodes, name),
    history,
    probes: results,
    probeRuns: probes.list,
    probeAgain: probes.expire,
    async readNow(topic, node) {
      if (topic === 'backupLists') backupChanges += 1
      // A missing mount shows in either of the two.
      const names = topic === 'failedUnits' ? [topic, 'fstabMounts'] : [PROBE_OF[topic] ?? topic]
      await Promise.all(names.map((name) => probes.readNow(name, node)))
      lookInBatch()
    },
    lookAgain: readAgain,
    lookSoon: readSoon,
    lookInBatch,
    reportStoragesFrom(limit) {
      storageLimit = limit
    },
    knowBackupServers(list) {
      backupServers = list
    },
  }
}

const limitsOf = (poll: PollSettings) => ({
  // Data is stale after three missed polls.
  fast: Math.max(15, 3 * poll.seconds) * 1000,
  storage: Math.max(90, 3 * poll.storageSeconds) * 1000,
  backups: 3 * poll.backupMinutes * 60_000,
})

const findNode = (nodes: NodeState[], name: string) => {
  const lowerCaseName = name.toLowerCase()
  return (
    nodes.find((n) => n.name.toLowerCase() === lowerCaseName) ??
    nodes.find((n) => n.aliases.some((alias) => alias.toLowerCase() === lowerCaseName))
  )
}
