/** The one reader of whether a node will come back from its next boot, for the warning and for each reboot. */
import { nameOf } from '../../base/sanitize.ts'
import { matches, type ProbeCommand, probeCommand, unreadable } from '../probes/command.ts'
import { kernel } from '../probes/commands/kernel.ts'
import { judgeNetwork } from './network.ts'
import { buildScript } from './script.ts'
import {
  judgeInitrd,
  judgeLogin,
  judgeMounts,
  judgeName,
  judgePackages,
  judgeUnits,
} from './system.ts'
import { BOOT_PARTS, type BootPart, type BootReading, type BootRemark, listRows } from './types.ts'

/** Each program in the script has a shorter limit of its own. */
export const BOOT_CHECKS_MS = 90_000

const JUDGES: Record<
  BootPart,
  (output: string, kernel: string | undefined) => Iterable<BootRemark>
> = {
  packages: judgePackages,
  initrd: judgeInitrd,
  network: judgeNetwork,
  mounts: judgeMounts,
  name: judgeName,
  login: judgeLogin,
  units: judgeUnits,
}

const parseBoot = (
  output: string,
  chosenKernel: string | undefined,
  parts: readonly BootPart[],
): BootReading => {
  const { next } = kernel.parse(`${matches(output, /^kernel (.*)$/gm).join('\n')}\n`)
  const listParts = (label: string): BootPart[] =>
    parts.filter((part) => listRows(output, label).flat().includes(part))
  const [unread, late] = [listParts('unread'), listParts('late')]
  const remarks = parts.flatMap((part) => {
    const found: BootRemark[] = unread.includes(part)
      ? [{ is: 'gap', clause: `its ${BOOT_PARTS[part]}` }]
      : [...JUDGES[part](output, chosenKernel ?? next)]
    return found.map((remark) => ({ ...remark, part }))
  })
  return { remarks, unread, late, isInstalling: listRows(output, 'installing').length > 0 }
}

export const buildBootChecks = (
  chosenKernel?: string,
  parts = Object.keys(BOOT_PARTS) as BootPart[],
): ProbeCommand<BootReading> =>
  probeCommand({
    program: 'the boot checks',
    script: `set -- '${nameOf(chosenKernel)}'\n${buildScript(parts)}`,
    parse(output) {
      try {
        return parseBoot(output, chosenKernel, parts)
      } catch {
        throw unreadable('the boot checks')
      }
    },
  })

/** Returns the clause with its file and line. */
export const describeRemark = ({ clause, at }: BootRemark): string =>
  at ? `${clause} (${at.line ? `line ${at.line} of ` : ''}${nameOf(at.path, 200)})` : clause

export const adviseOn = ({ remedy, at }: BootRemark): string =>
  remedy ?? `Correct ${nameOf(at?.path, 200)} before the node reboots.`
