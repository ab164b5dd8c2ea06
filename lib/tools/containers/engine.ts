/**
 * Runs Docker or Podman commands over SSH on the configured hosts. Arguments are validated and
 * passed as words, never as a shell line.
 */
import * as z from 'zod'
import { seconds } from '../../base/clock.ts'
import { AppError, toAppError } from '../../base/errors.ts'
import { harmless, nameOf } from '../../base/sanitize.ts'
import { stateIn } from '../../cluster/inside/parse.ts'
import type { WriteOutcome } from '../../cluster/proxmox/types.ts'
import type { ExecResult } from '../../cluster/ssh/exec.ts'
import { refusal, type ToolContext } from '../define-tool.ts'
import { joinNames, unknownName } from '../find-target.ts'

export const hostInput = z
  .string()
  .regex(/^[a-zA-Z0-9][\w.-]{0,99}$/, 'expected the name of a host')
  .meta({ description: 'Name of a configured host with containers.' })

/** The format that Docker requires. It can never be a flag. */
export const containerInput = z
  .string()
  .regex(/^[a-zA-Z0-9][\w.-]{0,127}$/, 'expected the name of a container')
  .meta({ description: 'Name of the container.' })

export type ContainerState = {
  id: string
  name: string
  image: string
  /** running, exited, paused, restarting, created, dead. */
  state: string
  /** Time in that state, as Docker reports it: `5 days`. */
  since: string
  exitCode?: number | undefined
  health?: 'healthy' | 'unhealthy' | 'starting' | undefined
  /** `8080->80/tcp` */
  ports: string[]
  project?: string | undefined
  service?: string | undefined
}

const TIMEOUT_MS = seconds(15)
const COMMAND_NOT_FOUND = 127

type Ssh = NonNullable<ToolContext['ssh']>

export const requireSsh = ({ ssh }: Pick<ToolContext, 'ssh'>): Ssh => {
  if (ssh) return ssh
  throw refusal(
    'ssh',
    'conflict',
    'No SSH key is configured, so containers cannot be reached.',
    'Connect SSH at /settings/ssh, or add a key to jarvis.yaml: ssh: { keyFile: secrets/ssh_key }.',
  )
}

/** Throws `conflict` if none are configured. */
export const requireHosts = ({
  containerHosts,
}: Pick<ToolContext, 'containerHosts'>): readonly string[] => {
  if (containerHosts.length > 0) return containerHosts
  throw refusal(
    'hosts',
    'conflict',
    'No container hosts are configured.',
    'Add them to jarvis.yaml: containers: { hosts: [NAME] }.',
  )
}

/** Finds a configured host by name. Throws `not-found` with a similar name. */
export const findHost = (context: ToolContext, wanted: string): string => {
  const hosts = requireHosts(context)
  const found = hosts.find((h) => h.toLowerCase() === wanted.toLowerCase())
  if (found !== undefined) return found
  throw unknownName('container host', wanted, hosts, `Container hosts: ${joinNames(hosts)}.`)
}

/** Runs `docker`, or `podman` where there is no Docker. */
export const runEngine = async (
  context: ToolContext,
  host: string,
  words: readonly string[],
  options: { timeoutMs?: number; signal?: AbortSignal } = {},
): Promise<ExecResult> => {
  const ssh = requireSsh(context)
  const execOptions = { timeoutMs: TIMEOUT_MS, ...options }
  const done = await ssh.exec(host, ['docker', ...words], execOptions)
  return done.code === COMMAND_NOT_FOUND ? ssh.exec(host, ['podman', ...words], execOptions) : done
}

export const lacksCompose = ({ stderr }: Pick<ExecResult, 'stderr'>): boolean =>
  /is not a docker command|unknown command: "?docker compose/i.test(stderr)

/** Omits the error text of the engine, because it can contain the name of a container. */
export const engineError = (host: string, done: ExecResult): AppError => {
  const { stderr, code, timedOut, lost } = done
  const next = `Try it on ${host}: docker ps`
  if (timedOut) return new AppError('timeout', `${host} did not answer in time.`, { next })
  if (lost) return new AppError('unreachable', `The SSH connection to ${host} was lost.`, { next })
  if (code === COMMAND_NOT_FOUND)
    return new AppError(
      'failed',
      `A shell without a terminal finds neither docker nor podman on ${host}.`,
      {
        next: `If docker ps works there by hand, link the program: ln -s "$(command -v docker)" /usr/local/bin/docker`,
      },
    )
  if (/permission denied/i.test(stderr))
    return new AppError('forbidden', `No permission to use Docker on ${host}.`, { next })
  if (lacksCompose(done))
    return new AppError('failed', `Docker on ${host} has no compose plugin.`, {
      next: 'Install the package docker-compose-plugin (or docker-compose-v2) there.',
    })
  if (/cannot connect|is the docker daemon running/i.test(stderr))
    return new AppError('failed', `The Docker daemon on ${host} is not running.`, { next })
  return new AppError('failed', `The container engine on ${host} failed (exit code ${code}).`, {
    next,
  })
}

/** All containers of a host, running or not, sorted by name. */
export const containersOn = async (
  context: ToolContext,
  host: string,
): Promise<ContainerState[]> => {
  const done = await runEngine(context, host, [
    'ps',
    '--all',
    '--no-trunc',
    '--format',
    '{{json .}}',
  ])
  if (done.code !== 0) throw engineError(host, done)
  return done.stdout
    .split('\n')
    .filter((line) => line.trim() !== '')
    .map((line) => parseContainer(line) ?? throwUnreadable(host))
    .sort((a, b) => (a.name < b.name ? -1 : 1))
}

export const throwUnreadable = (host: string): never => {
  throw new AppError(
    'failed',
    `Jarvis does not understand the output of the container engine on ${host}.`,
    {
      next: `Try it on ${host}: docker ps`,
    },
  )
}

/** Finds a container by name. Throws `not-found` with a similar name. */
export const findContainer = async (
  context: ToolContext,
  host: string,
  wanted: string,
): Promise<ContainerState> => {
  const all = await containersOn(context, host)
  const found = all.find((c) => c.name === wanted)
  if (found) return found
  const names = all.map((c) => c.name)
  throw unknownName('container', wanted, names, `On ${host}: ${joinNames(names)}.`)
}

/**
 * Runs `work` for each host. An unreachable host becomes a `failure` and does not affect the
 * others.
 */
export const forEachHost = <T>(hosts: readonly string[], work: (host: string) => Promise<T>) =>
  Promise.all(
    hosts.map(async (host) => {
      try {
        return { host, value: await work(host) }
      } catch (thrown) {
        return { host, failure: harmless(toAppError(thrown).message, 160) }
      }
    }),
  )

type Json = Record<string, unknown>

/** Reads a line of `ps --format json`: Docker returns strings, Podman lists and objects. */
export const parseContainer = (line: string): ContainerState | undefined => {
  if (!line.startsWith('{')) return undefined
  let row: Json
  try {
    row = JSON.parse(line) as Json
  } catch {
    return undefined
  }
  const status = textOf(row.Status)
  const labels = labelsOf(row.Labels)
  const [, code] = /^(?:Exited|Restarting) \((\d{1,3})\)/.exec(status) ?? []
  const [, health] = /\((?:health: )?(healthy|unhealthy|starting)\)/.exec(status) ?? []
  const name = textOf(Array.isArray(row.Names) ? row.Names[0] : row.Names).split(',')[0]
  const exit = code ?? (row.Exited === true ? textOf(row.ExitCode) : undefined)
  // Docker before 20.10 lists no `State`.
  const state = nameOf(textOf(row.State), 20).toLowerCase() || stateIn(status)
  if (!name || !state) return undefined
  return {
    id: nameOf(textOf(row.ID ?? row.Id), 80).slice(0, 12),
    name: nameOf(name, 128),
    image: nameOf(textOf(row.Image), 100),
    state,
    since: /^(?:Up|Exited \(\d{1,3}\)) ([\w ]{1,40}?)(?: ago)?(?: \(|$)/.exec(status)?.[1] ?? '',
    exitCode: exit === undefined ? undefined : Number(exit),
    health: health as ContainerState['health'],
    ports: portsOf(row.Ports),
    project: nameOr(labels['com.docker.compose.project'] ?? labels['io.podman.compose.project']),
    service: nameOr(labels['com.docker.compose.service']),
  }
}

const textOf = (value: unknown): string =>
  typeof value === 'string' ? value : typeof value === 'number' ? String(value) : ''

const nameOr = (text: unknown) => nameOf(textOf(text)) || undefined

/** Parses `a=b,c=d`. Values with a comma are cut off, but the labels read here have none. */
const labelsOf = (labels: unknown): Json => {
  if (labels && typeof labels === 'object') return labels as Json
  const pairs = textOf(labels).split(',')
  return Object.fromEntries(pairs.map((p) => [p.split('=')[0]!, p.slice(p.indexOf('=') + 1)]))
}

const portsOf = (ports: unknown): string[] => {
  if (Array.isArray(ports))
    return ports.flatMap((p: Json | null) =>
      p?.host_port
        ? [
            `${Number(p.host_port)}->${Number(p.container_port)}/${nameOf(textOf(p.protocol), 4) || 'tcp'}`,
          ]
        : [],
    )
  const found = textOf(ports).matchAll(/(\d{1,5}(?:-\d{1,5})?)->(\d{1,5}(?:-\d{1,5})?)\/(tcp|udp)/g)
  return [
    ...new Set([...found].map(([, outside, inside, kind]) => `${outside}->${inside}/${kind}`)),
  ]
}

/** `running 5 days, healthy`, `exited (1) 9 hours` */
export const describeState = ({ state, since, exitCode, health }: ContainerState): string => {
  const code = state !== 'running' && exitCode !== undefined ? ` (${exitCode})` : ''
  return `${state}${code}${since ? ` ${since}` : ''}${state === 'running' && health ? `, ${health}` : ''}`
}

/** The outcome of a command. Shortens the error text, which may come from the container. */
export const outcomeOf = ({
  code,
  stderr,
  lost,
  timedOut,
  cancelled,
}: ExecResult): WriteOutcome => {
  if (lost) return { result: 'failed', unknown: true, text: 'The connection was lost' }
  if (timedOut) return { result: 'failed', text: 'Time limit exceeded' }
  if (cancelled) return { result: 'failed', text: 'It was cancelled' }
  if (code === 0) return { result: 'ok' }
  const last = harmless(stderr.trim().split('\n').at(-1), 160)
  return { result: 'failed', text: last || `Exit code ${code}` }
}

/** For fingerprints: a container that keeps crashing changes between running and restarting. */
export const steadyState = (state: string): string => (state === 'restarting' ? 'running' : state)
