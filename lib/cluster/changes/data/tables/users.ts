/** Tells which databases of which servers, on any machine, a service uses. */
import type { Connection, Inside, ServiceOwner } from '../../../inside/types.ts'
import { hasEnded, type Machine, machineKey, runOn } from '../../../machine.ts'
import {
  findAddress,
  findMachine,
  type MachineState,
  type Machines,
} from '../../../state/machines.ts'
import { isFileOf } from '../../services/compare.ts'
import type { ServiceState, Survey } from '../../services/types.ts'
import type { MachineAccess } from '../listing.ts'
import { FIND_WORDS } from './scripts.ts'
import type { ServerRecord } from './types.ts'

type Application = { id: string; services: readonly ServiceOwner[]; needs: readonly string[] }

export type DatabaseNetwork = Pick<MachineAccess, 'ssh'> & {
  cluster: { snapshot(): Machines }
  changes: { surveyOf(machine: string): Survey | undefined }
  insideOf(machine: string): Inside | undefined
  applicationsOf(machine: string): readonly Application[]
  connectionsOf(machine: string): readonly Connection[]
  addressOf(vmid: number): string | undefined
  bindTargetsOf(vmid: number): readonly string[]
}

export type DatabaseClient = { machine: Machine; service: ServiceState }
export type DatabaseServer = { host: MachineState; record: ServerRecord }

export const isBeside = (
  { machine }: Pick<DatabaseClient, 'machine'>,
  { host }: DatabaseServer,
): boolean => machineKey(machine) === machineKey(host)

const listHostWords = (site: DatabaseNetwork, { host }: DatabaseServer): string[] =>
  [host.name, findAddress(host, site)].flatMap((word) => word || [])

/** PostgreSQL has an empty database `postgres`, which many settings name as their user or driver. */
const listNames = ({ record }: DatabaseServer): string[] =>
  Object.entries(record.databases ?? {})
    .filter(([, { tables, changes }]) => Object.keys(tables).length > 0 || changes?.length)
    .map(([name]) => name)

/** Returns the databases and hosts of `servers` that the client names, or undefined if its settings cannot be read. */
export const findWords = async (
  site: DatabaseNetwork,
  { machine, service }: DatabaseClient,
  servers: readonly DatabaseServer[],
): Promise<Set<string> | undefined> => {
  if (servers.length === 0) return new Set()
  const words = servers.flatMap((one) => [...listNames(one), ...listHostWords(site, one)])
  const paths = Object.keys(site.changes.surveyOf(machineKey(machine))?.files ?? {})
  // A Compose file also has the settings of the other applications.
  const roots = service.roots.filter(({ isOfCompose }) => !isOfCompose)
  const lines = [
    ...words.map((word) => `word ${word}`),
    ...paths.filter((path) => isFileOf({ roots }, path)).map((path) => `file ${path}`),
  ]
  const { stdout } = await runOn(site.ssh, machine, {
    script: FIND_WORDS,
    args: [service.kind, service.name, ...Object.keys(service.program?.places ?? {})],
    input: `${lines.join('\n')}\n`,
  }).catch(() => ({ stdout: '' }))
  if (!hasEnded(stdout)) return undefined
  return new Set([...stdout.matchAll(/^named (.+)$/gm)].map(([, word]) => word!))
}

/** `isSure`: the service is known to use the server. `isPossible`: it could, so the name of a database decides. */
type Tie = { isSure: boolean; isPossible: boolean }

/** Two containers reach each other only in a common network. */
const tieBeside = (
  site: DatabaseNetwork,
  { machine, service }: DatabaseClient,
  { record }: DatabaseServer,
): Tie => {
  const key = machineKey(machine)
  const [own, other] = [service, record].map(({ name }) =>
    site.applicationsOf(key).find(({ services }) => services.some((one) => one.name === name)),
  )
  const isNeeded = !!own && !!other && (own === other || own.needs.includes(other.id))
  const server = site.changes.surveyOf(key)?.services.find(({ name }) => name === record.name)
  const [networks = [], ofServer = []] = [service.traits?.networks, server?.traits?.networks]
  return {
    isSure: isNeeded || service.name === record.name,
    isPossible:
      networks.length === 0 ||
      ofServer.length === 0 ||
      networks.some((one) => one === 'host' || ofServer.includes(one)),
  }
}

/** A brief connection is seen without its service, and so is that of each container of a machine. */
const tieAcross = (
  site: DatabaseNetwork,
  { machine, service }: DatabaseClient,
  server: DatabaseServer,
  words: ReadonlySet<string> | undefined,
): Tie => {
  const [key, hostKey] = [machineKey(machine), machineKey(server.host)]
  const { ports } =
    site.insideOf(hostKey)?.servers?.find(({ name }) => name === server.record.name) ?? {}
  const listSeen = (
    at: string,
    direction: Connection['direction'],
    other: string,
  ): Connection[] => {
    const address = findAddress(findMachine(site.cluster.snapshot(), other), site)
    return site
      .connectionsOf(at)
      .filter((one) => one.direction === direction && one.address === address)
      .filter(({ port }) => ports?.includes(port) ?? true)
  }
  const seen = [...listSeen(key, 'to', hostKey), ...listSeen(hostKey, 'from', key)]
  const named = seen.flatMap(({ client }) => client?.name ?? [])
  const isNamed = listHostWords(site, server).some((one) => words?.has(one))
  return {
    isSure:
      // No name of a database can decide for a server that has never let Jarvis in.
      (isNamed && !server.record.databases) ||
      (named.length > 0
        ? named.includes(service.name)
        : seen.length > 0 && (service.kind === 'unit' || !words)),
    isPossible: seen.length > 0 || isNamed,
  }
}

/**
 * Returns the databases that the client names, by their server. Of a server that it uses without naming one, each may be its own.
 * Without `words`, its settings could not be read, so each connection of its machine counts.
 */
export const findDatabases = (
  site: DatabaseNetwork,
  client: DatabaseClient,
  servers: readonly DatabaseServer[],
  words: ReadonlySet<string> | undefined,
): Map<DatabaseServer, string[]> => {
  const used = new Map<DatabaseServer, string[]>()
  for (const server of servers) {
    const { isSure, isPossible } = isBeside(client, server)
      ? tieBeside(site, client, server)
      : tieAcross(site, client, server, words)
    const named = listNames(server).filter((name) => words?.has(name))
    if (named.length > 0 && (isSure || isPossible)) used.set(server, named)
    else if (isSure) used.set(server, listNames(server))
  }
  return used
}

/** These are the usual ports of SQL Server, MySQL, PostgreSQL and MongoDB. */
const SERVER_PORTS = [1433, 3306, 5432, 27_017]

/** Jarvis cannot compare this server with its state before an update. A rollback of the client does not reach one `isElsewhere`. */
export type UnreadServer = { name: string; isElsewhere: boolean }

/** Lists the database servers that a unit connects to and that Jarvis has no record of, such as one on a NAS. */
export const listUnknownServers = (
  site: DatabaseNetwork,
  { machine, service }: DatabaseClient,
  servers: readonly DatabaseServer[],
): UnreadServer[] =>
  site
    .connectionsOf(machineKey(machine))
    .filter(({ direction, port }) => direction === 'to' && SERVER_PORTS.includes(port))
    .filter(({ client }) => (client ? client.name === service.name : service.kind === 'unit'))
    .filter(
      ({ address }) =>
        !/^(?:127|172)\./.test(address) || !servers.some((one) => isBeside({ machine }, one)),
    )
    .filter(({ address }) => !servers.some(({ host }) => findAddress(host, site) === address))
    .map(({ address }) => ({
      name: `the database server at ${address}`,
      isElsewhere:
        !address.startsWith('127.') &&
        address !== findAddress(findMachine(site.cluster.snapshot(), machineKey(machine)), site),
    }))
