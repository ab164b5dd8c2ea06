/** Makes a probe of every topic. */
import { type Clock, isWithin, minutes, seconds } from '../../base/clock.ts'
import { toAppError } from '../../base/errors.ts'
import type { DiskHealth, HealthApi } from '../proxmox/health.ts'
import { type OwnProbe, runProbe, type SshAccess } from './command.ts'
import { connectedBridges } from './commands/bridges.ts'
import { findNameInApi, followFailedUnits } from './commands/failed-units.ts'
import { smart } from './commands/smart.ts'
import { FOLLOWED_MS, followMounts, hasFailedMount, isMountUnit } from './follow-mounts.ts'
import { confirmRecoveries } from './recovered-units.ts'
import type { createProbeResults, ProbeResults } from './results.ts'
import type { Probe } from './scheduler.ts'
import { clusterTopics, nodeTopics, type ProbeTiming, sharedCommands } from './topics.ts'
import { createPoolReader, isSuspended } from './zfs-pools.ts'

export type FactProbesOptions = {
  health: HealthApi
  clock: Clock
  /** Without it, nothing is read by commands. */
  ssh?: SshAccess | undefined
  /** Commands beside the shared ones. */
  ownProbes?: readonly OwnProbe<unknown>[] | undefined
  store: ReturnType<typeof createProbeResults>['store']
  results?: ProbeResults | undefined
  /** Names of the nodes that are on. */
  online(): string[]
  /** Whether the poll shows a running backup on the node. Without it, no backup is followed. */
  isBackingUp?(node: string): boolean
  /** Whether an LVM storage is enabled on the node. Default: yes. */
  hasLvmStorage?(node: string): boolean
  /** In seconds; undefined without a current reading. */
  uptimeOf?(node: string): number | undefined
  /** A disk was mounted or unmounted, so the storages on it have other content. */
  onMountsChanged?(): void
}

/** A pool that has been resumed is read more often for this long, because its disks may fail again. */
const AFTER_SUSPENSION_MS = minutes(5)

export const factProbes = (options: FactProbesOptions): Probe[] => {
  const { health, ssh, clock, ownProbes = [], store, results, online, uptimeOf } = options
  const commands = [...sharedCommands, ...ownProbes].sort((a, b) => a.every - b.every)
  const probe = (
    [name, { every }]: [string, ProbeTiming],
    more: Pick<Probe, 'needsApi' | 'nodes' | 'lane' | 'sooner'>,
    read: (node: string) => Promise<unknown>,
  ): Probe => ({ name, every, ...more, read: (node) => store(name, node, every, read(node)) })

  // Each node answers three calls at a time, and the poll needs them (measured on PVE 9.2.11).
  const byApi = { needsApi: true, lane: () => 'api' }
  const bySsh = { needsApi: false, nodes: online, lane: (node: string) => `ssh ${node}` }
  /** The API starts a process for each service, which stalls a slow node for 20 s. SSH tells the same. */
  const failedServices = (timing: ProbeTiming): Probe => {
    const unitsOn = (node: string) => ssh && results?.node('failedUnits', node)
    const isAwaited = (units: ReturnType<typeof unitsOn>) =>
      units && !units.isKnown && !units.failure
    const nodes = () => online().filter((node) => !isAwaited(unitsOn(node)))
    const askApi = confirmRecoveries(clock, (node, known) =>
      health.node.failedServices(node, { timeout: timing.limit }, known),
    )
    return probe(['failedServices', timing], { ...byApi, nodes }, async (node) => {
      const units = unitsOn(node)
      if (!units?.isKnown) return askApi(node)
      return units.value.flatMap((unit) => findNameInApi(unit) ?? [])
    })
  }
  /** The API wakes every disk. While one sleeps, smartctl tells the health of the others. */
  const disks = (timing: ProbeTiming): Probe =>
    probe(['disks', timing], { ...byApi, nodes: online }, async (node) => {
      const reading = ssh && runProbe(ssh, node, smart.script, timing.limit).then(smart.parse)
      const found = await reading?.catch(() => undefined)
      if (!found?.some(({ isAsleep }) => isAsleep))
        return health.node.disks(node, { timeout: timing.limit })
      const last = results?.node('disks', node)
      const all = new Map<string, DiskHealth>(
        last?.isKnown ? last.value.map((d) => [d.name, d]) : [],
      )
      for (const { name, state } of found)
        if (state !== 'unknown') all.set(name, { ...all.get(name), name, state })
      return [...all.values()]
    })
  const zfsPools = (timing: ProbeTiming): Probe => {
    const readPools = createPoolReader({ health, ssh, clock, uptimeOf, limit: timing.limit })
    const suspendedAt = new Map<string, number>()
    const sooner = (node: string): number | undefined =>
      isWithin(suspendedAt.get(node) ?? 0, AFTER_SUSPENSION_MS, clock.now())
        ? seconds(30)
        : undefined
    return probe(['zfsPools', timing], { ...byApi, nodes: online, sooner }, async (node) => {
      const pools = await readPools(node)
      if (pools.some(isSuspended)) suspendedAt.set(node, clock.now())
      return pools
    })
  }
  /**
   * `lvs` reads the label of every disk, which pvestatd does only for an LVM storage. A node without
   * storage and pool gets another call to pvedaemon, because this probe also tells whether that runs.
   */
  const thinPools = (timing: ProbeTiming): Probe => {
    const withoutPool = new Set<string>()
    const sooner = (node: string): number | undefined =>
      results?.node('thinPools', node).failure?.kind === 'unreachable' ? minutes(1) : undefined
    return probe(['thinPools', timing], { ...byApi, nodes: online, sooner }, async (node) => {
      const patience = { timeout: timing.limit }
      if (withoutPool.has(node) && options.hasLvmStorage?.(node) === false) {
        await health.node.replication(node, patience).catch((error: unknown) => {
          if (toAppError(error).kind !== 'failed') throw error
        })
        return []
      }
      const pools = await health.node.thinPools(node, patience)
      withoutPool[pools.length === 0 ? 'add' : 'delete'](node)
      return pools
    })
  }
  /** A fault of the next boot also ends without an edit, as when a disk is plugged in or dpkg finishes. */
  const whileBootFails = (node: string): number | undefined => {
    const boot = results?.node('boot', node)
    if (boot?.failure) return minutes(15)
    if (!boot?.isKnown) return undefined
    const { isInstalling, remarks } = boot.value
    return isInstalling || remarks.some(({ is }) => is === 'fault') ? minutes(2) : undefined
  }
  const soonerOf: Record<string, Probe['sooner']> = {
    failedUnits: (node) => (hasFailedMount(results, node) ? FOLLOWED_MS : undefined),
    boot: whileBootFails,
    jobErrors(node) {
      const errors = results?.node('jobErrors', node)
      if (errors?.failure) return minutes(15)
      return errors?.isKnown && errors.value.length > 0 ? minutes(2) : undefined
    },
  }
  /** The API describes the file, so it also lacks a card after an edit that nobody has applied. */
  const bridgePorts = (timing: ProbeTiming): Probe =>
    probe(['bridgePorts', timing], { ...byApi, nodes: online }, async (node) => {
      const ports = await health.node.bridgePorts(node, { timeout: timing.limit })
      if (!ssh || ports.withoutPort.length === 0) return ports
      const connected = await runProbe(ssh, node, connectedBridges.script, timing.limit)
        .then(connectedBridges.parse)
        .catch((): string[] => [])
      return {
        ...ports,
        withoutPort: ports.withoutPort.filter(({ bridge }) => !connected.includes(bridge)),
      }
    })
  /** The rule about a failed mount also needs to know who keeps its bare folder, so the two are read together. */
  const readMountsWith = async (units: string[], node: string): Promise<void> => {
    if (!units.some(isMountUnit) && !hasFailedMount(results, node)) return
    const mounts = byCommand.find(({ name }) => name === 'fstabMounts')
    await mounts?.read(node).catch(() => undefined)
  }
  const readFailedUnits = (run: (node: string) => Promise<string>) => {
    const read = confirmRecoveries(clock, async (node, known) =>
      followFailedUnits(known).parse(await run(node)),
    )
    return async (node: string): Promise<string[]> => {
      const units = await read(node)
      await readMountsWith(units, node)
      return units
    }
  }
  const command = ({
    name,
    every,
    limit = seconds(15),
    script,
    parse,
  }: OwnProbe<unknown>): Probe => {
    const run = (node: string): Promise<string> => runProbe(ssh!, node, script, limit)
    return probe(
      [name, { every, limit }],
      { ...bySsh, sooner: (node) => soonerOf[name]?.(node) },
      name === 'failedUnits' ? readFailedUnits(run) : async (node) => parse(await run(node)),
    )
  }
  const byCommand: Probe[] = (ssh ? commands : [])
    .map(command)
    .map((one) => (one.name === 'fstabMounts' ? followMounts(one, options) : one))
  return [
    ...entriesOf(clusterTopics).map(([name, timing]) =>
      probe([name, timing], byApi, () => health.cluster[name]({ timeout: timing.limit })),
    ),
    ...entriesOf(nodeTopics).map(([name, timing]) => {
      if (name === 'failedServices') return failedServices(timing)
      if (name === 'thinPools') return thinPools(timing)
      if (name === 'bridgePorts') return bridgePorts(timing)
      if (name === 'disks') return disks(timing)
      if (name === 'zfsPools') return zfsPools(timing)
      return probe([name, timing], { ...byApi, nodes: online }, async (node) =>
        name === 'runningBackups' && !options.isBackingUp?.(node)
          ? []
          : health.node[name](node, { timeout: timing.limit }),
      )
    }),
    ...byCommand,
  ]
}

const entriesOf = <T extends object>(table: T) =>
  Object.entries(table) as { [K in keyof T]: [K, T[K]] }[keyof T][]
