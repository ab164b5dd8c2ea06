/** Whether a node would come up again after a reboot. */
import { AppError, messageOf } from '../../base/errors.ts'
import { list } from '../../base/format.ts'
import {
  adviseOn,
  BOOT_CHECKS_MS,
  buildBootChecks,
  describeRemark,
} from '../../cluster/boot/checks.ts'
import { BOOT_PARTS, type BootReading, type BootRemark } from '../../cluster/boot/types.ts'
import { runProbe } from '../../cluster/probes/command.ts'
import { type Kernel, kernel } from '../../cluster/probes/commands/kernel.ts'
import type { JobSite } from '../steps/types.ts'

const READ_MS = 15_000
const MOST_TOLD = 5

/** Undefined if it cannot be read, as without SSH. */
export const readKernel = async ({ ssh }: JobSite, node: string): Promise<Kernel | undefined> =>
  ssh &&
  runProbe(ssh, node, kernel.script, READ_MS)
    .then(kernel.parse)
    .catch(() => undefined)

/** `whyNot`: sentences with the remedy. `facts` and `hazards` are clauses for a card. */
export type Boot = { whyNot?: string; facts: string[]; hazards: string[] }

export const describeBoot = (node: string, { remarks }: BootReading): Boot => {
  const describe = (kind: BootRemark['is']): string[] =>
    remarks
      .filter(({ is }) => is === kind)
      .slice(0, MOST_TOLD)
      .map(describeRemark)
  const fault = remarks.find(({ is }) => is === 'fault')
  if (fault) {
    const verdict = fault.at ? 'will not come back from its next boot' : 'might not boot'
    const whyNot = `${node} ${verdict}: ${describe('fault').join(', and ')}. ${adviseOn(fault)}`
    return { whyNot, facts: [], hazards: [] }
  }
  const passed = Object.entries(BOOT_PARTS)
    .filter(([part]) => !remarks.some((one) => one.part === part))
    .map(([, name]) => name)
  const facts = [`on ${node}, Jarvis cannot check ${list([...describe('gap'), 'the boot loader'])}`]
  if (passed.length > 0)
    facts.unshift(`the boot checks find no fault in the ${list(passed)} of ${node}`)
  return { facts, hazards: describe('hazard').map((clause) => `on ${node}, ${clause}`) }
}

/** Throws `conflict` if SSH is set up and the node cannot be asked. */
export const readBoot = async (
  site: JobSite,
  node: string,
  chosenKernel?: string,
): Promise<Boot> => {
  if (!site.ssh)
    return {
      facts: [`without SSH, Jarvis cannot check that ${node} is ready to boot`],
      hazards: [],
    }
  const { script, parse } = buildBootChecks(chosenKernel)
  try {
    const boot = describeBoot(node, parse(await runProbe(site.ssh, node, script, BOOT_CHECKS_MS)))
    // The incident has the button that ends the fault.
    if (boot.whyNot) site.cluster.probeAgain(node, 'boot')
    return boot
  } catch (thrown) {
    const text = `Jarvis cannot check that ${node} is ready to boot: ${messageOf(thrown)}`
    throw new AppError('conflict', text)
  }
}
