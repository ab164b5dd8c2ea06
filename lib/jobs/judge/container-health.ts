/** Whether the Docker containers that ran before an update still work. */
import { minutes } from '../../base/clock.ts'
import { nameOf } from '../../base/sanitize.ts'
import { PREFIX } from '../../cluster/inside/compose.ts'
import type { GuestContainer } from '../../cluster/inside/types.ts'
import { guestScript } from '../../cluster/machine.ts'

const REPLICA = ['project', 'service', 'container-number']
  .map((label) => `{{index .Config.Labels "${PREFIX}${label}"}}`)
  .join('/')

/** Its arguments are containers. Durations are in ns, and 0 stands for Docker's default. */
export const INSPECT = guestScript(
  'updates-containers',
  `timeout -s KILL 20 docker container inspect --format '{{.ID}} {{.RestartCount}} policy={{.HostConfig.RestartPolicy.Name}} {{.HostConfig.AutoRemove}}{{with .Config.Healthcheck}} {{json .StartPeriod}} {{json .Interval}} {{.Retries}}{{end}} replica=${REPLICA}' "$@"`,
)

/** `isPassing`: from `docker run --rm`. `startsMs`: how long its health can stay "starting". */
type Details = {
  restarts: number
  hasPolicy: boolean
  isPassing: boolean
  startsMs: number
  /** Its project, service and number, which stay when Compose gives it another name. */
  replica: string | undefined
}
export type InspectedContainer = GuestContainer & Partial<Details>

const ROW =
  /^(\w{64}) (\d{1,9}) policy=([a-z-]{0,20}) (true|false)(?: (\d{1,19}) (\d{1,19}) (\d{1,9}))?(?: replica=(?:([\w.-]{1,128}\/[\w.-]{1,128}\/\d{1,9})|.*))?$/gm

export const withDetails = (
  containers: readonly GuestContainer[],
  output: string,
): InspectedContainer[] => {
  const rows = new Map<string | undefined, string[]>(
    [...output.matchAll(ROW)].map((row) => [row[1], row]),
  )
  return containers.map((container) => {
    const [, id, restarts, policy, isRemoved, period = 0, interval, retries, replica] =
      rows.get(container.id) ?? []
    if (!id) return container
    const checksNs = (Number(interval) || 30e9) * ((Number(retries) || 3) + 1)
    return {
      ...container,
      restarts: Number(restarts),
      hasPolicy: policy !== '' && policy !== 'no',
      isPassing: isRemoved === 'true',
      replica,
      startsMs: (Number(period) + checksNs) / 1e6,
    }
  })
}

/** `needsMs`: it may take this long to pass. */
export type ContainerHealthFault = {
  text: string
  needsMs?: number | undefined
  isStopped?: true
  isUnhealthy?: true
  name?: string
}

/** An application often ends once or twice before its database answers. */
const SETTLES_MS = minutes(1)

/**
 * The function that it returns judges one look, at a time in ms. The restarts of a container that
 * `before` lacks count from the first look.
 */
export const watchContainers = (
  names: readonly string[],
  before: readonly InspectedContainer[] = [],
) => {
  const runOf = ({ id, restarts }: InspectedContainer): string => `${id} ${restarts}`
  const runs = new Map(
    before.filter(({ id }) => id).map((one) => [one.name, { run: runOf(one), since: -Infinity }]),
  )
  const hasJustRestarted = (now: InspectedContainer, at: number): boolean => {
    if (now.restarts === undefined) return now.isLooping === true
    const last = runs.get(now.name)
    if (last?.run !== runOf(now))
      runs.set(now.name, { run: runOf(now), since: last ? at : -Infinity })
    return now.restarts > 0 && at - runs.get(now.name)!.since < SETTLES_MS
  }
  const judge = (
    now: InspectedContainer | undefined,
    at: number,
  ): ContainerHealthFault | undefined => {
    if (!now) return { text: 'is gone' }
    if (now.state === 'restarting') return { text: 'keeps restarting' }
    if (now.state === 'exited' && now.end?.isByHand)
      return { text: 'does not run', isStopped: true }
    if (now.state !== 'running')
      return now.exitCode === 0 && !now.hasPolicy ? undefined : { text: 'does not run' }
    if (hasJustRestarted(now, at)) return { text: 'keeps restarting' }
    if (before.find(({ name }) => name === now.name)?.health !== 'healthy') return undefined
    if (now.health === 'starting') return { text: 'is not healthy yet', needsMs: now.startsMs }
    return now.health === 'unhealthy' ? { text: 'is unhealthy', isUnhealthy: true } : undefined
  }
  return (containers: readonly InspectedContainer[], at: number): ContainerHealthFault[] =>
    names.flatMap((name) => {
      const replica = before.find((one) => one.name === name)?.replica
      const now =
        containers.find((one) => one.name === name) ??
        containers.find((one) => replica && one.replica === replica)
      const fault = judge(now && { ...now, name }, at)
      return fault ? { ...fault, name, text: `the container ${nameOf(name)} ${fault.text}` } : []
    })
}
