import { AppError } from '../../../base/errors.ts'
import { isStillFailed } from '../../proxmox/health.ts'
import { type ProbeCommand, plainName, probeCommand, unreadable } from '../command.ts'

/** Its name holds its path, so it is kept whole. systemd escapes all other characters. */
const MOUNT_UNIT = /^((?:[\w.:-]|\\x[0-9a-f]{2}){1,249})\.mount$/

/** `/mnt/my-nas` for `mnt-my\x2dnas.mount` (man systemd.unit); undefined for other kinds of units. */
export const mountPathOf = (unit: string): string | undefined => {
  const name = MOUNT_UNIT.exec(unit)?.[1]
  if (name === undefined) return undefined
  const bytes = name
    .replaceAll('-', '/')
    .replace(/\\x(..)/g, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)))
  return `/${Buffer.from(bytes, 'latin1').toString()}`
}

/** The services that the API lists (pve-manager, PVE/API2/Services.pm). */
const IN_API =
  /^((?:pve|proxmox-)[\w-]+|chrony|corosync|cron|ksmtuned|lxcfs|postfix|qmeventd|spiceproxy|sshd?|systemd-(?:journald|timesyncd))(?:\.service)?$/

export const findNameInApi = (unit: string): string | undefined => IN_API.exec(unit)?.[1]

/**
 * Names of systemd units that have failed.
 * The end of a guest is judged elsewhere. Some units fail at every shutdown.
 */
export const followFailedUnits = (known: readonly string[] | undefined): ProbeCommand<string[]> =>
  probeCommand({
    program: 'systemctl',
    script:
      'systemctl is-system-running | grep -x stopping || systemctl list-units --state=failed,activating --output=json --no-pager',
    parse(output) {
      if (output === 'stopping\n') throw new AppError('conflict', 'The node is shutting down.')
      return unitsIn(output).flatMap(({ unit, active, sub }) => {
        if (/^(?:pve-container(?:-debug)?@\d+\.service|\d+\.scope)$/.test(unit)) return []
        const name = MOUNT_UNIT.test(unit) ? unit : plainName(unit)
        return active !== 'activating' || isStillFailed(name, sub, known) ? name : []
      })
    },
  })

export const failedUnits = followFailedUnits([])

type UnitRow = { unit: string; active?: unknown; sub?: unknown }

const unitsIn = (output: string): UnitRow[] => {
  try {
    const rows = JSON.parse(output) as UnitRow[]
    if (rows.every(({ unit }) => typeof unit === 'string')) return rows
  } catch {
    // Not a list in JSON, as before systemd 246.
  }
  throw unreadable('systemctl')
}
