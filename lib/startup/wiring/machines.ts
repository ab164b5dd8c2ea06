import { networkInterfaces } from 'node:os'
import type { OnStop } from '../../base/cleanup.ts'
import type { Clock } from '../../base/clock.ts'
import type { BackupServerConfig } from '../../base/config/backup-servers.ts'
import type { SiteConfig } from '../../base/config/cluster.ts'
import type { Config } from '../../base/config/config.ts'
import type { SshConfig } from '../../base/config/ssh.ts'
import type { Db } from '../../base/db/db.ts'
import type { Log } from '../../base/log.ts'
import type { Check, CheckResult } from '../../cluster/checks/types.ts'
import { type OwnContainer, readOwnContainer } from '../../cluster/own-container.ts'
import { createIdentity } from '../../cluster/ssh/identity.ts'
import { createSsh } from '../../cluster/ssh/ssh.ts'
import { createWol, type Wol } from '../../cluster/wake-on-lan/magic-packet.ts'
import { readNeighbours } from '../../cluster/wake-on-lan/neighbours.ts'
import { type ResolveHost, resolveHost } from '../../incidents/alerts/known-addresses.ts'
import type { ProtectionSettings } from '../../safety/dependencies.ts'
import type { SafetySettings } from '../../safety/settings.ts'
import type { RelayUpstream } from '../../workspaces/agents/relay.ts'
import type { ClaudeTarget } from '../../workspaces/agents/types.ts'
import { environmentHosts, userOf } from '../../workspaces/environments/build/hosts.ts'
import { createEnvironmentStore } from '../../workspaces/environments/build/store.ts'

/** What Jarvis connects to: told by the configuration, by the simulated cluster, or by a test. */
export type WiredMachines = {
  /** The site without an id; undefined if there is none. */
  cluster: SiteConfig | undefined
  /** The sites that have an id. */
  namedSites?: readonly SiteConfig[]
  backupServers?: readonly BackupServerConfig[]
  ssh: SshConfig
  /** Host keys that are accepted without a question. */
  hostKeys?: readonly { name: string; fingerprint: string }[]
  containerHosts: readonly string[]
  /** The SSH port of new containers, if it is not 22. */
  containerPort?: number | undefined
  /** Where Jarvis runs and which guests others depend on. */
  marks: ProtectionSettings
  wol: Wol
  /** Network cards of this machine, to find the guest that Jarvis runs in. */
  networkCards: typeof networkInterfaces
  /** The container that Jarvis runs in, which hides those cards. */
  ownContainer?: OwnContainer | undefined
  /** Asks DNS for the hosts of alert channels; a simulated cluster does without. */
  resolveHost?: ResolveHost | undefined
  neighbours: typeof readNeighbours
  /** Where Claude Code can run; by default in the environments that have it. */
  claude?: () => readonly ClaudeTarget[]
  /** Where the relay sends requests; by default to Anthropic, with the stored key. */
  anthropic?: () => Promise<RelayUpstream>
  /** Answers the checks of simulated guests; undefined for other addresses. */
  simulateCheck?(check: Check): CheckResult | undefined
  /** A test names the probes that run by themselves, to save time. By default all do. */
  probes?: readonly string[] | undefined
  /** Settings of safety until a person changes them. */
  safetyDefaults?: Partial<SafetySettings>
  /** A second STOP file that counts as well. */
  stopFile?: string
}

/** The machines that the configuration names. */
export const configuredMachines = (config: Config, clock: Clock): WiredMachines => ({
  cluster: config.cluster,
  namedSites: config.clusters.filter(({ id }) => id !== undefined),
  backupServers: config.backupServers,
  ssh: config.ssh,
  containerHosts: config.containers.hosts,
  marks: { self: config.safety.runsIn, roles: config.safety.roles },
  wol: createWol({ clock, isContainer: config.isContainer }),
  networkCards: networkInterfaces,
  ownContainer: readOwnContainer(config.isContainer),
  resolveHost,
  neighbours: readNeighbours,
})

/** One SSH client for the hosts of all sites. It connects when it is first used. */
export const openSsh = (
  { db, clock, log }: { db: Db; clock: Clock; log: Log },
  machines: WiredMachines,
  onStop: OnStop,
) => {
  const { identity } = machines.ssh
  const environments = createEnvironmentStore(db)
  const hosts = () => [
    ...machines.ssh.hosts,
    ...environmentHosts(environments, userOf, machines.containerPort),
  ]
  const ssh = createSsh({ hosts, identity: createIdentity(identity), db, clock, log })
  onStop(() => ssh.closeAll())
  for (const { name, fingerprint } of machines.hostKeys ?? [])
    ssh.accept(name, { fingerprint, algorithm: 'ssh-ed25519' }, 'the lab')
  const hasSshKey = Boolean(identity.keyFile || identity.agent)
  return { ssh, hasSshKey }
}
