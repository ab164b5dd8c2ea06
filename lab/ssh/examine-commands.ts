/** What the simulated guests show when their services are examined. Formats: test/recordings/inside/. */
import { countWork, type Running } from '../world/conduct.ts'
import { DOCKER_IN, insideOf, type LabUnit } from '../world/insides.ts'
import { answerFor, answerOn } from '../world/listeners.ts'
import { type Answer, lines } from '../world/place.ts'
import { type Guest, isRunning } from '../world/types.ts'
import type { World } from '../world/world.ts'

const unix = (ms: number): number => Math.floor(ms / 1000)
const iso = (ms: number): string => new Date(ms).toISOString()
const bootOf = (guest: Guest): number => guest.states.at(-1)?.since ?? 0

export const endedRows = (guest: Guest, { docker, now }: World): string[] => [
  `now ${unix(now())}`,
  `daemon ${unix(bootOf(guest))}`,
  ...docker.containers.flatMap((one) => {
    const { running, since } = docker.stateOf(one)
    const { isByHand, isOutOfMemory = false } = one.state
    const ports = one.ports.map(({ host }) => ` ${host}`).join('')
    const times = `${iso(Math.min(since, one.startedAt ?? since))} ${iso(since)}`
    return running
      ? []
      : `${one.id} ${isByHand ? 'hand' : 'self'} ${isOutOfMemory} policy=${one.restart} ${times}${ports}${one.startError ? ' error' : ''}`
  }),
]

export const memberRows = ({ docker }: World): string[] =>
  docker.containers.map((one) => {
    const { id, networkOf, project = '', service = '', dependsOn = [] } = one
    const { running, since } = docker.stateOf(one)
    const started = iso(running ? since : (one.startedAt ?? since))
    const needs = dependsOn.map((name) => `${name}:service_started:false`).join()
    return `${id} ${started} ${networkOf ? `container:${networkOf}` : 'bridge'} "${project}" "${service}" "${needs}"`
  })

export const connectionRows = (guest: Guest, world: World): string[] =>
  (insideOf(guest).servers ?? []).flatMap(({ vmid, port }) => {
    const server = world.guest(vmid)
    if (!server || !isRunning(server) || answerOn(server, port, world) === 'closed') return []
    const address = Buffer.from(server.net.ip.split('.').map(Number).reverse()).toString('hex')
    return `to ${`${address} ${port.toString(16).padStart(4, '0')}`.toUpperCase()}`
  })

const ENDED_BY_ITSELF = [
  'Type=simple',
  'ExecMainExitTimestampMonotonic=1000',
  'ExecMainCode=1',
  'ActiveState=inactive',
  'UnitFileState=enabled',
  'ActiveExitTimestampMonotonic=1200',
]

const LEFT_OUT = ['ActiveState=inactive', 'InactiveExitTimestampMonotonic=0', 'RanBeforeBoot=yes']

const queuedOf = ({ conduct }: Running, ports: readonly number[]): readonly number[] =>
  conduct?.answers === 'silent' && !conduct.isAccepting ? ports : []

/** `queued`: all ports of its network on which connections wait. */
const processRows = (service: Running, queued: readonly number[], now: number): string[] => [
  `processes 2 ${service.conduct?.isFrozen ? 2 : 0} 0 ${countWork(service, now)}`,
  ...queued.map((port) => `queued ${port.toString(16).toUpperCase().padStart(4, '0')}`),
]

const describeError = ({ data }: Guest, pidFile?: string): string =>
  pidFile
    ? `A server is already running (pid: 51, file: ${pidFile}).`
    : (data?.configError ?? 'fatal: the main worker has died')
const NO_PROCESSES = 'processes 0 0 0 0 0'

const unitRows = (name: string, guest: Guest, { now }: World): string[] => {
  const unit = insideOf(guest).units.find((one) => one.name === name)
  if (!unit) return ['missing', NO_PROCESSES]
  const queued = insideOf(guest).units.flatMap((one) =>
    one.state === 'active' ? queuedOf(one, one.tcp) : [],
  )
  const runs = unit.state === 'active' || unit.state === 'activating'
  return [
    `started ${iso(unit.startedAt ?? bootOf(guest)).replace(/\.\d+/, '')}`,
    ...(unit.state === 'inactive' && unit.hasEndedByItself ? ENDED_BY_ITSELF : []),
    ...(unit.wasLeftOut ? LEFT_OUT : []),
    ...insideOf(guest)
      .units.filter((one) => one.name === unit.requires)
      .map((one) => `needs ${one.name} ${one.state}`),
    ...(unit.lacks ? [`needs ${unit.lacks} inactive`] : []),
    ...(runs ? processRows(unit, queued, now()) : [NO_PROCESSES]),
    ...(unit.crashes ?? []).map(({ at, result }) => `crashed ${unix(at)}.000000 ${result}`),
    ...(unit.isBroken ? [describeError(guest, unit.pidFile)] : unitLog(unit, guest)).map(
      (line) => `log ${line}`,
    ),
  ]
}

export const unitLog = ({ name, state, isBroken }: LabUnit, guest: Guest): string[] => [
  `Started ${name}.`,
  ...(isBroken ? [describeError(guest)] : []),
  ...(state === 'failed' ? [`${name}: Failed with result 'exit-code'.`] : []),
  ...(state === 'inactive' ? [`Stopped ${name}.`] : []),
]

const containerRows = (name: string, guest: Guest, { docker, now }: World): string[] => {
  const container = guest.vmid === DOCKER_IN ? docker.find(name) : undefined
  if (!container) return []
  const { running, since } = docker.stateOf(container)
  const ports = container.ports.map(({ inside }) => inside)
  return [
    `started ${iso(running ? since : (container.startedAt ?? Math.min(since, bootOf(guest))))}`,
    ...(running ? processRows(container, queuedOf(container, ports), now()) : [NO_PROCESSES]),
    ...container.log
      .slice(-8)
      .map(({ text, at, firstAt }) =>
        firstAt ? `said ${iso(firstAt)} ${iso(at)} ${text}` : `log ${text}`,
      ),
    ...(!running && container.startError ? [`log ${container.startError}`] : []),
  ]
}

const installingRows = (guest: Guest, { now }: World): string[] => {
  const { installingSince } = insideOf(guest)
  return installingSince ? [`installing ${unix(now() - installingSince)}`] : []
}

export const activityRows = (guest: Guest, world: World): string[] => {
  const { shell } = insideOf(guest)
  const rows = installingRows(guest, world)
  if (shell)
    rows.push(`terminal ${unix(world.now() - shell.usedAt)} ${shell.isBusy ? 'busy' : 'quiet'}`)
  return rows
}

const upgradeRows = (guest: Guest): string[] => {
  const { upgradedUnit, updatedAt, units } = insideOf(guest)
  if (!upgradedUnit || !updatedAt) return []
  return [
    `upgraded ${upgradedUnit} ${unix(updatedAt)} ${unix(updatedAt)}`,
    ...units.flatMap(({ name, stoppedAt }) =>
      stoppedAt ? `stopped ${name} ${unix(stoppedAt)}` : [],
    ),
  ]
}

/** `suspects`: `unit:NAME` or `container:NAME`. */
export const serviceRows = (suspects: readonly string[], guest: Guest, world: World): string[] => {
  const { updatedAt } = insideOf(guest)
  return [
    `now ${unix(world.now())}`,
    ...(updatedAt ? [`updated ${unix(updatedAt)}`] : []),
    ...installingRows(guest, world),
    ...upgradeRows(guest),
    ...suspects.flatMap((suspect) => {
      const name = suspect.slice(suspect.indexOf(':') + 1)
      const rowsOf = suspect.startsWith('unit:') ? unitRows : containerRows
      return [`service ${suspect}`, ...rowsOf(name, guest, world)]
    }),
  ]
}

const SLOW_S = 20
const SERVFAIL = 2

/** Whatever answers has the keyword. The first argument is the VMID. */
export const askHttp = (
  [, url = '', keyword = '', limit, other]: string[],
  guest: Guest,
  world: World,
): Answer => {
  const { port, protocol } = new URL(url)
  const asked = Number(other || port || (protocol === 'https:' ? 443 : 80))
  const answer = answerFor(guest, asked, world, url)
  const after = (s: number, line: string): Answer => ({ ...lines(line), takes: s * 1000 })
  const limitS = Number(limit)
  if (insideOf(guest).firewall === 'inside')
    return after(limitS, `missing 000 0.000000 ${limitS}.001 28`)
  if (answer === 'closed') return lines('missing 000 0.000000 0.000100 7')
  if (answer === 'slow' && limitS > SLOW_S)
    return after(SLOW_S, `found 200 0.000100 ${SLOW_S}.001 0`)
  if (answer === 'silent' || answer === 'slow')
    return after(limitS, `missing 000 0.000100 ${limitS}.001 28`)
  const programs = [...insideOf(guest).units, ...world.docker.containers]
  if (answer === 503 && programs.some(({ conduct }) => conduct?.isInMaintenance))
    return lines('maintenance', 'missing 503 0.000100 0.004000 0')
  const page = `page ${Buffer.from(keyword).toString('base64')}`
  return lines(page, `${answer < 500 ? 'found' : 'missing'} ${answer} 0.000100 0.004000 0`)
}

export const askPort = ([, port, query, limit]: string[], guest: Guest, world: World): Answer => {
  const answer = answerOn(guest, Number(port), world)
  const isDropped = insideOf(guest).firewall === 'inside'
  if (answer === 'closed' || (isDropped && !query)) return { out: 'refused' }
  if (!query) return { out: 'open', takes: 1000 }
  return isDropped || typeof answer === 'string'
    ? { out: 'silent', takes: Number(limit) * 1000 }
    : { out: `rcode ${answer >= 500 ? SERVFAIL : 0}` }
}

/** Each row has a word of the client's opening, the answer of a working server, and that of one that is not ready. */
const FIRST_ANSWERS = [
  ['PING', '+PONG\r\n', '-LOADING Redis is loading the dataset in memory\r\n'],
  ['MQTT', '\x20\x02\0\x05', '\x20\x02\0\x03'],
  ['mysql', '\x03\0\0\0\xff\x6a\x04', '\x03\0\0\0\xff\x10\x04'],
  ['postgres', 'R\0\0\0\x08\0\0\0\x03', 'E\0\0\0\x13SFATAL\0C57P03\0\0'],
  ['', '220 Ready\r\n', '421 Try again later\r\n'],
] as const

export const askProtocol = (
  [, port, limit, , opening = '']: string[],
  guest: Guest,
  world: World,
): Answer => {
  const answer = answerOn(guest, Number(port), world)
  if (answer === 'closed' || insideOf(guest).firewall === 'inside') return { out: 'refused' }
  if (typeof answer === 'string') return { out: 'silent', takes: Number(limit) * 1000 }
  const [, ready, unready] = FIRST_ANSWERS.find(([word]) =>
    Buffer.from(opening, 'hex').includes(word),
  )!
  return {
    out: `received ${Buffer.from(answer === 503 ? unready : ready, 'latin1').toString('hex')}`,
  }
}
