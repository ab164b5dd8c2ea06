/** Starts, stops and restarts containers. */

import * as z from 'zod'
import { minutes } from '../../base/clock.ts'
import { keyOf } from '../../base/keys.ts'
import {
  type ActionTool,
  defineActionTool,
  type PreparedAction,
  type ReadBack,
  type ToolContext,
} from '../define-tool.ts'
import { PROPOSABLE_CHANGE } from '../presets.ts'
import { readUntilExpected } from '../verify.ts'
import {
  type ContainerState,
  containerInput,
  describeState,
  engineError,
  findContainer,
  findHost,
  hostInput,
  outcomeOf,
  runEngine,
  steadyState,
  throwUnreadable,
} from './engine.ts'

type ContainerPowerTool = Pick<
  ActionTool,
  'name' | 'title' | 'description' | 'rules' | 'words' | 'proof' | 'idempotent'
> & {
  verb: 'start' | 'stop' | 'restart'
  undo: string
  goes: string
  whyNot(state: string, label: string): string | undefined
  /** Whether the container is in the expected state. */
  isExpected(now: Inspected, before: Inspected): boolean
}

type Inspected = { state: string; startedAt: string; id: string }

/** Docker waits 10 s for a container to stop, and a database may take a minute to start. */
const TIME_LIMIT_MS = minutes(2)
/** The time comes last, because Podman writes it with spaces. */
const STATE = '{{.State.Status}} {{.Id}} {{.State.StartedAt}}'

/** `restarting`: it has exited, and waits for its next attempt. `stopped` is a state of Podman. */
const DOWN = ['created', 'exited', 'stopped', 'dead', 'restarting']

const containerPowerTool = ({
  verb,
  undo,
  goes,
  whyNot,
  isExpected,
  ...tool
}: ContainerPowerTool) =>
  defineActionTool({
    ...tool,
    topic: 'containers',
    scope: 'operate',
    tasks: [],
    input: () => z.strictObject({ host: hostInput, container: containerInput }),
    key: ({ host, container }) => keyOf('container', host.toLowerCase(), container),
    async prepare(context, { host: wanted, container }): Promise<PreparedAction> {
      const host = findHost(context, wanted)
      const row = await findContainer(context, host, container)
      const before = await inspect(context, host, container)
      const label = `${container} on ${host}`
      const mustRecover = verb === 'restart' && row.health === 'unhealthy'
      return {
        label,
        targets: [{ kind: 'container', id: `${host}/${container}` }],
        fingerprint: `${before.id} ${steadyState(before.state)}`,
        plan: {
          before: `${label} is ${describeState(row)}.`,
          calls: [`ssh ${host} docker ${verb} ${container}`],
          expected: `${label} is ${verb === 'stop' ? 'exited' : 'running'}.`,
          undo,
          goes,
          stays: 'Its image, volumes and other data',
        },
        whyNot: whyNot(before.state, label),
        interruptsNothing:
          verb !== 'stop' && (DOWN.includes(before.state) || row.health === 'unhealthy'),
        run: async ({ stopped }) => ({
          outcome: runEngine(context, host, [verb, container], {
            timeoutMs: TIME_LIMIT_MS,
            signal: stopped,
          }).then((done) => outcomeOf(done)),
        }),
        resume: async () => ({ result: 'ok' }),
        readBack: (_since, retry) =>
          readBack(context, { host, container, label, before, isExpected, mustRecover }, retry),
      }
    },
  })

const inspect = async (
  context: ToolContext,
  host: string,
  container: string,
): Promise<Inspected> => {
  const done = await runEngine(context, host, [
    'container',
    'inspect',
    '--format',
    STATE,
    container,
  ])
  if (done.code !== 0) throw engineError(host, done)
  const [, state = '', id = '', startedAt = ''] =
    /^([a-z]{1,20}) (\w{12})\w* (\d{4}-.{1,60})$/.exec(done.stdout.trim()) ?? throwUnreadable(host)
  return { state, id, startedAt }
}

type PowerTarget = Pick<ContainerPowerTool, 'isExpected'> & {
  host: string
  container: string
  label: string
  before: Inspected
  /** It was unhealthy, so running is no proof: its health check has to pass. */
  mustRecover: boolean
}

const readBack = (
  context: ToolContext,
  { host, container, label, before, isExpected, mustRecover }: PowerTarget,
  retry: boolean,
): Promise<ReadBack> => {
  let health: ContainerState['health']
  const waiting = mustRecover && { everyMs: 1000, isUnderWay: async () => health === 'starting' }
  return readUntilExpected({ clock: context.clock, label, retry, ...waiting }, async () => {
    const now = await inspect(context, host, container)
    if (mustRecover) health = (await findContainer(context, host, container)).health
    return {
      asExpected: isExpected(now, before) && (!mustRecover || health === 'healthy'),
      text: `${label} is ${now.state}${health ? `, ${health}` : ''}.`,
      data: { host, container, state: now.state },
    }
  })
}

const ALIVE = ['running', 'paused', 'restarting']

export const dockerStart = containerPowerTool({
  name: 'docker_start',
  title: 'Start a container',
  description: 'Starts a stopped Docker or Podman container on a host.',
  verb: 'start',
  proof: 'the container is running',
  idempotent: true,
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'YELLOW',
      reason: 'a started container can be stopped again',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
    exemptions: ['asking at level 3'],
  },
  words: {
    action: 'Start {label}',
    button: 'Start',
    event: 'start of',
    noun: 'Start',
    doing: 'being started',
    afterFailure: 'See docker_logs.',
  },
  undo: 'docker_stop',
  goes: 'Nothing',
  whyNot: (state, label) => (state === 'running' ? `${label} is already running.` : undefined),
  isExpected: ({ state }) => state === 'running',
})

export const dockerStop = containerPowerTool({
  name: 'docker_stop',
  title: 'Stop a container',
  description:
    'Stops a running Docker or Podman container on a host. After 10 s, the container is killed. docker_start starts it again.',
  verb: 'stop',
  proof: 'the container is not running',
  idempotent: true,
  rules: {
    tier: {
      lowest: 'YELLOW',
      highest: 'YELLOW',
      reason: 'a stopped container can be started again',
    },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
  },
  words: {
    action: 'Stop {label}',
    button: 'Stop',
    event: 'stop of',
    noun: 'Stop',
    doing: 'being stopped',
  },
  undo: 'docker_start',
  goes: 'Downtime until it is started again',
  whyNot: (state, label) =>
    ALIVE.includes(state) ? undefined : `${label} is not running; it is ${state}.`,
  isExpected: ({ state }) => !ALIVE.includes(state),
})

export const dockerRestart = containerPowerTool({
  name: 'docker_restart',
  title: 'Restart a container',
  description: 'Stops a Docker or Podman container on a host and starts it again.',
  verb: 'restart',
  proof:
    'the container is running, with a new start time; an unhealthy one passes its health check',
  rules: {
    tier: { lowest: 'YELLOW', highest: 'YELLOW', reason: 'the container starts again by itself' },
    taint: 'if suspicious',
    ...PROPOSABLE_CHANGE,
    exemptions: ['asking at level 3'],
  },
  words: {
    action: 'Restart {label}',
    button: 'Restart',
    event: 'restart of',
    noun: 'Restart',
    doing: 'being restarted',
    afterFailure: 'See docker_logs.',
  },
  undo: 'none; it runs as before',
  goes: 'Brief downtime; open connections drop',
  whyNot: (state, label) =>
    state === 'paused' ? `${label} is paused. Unpause it first.` : undefined,
  // The state proves nothing, because the container was running before.
  isExpected: (now, before) => now.state === 'running' && now.startedAt !== before.startedAt,
})
