/**
 * Reads the temperatures of each node over SSH every 30 s. A failure is stored for its node and
 * does not affect anything else.
 */
import { type Clock, isWithin, minutes, seconds } from '../../base/clock.ts'
import { AppError, toAppError } from '../../base/errors.ts'
import { failed, type PollReadings, succeeded } from '../poll/readings.ts'
import type { Sensor, Temperatures } from '../state/types.ts'
import { runProbe, type SshAccess } from './command.ts'
import { isDrive, nearestToLimit, sensorProbe } from './parse-sensors.ts'
import type { Probe } from './scheduler.ts'

/** The failure of every node when there is no SSH key. */
export const noSshError = () =>
  new AppError('forbidden', 'Temperatures, logs and services of the nodes need an SSH key.', {
    next: 'Connect SSH at /settings/ssh, or add a key to jarvis.yaml: ssh: { keyFile: secrets/ssh_key }',
  })

export type TemperatureOptions = {
  ssh: SshAccess
  clock: Pick<Clock, 'now'>
  readings: PollReadings
  /** Names of the nodes that can be reached now. */
  nodes(): string[]
  /** Called after the first read of each node. */
  onRead(): void
}

/** SMART requests may reset a drive's sleep timer, and drives warm up slowly. */
const DRIVES_INTERVAL_MS = minutes(5)
const TIMEOUT_MS = seconds(20)

/** The last reading of the drives of a node. */
type Drives = { at: number; sensors: Sensor[] }

export const temperatureProbe = (options: TemperatureOptions): Probe => {
  const { ssh, clock, readings, nodes, onRead } = options
  const drives = new Map<string, Drives>()

  const read = async (name: string): Promise<Temperatures> => {
    const known = drives.get(name)
    const withDrives = !known || !isWithin(known.at, DRIVES_INTERVAL_MS, clock.now())
    const { script, parse } = sensorProbe({ drives: withDrives })
    const all = parse(await runProbe(ssh, name, script, TIMEOUT_MS))
    if (withDrives) drives.set(name, { at: clock.now(), sensors: all.filter(isDrive) })
    const sensors = [...all.filter((s) => !isDrive(s)), ...(drives.get(name)?.sensors ?? [])]
    sensors.sort((a, b) => b.celsius - a.celsius)
    return { at: clock.now(), sensors, hottest: nearestToLimit(sensors) }
  }

  const withNode = (name: string, temperatures: Temperatures) =>
    new Map(readings.temperatures.value).set(name, temperatures)

  return {
    name: 'temperatures',
    every: seconds(30),
    needsApi: false,
    nodes,
    onRead,
    waitsForPoll: true,
    async read(name) {
      try {
        const value = withNode(name, await read(name))
        readings.temperatures = succeeded(readings.temperatures, value, clock.now())
      } catch (error) {
        const { message, next } = toAppError(error)
        const failure = { text: message, next }
        const value = withNode(name, { at: clock.now(), sensors: [], failure })
        readings.temperatures = failed({ ...readings.temperatures, value }, error, clock.now())
        throw error
      }
    },
  }
}
