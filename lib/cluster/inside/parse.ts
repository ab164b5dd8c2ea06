/** Reduces what a guest prints to numbers, states and names. A row in an unknown form makes its list incomplete. */

import { quoteForReport } from '../../base/not-understood.ts'
import { END, matches, unreadable } from '../probes/command.ts'
import { findStrangeService, parseOpenRcUnits, parseStoppedUnits } from './openrc.ts'
import { parseEnded } from './parse-ended.ts'
import { parseConnections, parseMembers, parseUnixSockets } from './parse-needs.ts'
import { parseServices } from './parse-services.ts'
import { completeContainers, parseSupervisor } from './supervisor-look.ts'
import type {
  FileSystem,
  GuestContainer,
  GuestUnit,
  Inside,
  InsidePart,
  ListeningPort,
  MissingMount,
  ServiceOwner,
} from './types.ts'
import { isEnabled, propertiesOf, wasStopped } from './unit-properties.ts'
import { parseUsage } from './usage.ts'

export const MAX = {
  units: 500,
  containers: 200,
  fileSystems: 100,
  mounts: 50,
  readOnly: 50,
  ports: 200,
}

/** Neither can be a flag. systemd writes a dash in an instance as `\x2d`. */
const UNIT_NAME = /^[a-zA-Z0-9](?:[\w@.:-]|\\x[0-9a-f]{2}){0,119}\.service$/
const CONTAINER_NAME = /^[a-zA-Z0-9][\w.-]{0,127}$/

/** The text of each part by its name. A log may hold characters that end a line for JavaScript alone. */
const partsOf = (output: string): Map<string, string> =>
  new Map(
    output
      .replace(/[\r\u2028\u2029]/g, ' ')
      .split(/^== /m)
      .slice(1, 16)
      .map((part) => [part.split('\n', 1)[0]!, part]),
  )

const isComplete = (part: string): boolean => part.trimEnd().endsWith('\nok')

const findStrangeContainer = (text: string): string | undefined =>
  text.match(/^[0-9a-f]{64}\|.*$/gm)?.find((row) => !stateIn(row.split('|')[2] ?? ''))

/** `maintenance` is the state of an inactive unit whose files are being cleaned (man systemctl). */
const findStrangeUnit = (text: string): string | undefined =>
  text.match(/^\S+\.service(?: \S*){2}$/gm)?.find((row) => {
    const word = row.split(' ')[2] ?? ''
    return !Object.hasOwn(UNIT_STATES, word) && word !== 'inactive' && word !== 'maintenance'
  })

/** If such a row were merely dropped, its service would count as stopped or removed. */
const STRANGE_ROWS: Partial<Record<InsidePart, (text: string) => string | undefined>> = {
  containers: findStrangeContainer,
  units: (text) => findStrangeUnit(text) ?? findStrangeService(text),
}

/** Throws `failed` unless the script ran to its end. */
export const parseLook = (output: string, at: number): Inside => {
  const parts = partsOf(output)
  if (!output.endsWith(`\n${END}`) || !parts.has('links')) throw unreadable('the guest')
  const incomplete: InsidePart[] = []
  let strangeRow: string | undefined
  const read = <Row>(name: InsidePart, parse: (text: string) => Row[]): Row[] | undefined => {
    const text = parts.get(name)
    if (text === undefined) return undefined
    const rows = parse(text)
    const row = STRANGE_ROWS[name]?.(text)
    if (row) strangeRow ??= quoteForReport(row)
    const isWhole = isComplete(text) && rows.length <= MAX[name] && !row
    if (!isWhole) incomplete.push(name)
    return isWhole || rows.length > 0 ? rows.slice(0, MAX[name]) : undefined
  }
  const docker = read('containers', parseContainers)
  const units = parts.get('units') ?? ''
  const hasOpenRc = units.startsWith('units\nopenrc\n')
  const mounts = [...parseFailedMounts(units), ...(read('mounts', parseFstab) ?? [])]
  const ends = parseEnded(parts.get('ended') ?? '', at)
  const members = parseMembers(parts.get('members') ?? '', docker ?? [])
  const services = parts.get('services')
  const ports = parsePorts(parts.get('ports') ?? '', docker ?? [])
  const findOwner = (cgroup: string): ServiceOwner | undefined => ownerOf(cgroup, docker ?? [])
  const hasOwnNetwork = ({ id, published }: Listed): boolean =>
    published.length > 0 || members.get(id)?.hasOwnNetwork === true
  // The script lists the queues of a whole network.
  const isOwnPort = ({ kind, name }: ServiceOwner, port: number): boolean =>
    (kind === 'container' && docker?.some((one) => one.name === name && hasOwnNetwork(one))) ||
    ports.some((one) => one.port === port && one.owner?.kind === kind && one.owner.name === name)
  const containers = docker?.map(({ published: _, ...container }) => ({
    ...container,
    end: ends.get(container.id),
    member: members.get(container.id),
  }))
  const supervisor = parts.has('supervisor') ? parseSupervisor(parts.get('supervisor')!) : undefined
  return {
    at,
    ports,
    bindings: parseBindings(parts.get('ports') ?? ''),
    connections: parseConnections(parts.get('ports') ?? '', findOwner),
    frozen: (parts.get('ports')?.match(/(?<=^frozen ).{1,400}$/gm) ?? []).flatMap(
      (one) => findOwner(one) ?? [],
    ),
    sockets: parseUnixSockets(parts.get('ports') ?? '', findOwner),
    units: read('units', (text) =>
      uniqueBy(hasOpenRc ? parseOpenRcUnits(text) : parseUnits(text), ({ name }) => name),
    ),
    unwantedUnits: matches(units, /^unwanted (\S{1,128})$/gm).slice(0, MAX.units),
    hasOpenRc,
    stoppedUnits: [...new Set(parseStoppedUnits(units))].slice(0, MAX.units),
    missingMounts: uniqueBy(mounts, ({ path }) => path),
    silentShares: parsePaths(parts.get('shares') ?? ''),
    readOnlyMounts: read('readOnly', parsePaths),
    containers:
      containers && supervisor && !incomplete.includes('containers')
        ? completeContainers(containers, supervisor)
        : containers,
    supervisor,
    fileSystems: read('fileSystems', parseFileSystems),
    fileDigest: parts.get('files')?.slice(0, 2000).trim().split('\n').slice(1),
    usage: parseUsage(parts.get('usage') ?? '', findOwner),
    hasLink: /^carrier 1$/m.test(parts.get('links')!),
    incomplete,
    strangeRow,
    examined: services === undefined ? undefined : parseServices(services, at, isOwnPort),
  }
}

/** The part `containers` alone. Throws `failed` if it is incomplete. */
export const parseContainerPart = (output: string): GuestContainer[] => {
  const part = partsOf(output).get('containers') ?? ''
  const strange = findStrangeContainer(part)
  if (!isComplete(part) || strange) throw unreadable('docker ps', strange)
  return parseContainers(part)
}

const uniqueBy = <Row>(rows: Row[], key: (row: Row) => string): Row[] => [
  ...new Map(rows.map((row) => [key(row), row])).values(),
]

const UNIT_STATES: Record<string, GuestUnit['state']> = {
  active: 'active',
  reloading: 'active',
  refreshing: 'active',
  activating: 'activating',
  deactivating: 'activating',
  failed: 'failed',
}

const LOOP_RESTARTS = 3

/** With a `RestartSec` of some seconds, a unit never reaches its start limit, and so never fails. */
const isRestartLoop = (block = ''): boolean => {
  const { Result, NRestarts } = propertiesOf(block)
  return Result !== 'success' && Number(NRestarts) >= LOOP_RESTARTS
}

/** A unit that was masked or removed after it failed is not meant to run. */
const parseUnits = (text: string): GuestUnit[] => {
  const ends = new Map(text.split('\n\n').map((block) => [propertiesOf(block).Id, block]))
  const rows = [...text.matchAll(/^(\S{1,128}) ([a-z-]{1,20}) ([a-z]{1,20})$/gm)]
  const own = new Set(matches(text, /^own (\S+)$/gm))
  return rows.flatMap(([, name = '', load, word = '']): GuestUnit[] => {
    const state = Object.hasOwn(UNIT_STATES, word) ? UNIT_STATES[word] : undefined
    if (!state || !UNIT_NAME.test(name)) return []
    const restarts = Number(propertiesOf(ends.get(name) ?? '').NRestarts)
    if (state !== 'failed' && restarts >= LOOP_RESTARTS && !isRestartLoop(ends.get(name)))
      return [{ name, state, restarts }]
    if (state !== 'failed' && !isRestartLoop(ends.get(name)))
      return [own.has(name) ? { name, state, isOwn: true } : { name, state }]
    return load === 'loaded' ? [{ name, state, end: endOf(ends.get(name)) }] : []
  })
}

export const plainPath = (path: string): string => path.slice(0, 100).replace(/[^\w./@-]/g, '_')

/** `mnt-my\x2dmedia.mount` is /mnt/my-media (man systemd.unit, "String escaping"). */
const parseFailedMounts = (text: string): MissingMount[] =>
  [...text.matchAll(/^(\S{1,250})\.mount loaded failed$/gm)]
    .slice(0, MAX.mounts)
    .map(([, name = '']) => {
      const path = `/${name}`
        .replaceAll('-', '/')
        .replace(/(?:\\x[0-9a-f]{2})+/g, (bytes) =>
          Buffer.from(bytes.replaceAll('\\x', ''), 'hex').toString(),
        )
      return { path: plainPath(path), isDevice: false }
    })

const parseFstab = (text: string): MissingMount[] =>
  [...text.matchAll(/^(device|other) (\/.*)$/gm)].map(([, source, path = '']) => ({
    path: plainPath(path.replaceAll('\\040', ' ')),
    isDevice: source === 'device',
  }))

const parsePaths = (text: string): string[] =>
  [
    ...new Set(
      text
        .replaceAll('\\040', ' ')
        .match(/^\/.*$/gm)
        ?.map(plainPath),
    ),
  ]
    .sort()
    .slice(0, MAX.mounts)

/** man systemd.exec, $SERVICE_RESULT. */
const RESULT =
  /^(?:exit-code|signal|core-dump|timeout|watchdog|oom-kill|start-limit-hit|resources|protocol)$/

const endOf = (block = ''): GuestUnit['end'] => {
  const properties = propertiesOf(block)
  const { Type, Result = '', ExecMainStatus = '', UnitFileState } = properties
  if (!Type || !/^\d{1,3}$/.test(ExecMainStatus)) return undefined
  const known = RESULT.test(Result) ? Result : 'unknown'
  const result = wasStopped(properties) ? 'stopped' : known
  const kind = { isOneShot: Type === 'oneshot', isEnabled: isEnabled(UnitFileState) }
  return { result, status: Number(ExecMainStatus), ...kind }
}

type Listed = GuestContainer & { id: string; published: ListeningPort[] }

const parseContainers = (text: string): Listed[] => {
  const restarts = new Map(
    [...text.matchAll(/^restarts (\w{64}) (\d{1,9})$/gm)].map(([, id, n]) => [id, Number(n)]),
  )
  const rows = [...text.matchAll(/^([0-9a-f]{64})\|([^|\n]*)\|([^|\n]{1,80})\|(.*)$/gm)]
  const listed = rows.flatMap(([, id = '', names = '', status = '', ports = '']): Listed[] => {
    // Legacy links add names such as `web/db`.
    const name = names.split(',').find((one) => CONTAINER_NAME.test(one))
    const state = stateIn(status)
    if (!name || !state) return []
    const code = /^\w+ \((\d{1,3})\)/.exec(status)?.[1]
    const health = /\((?:health: )?(healthy|unhealthy|starting)\)/.exec(status)?.[1]
    return [
      {
        ...{ id, name, state, published: publishedIn(ports, name) },
        exitCode: code === undefined ? undefined : Number(code),
        health: health as GuestContainer['health'],
        isLooping: state === 'restarting' || (restarts.get(id) ?? 0) >= LOOP_RESTARTS,
        ...(restarts.get(id) ? { hasCrashed: true } : {}),
        isYoung: /^Up .*(?:second|minute)/.test(status),
      },
    ]
  })
  return uniqueBy(listed, ({ name }) => name).sort((a, b) => (a.name < b.name ? -1 : 1))
}

/** The second half are words of Podman (cmd/podman/containers/ps.go). */
const STATE_WORD = /^(?:Exited|Restarting|Created|Dead|Paused|Initialized|Stopping|Removing)\b/

/** The state in the `Status` of `docker ps` (moby container/state.go). */
export const stateIn = (status: string): string | undefined => {
  if (status.startsWith('Up ')) return status.endsWith('(Paused)') ? 'paused' : 'running'
  if (status === 'Removal In Progress') return 'removing'
  return STATE_WORD.exec(status)?.[0].toLowerCase()
}

const MAX_RANGE = 20

/** `0.0.0.0:8080->80/tcp, [::]:9000-9001->9000-9001/udp` */
const publishedIn = (ports: string, name: string): ListeningPort[] =>
  ports.split(', ', MAX.ports).flatMap((entry) => {
    const [, address = '', first, last = first, protocol] =
      /^(\S{1,50}):(\d{1,5})(?:-(\d{1,5}))?->[\d-]{1,11}\/(tcp|udp)$/.exec(entry) ?? []
    if (!protocol) return []
    const length = Math.min(Number(last) - Number(first) + 1, MAX_RANGE)
    return Array.from({ length }, (_, i) => ({
      port: Number(first) + i,
      protocol: protocol as ListeningPort['protocol'],
      isLocal: /^(?:127\.|\[?::1\]?$)/.test(address),
      owner: { kind: 'container' as const, name },
    }))
  })

/** 127.0.0.0/8, also mapped into IPv6, and ::1, in the little-endian words of /proc/net. */
const LOOPBACK = /^(?:(?:0{16}FFFF0000)?\w{6}7F|0{24}01000000)$/

const parseBindings = (text: string): Inside['bindings'] =>
  [...text.matchAll(/^tcp6? ([0-9A-F]{8,32}):([0-9A-F]{4})\b/gm)]
    .map(([, address = '', port = '']) => ({ address, port: Number.parseInt(port, 16) }))
    .filter(({ address }) => !LOOPBACK.test(address))
    .slice(0, MAX.ports)

/** Docker's own list comes first: without its proxy, a published port has no socket. */
const parsePorts = (text: string, containers: Listed[]): ListeningPort[] => {
  const rows = text.matchAll(/^(tcp|udp)6? ([0-9A-F]{8,32}):([0-9A-F]{4}) ?(.{0,400})$/gm)
  const sockets = [...rows].map(([, protocol, address = '', port = '', cgroup = '']) => ({
    port: Number.parseInt(port, 16),
    protocol: protocol as ListeningPort['protocol'],
    isLocal: LOOPBACK.test(address),
    owner: ownerOf(cgroup, containers),
  }))
  const all = [...containers.flatMap(({ published }) => published), ...sockets]
  const ports = new Map<string, ListeningPort>()
  // The stub of systemd-resolved shares port 53 with a DNS server, which is the one that counts.
  for (const one of all.sort((a, b) => Number(a.isLocal) - Number(b.isLocal))) {
    const key = `${one.port}/${one.protocol}`
    if (one.port > 0 && one.port < 65_536 && !ports.has(key)) ports.set(key, one)
  }
  return [...ports.values()]
    .sort((a, b) => a.port - b.port || a.protocol.localeCompare(b.protocol))
    .slice(0, MAX.ports)
}

/** docker.service holds the ports of all containers, so it is never the owner of one. */
const ownerOf = (cgroup: string, containers: Listed[]): ServiceOwner | undefined => {
  const id = /docker[/-]([0-9a-f]{64})/.exec(cgroup)?.[1]
  const container = containers.find((one) => one.id === id)
  if (id) return container && { kind: 'container', name: container.name }
  const steps = cgroup.split('/')
  const ofOpenRc = /^0::\/openrc\.([^/]+)/.exec(cgroup)?.[1]
  const names = ofOpenRc ? [`${ofOpenRc}.service`] : steps.includes('system.slice') ? steps : []
  const name = names.find((step) => UNIT_NAME.test(step))
  return name && !/^(?:docker|snap\.docker\.dockerd)\.service$/.test(name)
    ? { kind: 'unit', name }
    : undefined
}

/** Like df, leaves the blocks that are reserved for root out of the total. */
const parseFileSystems = (text: string): FileSystem[] => {
  const rows = [...text.matchAll(/^((?:\d{1,20} ){6})(\/.*)$/gm)]
  const found = rows.flatMap(([, figures = '', path = '']): FileSystem[] => {
    const [size = 0, blocks = 0, free = 0, available = 0, files = 0, freeFiles = 0] = figures
      .split(' ')
      .map(Number)
    const used = (blocks - free) * size
    const total = used + available * size
    if (used < 0 || total <= 0 || total > Number.MAX_SAFE_INTEGER) return []
    const hasInodes = files > 0 && freeFiles <= files
    return [
      {
        mount: plainPath(path),
        bytes: { used, total },
        inodes: hasInodes ? { used: files - freeFiles, total: files } : undefined,
      },
    ]
  })
  return uniqueBy(found, ({ mount }) => mount)
}
