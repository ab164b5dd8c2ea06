/**
 * `grep` for one setting of many guests. Their files also contain the password of cloud-init and the
 * environment of containers, so the pattern is written anew: it finds only lines that begin with a
 * harmless setting.
 */
import { readOnly } from '../read-only-rule.ts'
import { argumentsOf, type CommandRule, type ParsedArguments } from '../rule.ts'

const SETTINGS = new Set(
  `agent balloon bios boot bootdisk cores cpu cpulimit cpuunits efidisk features hostname hostpci hotplug
  ide ipconfig lock machine memory mp name nameserver net numa onboot ostype parent protection rootfs sata
  scsi scsihw searchdomain serial sockets startup swap tablet tags template tpmstate unprivileged unused usb
  vga virtio`.split(/\s+/),
)

/** Whether a key such as `scsi0` can hold neither a secret nor notes. */
export const isHarmlessSetting = (key: string): boolean => SETTINGS.has(key.replace(/\d+$/, ''))

/** `onboot`, `^scsi0:`, `bridge=vmbr1` */
const settingPattern = (text: string): string | undefined => {
  const [, name = '', index = ''] = /^\^?([a-z]+)(\d*|\[0-9\]\*):?$/.exec(text) ?? []
  if (SETTINGS.has(name)) return `^${name}${index || '[0-9]*'}:`
  const [, value] = /^(?:\^net\[0-9\]\*:\.\*)?((?:bridge|tag)=[\w-]+)$/.exec(text) ?? []
  return value && `^net[0-9]*:.*${value}`
}

const withPattern = ({ flags, operands: [text = '', ...files] }: ParsedArguments) => {
  const pattern = settingPattern(text)
  return pattern === undefined ? undefined : argumentsOf({ flags, operands: [pattern, ...files] })
}

export const guestSettings: readonly CommandRule[] = [
  readOnly(
    'cat',
    '',
    'containerfile+',
    ['cat /etc/pve/lxc/105.conf', 'cat /etc/pve/nodes/pve/lxc/105.conf'],
    [
      'cat -n /etc/pve/lxc/105.conf',
      'cat /etc/pve/qemu-server/100.conf',
      'head /etc/pve/lxc/105.conf',
    ],
    { hidesEnvironment: true },
  ),
  readOnly(
    'grep',
    '-chHiLlnsE --count --files-with-matches --no-filename --with-filename',
    'text guestfile+',
    [
      'grep -l onboot /etc/pve/qemu-server/*.conf',
      'grep scsi0 /etc/pve/nodes/*/qemu-server/100.conf',
      'grep -h bridge=vmbr1 /etc/pve/qemu-server/*.conf',
    ],
    [
      'grep cipassword /etc/pve/qemu-server/100.conf',
      'grep -v onboot /etc/pve/qemu-server/100.conf',
      "grep '' /etc/pve/qemu-server/100.conf",
      'grep -A 9 name /etc/pve/qemu-server/100.conf',
    ],
    { rewrite: withPattern },
  ),
]
