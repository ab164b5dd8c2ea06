/** Names the deepest fault of Proxmox in the output of a check-up. Pure. */
import { AppError } from '../../../base/errors.ts'
import { maskOutput } from '../../../base/mask/file.ts'
import { LEFT_OUT } from '../../../base/mask/repeated.ts'
import { hasEnded } from '../../machine.ts'
import type { Vmid } from '../../proxmox/types.ts'
import { matches, plainName, unreadable } from '../command.ts'
import { NODE_UNITS } from './script.ts'

/** `subject` is a unit, a file, a package or a host name. A `stopped` unit has ended without an error. */
export type ProxmoxFault = {
  cause:
    | 'disk'
    | 'name'
    | 'config'
    | 'key'
    | 'stopped'
    | 'failed'
    | 'frozen'
    | 'unwritable'
    | 'web'
    | 'damaged'
    | 'removed'
  subject: string
  /** The package that installs the damaged file. */
  package?: string | undefined
  line?: string | undefined
  /** Perl cannot compile the program of this unit, so another start will not help. */
  cannotLoad?: boolean | undefined
  /** Its program has ended before systemd was asked to stop it. Only pvescheduler is asked for this. */
  hasEnded?: boolean
}

export type Checkup = {
  /** The deepest fault comes first. */
  faults: ProxmoxFault[]
  isStandalone: boolean
  /** pveproxy answers on the node itself. A routine check-up does not ask it. */
  servesApi: boolean
  /** A unit is starting or stopping, so its fault may only be hidden. */
  isChanging: boolean
  /** The node has run for this many seconds. */
  uptime: number
  /** The guests that run and have no lock. A routine check-up lists none. */
  running: Vmid[]
}

/** Takes a unit, and a count that grows whenever its process wakes up. */
export type StandsStill = (unit: string, beat: string) => boolean

/** systemd stays in `starting` while the guests wait for a quorum, so a boot is excused for this many seconds. */
const BOOT_S = 180
const FULL_BYTES = 1024 ** 2
const ERROR = /crit|error|fail|unable|cannot|can't|could not|no space|not found/i

const findLogLine = (output: string, unit: string): string | undefined => {
  const lines = matches(output, new RegExp(`^log ${unit} (.*)$`, 'gm'))
  // Perl and corosync end with lines that only repeat that they have failed.
  const line = lines.findLast(
    (one) =>
      ERROR.test(one) && !/compilation (?:failed|aborted)|exiting with|child failed/i.test(one),
  )
  return line && maskOutput(line)
}

const judgeUnit = (output: string, unit: string, standsStill: StandsStill): ProxmoxFault[] => {
  const row = new RegExp(`^unit ${unit} (\\S+) (\\S+) (\\S+) (\\S*)$`, 'm').exec(output)
  const [, state, process, beat = '', enabled] = row ?? []
  const end = output.includes(`\nended ${unit}\n`) && { hasEnded: true as const }
  if (state === 'failed') {
    const cannotLoad = new RegExp(`^log ${unit} BEGIN failed`, 'm').test(output) || undefined
    return [{ cause: 'failed', subject: unit, line: findLogLine(output, unit), cannotLoad, ...end }]
  }
  if (state === 'inactive' && enabled === 'enabled')
    return [{ cause: 'stopped', subject: unit, ...end }]
  if (state !== 'active') return []
  const hangs = standsStill(unit, beat) || process === 'T' || output.includes(`\nhangs ${unit}\n`)
  // pveproxy stays active while each of its workers dies.
  return hangs ? [{ cause: 'frozen', subject: unit, line: findLogLine(output, unit) }] : []
}

const judgePmxcfs = (output: string): ProxmoxFault[] => {
  const subject = 'pve-cluster'
  const [state] = matches(output, /^unit pve-cluster (\S+)/gm)
  if (!state || /^pmxcfs works$/m.test(output)) return []
  if (/^pmxcfs unwritable$/m.test(output)) return [{ cause: 'unwritable', subject }]
  if (state === 'active') return [{ cause: 'frozen', subject }]
  const line = state === 'inactive' ? undefined : findLogLine(output, subject)
  const dead: ProxmoxFault = { cause: state === 'inactive' ? 'stopped' : 'failed', subject, line }
  const [name] = matches(output, /^unresolved (.*)$/gm)
  return name ? [{ cause: 'name', subject: plainName(name), line }, dead] : [dead]
}

/** Only admins may see the lines of a file, and Proxmox repeats one that is not indented (SectionConfig.pm). */
export const quoteConfigError = (line: string): string =>
  maskOutput(line.replace(/(?<=ignore config line: ).*/, LEFT_OUT))

/** Proxmox also warns of lines that it can do without, so only a section that it skips counts. */
const judgeConfig = (output: string): ProxmoxFault[] => {
  const skipped = /^config file (\/etc\/pve\/[\w.-]+) line \d+ \(skip (section '.*?')/m.exec(output)
  if (!skipped) return []
  const line = matches(output, /^config (.*)$/gm).find((one) => one.includes(skipped[2]!))!
  return [{ cause: 'config', subject: skipped[1]!, line: quoteConfigError(line) }]
}

const isDiskFull = (output: string): boolean => {
  const [, blocks, size, inodes, allInodes] = /^free (\d+) (\d+) (\d+) (\d+)$/m.exec(output) ?? []
  // Btrfs counts no inodes.
  return Number(blocks) * Number(size) < FULL_BYTES || (inodes === '0' && allInodes !== '0')
}

/** Throws `conflict` while the node boots or shuts down, and `failed` if the output is incomplete. */
export const parseCheckup = (output: string, standsStill: StandsStill = () => false): Checkup => {
  const [, system, uptime] = /^system (\w+) (\d+)/.exec(output) ?? []
  if (!system || !hasEnded(output)) throw unreadable('systemctl')
  if (system === 'stopping') throw new AppError('conflict', 'The node is shutting down.')
  if (['initializing', 'starting'].includes(system) && Number(uptime) < BOOT_S)
    throw new AppError('conflict', 'The node is still booting.')

  const isStandalone = /^standalone$/m.test(output)
  const faults = [...judgePmxcfs(output), ...judgeConfig(output)]
  for (const subject of matches(output, /^key ([\w.-]+)$/gm))
    faults.push({ cause: 'key', subject, line: findLogLine(output, 'pveproxy') })
  for (const unit of isStandalone ? NODE_UNITS : ['corosync', ...NODE_UNITS])
    faults.push(...judgeUnit(output, unit, standsStill))
  const [first] = faults
  const [, file, owner] =
    /^damaged (\/[\w/.-]{1,200}) ([a-z0-9][a-z0-9+.-]{1,80})$/m.exec(output) ?? []
  if (first && ['failed', 'unwritable'].includes(first.cause) && isDiskFull(output))
    faults.unshift({ ...first, cause: 'disk' })
  else if (first && ['failed', 'frozen'].includes(first.cause) && file)
    faults.unshift({ cause: 'damaged', subject: file, package: owner, line: first.line })
  // The daemons of a removed package run on, and answer until the next boot.
  if (/^removed$/m.test(output)) faults.unshift({ cause: 'removed', subject: 'pve-manager' })

  const locked = matches(output, /^locked .*\/(\d+)\.conf$/gm)
  const running = matches(output, /^running (\d+) *$/gm).filter((id) => !locked.includes(id))
  const servesApi = /^answers pveproxy$/m.test(output)
  const isChanging = /^unit \S+ (?:changing|activating|deactivating) /m.test(output)
  return {
    faults,
    isStandalone,
    servesApi,
    isChanging,
    uptime: Number(uptime),
    running: running.map(Number),
  }
}
