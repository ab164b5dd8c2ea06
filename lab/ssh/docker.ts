/**
 * The Docker containers in the management VM: two compose projects and two single containers. They
 * stop with the VM and start with it according to their restart policy.
 */
import { days, hours } from '../../lib/base/clock.ts'
import { begin, type Running } from '../world/conduct.ts'
import type { Guest } from '../world/types.ts'

export type Container = Running & {
  /** 64 hex digits. */
  id: string
  name: string
  image: string
  /** Jarvis follows the image only of a container that states its version. */
  version?: string | undefined
  command: string
  createdAt: number
  project?: string
  service?: string
  /** The services of its project that Compose starts before it. */
  dependsOn?: string[]
  /** The id of the container whose network it shares. */
  networkOf?: string
  ports: { host: number; inside: number }[]
  restart: 'no' | 'unless-stopped'
  health?: 'healthy' | 'unhealthy'
  restarts: number
  /** It ends right after each start, and Docker restarts it until it is stopped. */
  crashes?: boolean
  /** It runs with `--rm`. */
  isShortLived?: boolean
  /** Docker has failed to start it, with this error. */
  startError?: string | undefined
  /** Memory in use, in bytes. */
  memory: number
  state: {
    running: boolean
    since: number
    code: number
    isByHand?: boolean
    isOutOfMemory?: boolean
  }
  /** Of its last run (ms). */
  startedAt?: number
  /** A line with `firstAt` has been repeated since then, and a look gets both its times. */
  log: { at: number; text: string; firstAt?: number }[]
}

/** How a compose project was started. */
export type Stack = {
  files: string[]
  directory: string
  /** Given with `--env-file`. */
  envFiles: string[]
  /** Variables that only those files set. */
  variables: string[]
  /** Variables of the shell that it was started from. Nothing tells their values any more. */
  shellVariables?: string[]
}

export type Docker = ReturnType<typeof createDocker>

export const locateSettings = ({ name }: Container): string => `/opt/appdata/${name}/settings.json`

const isJson = (text: string): boolean => {
  try {
    JSON.parse(text)
    return true
  } catch {
    return false
  }
}

const MiB = 1024 ** 2
type ToolRequest = Pick<Container, 'name' | 'image' | 'command' | 'memory'> &
  Partial<Pick<Container, 'project' | 'service' | 'ports' | 'health' | 'restart' | 'restarts'>> & {
    stopped?: { ago: number; code: number }
    says: string[]
  }

const requests: ToolRequest[] = [
  {
    name: 'ai-llama-1',
    project: 'ai',
    service: 'llama',
    image: 'ghcr.io/ggml-org/llama.cpp:server',
    command: '/app/llama-server --port 8080',
    ports: [{ host: 8080, inside: 8080 }],
    health: 'healthy',
    memory: 2300 * MiB,
    says: [
      'main: server is listening on http://0.0.0.0:8080',
      'srv  update_slots: all slots are idle',
    ],
  },
  {
    name: 'ai-open-webui-1',
    project: 'ai',
    service: 'open-webui',
    image: 'ghcr.io/open-webui/open-webui:v0.6.34',
    command: 'bash start.sh',
    ports: [{ host: 3000, inside: 8080 }],
    health: 'healthy',
    memory: 640 * MiB,
    says: ['Application startup complete.', 'Uvicorn running on http://0.0.0.0:8080'],
  },
  {
    name: 'monitoring-prometheus-1',
    project: 'monitoring',
    service: 'prometheus',
    image: 'prom/prometheus:v3.6.0',
    command: '/bin/prometheus --config.file=/etc/prometheus/prometheus.yml',
    ports: [{ host: 9090, inside: 9090 }],
    memory: 210 * MiB,
    says: ['level=info msg="Server is ready to receive web requests."'],
  },
  {
    name: 'monitoring-grafana-1',
    project: 'monitoring',
    service: 'grafana',
    image: 'grafana/grafana:12.1.1',
    command: '/run.sh',
    ports: [{ host: 3001, inside: 3000 }],
    memory: 150 * MiB,
    stopped: { ago: hours(9), code: 0 },
    restarts: 4,
    says: [
      'logger=server msg="HTTP Server Listen"',
      'logger=sqlstore level=error msg="database is locked"',
    ],
  },
  {
    name: 'uptime-kuma',
    image: 'louislam/uptime-kuma:2',
    command: 'node server/server.js',
    ports: [{ host: 3002, inside: 3001 }],
    health: 'healthy',
    memory: 180 * MiB,
    says: ['[SERVER] INFO: Listening on port 3001'],
  },
  {
    name: 'old-import',
    image: 'debian:13-slim',
    command: 'sleep 60',
    restart: 'no',
    memory: MiB,
    stopped: { ago: days(3), code: 0 },
    says: ['done'],
  },
]

export const createDocker = ({
  now,
  host,
}: {
  now: () => number
  host: () => Guest | undefined
}) => {
  const began = now()
  const containers = requests.map((request, i): Container => {
    const { stopped, says, ...rest } = request
    const id = Array.from({ length: 64 }, (_, n) => ((i * 7 + n * 5 + 3) % 16).toString(16)).join(
      '',
    )
    const since = began - (stopped?.ago ?? days(5) + hours(i))
    return {
      id,
      ports: [],
      restart: 'unless-stopped',
      restarts: 0,
      createdAt: began - days(20) - hours(i),
      state: {
        running: !stopped,
        since,
        code: stopped?.code ?? 0,
        isByHand: rest.project !== undefined,
      },
      log: says.map((text, n) => ({ at: since - 5000 + n * 1000, text })),
      ...rest,
    }
  })

  /** The current state; no container runs while the VM is off. */
  const stateOf = ({ state, image, restart }: Container) => {
    const vm = host()?.states.at(-1)
    if (vm?.status !== 'running') return { running: false, since: vm?.since ?? 0, code: 137 }
    // Docker starts no container without a restart policy, and gives one that was cut off the code 255.
    if (restart === 'no' && state.running && state.since < vm.since && began < vm.since)
      return { running: false, since: vm.since, code: 255 }
    if (host()?.data?.images?.[image]?.isBad) return { ...state, running: false, code: 1 }
    return { ...state, since: state.running ? Math.max(state.since, vm.since) : state.since }
  }

  const set = (c: Container, running: boolean, code = 0) => {
    c.state = { running, since: now(), code, isByHand: !running }
    if (running) c.startedAt = now()
    c.log.push({
      at: now(),
      text: running ? (c.log[0]?.text ?? 'started') : 'received SIGTERM, exiting',
    })
    if (c.log.length > 500) c.log.splice(0, 100)
    if (running && c.health) c.health = 'healthy'
    if (running && c.image.startsWith('grafana/')) delete c.health
    if (running) begin(c)
  }

  const stacks = new Map<string, Stack>()
  /** Projects lie in /opt/stacks, unless a test puts them elsewhere. */
  const stackOf = (project: string): Stack =>
    stacks.get(project) ?? {
      files: [`/opt/stacks/${project}/compose.yaml`],
      directory: `/opt/stacks/${project}`,
      envFiles: [],
      variables: [],
    }

  return {
    containers,
    stacks,
    stackOf,
    stateOf,
    /** In a VM with files, a container also crashes for as long as it cannot read its settings. */
    isCrashing: (c: Container): boolean =>
      c.crashes === true || !isJson(host()?.data?.files?.[locateSettings(c)]?.text ?? '{}'),
    /** By name or by the beginning of the id. */
    find: (word: string) =>
      containers.find((c) => c.name === word) ??
      (word.length >= 3 ? containers.find((c) => c.id.startsWith(word)) : undefined),
    start: (c: Container) => stateOf(c).running || set(c, true),
    stop: (c: Container) => stateOf(c).running && set(c, false),
    restart: (c: Container) => set(c, true),
  }
}
