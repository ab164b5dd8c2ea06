/** Nodes that work, but would not come back from a reboot or a power cut. */
import { adviseOn, describeRemark } from '../../../cluster/boot/checks.ts'
import { BOOT_PARTS, type BootPart, type BootReading } from '../../../cluster/boot/types.ts'
import { finishInstallation, revertNodeChange } from '../../repairs/node.ts'
import { FACT, failure, subject } from '../define.ts'
import { partRule } from '../fact-rules.ts'
import type { Manual, ManualFor } from '../manual.ts'
import type { Assessment } from '../types.ts'
import { pageLine } from '../words.ts'

const MOST_TOLD = 3
/** The key of the lines of evidence that name a fault. */
export const BOOT_FAULT = 'boot-fault'

const isJudged = ({ remarks, unread, isInstalling }: BootReading, part: string): boolean => {
  // The end of an installation writes the initrd.
  const awaitsDpkg =
    part === 'initrd' && remarks.some((one) => one.is === 'fault' && one.part === 'packages')
  return !isInstalling && !awaitsDpkg && !unread.some((one) => one === part)
}

const canEndFault = (reading: BootReading, part: string): boolean =>
  isJudged(reading, part) && !reading.late.some((one) => one === part)

const listFaults = (reading: BootReading): Assessment[] => {
  const faults = reading.remarks.filter(({ is, part }) => is === 'fault' && isJudged(reading, part))
  const parts = new Set(faults.map(({ part }) => part))
  return [...parts].map((part) => {
    const own = faults.filter((one) => one.part === part).slice(0, MOST_TOLD)
    const { at, otherFiles = [] } = own[0]!
    return {
      says: `${part === 'packages' ? 'may' : 'will'} not come back from its next boot`,
      words: { why: [`The node is running now, but ${own.map(describeRemark).join(', and ')}.`] },
      evidence: own.map((one) => ({ ...pageLine('Fault', describeRemark(one)), key: BOOT_FAULT })),
      nextStep: adviseOn(own[0]!),
      detail: part,
      cause: part === 'packages' ? 'dpkg' : undefined,
      files: at && [at.path, ...otherFiles],
      faultyLine: at?.line,
    }
  })
}

const COMMANDS: Record<BootPart, Manual['commands']> = {
  packages: [['See the unfinished packages', 'dpkg --audit']],
  initrd: [['See the kernels and their initrds', 'ls -l /boot']],
  network: [
    ['See the cards and their addresses', 'ip -br address'],
    ['Compare the file with the running network', 'ifquery -a -c'],
  ],
  mounts: [['See the disks', 'lsblk -f']],
  name: [['Compare the two files', 'cat /etc/hostname /etc/hosts']],
  login: [['Test the configuration', 'sshd -t']],
  units: [['See what is switched off', 'systemctl list-unit-files --state=masked,disabled']],
}

const examine: ManualFor = ({ detail }) => ({
  why: 'Jarvis can revert a file only if it has a copy of the former version.',
  commands: COMMANDS[detail as BootPart] ?? COMMANDS.units,
  tab: detail === 'network' ? 'node/network' : 'node/jsconsole',
})

export const nextBootProblems = subject({
  'node.next-boot': failure(
    'Next boot would fail',
    partRule('boot', listFaults, canEndFault),
    FACT,
    {
      recovery: (part) =>
        `The boot checks no longer find a fault in the ${BOOT_PARTS[part as BootPart] ?? 'files'} of {name}`,
      repair: finishInstallation,
      sequence: [finishInstallation, revertNodeChange],
      manual: examine,
    },
  ),
})
