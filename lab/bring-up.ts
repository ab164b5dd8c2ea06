/** Starts the simulated cluster for demo mode and returns what a configuration would contain. */

import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Clock } from '../lib/base/clock.ts'
import type { ClusterConfig } from '../lib/base/config/cluster.ts'
import type { Log } from '../lib/base/log.ts'
import type { Check } from '../lib/cluster/checks/types.ts'
import type { Wol } from '../lib/cluster/wake-on-lan/magic-packet.ts'
import type { Auth } from '../lib/safety/accounts/auth.ts'
import type { ProtectionSettings } from '../lib/safety/dependencies.ts'
import type { RelayUpstream } from '../lib/workspaces/agents/relay.ts'
import type { LabControl } from '../routes/context.ts'
import { addApplications } from './applications.ts'
import { simulateCheck } from './checks.ts'
import { type Lab, type LabOptions, startLab } from './lab.ts'
import { type LlmLab, startLlmLab } from './llm/server.ts'
import { pastOf } from './past.ts'
import { startPbs } from './pbs/server.ts'
import { addPbsStorage } from './pbs/storage.ts'
import { giveDockerFiles } from './ssh/docker-files.ts'
import { giveFiles } from './world/files.ts'
import { DEMO_IMAGE, publishImage, TAGGED_IMAGE } from './world/images.ts'
import { DOCKER_IN } from './world/insides.ts'
import { pileUpBackups } from './world/storages.ts'
import { GiB } from './world/types.ts'
import { backupVolume } from './world/volumes.ts'

const REPLY = {
  text: 'This is the simulated model of demo mode.',
  usage: { in: 900, out: 420, cacheRead: 18_000, cacheWrite: 1200 },
}

/** The relay reaches this in demo mode, so that no run uses a real key. It starts with the first request. */
const createDemoAnthropic = () => {
  let server: Promise<LlmLab> | undefined
  return {
    async upstream(): Promise<RelayUpstream> {
      server ??= startLlmLab({ claude: [REPLY] })
      return { baseUrl: (await server).claudeUrl, key: 'demo' }
    },
    close: async () => (await server)?.close(),
  }
}

/** Starts it in this process; `stop` ends it. */
export const bringUpLab = async ({
  data,
  clock,
  log,
  isDemo = false,
  hasFiles = false,
  hasApplications = false,
  ...options
}: Pick<LabOptions, 'random' | 'cast' | 'keepsConnections' | 'network'> & {
  data: string
  clock: Clock
  log: Log
  /** Adds a backup server, and room for a copy of each guest. */
  isDemo?: boolean
  /** Gives the containers configuration files, and lets Jarvis keep copies of them. */
  hasFiles?: boolean
  /** Adds the applications of lab/applications.ts. */
  hasApplications?: boolean
}) => {
  const lab = await startLab({ ...options, clock, log, ssh: true })
  addTemplates(lab.world, clock.now())
  const { audit, operate, environments, manage, destroy } = lab.tokens
  const cluster: ClusterConfig = {
    nodes: lab.nodes,
    ca: lab.ca,
    tokens: [
      { ...audit, roles: ['audit'] },
      { ...operate, roles: ['operate'] },
      { ...environments, roles: ['environments'] },
      { ...manage, roles: ['manage'] },
      { ...destroy, roles: ['destroy'] },
    ],
  }
  const pbs = isDemo ? await startPbs({ clock }) : undefined
  if (pbs) addPbsStorage(lab.world, pbs.world)
  if (isDemo) shrinkManagement(lab.world)
  if (isDemo) pileUpBackups(lab.world)
  const adguard = isDemo && lab.world.guest(302)
  if (adguard)
    adguard.data = {
      ...adguard.data,
      application: { name: 'AdGuard Home', version: '0.107.52', latest: '0.107.67' },
    }
  if (isDemo) publishImage(lab.world, 303, DEMO_IMAGE)
  const home = isDemo && lab.world.guest(303)
  if (home) home.data = { ...home.data, release: 'debian 12' }
  if (home && hasFiles)
    home.data = { ...home.data, compose: { filed: TAGGED_IMAGE, running: TAGGED_IMAGE } }
  if (hasApplications) addApplications(lab.world)
  if (hasFiles) {
    for (const guest of lab.world.guests) giveFiles(guest)
    const host = lab.world.guest(DOCKER_IN)
    if (host) giveDockerFiles(host, lab.world.docker)
    // This folder is the consent to copies of files (lib/cluster/changes/copies.ts).
    mkdirSync(join(data, 'secrets.file-copies'), { recursive: true, mode: 0o700 })
    // This file is the consent to kept versions (lib/jobs/versions/consent.ts).
    if (!existsSync(join(data, 'keep-versions')))
      writeFileSync(join(data, 'keep-versions'), 'yes', { mode: 0o600 })
  }
  const boardOf = (name: string) => (name.startsWith('pbs-') && pbs?.scenarios) || lab.scenarios
  const control: LabControl = {
    list: () => [...lab.scenarios.list(), ...(pbs?.scenarios.list() ?? [])],
    on: (name, target) => boardOf(name).on(name, target),
    off: (name) => boardOf(name).off(name),
  }
  const keyFile = join(data, 'ssh_key')
  rmSync(keyFile, { force: true })
  writeFileSync(keyFile, lab.ssh?.key ?? '', { mode: 0o600 })
  // Nothing receives a broadcast on loopback, so the packet is passed on directly.
  const wol: Wol = {
    reaches: () => true,
    wake: async ({ mac }) => {
      lab.wake(mac)
      return { to: 'the lab', port: 9 }
    },
  }
  const hosts = lab.ssh?.hosts ?? []
  const anthropic = createDemoAnthropic()
  return {
    anthropic: anthropic.upstream,
    cluster,
    control,
    past: () => pastOf(lab.world, clock.now()),
    backupServers: pbs ? [pbs.config] : [],
    /** For drills, which judge the state and not what tools say. */
    world: lab.world,
    replaceHostKey: async (host: string) => lab.ssh?.replaceHostKey(host),
    wol,
    simulateCheck: (check: Check) => simulateCheck(lab.world, check),
    ssh: { hosts, identity: { keyFile } },
    hostKeys: hosts,
    containerPort: lab.containerPort,
    containerHosts: hosts.filter((h) => h.name === 'docker').map((h) => h.name),
    marks: {
      self: 'guest/103',
      roles: { vpn: ['guest/300'], dns: ['guest/302'] },
    } satisfies ProtectionSettings,
    // The simulated guests are not on this machine's network.
    networkCards: () => ({}),
    neighbours: () => '',
    safetyDefaults: { level: 4 } as const,
    // The data of demo mode lies one folder below; a STOP file of the whole installation counts as
    // well.
    stopFile: join(data, '..', 'STOP'),
    stop: () => lab.stop().finally(anthropic.close).finally(pbs?.stop),
  }
}

/** At its usual size, its node has neither the space nor the memory for a restore test. */
const shrinkManagement = (world: Lab['world']): void => {
  const guest = world.guest('103')!
  guest.memory = 4 * GiB
  guest.disk.used = 32 * GiB
  for (const { name, volumes } of world.storages)
    for (const volume of volumes.filter(({ vmid }) => vmid === guest.vmid))
      volume.size = backupVolume(name, guest, volume.at).size
}

/** What the environment files of a new installation ask for. */
export const addTemplates = (world: Lab['world'], at: number): void => {
  const names = ['debian-13-standard_13.1-2_amd64', 'ubuntu-24.04-standard_24.04-2_amd64']
  for (const name of names) {
    const volid = `local:vztmpl/${name}.tar.zst`
    world.storage('local')?.volumes.push({
      ...{ volid, content: 'vztmpl', format: 'tzst', size: 129_000_000, at },
    })
  }
}

/**
 * Creates the token for the `curl` example of the ready line and revokes the one of the last start.
 */
export const giveAway = ({ tokens }: Pick<Auth, 'tokens'>): string => {
  const name = 'lab curl'
  for (const old of tokens.list())
    if (old.name === name && old.revokedAt === null) tokens.revoke(old.id, 'the lab', 'jarvis')
  return tokens.create({ name, scope: 'view', by: 'the lab', byKind: 'jarvis' }).secret
}
