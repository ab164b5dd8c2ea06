/** Makes room on the root disk of a node: downloaded packages, and kernels that nothing needs. */
import * as z from 'zod'
import { minutes } from '../../base/clock.ts'
import { bytes, count } from '../../base/format.ts'
import { matches, probeCommand, unreadable } from '../../cluster/probes/command.ts'
import { nodeInput } from '../find-target.ts'
import { CURE_RULES, nodeCure, type Reading, type ReadOnNode } from './node-cure.ts'
import { readMatch, readProbe } from './reading.ts'

/** The folder is never quite empty. */
const EMPTY = 1024 ** 2

export const packageCacheClean = nodeCure({
  name: 'package_cache_clean',
  title: 'Empty the package cache of a node',
  description: 'Deletes the packages that apt has downloaded (apt-get clean).',
  proof: 'the cache takes up less than 1 MiB',
  rules: {
    ...CURE_RULES,
    tier: { lowest: 'YELLOW', highest: 'YELLOW', reason: 'apt downloads again what it needs' },
  },
  words: { action: 'Empty the {label}', button: 'Empty', noun: 'Cleanup', doing: 'being emptied' },
  input: () => z.strictObject({ node: nodeInput }),
  part: () => 'package-cache',
  expected: 'The package cache is empty.',
  undo: 'none; apt downloads again what it needs',
  goes: 'Downloaded package files',
  stays: 'All installed packages',
  async look(read, { node }) {
    const [, kib] = await readMatch(read, ['du', '-sk', '/var/cache/apt/archives'], /^(\d+)\t/)
    const size = Number(kib) * 1024
    return { isWell: size < EMPTY, says: `The package cache of ${node} takes up ${bytes(size)}.` }
  },
  commands: () => [{ words: ['apt-get', 'clean'] }],
})

type Kernel = { name: string; version: string; size: number; isHeld: boolean }
type Kernels = { installed: Kernel[]; needed: string[] }

const VERSION = '[0-9]+[.][0-9]+[.][0-9]+-[0-9]+(-bpo[0-9]+)?-pve'
const INSTALLED = new RegExp(
  `^([ih])i +((?:proxmox|pve)-kernel-(${VERSION})(?:-signed)?) (\\d+)$`,
  'gm',
)

/** Needed: the kernel that runs, and each that proxmox-boot-tool or the settings of GRUB name. */
export const kernels = probeCommand<Kernels>({
  program: 'proxmox-boot-tool and dpkg',
  script: `echo "running $(uname -r)"
selected=$(proxmox-boot-tool kernel list) || exit 3
{ echo "$selected"; cat /etc/kernel/proxmox-boot-* /etc/kernel/next-boot-pin /etc/default/grub /etc/default/grub.d/* /boot/grub/grubenv 2>/dev/null; } | grep -aoE '${VERSION}' | sed 's/^/selected /'
dpkg-query -W -f '\${db:Status-Abbrev} \${Package} \${Installed-Size}\\n' '*-kernel-*'`,
  parse(output) {
    if (!/^running \S+\n/.test(output)) throw unreadable('uname')
    return {
      needed: matches(output, /^(?:running|selected) (\S+)$/gm),
      installed: [...output.matchAll(INSTALLED)].map(([, wanted, name, version, , kib]) => ({
        name: name!,
        version: version!,
        size: Number(kib) * 1024,
        isHeld: wanted === 'h',
      })),
    }
  },
})

const seriesOf = ({ version }: Kernel): string => version.split('.', 2).join('.')

/** The two newest stay, and the newest of each series, on which `proxmox-kernel-6.8` depends. */
export const oldKernels = ({ installed, needed }: Kernels): Kernel[] =>
  installed
    .toSorted((a, b) => b.version.localeCompare(a.version, 'en', { numeric: true }))
    .filter((kernel, i, all) => i >= 2 && seriesOf(all[i - 1]!) === seriesOf(kernel))
    .filter(({ version, isHeld }) => !isHeld && !needed.includes(version))

/** Undefined if apt would purge these packages and do nothing else. */
const objectionOfApt = async (read: ReadOnNode, names: string[]): Promise<string | undefined> => {
  const { code, stdout } = await read(['apt-get', '-s', 'purge', ...names])
  const changed = matches(stdout, /^(?:Purg|Remv|Inst|Conf) ([\w.+-]+)/gm)
  const others = [...new Set(changed)].filter((name) => !names.includes(name))
  if (others.length > 0) return `apt would also change ${others.slice(0, 5).join(', ')}.`
  if (code !== 0 || changed.length !== names.length)
    return 'apt cannot plan the removal. To see why, run: apt-get check'
  return undefined
}

export const kernelsRemove = nodeCure<{ node: string }, Reading & { names: string[] }>({
  name: 'kernels_remove',
  title: 'Remove old kernels from a node',
  description:
    'Purges old Proxmox kernels. Keeps the running one, the two newest, the newest of each series, and all that are pinned or held.',
  proof: 'dpkg lists no old kernel',
  rules: {
    ...CURE_RULES,
    tier: { lowest: 'RED', highest: 'RED', reason: 'the node can no longer boot these kernels' },
  },
  words: {
    action: 'Remove the {label}',
    button: 'Remove',
    noun: 'Removal',
    doing: 'being removed',
  },
  input: () => z.strictObject({ node: nodeInput }),
  part: () => 'old-kernels',
  expected: 'These kernels are gone from the disk and the boot menu.',
  undo: 'apt install PACKAGE, while the repository has it',
  goes: 'The listed kernels and their modules',
  stays: 'The running kernel, the two newest, the newest of each series, and pinned ones',
  async look(read, { node }, hasRun) {
    const old = oldKernels(await readProbe(read, kernels))
    const names = old.map(({ name }) => name)
    if (old.length === 0) return { isWell: true, says: `${node} has no old kernels.`, names }
    const size = bytes(old.reduce((sum, kernel) => sum + kernel.size, 0))
    return {
      isWell: false,
      says: `${node} has ${count(old.length, 'old kernel')} (${size}): ${old.map(({ version }) => version).join(', ')}.`,
      whyNot: hasRun ? undefined : await objectionOfApt(read, names),
      names,
    }
  },
  // Unlike apt, dpkg never removes more than it is given.
  commands: (_, { names }) =>
    names.map((name) => ({ words: ['dpkg', '--purge', name], mustFinishWithinMs: minutes(10) })),
})
