/** Which kernel a node runs, and which it boots next. */
import { lazy } from '../../../base/lazy.ts'
import { matches, probeCommand, unreadable } from '../command.ts'

export type Kernel = {
  running: string
  /** Undefined if GRUB is told an entry by its number, or boots the one that was chosen last. */
  next: string | undefined
  /** New kernels do not change `next`. */
  isPinned: boolean
}

const LEFTOVER = /\.(?:old|sig|dpkg-\w+)$/

const collator = lazy(() => new Intl.Collator('en', { numeric: true }))
const compare = (a: string, b: string): number => collator().compare(a, b)

/** `proxmox-boot-tool kernel pin` writes the two files; the pin for the next boot counts first. */
export const kernel = probeCommand<Kernel>({
  program: 'uname',
  lines: /^(?:(?:running|installed|pinned) [\w.+~-]{1,64}|grub .*)$/,
  script: `echo "running $(uname -r)"
for file in /boot/vmlinuz-*; do [ ! -e "$file" ] || echo "installed \${file#/boot/vmlinuz-}"; done
for pin in /etc/kernel/next-boot-pin /etc/kernel/proxmox-boot-pin; do
  name=$(head -n 1 $pin 2>/dev/null); [ -z "$name" ] || echo pinned $name
done
cat /etc/default/grub /etc/default/grub.d/*.cfg 2>/dev/null | sed -n 's/^GRUB_DEFAULT=/grub /p' | tail -n 1`,
  parse(output) {
    const [running] = matches(output, /^running (\S+)$/gm)
    if (!running) throw unreadable('uname')
    const installed = matches(output, /^installed (\S+)$/gm)
      .filter((name) => !LEFTOVER.test(name))
      .sort(compare)
    const [entry = '0'] = matches(output, /^grub ["']?([^"'#\n]*)/gm)
    const pin =
      matches(output, /^pinned (\S+)$/gm).find((name) => installed.includes(name)) ??
      installed.findLast((name) => entry.includes(name))
    if (pin) return { running, next: pin, isPinned: true }
    const bootsNewest = ['', '0'].includes(entry.trim())
    return { running, next: bootsNewest ? installed.at(-1) : undefined, isPinned: false }
  },
})

export const isNewerKernel = (one: string, other: string): boolean => compare(one, other) > 0

export const needsReboot = ({ running, next, isPinned }: Kernel): boolean =>
  next !== undefined && (isPinned ? next !== running : isNewerKernel(next, running))
