/**
 * The command that reads the temperature sensors of a node, and the parser of its output. All
 * temperatures are in °C.
 */
import type { Sensor } from '../state/types.ts'
import { type ProbeCommand, probeCommand } from './command.ts'

/**
 * A single `grep` reads all files; one process per file would be about 60. Skips the kernel's disk
 * sensors, because reading them can keep a drive from sleeping (kernel docs, hwmon/drivetemp).
 * `drives` also asks smartctl, which skips drives that sleep or cannot tell (`,3,5`).
 */
export const sensorCommand = ({ drives }: { drives: boolean }): string => `cd /sys/class || exit 0
set --
for chip in hwmon/hwmon*; do
  read -r name <"$chip/name" || continue
  [ "$name" = drivetemp ] && continue
  set -- "$@" "$chip"/name "$chip"/device/model "$chip"/temp*_input "$chip"/temp*_label "$chip"/temp*_max "$chip"/temp*_crit
done 2>/dev/null
grep -sH . "$@" thermal/thermal_zone*/type thermal/thermal_zone*/temp thermal/thermal_zone*/trip_point_*_type thermal/thermal_zone*/trip_point_*_temp
${drives ? DRIVES : ''}exit 0`

const DRIVES = `command -v smartctl >/dev/null && for disk in /sys/block/sd*; do
  [ -e "$disk" ] || continue
  echo "drive:\${disk##*/}:$(cat "$disk/device/model" 2>/dev/null)"
  timeout 5 smartctl -n standby,3,5 -A "/dev/\${disk##*/}" 2>/dev/null </dev/null | grep -E '^(19[04] |Current Drive Temperature|Current Temperature)'
done
`

export const sensorProbe = (options: { drives: boolean }): ProbeCommand<Sensor[]> =>
  probeCommand({
    program: '/sys/class/hwmon',
    script: sensorCommand(options),
    lines: /^(?:(?:hwmon|thermal)\/[\w/]+:|drive:|19[04] |Current )/,
    parse: parseSensors,
  })

/** Limits for sensors without their own. */
const DEFAULT_LIMITS = { warn: 80, crit: 90 }
/** AMD reports no limits and allows 95 °C, which new processors reach on purpose. */
const PROCESSOR_LIMITS = { warn: 90, crit: 100 }
const PROCESSOR =
  /^(?:coretemp|k10temp|zenpower|via_cputemp|x86_pkg_temp|(?:cpu|soc|package|cluster)\d*[-_]?thermal)/
/**
 * Inputs that boards leave open. They have the power-on limits of their chip, which nobody has chosen.
 */
const AUXILIARY = /^(?:AUX|TSI|SMBUS|PCH_|Virtual|BYTE)/i
/** Excludes readings of missing probes (-62, 127.5) and unset limits (65261). */
const isPossible = (celsius: number) => celsius > -30 && celsius < 125
const isLimit = (celsius: number) => celsius > 30 && celsius < 125

/** All sensors in the output, hottest first. Unknown lines are ignored. */
export const parseSensors = (text: string): Sensor[] => {
  const { files, drives } = splitOutput(text)
  const chips = chipSensors(files)
  const sensors = [...chips, ...zoneSensors(files, chips), ...drives]
  return numbered(sensors)
    .filter((s) => isPossible(s.celsius))
    .sort((a, b) => b.celsius - a.celsius || (a.name < b.name ? -1 : 1))
    .slice(0, MAX_SENSORS)
}
const MAX_SENSORS = 64

type Files = Map<string, string>

const splitOutput = (text: string): { files: Files; drives: Sensor[] } => {
  const files: Files = new Map()
  const drives: Sensor[] = []
  let drive: string | undefined
  for (const line of text.split('\n')) {
    const file = /^((?:hwmon|thermal)\/[\w/]+):(.*)$/.exec(line)
    if (file) files.set(file[1]!, file[2]!.trim())
    const named = /^drive:(\w+):(.*)$/.exec(line)
    if (named) drive = `${named[1]} ${named[2]!.trim()}`.trim()
    const celsius = drive === undefined ? undefined : driveTemperature(line)
    if (drive === undefined || celsius === undefined) continue
    drives.push({ name: drive, celsius, ...driveLimits })
    drive = undefined
  }
  return { files, drives }
}

/** Manufacturers allow 60 or 70 °C for disks; SMART has no reliable limit. */
const driveLimits = { warn: 55, crit: 65 }

/** ATA: the raw value is the tenth column (`34 (Min/Max 20/45)`). SCSI: a line of text. */
const driveTemperature = (line: string): number | undefined => {
  if (/^19[04] /.test(line)) return parseWhole(line.split(/\s+/)[9])
  return parseWhole(/^Current (?:Drive )?Temperature:\s+(\d+)/.exec(line)?.[1])
}
const parseWhole = (word: string | undefined) =>
  word && /^\d+$/.test(word) ? Number(word) : undefined

/** Drives are read less often than chips. */
export const isDrive = ({ name }: Sensor): boolean => /^sd[a-z]+( |$)/.test(name)

/** The kernel reports thousandths of a degree. */
const degrees = (files: Files, path: string): number | undefined => {
  const n = Number(files.get(path) || Number.NaN)
  return Number.isFinite(n) ? Math.round(n / 100) / 10 : undefined
}

const chipSensors = (files: Files): Sensor[] =>
  [...files.keys()].flatMap((path) => {
    const [, sensorPath, chip] = /^((hwmon\/hwmon\d+)\/temp\d+)_input$/.exec(path) ?? []
    const celsius = degrees(files, path)
    if (!sensorPath || !chip || celsius === undefined) return []
    const model = files.get(`${chip}/device/model`)
    const kind = files.get(`${chip}/name`) ?? 'sensor'
    const label = files.get(`${sensorPath}_label`)
    const name = [kind, label, model && `(${model})`].filter(Boolean).join(' ')
    // Memory modules (DDR5) start with 55 °C as their upper limit, which they reach every day.
    const max = kind === 'spd5118' ? undefined : degrees(files, `${sensorPath}_max`)
    return [{ name, celsius, ...judged(kind, label, max, degrees(files, `${sensorPath}_crit`)) }]
  })

/** Skips thermal zones that a chip reports as well. */
const zoneSensors = (files: Files, chips: Sensor[]): Sensor[] =>
  [...files.keys()].flatMap((path) => {
    const zone = /^(thermal\/thermal_zone\d+)\/temp$/.exec(path)?.[1]
    const celsius = degrees(files, path)
    if (!zone || celsius === undefined) return []
    const name = files.get(`${zone}/type`) ?? 'zone'
    const chipName = name === 'x86_pkg_temp' ? 'coretemp' : name.replaceAll('-', '_')
    if (chips.some((c) => c.name.split(' ')[0] === chipName)) return []
    const trip = (type: string) => tripPoint(files, zone, type)
    const warn = trip('hot') ?? trip('passive')
    return [{ name, celsius, ...judged(name, undefined, warn, trip('critical')) }]
  })

const tripPoint = (files: Files, zone: string, type: string): number | undefined => {
  for (const [path, value] of files)
    if (value === type && path.startsWith(`${zone}/trip_point_`) && path.endsWith('_type'))
      return degrees(files, path.replace(/_type$/, '_temp'))
  return undefined
}

/** The limits of a sensor, and whether they can speak for the node. */
const judged = (
  kind: string,
  label: string | undefined,
  max: number | undefined,
  crit: number | undefined,
): Omit<Sensor, 'name' | 'celsius'> => {
  const own = ownLimits(max, crit)
  if (PROCESSOR.test(kind)) return { ...(own ?? PROCESSOR_LIMITS), part: 'processor' }
  // A drive has one temperature that counts; its further sensors run hotter and have no limits.
  const isDisk = kind === 'nvme' && (label === undefined || label === 'Composite')
  const isKnown = isDisk || (own !== undefined && !AUXILIARY.test(label ?? ''))
  return { ...(own ?? DEFAULT_LIMITS), ...(!isKnown && { isUnjudged: true as const }) }
}

const ownLimits = (max: number | undefined, crit: number | undefined) => {
  const high = max !== undefined && isLimit(max) ? max : undefined
  const top = crit !== undefined && isLimit(crit) ? crit : undefined
  if (top !== undefined)
    return { warn: high !== undefined && high < top ? high : top - 10, crit: top }
  return high === undefined ? undefined : { warn: high, crit: high + 10 }
}

/**
 * The sensor that speaks for a node. Each is measured by its own limit: a disk at 67 °C is in danger,
 * a processor at 71 °C is not.
 */
export const nearestToLimit = (sensors: readonly Sensor[]): Sensor | undefined =>
  sensors
    .filter((s) => !s.isUnjudged)
    .sort((a, b) => b.celsius / b.warn - a.celsius / a.warn || b.celsius - a.celsius)[0]

/** Adds a number to sensors with the same name, such as two identical NVMe drives. */
const numbered = (sensors: Sensor[]): Sensor[] => {
  const seen = new Map<string, number>()
  return sensors.map((sensor) => {
    const count = (seen.get(sensor.name) ?? 0) + 1
    seen.set(sensor.name, count)
    return count === 1 ? sensor : { ...sensor, name: `${sensor.name} #${count}` }
  })
}
