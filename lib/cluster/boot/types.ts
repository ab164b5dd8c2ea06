/** What the boot checks find. */

/** The parts of the script, with what messages call them. */
export const BOOT_PARTS = {
  packages: 'packages',
  initrd: 'initrd',
  network: 'network configuration',
  mounts: 'fstab',
  name: 'host name',
  login: 'SSH server',
  units: 'essential services',
} as const

export type BootPart = keyof typeof BOOT_PARTS

export type Position = { path: string; line?: number | undefined }

/**
 * A `fault` refuses a reboot, a `hazard` needs a person's decision, and a `gap` is what a check cannot tell.
 * `clause` may name a card or a mount point, but never quotes a line. `remedy` is a sentence.
 */
export type BootRemark = {
  is: 'fault' | 'hazard' | 'gap'
  clause: string
  at?: Position | undefined
  /** An edit of these files can cause the fault too. */
  otherFiles?: string[] | undefined
  remedy?: string | undefined
}

export type BootReading = {
  remarks: (BootRemark & { part: BootPart })[]
  /** These parts have not run to their end. */
  unread: BootPart[]
  /** A program of these parts has not answered in time, so they may have missed a fault. */
  late: BootPart[]
  /** dpkg is at work, so packages and initrd are expected to be unfinished. */
  isInstalling: boolean
}

/** Returns the words of each line of the output that begins with the label. */
export const listRows = (output: string, label: string): string[][] =>
  output
    .split('\n')
    .filter((line) => line.startsWith(`${label} `))
    .map((line) => line.trim().split(/\s+/).slice(1))
