/** The kernels that a node no longer needs. */
import { matches, probeCommand, unreadable } from '../../cluster/probes/command.ts'
import type { ExecResult } from '../../cluster/ssh/exec.ts'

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
export const objectionOfApt = async (
  read: (words: string[]) => Promise<ExecResult>,
  names: string[],
): Promise<string | undefined> => {
  const { code, stdout } = await read(['apt-get', '-s', 'purge', ...names])
  const changed = matches(stdout, /^(?:Purg|Remv|Inst|Conf) ([\w.+-]+)/gm)
  const others = [...new Set(changed)].filter((name) => !names.includes(name))
  if (others.length > 0) return `apt would also change ${others.slice(0, 5).join(', ')}.`
  if (code !== 0 || changed.length !== names.length)
    return 'apt cannot plan the removal. To see why, run: apt-get check'
  return undefined
}
