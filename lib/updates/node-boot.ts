/** Whether a node would come up again after a reboot. */
import { AppError, messageOf } from '../base/errors.ts'
import { nameOf } from '../base/sanitize.ts'
import { guestScript, nodeMachine, runOn } from '../cluster/machine.ts'
import { matches, runProbe, type SshAccess } from '../cluster/probes/command.ts'
import { type Kernel, kernel } from '../cluster/probes/commands/kernel.ts'
import type { JobSite } from '../job-steps/types.ts'
import { causeIn } from './detached.ts'
import { listOf } from './leftovers.ts'

const READ_MS = 15_000
const MOST_NAMES = 3

/**
 * Pending triggers (W, t) count, because one of them writes the initrd. DKMS keeps `build/make.log` only
 * after a failure, and names the kernel in its first line.
 */
const BOOT = guestScript(
  'updates-boot',
  `all=$(dpkg-query -W -f '\${db:Status-Abbrev} \${Package}\\n') || exit
printf '%s\\n' "$all" | awk '/^.([HUFWt]|.R)/ { print "unconfigured", $2 }'
for file in /boot/vmlinuz-*; do
  name=\${file##*/vmlinuz-}
  case $name in '*'|*.old|*.sig|*.dpkg-*) continue; esac
  [ -s "/boot/initrd.img-$name" ] || echo "no-initrd $name"
done
for log in /var/lib/dkms/*/*/build/make.log; do
  [ -L "\${log%/build/make.log}" ] || sed -n "1s,.* for kernel \\([^ ]*\\).*,unbuilt \\1 $log,p" "$log" 2>/dev/null
done
exit 0`,
)

const askKernel = (ssh: SshAccess, node: string): Promise<Kernel> =>
  runProbe(ssh, node, kernel.script, READ_MS).then(kernel.parse)

/** Undefined if it cannot be read, as without SSH. */
export const readKernel = async ({ ssh }: JobSite, node: string): Promise<Kernel | undefined> =>
  ssh && askKernel(ssh, node).catch(() => undefined)

/** `whyNot`: sentences with the remedy. `facts` and `hazards` are clauses for a card. */
export type Boot = { whyNot?: string; facts: string[]; hazards: string[] }

/** If `next` is not known, any of its kernels may be the one. */
export const judgeBoot = (node: string, output: string, next: string | undefined): Boot => {
  const mayBoot = (name: string): boolean => next === undefined || name === next
  const unconfigured = matches(output, /^unconfigured (\S+)$/gm).map((name) => nameOf(name))
  const bare = matches(output, /^no-initrd (\S+)$/gm).find(mayBoot)
  const unbuilt = [...output.matchAll(/^unbuilt (\S+) (\S+\/dkms\/([^/\s]+)\/\S+)$/gm)]
    .filter(([, name = '']) => mayBoot(name) || unconfigured.some((one) => one.includes(name)))
    .slice(0, MOST_NAMES)
    .map(
      ([, name, log, module]) =>
        `DKMS could not build the module ${nameOf(module)} for kernel ${nameOf(name)} (see ${nameOf(log, 200)})`,
    )
  const faults: string[] = []
  if (unconfigured.length > 0)
    faults.push(`dpkg has not configured ${listOf(unconfigured, MOST_NAMES)}`)
  if (bare) faults.push(`kernel ${nameOf(bare)} has no initrd`)
  if (faults.length === 0)
    return {
      facts: [`all packages of ${node} are configured, and its next kernel has an initrd`],
      hazards: unbuilt.map((clause) => `on ${node}, ${clause}`),
    }
  const command =
    unconfigured.length > 0
      ? 'dpkg --configure -a && apt-get -f install'
      : `update-initramfs -c -k ${nameOf(bare)} && update-grub`
  const lead =
    unbuilt.length > 0
      ? `${unbuilt.join('. ')}. Update or remove that module, and then`
      : 'On the node,'
  const whyNot = `${node} might not boot: ${faults.join(', and ')}. ${lead} run "${command}".`
  return { whyNot, facts: [], hazards: [] }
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
  try {
    const [{ next }, ran] = await Promise.all([
      askKernel(site.ssh, node),
      runOn(site.ssh, nodeMachine(node), { script: BOOT, args: [] }),
    ])
    if (ran.code !== 0) throw new Error(causeIn(ran.stderr))
    return judgeBoot(node, ran.stdout, chosenKernel ?? next)
  } catch (thrown) {
    const text = `Jarvis cannot check that ${node} is ready to boot: ${messageOf(thrown)}`
    throw new AppError('conflict', text)
  }
}
